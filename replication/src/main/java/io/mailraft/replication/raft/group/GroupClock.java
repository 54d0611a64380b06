package io.mailraft.replication.raft.group;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.function.LongSupplier;

/**
 * Clock of a group's leader: the time of the cluster, but never before the last timestamp in the
 * log.
 *
 * <p>The log is ahead if a majority of the clocks was set back. This clock then runs a tenth slower
 * than the monotonic clock, until the time of the cluster has caught up. If it stopped instead, a
 * delivery that was deferred for a second would wait for hours.
 */
public final class GroupClock implements InstantSource {
  /** Difference from which a log counts as ahead. The clocks of healthy nodes differ by less. */
  public static final Duration AHEAD_MIN = Duration.ofSeconds(5);

  /** Real duration of a millisecond while the log is ahead. */
  private static final long SLOW_MILLI_NANOS = 1_111_111;

  private final InstantSource cluster;
  private final LongSupplier appliedStampMillis;
  private final LongSupplier nanos;
  private long lastMillis;
  private long lastNanos;

  /**
   * @param cluster time of the cluster
   * @param appliedStampMillis highest timestamp that this replica has applied, Unix milliseconds
   */
  public GroupClock(InstantSource cluster, LongSupplier appliedStampMillis) {
    this(cluster, appliedStampMillis, System::nanoTime);
  }

  GroupClock(InstantSource cluster, LongSupplier appliedStampMillis, LongSupplier nanos) {
    this.cluster = cluster;
    this.appliedStampMillis = appliedStampMillis;
    this.nanos = nanos;
    this.lastNanos = nanos.getAsLong();
  }

  /** Returns Unix milliseconds. Readings never decrease. */
  @Override
  public synchronized long millis() {
    long elapsedMillis = (nanos.getAsLong() - lastNanos) / SLOW_MILLI_NANOS;
    // The remaining fraction of a millisecond counts at the next reading.
    lastNanos += elapsedMillis * SLOW_MILLI_NANOS;
    lastMillis =
        Math.max(
            Math.max(lastMillis + elapsedMillis, cluster.millis()), appliedStampMillis.getAsLong());
    return lastMillis;
  }

  @Override
  public Instant instant() {
    return Instant.ofEpochMilli(millis());
  }

  /** Returns whether this clock is ahead of the time of the cluster. */
  public boolean isAhead() {
    return millis() - cluster.millis() > AHEAD_MIN.toMillis();
  }

  /** Returns what this clock will show at a time of the cluster. A past time stays as it is. */
  public long readingAt(long clusterMillis) {
    long leftMillis = clusterMillis - cluster.millis();
    return leftMillis <= 0
        ? clusterMillis
        : Math.max(clusterMillis, millis() + (long) (leftMillis * 1e6 / SLOW_MILLI_NANOS));
  }
}
