package io.mailraft.queue.replica;

import io.mailraft.api.log.DropUploads;
import io.mailraft.api.log.Record;
import io.mailraft.queue.control.RestoreState;
import io.mailraft.queue.model.GroupState;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.replication.raft.RaftGroupHandle;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Checks whether the replicas of this node have all that the cluster has confirmed (I14).
 *
 * <p>A change first reads the replica of this node, and may find nothing to write. That answer is
 * true only if the replica is current. So each change begins with a {@code catchUp} method, which
 * commits an empty record and waits until this node has applied it. A check of the leader would not
 * be enough, because a node that is cut off still knows a leader for some seconds. Thread-safe.
 */
public final class ReplicaFreshness {
  /** Long enough for an election, and shorter than the timeout of the operator's command. */
  private static final Duration TIMEOUT = Duration.ofSeconds(8);

  private static final Record EMPTY_SHARD_RECORD =
      Record.newBuilder().setDropUploads(DropUploads.getDefaultInstance()).build();

  private final NodeReplicas replicas;
  private final KeyValueStore entries;
  private final Supplier<List<GroupState>> groups;
  private final BooleanSupplier isLeased;

  /**
   * @param groups returns the groups that are in use
   * @param isLeased returns whether the lease of this node is valid
   */
  public ReplicaFreshness(
      NodeReplicas replicas,
      KeyValueStore entries,
      Supplier<List<GroupState>> groups,
      BooleanSupplier isLeased) {
    this.replicas = replicas;
    this.entries = entries;
    this.groups = groups;
    this.isLeased = isLeased;
  }

  /**
   * Waits until this node has all that the control group has confirmed before the call.
   *
   * @throws QueueException if no majority answers in time
   */
  public void catchUp() throws QueueException {
    entries.catchUp();
  }

  /**
   * Waits until this node has all that the shard of a message has confirmed before the call. Call
   * {@link #catchUp} first, because the control group stores which shards exist.
   *
   * @throws QueueException if no majority of that shard answers in time
   */
  public void catchUpShardOf(MessageId id) throws QueueException {
    if (id.shard() < shards()) {
      catchUpShard(id.shard());
    }
  }

  /** Like {@link #catchUpShardOf}, for all shards. */
  public void catchUpShards() throws QueueException {
    for (int shard = 0; shard < shards(); shard++) {
      catchUpShard(shard);
    }
  }

  /**
   * Waits until this node has the log entries of all shards that are older than a time. Timestamps
   * never decrease, so a replica with a later entry needs no confirmation from its leader.
   *
   * @param millis Unix milliseconds
   * @return time before which no shard will get another entry; less than {@code millis} if the
   *     clock of a leader has not reached that time
   * @throws QueueException if no majority of a group answers in time
   */
  public long catchUpTo(long millis) throws QueueException {
    if (stampMillis(0) < millis) {
      catchUp();
    }
    long complete = millis;
    for (int shard = 0; shard < shards(); shard++) {
      if (shard >= replicas.shards().size() || stampMillis(shard + 1) < millis) {
        catchUpShard(shard);
        complete = Math.min(complete, stampMillis(shard + 1));
      }
    }
    return complete;
  }

  private long stampMillis(int group) {
    return replicas.groups().get(group).applied().stampMillis();
  }

  /** Like {@link #catchUp}, for the group with a name. */
  public void catchUpGroup(String name) throws QueueException {
    int index = replicas.groups().stream().map(RaftGroupHandle::name).toList().indexOf(name);
    if (index < 0) {
      throw new QueueException(Reason.BUSY, "this node has not opened " + name + " yet");
    } else if (index == 0) {
      catchUp();
    } else {
      catchUpShard(index - 1);
    }
  }

  private int shards() {
    return Math.max(replicas.shards().size(), replicas.control().current().members().shards());
  }

  private void catchUpShard(int shard) throws QueueException {
    if (shard >= replicas.shards().size()) {
      throw new QueueException(Reason.BUSY, "this node has not opened shard-" + shard + " yet");
    }
    var _ = replicas.shardClient(shard).decide(EMPTY_SHARD_RECORD, TIMEOUT);
  }

  /**
   * Returns why reads of this node can be outdated, in ASCII; empty if the node follows the leaders
   * of all groups. Does not block, so a lost majority shows only after the election timeout.
   */
  public Optional<String> outdatedReason() {
    return replicas.shardGroups().stream()
        .filter(shard -> !shard.isReadable())
        .findFirst()
        .map(shard ->
            "no replica of " + shard.name() + " answers, so lists and counts lack its mail")
        .or(() ->
            groups.get().stream()
                .filter(group -> group.leader().isEmpty())
                .findFirst()
                .map(group -> group.name() + " has no leader"))
        .or(replicas.progress()::outdatedReason)
        .or(() ->
            Optional.of(RestoreState.INCOMPLETE)
                .filter(_ -> replicas.control().current().isRestoring()))
        // A lease is renewed only when this node has applied the renewal. So it also expires if the
        // node knows a leader, but its disk hangs or its process was paused.
        .or(() ->
            isLeased.getAsBoolean()
                ? Optional.empty()
                : Optional.of("this node has no recent confirmation from a majority"));
  }
}
