package io.mailraft.ops.message;

import io.mailraft.api.admin.CreateOperationRequest;
import io.mailraft.api.admin.ListOperationsRequest;
import io.mailraft.api.admin.ListOperationsResponse;
import io.mailraft.api.admin.MessageOrder;
import io.mailraft.api.admin.OrderMessageRequest;
import io.mailraft.api.admin.OrderMessageResponse;
import io.mailraft.api.admin.OrderedDelivery;
import io.mailraft.api.admin.QueueOperation;
import io.mailraft.api.admin.Selection;
import io.mailraft.api.admin.StopOperationRequest;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import io.mailraft.ops.command.ServerOptions;
import io.mailraft.ops.command.VersionProvider;
import java.io.PrintWriter;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Lists messages and changes their deliveries: by id, or by common filters. */
@Command(
    name = "message",
    description = {
      "Lists messages, and cancels, holds, releases, retries, moves or bounces their deliveries.",
      "The commands accept the id of a message, or filters like --domain. With filters, they first"
          + " show what matches."
    },
    mixinStandardHelpOptions = true,
    versionProvider = VersionProvider.class,
    synopsisSubcommandLabel = "COMMAND",
    subcommands = {MessageListCommand.class, MessageShowCommand.class})
public final class MessageCommand {
  private static final String EXIT_STATUS =
      "Exit status: 0 if all deliveries were changed; 1 if none matches, or if a delivery was not"
          + " changed because an attempt is in progress or it has ended; 2 if the command line is"
          + " wrong; 3 if the node cannot be reached.";

