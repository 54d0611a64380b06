package io.mailraft.queue.grants;

import io.mailraft.api.link.QuotaRequest;
import io.mailraft.api.log.QuotaGrant;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * A node's share of one quota counter in the current window, and how much of the share is used.
 * Guarded by the lock of its {@link NodeQuotas}. Times named {@code now}, and all fields ending in
 * {@code At}, are readings of the node's monotonic clock.
 */
final class QuotaShare {
  /** Timeout after which an unanswered request is repeated. */
  static final long ANSWER_TIMEOUT_NANOS = Duration.ofSeconds(1).toNanos();

  private static final long AHEAD_NANOS = Duration.ofMillis(500).toNanos();
  private static final long IDLE_NANOS = Duration.ofSeconds(2).toNanos();
  private static final long RATE_WINDOW_NANOS = Duration.ofSeconds(1).toNanos();
  private static final long REFUSED_NANOS = Duration.ofMillis(500).toNanos();
  private static final long AHEAD_MIN = 8;

  final QuotaCounter counter;

  /** Waiting messages, each with the number of the last request that was sent before its wait. */
  final Map<NodeQuotas.Waiter, Long> waiters = new LinkedHashMap<>(2);

  private long windowMillis;
  private long part;
  private long used;
  private long limit;

  /** Time from which the share must no longer be used: the earliest possible end of the window. */
  private long validUntil;

  /** Latest possible end of the window. */
  private long overAt;

  private long request;
  private boolean unanswered;
  private boolean returnedUnused;
  private long requestedAt;
  private boolean recalled;
  private long lastUseAt;
  private boolean refused;

  /** Size of the smallest message that waited for the last request. */
  private long requestedLeast;

  private long refusedUnits;
  private long refusedAt;
  private long rateFrom;
  private long rateNow;
  private long rateBefore;

  QuotaShare(QuotaCounter counter, long now) {
    this.counter = counter;
    this.validUntil = now;
    this.overAt = now;
    this.lastUseAt = now;
    this.rateFrom = now;
  }

  /** Returns the number of units that messages can use now. */
  long free(long now) {
    return validUntil - now > 0 ? part - used : 0;
  }

  /** Uses free units. */
  void use(long units, long now) {
    used += units;
    lastUseAt = now;
    roll(now);
    rateNow += units;
  }

  /** Returns used units, unless their window has ended. */
  void release(long units, long ofWindowMillis) {
    if (ofWindowMillis == windowMillis) {
      used -= units;
    }
  }

  long windowMillis() {
    return windowMillis;
  }

  /** Returns whether the control leader recently rejected a request for that many units. */
  boolean refuses(long units, long now) {
    return refused && units >= refusedUnits && now - refusedAt < REFUSED_NANOS && overAt - now > 0;
  }

  /** Returns the number of the last request. */
  long request() {
    return request;
  }

  OverQuotaException refusal(long now) {
    long seconds = Math.ceilDiv(Math.max(1, overAt - now), TimeUnit.SECONDS.toNanos(1));
    return new OverQuotaException(counter, limit, Optional.of(Duration.ofSeconds(seconds)));
  }

  void markRecalled() {
    recalled = true;
  }

  private void roll(long now) {
    if (now - rateFrom >= RATE_WINDOW_NANOS) {
      rateBefore = now - rateFrom >= 2 * RATE_WINDOW_NANOS ? 0 : rateNow;
      rateNow = 0;
      rateFrom = now;
    }
  }

  private long rate(long now) {
    roll(now);
    return Math.max(rateNow, rateBefore);
  }

  /** Returns whether a request to the control leader is due. */
  boolean due(long now) {
    if (unanswered && now - requestedAt < ANSWER_TIMEOUT_NANOS) {
      return recalled && !returnedUnused;
    }
    if (recalled || unanswered || !waiters.isEmpty()) {
      return true;
    }
    long free = free(now);
    if (free > 0 && now - lastUseAt >= IDLE_NANOS) {
      return true;
    }
    return now - requestedAt >= AHEAD_NANOS && free > 0 && free < rate(now) / 2;
  }

  /**
   * Returns the due request. Unless it asks for units ahead of time, the node first lowers its
   * share to the used units, and the request returns the rest.
   *
   * @param number next request number of the node
   */
  QuotaRequest nextRequest(long number, long now) {
    long waiting = 0;
    long least = Long.MAX_VALUE;
    for (NodeQuotas.Waiter waiter : waiters.keySet()) {
      long units = waiter.units(counter);
      waiting += units;
      least = Math.min(least, units);
    }
    long rate = rate(now) * 5 / 4;
    boolean idle = now - lastUseAt >= IDLE_NANOS;
    boolean ahead = waiters.isEmpty() && !recalled && !idle;
    boolean wants = !waiters.isEmpty() || ahead;
    returnedUnused = !ahead;
    if (returnedUnused) {
      part = used;
    }
    request = number;
    requestedLeast = waiters.isEmpty() ? 1 : least;
    unanswered = wants;
    requestedAt = now;
    recalled = false;
    return QuotaRequest.newBuilder()
        .setCounter(counter.name())
        .setRequestNumber(number)
        .setWindowMillis(windowMillis)
        .setUsed(used)
        .setKeep(part)
        .setLeast(waiters.isEmpty() ? (wants ? 1 : 0) : least)
        .setWaiting(waiting)
        .setWanted(wants ? waiting + Math.max(rate, AHEAD_MIN) : 0)
        .build();
  }

  /**
   * Processes a grant.
   *
   * @param decidedMillis time of the decision on the clock of the control group. The decision was
   *     made between the request and now
   * @return whether the grant answers the last request
   */
  boolean onGrant(QuotaGrant grant, long decidedMillis, long now) {
    if (!unanswered || grant.getRequestNumber() != request) {
      return false;
    }
    unanswered = false;
    if (grant.getWindowMillis() != windowMillis) {
      windowMillis = grant.getWindowMillis();
      used = 0;
    }
    part = grant.getPart();
    limit = grant.getLimit();
    long leftNanos =
        TimeUnit.MILLISECONDS.toNanos(windowMillis + counter.lengthMillis() - decidedMillis);
    validUntil = requestedAt + leftNanos;
    overAt = now + leftNanos;
    refused = grant.getLast();
    refusedAt = now;
    // The leader keeps units that are too few for the smallest waiting message.
    refusedUnits = Math.max(free(now) + 1, requestedLeast);
    return true;
  }

  /** Ends the share if its window is over by the clock of the control group. */
  void passed(long millis, long now) {
    if (validUntil - now > 0 && windowMillis + counter.lengthMillis() <= millis) {
      validUntil = now;
      overAt = now;
    }
  }

  /** Returns whether this object can be removed. */
  boolean idle(long now) {
    return waiters.isEmpty() && !unanswered && now - overAt > IDLE_NANOS;
  }

  /** Returns whether a request may be due soon. */
  boolean active(long now) {
    return unanswered || recalled || !waiters.isEmpty() || free(now) > 0;
  }
}
