package io.mailraft.runtime.memory;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryUsage;
import java.time.Duration;
import java.util.Optional;

/**
 * Periodic task that returns unused heap to the system. The serial collector alone would first fill
 * its whole old generation with garbage. Does nothing with other collectors.
 */
public final class HeapTrimmer {
  private static final long GARBAGE_BYTES_MIN = 32L << 20;

  /** The next collection waits 200 times as long as the last one took, to limit the pauses. */
  private static final int PAUSE_FACTOR = 200;

  /** Time after which a grown heap is collected, because its data may have become garbage. */
  private static final long REVIEW_NANOS = Duration.ofMinutes(10).toNanos();

  private final Optional<MemoryPoolMXBean> old =
      ManagementFactory.getMemoryPoolMXBeans().stream()
          .filter(pool -> pool.getName().equals("Tenured Gen"))
          .findAny();
  private long liveBytes = old.map(pool -> pool.getUsage().getInit()).orElse(0L);
  private long nextNanos = System.nanoTime();

  /** Collects garbage if the old generation has grown by half. Called by one thread at a time. */
  public void trim() {
    long start = System.nanoTime();
    if (old.isEmpty() || start - nextNanos < 0) {
      return;
    }
    MemoryUsage usage = old.get().getUsage();
    long expected = start - nextNanos < REVIEW_NANOS ? liveBytes : 2 * GARBAGE_BYTES_MIN;
    if (usage.getUsed() > expected + Math.max(GARBAGE_BYTES_MIN, expected / 2)) {
      System.gc();
      liveBytes = old.get().getUsage().getUsed();
      nextNanos = start + PAUSE_FACTOR * (System.nanoTime() - start);
    }
  }
}
