package io.mailraft.ops.cluster;

import io.mailraft.api.admin.AddShardsRequest;
import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.GroupStatus;
import io.mailraft.api.admin.NodesGrpc;
import io.mailraft.api.admin.SetReplicasRequest;
import io.mailraft.api.admin.StatusRequest;
import io.mailraft.api.admin.StatusResponse;
import io.mailraft.api.client.AdminException;
import io.mailraft.api.client.CurrentUser;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Shows the shards, increases their number or that of their replicas, or recovers one. */
@Command(
    name = "shards",
    description = {
      "Shows the shards, among which the queue is divided, or increases their number. Nodes open new"
          + " shards while they run, and store new mail in them. The number can never be reduced.",
      "Each shard has replicas on several nodes. The other nodes use its mail through them. If most replicas of a shard are lost, --recover continues it with a remaining one.",
      "Exit status: 0 if the cluster has this number of shards or replicas, and all are in use, or if the shard works again; 1 if"
          + " not; 2 if the command line is wrong, or a recovery or skip lacks --reason or --yes; 3 if the node selected by --server"
          + " cannot be reached."
    })
public final class ShardsCommand extends AdminCommand implements Callable<Integer> {
  private static final long INTERVAL_MILLIS = 200;

  @Option(
      names = "--increase-to",
      paramLabel = "NUMBER",
      description = "Number of shards after the change, at most 16.")
  private int number;

  @Option(
      names = "--replicas",
      paramLabel = "NUMBER",
      description =
          "Number of nodes that store each shard, 3 to 9. With fewer nodes, all of them do. A lower number deletes replicas.")
  private int replicas;

  @Mixin private ShardRecoveryOptions recovery = new ShardRecoveryOptions();

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      defaultValue = "1m",
      description =
          "Time after which the command ends if a new shard or replica is not in use (default:"
              + " ${DEFAULT-VALUE}); 0s: do not wait.")
  private String wait = "1m";

  @Override
  public Integer call() throws AdminException, InterruptedException {
    Duration waitMax = duration("--wait", wait);
    boolean isGrowing = commandLine().getParseResult().hasMatchedOption("--increase-to");
    boolean isCopying = commandLine().getParseResult().hasMatchedOption("--replicas");
    if (recovery.isRequested()) {
      if (isGrowing || isCopying || recovery.isAmbiguous()) {
        throw invalid(
            "--recover, --give-up, --skip-record, --increase-to and --replicas need a command each");
      }
      return recovery.run(this, waitMax);
    }
    if (isCopying) {
      if (isGrowing) {
        throw invalid("--increase-to and --replicas need two commands");
      }
      SetReplicasRequest request =
          SetReplicasRequest.newBuilder()
              .setReplicas(replicas)
              .setAuthor(CurrentUser.name())
              .build();
      var _ = rpc(NodesGrpc.getSetReplicasMethod(), request);
      return await(waitMax);
    }
    if (!isGrowing) {
      print(rpc(ClusterGrpc.getStatusMethod(), StatusRequest.getDefaultInstance()));
      return 0;
    }
    AddShardsRequest request =
        AddShardsRequest.newBuilder().setShards(number).setAuthor(CurrentUser.name()).build();
    var _ = rpc(NodesGrpc.getAddShardsMethod(), request);
    return await(waitMax);
  }

  /** Waits until the node stores new mail in all shards, and all replicas are complete. */
  private int await(Duration waitMax) throws AdminException, InterruptedException {
    long end = System.nanoTime() + waitMax.toNanos();
    while (true) {
      boolean isLast = System.nanoTime() - end >= 0;
      try {
        StatusResponse status =
            rpc(ClusterGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
        int nodes = Math.min(replicas, status.getNodesCount());
        boolean isDone =
            shards(status) >= number
                && status.getGroupsList().stream()
                    .allMatch(
                        group ->
                            group.getReplicasCount() >= nodes
                                && group.getCopyingCount() + group.getLeavingCount() == 0);
        if (isDone || isLast) {
          print(status);
          return isDone || waitMax.isZero() ? 0 : ExitStatus.FAILED;
        }
      } catch (UnreachableException e) {
        if (isLast) {
          throw e;
        }
      }
      TimeUnit.MILLISECONDS.sleep(INTERVAL_MILLIS); // The API has no notification for this.
    }
  }

  /** Returns the number of shards in use. The first group is the control group. */
  private static int shards(StatusResponse status) {
    return status.getGroupsCount() - 1;
  }

  /** Returns the nodes with a replica, for a table. */
  static String replicas(GroupStatus group) {
    return String.join(",", group.getReplicasList())
        + note("copying", group.getCopyingList())
        + note("leaving", group.getLeavingList());
  }

  private static String note(String state, List<String> nodes) {
    return nodes.isEmpty() ? "" : " (" + state + ": " + String.join(",", nodes) + ")";
  }

  private void print(StatusResponse status) {
    output(
        StatusResponse.newBuilder()
            .addAllGroups(status.getGroupsList().subList(1, status.getGroupsCount()))
            .build(),
        out -> {
          ConsoleText.Table shards = new ConsoleText.Table("SHARD", "LEADER", "REPLICAS");
          for (GroupStatus group : status.getGroupsList().subList(1, status.getGroupsCount())) {
            shards.row(
                group.getName(),
                group.getLeader().isEmpty() ? "unknown" : group.getLeader(),
                replicas(group));
          }
          shards.print(out);
          if (shards(status) < number) {
            out.println(
                "The cluster gets "
                    + number
                    + " shards; the others are used as soon as a majority of the nodes has opened them");
          }
        });
  }
}
