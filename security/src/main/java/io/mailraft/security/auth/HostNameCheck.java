package io.mailraft.security.auth;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toList;

import io.mailraft.config.ListenerHostName;
import io.mailraft.config.node.ListenerCertificate;
import io.mailraft.runtime.health.Findings;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.Function;

/** Finds listeners whose certificate lacks their host name. */
public final class HostNameCheck {
  private static final int PROBLEMS_MAX = 10;

  private HostNameCheck() {}

  /**
   * Adds a problem for each name that a certificate lacks.
   *
   * @param acmeRemedy returns how a name gets into the certificate from ACME
   */
  public static void check(
      List<ListenerHostName> names,
      List<TlsIdentity> identities,
      Function<String, String> acmeRemedy,
      Findings findings) {
    for (TlsIdentity identity : identities) {
      // A missing certificate from ACME is another problem.
      if (!identity.isTemporary()) {
        names.stream()
            .filter(each -> each.certificate().equals(identity.source()))
            .filter(each -> !identity.hasName(each.name()))
            .collect(groupingBy(ListenerHostName::name, LinkedHashMap::new, toList()))
            .values()
            .stream()
            .limit(PROBLEMS_MAX)
            .forEach(listeners -> findings.add(problem(listeners, acmeRemedy)));
      }
    }
  }

  private static Problem problem(
      List<ListenerHostName> listeners, Function<String, String> acmeRemedy) {
    String name = listeners.getFirst().name();
    ListenerCertificate source = listeners.getFirst().certificate();
    boolean isAcme = source instanceof ListenerCertificate.Acme;
    String text =
        "The certificate %s lacks the host name %s".formatted(isAcme ? "from ACME" : source, name);
    String names =
        listeners.stream().map(ListenerHostName::listener).distinct().collect(joining(", "));
    String settings =
        listeners.stream().map(ListenerHostName::setting).distinct().collect(joining(" and "));
    String remedy =
        isAcme ? acmeRemedy.apply(name) : "replace the files by a certificate with this name";
    return Problem.ofNode(Kind.CERTIFICATE, Severity.WARNING, text)
        .withCause("clients that verify this name cannot connect to " + names)
        .withRemedy(remedy + "; if clients use another name, put that into " + settings);
  }
}
