package io.mailraft.ops.message;

import io.mailraft.api.admin.CreateOperationRequest;
import io.mailraft.api.admin.GetOperationRequest;
import io.mailraft.api.admin.ListDeliveriesRequest;
import io.mailraft.api.admin.ListDeliveriesResponse;
import io.mailraft.api.admin.QueueAdminGrpc;
import io.mailraft.api.admin.QueueOperation;
import io.mailraft.api.admin.QueueRow;
import io.mailraft.api.admin.RunOperationRequest;
import io.mailraft.api.admin.SelectedDelivery;
import io.mailraft.api.admin.Selection;
import io.mailraft.api.admin.StopOperationRequest;
import io.mailraft.api.client.AdminException;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import io.mailraft.ops.command.Terminal;
import java.io.PrintWriter;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Operation on several deliveries: shows their numbers, asks for a confirmation, and shows the
 * progress until the operation has ended.
 */
final class OperationDialog {
  private static final int RECEIVERS_SHOWN = 10;
  private static final int PAGE = 1_000;

  private final CreateOperationRequest request;
  private final ConfirmationOptions confirmation;
  private final AdminCommand command;
  private final Terminal terminal;
  private final PrintWriter out;

  /**
   * @param request complete request, which does not run yet
   */
  OperationDialog(
      CreateOperationRequest request, ConfirmationOptions confirmation, AdminCommand command) {
    this.request = request;
    this.confirmation = confirmation;
    this.command = command;
    this.terminal = Terminal.open(command.err());
    this.out = command.out();
  }

  /**
   * Runs the operation. Returns the exit status.
   *
   * @param allReceivers whether to list all recipients that already have the message
   */
  int run(boolean allReceivers) throws AdminException, InterruptedException {
    try {
      QueueOperation counted =
          await(command.rpc(QueueAdminGrpc.getCreateOperationMethod(), request));
      if (!counted.getState().equals("ready")) {
        return end(counted);
      }
      if (!command.json()) {
        preview(counted);
        if (counted.getDelivered() > 0) {
          listReceivers(counted.getDelivered(), allReceivers);
        }
      }
      if (counted.getMatching() == 0 || confirmation.dryRun() || !isConfirmed(counted)) {
        QueueOperation stopped =
            command.rpc(
                QueueAdminGrpc.getStopOperationMethod(),
                StopOperationRequest.newBuilder().setId(counted.getId()).build());
        if (command.json()) {
          print(stopped);
        }
        if (counted.getMatching() == 0) {
          return ExitStatus.FAILED;
        }
        return confirmation.dryRun() ? 0 : refuse();
      }
      QueueOperation running =
          command.rpc(
              QueueAdminGrpc.getRunOperationMethod(),
              RunOperationRequest.newBuilder().setId(counted.getId()).build());
      return end(awaitEnd(running));
    } finally {
      terminal.clear();
    }
  }

  private boolean isConfirmed(QueueOperation operation) {
    return confirmation.yes()
        || operation.getMatching() == 1
        || terminal.confirms(
            "%s %,d deliveries?"
                .formatted(
                    ConsoleText.capitalized(request.getOperation()), operation.getMatching()));
  }

  private int refuse() {
    if (terminal.exists()) {
      command.err().println("Nothing was changed.");
      return ExitStatus.FAILED;
    }
    command.err().println("several deliveries match; to change them without a question, add --yes");
    return ExitStatus.USAGE;
  }

  private QueueOperation awaitEnd(QueueOperation running)
      throws AdminException, InterruptedException {
    try {
      return await(running);
    } catch (UnreachableException e) {
      terminal.clear();
      command
          .err()
          .println(
              "operation %s continues in the background; see \"mailraft operation list\""
                  .formatted(running.getId()));
      throw e;
    }
  }

  /** Shows the progress until the operation has been counted or has ended. */
  private QueueOperation await(QueueOperation operation)
      throws AdminException, InterruptedException {
    QueueOperation current = operation;
    while (current.getState().equals("counting") || current.getState().equals("running")) {
      if (current.getState().equals("counting")) {
        terminal.progress("Counting", current.getChecked(), current.getTotal());
      } else {
        terminal.progress("Operation " + current.getId(), current.getChecked(), current.getTotal());
      }
      TimeUnit.MILLISECONDS.sleep(200); // Interval of the progress.
      current =
          command.rpc(
              QueueAdminGrpc.getGetOperationMethod(),
              GetOperationRequest.newBuilder().setId(operation.getId()).build());
    }
    terminal.clear();
    return current;
  }

  private void preview(QueueOperation operation) {
    out.println(
        "%,d %s%s"
            .formatted(
                operation.getMatching(),
                operation.getMatching() == 1 ? "delivery matches" : "deliveries match",
                operation.getActive() == 0
                    ? ""
                    : ", of which %,d are being attempted".formatted(operation.getActive())));
    if (operation.getMatching() > 0) {
      out.println(ConsoleText.printable("  zones:   " + largest(operation.getZonesList())));
      out.println(ConsoleText.printable("  domains: " + largest(operation.getDomainsList())));
    }
    if (!operation.getNotice().isEmpty()) {
      out.println(ConsoleText.printable(operation.getNotice()));
    }
  }

  private static String largest(List<QueueRow> rows) {
    return rows.stream()
        .map(row -> "%s (%,d)".formatted(row.getName(), QueueCommand.total(row)))
        .collect(Collectors.joining(", "));
  }

  /** Lists recipients that already have the message. */
  private void listReceivers(long count, boolean all) throws AdminException {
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
      ListDeliveriesResponse page = command.rpc(QueueAdminGrpc.getListDeliveriesMethod(), next);
      for (SelectedDelivery delivery : page.getDeliveriesList()) {
        if (all || shown < RECEIVERS_SHOWN) {
          out.println("  " + ConsoleText.printable(delivery.getRecipient()));
          shown++;
        }
      }
      list.setCursor(page.getNext());
    } while (!list.getCursor().isEmpty() && (all || shown < RECEIVERS_SHOWN));
    if (shown < count) {
      out.println("  and others; --list-delivered lists all");
    }
  }

  private int end(QueueOperation operation) {
    if (command.json()) {
      print(operation);
    } else {
      out.println(ConsoleText.printable(result(operation)));
    }
    boolean complete =
        operation.getState().equals("done")
            && operation.getUnchanged() + operation.getActive() == 0;
    return complete && operation.getChanged() > 0 ? 0 : ExitStatus.FAILED;
  }

  private static String result(QueueOperation operation) {
    StringBuilder text = new StringBuilder();
    long changed = operation.getChanged();
    text.append("%,d %s changed".formatted(changed, changed == 1 ? "delivery" : "deliveries"));
    if (operation.getUnchanged() > 0) {
      text.append(", %,d had ended or no longer matched".formatted(operation.getUnchanged()));
    }
    if (operation.getActive() > 0 && Set.of("done", "failed").contains(operation.getState())) {
      text.append(", %,d are still being attempted".formatted(operation.getActive()));
    }
    if (!operation.getState().equals("done")) {
      text.append("; the operation ")
          .append(operation.getId())
          .append(" is ")
          .append(operation.getState());
    }
    return operation.getError().isEmpty()
        ? text.toString()
        : text.append(": ").append(operation.getError()).toString();
  }

  private void print(QueueOperation operation) {
    out.println(ConsoleText.json(operation));
  }
}
