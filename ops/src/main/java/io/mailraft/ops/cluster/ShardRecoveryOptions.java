package io.mailraft.ops.cluster;

import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.GroupStatus;
import io.mailraft.api.admin.NodesGrpc;
import io.mailraft.api.admin.PlanShardRecoveryRequest;
import io.mailraft.api.admin.RecordSkipPlan;
import io.mailraft.api.admin.RecoverShardRequest;
import io.mailraft.api.admin.ShardRecoveryPlan;
import io.mailraft.api.admin.SkipRecordRequest;
import io.mailraft.api.admin.StatusRequest;
import io.mailraft.api.client.AdminException;
import io.mailraft.api.client.CurrentUser;
import io.mailraft.ops.command.AdminCommand;
import io.mailraft.ops.command.ConsoleText;
import io.mailraft.ops.command.ExitStatus;
import io.mailraft.ops.command.Terminal;
import io.mailraft.runtime.shell.ShellCommand;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.HexFormat;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Options of the commands that recover a shard, and their dialog. */
final class ShardRecoveryOptions {

  private static final long INTERVAL_MILLIS = 200;

  @Parameters(paramLabel = "SHARD", description = "Name of the shard, like shard-0.")
  private String shard = "";

  @Option(
      names = "--reason",
      paramLabel = "TEXT",
      description =
          "Reason for the audit log, at most 700 characters. Without it, the command only shows what it would do.")
  private String reason = "";

  @Option(
      names = {"-y", "--yes"},
      description = "Continues the shard without a question. Required without a terminal.")
  private boolean yes;

  /** Shows the plan, carries it out after a confirmation, and returns the exit status. */
  int recover(AdminCommand command, boolean givesUp, Duration waitMax)
      throws AdminException, InterruptedException {
    ShardRecoveryPlan plan =
        command.rpc(
            NodesGrpc.getPlanShardRecoveryMethod(),
            PlanShardRecoveryRequest.newBuilder().setShard(shard).build());
    command.output(plan, out -> print(plan, out));
    command.out().flush();
    if (!givesUp && plan.getRecordFailed()) {
      return unchanged(
          command,
          "run: " + ShellCommand.of("mailraft shard skip-record %s", shard),
          ExitStatus.FAILED);
    }
    if (givesUp != plan.getSource().isEmpty()) {
      return unchanged(
          command,
          givesUp
              ? "a replica is left, so run: " + ShellCommand.of("mailraft shard recover %s", shard)
              : "start a node with a replica, or run: "
                  + ShellCommand.of("mailraft shard give-up %s", shard),
          ExitStatus.FAILED);
    }
    int refusal = confirm(command, (givesUp ? "Give up " : "Recover ") + shard + "?");
    if (refusal != 0) {
      return refusal;
    }
    ShardRecoveryPlan done =
        command.rpc(
            NodesGrpc.getRecoverShardMethod(),
            RecoverShardRequest.newBuilder()
                .setShard(shard)
                .setSource(plan.getSource())
                .setGiveUp(givesUp)
                .setAuthor(CurrentUser.name())
                .setReason(reason)
                .build());
    return await(
        command,
        waitMax,
        group ->
            group.getName().equals(shard)
                && group.getReplicasList().containsAll(done.getReplicasList()),
        shard
            + " works again."
            + (done.getRecordFailed()
                ? ""
                : " Remove each lost node with: mailraft node remove NAME"),
        "the recovery continues; see \"mailraft shard list\", and the log of node "
            + done.getReplicas(0)
            + ". Replicas are copied only while all shards have a leader");
  }

  /** Returns 0 if the operator has confirmed the plan, or else the exit status. */
  private int confirm(AdminCommand command, String question) {
    if (reason.isEmpty()) {
      return unchanged(command, "to continue, add --reason TEXT", ExitStatus.USAGE);
    }
    Terminal terminal = Terminal.open(command.err());
    if (!yes && !terminal.exists()) {
      return unchanged(command, "to continue without a question, add --yes", ExitStatus.USAGE);
    }
    return yes || terminal.confirms(question)
        ? 0
        : unchanged(command, "not confirmed", ExitStatus.FAILED);
  }

