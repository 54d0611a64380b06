package io.mailraft.replication.store;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Choice of the database that flushes when the active memtables of a node exceed their limit: one
 * that has at least the average size. Thread-safe.
 *
 * <p>RocksDB itself would flush the database that is written next, after each write, even if it is
 * nearly empty. Each of these flushes syncs a file for each table, and three of them stop all
 * writes to that database.
 */
final class FlushPolicy {
  private final long limitBytes;
  private final AtomicLong totalBytes = new AtomicLong();
  private final AtomicInteger databases = new AtomicInteger();

  /**
   * @param limitBytes size of the active memtables of all databases from which on one flushes
   */
  FlushPolicy(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  /**
   * Buffered bytes of one open database. Only commits update it, so after a flush for another
   * reason it is too large until the next entry or probe. Not thread-safe.
   */
  final class Usage implements AutoCloseable {
    private long bytes;

    Usage() {
      databases.incrementAndGet();
    }

    /** Records a write to the active memtables of this database. */
    void add(long writtenBytes) {
      bytes += writtenBytes;
      totalBytes.addAndGet(writtenBytes);
    }

    /** Records that a flush has taken the active memtables. */
    void clear() {
      add(-bytes);
    }

    boolean isFlushDue() {
      long total = totalBytes.get();
      return total >= limitBytes && bytes * databases.get() >= total;
    }

    @Override
    public void close() {
      clear();
      databases.decrementAndGet();
    }
  }
}
