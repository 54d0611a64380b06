package io.mailraft.delivery.schedule;

import com.google.common.collect.Iterables;
import io.mailraft.config.zone.ZonePool;
import io.mailraft.delivery.route.Source;
import io.mailraft.delivery.route.SourceRotation;
import io.mailraft.delivery.schedule.counter.ConnectionCounts;
import io.mailraft.delivery.schedule.counter.ConnectionState;
import io.mailraft.delivery.schedule.limit.SendPermitQueue;
import io.mailraft.runtime.flow.Priority;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Choice of the source for the next message and the next connection of a site, by the weights of
 * the sources. Guarded by the zone's lock.
 *
 * <p>Of the idle connections, that of the source that is furthest behind its share takes the next
 * message. If a source is several messages behind and has no free connection, another source leaves
 * the mail to it. The scheduler then opens a connection, and closes the idle one if a limit is
 * reached. A source gets at most one connection above its share in this way, and none if it is
 * slow. Only the sources with state at the site compete, and the next two of the rotation.
 */
final class SourceBalancer {
  /**
   * Messages by which a source must be behind another one before it gets a connection of its own.
   */
  private static final int NEW_CONNECTION_LAG = 6;

  /** Sources without a connection that compete for the next one. */
  private static final int CANDIDATES = 2;

  /** A source is slow if its transactions take this many times as long, plus the margin. */
  private static final int SLOW_FACTOR = 3;

  private static final long SLOW_MARGIN_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /**
   * Position of a source at a site.
   *
   * @param share its part of the weights, 0 to 1
   * @param owed messages by which it is behind
   */
  private record Position(SiteSource siteSource, double share, int owed) {
    /** Returns whether the source has at most its share of the connections. */
    boolean lacksConnections() {
      return siteSource.counts().all() <= share * siteSource.site().counts().all();
    }
  }

  private final ZoneEvents events;
  private final ZonePlan plan;
  private final SiteSources sources;

  SourceBalancer(ZoneEvents events, ZonePlan plan, SiteSources sources) {
    this.events = events;
    this.plan = plan;
    this.sources = sources;
  }

  /** Returns the rotations whose sources may be usable at a site. */
  private List<SourceRotation> rotations(Site site) {
    return plan.pool().sources().size() <= 1 || !sources.anyEligible(site)
        ? List.of()
        : plan.pool().rotations().stream()
            .filter(one ->
                one.family().filter(source -> site.lacksFamilyOf(source, events.now())).isEmpty())
            .toList();
  }

  private static boolean hasNoConnection(Site site, Source source) {
    return site.source(source).filter(known -> known.counts().all() > 0).isEmpty();
  }

  /** Returns the sources that share the mail now, the one that is furthest behind first. */
  private List<Position> positions(Site site) {
    for (SourceRotation rotation : rotations(site)) {
      SourceRotation.Credits credits = rotation.at(site.destination().receiver());
      var _ =
          credits.next(
              CANDIDATES, one -> hasNoConnection(site, one), one -> sources.eligible(site, one));
      List<SiteSource> sharing =
          site.sources().stream()
              .filter(one -> rotation.weight(one.source()) > 0 && sources.eligible(one))
              .toList();
      double total = sharing.stream().mapToDouble(one -> rotation.weight(one.source())).sum();
      if (total > 0) {
        return sharing.stream()
            .map(one ->
                new Position(
                    one, rotation.weight(one.source()) / total, credits.owed(one.source())))
            .sorted(Comparator.comparingInt(Position::owed).reversed())
            .toList();
      }
    }
    return List.of();
  }

  /** Counts a transaction that begins. */
  void onSent(SiteSource from) {
    Site site = from.site();
    if (plan.config().pool().hash() == ZonePool.PoolHash.NONE) {
      for (SourceRotation rotation : rotations(site)) {
        if (rotation.weight(from.source()) > 0) {
          rotation
              .at(site.destination().receiver())
              .count(from.source(), one -> sources.eligible(site, one));
        }
      }
    }
    for (SiteSource each : site.sources()) {
      if (each == from || !each.isPassedOver(events.now())) {
        each.endAwait();
      }
    }
  }

  /** Returns the sources of a site in the order in which their idle connections get mail. */
  Iterable<SiteSource> inTurn(Site site) {
    if (site.sources().size() <= 1 || site.counts().of(ConnectionState.IDLE) <= 1) {
      return site.sources();
    }
    Set<SiteSource> all = new LinkedHashSet<>();
    positions(site).forEach(position -> all.add(position.siteSource()));
    all.addAll(site.sources());
    return all;
  }

