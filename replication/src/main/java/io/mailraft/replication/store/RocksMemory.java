package io.mailraft.replication.store;

import io.mailraft.runtime.memory.HeapShare;
import org.rocksdb.Cache;
import org.rocksdb.Env;
import org.rocksdb.LRUCache;
import org.rocksdb.Priority;
import org.rocksdb.WriteBufferManager;

/**
 * Native memory that all databases of a node share: one block cache, and one budget for write
 * buffers. The write buffers are charged to the cache, so that both have one limit. RocksDB can
 * exceed it while the disk cannot keep up.
 *
 * <p>Write buffers are more useful than the cache: a message that is delivered before its write
 * buffer is flushed needs no file access. The active ones use a quarter of the limit ({@link
 * FlushPolicy}), and those that are being flushed usually as much. If the disk falls behind, they
 * grow. At three quarters, RocksDB flushes after each write, which soon stops the writes.
 */
public final class RocksMemory implements AutoCloseable {
  /** Minimum budget for databases. */
  public static final long BYTES_MIN = 4L << 20;

  /** Default budget. Like the heap, it follows the machine. */
  public static final long DEFAULT_BYTES = Math.clamp(HeapShare.heapBytes() / 8, 32 << 20, 1 << 30);

  /**
   * Flush threads of the process. All databases share them, and each uses one at a time. A flush
   * waits for a sync of each table, and a database with full write buffers applies nothing. So it
   * must not also wait for the flushes of other databases.
   */
  private static final int FLUSH_THREADS = 8;

  /** Compaction threads of the process. */
  private static final int COMPACTION_THREADS = 1;

  private static final int SHARDS_AUTOMATIC = -1;

  /** Ratio of the cache that is reserved for indexes and filters. */
  private static final double METADATA_RATIO = 0.5;

  private final Cache cache;
  private final WriteBufferManager buffers;
  private final long activeBufferBytes;
  private final FlushPolicy flushPolicy;
  private boolean closed;

  /**
   * Creates the budget. Memory is allocated when it is needed.
   *
   * @param bytes limit for block cache and write buffers together
   */
  public RocksMemory(long bytes) {
    if (bytes < BYTES_MIN) {
      throw new IllegalArgumentException(
          "memory limit of the databases is " + bytes + " bytes; set at least " + BYTES_MIN);
    }
    NativeLibraries.load();
    Env env = Env.getDefault();
    env.setBackgroundThreads(FLUSH_THREADS, Priority.HIGH);
    env.setBackgroundThreads(COMPACTION_THREADS, Priority.LOW);
    activeBufferBytes = bytes / 4;
    flushPolicy = new FlushPolicy(activeBufferBytes);
    cache = new LRUCache(bytes, SHARDS_AUTOMATIC, false, METADATA_RATIO);
    buffers = new WriteBufferManager(3 * activeBufferBytes, cache);
  }

  Cache cache() {
    return cache;
  }

  WriteBufferManager buffers() {
    return buffers;
  }

  FlushPolicy flushPolicy() {
    return flushPolicy;
  }

  long activeBufferBytes() {
    return activeBufferBytes;
  }

  /**
   * Returns the size of the data in the block cache, including the write buffers that are charged
   * to it.
   */
  public synchronized long cacheBytes() {
    return closed ? 0 : cache.getUsage();
  }

  /** Releases the memory. Close all databases that use it before. */
  @Override
  public synchronized void close() {
    closed = true;
    buffers.close();
    cache.close();
  }
}
