package io.mailraft.runtime.limit;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;

/** Limit of a repeated log line to one in each interval. The first line passes. Thread-safe. */
public final class LogThrottle {
  private final long intervalNanos;
  private final AtomicLong nextNanos = new AtomicLong(System.nanoTime());

  /** Creates a throttle with the shortest time between two lines. */
  public LogThrottle(Duration interval) {
    this.intervalNanos = interval.toNanos();
  }

  /** Returns whether a line may be logged now. If so, the next interval begins. */
  public boolean admit() {
    long next = nextNanos.get();
    long now = System.nanoTime();
    return now - next >= 0 && nextNanos.compareAndSet(next, now + intervalNanos);
  }
}
