package io.mailraft.delivery.schedule;

import com.google.common.collect.Lists;
import io.mailraft.config.value.TlsLevel;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.SuspensionCheck;
import io.mailraft.delivery.ZoneAssignment;
import io.mailraft.delivery.outcome.DeliveryMetrics;
import io.mailraft.delivery.route.MxResolver;
import io.mailraft.delivery.route.Route;
import io.mailraft.delivery.route.Source;
import io.mailraft.delivery.schedule.claim.ActiveClaim;
import io.mailraft.delivery.schedule.claim.OpenClaims;
import io.mailraft.delivery.schedule.counter.ConnectionState;
import io.mailraft.delivery.schedule.limit.SendPermitQueue;
import io.mailraft.delivery.smtp.ConnectionAttempt;
import io.mailraft.delivery.status.ClaimProgress;
import io.mailraft.delivery.status.ConnectionUsage;
import io.mailraft.delivery.status.DomainStatus;
import io.mailraft.delivery.status.SiteReport;
import io.mailraft.delivery.status.SiteStatus;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.runtime.flow.Sender;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Delivery of one sending zone. Claims wait at their sites until a connection takes them. All
 * methods may be called from any thread; each change is an event of {@link ZoneEvents}.
 */
public final class Zone implements DeliveryMetrics.ZoneGauges {
  private static final int AHEAD_PER_CONNECTION = 3;
  private static final int AHEAD_MAX = 1500;
  private static final int CLAIMS_MIN = 64;
  private static final long RECLAIM_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final int SITES_PER_LOCK = 200;
  private static final long LOCK_PAUSE_NANOS = TimeUnit.MICROSECONDS.toNanos(50);
  private static final SmtpReply ADDRESS_LEFT =
      SmtpReply.of(451, "4.4.2", "The source address has left this machine");

  /** A connection without mail that tests a host. */
  public record Test(ConnectionAttempt.Target target, Source source) {}

  private final OpenClaims openClaims = new OpenClaims();
  private final EngineResources resources;
  private final ZoneEvents events;
  private final ZonePlan plan;
  private final SiteSources sources;
  private final SiteRegistry sites;
  private final ConnectionScheduler scheduler;
  private final DomainClaimLimiter claimLimiter;
  private final ZoneState state;
  private final SiteFailures failures;
  private final SiteDispatcher dispatcher;
  private final ClaimIntake intake;

  /** Connections of removed zones of the same name, which count as this zone's. */
  private int inherited;

  /**
   * @param predecessors removed zones of the same name that may still have connections
   */
  public Zone(ZoneAssignment assignment, EngineResources resources, List<Zone> predecessors) {
    String name = assignment.config().name();
    Callbacks callbacks = new Callbacks();
    this.resources = resources;
    this.events = new ZoneEvents(resources.timers(), resources.recorder(), callbacks);
    this.plan = new ZonePlan(assignment, resources);
    this.sources = new SiteSources(events, plan, resources);
    this.sites = new SiteRegistry(events, plan, sources, callbacks, resources.receivers());
    this.scheduler =
        new ConnectionScheduler(events, plan, sites, sources, resources.connectionLimits());
    this.claimLimiter =
        new DomainClaimLimiter(
            name, resources.demand(), resources.receivers(), resources.limitedDomains());
    this.state =
        new ZoneState(
            resources,
            events,
            plan,
            sites,
            sources,
            scheduler,
            claimLimiter,
            new SiteReviewTimer(events, callbacks::review),
            new Handovers(name, events, resources.reachability()));
    this.failures = new SiteFailures(state);
    this.dispatcher = new SiteDispatcher(state, failures);
    this.intake = new ClaimIntake(state, openClaims);
    inherit(predecessors);
  }