  /** As {@link #recover}, for a shard that a record has stopped. */
  int skip(AdminCommand command, Duration waitMax) throws AdminException, InterruptedException {
    RecordSkipPlan plan =
        command.rpc(
            NodesGrpc.getPlanRecordSkipMethod(),
            PlanShardRecoveryRequest.newBuilder().setShard(shard).build());
    command.output(
        plan,
        out ->
            Stream.of(
                    shard
                        + " has stopped on "
                        + String.join(", ", plan.getNodesList())
                        + " at "
                        + plan.getRecord(),
                    "Kind: " + plan.getKind(),
                    "Error: " + plan.getError(),
                    "LOST if it is skipped: " + plan.getLoss())
                .map(ConsoleText::printable)
                .forEach(out::println));
    command.out().flush();
    int refusal = confirm(command, "Skip this record?");
    if (refusal != 0) {
      return refusal;
    }
    var _ =
        command.rpc(
            NodesGrpc.getSkipRecordMethod(),
            SkipRecordRequest.newBuilder()
                .setShard(shard)
                .setRecord(plan.getRecord())
                .setAuthor(CurrentUser.name())
                .setReason(reason)
                .build());
    return await(
        command,
        waitMax,
        group ->
            group.getName().equals(shard)
                && group.getAppliedIndex() > plan.getIndex()
                && group.getAppliedIndex() >= group.getCommitIndex(),
        shard + " works again.",
        "the record is skipped, but "
            + shard
            + " does not work yet; if another record has stopped it, repeat the command");
  }

  private static int unchanged(AdminCommand command, String advice, int status) {
    command.err().println("nothing was changed; " + advice);
    return status;
  }

  private static void print(ShardRecoveryPlan plan, PrintWriter out) {
    String shard = plan.getShard();
    String ids =
        "(message ids that end with "
            + HexFormat.of()
                .toHexDigits((byte) Integer.parseInt(shard.substring(shard.indexOf('-') + 1)))
            + ")";
    if (plan.getRecordFailed()) {
      out.println(
          "A record has stopped "
              + shard
              + ". "
              + ShellCommand.inQuotes("mailraft shard skip-record %s", shard)
              + " keeps its mail.");
      out.println(
          "LOST with \"mailraft shard give-up\": all its mail "
              + ids
              + ". First save it with \"mailraft backup --data-dir\".");
      return;
    }
    out.println(
        shard + " has no majority. Missing replicas: " + String.join(", ", plan.getMissingList()));
    if (plan.getSource().isEmpty()) {
      out.println("No replica is left, so the shard would continue empty.");
      out.println("LOST: all its mail " + ids + ", with timelines and idempotency keys.");
      out.println("Senders get no notification.");
      out.println(
          "If an earlier recovery has not ended, its node can still have the mail: read its log first.");
    } else {
      out.println(
          "It would continue with the replica of "
              + plan.getSource()
              + ". Undelivered: "
              + plan.getDeliveries());
      String since =
          plan.getCompleteUntilMillis() == 0
              ? "at any time"
              : "after " + ConsoleText.time(plan.getCompleteUntilMillis());
      out.println("Can be LOST: its mail " + ids + " that was accepted " + since + ".");
      out.println("Can be sent twice: its mail that was delivered " + since + ".");
    }
    out.println("New replicas: " + String.join(", ", plan.getReplicasList()));
    out.println("Make sure that the missing nodes are stopped, and not only disconnected.");
  }

  /**
   * Waits until a group has a leader and matches, prints the result, and returns the exit status.
   */
  private static int await(
      AdminCommand command,
      Duration waitMax,
      Predicate<GroupStatus> isComplete,
      String success,
      String timeout)
      throws AdminException, InterruptedException {
    if (waitMax.isZero()) {
      return 0;
    }
    long end = System.nanoTime() + waitMax.toNanos();
    while (command
        .rpc(ClusterGrpc.getStatusMethod(), StatusRequest.getDefaultInstance())
        .getGroupsList()
        .stream()
        .filter(group -> !group.getLeader().isEmpty())
        .noneMatch(isComplete)) {
      if (System.nanoTime() - end >= 0) {
        command.err().println(timeout);
        return ExitStatus.FAILED;
      }
      TimeUnit.MILLISECONDS.sleep(INTERVAL_MILLIS); // The API has no notification for this.
    }
    if (!command.json()) {
      command.out().println(success);
    }
    return 0;
  }
}
