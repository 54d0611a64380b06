package io.mailraft.ops.message;

import io.mailraft.api.admin.ListDeliveriesRequest;
import io.mailraft.api.admin.ListDeliveriesResponse;
import io.mailraft.api.admin.QueueAdminGrpc;
import io.mailraft.api.admin.SelectedDelivery;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import io.mailraft.ops.command.Terminal;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Lists deliveries that match the common filters. */
@Command(
    name = "list",
    description = {
      "Lists waiting deliveries, the oldest message first. With --state delivered, bounced, expired,"
          + " cancelled or suppressed, lists ended ones.",
      "Exit status: 0; 1 if none matches, 2 if the command line is wrong, 3 if the node cannot be"
          + " reached."
    })
final class MessageListCommand extends AdminCommand implements Callable<Integer> {
  private static final int PAGE_MAX = 1_000;

  @Mixin private SelectionOptions filters = new SelectionOptions();

  @Option(
      names = "--limit",
      paramLabel = "ROWS",
      defaultValue = "50",
      description = "Maximum number of deliveries (default: ${DEFAULT-VALUE}).")
  private int limit = 50;

  @Override
  public Integer call() throws AdminException {
    if (limit < 1) {
      throw invalid("--limit must be positive: " + limit);
    }
    ListDeliveriesResponse.Builder all = ListDeliveriesResponse.newBuilder();
    Terminal terminal = Terminal.open(err());
    try {
      do {
        ListDeliveriesRequest request =
            ListDeliveriesRequest.newBuilder()
                .setSelection(filters.selection())
                .setCursor(all.getNext())
                .setLimit(Math.min(PAGE_MAX, limit - all.getDeliveriesCount()))
                .build();
        ListDeliveriesResponse page = rpc(QueueAdminGrpc.getListDeliveriesMethod(), request);
        all.addAllDeliveries(page.getDeliveriesList()).setNext(page.getNext());
        terminal.progress("Searching, found", all.getDeliveriesCount(), 0);
      } while (!all.getNext().isEmpty() && all.getDeliveriesCount() < limit);
      terminal.clear();
    } finally {
      terminal.clear();
    }
    output(
        all,
        out -> {
          if (all.getDeliveriesCount() == 0) {
            out.println("No deliveries match.");
          } else {
            print(all.build(), out);
          }
        });
    return all.getDeliveriesCount() > 0 ? 0 : ExitStatus.FAILED;
  }

  private static void print(ListDeliveriesResponse list, PrintWriter out) {
    ConsoleText.Table table =
        new ConsoleText.Table(
            "ID", "SEQ", "ACCEPTED", "FROM", "TO", "ZONE", "STATE", "TRIES", "LAST REPLY");
    for (SelectedDelivery delivery : list.getDeliveriesList()) {
      table.row(
          delivery.getId(),
          delivery.getSeq(),
          ConsoleText.time(delivery.getAcceptedMillis()),
          "<" + delivery.getSender() + ">",
          "<" + delivery.getRecipient() + ">",
          delivery.getZone(),
          ConsoleText.state(
              delivery.getState(), delivery.getLateBounce(), delivery.getComplained()),
          delivery.getAttempts(),
          delivery.getReply());
    }
    table.print(out);
    if (!list.getNext().isEmpty()) {
      out.println("More deliveries can match; --limit shows more.");
    }
  }
}
