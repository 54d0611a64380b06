package io.mailraft.replication.raft.host;

import com.google.common.base.Stopwatch;
import io.mailraft.replication.raft.RaftHostSettings;
import io.mailraft.replication.raft.group.GroupReplica;
import io.mailraft.replication.raft.ratis.PeerConnections;
import io.mailraft.runtime.task.PeriodicTasks;
import java.time.Duration;
import java.util.Collection;
import java.util.function.Supplier;
import org.apache.ratis.server.RaftServer;

/**
 * Periodic tasks of a host while its groups are open, on one thread.
 *
 * <p>The tasks use a platform thread, so that they also run while virtual threads are stalled. They
 * may block only for the local disk.
 */
final class RaftMaintenance implements AutoCloseable {
  /** Number of election timeouts without a message after which a connection is considered dead. */
  private static final int SILENT_TIMEOUTS = 10;

  private final PeriodicTasks tasks;

  RaftMaintenance(PeriodicTasks parent) {
    // A platform thread, because elections must also work while virtual threads are stalled.
    this.tasks = parent.group(Thread.ofPlatform().daemon().name("raft-upkeep"));
  }

  /** Schedules a periodic task. */
  void schedule(String name, Duration period, PeriodicTasks.Task task) {
    tasks.every(name, period, period, task);
  }

  /**
   * Schedules the tasks that make sure that a group without a leader can elect one.
   *
   * @param replicas returns the present groups of this node
   * @param catchingUp whether this node neither votes nor stands for election
   */
  void scheduleElectionTasks(
      PeerConnections channels,
      RaftHostSettings settings,
      Supplier<Collection<GroupReplica>> replicas,
      boolean catchingUp) {
    if (catchingUp) {
      return;
    }
    Stopwatch withoutLeader = Stopwatch.createStarted();
    schedule(
        "raft-candidate-connections",
        settings.electionTimeout().dividedBy(2),
        () -> {
          if (replicas.get().stream()
              .flatMap(replica -> replica.division().stream())
              .noneMatch(RaftMaintenance::isVoterWithoutLeader)) {
            withoutLeader.reset().start();
          }
          // This node may be a candidate that must request votes from the other nodes.
          if (replicas.get().stream().anyMatch(replica -> replica.leader().isEmpty())) {
            channels.connect();
          }
        });
    Duration silence = settings.electionTimeout().multipliedBy(SILENT_TIMEOUTS);
    schedule(
        "raft-addresses",
        Duration.ofSeconds(1),
        () -> channels.followAddresses(silence.dividedBy(2)));
    schedule(
        "raft-silent-connections",
        silence,
        () ->
            channels.renewSilent(
                replicas.get().stream()
                    .flatMap(replica -> replica.division().stream())
                    .map(division -> division.getInfo().getRoleInfoProto())
                    .toList(),
                withoutLeader.elapsed().compareTo(silence) >= 0,
                silence));
  }

  private static boolean isVoterWithoutLeader(RaftServer.Division replica) {
    return replica.getInfo().getLeaderId() == null
        && replica.getRaftConf().getPeer(replica.getId()) != null;
  }

  @Override
  public void close() {
    tasks.stop();
  }
}
