package io.mailraft.ops.diagnose;

import io.mailraft.api.ProtoJson;
import io.mailraft.api.admin.TraceLine;
import io.mailraft.api.admin.TraceRequest;
import io.mailraft.api.admin.TrafficGrpc;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.runtime.json.Json;
import java.io.PrintWriter;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Prints SMTP conversations while they happen. */
@Command(
    name = "trace",
    description = {
      "Prints the next SMTP conversations with a receiver, from all nodes, while they happen. Passwords"
          + " and the content of messages are left out.",
      "Exit status: 0 after the last conversation; 2 if the command line is wrong, 3 if the node"
          + " cannot be reached."
    })
public final class TraceCommand extends AdminCommand implements Callable<Integer> {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("HH:mm:ss.SSS", Locale.ROOT).withZone(ZoneOffset.UTC);

  @Parameters(
      index = "0",
      paramLabel = "RECEIVER",
      description =
          "MX host, *. and a domain for all hosts below, an address, or a recipient domain.")
  private String receiver = "";

  @Option(
      names = {"-n", "--conversations"},
      paramLabel = "NUMBER",
      defaultValue = "1",
      description = "Number of conversations, 1 to 100 (default: ${DEFAULT-VALUE}).")
  private int conversations = 1;

  private int last;

  @Override
  public Integer call() throws AdminException {
    PrintWriter out = out();
    client().stream(
        TrafficGrpc.getTraceMethod(),
        TraceRequest.newBuilder().setReceiver(receiver).setConversations(conversations).build(),
        line -> print(line, out));
    return 0;
  }

  private void print(TraceLine line, PrintWriter out) {
    if (json()) {
      out.println(Json.text(json -> ProtoJson.write(json, line)));
      return;
    }
    if (line.getConversation() == 0) {
      err()
          .println(
              ConsoleText.printable(
                  line.getText()
                      + "; waiting for mail to "
                      + receiver
                      + ", Ctrl-C ends the trace"));
      return;
    }
    if (line.getConversation() > last) {
      last = line.getConversation();
      out.println(
          ConsoleText.printable(
              "#%d node %s, %s%s"
                  .formatted(
                      last,
                      line.getNode(),
                      line.getHost(),
                      line.getSource().isEmpty() ? "" : ", from " + line.getSource())));
    }
    String mark =
        switch (line.getDirection()) {
          case "sent" -> ">";
          case "received" -> "<";
          default -> "*";
        };
    out.println(
        ConsoleText.printable(
            (conversations > 1 ? "#" + line.getConversation() + " " : "")
                + TIME.format(Instant.ofEpochMilli(line.getTimeMillis()))
                + " "
                + mark
                + " "
                + line.getText()));
  }
}
