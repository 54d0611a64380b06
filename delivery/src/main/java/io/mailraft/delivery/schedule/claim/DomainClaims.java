package io.mailraft.delivery.schedule.claim;

import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.delivery.route.Route;
import io.mailraft.runtime.flow.Sender;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Claims of one domain that a zone holds, and the rate at which they end. Except for the atomic
 * counters and the settings, all state is guarded by the zone's lock.
 */
public final class DomainClaims {
  private final String domain;
  private final Optional<Sender> sender;
  private final AtomicInteger held = new AtomicInteger();
  private final AtomicLong ended = new AtomicLong();

  /** Claims that wait at a site. */
  public int waiting;

  /** Route of the claims that arrived last. */
  public Optional<Route.ToSite> route = Optional.empty();

  /** Settings for this receiver. Read without the lock when outcomes are reported. */
  public volatile ReceiverSettings settings;

  /**
   * Zone in which deferred mail continues because of an automatic action. Read without the lock
   * when outcomes are reported.
   */
  public volatile Optional<String> nextZone = Optional.empty();

  /**
   * Name of the site in automatic actions; empty unless it has a rule for {@code unreachable}. Read
   * without the lock when outcomes are reported.
   */
  public volatile Optional<String> watchedSite = Optional.empty();

  /**
   * Name of the site in the statistics; empty without a route. Read without the lock when outcomes
   * are reported.
   */
  public volatile String receiver = "";

  /** The limit that was reported to {@link ClaimDemandListener}; empty if there is none. */
  public Optional<Integer> limit = Optional.empty();

  /**
   * Claims for which the domain was limited because its route lookup is slow; 0 if the domain is
   * not limited, or for another reason.
   */
  public int slowLookupClaims;

  /** Bytes that the domain has in the {@link LimitedDomainMemory}. */
  int reservedBytes;

  /** Whether the limit was reported as that of a rate of the whole cluster. */
  public boolean sharedRate;

  /** Time at which the domain was limited. */
  public long limitedNanos;

  /** Start of the time in which the limit could have been slightly lower; empty if it could not. */
  public Optional<Long> lowerNanos = Optional.empty();

  /** Time of the last review at which the zone held claims of the domain. */
  public long heldNanos;

  /** Number of times that the domain was limited again soon after its limit was removed. */
  public int relapses;

  /** Time at which the limit was last removed; empty if the domain was never limited. */
  public Optional<Long> freedNanos = Optional.empty();

  private double endedPerSecond;
  private long endedMeasured;
  private long measuredNanos;

  /**
   * @param sender the only sender of the claims, because of an automatic action for it; empty for
   *     all other senders
   * @param settings settings for receivers until the route of the domain is known
   */
  public DomainClaims(
      String domain, Optional<Sender> sender, ReceiverSettings settings, long nowNanos) {
    this.sender = sender;
    this.settings = settings;
    this.domain = domain;
    this.measuredNanos = nowNanos;
    this.heldNanos = nowNanos;
  }

  public String domain() {
    return domain;
  }

  public Optional<Sender> sender() {
    return sender;
  }

  /** Returns the sender as limits name it. */
  public String senderText() {
    return sender.map(Sender::text).orElse("");
  }

  /** Returns the number of claims without an outcome. */
  public int held() {
    return held.get();
  }

  public void onTaken() {
    held.incrementAndGet();
  }

  public void onEnded() {
    ended.incrementAndGet();
    held.decrementAndGet();
  }

  /** Returns the number of claims in a transaction or in a route lookup. */
  public int inProgress() {
    return Math.max(0, held.get() - waiting);
  }

  /** Returns the average number of claims that ended per second in the last seconds. */
  public double endedPerSecond(long nowNanos) {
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
