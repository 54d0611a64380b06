package io.mailraft.replication.store;

import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Native memory of one database, in addition to the shared block cache.
 *
 * @param memtableBytes size of rows that are not flushed yet, in bytes; charged to the block cache
 * @param tableReaderBytes memory for reading the files outside of the block cache, in bytes
 */
public record StoreMemory(long memtableBytes, long tableReaderBytes) {
  /** No memory. */
  public static final StoreMemory NONE = new StoreMemory(0, 0);

  /** Returns the memory of an open database; none if RocksDB does not report it. */
  static StoreMemory of(RocksDB database) {
    try {
      return new StoreMemory(
          database.getAggregatedLongProperty("rocksdb.cur-size-all-mem-tables"),
          database.getAggregatedLongProperty("rocksdb.estimate-table-readers-mem"));
    } catch (RocksDBException e) {
      return NONE;
    }
  }
}
