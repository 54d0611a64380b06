package io.mailraft.delivery.schedule;

import io.mailraft.config.ReceiverSettings;
import io.mailraft.delivery.route.Route;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Claims of one domain that a zone holds, and the rate at which they end. Except for the atomic
 * counters and the settings, all state is guarded by the zone's lock.
 */
final class DomainClaims {
  private final String domain;
  private final AtomicInteger held = new AtomicInteger();
  private final AtomicLong ended = new AtomicLong();

  /** Claims that wait at a site. */
  int waiting;

  /** Route of the claims that arrived last. */
  Optional<Route.ToSite> route = Optional.empty();

  /** Settings for this receiver. Read without the lock when outcomes are reported. */
  volatile ReceiverSettings settings;

  /**
   * Zone in which deferred mail continues because of an automatic action. Read without the lock
   * when outcomes are reported.
   */
  volatile Optional<String> nextZone = Optional.empty();

  /** The limit that was reported to {@link ClaimDemandListener}; empty if there is none. */
  Optional<Integer> limit = Optional.empty();

  /**
   * Claims for which the domain was limited because its route lookup is slow; 0 if the domain is
   * not limited, or for another reason.
   */
  int slowLookupClaims;

  /** Bytes that the domain has in the {@link LimitedDomainMemory}. */
  int reservedBytes;

  /** Time at which the domain was limited. */
  long limitedNanos;

  /** Start of the time in which the limit could have been slightly lower; empty if it could not. */
  Optional<Long> lowerNanos = Optional.empty();

  /** Time of the last review at which the zone held claims of the domain. */
  long heldNanos;

  /** Number of times that the domain was limited again soon after its limit was removed. */
  int relapses;

  /** Time at which the limit was last removed; empty if the domain was never limited. */
  Optional<Long> freedNanos = Optional.empty();

  private double endedPerSecond;
  private long endedMeasured;
  private long measuredNanos;

  /**
   * @param settings settings for receivers until the route of the domain is known
   */
  DomainClaims(String domain, ReceiverSettings settings, long nowNanos) {
    this.settings = settings;
    this.domain = domain;
    this.measuredNanos = nowNanos;
    this.heldNanos = nowNanos;
  }

  String domain() {
    return domain;
  }

  /** Returns the number of claims without an outcome. */
  int held() {
    return held.get();
  }

  void onTaken() {
    held.incrementAndGet();
  }

  void onEnded() {
    ended.incrementAndGet();
    held.decrementAndGet();
  }

  /** Returns the number of claims in a transaction or in a route lookup. */
  int inProgress() {
    return Math.max(0, held.get() - waiting);
  }

  /** Returns the average number of claims that ended per second in the last seconds. */
  double endedPerSecond(long nowNanos) {
    double seconds = (nowNanos - measuredNanos) / 1e9;
    if (seconds >= 0.5) {
      long count = ended.get();
      double current = (count - endedMeasured) / seconds;
      double weight = Math.min(1, seconds / 2);
      endedPerSecond += (current - endedPerSecond) * weight;
      endedMeasured = count;
      measuredNanos = nowNanos;
    }
    return endedPerSecond;
  }
}
