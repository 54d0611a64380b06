package io.mailraft.delivery;

/** Monotonic clock and timers of the scheduler. A simulation replaces them. Thread-safe. */
public interface Timers {
  /** Returns the time of the monotonic clock. */
  long nanoTime();

  /** Runs a task after a delay, and never before this method returns. */
  void schedule(long delayNanos, Runnable task);
}
