package io.mailraft.replication.store;

/**
 * Writes of one log entry, applied completely or not at all. {@link #get} returns the batch's own
 * writes, but scans return only rows from before the batch. For one thread.
 */
public interface Batch extends ReadView {

  /** Puts a row. The arrays must not be changed afterwards. */
  void put(Table table, byte[] key, byte[] value);

  /** Deletes a row with the operation of the table; see {@link Table.Removal}. */
  void delete(Table table, byte[] key);
}