  /**
   * Returns the source of the site's next connection; empty if another connection would not help.
   * There must be more waiting messages than connections that are about to take one. A site starts
   * with one connection. Further ones are opened only for as many as have shown that the site
   * works, so a site that hangs never uses many. If the site has reached its maximum, an idle
   * connection from another source must close first.
   *
   * @param spare whether the zone has free connections for sends whose permits are not available
   *     yet
   */
  Optional<SiteSource> choose(Site site, int connectionsMax, boolean spare) {
    return choose(site, connectionsMax, siteSource -> mayOpen(siteSource, spare));
  }

  /** Returns whether another connection would help and permits for it may be available. */
  boolean wantsMore(Site site, int connectionsMax) {
    return choose(site, connectionsMax, one -> fits(one) && !one.blocked()).isPresent();
  }

  private Optional<SiteSource> choose(
      Site site, int connectionsMax, Predicate<SiteSource> mayOpen) {
    // Only a source that has worked can show whether the others hang, or the site.
    return choose(site, connectionsMax, 0, mayOpen)
        .or(() ->
            Optional.of(hangingAttempts(site))
                .filter(hanging -> hanging > 0)
                .flatMap(hanging ->
                    choose(site, connectionsMax, hanging, one -> works(one) && mayOpen.test(one))));
  }

  private Optional<SiteSource> choose(
      Site site, int connectionsMax, int hanging, Predicate<SiteSource> mayOpen) {
    ConnectionCounts counts = site.counts();
    if (site.messages() <= counts.taking() - hanging
        || counts.busy() >= connectionsMax
        || counts.unproven() - hanging >= Math.max(1, counts.proven())
        || site.held(events.now()).isPresent()) {
      return Optional.empty();
    }
    for (SiteSource each : site.sources()) {
      if (each.pinned().messages() > each.counts().taking() && mayOpen.test(each)) {
        return Optional.of(each);
      }
    }
    return site.shared().messages() <= counts.taking() - hanging
        ? Optional.empty()
        : forSharedMail(site, mayOpen);
  }

  /** Returns whether a source can have one more connection, apart from send permits. */
  private boolean fits(SiteSource siteSource) {
    return siteSource.usable(events.now())
        && siteSource.hasRoomForConnection(events.now())
        && siteSource.reachedLimit().isEmpty();
  }

  /**
   * Returns whether a connection may be opened. If permits are missing, the site waits in the
   * permit queue. The very first connection is opened while permits are requested.
   */
  private boolean mayOpen(SiteSource siteSource, boolean spare) {
    if (!fits(siteSource)) {
      return false;
    }
    Optional<SendPermitQueue.Entry> missing =
        siteSource.permitEntry().filter(entry -> !entry.ready());
    if (missing.isEmpty()) {
      return true;
    }
    if (!missing.get().waits()) {
      siteSource.site().awaitPermits(missing.get());
    }
    // A source in warm-up gets a connection although others exist. Otherwise all mail would use
    // those.
    boolean alone = siteSource.site().counts().all() == 0;
    boolean first = !siteSource.wasOpened() && (alone || siteSource.source().warmsUp());
    return spare && (first || (alone && siteSource.keepsConnectionReady(events.now())));
  }

  /**
   * Returns the source of the next connection for mail that may use any source.
   *
   * @param mayOpen whether a source can have another connection; is asked for each source
   */
  private Optional<SiteSource> forSharedMail(Site site, Predicate<SiteSource> mayOpen) {
    List<Position> positions = positions(site);
    SequencedSet<SiteSource> fit =
        site.sources().stream()
            .filter(mayOpen)
            .collect(Collectors.toCollection(LinkedHashSet::new));
    if (positions.stream().noneMatch(position -> fit.contains(position.siteSource()))) {
      return fit.isEmpty()
          ? further(site).filter(mayOpen).findFirst()
          : Optional.of(fit.getFirst());
    }
    List<Position> allowed = new ArrayList<>();
    Set<String> awaited = new HashSet<>();
    for (Position position : positions) {
      SiteSource one = position.siteSource();
      // Otherwise it would take the place under the limit that a source before it waits for.
      if (fit.contains(one) && one.idle().isEmpty() && !countsUnder(one, awaited)) {
        allowed.add(position);
      }
      one.reachedLimit().ifPresent(limit -> awaited.add(limit.counter()));
    }
    Predicate<SiteSource> isSlow = slowSources(site);
    return allowed.stream()
        .min(
            Comparator.<Position, Boolean>comparing(one -> isSlow.test(one.siteSource()))
                .thenComparing(one -> !one.lacksConnections()))
        .map(Position::siteSource);
  }

