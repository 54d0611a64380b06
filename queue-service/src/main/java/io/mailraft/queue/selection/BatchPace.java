package io.mailraft.queue.selection;

import io.mailraft.queue.model.QueueException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Limits the work of several tasks together, so that it does not disturb delivery. One batch runs
 * at a time, followed by a pause of the same length, up to a limit: a long batch has mostly waited
 * for a commit. Tasks take turns.
 */
final class BatchPace {
  private static final long PAUSE_MIN_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
  private static final long PAUSE_MAX_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final Semaphore turn = new Semaphore(1, true);

  /** Batch that changes deliveries. */
  @FunctionalInterface
  interface Batch {
    void run() throws QueueException, InterruptedException;
  }

  /** Runs a batch that changes deliveries. */
  void write(Batch batch) throws QueueException, InterruptedException {
    turn.acquire();
    try {
      long start = System.nanoTime();
      batch.run();
      pause(start);
    } finally {
      turn.release();
    }
  }

  /** Runs a batch that only reads. */
  <T> T read(Supplier<T> batch) throws InterruptedException {
    return read(batch, true);
  }

  /**
   * Runs a batch that only reads.
   *
   * @param pause whether a pause follows
   */
  <T> T read(Supplier<T> batch, boolean pause) throws InterruptedException {
    turn.acquire();
    try {
      long start = System.nanoTime();
      T result = batch.get();
      if (pause) {
        pause(start);
      }
      return result;
    } finally {
      turn.release();
    }
  }

  private static void pause(long startNanos) throws InterruptedException {
    long took = System.nanoTime() - startNanos;
    long pause = Math.clamp(took, PAUSE_MIN_NANOS, PAUSE_MAX_NANOS);
    TimeUnit.NANOSECONDS.sleep(pause); // Leaves time for delivery.
  }
}
