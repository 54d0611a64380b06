package io.mailraft.ops.cluster;

import io.mailraft.api.admin.CreateJoinTokenRequest;
import io.mailraft.api.admin.CreateJoinTokenResponse;
import io.mailraft.api.admin.NodesGrpc;
import io.mailraft.api.client.AdminException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Creates a token with which a new machine joins the cluster. */
@Command(
    name = "token",
    description = {
      "Prints a token with which one new machine joins the cluster: \"mailraft node join\" asks for it. The"
          + " token works once. It gives access to the keys of the cluster, so send it like a password.",
      "The first token of a cluster needs --address, because a new node listens only on loopback."
          + " A single node listens there at once, and needs no restart.",
      "Exit status: 0; 1 if the node cannot create a token; 2 if the command line is wrong; 3 if the"
          + " node selected by --server cannot be reached."
    })
final class NodeTokenCommand extends AdminCommand implements Callable<Integer> {
  @Option(
      names = "--address",
      paramLabel = "HOST:PORT",
      defaultValue = "",
      description =
          "New address under which the other nodes reach the node that creates the token. If the cluster"
              + " has several nodes, it uses this address after its next start.")
  private String address = "";

  @Option(
      names = "--valid",
      paramLabel = "DURATION",
      defaultValue = "1h",
      description = "Time until the token expires, at most 7d (default: ${DEFAULT-VALUE}).")
  private String validity = "1h";

  @Override
  public Integer call() throws AdminException {
    CreateJoinTokenRequest request =
        CreateJoinTokenRequest.newBuilder().setValidity(validity).setAddress(address).build();
    CreateJoinTokenResponse response = rpc(NodesGrpc.getCreateJoinTokenMethod(), request);
    output(
        response,
        out -> {
          // On stderr, so that scripts can use the output as the token.
          PrintWriter notes = err();
          if (response.getRestart()) {
            notes.println(
                "First restart %s: until then, other nodes cannot reach it at %s. If this is no address of its machine, first correct --address, or set cluster.listen."
                    .formatted(response.getNode(), response.getAddress()));
          }
          notes.println(
              "Run \"mailraft node join\" on the new machine, until "
                  + ConsoleText.time(response.getUntilMillis())
                  + ". Token:");
          notes.flush();
          out.println(response.getToken());
        });
    return 0;
  }
}
