package io.mailraft.demo.cluster;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Polling of conditions that have no notification, for example the state of a process. */
public final class Await {
  private static final long POLL_MIN_NANOS = Duration.ofMillis(20).toNanos();
  private static final long POLL_MAX_NANOS = Duration.ofMillis(300).toNanos();

  private Await() {}

  /** Condition that is checked repeatedly. */
  @FunctionalInterface
  public interface Condition {
    /** Returns whether the condition is met. */
    boolean holds() throws InterruptedException;
  }

  /**
   * Waits until a condition is met. The longer the wait, the fewer the checks, because many of them
   * are calls of a node, and tests run in parallel. A pause is 5 % of the time so far.
   *
   * @param what the condition in words, for the error message
   * @throws TimeoutException if the condition is not met within the timeout
   */
  public static void until(Duration timeout, String what, Condition condition)
      throws InterruptedException, TimeoutException {
    long begin = System.nanoTime();
    while (!condition.holds()) {
      long waited = System.nanoTime() - begin;
      if (waited >= timeout.toNanos()) {
        throw new TimeoutException(
            "timeout after %d ms; condition not met: %s".formatted(timeout.toMillis(), what));
      }
      pause(Duration.ofNanos(Math.clamp(waited / 20, POLL_MIN_NANOS, POLL_MAX_NANOS)));
    }
  }

  /** Waits between two checks or two attempts. */
  static void pause(Duration time) throws InterruptedException {
    boolean released = new CountDownLatch(1).await(time.toNanos(), TimeUnit.NANOSECONDS);
    if (released) {
      throw new IllegalStateException("the latch was released");
    }
  }
}
