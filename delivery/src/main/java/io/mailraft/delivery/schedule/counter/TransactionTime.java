package io.mailraft.delivery.schedule.counter;

import java.util.concurrent.TimeUnit;

/** Recent duration of the transactions of one source at one site. Guarded by the zone's lock. */
public final class TransactionTime {
  /** A measurement lasts for this time, plus a multiple of itself. */
  private static final long VALID_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final int VALID_FACTOR = 10;

  /** Inverse weight of a new measurement. */
  private static final int SMOOTHING = 4;

  private long averageNanos;
  private long measuredNanos;
  private int running;
  private long progressNanos;

  public void onBegin(long nowNanos) {
    if (running++ == 0) {
      progressNanos = nowNanos;
    }
  }

  public void onEnd(long beganNanos, long nowNanos) {
    long nanos = Math.max(1, nowNanos - beganNanos);
    averageNanos = isMeasured(nowNanos) ? averageNanos + (nanos - averageNanos) / SMOOTHING : nanos;
    measuredNanos = nowNanos;
    progressNanos = nowNanos;
    running--;
  }

  public boolean isMeasured(long nowNanos) {
    return averageNanos > 0 && nowNanos - measuredNanos < VALID_NANOS + VALID_FACTOR * averageNanos;
  }

  /** Returns the average, or the time in which no transaction has ended; 0 if both are unknown. */
  public long nanos(long nowNanos) {
    return Math.max(
        isMeasured(nowNanos) ? averageNanos : 0, running > 0 ? nowNanos - progressNanos : 0);
  }
}
