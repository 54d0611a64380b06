package io.mailraft.delivery.schedule.counter;

import java.time.Duration;

/** Mail to a site in the last seconds. Guarded by the zone's lock. */
public final class TrafficMeter {
  private static final int PARTS = 6;
  private static final long PART_NANOS = Duration.ofSeconds(3).toNanos();
  private static final double MINUTE_NANOS = Duration.ofMinutes(1).toNanos();

  /** Shorter times say little about a rate per minute. */
  private static final long MEASURED_MIN_NANOS = Duration.ofSeconds(1).toNanos();

  private final int[] sent = new int[PARTS];
  private final int[] refused = new int[PARTS];
  private final long startNanos;
  private long part;

  public TrafficMeter(long nowNanos) {
    this.startNanos = nowNanos;
  }

  /** Counts recipients of a transaction that begins. */
  public void onSent(int recipients, long nowNanos) {
    sent[index(nowNanos)] += recipients;
  }

  /** Counts recipients that the site refused. */
  public void onRefused(int recipients, long nowNanos) {
    refused[index(nowNanos)] += recipients;
  }

  private int index(long nowNanos) {
    long current = Math.max(part, (nowNanos - startNanos) / PART_NANOS);
    for (long next = Math.max(part + 1, current - PARTS + 1); next <= current; next++) {
      sent[(int) (next % PARTS)] = 0;
      refused[(int) (next % PARTS)] = 0;
    }
    part = current;
    return (int) (current % PARTS);
  }

  /** Returns the sends per minute. They include refused ones that began before the meter. */
  public int sentPerMinute(long nowNanos) {
    return perMinute(Math.max(sum(sent, nowNanos), sum(refused, nowNanos)), nowNanos);
  }

  /** Returns the sends per minute that the site did not refuse. */
  public int acceptedPerMinute(long nowNanos) {
    return perMinute(Math.max(0, sum(sent, nowNanos) - sum(refused, nowNanos)), nowNanos);
  }

  private long sum(int[] parts, long nowNanos) {
    var _ = index(nowNanos);
    long sum = 0;
    for (int one : parts) {
      sum += one;
    }
    return sum;
  }

  private int perMinute(long count, long nowNanos) {
    // The current part has just begun, so the parts cover its part and the ones before.
    long coveredNanos = Math.min(nowNanos - startNanos, (PARTS - 1) * PART_NANOS);
    double minutes = Math.max(MEASURED_MIN_NANOS, coveredNanos) / MINUTE_NANOS;
    return (int) Math.min(Integer.MAX_VALUE, Math.round(count / minutes));
  }
}
