package io.mailraft.delivery.schedule;

import io.mailraft.delivery.schedule.limit.ConnectionCharge;
import io.mailraft.delivery.schedule.limit.ConnectionLimits;
import io.mailraft.delivery.schedule.limit.Turns;
import io.mailraft.delivery.smtp.SmtpConnection;
import io.mailraft.runtime.flow.FairQueue;
import io.mailraft.runtime.memory.HeapShare;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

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
  private static final long HOLD_NANOS = TimeUnit.SECONDS.toNanos(60);

  /** Next action for the zone's connections. */
  sealed interface Step {

    /** Opens a connection, which is already counted. */
    record Open(SiteSource siteSource, ConnectionCharge charge, boolean alone) implements Step {}

    /** Closes an idle connection. */
    record Evict(PooledConnection pooled) implements Step {}

    /** Does nothing. */
    record Wait() implements Step {}
  }

  private static final Step WAIT = new Step.Wait();

  private final SiteRegistry sites;
  private final ConnectionLimits limits;
  private final FairQueue<Site> queue = new FairQueue<>();
  private final UntestedSiteLimiter untested = new UntestedSiteLimiter();
  private final StalledConnections stalled = new StalledConnections();
  private final Set<PooledConnection> idle = new LinkedHashSet<>();
  private int connectionsMax;
  private int connections;
  private int leaving;

  ConnectionScheduler(SiteRegistry sites, ConnectionLimits limits, int connectionsMax) {
    this.sites = sites;
    this.limits = limits;
    this.connectionsMax = connectionsMax;
    HeapShare.OUTBOUND_CONNECTIONS.observe(this, own -> own.inUse() * SmtpConnection.HEAP_BYTES);
  }

  void connectionsMax(int most) {
    connectionsMax = most;
  }

  int connectionsMax() {
    return connectionsMax;
  }

  int connections() {
    return connections;
  }

  /** Returns the number of connections that count towards the zone's limit. */
  int inUse() {
    return connections - stalled.count();
  }

  /** Returns the connections whose hosts do not answer the final dot. */
  StalledConnections stalled() {
    return stalled;
  }

  /** Returns whether more connections are in use than the zone may have. */
  boolean over() {
    return inUse() - leaving > connectionsMax;
  }

  /** Returns whether all of the zone's connections are in use. */
  boolean full() {
    return inUse() >= connectionsMax;
  }

  /**
   * Adds a site to the queue if it may need a connection. Must be called after every change of the
   * site.
   */
  void update(Site site) {
    if (!site.hasWaiting()) {
      sites.leavePermitQueues(site);
    } else if (!site.dissolved) {
      site.queued = true;
      join(untested.waiting().contains(site) ? untested.waiting() : queue, site);
    }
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
      if (site.queued) {
        site.queued = false;
        queue.remove(site);
        untested.waiting().remove(site);
      }
      sites.leavePermitQueues(site);
      if (site.connections() == 0 && site.domainClaims().isEmpty()) {
        sites.forget(site);
      }
    }
  }

  /** Returns the next action. A site that needs no connection is removed from the queue. */
  Step next(long nowNanos) {
    while (!queue.isEmpty() || untestedNext()) {
      if (full() && (idle.isEmpty() || leaving >= leavingMax())) {
        return WAIT;
      }
      Site site = poll();
      Optional<SiteSource> siteSource =
          sites.choose(site, connectionsMax(site), mayOpenAhead(), nowNanos);
      if (siteSource.isEmpty()) {
        // The site has all connections that it can use, or waits for something else.
        site.queued = false;
      } else if (!isTested(site, nowNanos) && !untested.hasRoom(site, connectionsMax)) {
        join(untested.waiting(), site);
      } else if (full()) {
        putFirst(site);
        return evict(idle.iterator().next());
      } else if (site.connections() >= connectionsMax(site)) {
        // The site returns to the queue when the connection that leaves is closed.
        site.queued = false;
        if (site.leaving == 0) {
          return evict(idleOf(site));
        }
      } else {
        join(queue, site);
        Optional<ConnectionCharge> charge = sites.acquire(siteSource.get(), nowNanos);
        if (charge.isPresent()) {
          if (!isTested(site, nowNanos)) {
            untested.add(charge.get(), site, nowNanos);
          }
          return open(site, siteSource.get(), charge.get());
        }
      }
    }
    return WAIT;
  }

  private Site poll() {
    Optional<Site> next =
        untested
            .next(connectionsMax)
            .filter(site -> queue.isEmpty() || !goesBefore(queue.first(), site));
    next.ifPresent(untested.waiting()::prefer);
    return next.isPresent() ? untested.waiting().poll() : queue.poll();
  }

  private boolean untestedNext() {
    return untested.next(connectionsMax).isPresent();
  }

  private static boolean isTested(Site site, long nowNanos) {
    return site.route().fixed()
        || site.siteSources().values().stream()
            .anyMatch(siteSource -> siteSource.health().isTested(nowNanos));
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
  boolean isStarved(long nowNanos) {
    return !untested.waiting().isEmpty() || (full() && anyStarves(nowNanos));
  }

  private boolean anyStarves(long nowNanos) {
    for (int i = Math.min(STARVING_CHECKED_MAX, queue.size()); i > 0; i--) {
      Site site = queue.poll();
      if (site.connections() == 0 && wantsMore(site, nowNanos)) {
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
  private int leavingMax() {
    return Math.min(queue.size() + untested.waiting().size(), Math.max(1, connectionsMax / 4));
  }

  private Step evict(PooledConnection pooled) {
    endIdle(pooled);
    beginClose(pooled);
    return new Step.Evict(pooled);
  }

  private static PooledConnection idleOf(Site site) {
    return site.siteSources().values().stream()
        .filter(siteSource -> !siteSource.idle().isEmpty())
        .findFirst()
        .orElseThrow()
        .idle()
        .getFirst();
  }

  private Step open(Site site, SiteSource siteSource, ConnectionCharge charge) {
    boolean alone = siteSource.connections() == 0;
    connections++;
    siteSource.opening++;
    site.opening++;
    return new Step.Open(siteSource, charge, alone);
  }

  /** Returns whether the site would get another connection if the zone had one. */
  boolean wantsMore(Site site, long nowNanos) {
    return sites.wantsMore(site, connectionsMax(site), nowNanos);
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
    return stalled.areMany(connectionsMax) && site.connections() > site.completed
        ? Math.min(share, site.connections())
        : share;
  }

  /** Called when a connection has been opened. */
  void connected(SiteSource siteSource, boolean encrypted) {
    siteSource.opening--;
    siteSource.connected++;
    siteSource.site().opening--;
    siteSource.site().connected++;
    siteSource.site().encrypted += encrypted ? 1 : 0;
    siteSource.site().misses = 0;
    siteSource.site().hold = Optional.empty();
  }

  /** Called when a connection attempt has ended without a connection. */
  void onConnectFailed(SiteSource siteSource, ConnectionCharge charge) {
    connections--;
    siteSource.opening--;
    siteSource.site().opening--;

    untested.remove(charge);
    sites.release(siteSource, charge);
  }

  /**
   * Delays further connections from this source, because some work although the last attempt
   * failed.
   */
  void hold(SiteSource siteSource, long nowNanos) {
    siteSource.holdUntilNanos = nowNanos + HOLD_NANOS;
  }

  /** Called when a connection becomes idle. */
  void markIdle(PooledConnection pooled) {
    idle.add(pooled);
    untested.remove(pooled.charge());
    pooled.siteSource().idle().addLast(pooled);
    if (!pooled.charge().caps().isEmpty()) {
      limits.idle(pooled.charge().caps(), pooled);
    }
  }

  /** Returns whether a connection is idle. */
  boolean isIdle(PooledConnection pooled) {
    return idle.contains(pooled);
  }

  /** Selects an idle connection for a waiting message. It counts until {@link #onReady}. */
  void activate(PooledConnection pooled) {
    endIdle(pooled);
    setActivated(pooled, true);
  }

  /** Called when a connection looks for its next message. */
  void onReady(PooledConnection pooled) {
    setActivated(pooled, false);
  }

  private static void setActivated(PooledConnection pooled, boolean activated) {
    if (pooled.activated != activated) {
      pooled.activated = activated;
      pooled.site().activated += activated ? 1 : -1;
      pooled.siteSource().activated += activated ? 1 : -1;
    }
  }

  private void endIdle(PooledConnection pooled) {
    if (idle.remove(pooled)) {
      pooled.siteSource().idle().remove(pooled);
      if (!pooled.charge().caps().isEmpty()) {
        limits.busy(pooled.charge().caps(), pooled);
      }
    }
  }

  void beginClose(PooledConnection pooled) {
    if (!pooled.leaving) {
      pooled.leaving = true;
      pooled.site().leaving++;
      leaving++;
    }
  }

  /** Marks idle connections as closing and returns them. The caller closes them. */
  List<PooledConnection> removeIdle(Iterable<PooledConnection> some) {
    List<PooledConnection> all = new ArrayList<>();
    some.forEach(all::add);
    for (PooledConnection pooled : all) {
      endIdle(pooled);
      beginClose(pooled);
    }
    return all;
  }

  /** Returns all idle connections. */
  Iterable<PooledConnection> idle() {
    return idle;
  }

  /** Returns the idle connections above the zone's limit, the oldest first. */
  List<PooledConnection> idleAboveLimit() {
    List<PooledConnection> some = new ArrayList<>();
    Iterator<PooledConnection> oldest = idle.iterator();
    int most = inUse() - leaving - connectionsMax;
    while (some.size() < most && oldest.hasNext()) {
      some.add(oldest.next());
    }
    return some;
  }

  /** Called when the socket of a connection is closed. */
  void onClosed(PooledConnection pooled) {
    SiteSource siteSource = pooled.siteSource();
    Site site = siteSource.site();
    pooled.gone = true;
    endIdle(pooled);
    setActivated(pooled, false);
    connections--;
    siteSource.connected--;
    site.connected--;
    site.encrypted -= pooled.connection().encrypted() ? 1 : 0;
    if (pooled.proven) {
      site.proven--;
    }
    if (pooled.completed) {
      site.completed--;
    }
    if (pooled.leaving) {
      site.leaving--;
      leaving--;
    }

    untested.remove(pooled.charge());
    stalled.remove(pooled);
    sites.release(siteSource, pooled.charge());
    removeIfEmpty(site);
  }

  /**
   * Returns whether a connection closes in favour of another site. The connection closes if the
   * other site has at least two connections fewer, or if the other site has no connection, and has
   * a higher priority or this connection has had its turn. If other sites wait for a connection
   * limit of the throttles, the connection closes after its turn.
   */
  boolean shouldYield(PooledConnection pooled, long nowNanos) {
    boolean hadTurn = pooled.transactions >= TURN_TRANSACTIONS;
    if (!pooled.charge().caps().isEmpty()
        && (limits.excess(pooled.charge().caps()) > 0
            || (hadTurn && limits.wanted(pooled.charge().caps(), pooled.siteSource())))) {
      return true;
    }
    if (!full() || leaving > 0 || queue.isEmpty()) {
      return false;
    }
    Site site = pooled.site();
    for (int i = Math.min(SITES_CHECKED_MAX, queue.size()); i > 0; i--) {
      Site other = queue.poll();
      boolean wants =
          other != site && sites.choose(other, connectionsMax(other), false, nowNanos).isPresent();
      boolean gets =
          wants
              && (site.connections() > other.connections() + 1
                  || (other.connections() == 0 && (hadTurn || goesBefore(other, site))));
      if (gets) {
        putFirst(other);
        return true;
      }
      if (wants || other == site) {
        join(queue, other);
      } else {
        other.queued = false;
      }
    }
    return false;
  }
}
