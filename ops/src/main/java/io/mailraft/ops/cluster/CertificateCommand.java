package io.mailraft.ops.cluster;

import io.mailraft.api.admin.AcmeInfo;
import io.mailraft.api.admin.CertificateInfo;
import io.mailraft.api.admin.CertificatesGrpc;
import io.mailraft.api.admin.ListCertificatesRequest;
import io.mailraft.api.admin.ListCertificatesResponse;
import io.mailraft.api.admin.RenewCertificateRequest;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import java.io.PrintWriter;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Lists the certificates of the listeners, and renews the one from ACME. */
@Command(
    name = "certificate",
    description = {
      "Shows and renews the TLS certificates of the listeners, such as that from Let's Encrypt.",
      "Exit status: 0; 1 if the renewal has failed, or has no result in time; 3 if the node cannot"
          + " be reached."
    },
    synopsisSubcommandLabel = "COMMAND")
public final class CertificateCommand extends AdminCommand {
  private static final Duration POLL = Duration.ofMillis(250);

  private CertificateCommand() {}

  @Command(
      name = "list",
      description = "Lists the certificates of one node, and the state of the ACME order.")
  int list() throws AdminException {
    ListCertificatesResponse response = fetch(client(), timeout());
    output(response, out -> print(response, out));
    return 0;
  }

  @Command(
      name = "renew",
      description =
          "Orders the ACME certificate now if it is missing or due, also after a failed attempt, and"
              + " waits for the result.")
  int renew(
      @Option(
              names = "--force",
              description =
                  "Also replaces a certificate that is not due. Let's Encrypt issues only five a week for the same names.")
          boolean force,
      @Option(
              names = "--wait",
              paramLabel = "DURATION",
              defaultValue = "3m",
              description = "Longest wait for the result. Default: ${DEFAULT-VALUE}.")
          String wait)
      throws AdminException, InterruptedException {
    Duration waitMax = duration("--wait", wait);
    AcmeInfo before = fetch(client(), timeout()).getAcme();
    ListCertificatesResponse response = renewAndWait(client(), !force, timeout(), waitMax);
    boolean wasNeeded = force || before.getOrdering() || !before.getError().isEmpty();
    output(
        response,
        out -> {
          print(response, out);
          if (!wasNeeded) {
            out.println("The certificate is not due, and was kept; --force replaces it.");
          }
        });
    AcmeInfo acme = response.getAcme();
    return acme.getOrdering() || !acme.getError().isEmpty() ? ExitStatus.FAILED : 0;
  }

  /**
   * Begins an order, and waits for its result.
   *
   * @param onlyIfNeeded whether a certificate stays if it has all names and is not due
   * @param timeout limit for each call
   * @return the last state; it is still {@code ordering} if {@code wait} has passed
   */
  public static ListCertificatesResponse renewAndWait(
      AdminClient client, boolean onlyIfNeeded, Duration timeout, Duration wait)
      throws AdminException, InterruptedException {
    long start = System.nanoTime();
    var _ =
        client.call(
            CertificatesGrpc.getRenewCertificateMethod(),
            RenewCertificateRequest.newBuilder().setOnlyIfNeeded(onlyIfNeeded).build(),
            timeout);
    ListCertificatesResponse response = fetch(client, timeout);
    while (response.getAcme().getOrdering() && System.nanoTime() - start < wait.toNanos()) {
      Thread.sleep(POLL); // The API has no stream for the end of an order.
      response = fetch(client, timeout);
    }
    return response;
  }

  private static ListCertificatesResponse fetch(AdminClient client, Duration timeout)
      throws AdminException {
    return client.call(
        CertificatesGrpc.getListCertificatesMethod(),
        ListCertificatesRequest.getDefaultInstance(),
        timeout);
  }

  private static void print(ListCertificatesResponse response, PrintWriter out) {
    if (response.getCertificatesCount() == 0) {
      out.println("No listener of node " + ConsoleText.printable(response.getNode()) + " has TLS.");
    }
    boolean isOrderPrinted = false;
    for (CertificateInfo certificate : response.getCertificatesList()) {
      out.println(ConsoleText.printable(certificate.getSource()));
      if (certificate.getTemporary()) {
        line(out, "issuer", "none yet; listeners use a self-signed certificate");
      } else {
        line(out, "names", String.join(", ", certificate.getNamesList()));
        line(out, "issuer", certificate.getIssuer());
        line(out, "expires", ConsoleText.time(certificate.getNotAfterMillis()));
      }
      line(
          out,
          "listeners",
          certificate.getListenersCount() == 0
              ? "none; set tls: { acme: true } in mailraft.yaml"
              : String.join(", ", certificate.getListenersList()));
      line(out, "not loaded", certificate.getError());
      if (certificate.getSource().equals("ACME") && !isOrderPrinted) {
        isOrderPrinted = true;
        printOrder(response, out);
      }
    }
  }

  private static void printOrder(ListCertificatesResponse response, PrintWriter out) {
    AcmeInfo acme = response.getAcme();
    line(out, "last error", acme.getError());
    String next =
        acme.getNextAttemptMillis() == 0
            ? "never; no listener has a host name with a domain"
            : acme.getOrdering() ? "in progress" : ConsoleText.time(acme.getNextAttemptMillis());
    line(out, "next order", response.hasAcme() ? next : "never; node.acme.acceptTerms is not set");
  }

  private static void line(PrintWriter out, String label, String value) {
    if (!value.isEmpty()) {
      out.printf("  %-11s %s%n", label, ConsoleText.printable(value));
    }
  }
}
