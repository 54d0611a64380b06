package io.mailraft.ops.cluster;

import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.DrainNodeRequest;
import io.mailraft.api.admin.GroupStatus;
import io.mailraft.api.admin.NodeDrain;
import io.mailraft.api.admin.NodeStatus;
import io.mailraft.api.admin.NodesGrpc;
import io.mailraft.api.admin.StatusRequest;
import io.mailraft.api.admin.StatusResponse;
import io.mailraft.api.client.AdminException;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import io.mailraft.ops.message.AuthorOptions;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Drains a node, and waits until it can be stopped. */
@Command(
    name = "drain",
    description = {
      "Drains a node before a stop or a repair, and waits until it can be stopped: it has completed"
          + " its deliveries, leads no group, and the other nodes are a majority. The other nodes take over its mail. A draining node still accepts and"
          + " stores mail. The drain survives restarts; \"mailraft node undrain\" ends it.",
      "Exit status: 0 if the node can be stopped; 1 if it is unknown, if mail of a zone would wait, or"
          + " if it cannot be stopped after --wait; 2 if the command line is wrong; 3 if the node selected"
          + " by --server cannot be reached."
    })
final class NodeDrainCommand extends AdminCommand implements Callable<Integer> {
  private static final long INTERVAL_MILLIS = 500;

  @Parameters(index = "0", paramLabel = "NAME", description = "Name of the node.")
  private String node = "";

  @Option(
      names = "--until-restart",
      description = "End the drain when the node starts again, as after an upgrade.")
  private boolean untilRestart;

  @Option(
      names = "--force",
      description = "Also drain the last node that delivers for a zone. Its mail waits.")
  private boolean force;

  @Option(
      names = "--wait",
      paramLabel = "DURATION",
      defaultValue = "5m",
      description =
          "Time after which the command ends while the drain continues (default: ${DEFAULT-VALUE});"
              + " 0s: do not wait; the exit status is then 1 unless the node can be stopped already.")
  private String wait = "5m";

  @Mixin private AuthorOptions options = new AuthorOptions();

  @Override
  public Integer call() throws AdminException, InterruptedException {
    Duration waitMax = duration("--wait", wait);
    DrainNodeRequest request =
        DrainNodeRequest.newBuilder()
            .setNode(node)
            .setAuthor(options.author())
            .setReason(options.reason())
            .setUntilRestart(untilRestart)
            .setForce(force)
            .build();
    var _ = rpc(NodesGrpc.getDrainMethod(), request);
    return await(waitMax);
  }

  private int await(Duration waitMax) throws AdminException, InterruptedException {
    PrintWriter out = out();
    long end = System.nanoTime() + waitMax.toNanos();
    String printed = "";
    while (true) {
      StatusResponse status;
      try {
        status = rpc(ClusterGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
      } catch (UnreachableException e) {
        if (System.nanoTime() - end >= 0) {
          throw e;
        }
        TimeUnit.MILLISECONDS.sleep(INTERVAL_MILLIS); // The drain continues meanwhile.
        continue;
      }
      Optional<NodeDrain> drain =
          status.getNodesList().stream()
              .filter(each -> each.getName().equals(node) && each.hasDrain())
              .map(NodeStatus::getDrain)
              .findFirst();
      boolean isDone = drain.filter(NodeDrain::getDone).isPresent();
      boolean canStop = isDone && drain.orElseThrow().getStopObstacle().isEmpty();
      // One node of two is never a majority, so waiting is useless.
      boolean isLast =
          canStop
              || (isDone && status.getNodesCount() <= 2)
              || drain.isEmpty()
              || System.nanoTime() - end >= 0;
      if (json()) {
        if (isLast) {
          out.println(ConsoleText.json(drain.orElse(NodeDrain.getDefaultInstance())));
        }
      } else {
        String text = text(status, drain);
        if (!text.equals(printed)) {
          out.println(ConsoleText.printable(text));
          printed = text;
        }
      }
      if (isLast) {
        return canStop ? 0 : ExitStatus.FAILED;
      }
      TimeUnit.MILLISECONDS.sleep(INTERVAL_MILLIS); // The API has no notification for this.
    }
  }

  private String text(StatusResponse status, Optional<NodeDrain> drain) {
    if (drain.isEmpty()) {
      return node + " does not drain any more: it was started again, or another operator ended it";
    }
    String obstacle = drain.get().getStopObstacle();
    String warning = obstacle.isEmpty() ? "" : "; do not stop it now: " + obstacle;
    if (drain.get().getDone()) {
      return node + " has drained" + (obstacle.isEmpty() ? ", and can be stopped" : warning);
    }
    List<String> leads =
        status.getGroupsList().stream()
            .filter(group -> group.getLeader().equals(node))
            .map(GroupStatus::getName)
            .toList();
    return node
        + " drains: "
        + drain.get().getDeliveries()
        + " deliveries left"
        + (leads.isEmpty() ? "" : ", leads " + String.join(", ", leads))
        + warning;
  }
}
