package io.mailraft.security.secrets;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.delivery.tls.ClientCertificate;
import io.mailraft.runtime.health.Expiry;
import io.mailraft.runtime.health.Findings;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import io.mailraft.runtime.shell.ShellCommand;
import java.io.IOException;
import java.util.Optional;

/** Check of the secrets that the cluster document names, with the dates of client certificates. */
public final class SecretCheck {
  private final SecretStore secrets;

  /** Creates the check of the secrets in a store. */
  public SecretCheck(SecretStore secrets) {
    this.secrets = secrets;
  }

  /** Adds the secrets that this node cannot use, and the validity of client certificates. */
  public void check(ClusterDocumentSettings document, Findings findings) {
    document.secretNames().forEach((key, name) -> checkReadable(key, name, findings));
    for (ZoneConfig zone : document.zones().values()) {
      zone.security()
          .clientCertificateSecret()
          .ifPresent(name -> checkCertificate(zone, name, findings));
    }
  }

  private void checkReadable(String key, String name, Findings findings) {
    String text = "The secret " + name + " of " + key;
    try {
      if (secrets.get(name).isEmpty()) {
        findings.add(
            Problem.warning(Kind.CREDENTIAL, text + " is missing")
                .withRemedy(ShellCommand.of("mailraft secret set %s", name)));
      }
    } catch (IOException e) {
      findings.add(
          Problem.ofNode(Kind.CREDENTIAL, Severity.WARNING, text + " cannot be decrypted")
              .withCause(String.valueOf(e.getMessage()))
              .withRemedy(
                  "give the node the key for secrets of the other nodes, or run "
                      + ShellCommand.inQuotes("mailraft secret set %s", name)));
    }
  }

  private void checkCertificate(ZoneConfig zone, String name, Findings findings) {
    String subject = "The client certificate of zone " + zone.name();
    String remedy =
        "store a new certificate and its key with "
            + ShellCommand.inQuotes("mailraft secret set %s", name);
    Optional<byte[]> pem;
    try {
      pem = secrets.get(name);
    } catch (IOException _) {
      return; // checkReadable has added the problem.
    }
    try {
      pem.map(bytes -> ClientCertificate.parse(new String(bytes, UTF_8)).chain())
          .map(chain ->
              Expiry.ofChain(
                  subject, chain, "mail of the zone leaves only while it is valid", remedy))
          .ifPresent(periods -> periods.forEach(findings::add));
    } catch (IllegalArgumentException e) {
      String failure = subject + " cannot be used, so its mail waits";
      findings.add(
          Problem.of(Kind.CERTIFICATE, Severity.CRITICAL, failure)
              .withCause(String.valueOf(e.getMessage()))
              .withRemedy(remedy));
    }
  }
}
