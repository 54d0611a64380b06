package io.mailraft.replication.raft;

import io.mailraft.replication.store.StoreMemory;
import java.time.Instant;
import java.util.Optional;

/**
 * Metrics of a node's replica of a Raft group.
 *
 * @param name {@code control} or {@code shard-N}
 * @param leading whether this node is the leader
 * @param term Raft term
 * @param leaderChanges number of changes of leader or term since the start
 * @param lagEntries committed entries that this replica has not applied
 * @param appliedEntries entries applied since the start
 * @param appliedBytes size of these entries in the log, in bytes
 * @param logEntries entries in the log
 * @param logBytes size of the log's files, in bytes
 * @param fsyncs fsyncs of the log since the start
 * @param snapshot newest snapshot; empty if there is none
 * @param memory native memory of the database
 */
public record GroupMetrics(
    String name,
    boolean leading,
    long term,
    long leaderChanges,
    long lagEntries,
    long appliedEntries,
    long appliedBytes,
    long logEntries,
    long logBytes,
    long fsyncs,
    Optional<SnapshotStatus> snapshot,
    StoreMemory memory) {

  /**
   * Size and time of a snapshot.
   *
   * @param bytes size of its files, in bytes
   * @param taken time at which it was taken or received, by this machine's wall clock
   */
  public record SnapshotStatus(long bytes, Instant taken) {}
}
