package io.mailraft.ops.message;

import io.mailraft.api.admin.ChangeMessageRequest;
import io.mailraft.api.admin.ChangeMessageResponse;
import io.mailraft.api.admin.ChangedDelivery;
import io.mailraft.api.admin.CreateOperationRequest;
import io.mailraft.api.admin.QueueAdminGrpc;
import io.mailraft.api.admin.Selection;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import java.io.PrintWriter;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Lists messages and changes their deliveries: by id, or by common filters. */
@Command(
    name = "message",
    description = {
      "Lists messages, and cancels, holds, releases, retries, moves, prioritizes or bounces their deliveries.",
      "The commands accept the id of a message, or filters like --domain. With filters, they first"
          + " show what matches."
    },
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {MessageListCommand.class, MessageShowCommand.class})
public final class MessageCommand extends AdminCommand {
  private static final String EXIT_STATUS =
      "Exit status: 0 if all deliveries were changed; 1 if none matches, or if a delivery was not"
          + " changed because of its state, or is still being attempted; 2 if the command line is wrong; 3 if the node cannot be reached.";

  private static final String AFTER_ATTEMPT =
      "An attempt in progress is completed. If it fails temporarily, the operation applies after it.";

  private MessageCommand() {}

  /** The deliveries that an operation concerns. */
  static final class Target {
    @Parameters(
        index = "0",
        paramLabel = "ID",
        arity = "0..1",
        description = "Id of a message, 18 hex digits. Otherwise, use filters.")
    private Optional<String> id = Optional.empty();

    @Parameters(
        index = "1",
        paramLabel = "SEQ",
        arity = "0..1",
        description = "Number of one delivery, from 1 (default: all deliveries of the message).")
    private Optional<Integer> seq = Optional.empty();

    @Mixin private SelectionOptions filters = new SelectionOptions();
    @Mixin private ConfirmationOptions confirmation = new ConfirmationOptions();
    @Mixin private AuthorOptions options = new AuthorOptions();
  }

  @Command(
      name = "hold",
      description = {
        "Stops further attempts until the deliveries are released.",
        AFTER_ATTEMPT,
        EXIT_STATUS
      })
  int hold(@Mixin Target target) throws AdminException, InterruptedException {
    return apply(operation("hold"), target, false);
  }

  @Command(
      name = "release",
      description = {
        "Releases held deliveries. They are attempted at once, but scheduled mail waits for its"
            + " time. Also withdraws a hold that waits for the end of an attempt. Without filters, releases all held mail.",
        EXIT_STATUS
      })
  int release(@Mixin Target target) throws AdminException, InterruptedException {
    return apply(operation("release"), target, false);
  }

  @Command(
      name = "cancel",
      description = {
        "Cancels deliveries that have not ended. The sender is notified only with" + " --notify.",
        AFTER_ATTEMPT,
        "With --tag, also lists who has already received the message.",
        EXIT_STATUS
      })
  int cancel(
      @Mixin Target target,
      @Option(
              names = "--notify",
              description = "Notifies the sender that the mail is not delivered.")
          boolean notify,
      @Option(
              names = "--list-delivered",
              description = "Lists all recipients that have already received the message.")
          boolean delivered)
      throws AdminException, InterruptedException {
    return apply(operation("cancel").setNotify(notify), target, delivered);
  }

  @Command(
      name = "retry",
      description = {
        "Attempts deferred deliveries at once, without waiting for their next retry. Held and scheduled"
            + " mail keeps its state. Without filters, retries all deferred mail.",
        EXIT_STATUS
      })
  int retry(@Mixin Target target) throws AdminException, InterruptedException {
    return apply(operation("retry"), target, false);
  }

  @Command(
      name = "move",
      description = {
        "Moves deliveries to another zone. Deferred ones are attempted from there at once, held ones"
            + " stay held.",
        AFTER_ATTEMPT,
        EXIT_STATUS
      })
  int move(
      @Mixin Target target,
      @Option(names = "--to", paramLabel = "ZONE", required = true, description = "New zone.")
          String zone)
      throws AdminException, InterruptedException {
    return apply(operation("move").setZone(zone), target, false);
  }

