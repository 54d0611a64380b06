package io.mailraft.ops.diagnose;

import io.mailraft.api.admin.ProbeRequest;
import io.mailraft.api.admin.ProbeResponse;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import io.mailraft.ops.command.ServerOptions;
import io.mailraft.ops.command.VersionProvider;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Shows how the hosts of a recipient answer, without sending a message. */
@Command(
    name = "probe",
    description = {
      "Performs a delivery up to the reply to RCPT: MX lookup, connection, TLS, MAIL and RCPT."
          + " Nothing is sent. Like a delivery, the probe waits for permits of throttles.",
      "Exit status: 0 if the host accepts the recipient; 1 if not, 2 if the command line is wrong, 3"
          + " if the node cannot be reached."
    },
    mixinStandardHelpOptions = true,
    versionProvider = VersionProvider.class)
public final class ProbeCommand implements Callable<Integer> {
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
      paramLabel = "NAME",
      defaultValue = "",
      description = "Sending zone (default: selected by the routing rules).")
  private String zone = "";

  @Mixin private ServerOptions options = new ServerOptions();
  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() throws AdminException {
    ProbeRequest request =
        ProbeRequest.newBuilder()
            .setRecipient(address)
            .setSender(from)
            .setZone(zone)
            .setTimeoutMillis(options.timeout().toMillis())
            .build();
    ProbeResponse response;
    try (AdminClient client = options.client()) {
      response = client.probe(request, options.timeout().plus(ANSWER_TIME));
    }
    PrintWriter out = spec.commandLine().getOut();
    if (options.json()) {
      out.println(ConsoleText.json(response));
    } else {
      print(response, out);
    }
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
