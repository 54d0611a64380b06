package io.mailraft.ops.message;

import io.mailraft.api.admin.ListDeliveriesRequest;
import io.mailraft.api.admin.ListDeliveriesResponse;
import io.mailraft.api.admin.QueueAdminGrpc;
import io.mailraft.api.admin.SelectedDelivery;
import io.mailraft.api.client.AdminException;
import io.mailraft.api.csv.DeliveriesCsv;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.Terminal;
import java.io.PrintWriter;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Lists deliveries that match the common filters. */
@Command(
    name = "list",
    description = {
      "Lists waiting deliveries, the oldest message first. With --state delivered, bounced, expired,"
          + " cancelled, suppressed or all, lists ended ones, as long as their timelines are kept.",
      "Exit status: 0, also if none matches; 2 if the command line is wrong; 3 if the node cannot be reached."
    })
final class MessageListCommand extends AdminCommand implements Callable<Integer> {
  private static final int PAGE_MAX = 1_000;
  private static final int ROWS_DEFAULT = 50;

  @Mixin private SelectionOptions filters = new SelectionOptions();

  @Option(
      names = "--limit",
      paramLabel = "ROWS",
      description = "Maximum number of deliveries (default: 50; with --csv: all).")
  private Optional<Integer> rows = Optional.empty();

  @Option(names = "--csv", description = "Print all matches as CSV, for a spreadsheet.")
  private boolean csv;

  @Override
  public Integer call() throws AdminException {
    int limit = rows.orElse(csv ? Integer.MAX_VALUE : ROWS_DEFAULT);
    if (limit < 1) {
      throw invalid("--limit must be positive: " + limit);
    }
    if (csv && json()) {
      throw invalid("--csv and --output json exclude each other");
    }
    return csv ? export(limit) : list(limit);
  }

  private ListDeliveriesResponse page(String cursor, int limit) throws AdminException {
    return rpc(
        QueueAdminGrpc.getListDeliveriesMethod(),
        ListDeliveriesRequest.newBuilder()
            .setSelection(filters.selection())
            .setCursor(cursor)
            .setLimit(Math.min(PAGE_MAX, limit))
            .build());
  }

  /** Prints each page at once, because there can be millions of lines. */
  private int export(int limit) throws AdminException {
    ListDeliveriesResponse page = page("", limit);
    out().println(DeliveriesCsv.HEADER);
    int printed = 0;
    while (true) {
      page.getDeliveriesList().stream().map(DeliveriesCsv::line).forEach(out()::println);
      printed += page.getDeliveriesCount();
      if (page.getNext().isEmpty()) {
        break;
      }
      if (printed >= limit) {
        err().println("The list is cut after " + printed + " deliveries; omit --limit for all.");
        break;
      }
      page = page(page.getNext(), limit - printed);
    }
    return 0;
  }

  private int list(int limit) throws AdminException {
    ListDeliveriesResponse.Builder all = ListDeliveriesResponse.newBuilder();
    Terminal terminal = Terminal.open(err());
    try {
      do {
        ListDeliveriesResponse page = page(all.getNext(), limit - all.getDeliveriesCount());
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
            if (filters.selection().getStatesCount() == 0) {
              err()
                  .println(
                      "Only waiting mail was searched. --state all includes mail that has ended.");
            }
          } else {
            print(all.build(), out);
          }
        });
    return 0;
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
