package io.mailraft.ops.message;

import io.mailraft.api.admin.CreateOrderRequest;
import io.mailraft.api.admin.GetOrderRequest;
import io.mailraft.api.admin.ListDeliveriesRequest;
import io.mailraft.api.admin.ListDeliveriesResponse;
import io.mailraft.api.admin.QueueOrder;
import io.mailraft.api.admin.QueueRow;
import io.mailraft.api.admin.RunOrderRequest;
import io.mailraft.api.admin.SelectedDelivery;
import io.mailraft.api.admin.Selection;
import io.mailraft.api.admin.StopOrderRequest;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminException;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import io.mailraft.ops.command.ServerOptions;
import io.mailraft.ops.command.Terminal;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Order on several deliveries: shows their numbers, asks for a confirmation, and shows the progress
 * until the order has ended.
 */
final class SelectionOrder {
  private static final int RECEIVERS_SHOWN = 10;
  private static final int PAGE = 1_000;

  private final CreateOrderRequest request;
  private final OrderConfirmation confirmation;
  private final ServerOptions options;
  private final CommandSpec spec;
  private final Terminal terminal;
  private final PrintWriter out;

  /**
   * @param request order without author, reason and state
   */
  SelectionOrder(
      CreateOrderRequest request,
      OrderConfirmation confirmation,
      ServerOptions options,
      CommandSpec spec) {
    this.request = request;
    this.confirmation = confirmation;
    this.options = options;
    this.spec = spec;
    this.terminal = Terminal.open(spec.commandLine().getErr());
    this.out = spec.commandLine().getOut();
  }

  /**
   * Runs the order. Returns the exit status.
   *
   * @param allReceivers whether to list all recipients that already have the message
   */
  int run(boolean allReceivers) throws AdminException, InterruptedException {
    try (AdminClient client = options.client()) {
      QueueOrder counted =
          await(client, client.queue(options.timeout(), queue -> queue.createOrder(request)));
      if (!counted.getState().equals("ready")) {
        return end(counted);
      }
      if (!options.json()) {
        preview(counted);
        if (counted.getDelivered() > 0) {
          listReceivers(client, counted.getDelivered(), allReceivers);
        }
      }
      if (counted.getMatching() == 0 || confirmation.dryRun() || !isConfirmed(counted)) {
        QueueOrder stopped =
            client.queue(
                options.timeout(),
                queue ->
                    queue.stopOrder(StopOrderRequest.newBuilder().setId(counted.getId()).build()));
        if (options.json()) {
          print(stopped);
        }
        if (counted.getMatching() == 0) {
          return ExitStatus.FAILED;
        }
        return confirmation.dryRun() ? 0 : refuse();
      }
      QueueOrder running =
          client.queue(
              options.timeout(),
              queue -> queue.runOrder(RunOrderRequest.newBuilder().setId(counted.getId()).build()));
      return end(awaitEnd(client, running));
    } finally {
      terminal.clear();
    }
  }

  private boolean isConfirmed(QueueOrder order) {
    return confirmation.yes()
        || order.getMatching() == 1
        || terminal.confirms(
            "%s %,d deliveries?".formatted(capitalized(request.getAction()), order.getMatching()));
  }

  private int refuse() {
    if (terminal.exists()) {
      spec.commandLine().getErr().println("Nothing was changed.");
      return ExitStatus.FAILED;
    }
    spec.commandLine()
        .getErr()
        .println("several deliveries match; to change them without a question, add --yes");
    return spec.exitCodeOnInvalidInput();
  }

  private QueueOrder awaitEnd(AdminClient client, QueueOrder running)
      throws AdminException, InterruptedException {
    try {
      return await(client, running);
    } catch (UnreachableException e) {
      terminal.clear();
      spec.commandLine()
          .getErr()
          .println(
              "order %s continues in the background; see \"mailraft message orders\""
                  .formatted(running.getId()));
      throw e;
    }
  }

