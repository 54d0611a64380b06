package io.mailraft.queue.raft.group;

import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Clock of a group's leader. Its time is never before the last timestamp in the log, and never
 * stops. If the wall clock is behind, because it was set back or an earlier leader's clock was
 * ahead, the time continues from the last reading by the monotonic clock. If the time stopped
 * instead, a delivery that was deferred for a second would wait until the wall clock has caught up.
 */
public final class GroupClock implements InstantSource {
  private final InstantSource wall;
  private final LongSupplier appliedStampMillis;
  private final LongSupplier nanos;
  private long lastMillis;
  private long lastNanos;

  /**
   * @param wall the node's wall clock
   * @param appliedStampMillis highest timestamp that this replica has applied, Unix milliseconds
   */
  public GroupClock(InstantSource wall, LongSupplier appliedStampMillis) {
    this(wall, appliedStampMillis, System::nanoTime);
  }

  GroupClock(InstantSource wall, LongSupplier appliedStampMillis, LongSupplier nanos) {
    this.wall = wall;
    this.appliedStampMillis = appliedStampMillis;
    this.nanos = nanos;
    this.lastNanos = nanos.getAsLong();
  }

  /** Returns Unix milliseconds. Readings never decrease. */
  @Override
  public synchronized long millis() {
    long elapsedMillis = TimeUnit.NANOSECONDS.toMillis(nanos.getAsLong() - lastNanos);
    // The remaining fraction of a millisecond counts at the next reading.
    lastNanos += TimeUnit.MILLISECONDS.toNanos(elapsedMillis);
    lastMillis =
        Math.max(
            Math.max(lastMillis + elapsedMillis, wall.millis()), appliedStampMillis.getAsLong());
    return lastMillis;
  }

  @Override
  public Instant instant() {
    return Instant.ofEpochMilli(millis());
  }
}
