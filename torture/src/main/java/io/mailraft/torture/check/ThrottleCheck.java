package io.mailraft.torture.check;

import java.time.Duration;
import java.util.PriorityQueue;

/**
 * Check of a throttle at its receiver (I7). Thread-safe.
 *
 * <p>The receiver knows the start of a send only to within an interval: from its previous reply on
 * the connection to the arrival of RCPT. A send counts for a window only if the window contains
 * this whole interval. So sends that a fault has delayed, and that arrive together, are no finding.
 */
public final class ThrottleCheck {
  private static final Duration WINDOW_MAX = Duration.ofMinutes(5);

  private static final int USED_PERCENT_MIN = 80;

  private final int perSecond;
  private final int burst;
  private final Violations violations;

  /** Beginnings of the intervals of recent sends. */
  private final PriorityQueue<Long> beginnings = new PriorityQueue<>();

  private long latestNanos = Long.MIN_VALUE;

  public ThrottleCheck(int perSecond, int burst, Violations violations) {
    this.perSecond = perSecond;
    this.burst = burst;
    this.violations = violations;
  }

  /** Records a send that has started between two values of {@link System#nanoTime}. */
  public synchronized void onSend(long afterNanos, long beforeNanos) {
    latestNanos = Math.max(latestNanos, beforeNanos);
    beginnings.add(afterNanos);
    while (!beginnings.isEmpty() && latestNanos - beginnings.element() > WINDOW_MAX.toNanos()) {
      beginnings.remove();
    }
    int sends = beginnings.size();
    for (long beginning : beginnings.stream().sorted().toList()) {
      double seconds = (latestNanos - beginning) / 1e9;
      if (sends > perSecond * seconds + burst) {
        violations.add(
            Check.THROTTLED,
            "%d sends in %.2f s; the limit is %d a second with a burst of %d"
                .formatted(sends, seconds, perSecond, burst));
        return;
      }
      sends--;
    }
  }

  /**
   * Checks the rate in a time of at most five minutes, in which mail has always waited (I14).
   *
   * @return the used share of the rate, in percent
   */
  public synchronized long checkRate(long fromNanos, long nowNanos) {
    long sends = beginnings.stream().filter(beginning -> beginning - fromNanos >= 0).count();
    long percent = Math.round(100 * sends / (perSecond * (nowNanos - fromNanos) / 1e9));
    if (percent < USED_PERCENT_MIN) {
      violations.add(
          Check.RATE, "only %d %% of %d sends a second were used".formatted(percent, perSecond));
    }
    return percent;
  }
}
