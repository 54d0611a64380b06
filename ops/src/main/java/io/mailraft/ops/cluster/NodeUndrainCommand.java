package io.mailraft.ops.cluster;

import io.mailraft.api.admin.NodesGrpc;
import io.mailraft.api.admin.UndrainNodeRequest;
import io.mailraft.api.admin.UndrainNodeResponse;
import io.mailraft.api.client.AdminException;
import io.mailraft.api.client.CurrentUser;
import io.mailraft.ops.command.AdminCommand;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Ends the drain of a node. */
@Command(
    name = "undrain",
    description = {
      "Ends the drain of a node: it delivers mail again, and can lead groups.",
      "Exit status: 0 if the node does not drain any more; 1 if it is unknown; 3 if the node"
          + " selected by --server cannot be reached."
    })
final class NodeUndrainCommand extends AdminCommand implements Callable<Integer> {
  @Parameters(index = "0", paramLabel = "NAME", description = "Name of the node.")
  private String node = "";

  @Override
  public Integer call() throws AdminException {
    UndrainNodeRequest request =
        UndrainNodeRequest.newBuilder().setNode(node).setAuthor(CurrentUser.name()).build();
    UndrainNodeResponse response = rpc(NodesGrpc.getUndrainMethod(), request);
    output(
        response,
        out ->
            out.println(
                node + (response.getChanged() ? " delivers mail again" : " was not draining")));
    return 0;
  }
}