  @Command(
      name = "prioritize",
      description = {
        "Changes the priority of open deliveries. They keep their state and the time of their next attempt.",
        EXIT_STATUS
      })
  int prioritize(
      @Mixin Target target,
      @Option(
              names = "--to",
              paramLabel = "PRIORITY",
              required = true,
              description = "New priority: high, normal or low.")
          String priority)
      throws AdminException, InterruptedException {
    return apply(operation("prioritize").setPriority(priority), target, false);
  }

  @Command(
      name = "bounce",
      description = {
        "Returns mail to its senders, as if the receiver had refused it.",
        AFTER_ATTEMPT,
        EXIT_STATUS
      })
  int bounce(
      @Mixin Target target,
      @Option(
              names = "--text",
              paramLabel = "TEXT",
              required = true,
              description = "Reason that the senders get.")
          String text)
      throws AdminException, InterruptedException {
    return apply(operation("bounce").setText(text), target, false);
  }

  private static CreateOperationRequest.Builder operation(String name) {
    return CreateOperationRequest.newBuilder().setOperation(name);
  }

  /** Changes one message at once, or a selection in the background. */
  private int apply(CreateOperationRequest.Builder operation, Target target, boolean delivered)
      throws AdminException, InterruptedException {
    return target.id.isPresent() && target.filters.isEmpty() && !target.confirmation.dryRun()
        ? changeMessage(operation, target.id.get(), target)
        : select(operation, target, delivered);
  }

  private int select(CreateOperationRequest.Builder operation, Target target, boolean delivered)
      throws AdminException, InterruptedException {
    if (target.id.isPresent() && !target.filters.isEmpty()) {
      throw invalid("give either the id of a message or filters, not both");
    }
    if (target.seq.isPresent()) {
      throw invalid("SEQ is not possible with --dry-run");
    }
    Selection selection =
        target
            .id
            .map(id -> Selection.newBuilder().addMessages(id).build())
            .orElseGet(target.filters::selection);
    operation
        .setSelection(selection)
        .setAuthor(target.options.author())
        .setReason(target.options.reason(target.confirmation.dryRun()));
    return new OperationDialog(operation.build(), target.confirmation, this).run(delivered);
  }

  private int changeMessage(CreateOperationRequest.Builder operation, String id, Target target)
      throws AdminException {
    // In the request, 0 means all deliveries.
    if (target.seq.isPresent() && target.seq.get() < 1) {
      throw invalid("the number of a delivery must be positive: " + target.seq.get());
    }
    ChangeMessageRequest request =
        ChangeMessageRequest.newBuilder()
            .setOperation(operation.getOperation())
            .setZone(operation.getZone())
            .setText(operation.getText())
            .setNotify(operation.getNotify())
            .setPriority(operation.getPriority())
            .setId(id)
            .setSeq(target.seq.orElse(0))
            .setAuthor(target.options.author())
            .setReason(target.options.reason())
            .build();
    ChangeMessageResponse response = rpc(QueueAdminGrpc.getChangeMessageMethod(), request);
    output(response, out -> print(response, out));
    return response.getUnchanged() + response.getPending() == 0 ? 0 : ExitStatus.FAILED;
  }

  private static void print(ChangeMessageResponse response, PrintWriter out) {
    ConsoleText.Table table = new ConsoleText.Table("SEQ", "RECIPIENT", "RESULT", "STATE");
    for (ChangedDelivery delivery : response.getDeliveriesList()) {
      table.row(
          delivery.getSeq(),
          delivery.getRecipient(),
          switch (delivery.getResult()) {
            case "done" -> "changed";
            case "pending" -> "pending: applies unless the attempt ends the delivery";
            case "superseded" -> "unchanged: another operation is pending";
            case "active" -> "unchanged: it is active on a node";
            case "ended" -> "unchanged: the delivery has ended";
            case "held" -> "unchanged: it is held";
            case "scheduled" -> "unchanged: it waits for the time that its sender has set";
            default -> "unchanged: not possible in this state";
          },
          delivery.getState());
    }
    table.print(out);
    int all = response.getChanged() + response.getPending() + response.getUnchanged();
    out.println(
        "%d of %d deliveries of %s changed%s"
            .formatted(
                response.getChanged(),
                all,
                ConsoleText.printable(response.getId()),
                response.getPending() == 0 ? "" : ", " + response.getPending() + " pending"));
    if (!response.getNotice().isEmpty()) {
      out.println(ConsoleText.printable(response.getNotice()));
    }
  }
}