  /**
   * Returns sources that may have room although those of the site have none: IPv4 sources in a zone
   * that prefers IPv6, and any others if each source has its own limits.
   */
  private Stream<SiteSource> further(Site site) {
    boolean isBySource = sources.mayNeedMore(site);
    Predicate<Source> wanted =
        one -> isBySource ? site.source(one).isEmpty() : hasNoConnection(site, one);
    return rotations(site).stream()
        .skip(isBySource ? 0 : 1)
        .flatMap(rotation ->
            rotation
                .at(site.destination().receiver())
                .next(CANDIDATES, wanted, one -> sources.eligible(site, one))
                .stream())
        .map(source -> sources.of(site, source));
  }

  /**
   * Returns the connection attempts that hang although another source has lately reached the site.
   * They say nothing about the site, so they must not prevent connections from other sources.
   */
  private int hangingAttempts(Site site) {
    if (site.counts().opening() == 0 || site.sources().size() <= 1) {
      return 0;
    }
    OptionalLong usual =
        site.sources().stream()
            .filter(this::works)
            .mapToLong(one -> one.health().greetingNanos())
            .max();
    return usual.isEmpty()
        ? 0
        : site.sources().stream()
            .filter(one ->
                one.openingNanos(events.now()) >= SiteSource.PATIENCE_NANOS + 2 * usual.getAsLong())
            .mapToInt(one -> one.counts().opening())
            .sum();
  }

  /**
   * Returns whether a source has lately reached its site, and does not wait for a first connection.
   */
  private boolean works(SiteSource one) {
    return one.health().isTested(events.now())
        && (one.counts().connected() > 0 || one.counts().opening() == 0);
  }

  private static boolean countsUnder(SiteSource siteSource, Set<String> limits) {
    return !limits.isEmpty()
        && Stream.concat(siteSource.limits().caps().stream(), siteSource.chargedCaps())
            .anyMatch(cap -> limits.contains(cap.counter()));
  }

  /**
   * Returns whether a free connection leaves the waiting mail to another source.
   *
   * @param review receives the time at which the mail stops to wait for that source
   */
  boolean leavesMail(PooledConnection pooled, LongConsumer review) {
    SiteSource own = pooled.siteSource();
    Site site = own.site();
    if (site.shared().isEmpty() || !own.pinned().isEmpty() || own.blocked()) {
      return false;
    }
    List<Position> positions = positions(site);
    int rank = Iterables.indexOf(positions, one -> one.siteSource() == own);
    for (Position position : positions.subList(0, Math.max(0, rank))) {
      SiteSource other = position.siteSource();
      if (!other.blocked()
          && (!other.idle().isEmpty()
              || site.shared().messages() <= other.counts().of(ConnectionState.WAKING))) {
        return true;
      }
      if (position.owed() - positions.get(rank).owed() > NEW_CONNECTION_LAG
          && !other.isPassedOver(events.now())
          && isWorthWaiting(position, pooled)) {
        review.accept(other.await(events.now()));
        other
            .permitEntry()
            .filter(entry -> entry.blocked() && !entry.waits())
            .ifPresent(site::awaitPermits);
        return true;
      }
    }
    return false;
  }

  /** Returns whether a source can soon take mail, without a loss of throughput. */
  private boolean isWorthWaiting(Position position, PooledConnection free) {
    SiteSource other = position.siteSource();
    Site site = other.site();
    boolean mayOpen =
        position.lacksConnections()
            && other.hasRoomForConnection(events.now())
            && other
                .reachedLimit()
                .filter(limit -> !countsUnder(free.siteSource(), Set.of(limit.counter())))
                .isEmpty();
    // A warm-up gets its permits in small parts, so the last messages of a burst wait for them.
    if (other.source().warmsUp()
        && site.shared().messages() * (1 - position.share()) <= position.owed()
        && site.highestPriority() != Priority.HIGH) {
      return mayOpen || other.counts().all() > 0;
    }
    if (site.shared().messages() == 1) {
      return mayOpen || other.counts().opening() > 0 || !other.idle().isEmpty();
    }
    // One free connection makes room for the new one.
    int othersFree =
        site.counts().of(ConnectionState.IDLE)
            + site.counts().of(ConnectionState.CLOSING)
            - (free.state() == ConnectionState.IDLE ? 1 : 0);
    return mayOpen && othersFree == 0 && !other.blocked() && !slowSources(site).test(other);
  }

  /** Selects the sources that would keep connections from faster sources while mail waits. */
  private Predicate<SiteSource> slowSources(Site site) {
    long now = events.now();
    OptionalLong fastest =
        site.sources().stream()
            .map(SiteSource::transactionTime)
            .filter(time -> time.isMeasured(now))
            .mapToLong(time -> time.nanos(now))
            .min();
    return fastest.isEmpty() || site.messages() <= 1
        ? _ -> false
        : one ->
            one.transactionTime().nanos(now)
                > SLOW_FACTOR * fastest.getAsLong() + SLOW_MARGIN_NANOS;
  }
}
