package io.mailraft.delivery.schedule;

import io.mailraft.delivery.schedule.counter.ConnectionCounts;
import io.mailraft.delivery.schedule.counter.ConnectionState;
import io.mailraft.delivery.schedule.limit.ConnectionCharge;
import io.mailraft.delivery.schedule.limit.ConnectionLimits;
import io.mailraft.delivery.schedule.limit.Turns;
import io.mailraft.delivery.smtp.SmtpConnection;
import io.mailraft.runtime.flow.FairQueue;
import io.mailraft.runtime.memory.HeapShare;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;

/**
 * Distribution of a zone's connections over its sites. Guarded by the zone's lock.
 *
 * <p>Sites that need a connection wait in a queue, in which their tenants take turns (I15). A site
 * that cannot use a connection now, because it waits for send permits, has reached a limit of its
 * own or is paused, is not in the queue. Such a site is added again when it can use a connection. A
 * connection counts from the start of the connection attempt until its socket is closed. If all
 * connections are in use, they are handed over one at a time to sites that have fewer.
 */
final class ConnectionScheduler {
  private static final int TURN_TRANSACTIONS = 20;
  private static final int SITES_CHECKED_MAX = 8;
  private static final int STARVING_CHECKED_MAX = 100;

  private final ZoneEvents events;
  private final ZonePlan plan;
  private final SiteRegistry sites;
  private final SiteSources sources;
  private final SourceBalancer balancer;
  private final ConnectionLimits limits;
  private final FairQueue<Site> queue = new FairQueue<>();
  private final UntestedSiteLimiter untested = new UntestedSiteLimiter();
  private final StalledConnections stalled = new StalledConnections();
  private final Set<PooledConnection> all = new LinkedHashSet<>();
  private final SequencedSet<PooledConnection> idle = new LinkedHashSet<>();
  private final ConnectionCounts counts = new ConnectionCounts();
  private int connectionsMax;

  ConnectionScheduler(
      ZoneEvents events,
      ZonePlan plan,
      SiteRegistry sites,
      SiteSources sources,
      ConnectionLimits limits) {
    this.events = events;
    this.plan = plan;
    this.sites = sites;
    this.sources = sources;
    this.balancer = new SourceBalancer(events, plan, sources);
    this.limits = limits;
    HeapShare.OUTBOUND_CONNECTIONS.observe(this, own -> own.inUse() * SmtpConnection.HEAP_BYTES);
  }

  void connectionsMax(int most) {
    connectionsMax = most;
  }

  int connectionsMax() {
    return connectionsMax;
  }

  int connections() {
    return counts.all();
  }

  /** Returns a copy of the list of connections. */
  List<PooledConnection> all() {
    return List.copyOf(all);
  }

  SourceBalancer balancer() {
    return balancer;
  }

  private int closing() {
    return counts.of(ConnectionState.CLOSING);
  }

  /** Returns the number of connections that count towards the zone's limit. */
  int inUse() {
    return counts.all() - stalled.count();
  }

  /** Returns the connections whose hosts do not answer the final dot. */
  StalledConnections stalled() {
    return stalled;
  }

  /** Returns whether more connections are in use than the zone may have. */
  boolean over() {
    return inUse() - closing() > connectionsMax;
  }

  /** Returns whether all of the zone's connections are in use. */
  boolean full() {
    return inUse() >= connectionsMax;
  }

  /** Adds a site with waiting claims to the queue. */
  void join(Site site) {
    join(untested.waiting().contains(site) ? untested.waiting() : queue, site);
  }

  boolean isQueued(Site site) {
    return queue.contains(site) || untested.waiting().contains(site);
  }

  private static boolean goesBefore(Site waiting, Site connected) {
    return waiting.highestPriority().compareTo(connected.highestPriority()) < 0;
  }

  private static void join(FairQueue<Site> waiting, Site site) {
    var _ = Turns.join(waiting, site, site.nextClaims());
  }

  /** Puts a site back that gets the next connection. */
  private void putFirst(Site site) {
    join(queue, site);
    queue.prefer(site);
  }

