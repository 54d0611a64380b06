package io.mailraft.admin.problem;

import io.mailraft.api.backup.StoredRestore;
import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.model.GroupState;
import io.mailraft.replication.raft.FailedRecordException;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import io.mailraft.runtime.shell.ShellCommand;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;

/** Finds groups without a leader, and an incomplete restore. */
final class ClusterProblems {
  private ClusterProblems() {}

  static void find(QueueAdministration queue, ProblemSearch search) {
    List<GroupState> groups = queue.groups();
    List<String> leaderless =
        groups.stream().filter(group -> group.leader().isEmpty()).map(GroupState::name).toList();
    List<String> unreachable = queue.health().unreachableNodes();
    List<Problem> stopped =
        leaderless.stream()
            .flatMap(shard -> stoppedShard(queue, shard, Severity.CRITICAL).stream())
            .toList();
    if (groups.getFirst().leader().isPresent() && leaderless.size() < groups.size() - 1) {
      for (String shard : queue.health().shardsOut()) {
        search.add(
            stoppedShard(queue, shard, Severity.WARNING)
                .orElseGet(() -> shardOut(shard, queue.members().replicas(shard), unreachable)));
      }
    } else if (stopped.size() == leaderless.size()) {
      stopped.forEach(search::add);
    } else if (queue.health().expectsLeaders()) {
      search.add(
          Problem.warning(Kind.ELECTION, "Mail waits while the nodes elect a leader")
              .withCause("usually, a node has just started or stopped")
              .withRemedy("wait a few seconds"));
    } else {
      search.add(noMajority(groups.getFirst(), unreachable));
    }
    if (queue.cluster().isRestoring()) {
      search.add(restore(queue.restorer().restore().orElseGet(StoredRestore::getDefaultInstance)));
    }
  }

  private static Problem noMajority(GroupState control, List<String> unreachable) {
    String text = "The nodes have no majority, so no mail is accepted";
    String cause = "not reachable: " + String.join(", ", unreachable);
    String recovery =
        control.leader().isEmpty()
            ? "If a majority is lost permanently, stop a remaining node and run \"mailraft node recover\" there"
            : "If the disks of a shard are lost, run \"mailraft shard recover SHARD\"";
    return Problem.of(Kind.NO_MAJORITY, Severity.CRITICAL, text)
        .withCause(unreachable.isEmpty() ? "the nodes have not elected a leader" : cause)
        .withRemedy("start the missing nodes; a majority must be running. " + recovery);
  }

  private static Problem restore(StoredRestore restore) {
    Instant created =
        Instant.ofEpochMilli(restore.getBackup().getCreatedMillis())
            .truncatedTo(ChronoUnit.SECONDS);
    String text = "A restore is incomplete, so no mail is accepted or delivered";
    return Problem.of(Kind.RESTORE, Severity.CRITICAL, text)
        .withCause("it runs or was interrupted; its backup is of " + created)
        .withRemedy("wait for \"mailraft restore FILE\", or repeat it with the same file");
  }

  private static Problem shardOut(String shard, List<String> replicas, List<String> unreachable) {
    List<String> missing = replicas.stream().filter(unreachable::contains).toList();
    String suffix = missing.isEmpty() ? "" : "; not reachable: " + String.join(", ", missing);
    String recover = ShellCommand.inQuotes("mailraft shard recover %s", shard);
    return Problem.warning(
            Kind.SHARD_OUT,
            "A part of the queue waits, because most of its nodes are missing; the other parts accept and deliver mail")
        .withCause("this part is stored on " + String.join(", ", replicas) + suffix)
        .withRemedy("start the missing nodes; if their disks are lost, run " + recover);
  }

  private static Optional<Problem> stoppedShard(
      QueueAdministration queue, String shard, Severity severity) {
    String skip = ShellCommand.inQuotes("mailraft shard skip-record %s", shard);
    return queue.health().reports().failedRecords(shard).values().stream()
        .findFirst()
        .map(record ->
            Problem.of(Kind.SHARD_OUT, severity, "Mail waits because of an internal error")
                .withCause(FailedRecordException.describe(record))
                .withRemedy(skip + " shows the error, and what a skip would lose"));
  }
}
