package io.mailraft.ops.diagnose;

import io.mailraft.api.admin.DiagnosticsGrpc;
import io.mailraft.api.admin.RecipientRoute;
import io.mailraft.api.admin.RefusedZone;
import io.mailraft.api.admin.RouteRequest;
import io.mailraft.api.admin.RouteResponse;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import java.io.PrintWriter;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Shows the zone that a message would use, and the rule that decides. */
@Command(
    name = "route",
    description = {
      "Shows the zone of each recipient of a message, and the rule that decides. Nothing is sent.",
      "Exit status: 0, 2 if the message is invalid, 3 if the node cannot be reached."
    })
public final class RouteCommand extends AdminCommand implements Callable<Integer> {
  @Option(
      names = "--from",
      paramLabel = "ADDRESS",
      defaultValue = "",
      description = "MAIL FROM of the message (default: the null sender).")
  private String from = "";

  @Option(
      names = "--to",
      paramLabel = "ADDRESS",
      required = true,
      description = "A recipient; may be repeated.")
  private List<String> to = List.of();

  @Option(
      names = "--header",
      paramLabel = "'NAME: VALUE'",
      description =
          "A header field of the message, such as 'From: you@example.com' or 'X-Sending-Zone:"
              + " bulk'; may be repeated.")
  private List<String> headers = List.of();

  @Option(
      names = "--client",
      paramLabel = "IP",
      defaultValue = "",
      description = "Address of the client (default: unknown).")
  private String client = "";

  @Option(
      names = "--listener",
      paramLabel = "NAME",
      defaultValue = "",
      description =
          "SMTP listener that receives the message. Its setting trustRouting decides whether"
              + " X-Sending-Zone is used (default: the first listener).")
  private String listener = "";

  @Option(
      names = "--account",
      paramLabel = "NAME",
      defaultValue = "",
      description =
          "Account of the client, with its own zone, its probation and its right to use X-Sending-Zone"
              + " (default: none).")
  private String account = "";

  @Override
  public Integer call() throws AdminException {
    RouteRequest request =
        RouteRequest.newBuilder()
            .setSender(from)
            .addAllRecipients(to)
            .addAllHeaders(headers)
            .setOrigin(client)
            .setListener(listener)
            .setAccount(account)
            .build();
    RouteResponse response = rpc(DiagnosticsGrpc.getRouteMethod(), request);
    output(response, out -> print(response, account, out));
    return 0;
  }

  private static void print(RouteResponse response, String account, PrintWriter out) {
    ConsoleText.Table routes = new ConsoleText.Table("RECIPIENT", "ZONE", "RULE", "MATCH");
    ConsoleText.Table refused =
        new ConsoleText.Table("RECIPIENT", "SKIPPED ZONE", "RULE", "REASON");
    boolean anyRefused = false;
    for (RecipientRoute route : response.getRoutesList()) {
      routes.row(route.getRecipient(), route.getZone(), route.getRule(), route.getMatch());
      for (RefusedZone zone : route.getRefusedList()) {
        refused.row(route.getRecipient(), zone.getZone(), zone.getRule(), zone.getReason());
        anyRefused = true;
      }
    }
    routes.print(out);
    if (anyRefused) {
      out.println();
      refused.print(out);
    }
    out.println();
    out.println(
        ConsoleText.printable(
            "Listener "
                + response.getListener()
                + (response.getTrusted() ? " uses" : " ignores")
                + " X-Sending-Zone"
                + (account.isEmpty() ? "" : " of account " + account)
                + (response.getTrusted() ? "" : ", see trustRouting")));
  }
}
