package io.mailraft.ops.message;

import io.mailraft.api.admin.ListOperationsRequest;
import io.mailraft.api.admin.ListOperationsResponse;
import io.mailraft.api.admin.QueueAdminGrpc;
import io.mailraft.api.admin.QueueOperation;
import io.mailraft.api.admin.StopOperationRequest;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Lists and stops the operations that change many deliveries. */
@Command(
    name = "operation",
    description =
        "Lists and stops operations on many deliveries. The commands of \"mailraft message\" start one if they have filters instead of an id.",
    synopsisSubcommandLabel = "COMMAND")
public final class OperationCommand extends AdminCommand {

  private OperationCommand() {}

  @Command(
      name = "list",
      description = {
        "Lists the operations of the last seven days, newest first.",
        "Exit status: 0; 3 if the node cannot be reached."
      })
  int list() throws AdminException {
    ListOperationsResponse response =
        rpc(QueueAdminGrpc.getListOperationsMethod(), ListOperationsRequest.getDefaultInstance());
    output(
        response,
        out -> {
          if (response.getOperationsCount() == 0) {
            out.println("No operations.");
          } else {
            ConsoleText.Table table =
                new ConsoleText.Table(
                    "ID",
                    "CREATED",
                    "OPERATION",
                    "STATE",
                    "MATCHING",
                    "CHANGED",
                    "AUTHOR",
                    "REASON");
            for (QueueOperation operation : response.getOperationsList()) {
              table.row(
                  operation.getId(),
                  ConsoleText.time(operation.getCreatedMillis()),
                  operation.getRequest().getOperation(),
                  operation.getState(),
                  operation.getMatching(),
                  operation.getChanged(),
                  operation.getRequest().getAuthor(),
                  operation.getRequest().getReason());
            }
            table.print(out);
          }
        });
    return 0;
  }

  @Command(
      name = "stop",
      description = {
        "Stops an operation. Deliveries that it has changed stay changed.",
        "Changes that already wait for an attempt in progress still apply after the attempt.",
        "Exit status: 0; 1 if the operation is unknown or has ended, 3 if the node cannot be reached."
      })
  int stop(@Parameters(paramLabel = "ID", description = "Id of the operation.") String id)
      throws AdminException {
    QueueOperation operation =
        rpc(
            QueueAdminGrpc.getStopOperationMethod(),
            StopOperationRequest.newBuilder().setId(id).build());
    output(
        operation,
        out ->
            out.println(
                "Operation %s stopped; %,d deliveries were changed"
                    .formatted(ConsoleText.printable(operation.getId()), operation.getChanged())));
    return 0;
  }
}