  /**
   * Removes a site without waiting claims from the queue, and from memory if it has no other state.
   */
  void removeIfEmpty(Site site) {
    if (!site.hasWaiting()) {
      queue.remove(site);
      untested.waiting().remove(site);
      sources.leaveQueues(site);
      if (site.counts().all() == 0 && site.domainClaims().isEmpty()) {
        sites.forget(site);
      }
    }
  }

  /**
   * Returns the next connection to open, which is already counted. Closes idle connections to make
   * room. A site that has all connections that it can use, or waits for something else, leaves the
   * queue.
   */
  Optional<PooledConnection> next() {
    while ((!queue.isEmpty() || untested.next(connectionsMax).isPresent())
        && !(full() && (idle.isEmpty() || closing() >= closingMax()))) {
      Site site = poll();
      Optional<SiteSource> siteSource = balancer.choose(site, connectionsMax(site), mayOpenAhead());
      if (siteSource.isEmpty()) {
        continue;
      }
      boolean isTested = isTested(site);
      if (!isTested && !untested.hasRoom(site, connectionsMax)) {
        join(untested.waiting(), site);
      } else if (full()) {
        putFirst(site);
        closeIdle(List.of(idle.getFirst()));
      } else if (site.counts().all() < connectionsMax(site)) {
        join(queue, site);
        Optional<ConnectionCharge> charge = sources.acquire(siteSource.get());
        if (charge.isPresent()) {
          if (!isTested) {
            untested.add(charge.get(), site, events.now());
          }
          var pooled =
              new PooledConnection(siteSource.get(), counts, charge.get(), plan.protection(site));
          all.add(pooled);
          siteSource.get().onState(pooled, events.now());
          return Optional.of(pooled);
        }
      } else if (site.counts().of(ConnectionState.CLOSING) == 0) {
        // The site returns to the queue when this connection is closed.
        closeIdle(site.sources().stream().flatMap(one -> one.idle().stream()).limit(1).toList());
      }
    }
    return Optional.empty();
  }

  private Site poll() {
    Optional<Site> next =
        untested
            .next(connectionsMax)
            .filter(site -> queue.isEmpty() || !goesBefore(queue.first(), site));
    next.ifPresent(untested.waiting()::prefer);
    return next.isPresent() ? untested.waiting().poll() : queue.poll();
  }

  private boolean isTested(Site site) {
    return site.route().fixed()
        || site.sources().stream()
            .anyMatch(siteSource -> siteSource.health().isTested(events.now()));
  }

  /** Returns the share of sites that have not completed a transaction lately. */
  UntestedSiteLimiter untested() {
    return untested;
  }

  /** Returns whether silent hosts may keep a waiting site from a connection. */
  boolean mayNeedRelief() {
    return (full() && !queue.isEmpty()) || !untested.waiting().isEmpty();
  }

  /** Returns whether a site without a connection waits for one. */
  boolean isStarved() {
    return !untested.waiting().isEmpty() || (full() && anyStarves());
  }

  private boolean anyStarves() {
    for (int i = Math.min(STARVING_CHECKED_MAX, queue.size()); i > 0; i--) {
      Site site = queue.poll();
      if (site.counts().all() == 0 && wantsMore(site)) {
        putFirst(site);
        return true;
      }
      // Otherwise sites that have a connection could hide the others from every check.
      join(queue, site);
    }
    return false;
  }

  /** Stops counting a connection whose host does not answer the final dot. */
  void onStalled(PooledConnection pooled) {
    if (stalled.add(pooled, connectionsMax)) {
      untested.remove(pooled.charge());
    }
  }

  /**
   * Returns whether a connection may be opened before its send permits are available. A quarter of
   * the connections is reserved for sites that have permits now.
   */
  private boolean mayOpenAhead() {
    return inUse() < Math.max(1, connectionsMax - connectionsMax / 4);
  }

  /**
   * Returns how many idle connections may close at a time: one for each waiting site, at most a
   * quarter of all.
   */
  private int closingMax() {
    return Math.min(queue.size() + untested.waiting().size(), Math.max(1, connectionsMax / 4));
  }

