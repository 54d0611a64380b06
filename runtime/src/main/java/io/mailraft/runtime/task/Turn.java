package io.mailraft.runtime.task;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Lets other virtual threads run during long work that never waits (I13). Used by one thread.
 *
 * <p>A virtual thread keeps its carrier until it waits, so one such work for each processor stops
 * all virtual threads of the node. {@link Thread#yield} is not enough: a carrier serves one queue
 * as long as it has tasks. Threads therefore pause, one after the other, so that they cannot keep a
 * queue filled.
 */
public final class Turn {
  /** Work below this size never pauses. */
  public static final int BYTES = 16 << 10;

  private static final long NANOS = Duration.ofMillis(2).toNanos();
  private static final long PAUSE_NANOS = 100_000;
  private static final ReentrantLock PAUSE = new ReentrantLock(true);

  private long startNanos = System.nanoTime();
  private long bytes;

  /** Starts the first turn. */
  public Turn() {}

  /** Counts work, and pauses if the turn is over. */
  public void spend(long workBytes) {
    count(workBytes);
    if (isOver()) {
      pause();
      restart();
    }
  }

  /** Counts work without a pause. */
  public void count(long workBytes) {
    bytes += workBytes;
  }

  /** Returns whether both the bytes and the time of the turn are used up. */
  public boolean isOver() {
    return bytes >= BYTES && System.nanoTime() - startNanos >= NANOS;
  }

  /** Starts the next turn. */
  public void restart() {
    bytes = 0;
    startNanos = System.nanoTime();
  }

  /** Gives up the carrier for a moment. Does nothing on a platform thread. */
  public static void pause() {
    if (Thread.currentThread().isVirtual()) {
      PAUSE.lock();
      try {
        LockSupport.parkNanos(PAUSE_NANOS);
      } finally {
        PAUSE.unlock();
      }
    }
  }
}
