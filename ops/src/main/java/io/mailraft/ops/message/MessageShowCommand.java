package io.mailraft.ops.message;

import com.google.common.base.Splitter;
import io.mailraft.api.admin.Event;
import io.mailraft.api.admin.ListDeliveriesRequest;
import io.mailraft.api.admin.ListDeliveriesResponse;
import io.mailraft.api.admin.QueueAdminGrpc;
import io.mailraft.api.admin.ReadContentRequest;
import io.mailraft.api.admin.ReadContentResponse;
import io.mailraft.api.admin.ReadEventsRequest;
import io.mailraft.api.admin.SelectedDelivery;
import io.mailraft.api.admin.Selection;
import io.mailraft.api.admin.WebhooksGrpc;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Shows a message, its deliveries and its timeline. */
@Command(
    name = "show",
    description = {
      "Shows a message, the states of its deliveries, and its timeline. \"mailraft why\" shows what"
          + " a delivery waits for.",
      "Exit status: 0; 1 if there is no such message, 2 if the id is invalid, 3 if the node cannot"
          + " be reached."
    })
final class MessageShowCommand extends AdminCommand implements Callable<Integer> {
  /** Maximum number of deliveries. */
  private static final int SHOWN_MAX = 1_000;

  @Parameters(
      paramLabel = "ID",
      description =
          "The message's id, 18 hex digits. The number of a recipient after it, as in ID.002, is ignored.")
  private String id = "";

  @Option(
      names = "--content",
      description =
          "Show the header and the text of a queued message instead. Needs the role operate; the audit log records it.")
  private boolean content;

  @Override
  public Integer call() throws AdminException, IOException {
    id = Splitter.on('.').limit(2).splitToList(id).getFirst();
    if (content) {
      printContent();
      return 0;
    }
    List<Event> events = new ArrayList<>();
    client().stream(
        WebhooksGrpc.getReadEventsMethod(),
        ReadEventsRequest.newBuilder().setMessage(id).build(),
        events::add);
    ListDeliveriesResponse deliveries =
        rpc(
            QueueAdminGrpc.getListDeliveriesMethod(),
            ListDeliveriesRequest.newBuilder()
                .setSelection(Selection.newBuilder().addMessages(id).addStates("all"))
                .setLimit(SHOWN_MAX)
                .build());
    PrintWriter out = out();
    if (json()) {
      out.println(json(deliveries, events));
    } else {
      print(deliveries, events, out);
    }
    return 0;
  }

  private void printContent() throws AdminException {
    ReadContentResponse message =
        rpc(
            QueueAdminGrpc.getReadContentMethod(),
            ReadContentRequest.newBuilder().setId(id).build());
    output(
        message,
        out -> {
          out.println(ConsoleText.printableLines(message.getHeader() + "\n\n" + message.getText()));
          if (message.getPartsCount() > 1) {
            err()
                .println(
                    ConsoleText.printable(
                        "The message has these parts: "
                            + String.join(", ", message.getPartsList())));
          }
          if (message.getTruncated()) {
            err()
                .println(
                    "This is only the beginning; GET /fetch/" + id + " returns the whole message.");
          }
        });
  }

  private static String json(ListDeliveriesResponse deliveries, List<Event> events) {
    List<String> rows = deliveries.getDeliveriesList().stream().map(ConsoleText::json).toList();
    return "{\"deliveries\": [%s],\n\"events\": [%s]}"
        .formatted(
            String.join(",\n", rows),
            events.stream().map(Event::getJson).collect(Collectors.joining(",\n")));
  }

  private void print(ListDeliveriesResponse deliveries, List<Event> events, PrintWriter out) {
    if (deliveries.getDeliveriesCount() > 0) {
      SelectedDelivery first = deliveries.getDeliveries(0);
      out.println(
          ConsoleText.printable(
              "%s from <%s>, accepted %s"
                  .formatted(id, first.getSender(), ConsoleText.time(first.getAcceptedMillis()))));
      print(out, "subject", first.getSubject());
      print(out, "account", first.getAccount());
      print(out, "tags", String.join(", ", first.getTagsList()));
      out.println();
      ConsoleText.Table table =
          new ConsoleText.Table("SEQ", "RECIPIENT", "ZONE", "STATE", "TRIES", "LAST REPLY");
      for (SelectedDelivery delivery : deliveries.getDeliveriesList()) {
        table.row(
            delivery.getSeq(),
            delivery.getRecipient(),
            delivery.getZone(),
            ConsoleText.state(
                delivery.getState(), delivery.getLateBounce(), delivery.getComplained()),
            delivery.getAttempts(),
            delivery.getReply());
      }
      table.print(out);
      if (!deliveries.getNext().isEmpty()) {
        out.println("There are more deliveries.");
      }
      out.println();
    }
    events.forEach(event -> out.println(EventsCommand.line(event)));
  }

  private static void print(PrintWriter out, String name, String value) {
    if (!value.isEmpty()) {
      out.println(ConsoleText.printable(name + ": " + value));
    }
  }
}
