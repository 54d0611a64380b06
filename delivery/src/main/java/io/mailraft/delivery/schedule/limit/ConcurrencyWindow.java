package io.mailraft.delivery.schedule.limit;

import java.util.concurrent.TimeUnit;

/**
 * Maximum number of connections to a site from one source, adapted to the site's replies. Based on
 * the concurrency feedback of Postfix. Guarded by the zone's lock.
 *
 * <p>The window starts at one. Until the first failure each success adds two, up to twice the
 * number of connections in use, so that the window never limits a site that works. A failure
 * reduces the window to the number of working connections. After a pause it then grows by one for
 * as many successes as it has connections, because the failure may have been a connection limit of
 * the host.
 */
public final class ConcurrencyWindow {
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final int FAILURES_MIN = 3;

  private double size = 1;
  private boolean cautious;
  private long pausedUntilNanos;
  private int failuresInRow;

  /** Returns the maximum number of connections, at least 1. */
  public int size() {
    return (int) size;
  }

  /**
   * Called when a host has accepted a MAIL command or a message.
   *
   * @param connections connections in use
   */
  public void succeeded(int connections, long nowNanos) {
    failuresInRow = 0;
    if (size > 2 * connections) {
      return;
    }
    if (!cautious) {
      size += 2;
    } else if (nowNanos - pausedUntilNanos >= 0) {
      size += 1 / size;
    }
  }

  /**
   * Called when a connection failed, or when the site replied 4yz before it knew the recipient.
   *
   * @param others other open connections
   * @return whether the number of consecutive failures is high enough to treat the site as dead
   */
  public boolean failed(int others, long nowNanos) {
    cautious = true;
    pausedUntilNanos = nowNanos + PAUSE_NANOS;
    failuresInRow++;
    boolean dead = failuresInRow >= Math.max(FAILURES_MIN, size);
    size = Math.max(1, Math.min(size - 1, others));
    return dead;
  }

  /** Resets the window to one connection. */
  public void restart() {
    size = 1;
    failuresInRow = 0;
  }
}
