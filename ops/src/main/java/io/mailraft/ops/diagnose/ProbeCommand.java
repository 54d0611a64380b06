package io.mailraft.ops.diagnose;

import io.mailraft.api.admin.DiagnosticsGrpc;
import io.mailraft.api.admin.ProbeRequest;
import io.mailraft.api.admin.ProbeResponse;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Shows how the hosts of a recipient answer, without sending a message. */
@Command(
    name = "probe",
    description = {
      "Performs a delivery up to the reply to RCPT: MX lookup, connection, TLS, MAIL and RCPT."
          + " Nothing is sent. Like a delivery, the probe obeys the throttles.",
      "Exit status: 0 if the host accepts the recipient; 1 if not, 2 if the command line is wrong, 3"
          + " if the node cannot be reached."
    })
public final class ProbeCommand extends AdminCommand implements Callable<Integer> {
  /** Time for the node to answer after the probe has ended. */
  private static final Duration ANSWER_TIME = Duration.ofSeconds(2);

  @Parameters(index = "0", paramLabel = "ADDRESS", description = "Address of the recipient.")
  private String address = "";

  @Option(
      names = "--from",
      paramLabel = "ADDRESS",
      defaultValue = "",
      description = "MAIL FROM (default: the null sender).")
  private String from = "";

  @Option(
      names = "--zone",
      paramLabel = "ZONE",
      defaultValue = "",
      description = "Sending zone (default: selected by the routing rules).")
  private String zone = "";

  @Override
  public Integer call() throws AdminException {
    ProbeRequest request =
        ProbeRequest.newBuilder()
            .setRecipient(address)
            .setSender(from)
            .setZone(zone)
            .setTimeoutMillis(timeout().toMillis())
            .build();
    ProbeResponse response =
        client().call(DiagnosticsGrpc.getProbeMethod(), request, timeout().plus(ANSWER_TIME));
    output(response, out -> print(response, out));
    return response.getResult().equals("accepted") ? 0 : ExitStatus.FAILED;
  }

  private static void print(ProbeResponse response, PrintWriter out) {
    line(out, "zone", response.getZone());
    line(out, "MX", String.join(", ", response.getMxList()));
    line(out, "source", response.getSource());
    line(out, "host", response.getHost());
    line(out, "TLS", response.getTls());
    line(out, "reply", response.getReply());
    line(out, "result", response.getResult());
  }

  private static void line(PrintWriter out, String name, String value) {
    if (!value.isEmpty()) {
      out.println(ConsoleText.printable("%-8s%s".formatted(name + ":", value)));
    }
  }
}