  /** Shows the progress until the order has been counted or has ended. */
  private QueueOrder await(AdminClient client, QueueOrder order)
      throws AdminException, InterruptedException {
    QueueOrder current = order;
    while (current.getState().equals("counting") || current.getState().equals("running")) {
      if (current.getState().equals("counting")) {
        terminal.progress("Counting", current.getChecked(), current.getTotal());
      } else {
        terminal.progress("Order " + current.getId(), current.getChecked(), current.getTotal());
      }
      TimeUnit.MILLISECONDS.sleep(200); // Interval of the progress.
      current =
          client.queue(
              options.timeout(),
              queue -> queue.getOrder(GetOrderRequest.newBuilder().setId(order.getId()).build()));
    }
    terminal.clear();
    return current;
  }

  private void preview(QueueOrder order) {
    out.println(
        "%,d %s%s"
            .formatted(
                order.getMatching(),
                order.getMatching() == 1 ? "delivery matches" : "deliveries match",
                order.getInDelivery() == 0
                    ? ""
                    : ", of which %,d are being attempted".formatted(order.getInDelivery())));
    if (order.getMatching() > 0) {
      out.println(ConsoleText.printable("  zones:   " + largest(order.getZonesList())));
      out.println(ConsoleText.printable("  domains: " + largest(order.getDomainsList())));
    }
  }

  private static String largest(List<QueueRow> rows) {
    return rows.stream()
        .map(row -> "%s (%,d)".formatted(row.getName(), QueueCommand.total(row)))
        .collect(Collectors.joining(", "));
  }

  /** Lists recipients that already have the message. */
  private void listReceivers(AdminClient client, long count, boolean all) throws AdminException {
    out.println("%,d were delivered already, to:".formatted(count));
    Selection delivered =
        request.getSelection().toBuilder().clearStates().addStates("delivered").build();
    ListDeliveriesRequest.Builder list =
        ListDeliveriesRequest.newBuilder()
            .setSelection(delivered)
            .setLimit(all ? PAGE : RECEIVERS_SHOWN);
    long shown = 0;
    do {
      ListDeliveriesRequest next = list.build();
      ListDeliveriesResponse page =
          client.queue(options.timeout(), queue -> queue.listDeliveries(next));
      for (SelectedDelivery delivery : page.getDeliveriesList()) {
        if (all || shown < RECEIVERS_SHOWN) {
          out.println("  " + ConsoleText.printable(delivery.getRecipient()));
          shown++;
        }
      }
      list.setCursor(page.getNext());
    } while (!list.getCursor().isEmpty() && (all || shown < RECEIVERS_SHOWN));
    if (shown < count) {
      out.println("  and others; --delivered lists all");
    }
  }

  private int end(QueueOrder order) {
    if (options.json()) {
      print(order);
    } else {
      out.println(ConsoleText.printable(result(order)));
    }
    boolean complete = order.getState().equals("done") && order.getUnchanged() == 0;
    return complete && order.getChanged() > 0 ? 0 : ExitStatus.FAILED;
  }

  private static String result(QueueOrder order) {
    StringBuilder text = new StringBuilder();
    text.append("%,d deliveries changed".formatted(order.getChanged()));
    if (order.getUnchanged() > 0) {
      text.append(", %,d had ended or no longer matched".formatted(order.getUnchanged()));
    }
    if (order.getInDelivery() > 0 && order.getState().equals("done")) {
      text.append(", %,d are still being attempted".formatted(order.getInDelivery()));
    }
    if (!order.getState().equals("done")) {
      text.append("; the order ").append(order.getId()).append(" is ").append(order.getState());
    }
    return order.getError().isEmpty()
        ? text.toString()
        : text.append(": ").append(order.getError()).toString();
  }

  private void print(QueueOrder order) {
    out.println(ConsoleText.json(order));
  }

  private static String capitalized(String word) {
    return word.substring(0, 1).toUpperCase(Locale.ROOT) + word.substring(1);
  }
}