  /** Returns whether the site would get another connection if the zone had one. */
  boolean wantsMore(Site site) {
    return balancer.wantsMore(site, connectionsMax(site));
  }

  /**
   * Returns the maximum number of connections to a site. A site from MX records, which anyone can
   * publish, gets at most three quarters. While many hosts leave the final dot unanswered, the site
   * gets no further connection before the last one has completed a transaction.
   */
  private int connectionsMax(Site site) {
    if (site.route().fixed()) {
      return connectionsMax;
    }
    int share = Math.max(1, connectionsMax - connectionsMax / 4);
    return stalled.areMany(connectionsMax) && site.counts().all() > site.counts().completed()
        ? Math.min(share, site.counts().all())
        : share;
  }

  /** Changes the state of a connection. Events that arrive after its end change nothing. */
  void enter(PooledConnection pooled, ConnectionState next) {
    // A connection that closes gives its site nothing to do, unless it was about to take mail.
    if (next != ConnectionState.WAKING
        && (next != ConnectionState.CLOSING || pooled.state() != ConnectionState.IDLE)) {
      events.changed(pooled.site());
    }
    if (pooled.state() == next || pooled.state() == ConnectionState.CLOSED) {
      return;
    }
    if (idle.remove(pooled)) {
      limits.busy(pooled.charge().caps(), pooled);
    }
    pooled.enter(next);
    pooled.siteSource().onState(pooled, events.now());
    if (next == ConnectionState.IDLE) {
      idle.add(pooled);
      untested.remove(pooled.charge());
      limits.idle(pooled.charge().caps(), pooled);
    } else if (next == ConnectionState.CLOSED) {
      all.remove(pooled);
      onCompleted(pooled);
      sources.keepOnly(pooled, List.of());
    }
  }

  /** Called when a connection no longer waits for its host. */
  void onCompleted(PooledConnection pooled) {
    untested.remove(pooled.charge());
    stalled.remove(pooled);
  }

  /** Closes those of the connections that are idle. */
  void closeIdle(List<PooledConnection> some) {
    for (PooledConnection pooled : some) {
      if (pooled.state() == ConnectionState.IDLE) {
        enter(pooled, ConnectionState.CLOSING);
        pooled.connection().execute(pooled.connection()::leave);
      }
    }
  }

  /** Closes the idle connections above the zone's limit, the oldest first. */
  void closeIdleAboveLimit() {
    closeIdle(idle.stream().limit(Math.max(0, inUse() - closing() - connectionsMax)).toList());
  }

  /** Returns whether another site or source waits for a limit under which a connection counts. */
  boolean isWantedElsewhere(PooledConnection pooled) {
    return limits.wanted(pooled.charge().caps(), pooled.siteSource());
  }

  /**
   * Returns whether a connection closes in favour of another site. The connection closes if the
   * other site has at least two connections fewer, or if the other site has no connection, and has
   * a higher priority or this connection has had its turn. If other sites wait for a connection
   * limit of the throttles, the connection closes after its turn.
   */
  boolean shouldYield(PooledConnection pooled) {
    boolean hadTurn = pooled.transactions() >= TURN_TRANSACTIONS;
    if (limits.excess(pooled.charge().caps()) > 0 || (hadTurn && isWantedElsewhere(pooled))) {
      return true;
    }
    if (!full() || closing() > 0 || queue.isEmpty()) {
      return false;
    }
    Site site = pooled.site();
    for (int i = Math.min(SITES_CHECKED_MAX, queue.size()); i > 0; i--) {
      Site other = queue.poll();
      boolean wants =
          other != site && balancer.choose(other, connectionsMax(other), false).isPresent();
      boolean gets =
          wants
              && (site.counts().all() > other.counts().all() + 1
                  || (other.counts().all() == 0 && (hadTurn || goesBefore(other, site))));
      if (gets) {
        putFirst(other);
        return true;
      }
      if (wants || other == site) {
        join(queue, other);
      }
    }
    return false;
  }
}
