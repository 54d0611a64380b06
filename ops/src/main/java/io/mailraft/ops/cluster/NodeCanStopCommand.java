package io.mailraft.ops.cluster;

import io.mailraft.api.admin.CheckStopRequest;
import io.mailraft.api.admin.CheckStopResponse;
import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

/** Checks that the majority does not need a node. */
@Command(
    name = "can-stop",
    description = {
      "Checks that the other nodes keep their majority if this node stops or restarts now. It changes"
          + " nothing. The only node of a cluster passes, because no other node depends on it.",
      "Exit status: 0 if the node can be stopped; 1 if the majority needs it; 2 if the command line is"
          + " wrong; 3 if the node cannot be reached."
    })
public final class NodeCanStopCommand extends AdminCommand implements Callable<Integer> {
  @Override
  public Integer call() throws AdminException {
    CheckStopResponse check =
        rpc(ClusterGrpc.getCheckStopMethod(), CheckStopRequest.getDefaultInstance());
    output(check, out -> out.println(ConsoleText.printable(text(check))));
    return check.getObstacle().isEmpty() ? 0 : ExitStatus.FAILED;
  }

  /** Returns the result as sentences for the operator. */
  public static String text(CheckStopResponse check) {
    if (!check.getObstacle().isEmpty()) {
      return "Mail would stop without %s: %s. First add a node, or bring the others into service."
          .formatted(check.getNode(), check.getObstacle());
    }
    return check.getNode()
        + (check.getOnlyNode()
            ? " is the only node, so no mail is accepted while it is stopped."
            : " can be stopped.");
  }
}
