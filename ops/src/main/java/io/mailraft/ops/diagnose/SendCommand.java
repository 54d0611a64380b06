package io.mailraft.ops.diagnose;

import io.mailraft.api.admin.Event;
import io.mailraft.api.admin.QueueAdminGrpc;
import io.mailraft.api.admin.ReadEventsRequest;
import io.mailraft.api.admin.SendTestMessageRequest;
import io.mailraft.api.admin.TrafficGrpc;
import io.mailraft.api.admin.WaitReason;
import io.mailraft.api.admin.WaitingDelivery;
import io.mailraft.api.admin.WebhooksGrpc;
import io.mailraft.api.admin.WhyRequest;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import io.mailraft.runtime.shell.ShellCommand;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Sends a test message and shows what happens to it. */
@Command(
    name = "send",
    description = {
      "Sends a test message, and prints its events until it is delivered, deferred or bounced."
          + " Hooks and content checks decide about it as about any other.",
      "Exit status: 0 if it is delivered; 1 if not, or if it still waits at the end; 2 if the command"
          + " line is wrong, 3 if the node cannot be reached."
    })
public final class SendCommand extends AdminCommand implements Callable<Integer> {
  private static final String DELIVERED = "delivered";

  /** Events after which the result of the first attempt is known. */
  private static final Set<String> RESULTS =
      Set.of(DELIVERED, "deferred", "bounced", "expired", "cancelled", "suppressed", "held");

  @Parameters(index = "0", paramLabel = "TO", description = "Address of the recipient.")
  private String to = "";

  @Option(
      names = "--from",
      paramLabel = "ADDRESS",
      defaultValue = "",
      description = "Sender (default: the postmaster of the node).")
  private String from = "";

  @Option(
      names = "--subject",
      paramLabel = "TEXT",
      defaultValue = "",
      description = "Subject (default: a text with the time).")
  private String subject = "";

  @Option(
      names = "--text",
      paramLabel = "TEXT",
      defaultValue = "",
      description = "Text of the message.")
  private String text = "";

  @Option(
      names = "--zone",
      paramLabel = "ZONE",
      defaultValue = "",
      description = "Sending zone (default: selected by the routing rules).")
  private String zone = "";

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      defaultValue = "1m",
      description = "Time to wait for the result (default: ${DEFAULT-VALUE}).")
  private String wait = "1m";

  private long startMillis;
  private String result = "";

  @Override
  public Integer call() throws AdminException {
    Duration waitMax = duration("--wait", wait, Duration.ofDays(1));
    SendTestMessageRequest request =
        SendTestMessageRequest.newBuilder()
            .setTo(to)
            .setFrom(from)
            .setSubject(subject)
            .setText(text)
            .setZone(zone)
            .build();
    PrintWriter out = out();
    String id = rpc(TrafficGrpc.getSendTestMessageMethod(), request).getId();
    if (!json()) {
      out.println("message " + id);
    }
    boolean known =
        client()
            .streamWhile(
                WebhooksGrpc.getReadEventsMethod(),
                ReadEventsRequest.newBuilder().setMessage(id).setFollow(true).build(),
                waitMax,
                event -> {
                  print(event, out);
                  result = event.getSeq() > 0 ? event.getType() : result;
                  return !RESULTS.contains(result);
                });
    if (!known) {
      out.flush();
      explain(id);
    }
    return result.equals(DELIVERED) ? 0 : ExitStatus.FAILED;
  }

  private void print(Event event, PrintWriter out) {
    if (json()) {
      out.println(event.getJson());
      return;
    }
    startMillis = startMillis == 0 ? event.getTimeMillis() : startMillis;
    long millis = event.getTimeMillis() - startMillis;
    out.println(
        ConsoleText.printable(
            "%4d.%03d s  %-10s %s"
                .formatted(millis / 1000, millis % 1000, event.getType(), event.getText())
                .stripTrailing()));
  }

  /** Prints what the message waits for. */
  private void explain(String id) throws AdminException {
    PrintWriter err = err();
    err.println("no result within " + wait + "; the delivery continues:");
    for (WaitingDelivery delivery :
        rpc(QueueAdminGrpc.getWhyMethod(), WhyRequest.newBuilder().setId(id).build())
            .getDeliveriesList()) {
      err.println(ConsoleText.printable("  " + delivery.getState()));
      for (WaitReason reason : delivery.getReasonsList()) {
        err.println(ConsoleText.printable("  " + reason.getPhase() + ": " + reason.getDetail()));
      }
    }
    err.println("see also: " + ShellCommand.of("mailraft why %s", id));
  }
}
