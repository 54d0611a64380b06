package io.mailraft.delivery.schedule;

import io.mailraft.delivery.route.Source;
import io.mailraft.delivery.route.SourcePool;
import io.mailraft.runtime.flow.Priority;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Distribution of the messages for a receiver over the sources of this node, by their weights.
 * Guarded by the zone's lock.
 *
 * <p>Of the idle connections, that of the source that is furthest behind its share takes the next
 * message. If a source is several messages behind and has no free connection, another source leaves
 * the mail to it. The scheduler then opens a connection, and closes the idle one if a limit is
 * reached. A source gets at most one connection above its share in this way, and none if it is
 * slow.
 */
final class SourceBalancer {
  /**
   * Messages by which a source must be behind another one before it gets a connection of its own.
   */
  private static final int NEW_CONNECTION_LAG = 6;

  /** Longest time for which mail waits for a source although another one could take it. */
  static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Time for which no mail waits for a source that was too late. */
  private static final long PASSED_OVER_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** A source is slow if its transactions take this many times as long, plus the margin. */
  private static final int SLOW_FACTOR = 3;

  private static final long SLOW_MARGIN_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /**
   * Position of a source at a site.
   *
   * @param share its part of the weights, 0 to 1
   * @param owed messages by which it is behind
   */
  private record Position(SiteSource siteSource, double share, double owed) {
    /** Returns whether the source has at most its share of the connections. */
    boolean lacksConnections() {
      return siteSource.connections() <= share * siteSource.site().connections();
    }
  }

  private final SiteRegistry sites;
  private final SourcePool pool;

  SourceBalancer(SiteRegistry sites, SourcePool pool) {
    this.sites = sites;
    this.pool = pool;
  }

  private static String receiver(Site site) {
    return site.receiver.isEmpty() ? site.name() : site.receiver;
  }

  private Map<Source, Double> weights(Site site, long nowNanos) {
    return pool.weights(
        source -> sites.affinity().eligible(sites.siteSource(site, source), nowNanos));
  }

  /** Returns the sources that share the mail now, the one that is furthest behind first. */
  private List<Position> positions(Site site, long nowNanos) {
    if (pool.sources().size() <= 1) {
      return List.of();
    }
    Map<Source, Double> weights = weights(site, nowNanos);
    if (weights.isEmpty()) {
      return List.of();
    }
    double total = weights.values().stream().mapToDouble(Double::doubleValue).sum();
    return pool.shares().owed(receiver(site), weights).entrySet().stream()
        .map(each ->
            new Position(
                sites.siteSource(site, each.getKey()),
                weights.getOrDefault(each.getKey(), 0.0) / total,
                each.getValue()))
        .sorted(Comparator.comparingDouble(Position::owed).reversed())
        .toList();
  }

  /** Counts a transaction that begins. */
  void onSent(SiteSource from, long nowNanos) {
    if (pool.sources().size() > 1) {
      Site site = from.site();
      pool.shares().count(receiver(site), from.source(), weights(site, nowNanos), 0);
      for (SiteSource each : site.siteSources().values()) {
        if (each == from || !isPassedOver(each, nowNanos)) {
          each.awaitedUntilNanos = Optional.empty();
        }
      }
    }
  }

  /** Returns the sources of a site in the order in which their idle connections get mail. */
  Iterable<SiteSource> inTurn(Site site, long nowNanos) {
    if (site.siteSources().size() <= 1 || site.busy() == site.connections() || !site.hasWaiting()) {
      return site.siteSources().values();
    }
    Set<SiteSource> all = new LinkedHashSet<>();
    positions(site, nowNanos).forEach(position -> all.add(position.siteSource()));
    all.addAll(site.siteSources().values());
    return all;
  }

  /**
   * Returns the source of the next connection for mail that may use any source.
   *
   * @param mayOpen whether a source can have another connection; is asked for each source
   */
  Optional<SiteSource> forConnection(Site site, Predicate<SiteSource> mayOpen, long nowNanos) {
    List<SiteSource> fit =
        pool.sources().stream()
            .map(source -> sites.siteSource(site, source))
            .filter(mayOpen)
            .toList();
    List<Position> positions = fit.isEmpty() ? List.of() : positions(site, nowNanos);
    if (positions.stream().noneMatch(position -> fit.contains(position.siteSource()))) {
      return fit.stream().findFirst();
    }
    return positions.stream()
        .filter(one -> fit.contains(one.siteSource()) && one.siteSource().idle().isEmpty())
        // Otherwise it would take the place under the limit that the other source waits for.
        .filter(one ->
            positions.stream()
                .takeWhile(other -> !other.equals(one))
                .noneMatch(other -> waitsUnderSameLimit(other.siteSource(), one.siteSource())))
        .min(
            Comparator.<Position, Boolean>comparing(one -> isSlow(one.siteSource(), nowNanos))
                .thenComparing(one -> !one.lacksConnections()))
        .map(Position::siteSource);
  }

