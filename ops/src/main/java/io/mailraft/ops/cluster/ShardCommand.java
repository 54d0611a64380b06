package io.mailraft.ops.cluster;

import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.GroupStatus;
import io.mailraft.api.admin.IncreaseShardsRequest;
import io.mailraft.api.admin.NodesGrpc;
import io.mailraft.api.admin.SetReplicasRequest;
import io.mailraft.api.admin.StatusRequest;
import io.mailraft.api.admin.StatusResponse;
import io.mailraft.api.client.AdminException;
import io.mailraft.api.client.CurrentUser;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.BaseCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Shows the shards, increases their number, changes that of their replicas, or recovers one. */
@Command(
    name = "shard",
    description = {
      "Lists, adds and recovers the shards, among which the queue is divided. Each shard has replicas on several nodes. The other nodes use its mail through them."
    },
    synopsisSubcommandLabel = "COMMAND")
public final class ShardCommand extends AdminCommand {
  private static final long INTERVAL_MILLIS = 200;

  private static final String CHANGE_STATUS =
      "Exit status: 0 if all shards and replicas are in use; 1 if the cluster refuses the change, or has not completed it after --wait; 2 if the command line is wrong; 3 if the node cannot be reached.";
  private static final String RECOVERY_STATUS =
      "Exit status: 0 if the shard works again; 1 if not; 2 if the command line is wrong, or lacks --reason or --yes; 3 if the node cannot be reached.";

  private ShardCommand() {}

  /** Option with the longest wait for the end of a change. */
  static final class Wait {
    @Option(
        names = "--wait",
        paramLabel = "DURATION",
        defaultValue = "1m",
        description =
            "Time after which the command ends while the change continues (default: ${DEFAULT-VALUE}); 0s: do not wait.")
    private String text = "1m";

    Duration parse(BaseCommand command) {
      return command.duration("--wait", text);
    }
  }

  @Command(name = "list", description = "Lists the shards with their leaders and replicas.")
  int list() throws AdminException {
    print(rpc(ClusterGrpc.getStatusMethod(), StatusRequest.getDefaultInstance()), 0);
    return 0;
  }

  @Command(
      name = "increase",
      description = {
        "Increases the number of shards. Nodes open new shards while they run, and store new mail in them. The number can never be reduced.",
        CHANGE_STATUS
      })
  int increase(
      @Option(
              names = "--to",
              paramLabel = "N",
              required = true,
              description = "Number of shards after the change, at most 16.")
          int number,
      @Mixin Wait wait)
      throws AdminException, InterruptedException {
    Duration waitMax = wait.parse(this);
    IncreaseShardsRequest request =
        IncreaseShardsRequest.newBuilder().setShards(number).setAuthor(CurrentUser.name()).build();
    var _ = rpc(NodesGrpc.getIncreaseShardsMethod(), request);
    return await(number, 0, waitMax);
  }

  @Command(
      name = "set-replicas",
      description = {
        "Sets the number of nodes that store each shard. A lower number deletes replicas.",
        CHANGE_STATUS
      })
  int setReplicas(
      @Parameters(
              paramLabel = "N",
              description = "3 to 9. If the cluster has fewer nodes, all of them store each shard.")
          int replicas,
      @Mixin Wait wait)
      throws AdminException, InterruptedException {
    Duration waitMax = wait.parse(this);
    SetReplicasRequest request =
        SetReplicasRequest.newBuilder().setReplicas(replicas).setAuthor(CurrentUser.name()).build();
    var _ = rpc(NodesGrpc.getSetReplicasMethod(), request);
    return await(0, replicas, waitMax);
  }

  @Command(
      name = "recover",
      description = {
        "Continues a shard whose majority is lost permanently, with its newest remaining replica. Shows what can be lost, and asks for a confirmation.",
        RECOVERY_STATUS
      })
  int recover(@Mixin ShardRecoveryOptions recovery, @Mixin Wait wait)
      throws AdminException, InterruptedException {
    return recovery.recover(this, /* givesUp= */ false, wait.parse(this));
  }

  @Command(
      name = "give-up",
      description = {
        "Continues a shard of which no replica is left. All its mail is lost. Asks for a confirmation.",
        RECOVERY_STATUS
      })
  int giveUp(@Mixin ShardRecoveryOptions recovery, @Mixin Wait wait)
      throws AdminException, InterruptedException {
    return recovery.recover(this, /* givesUp= */ true, wait.parse(this));
  }

  @Command(
      name = "skip-record",
      description = {
        "Continues a shard without the record that its replicas cannot apply. Shows what is lost, and asks for a confirmation.",
        RECOVERY_STATUS
      })
  int skipRecord(@Mixin ShardRecoveryOptions recovery, @Mixin Wait wait)
      throws AdminException, InterruptedException {
    return recovery.skip(this, wait.parse(this));
  }

  /** Waits until at least these numbers of shards and replicas are complete and in use. */
  private int await(int number, int replicas, Duration waitMax)
      throws AdminException, InterruptedException {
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
                    .allMatch(group ->
                        group.getReplicasCount() >= nodes
                            && group.getCopyingCount() + group.getLeavingCount() == 0);
        if (isDone || isLast) {
          print(status, number);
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

  private void print(StatusResponse status, int number) {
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