  /** Uses the connections that the predecessors have closed, until they have none. */
  private void inherit(List<Zone> predecessors) {
    // Outside of the event: no zone's lock is taken under another's.
    int left = predecessors.stream().mapToInt(Zone::connections).sum();
    events.run(() -> {
      inherited = left;
      applyLimits();
    });
    if (left > 0 && !plan.isStopping()) {
      resources.timers().schedule(RECLAIM_NANOS, () -> inherit(predecessors));
    }
  }

  private void applyLimits() {
    scheduler.connectionsMax(plan.assignment().connections() - inherited);
    claimLimiter.wants(claimsWanted());
  }

  /** Steps of each event, and events of the limits that zones share. */
  private final class Callbacks implements ZoneEvents.Steps, Site.Listener {
    @Override
    public void dispatch(Site site) {
      dispatcher.dispatch(site);
    }

    @Override
    public void connect() {
      dispatcher.connect();
    }

    @Override
    public void cleanUp() {
      sources.trim();
    }

    private void review(List<Site> due) {
      dispatcher.review(due);
    }

    @Override
    public void onRoomForConnection(SiteSource siteSource) {
      events.run(() -> {
        siteSource.site().clearReachedLimits();
        events.changed(siteSource.site());
        events.settle();
        if (siteSource.reachedLimit().isEmpty()) {
          resources.connectionLimits().withdraw(siteSource);
        }
      });
    }

    @Override
    public void onConnectionWanted(PooledConnection pooled) {
      events.run(() -> scheduler.closeIdle(List.of(pooled)));
    }

    @Override
    public void onSendsGranted(Site site) {
      events.run(() -> {
        events.changed(site);
        events.settle();
        if (site.counts().taking() == 0 && !scheduler.isQueued(site)) {
          site.permitEntries().forEach(SendPermitQueue.Entry::pass);
        }
      });
    }
  }

  @Override
  public String name() {
    return state.name();
  }

  public ZoneAssignment assignment() {
    return plan.assignment();
  }

  @Override
  public int openClaims() {
    return openClaims.count();
  }

  @Override
  public int connections() {
    return events.read(scheduler::connections);
  }

  @Override
  public int limitedDomains() {
    return events.read(claimLimiter::limited);
  }

  /** Returns whether the zone has no more connections than its assignment allows. */
  public boolean isFullyApplied() {
    return events.read(() ->
        scheduler.inUse() <= (plan.isStopping() ? 0 : assignment().connections())
            && !sites.hasDrainingSites());
  }

  /**
   * Returns the number of claims that keeps all connections busy while more claims are on their
   * way.
   */
  private int claimsWanted() {
    int connections = assignment().connections();
    return plan.closedReason().isPresent()
        ? 0
        : Math.max(
            CLAIMS_MIN, connections + Math.min(AHEAD_MAX, connections * AHEAD_PER_CONNECTION));
  }

  /** Returns the failure of a proxy if no source is left on this node. Takes no lock. */
  public Optional<SmtpReply> proxyFailure() {
    return plan.proxyFailure();
  }

  /** Returns whether mail has lately waited for a connection of the zone. Takes no lock. */
  public boolean isFull() {
    return dispatcher.isFull(resources.timers().nanoTime());
  }

  /**
   * Takes claims. If this method throws, it has taken none.
   *
   * @return starts the lookup of their routes; to be run by the caller, without a lock
   */
  public Runnable take(List<Claim> claims) {
    return intake.take(claims);
  }

  /** Replaces the suspensions. Returns the waiting claims that are suspended now. */
  public void suspend(SuspensionCheck fresh) {
    events.run(() -> intake.suspend(fresh));
  }

  /** Lets all sites connect again at once. */
  public void endHolds() {
    events.run(() -> {
      for (Site site : sites.all()) {
        site.endHold(events.now());
        events.changed(site);
      }
    });
  }

