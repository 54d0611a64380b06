package io.mailraft.queue.shard.row;

/**
 * Recent attempts of a lane with queued deliveries, for estimates of waiting times.
 *
 * @param sinceMillis log time from which the attempts are counted
 */
public record Pace(long sinceMillis, long attempts) {
  /** Time after which the older half of the attempts is forgotten. */
  private static final long MEASURED_MAX_MILLIS = 120_000;

  /** Fewer attempts are not halved, because the rounding would change a low rate. */
  private static final long HALVED_MIN = 20;

  /** The first attempts use the burst of a throttle, and say nothing about its rate. */
  private static final long BURST_MILLIS = 3_000;

  private static final long MEASURED_MIN_MILLIS = 2_000;

  /** Returns the pace of a lane whose deliveries begin to wait. */
  public static Pace start(long nowMillis) {
    return new Pace(nowMillis + BURST_MILLIS, 0);
  }

  /** Returns the pace after further attempts. */
  public Pace plus(long more, long nowMillis) {
    if (nowMillis < sinceMillis) {
      return this;
    }
    long total = attempts + more;
    long measured = nowMillis - sinceMillis;
    return measured > MEASURED_MAX_MILLIS && total >= HALVED_MIN
        ? new Pace(nowMillis - measured / 2, total / 2)
        : new Pace(sinceMillis, total);
  }

  /** Returns the attempts per second; 0 in the first seconds. */
  public double perSecond(long nowMillis) {
    long measured = nowMillis - sinceMillis;
    return measured < MEASURED_MIN_MILLIS ? 0 : attempts * 1000.0 / measured;
  }
}
