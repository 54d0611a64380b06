package io.mailraft.runtime.task;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicInteger;

/** Threads of this process that were given up, but still compute. Thread-safe. */
public final class RunawayThreads {
  /** Number from which threads are not replaced. They then take most of the processors' time. */
  public static final int THREADS_MAX = 16;

  private static final AtomicInteger COUNT = new AtomicInteger();

  private RunawayThreads() {}

  /** Returns the number of threads. */
  public static int count() {
    return COUNT.get();
  }

  /** Counts a thread until its computation ends, and gives its pool another one for that time. */
  static void replace(ThreadPoolExecutor pool, CompletableFuture<Void> end) {
    int added = COUNT.incrementAndGet() < THREADS_MAX ? 1 : 0;
    resize(pool, added);
    var _ =
        end.thenRun(() -> {
          resize(pool, -added);
          COUNT.decrementAndGet();
        });
  }

  private static synchronized void resize(ThreadPoolExecutor pool, int change) {
    int size = pool.getCorePoolSize() + change;
    // The core size must never exceed the maximum.
    pool.setMaximumPoolSize(Math.max(size, pool.getCorePoolSize()));
    pool.setCorePoolSize(size);
    pool.setMaximumPoolSize(size);
  }
}