  /**
   * Returns the connection attempts that hang although another source has lately reached the site.
   * They say nothing about the site, so they must not prevent connections from other sources.
   */
  static int hangingAttempts(Site site, long nowNanos) {
    if (site.opening == 0 || site.siteSources().size() <= 1) {
      return 0;
    }
    int hanging = 0;
    boolean otherWorks = false;
    for (SiteSource each : site.siteSources().values()) {
      if (each.connected == 0 && each.opening > 0) {
        hanging += nowNanos - each.firstOpeningNanos >= PATIENCE_NANOS ? each.opening : 0;
      } else {
        otherWorks |= each.health().isTested(nowNanos);
      }
    }
    return otherWorks ? hanging : 0;
  }

  private static boolean waitsUnderSameLimit(SiteSource waiting, SiteSource other) {
    return waiting.full.isPresent()
        && Stream.concat(
                other.siteLimits.caps().stream(),
                other.charges().stream().flatMap(charge -> charge.caps().stream()))
            .anyMatch(cap -> cap.counter().equals(waiting.full.get()));
  }

  /**
   * Returns whether a free connection leaves the waiting mail to another source.
   *
   * @param review receives the time at which the mail stops to wait for that source
   */
  boolean leavesMail(PooledConnection pooled, long nowNanos, LongConsumer review) {
    SiteSource own = pooled.siteSource();
    Site site = own.site();
    if (site.shared().isEmpty() || !own.pinned().isEmpty() || own.blocked()) {
      return false;
    }
    List<Position> positions = positions(site, nowNanos);
    Optional<Position> ownPosition =
        positions.stream().filter(one -> one.siteSource() == own).findFirst();
    if (ownPosition.isEmpty()) {
      return false;
    }
    for (Position position : positions.subList(0, positions.indexOf(ownPosition.get()))) {
      SiteSource other = position.siteSource();
      if (!other.blocked()
          && (!other.idle().isEmpty() || site.shared().messages() <= other.activated)) {
        return true;
      }
      if (position.owed() - ownPosition.get().owed() > NEW_CONNECTION_LAG
          && !isPassedOver(other, nowNanos)
          && isWorthWaiting(position, pooled, nowNanos)) {
        await(other, nowNanos, review);
        return true;
      }
    }
    return false;
  }

  /** Returns whether a source can soon take mail, without a loss of throughput. */
  private boolean isWorthWaiting(Position position, PooledConnection free, long nowNanos) {
    SiteSource other = position.siteSource();
    Site site = other.site();
    boolean mayOpen =
        position.lacksConnections()
            && other.hasRoomForConnection(nowNanos)
            && (other.full.isEmpty() || waitsUnderSameLimit(other, free.siteSource()));
    // A warm-up gets its permits in small parts, so the last messages of a burst wait for them.
    if (other.siteLimits.warmUp().isPresent()
        && site.shared().messages() * (1 - position.share()) <= position.owed()
        && site.highestPriority() != Priority.HIGH) {
      return mayOpen || other.connections() > 0;
    }
    if (site.shared().messages() == 1) {
      return mayOpen || other.opening > 0 || !other.idle().isEmpty();
    }
    // One free connection makes room for the new one.
    int othersFree =
        site.connections()
            - site.busy()
            + site.leaving
            - (free.siteSource().idle().contains(free) ? 1 : 0);
    return mayOpen && othersFree == 0 && !other.blocked() && !isSlow(other, nowNanos);
  }

  private static void await(SiteSource other, long nowNanos, LongConsumer review) {
    long until =
        other.awaitedUntilNanos.filter(end -> nowNanos - end < 0).orElse(nowNanos + PATIENCE_NANOS);
    other.awaitedUntilNanos = Optional.of(until);
    review.accept(until);
    other
        .permitEntry
        .filter(entry -> entry.blocked() && !entry.waits())
        .ifPresent(other.site()::awaitPermits);
  }

  private static boolean isPassedOver(SiteSource siteSource, long nowNanos) {
    return siteSource
        .awaitedUntilNanos
        .filter(end -> nowNanos - end >= 0 && nowNanos - end < PASSED_OVER_NANOS)
        .isPresent();
  }

  /** Returns whether a source would keep connections from faster sources while mail waits. */
  private static boolean isSlow(SiteSource siteSource, long nowNanos) {
    long nanos = siteSource.transactionTime().nanos(nowNanos);
    return nanos > SLOW_MARGIN_NANOS
        && siteSource.site().messages() > 1
        && siteSource.site().siteSources().values().stream()
            .filter(other -> other.transactionTime().isMeasured(nowNanos))
            .anyMatch(other ->
                nanos > SLOW_FACTOR * other.transactionTime().nanos(nowNanos) + SLOW_MARGIN_NANOS);
  }
}
