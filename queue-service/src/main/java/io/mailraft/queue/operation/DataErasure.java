package io.mailraft.queue.operation;

import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.ReplicaFreshness;
import io.mailraft.replication.raft.group.GroupReplica;
import io.mailraft.replication.raft.host.RaftHost;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodic removal of deleted data from the files of all replicas of this node (I17). Logs and
 * databases otherwise drop such data only after enough new data was written, which can take months.
 */
public final class DataErasure {
  /** Interval of {@link #eraseIfDue}. */
  public static final Duration INTERVAL = Duration.ofSeconds(5);

  private static final Logger LOG = LoggerFactory.getLogger(DataErasure.class);

  /**
   * Rounds within the promised time. One can miss data that a backup is reading, and each takes
   * time.
   */
  private static final int ROUNDS = 3;

  /** Longest time until the first round, because the node may have been stopped for days. */
  private static final Duration FIRST_MAX = Duration.ofHours(1);

  private final RaftHost host;
  private final ReplicaFreshness freshness;
  private final InstantSource clock;
  private final long periodMillis;
  private final Round first;
  private final Map<GroupReplica, Round> rounds = new ConcurrentHashMap<>();

  /**
   * Next round of a replica.
   *
   * @param failures number of rounds that have failed since the last success
   * @param problem reason of the last failure
   */
  private record Round(long dueMillis, int failures, String problem) {}

  /**
   * @param within time after which no file may contain deleted data
   */
  public DataErasure(
      RaftHost host, ReplicaFreshness freshness, Duration within, InstantSource clock) {
    this.host = host;
    this.freshness = freshness;
    this.clock = clock;
    this.periodMillis = within.toMillis() / ROUNDS;
    this.first = new Round(soon(), 0, "");
  }

  /**
   * Performs the rounds that are due, one after the other. Called by one thread.
   *
   * @param otherFiles erases what is outside the replicas; called in each round
   */
  public void eraseIfDue(Runnable otherFiles) throws InterruptedException {
    List<GroupReplica> replicas = host.opened();
    rounds.keySet().retainAll(replicas);
    for (GroupReplica replica : replicas) {
      Round round = rounds.getOrDefault(replica, first);
      long now = clock.millis();
      // The second condition is true after the clock was set back.
      if (now >= round.dueMillis() || now < round.dueMillis() - 2 * periodMillis) {
        try {
          otherFiles.run();
          replica.eraseDeleted(() -> commit(replica.name()));
          rounds.put(replica, new Round(now + periodMillis, 0, ""));
          LOG.info("deleted data erased group={} millis={}", replica.name(), clock.millis() - now);
        } catch (IOException e) {
          rounds.put(
              replica, new Round(soon(), round.failures() + 1, String.valueOf(e.getMessage())));
          LOG.warn(
              "deleted data not erased, retrying group={}: {}", replica.name(), e.getMessage());
        }
      }
    }
  }

  /** Returns a random time, so that the nodes do not rewrite their databases together. */
  private long soon() {
    long longest = Math.min(periodMillis, FIRST_MAX.toMillis());
    return clock.millis() + ThreadLocalRandom.current().nextLong(longest / 2, longest);
  }

  private void commit(String group) throws IOException {
    try {
      freshness.catchUpGroup(group);
    } catch (QueueException e) {
      throw new IOException(String.valueOf(e.getMessage()), e);
    }
  }

  /** Returns a group in which erasure has failed repeatedly, with the reason, if any. */
  public Optional<String> problem() {
    return rounds.entrySet().stream()
        .filter(round -> round.getValue().failures() > 1)
        .map(round -> round.getKey().name() + ": " + round.getValue().problem())
        .findFirst();
  }
}