  @Spec private CommandSpec spec = CommandSpec.create();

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
        defaultValue = "0",
        description = "Number of one delivery (default: all deliveries of the message).")
    private int seq;

    @Mixin private SelectionOptions filters = new SelectionOptions();
    @Mixin private ConfirmationOptions confirmation = new ConfirmationOptions();
    @Mixin private AuthorOptions options = new AuthorOptions();
  }

  @Command(
      name = "hold",
      description = {
        "Stops further attempts until the deliveries are released. An attempt in progress is"
            + " completed.",
        EXIT_STATUS
      },
      mixinStandardHelpOptions = true,
      versionProvider = VersionProvider.class)
  int hold(@Mixin Target target) throws AdminException, InterruptedException {
    return operation(MessageOrder.MESSAGE_HOLD, operation("hold"), target, false);
  }

  @Command(
      name = "release",
      description = {
        "Releases held deliveries. They are attempted at once. Without filters, releases all held"
            + " mail.",
        EXIT_STATUS
      },
      mixinStandardHelpOptions = true,
      versionProvider = VersionProvider.class)
  int release(@Mixin Target target) throws AdminException, InterruptedException {
    return operation(MessageOrder.MESSAGE_RESUME, operation("release"), target, false);
  }

  @Command(
      name = "cancel",
      description = {
        "Cancels deliveries that are queued, deferred or held. The sender is notified only with"
            + " --notify. An attempt in progress is completed.",
        "With --tag, also lists who has already received the message.",
        EXIT_STATUS
      },
      mixinStandardHelpOptions = true,
      versionProvider = VersionProvider.class)
  int cancel(
      @Mixin Target target,
      @Option(
              names = "--notify",
              description = "Notifies the sender that the mail is not delivered.")
          boolean notify,
      @Option(
              names = "--delivered",
              description = "Lists all recipients that have already received the message.")
          boolean delivered)
      throws AdminException, InterruptedException {
    return operation(
        notify ? MessageOrder.MESSAGE_CANCEL_AND_NOTIFY : MessageOrder.MESSAGE_CANCEL,
        operation("cancel").setNotify(notify),
        target,
        delivered);
  }

  @Command(
      name = "retry",
      description = {
        "Attempts deferred deliveries at once, without waiting for their next retry. For a message"
            + " id, also held ones. Without filters, retries all deferred mail.",
        EXIT_STATUS
      },
      mixinStandardHelpOptions = true,
      versionProvider = VersionProvider.class)
  int retry(@Mixin Target target) throws AdminException, InterruptedException {
    return operation(MessageOrder.MESSAGE_SEND_NOW, operation("retry"), target, false);
  }

  @Command(
      name = "move",
      description = {
        "Moves deliveries to another zone. Deferred ones are attempted from there at once, held ones"
            + " stay held.",
        EXIT_STATUS
      },
      mixinStandardHelpOptions = true,
      versionProvider = VersionProvider.class)
  int move(
      @Mixin Target target,
      @Option(names = "--to", paramLabel = "ZONE", required = true, description = "New zone.")
          String zone)
      throws AdminException, InterruptedException {
    return select(operation("move").setZone(zone), target, false);
  }

  @Command(
      name = "bounce",
      description = {
        "Returns mail to its senders, as if the receiver had refused it.",
        EXIT_STATUS
      },
      mixinStandardHelpOptions = true,
      versionProvider = VersionProvider.class)
  int bounce(
      @Mixin Target target,
      @Option(
              names = "--text",
              paramLabel = "TEXT",
              required = true,
              description = "Reason that the senders get.")
          String text)
      throws AdminException, InterruptedException {
    return select(operation("bounce").setText(text), target, false);
  }

  private static CreateOperationRequest.Builder operation(String action) {
    return CreateOperationRequest.newBuilder().setAction(action);
  }

  /** Changes one message at once, or a selection in the background. */
  private int operation(
      MessageOrder single, CreateOperationRequest.Builder several, Target target, boolean delivered)
      throws AdminException, InterruptedException {
    return target.id.isPresent() && target.filters.isEmpty() && !target.confirmation.dryRun()
        ? orderMessage(single, target.id.get(), target)
        : select(several, target, delivered);
  }

  private int select(CreateOperationRequest.Builder operation, Target target, boolean delivered)
      throws AdminException, InterruptedException {
    if (target.id.isPresent() && !target.filters.isEmpty()) {
      throw new ParameterException(
          spec.commandLine(), "give either the id of a message or filters, not both");
    }
    if (target.seq != 0) {
      throw new ParameterException(
          spec.commandLine(), "SEQ is only possible to hold, release, retry or cancel a message");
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
    return new OperationDialog(
            operation.build(), target.confirmation, target.options.server(), spec)
        .run(delivered);
  }

  private int orderMessage(MessageOrder operation, String id, Target target) throws AdminException {
    if (target.seq < 0) {
      throw new ParameterException(
          spec.commandLine(), "the number of a delivery must be positive: " + target.seq);
    }
    AuthorOptions options = target.options;
    OrderMessageRequest request =
        OrderMessageRequest.newBuilder()
            .setOrder(operation)
            .setId(id)
            .setSeq(target.seq)
            .setAuthor(options.author())
            .setReason(options.reason())
            .build();
    OrderMessageResponse response;
    try (AdminClient client = options.server().client()) {
      response = client.orderMessage(request, options.server().timeout());
    }
    PrintWriter out = spec.commandLine().getOut();
    if (options.server().json()) {
      out.println(ConsoleText.json(response));
    } else {
      print(response, out);
    }
    boolean all = response.getClaimed() + response.getEnded() + response.getOther() == 0;
    return all ? 0 : ExitStatus.FAILED;
  }

  private static void print(OrderMessageResponse response, PrintWriter out) {
    ConsoleText.Table table = new ConsoleText.Table("SEQ", "RECIPIENT", "RESULT", "STATE");
    for (OrderedDelivery delivery : response.getDeliveriesList()) {
      table.row(
          delivery.getSeq(),
          delivery.getRecipient(),
          switch (delivery.getResult()) {
            case "obeyed" -> "changed";
            case "claimed" -> "unchanged: a node has claimed it for an attempt";
            case "ended" -> "unchanged: the delivery has ended";
            default -> "unchanged: not possible in this state";
          },
          delivery.getState());
    }
    table.print(out);
    int all =
        response.getObeyed() + response.getClaimed() + response.getEnded() + response.getOther();
    out.println(
        "%d of %d deliveries of %s changed"
            .formatted(response.getObeyed(), all, ConsoleText.printable(response.getId())));
  }

  @Command(
      name = "operations",
      description = {
        "Lists the operations with filters of the last seven days, newest first.",
        "Exit status: 0; 1 if there are none, 3 if the node cannot be reached."
      },
      mixinStandardHelpOptions = true,
      versionProvider = VersionProvider.class)
  int operations(@Mixin ServerOptions options) throws AdminException {
    ListOperationsResponse response;
    try (AdminClient client = options.client()) {
      response =
          client.queue(
              options.timeout(),
              queue -> queue.listOperations(ListOperationsRequest.getDefaultInstance()));
    }
    PrintWriter out = spec.commandLine().getOut();
    if (options.json()) {
      out.println(ConsoleText.json(response));
    } else if (response.getOperationsCount() == 0) {
      out.println("No operations.");
    } else {
      ConsoleText.Table table =
          new ConsoleText.Table(
              "ID", "CREATED", "ACTION", "STATE", "MATCHING", "CHANGED", "AUTHOR", "REASON");
      for (QueueOperation operation : response.getOperationsList()) {
        table.row(
            operation.getId(),
            ConsoleText.time(operation.getCreatedMillis()),
            operation.getRequest().getAction(),
            operation.getState(),
            operation.getMatching(),
            operation.getChanged(),
            operation.getRequest().getAuthor(),
            operation.getRequest().getReason());
      }
      table.print(out);
    }
    return response.getOperationsCount() > 0 ? 0 : ExitStatus.FAILED;
  }

  @Command(
      name = "stop",
      description = {
        "Stops an operation that \"message operations\" lists. Deliveries that it has changed stay changed.",
        "Exit status: 0; 1 if the operation is unknown or has ended, 3 if the node cannot be reached."
      },
      mixinStandardHelpOptions = true,
      versionProvider = VersionProvider.class)
  int stop(
      @Parameters(paramLabel = "OPERATION", description = "Id of the operation.") String id,
      @Mixin ServerOptions options)
      throws AdminException {
    QueueOperation operation;
    try (AdminClient client = options.client()) {
      operation =
          client.queue(
              options.timeout(),
              queue -> queue.stopOperation(StopOperationRequest.newBuilder().setId(id).build()));
    }
    PrintWriter out = spec.commandLine().getOut();
    out.println(
        options.json()
            ? ConsoleText.json(operation)
            : "Operation %s stopped; %,d deliveries were changed"
                .formatted(ConsoleText.printable(operation.getId()), operation.getChanged()));
    return 0;
  }
}
