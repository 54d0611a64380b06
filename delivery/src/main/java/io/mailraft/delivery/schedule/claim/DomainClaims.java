package io.mailraft.delivery.schedule.claim;

import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.delivery.route.Route;
import io.mailraft.runtime.flow.Sender;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Claims of one domain that a zone holds, and the rate at which they end. Except for the atomic
 * counters and the destination, all state is guarded by the zone's lock.
 */
public final class DomainClaims {
  /**
   * Where the claims of a domain go. Read without the lock when outcomes are reported.
   *
   * @param route route of the claims that arrived last
   * @param settings settings for the receiver
   * @param nextZone zone in which deferred mail continues because of an automatic action
   * @param watchedSite name of the site in automatic actions; empty unless it has a rule for {@code
   *     unreachable}
   * @param receiver name of the site in the statistics; empty without a route
   */
  public record Destination(
      Optional<Route.ToSite> route,
      ReceiverSettings settings,
      Optional<String> nextZone,
      Optional<String> watchedSite,
      String receiver) {}

  private final String domain;
  private final Optional<Sender> sender;
  private final AtomicInteger held = new AtomicInteger();
  private final AtomicLong ended = new AtomicLong();
  private final DomainLimit limit;
  private volatile Destination destination;
  private int waiting;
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
    this.destination =
        new Destination(Optional.empty(), settings, Optional.empty(), Optional.empty(), "");
    this.domain = domain;
    this.measuredNanos = nowNanos;
    this.limit = new DomainLimit(nowNanos);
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

  public DomainLimit limit() {
    return limit;
  }

  public Destination destination() {
    return destination;
  }

  public void destination(Destination fresh) {
    destination = fresh;
  }

  /** Sets the settings for claims whose lookup has found no route. */
  public void onUnrouted(ReceiverSettings settings) {
    destination =
        new Destination(destination.route(), settings, Optional.empty(), Optional.empty(), "");
  }

  /** Returns the number of claims that wait at a site. */
  public int waiting() {
    return waiting;
  }

  void addWaiting(int change) {
    waiting += change;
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