  /** Returns claims that match and wait for a connection to the queue. */
  public void returnWaiting(Predicate<Claim> condition, SmtpReply reason) {
    events.run(() -> {
      for (Site site : sites.all()) {
        List<ActiveClaim> matching = site.takeIf(claim -> condition.test(claim.claim()));
        if (!matching.isEmpty()) {
          events.outcomes().returned(matching, reason);
          events.changed(site);
        }
      }
    });
  }

  /**
   * Applies a new assignment. If the next hop has changed, or this node no longer serves the zone,
   * all waiting claims return to the queue.
   */
  public void update(ZoneAssignment fresh) {
    events.run(() -> {
      ZoneConfig before = plan.config();
      boolean moved =
          !fresh.config().hosts().equals(before.hosts())
              || fresh.config().port() != before.port()
              || !fresh.config().security().equals(before.security());
      plan.follow(fresh);
      scheduler.all().forEach(Zone::endIfAddressHasLeft);
      applyLimits();
      Optional<SmtpReply> closed = moved ? Optional.of(ZonePlan.CHANGED) : plan.closedReason();
      closed.ifPresent(this::returnAll);
      for (Site replaced : sites.follow()) {
        claimLimiter.free(replaced, events.now());
        scheduler.closeIdle(replaced.connections().toList());
      }
      sites.all().forEach(this::closeAboveLimits);
      scheduler.closeIdleAboveLimit();
      if (hasLentAll()) {
        // A spare node waits for their share. With dropped packets, they would last for minutes.
        scheduler.all().stream()
            .filter(pooled -> pooled.state() == ConnectionState.OPENING)
            .forEach(pooled -> pooled.attempt().giveWay());
      }
    });
  }

  private void closeAboveLimits(Site site) {
    for (SiteSource siteSource : site.sources()) {
      failures.closeUnusable(siteSource);
      int excess = resources.connectionLimits().excess(siteSource.limits().caps());
      scheduler.closeIdle(siteSource.idle().stream().limit(excess).toList());
    }
    if (!sources.hasNoConnectionShare(site)) {
      claimLimiter.freeZeroLimits(site, events.now());
    }
  }

  /**
   * Ends a connection whose address has left the machine. The system reports no error for it, so it
   * would keep its mail, and its share of the limits, until a timeout.
   */
  private static void endIfAddressHasLeft(PooledConnection pooled) {
    if (pooled.state() == ConnectionState.OPENING) {
      pooled.attempt().endIfAddressHasLeft();
    } else if (pooled.connection().hasLostAddress()) {
      pooled.withTransaction(transaction -> transaction.stop(ADDRESS_LEFT));
      if (pooled.state() == ConnectionState.IDLE) {
        pooled.connection().execute(() -> pooled.connection().lose(ADDRESS_LEFT, false));
      }
    }
  }

  private boolean hasLentAll() {
    return plan.closedReason().equals(Optional.of(ZonePlan.UNSERVED))
        && state.handovers().lendsConnections();
  }

  private void returnAll(SmtpReply reason) {
    intake.returnAll(reason);
    scheduler.closeIdle(scheduler.all());
    claimLimiter.freeAll(events.now());
  }

  /**
   * Starts no more attempts and returns all waiting claims.
   *
   * @return completes when the last claim has its outcome
   */
  public CompletableFuture<Void> stop() {
    events.run(() -> {
      plan.stop();
      applyLimits();
      returnAll(ZonePlan.STOPPING);
    });
    return openClaims.drained();
  }

  /** Ends the transactions that are still in progress after {@link #stop}. */
  public void abandon() {
    events.run(() ->
        scheduler
            .all()
            .forEach(pooled -> pooled.withTransaction(one -> one.stop(ZonePlan.STOPPING))));
  }

  /** Returns the test of a host; empty if this node does not serve the zone. */
  public Optional<Test> test(String host) {
    return events.read(() -> test(MxResolver.ofHost(plan.config(), host), TlsLevel.NONE));
  }

