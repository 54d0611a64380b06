package io.mailraft.replication.store;

import java.nio.file.Path;

/**
 * Database of one replica of a group. One thread may write, and any thread may read.
 *
 * <p>The database has no write-ahead log. After a crash its state is that of an earlier {@link
 * #applied()} position, and the Raft log is applied from there.
 */
public interface Store extends ReadView, AutoCloseable {

  /** Returns the position of the last entry that the state contains. */
  AppliedPosition applied();

  /** Opens a batch. Only one can be open at a time. */
  Batch begin();

  /**
   * Writes a batch and the new applied position atomically.
   *
   * @throws StoreException if the write fails; the replica must stop then
   */
  void commit(Batch batch, AppliedPosition position);

  /**
   * Returns a read-only view of the current state (a RocksDB snapshot). Close the view soon,
   * because it keeps obsolete files on disk.
   */
  Frozen freeze();

  /**
   * Flushes the database and creates a directory with a copy of its state. The copy uses hard links
   * if possible. Commits are possible meanwhile.
   *
   * @param directory must not exist; its parent must
   * @return position of the copy, which is at least the position at the start of the call
   * @throws StoreException if the copy fails or cannot be read
   */
  AppliedPosition checkpoint(Path directory);

  @Override
  void close();

  /** State of the database at one position. */
  interface Frozen extends ReadView, AutoCloseable {
    /** Returns the position of the last entry that the state contains. */
    AppliedPosition applied();

    @Override
    void close();
  }
}
