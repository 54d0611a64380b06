package io.mailraft.replication.raft;

import io.mailraft.api.log.Entry;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.Store;
import io.mailraft.replication.store.Table;
import java.util.List;

/**
 * State machine of a Raft group: applies log entries to rows of the database and returns a result
 * for each record. It reads no clock, no configuration and no random source, so replicas that
 * applied the same entries hold the same rows (I8). Only the apply thread of the group calls it.
 */
public interface ReplicatedState {

  /** Returns the column families of this state machine, without those of the store itself. */
  List<Table> tables();

  /**
   * Returns whether the node can work without this group, and operators can skip its records.
   * {@link #load} must then also discard the effects of a failed {@link #apply}.
   */
  default boolean canSkipRecords() {
    return false;
  }

  /**
   * Discards the state in memory and loads it from the store: at the start and after the
   * installation of a snapshot. An implementation reads large tables on another thread, from a
   * frozen state. Closing the store also closes the frozen state.
   */
  void load(Store store);

  /**
   * Applies one entry: adds its changes to the batch.
   *
   * @return one result for each record of the entry, in order
   * @throws ApplyException if the entry cannot be parsed or contradicts the state; the replica
   *     stops
   */
  List<ApplyResult> apply(Entry entry, AppliedPosition at, Batch batch);

  /**
   * Called instead of {@link #applied} if the batch of an entry was not written. None of its
   * changes took effect, and the replica stops. Called only after {@link #apply} returned.
   */
  void abandoned();

  /** Called after the batch of an entry was written. Effects outside of the database start here. */
  void applied(AppliedPosition at);
}
