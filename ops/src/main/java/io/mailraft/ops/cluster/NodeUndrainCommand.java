package io.mailraft.ops.cluster;

import io.mailraft.api.admin.UndrainNodeRequest;
import io.mailraft.api.admin.UndrainNodeResponse;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminException;
import io.mailraft.api.client.CurrentUser;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ServerOptions;
import io.mailraft.ops.command.VersionProvider;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Ends the drain of a node. */
@Command(
    name = "undrain",
    description = {
      "Ends the drain of a node: it delivers mail again, and can lead groups.",
      "Exit status: 0 if the node does not drain any more; 1 if it is unknown; 3 if the node"
          + " selected by --server cannot be reached."
    },
    mixinStandardHelpOptions = true,
    versionProvider = VersionProvider.class)
final class NodeUndrainCommand implements Callable<Integer> {
  @Parameters(index = "0", paramLabel = "NAME", description = "Name of the node.")
  private String node = "";

  @Mixin private ServerOptions options = new ServerOptions();
  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() throws AdminException {
    UndrainNodeResponse response;
    try (AdminClient client = options.client()) {
      UndrainNodeRequest request =
          UndrainNodeRequest.newBuilder().setNode(node).setAuthor(CurrentUser.name()).build();
      response = client.nodes(options.timeout(), stub -> stub.undrain(request));
    }
    PrintWriter out = spec.commandLine().getOut();
    out.println(
        options.json()
            ? ConsoleText.json(response)
            : node + (response.getChanged() ? " delivers mail again" : " was not draining"));
    return 0;
  }
}
