package io.mailraft.replication.raft;

import io.mailraft.api.log.Record;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.Store;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;

/**
 * One Raft group: this node's replica, or, if this node has none, the replica of another node. The
 * latter accepts no proposals and never leads.
 */
public interface RaftGroupHandle {

  /** Returns the name in logs, API and directories: {@code control} or {@code shard-N}. */
  String name();

  /** Returns whether this node has no replica of the group. */
  default boolean isRemote() {
    return false;
  }

  /**
   * Returns false while this node has no replica of the group, and no other node can answer reads.
   */
  default boolean isReadable() {
    return true;
  }

  /**
   * Proposes a record. The leader adds it to the next entry (group commit). The future completes
   * after the entry is on disk on a majority and applied on this node.
   *
   * <p>The future fails with {@link NotLeaderException} if this node is not the leader, or stops
   * leading before the entry is applied; the record may or may not be applied then. It fails with
   * {@link BusyException} if too many bytes are waiting, and with {@link OlderNodeException} as
   * {@link #supported} does.
   */
  CompletableFuture<ApplyResult> propose(Record record);

  /**
   * Returns a record in the form that every node of the cluster supports: newer optional fields are
   * omitted.
   *
   * @throws OlderNodeException if a node does not support the record; the message names the node
   * @throws BusyException if all nodes support the record, but the format level of this group has
   *     not been raised yet
   */
  Record supported(Record record) throws OlderNodeException, BusyException;

  /**
   * Returns whether this node is the leader and has applied everything that earlier leaders
   * committed.
   */
  boolean leading();

  /** Returns the node id of the leader, if known. */
  Optional<String> leader();

  /** Returns the members of the group as known to its replica; empty until they are known. */
  Optional<GroupMembers> members();

  /** Returns the current Raft term. */
  long term();

  /** Returns the last position that this replica has applied. */
  AppliedPosition applied();

  /** Returns the term and the index of the last entry in the log, which need not be committed. */
  default AppliedPosition logEnd() {
    return applied();
  }

  /** Returns the last index that this replica knows to be committed. */
  long committedIndex();

  /**
   * Returns a future that completes after this replica has applied an index, or fails if the
   * replica stops. The number of waiting futures is not limited.
   */
  CompletableFuture<AppliedPosition> awaitApplied(long index);

  /**
   * Returns the applied state. Reads can run concurrently with the apply thread. Each read call
   * sees an entry completely or not at all.
   */
  ReadView view();

  /**
   * Returns the applied state at this moment. Close it soon, because it keeps obsolete files on
   * disk. Reads fail after a snapshot has replaced the database.
   */
  Store.Frozen freeze();

  /**
   * Registers a listener for changes of leadership. Calls are in order, on a thread for this
   * purpose, and never concurrent.
   */
  void onLeadership(Listener listener);

  /** Sets the contributor to the entries that this node creates. It replaces the previous one. */
  void setEntryContributor(EntryContributor contributor);

  /**
   * Sets the handler of checksum records. It gets the token of the record and the state right after
   * the record's entry. Called on the apply thread. The handler must close the state.
   */
  void onChecksum(BiConsumer<Long, Store.Frozen> handler);

  /**
   * Stops this replica permanently, as after an entry that cannot be applied. For callers that read
   * wrong data from the replica.
   */
  void stop(Throwable reason);

  /**
   * Adds records to an entry before it is proposed, based on its records. A message and its claims
   * then need one entry instead of two.
   */
  @FunctionalInterface
  interface EntryContributor {
    /** Contributor that adds nothing. */
    EntryContributor NONE = records -> List.of();

    /**
     * Returns the records to add. Called on the thread that creates the entry, so it must not
     * block. Added records are applied after those in {@code records}.
     */
    List<Added> join(List<Record> records);
  }

  /**
   * Record that is added to an entry.
   *
   * @param result completed in the same way as the future of {@link #propose}
   */
  record Added(Record record, CompletableFuture<ApplyResult> result) {}

  /** Listener for changes of leadership. */
  interface Listener {
    /** Called when this node is the leader and has applied everything that was committed before. */
    void leading(long term);

    /**
     * Called when this node is not the leader.
     *
     * @param leader node id of the leader, if known
     */
    void following(Optional<String> leader);
  }
}
