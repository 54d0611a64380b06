package io.mailraft.ingress.http.submission;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import io.mailraft.queue.query.ReadMeter;
import io.mailraft.runtime.task.Turn;
import java.util.concurrent.Semaphore;

/**
 * Limit of the requests that read many rows at the same time (I13). Such a request can compute for
 * seconds, and has megabytes in the heap before it can reserve them. Thread-safe.
 *
 * <p>A request first waits for the other long reads of its client, and then for a permit of the
 * node. It holds both while it reads a page, but never while it waits for the client.
 */
public final class LongReads {
  /** Size from which a read is long. */
  private static final int SHORT_BYTES_MAX = 128 << 10;

  private static final int CONCURRENT_MAX = 4;

  private final Semaphore places = new Semaphore(CONCURRENT_MAX, true);

  /** Each client has one long read at a time. An entry lives as long as a request refers to it. */
  private final LoadingCache<String, Semaphore> clients =
      CacheBuilder.newBuilder().weakValues().build(CacheLoader.from(() -> new Semaphore(1, true)));

  LongReads() {}

  /** Returns the meter for one request of a client. */
  Read begin(String client) {
    return new Read(clients.getUnchecked(client));
  }

  /** Reads of one request. Used by one thread, which must end them before it waits for a client. */
  public final class Read implements ReadMeter, AutoCloseable {
    private final Semaphore client;
    private final Turn turn = new Turn();
    private long readBytes;
    private boolean hasPlace;

    private Read(Semaphore client) {
      this.client = client;
    }

    @Override
    public boolean count(long bytes) {
      readBytes += bytes;
      turn.count(bytes);
      return needsPlace() || turn.isOver();
    }

    private boolean needsPlace() {
      return !hasPlace && readBytes > SHORT_BYTES_MAX;
    }

    @Override
    public void await() {
      if (needsPlace()) {
        client.acquireUninterruptibly();
        places.acquireUninterruptibly();
        hasPlace = true;
      }
      turn.spend(0);
    }

    /** Ends the reads of a page. Another page can follow. */
    public void endPage() {
      readBytes = 0;
      if (hasPlace) {
        hasPlace = false;
        places.release();
        client.release();
      }
    }

    @Override
    public void close() {
      endPage();
    }
  }
}
