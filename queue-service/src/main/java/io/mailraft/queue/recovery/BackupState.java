package io.mailraft.queue.recovery;

import io.mailraft.api.log.Entry;
import io.mailraft.api.log.Record;
import io.mailraft.queue.control.ClusterState;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.RocksMemory;
import io.mailraft.replication.store.RocksStore;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Entries and cluster document of a backup in a database without a cluster, so that they can be
 * read as on a node, and need no heap. Only one thread may add records.
 */
public final class BackupState implements AutoCloseable {
  private final ControlStateMachine state = new ControlStateMachine();
  private final RocksMemory memory = new RocksMemory(RocksMemory.DEFAULT_BYTES);
  private final RocksStore store;

  /**
   * @param directory new directory for the database, which the caller deletes
   */
  public BackupState(Path directory) {
    this.store = RocksStore.open(directory, state.tables(), memory);
    state.load(store);
  }

  /**
   * Applies a record with entries or with a version of the document.
   *
   * @throws IOException if the record is refused
   */
  public void add(Record record) throws IOException {
    AppliedPosition at = new AppliedPosition(1, Math.max(0, store.applied().index()) + 1, 0);
    Batch batch = store.begin();
    ApplyResult result =
        state.apply(Entry.newBuilder().addRecords(record).build(), at, batch).getFirst();
    store.commit(batch, at);
    state.applied(at);
    if (result instanceof ApplyResult.Refused refused) {
      throw new IOException("the backup has an invalid record: " + refused.detail());
    }
  }

  /** Returns the entries, which cannot be changed. */
  public KeyValueStore entries() {
    return KeyValueStore.readOnly(store, state);
  }

  /** Returns the document and the suspensions. */
  public ClusterState current() {
    return state.current();
  }

  @Override
  public void close() {
    store.close();
    memory.close();
  }
}
