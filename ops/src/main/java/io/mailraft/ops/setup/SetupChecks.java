package io.mailraft.ops.setup;

import io.mailraft.api.admin.CertificateInfo;
import io.mailraft.api.admin.CertificatesGrpc;
import io.mailraft.api.admin.CheckFinding;
import io.mailraft.api.admin.DiagnosticsGrpc;
import io.mailraft.api.admin.ListCertificatesRequest;
import io.mailraft.api.admin.ListCertificatesResponse;
import io.mailraft.api.admin.ProbeRequest;
import io.mailraft.api.admin.ProbeResponse;
import io.mailraft.api.client.AdminException;
import io.mailraft.config.value.DomainName;
import io.mailraft.ops.cluster.CertificateCommand;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Checks of the setup in addition to those of the domain: the certificate, and the way out. */
record SetupChecks(AdminCommand command, String hostname) {
  static final String PASS = "pass";
  static final String WARN = "warn";
  static final String FAIL = "fail";
  static final String CERTIFICATE = "certificate";

  private static final String WAY_OUT = "way out";
  private static final Duration ORDER_MAX = Duration.ofMinutes(3);

  static CheckFinding finding(String status, String topic, String text, String remedy) {
    return CheckFinding.newBuilder()
        .setStatus(status)
        .setTopic(topic)
        .setText(text)
        .setRemedy(remedy)
        .build();
  }

  private ListCertificatesResponse certificates() throws AdminException {
    return command.rpc(
        CertificatesGrpc.getListCertificatesMethod(), ListCertificatesRequest.getDefaultInstance());
  }

  /** Returns the certificate that clients would accept for the host name. */
  private static Optional<CertificateInfo> usable(
      List<CertificateInfo> certificates, String hostname) {
    List<String> names = List.of(hostname, "*." + DomainName.parent(hostname).orElse(""));
    return certificates.stream()
        // The clock of this machine, like that of a client.
        .filter(each -> Instant.ofEpochMilli(each.getNotAfterMillis()).isAfter(Instant.now()))
        .filter(each -> each.getNamesList().stream().anyMatch(names::contains))
        .findFirst();
  }

  /** Makes the cluster order its certificate if it needs one, and waits for the result. */
  CheckFinding orderCertificate() throws AdminException, InterruptedException {
    ListCertificatesResponse state = certificates();
    // After a change of the authority, the present certificate has the name, but is not wanted.
    if (usable(ofAcme(state), hostname).isEmpty() || state.getAcme().getOrdering()) {
      command.out().println("Ordering the certificate ...");
      state = CertificateCommand.renewAndWait(command.client(), true, command.timeout(), ORDER_MAX);
    }
    return judge(state, hostname);
  }

  static CheckFinding judge(ListCertificatesResponse state, String hostname) {
    Optional<CertificateInfo> usable = usable(ofAcme(state), hostname);
    String error = state.getAcme().getError();
    if (usable.isPresent() && error.isEmpty() && !state.getAcme().getOrdering()) {
      return passed(usable.get(), hostname);
    }
    return finding(
        usable.isPresent() ? WARN : FAIL,
        CERTIFICATE,
        usable.map(each -> "the one from " + each.getIssuer() + " is in use; ").orElse("")
            + (error.isEmpty() ? "the order has not ended yet" : "the order has failed: " + error),
        "the Internet must reach port 80 of each name; see docs/operate/certificates.md");
  }

  private static List<CertificateInfo> ofAcme(ListCertificatesResponse state) {
    return state.getCertificatesList().stream()
        .filter(each -> each.getSource().equals("ACME"))
        .toList();
  }

  /** Checks the certificates from files. */
  CheckFinding certificateFiles() throws AdminException {
    return usable(certificates().getCertificatesList(), hostname)
        .map(certificate -> passed(certificate, hostname))
        .orElseGet(() ->
            finding(
                FAIL,
                CERTIFICATE,
                "no listener has a certificate for " + hostname + " that is valid now",
                "\"mailraft certificate list\" shows names and dates; correct --hostname or --cert"));
  }

  private static CheckFinding passed(CertificateInfo certificate, String hostname) {
    return finding(
        PASS,
        CERTIFICATE,
        "for %s, until %s".formatted(hostname, ConsoleText.time(certificate.getNotAfterMillis())),
        "");
  }

  /**
   * Talks to the host that would get mail to a recipient, and sends nothing.
   *
   * @param hasSmarthost whether the default zone has a fixed host
   */
  CheckFinding wayOut(String sender, String recipient, boolean hasSmarthost) throws AdminException {
    ProbeResponse probe =
        command
            .client()
            .call(
                DiagnosticsGrpc.getProbeMethod(),
                ProbeRequest.newBuilder()
                    .setSender(sender)
                    .setRecipient(recipient)
                    .setTimeoutMillis(command.timeout().toMillis())
                    .build(),
                command.timeout().multipliedBy(2));
    return judge(probe, recipient, hasSmarthost);
  }

  static CheckFinding judge(ProbeResponse probe, String recipient, boolean hasSmarthost) {
    if (probe.getResult().equals("accepted")) {
      return finding(PASS, WAY_OUT, probe.getHost() + " accepts mail for " + recipient, "");
    }
    if (!probe.getTls().isEmpty()) {
      return finding(
          WARN,
          WAY_OUT,
          "%s is reachable, but refuses mail for %s: %s"
              .formatted(probe.getHost(), recipient, probe.getReply()),
          "if the mailbox does not exist, name another one with --to");
    }
    if (hasSmarthost) {
      return finding(
          FAIL,
          WAY_OUT,
          "no connection to the smarthost: " + probe.getReply(),
          "check host and port of the zone with \"mailraft config edit\"");
    }
    if (probe.getMxCount() == 0 || probe.getResult().equals("refused")) {
      return finding(
          WARN,
          WAY_OUT,
          "not checked, because %s has no usable mail server: %s"
              .formatted(recipient, probe.getReply()),
          "name a mailbox at another provider with --to");
    }
    return finding(
        FAIL,
        WAY_OUT,
        "no connection to port 25 of %s: %s".formatted(probe.getMx(0), probe.getReply()),
        "many hosters block outgoing port 25; ask yours to open it, or send through a smarthost"
            + " (docs/operate/smarthost.md)");
  }
}