  /** Returns the test of a site; empty if the site may get no connection now. */
  public Optional<Test> test(Route.ToSite site) {
    return events.read(() ->
        test(site, TlsLevel.OPPORTUNISTIC)
            .filter(_ -> !scheduler.full() && !intake.isSuspended(site)));
  }

  private Optional<Test> test(Route.ToSite route, TlsLevel tls) {
    List<Source> pool = plan.pool().sources();
    if ((plan.closedReason().isPresent() && !hasLentAll()) || pool.isEmpty()) {
      return Optional.empty();
    }
    var target =
        new ConnectionAttempt.Target(
            route,
            resources.receivers(),
            new ConnectionAttempt.ExcludedHosts(Optional.empty(), Set.of()),
            plan.config().pool().ipv6(),
            route.fixed() ? plan.config().security().nextHopTls() : tls,
            false);
    return Optional.of(new Test(target, pool.get(resources.random().nextInt(pool.size()))));
  }

  /** Returns the status of each site, for each source that has state there. */
  public List<SiteStatus> siteStatuses() {
    return readSites((reader, site) -> whole(site).flatMap(one -> reader.states(one).stream()));
  }

  /** Returns the present sites, and the last ones that have left memory. */
  public List<SiteReport> siteReports() {
    List<SiteReport> reports = readSites((reader, site) -> whole(site).map(reader::report));
    reports.addAll(
        events.read(
            () -> sites.forgotten().stream().map(new ZoneStatusReader(state)::report).toList()));
    return reports;
  }

  /** Recipients on their way to another host after a refusal belong to the same site. */
  private static Stream<Site> whole(Site site) {
    return Stream.of(site).filter(_ -> site.refusedBy().isEmpty());
  }

  /**
   * Reads all sites. There can be a hundred thousand, so the lock is released after every few
   * sites. Sites that are removed meanwhile are read with nothing left in them.
   */
  private <T> List<T> readSites(BiFunction<ZoneStatusReader, Site, Stream<T>> reader) {
    ZoneStatusReader status = new ZoneStatusReader(state);
    List<T> all = new ArrayList<>();
    for (List<Site> some : Lists.partition(events.read(sites::all), SITES_PER_LOCK)) {
      all.addAll(
          events.read(() -> some.stream().flatMap(site -> reader.apply(status, site)).toList()));
      if (some.size() == SITES_PER_LOCK) {
        // Without a pause this thread takes the lock again before waiting threads wake up.
        LockSupport.parkNanos(LOCK_PAUSE_NANOS);
      }
    }
    return all;
  }

  /** Returns the status of a domain's claims. */
  public DomainStatus domainStatus(String domain, Sender sender) {
    return events.read(() ->
        new ZoneStatusReader(state)
            .status(
                claimLimiter.known(
                    domain, Optional.of(sender).filter(plan.receivers()::hasActionFor)),
                Math.max(0, openClaims.count() - claimLimiter.slowLookupClaims()),
                claimsWanted()));
  }

  /**
   * Returns the sites that use the zone's connections.
   *
   * @param limit name of a connection limit; empty for all connections
   */
  public List<ConnectionUsage> connectionUsage(Optional<String> limit) {
    return readSites((reader, site) -> reader.users(site, limit));
  }

  /** Returns the progress of a claim; empty if this zone does not have it. */
  public Optional<CompletableFuture<Optional<ClaimProgress>>> progress(String messageId, int seq) {
    ZoneStatusReader status = new ZoneStatusReader(state);
    return events
        .read(() -> status.resolving(intake.resolving(), messageId, seq))
        .or(() ->
            readSites((reader, site) -> reader.waiting(site, messageId, seq).stream()).stream()
                .findFirst())
        .map(found -> CompletableFuture.completedFuture(Optional.of(found)))
        // Last, because a claim that has waited at its site can be in a transaction by now.
        .or(() -> events.read(() -> status.inTransaction(messageId, seq)));
  }
}
