package io.mailraft.admin;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.mailraft.api.admin.ActionSelection;
import io.mailraft.api.admin.Target;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.CurrentSettings;
import io.mailraft.config.problem.UnknownName;
import io.mailraft.config.value.DomainName;
import io.mailraft.config.value.SitePattern;
import io.mailraft.config.zone.PoolSource;
import io.mailraft.queue.control.Assignments;
import io.mailraft.queue.control.ClusterState;
import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.control.SuspensionTarget.Kind;
import io.mailraft.runtime.flow.AccountIds;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Reader and checks of the targets that operators suspend. Errors are gRPC statuses.
 *
 * @param settings returns the current cluster document
 * @param cluster returns the nodes with their addresses
 */
record SuspensionTargets(CurrentSettings settings, Supplier<ClusterState> cluster) {
  private static final String SUBDOMAINS = "*.";
  private static final int ACCOUNT_CHARS_MAX = 128;
  private static final int NAMED_MAX = 20;

  /** Returns the target in its canonical form. */
  SuspensionTarget read(Target target) {
    return switch (target.getKindCase()) {
      case ZONE -> new SuspensionTarget(Kind.ZONE, target.getZone());
      case DOMAIN -> new SuspensionTarget(Kind.DOMAIN, domain(Kind.DOMAIN, target.getDomain()));
      case RECEIVER -> new SuspensionTarget(Kind.RECEIVER, site(target.getReceiver()));
      case SOURCE -> new SuspensionTarget(Kind.SOURCE, source(target.getSource()));
      case ACCOUNT -> new SuspensionTarget(Kind.ACCOUNT, account(target.getAccount()));
      case KIND_NOT_SET ->
          throw invalid("target: one of zone, domain, receiver, source and account is required");
    };
  }

  /** Returns the account of a selection, or else its site, its source or both, in this order. */
  List<SuspensionTarget> read(ActionSelection selection) {
    List<SuspensionTarget> named = new ArrayList<>();
    if (!selection.getReceiver().isEmpty()) {
      named.add(new SuspensionTarget(Kind.RECEIVER, site(selection.getReceiver())));
    }
    if (!selection.getSource().isEmpty()) {
      named.add(new SuspensionTarget(Kind.SOURCE, source(selection.getSource())));
    }
    if (named.isEmpty() == selection.getAccount().isEmpty()) {
      throw invalid("selection: give an account, or else a receiver, a source or both");
    }
    return named.isEmpty()
        ? List.of(new SuspensionTarget(Kind.ACCOUNT, account(selection.getAccount())))
        : named;
  }

  /** Returns the hosts of a site. {@code mailraft status} shows sites with their ports. */
  private static String site(String name) {
    String host = SitePattern.withoutPort(name);
    return host.startsWith(SUBDOMAINS)
        ? SUBDOMAINS + domain(Kind.RECEIVER, host.substring(SUBDOMAINS.length()))
        : host(host);
  }

  private static String domain(Kind kind, String name) {
    String text = name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
    return DomainName.of(text)
        .orElseThrow(() ->
            invalid(
                kind == Kind.RECEIVER
                    ? "receiver: '%s' is not the name of an MX host, like mx.example.com or *.example.com"
                        .formatted(name)
                    : "domain: '%s' is not a domain, like example.com".formatted(name)));
  }

  /** The MX host can be an address literal, and the host of a zone an address. */
  private static String host(String name) {
    try {
      var _ = InetAddress.ofLiteral(name);
      return name;
    } catch (IllegalArgumentException e) {
      return domain(Kind.RECEIVER, name);
    }
  }

  private static String source(String name) {
    try {
      return PoolSource.idOf(name);
    } catch (IllegalArgumentException e) {
      throw invalid("source: " + e.getMessage());
    }
  }

  private static String account(String text) {
    String name = AccountIds.withoutMark(text);
    if (name.isBlank() || name.length() > ACCOUNT_CHARS_MAX) {
      throw invalid(
          "account: %d characters; expected 1 to %d".formatted(name.length(), ACCOUNT_CHARS_MAX));
    }
    return name;
  }

  /** Checks that the cluster has the zone or source. A domain or site can appear at any time. */
  void checkExists(SuspensionTarget target) {
    Collection<String> known =
        switch (target.kind()) {
          case ZONE -> current().zones().keySet();
          case SOURCE ->
              Stream.concat(
                      current().zones().values().stream()
                          .flatMap(zone -> zone.pool().sources().stream())
                          .map(PoolSource::id),
                      cluster.get().nodes().values().stream()
                          .flatMap(node ->
                              Stream.of(
                                      List.of(node.name()),
                                      node.addresses().getSourcesList(),
                                      node.addresses().getAbsentSourcesList())
                                  .flatMap(List::stream)))
                  .toList();
          case DOMAIN, RECEIVER, ACCOUNT -> List.of(target.name());
        };
    if (!known.contains(target.name())) {
      String text =
          target.kind() == Kind.SOURCE
              ? "no node sends from %s; the sources are %s".formatted(target.name(), names(known))
              : UnknownName.ZONE.text(target.name(), known);
      throw Status.NOT_FOUND.withDescription(text).asRuntimeException();
    }
  }

  /** Returns what an operator may not expect of a suspension that has just begun. */
  List<String> warnings(SuspensionTarget target) {
    if (target.kind() != Kind.SOURCE || settings.get().isEmpty()) {
      return List.of();
    }
    List<String> zones =
        Assignments.of(cluster.get(), current()).zonesWithSuspendedSources().entrySet().stream()
            .filter(zone -> zone.getValue().contains(target.name()))
            .map(Map.Entry::getKey)
            .toList();
    return zones.isEmpty()
        ? List.of()
        : List.of(
            "no other source can send mail of %s %s, so this mail waits, and can expire; resume %s,"
                    .formatted(
                        zones.size() == 1 ? "zone" : "zones",
                        String.join(", ", zones),
                        target.name())
                + " or move the mail to another zone");
  }

  private ClusterDocumentSettings current() {
    return settings
        .get()
        .orElseThrow(() ->
            Status.UNAVAILABLE
                .withDescription("this node has not read the cluster document yet")
                .asRuntimeException());
  }

  private static String names(Collection<String> known) {
    return String.join(", ", known.stream().distinct().sorted().limit(NAMED_MAX).toList());
  }

  private static StatusRuntimeException invalid(String text) {
    return Status.INVALID_ARGUMENT.withDescription(text).asRuntimeException();
  }
}
