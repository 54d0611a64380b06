package io.mailraft.queue.replica;

import io.mailraft.queue.health.HealthReports;
import io.mailraft.queue.health.NodeFaults;
import io.mailraft.queue.health.SharedSettings;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.ReplicaChecksum;
import io.mailraft.queue.shard.Shard;
import io.mailraft.replication.raft.GroupMetrics;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.replication.raft.group.GroupClock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;

/**
 * Health of this node's replicas, for metrics and the readiness check. Thread-safe. {@link #groups}
 * reads directories.
 */
public final class ReplicaHealth {
  private final NodeReplicas replicas;

  public ReplicaHealth(NodeReplicas replicas) {
    this.replicas = replicas;
  }

  /** Returns metrics of all replicas: the control group, then the shards. */
  public List<GroupMetrics> groups() {
    return replicas.host().metrics();
  }

  /** Returns the other nodes that refuse connections or do not answer, sorted. */
  public List<String> unreachableNodes() {
    return replicas.unreachableNodes();
  }

  /**
   * Returns whether an ordinary election explains the groups that have no leader: most nodes can be
   * reached, and no group has lacked its leader for longer than an election takes.
   */
  public boolean expectsLeaders() {
    return 2 * unreachableNodes().size() < replicas.members().addresses().size()
        && !replicas.availability().isAnyGroupOut();
  }

  /** Returns the names of the shards that have had no leader for longer than an election takes. */
  public List<String> shardsOut() {
    return replicas.availability().out().stream()
        .map(shard -> replicas.shardGroups().get(shard).name())
        .toList();
  }

  /**
   * Returns why this node is not ready, if cut links separate it from the leader of the control
   * group, or from those of all shards. Raft does not notice that if these leaders can still call
   * this node.
   */
  public Optional<String> unreachableLeader() {
    Predicate<RaftGroupHandle> isCutOff =
        group -> group.leader().filter(replicas.cutLinks()::isCut).isPresent();
    return isCutOff.test(replicas.groups().getFirst())
            || replicas.shardGroups().stream().allMatch(isCutOff)
        ? Optional.of("the link to the leader is cut")
        : Optional.empty();
  }

  /** Returns for how long work of this node has waited for a group; see {@link ProgressWatch}. */
  public Duration stallAge(String group) {
    return replicas.progress().age(group);
  }

  /** Returns for which group this node has waited too long, also if it has no fault yet. */
  public Optional<String> stall() {
    return replicas.progress().stall();
  }

  /**
   * Registers a listener for the names of all present and later groups, also without a replica on
   * this node.
   */
  public void onWatchedGroup(Consumer<String> listener) {
    replicas.progress().onGroup(listener);
  }

  /**
   * Waits for at most 5 s until the replicas have caught up after the start; returns whether they
   * have.
   */
  public boolean awaitCaughtUp() throws InterruptedException {
    return replicas.progress().awaitCaughtUp();
  }

  /** Returns the faults of this node. */
  public NodeFaults faults() {
    return replicas.faults();
  }

  /** Returns what the members report about their health. */
  public HealthReports reports() {
    return replicas.reports();
  }

  /** Returns a notice for each setting that differs between the nodes, but must be equal. */
  public List<String> unequalSettings() {
    return SharedSettings.differences(replicas.members().addresses().keySet(), reports());
  }

  /**
   * Returns by how much the time of a log is ahead of the time of the cluster; empty if none is.
   */
  public Optional<Duration> logTimeAhead() {
    long stampMillis =
        replicas.groups().stream()
            .mapToLong(group -> group.applied().stampMillis())
            .max()
            .orElse(0);
    return Optional.of(Duration.ofMillis(stampMillis - replicas.clock().millis()))
        .filter(ahead -> replicas.clock().isKnown() && ahead.compareTo(GroupClock.AHEAD_MIN) > 0);
  }

  /** Returns the size of the databases' block cache, including the write buffers charged to it. */
  public long cacheBytes() {
    return replicas.host().cacheBytes();
  }

  /**
   * Returns since when the oldest queued, claimed or deferred delivery of each zone is due, as Unix
   * time in milliseconds. A delivery is due from the start of its upload, or from the requested
   * time of sending. Zones without such deliveries are missing. The result is empty for some time
   * after the start of this node, until it has counted the deliveries of all shards. Shards of
   * which no replica answers are left out.
   */
  public Optional<Map<String, Long>> oldest() {
    Map<String, Long> oldest = new TreeMap<>();
    for (Shard shard : replicas.shards()) {
      if (!replicas.shardGroups().get(shard.number()).isReadable()) {
        continue;
      }
      Optional<Map<String, Long>> counted = shard.oldest();
      if (counted.isEmpty()) {
        return Optional.empty();
      }
      counted.get().forEach((zone, at) -> oldest.merge(zone, at, Math::min));
    }
    return Optional.of(oldest);
  }

  /**
   * Registers a listener for the names of the groups of which this node has a replica. It is called
   * with each present group, and later with each added one.
   */
  public void onGroup(Consumer<String> listener) {
    replicas.onGroup(listener);
  }

  /**
   * Registers a listener for the commit latency of the log entries that this node proposed as
   * leader. The listener receives the group and the nanoseconds from the proposal until this node
   * has applied the entry. Threads of Raft call the listener.
   */
  public void onCommitted(ObjLongConsumer<String> listener) {
    replicas.host().onCommitted(listener);
  }

  /** Returns the number of deliveries that are held as poison, in the replicas of this node. */
  public int heldAsPoison() {
    return replicas.shards().stream().mapToInt(Shard::heldAsPoison).sum();
  }

  /**
   * Returns the nodes, with their versions, that are too old for the newest format level; empty if
   * there are none.
   */
  public String olderNodes() {
    return replicas.known().olderNodes();
  }

  /**
   * Returns the checksums of all replicas, which the replicas of a group compute at the same log
   * index (I8). Replicas that do not answer before the timeout have an error instead.
   */
  public List<ReplicaChecksum> verifyState(Duration timeout) {
    return new ReplicaComparison(replicas, replicas.members().addresses().keySet()).take(timeout);
  }

  /** Returns the node that leads the shard of a message; empty if the leader is unknown. */
  public Optional<String> leader(MessageId id) {
    return replicas.groups().get(id.shard() + 1).leader();
  }
}
