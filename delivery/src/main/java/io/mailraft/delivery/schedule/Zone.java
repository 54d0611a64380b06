package io.mailraft.delivery.schedule;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.mailraft.config.receiver.Automation;
import io.mailraft.config.receiver.AutomationRule;
import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.receiver.ReplyAction;
import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.config.value.TlsLevel;
import io.mailraft.config.zone.PoolSource;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.SuspensionCheck;
import io.mailraft.delivery.ZoneAssignment;
import io.mailraft.delivery.outcome.DeliveryMetrics;
import io.mailraft.delivery.outcome.OutcomeRecorder;
import io.mailraft.delivery.outcome.PendingOutcomes;
import io.mailraft.delivery.reach.ConnectionCheck;
import io.mailraft.delivery.reach.NoAnswer;
import io.mailraft.delivery.reply.Classification;
import io.mailraft.delivery.reply.RefusalListener;
import io.mailraft.delivery.route.MxResolver;
import io.mailraft.delivery.route.Route;
import io.mailraft.delivery.route.SourcePool;
import io.mailraft.delivery.schedule.RefusalWitnesses.Reach;
import io.mailraft.delivery.schedule.claim.ActiveClaim;
import io.mailraft.delivery.schedule.claim.DomainClaims;
import io.mailraft.delivery.schedule.claim.OpenClaims;
import io.mailraft.delivery.smtp.AttemptRoute;
import io.mailraft.delivery.smtp.ConnectionAttempt;
import io.mailraft.delivery.smtp.EnvelopeValidator;
import io.mailraft.delivery.smtp.SmtpConnection;
import io.mailraft.delivery.smtp.SmtpTransaction;
import io.mailraft.delivery.status.ClaimProgress;
import io.mailraft.delivery.status.ConnectionUsage;
import io.mailraft.delivery.status.DomainStatus;
import io.mailraft.delivery.status.SiteReport;
import io.mailraft.delivery.status.SiteStatus;
import io.mailraft.mail.smtp.ReplyContext;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.runtime.flow.Sender;
import io.mailraft.runtime.text.AsciiCase;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Delivery of one sending zone. Claims wait at their sites until a connection takes them.
 *
 * <p>This class owns the lock that guards all state of the zone: its guarded fields and every
 * object behind them. It receives claims, assignments and the events of connections, and calls
 * those objects under the lock. Nothing blocks under the lock. Outcomes are reported without it.
 */
public final class Zone
    implements DeliveryMetrics.ZoneGauges, Site.Listener, ZoneConnections.Listener {
  private static final int AHEAD_PER_CONNECTION = 3;
  private static final int AHEAD_MAX = 1500;
  private static final int CLAIMS_MIN = 64;
  private static final long RECLAIM_MILLIS = 50;

  /** Longer than the time between two reviews of a site. */
  private static final long FULL_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Duration after which a route lookup is slow. */
  private static final long SLOW_LOOKUP_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long LOOKUP_CHECK_MILLIS = 500;
  private static final int SITES_PER_LOCK = 200;
  private static final Duration TEST_TIMEOUT = Duration.ofSeconds(5);
  private static final long LOCK_PAUSE_NANOS = TimeUnit.MICROSECONDS.toNanos(50);
  private static final SmtpReply SUSPENDED =
      SmtpReply.of(451, "4.3.5", "The domain, receiver or account is suspended");
  private static final SmtpReply CHANGED = SmtpReply.of(451, "4.3.5", "The zone has changed");

  private final String name;
  private final EngineResources resources;
  private final OpenClaims openClaims = new OpenClaims();
  private final Object lock = new Object();

  /** Claims whose route is being looked up, by domain. */
  @GuardedBy("lock")
  private final Map<String, List<ActiveClaim>> resolving = new HashMap<>();

  @GuardedBy("lock")
  private boolean lookupCheckScheduled;

  @GuardedBy("lock")
  private final SourcePool sources;

  @GuardedBy("lock")
  private final SiteRegistry sites;

  @GuardedBy("lock")
  private final ConnectionScheduler scheduler;

  @GuardedBy("lock")
  private final DomainClaimLimiter claimLimiter;

  @GuardedBy("lock")
  private final SiteReviewTimer reviews;

  @GuardedBy("lock")
  private final ZoneConnections connections;

  @GuardedBy("lock")
  private final Handovers handovers;

  /** Connections of {@link #predecessors}, which count as this zone's. */
  @GuardedBy("lock")
  private int inherited;

  private volatile long fullUntilNanos = System.nanoTime();
  private volatile ZoneAssignment assignment;
  private volatile SuspensionCheck suspensions = SuspensionCheck.NONE;

  /** Removed zones of the same name, until their last connection is closed. */
  private volatile List<Zone> predecessors;

  private volatile Optional<SmtpReply> proxyFailure = Optional.empty();

  /**
   * @param predecessors removed zones of the same name that may still have connections
   */
  public Zone(ZoneAssignment assignment, EngineResources resources, List<Zone> predecessors) {
    this.name = assignment.config().name();
    this.assignment = assignment;
    this.resources = resources;
    this.predecessors = List.copyOf(predecessors);
    this.inherited = connections(predecessors);
    this.sources =
        new SourcePool(assignment, resources.helo(), resources.connectionContext().sources());
    this.claimLimiter =
        new DomainClaimLimiter(
            name, resources.demand(), resources.receivers(), resources.limitedDomains());
    this.sites =
        new SiteRegistry(
            assignment,
            sources,
            this,
            resources.permitQueues(),
            resources.connectionLimits(),
            resources.healthCache(),
            resources.receivers(),
            resources.clock(),
            System::nanoTime);
    this.scheduler =
        new ConnectionScheduler(
            sites, resources.connectionLimits(), assignment.connections() - inherited);
    this.reviews = new SiteReviewTimer(resources.loops(), this::review);
    this.handovers = new Handovers(name, resources.reachability());
    this.connections =
        new ZoneConnections(
            name, resources, sites, scheduler, claimLimiter, reviews, handovers, this);
    synchronized (lock) {
      followSources();
      claimLimiter.wants(claimsWanted());
    }
    if (inherited > 0) {
      scheduleReclaim();
    }
  }

  private static int connections(List<Zone> zones) {
    return zones.stream().mapToInt(Zone::connections).sum();
  }

  private void scheduleReclaim() {
    var _ =
        resources
            .loops()
            .schedule(this::reclaimClosedConnections, RECLAIM_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** Uses the connections that the predecessors have closed meanwhile. */
  private void reclaimClosedConnections() {
    // Outside of the lock: no zone's lock is taken under another's.
    int left = connections(predecessors);
    synchronized (lock) {
      if (connections.isStopping()) {
        return;
      }
      inherited = left;
      scheduler.connectionsMax(assignment.connections() - inherited);
      connections.openMore();
      if (left > 0) {
        scheduleReclaim();
      } else {
        predecessors = List.of();
      }
    }
  }

  @Override
  public String name() {
    return name;
  }

  public ZoneAssignment assignment() {
    return assignment;
  }

  @Override
  public int openClaims() {
    return openClaims.count();
  }

  @Override
  public int connections() {
    synchronized (lock) {
      return scheduler.connections();
    }
  }

  @Override
  public int limitedDomains() {
    synchronized (lock) {
      return claimLimiter.limited();
    }
  }

  /** Returns whether the zone has no more connections than its assignment allows. */
  public boolean isFullyApplied() {
    synchronized (lock) {
      int connectionsMax = connections.isStopping() ? 0 : assignment.connections();
      return scheduler.inUse() <= connectionsMax && !sites.hasDrainingSites();
    }
  }

  /**
   * Returns the number of claims that keeps all connections busy while more claims are on their
   * way.
   */
  @GuardedBy("lock")
  private int claimsWanted() {
    return connections.closedReason().isPresent()
        ? 0
        : Math.max(
            CLAIMS_MIN,
            assignment.connections()
                + Math.min(AHEAD_MAX, assignment.connections() * AHEAD_PER_CONNECTION));
  }

  /**
   * Uses the assigned sources, except those whose proxy has failed. If none is left, the zone takes
   * no claims, so that they go to other nodes or wait in the queue.
   */
  @GuardedBy("lock")
  private void followSources() {
    List<PoolSource> working = new ArrayList<>();
    List<SmtpReply> failures = new ArrayList<>();
    for (PoolSource source : assignment.sources()) {
      resources
          .connectionContext()
          .proxies()
          .failure(source)
          .ifPresentOrElse(failure -> failures.add(failure.reply()), () -> working.add(source));
    }
    sources.follow(assignment.withSources(working));
    proxyFailure = sources.sources().isEmpty() ? failures.stream().findFirst() : Optional.empty();
    connections.proxyFailure(proxyFailure);
  }

  /** Returns the failure of a proxy if no source is left on this node. Takes no lock. */
  public Optional<SmtpReply> proxyFailure() {
    return proxyFailure;
  }

  /** Returns whether mail has lately waited for a connection of the zone. Takes no lock. */
  public boolean isFull() {
    return System.nanoTime() - fullUntilNanos < 0;
  }

  /**
   * Takes claims. If this method throws, it has taken none.
   *
   * @return starts the lookup of their routes; to be run by the caller, without a lock
   */
  public Runnable take(List<Claim> claims) {
    long now = System.nanoTime();
    ZoneAssignment current = assignment;
    List<Optional<SmtpReply>> rejections =
        claims.stream().map(EnvelopeValidator::rejection).toList();
    Map<String, List<ActiveClaim>> byDomain = new LinkedHashMap<>();
    @SuppressWarnings("MustBeClosedChecker") // The returned task closes it.
    PendingOutcomes outcomes = new PendingOutcomes(resources.recorder());
    List<DomainClaims> counted = new ArrayList<>(claims.size());
    openClaims.add(claims.size());
    synchronized (lock) {
      try {
        for (int i = 0; i < claims.size(); i++) {
          Claim claim = claims.get(i);
          DomainClaims domainClaims =
              claimLimiter.of(
                  claim.domain(),
                  Optional.of(claim.flow().sender()).filter(current.receivers()::hasActionFor),
                  now);
          domainClaims.onTaken();
          counted.add(domainClaims);
          accept(
              new ActiveClaim(claim, openClaims, domainClaims, now),
              rejections.get(i),
              current,
              byDomain,
              outcomes);
        }
      } catch (RuntimeException e) {
        counted.forEach(DomainClaims::onEnded);
        openClaims.add(-claims.size());
        throw e;
      }
      byDomain.forEach((domain, some) ->
          resolving.computeIfAbsent(domain, key -> new ArrayList<>()).addAll(some));
      scheduleLookupCheck();
    }
    return () -> {
      outcomes.close();
      findRoutes(current, byDomain.keySet());
    };
  }

  @GuardedBy("lock")
  private void accept(
      ActiveClaim claim,
      Optional<SmtpReply> rejection,
      ZoneAssignment current,
      Map<String, List<ActiveClaim>> byDomain,
      PendingOutcomes outcomes) {
    Optional<SmtpReply> closed = connections.closedReason();
    if (rejection.isPresent()) {
      outcomes.refused(List.of(claim), rejection.get(), AttemptRoute.NONE);
    } else if (closed.isPresent()) {
      outcomes.returned(List.of(claim), closed.get());
    } else if (suspensions.isSuspended(claim.claim())) {
      outcomes.returned(List.of(claim), SUSPENDED);
    } else {
      Optional<String> source = sites.affinity().ownerOfSource(claim.claim());
      if (source.isPresent()) {
        outcomes.redirected(claim, source.get());
      } else {
        // With one next hop and no settings by domain, all claims have the same site.
        boolean together = current.config().host().isPresent() && !current.receivers().hasDomains();
        String key = together ? "" : claim.claim().domain();
        byDomain.computeIfAbsent(key, domain -> new ArrayList<>()).add(claim);
      }
    }
  }

  /** Finds the routes of domains. Claims whose routes are cached reach their sites together. */
  private void findRoutes(ZoneAssignment current, Set<String> domains) {
    Map<String, Route> cached = new HashMap<>();
    for (String domain : domains) {
      CompletableFuture<Route> route =
          resources.mxResolver().find(current.config(), domain, usesPolicies(current, domain));
      if (route.isDone()) {
        cached.put(domain, route.join());
      } else {
        var _ = route.thenAccept(found -> onRouted(Map.of(domain, found)));
      }
    }
    if (!cached.isEmpty()) {
      onRouted(cached);
    }
  }

  @GuardedBy("lock")
  private void scheduleLookupCheck() {
    if (!lookupCheckScheduled && !resolving.isEmpty()) {
      lookupCheckScheduled = true;
      var _ =
          resources
              .loops()
              .schedule(this::checkLookups, LOOKUP_CHECK_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  /**
   * Limits the domains whose route lookups are slow, so that they do not delay other mail, and
   * hands their claims over.
   */
  private void checkLookups() {
    try (var outcomes = new PendingOutcomes(resources.recorder())) {
      synchronized (lock) {
        lookupCheckScheduled = false;
        long now = System.nanoTime();
        for (List<ActiveClaim> claims : resolving.values()) {
          ActiveClaim oldest = claims.getFirst();
          if (now - oldest.sinceNanos() >= SLOW_LOOKUP_NANOS) {
            claimLimiter.onSlowLookup(oldest.domainClaims(), now);
            handovers.reviewLookup(claims, now, outcomes);
            if (claims.isEmpty()) {
              claimLimiter.onLookupEnded(oldest.domainClaims(), now);
            }
          }
        }
        resolving.values().removeIf(List::isEmpty);
        scheduleLookupCheck();
      }
    }
  }

  /** Returns whether DANE and MTA-STS matter for mail to a domain. */
  private boolean usesPolicies(ZoneAssignment current, String domain) {
    return current
            .receivers()
            .of(domain, List.of())
            .settings()
            .orElse(resources.receivers())
            .get(ReceiverKey.TLS)
        != TlsLevel.NONE;
  }

  private void onRouted(Map<String, Route> routes) {
    try (var outcomes = new PendingOutcomes(resources.recorder())) {
      synchronized (lock) {
        long now = System.nanoTime();
        Map<Site, List<ActiveClaim>> arrived = new LinkedHashMap<>();
        for (Map.Entry<String, Route> entry : routes.entrySet()) {
          List<ActiveClaim> claims = resolving.remove(entry.getKey());
          if (claims != null) {
            claims.forEach(claim -> claimLimiter.onLookupEnded(claim.domainClaims(), now));
            addToSite(entry.getKey(), entry.getValue(), claims, now, arrived, outcomes);
          }
        }
        for (Map.Entry<Site, List<ActiveClaim>> entry : arrived.entrySet()) {
          Site site = entry.getKey();
          connections.dispatch(site, now, outcomes);
          outcomes.returned(
              claimLimiter.arrived(site, entry.getValue(), now), DomainClaimLimiter.SURPLUS);
          scheduler.removeIfEmpty(site);
        }
        connections.openMore();
      }
    }
  }

  @GuardedBy("lock")
  private void addToSite(
      String domain,
      Route route,
      List<ActiveClaim> claims,
      long nowNanos,
      Map<Site, List<ActiveClaim>> arrived,
      PendingOutcomes outcomes) {
    switch (route) {
      case Route.ToSite toSite when !toSite.fits(assignment.config()) ->
          outcomes.returned(claims, CHANGED);
      case Route.ToSite toSite when suspensions.site(toSite.hostNames()).isPresent() ->
          returnSuspended(claims, suspensions.site(toSite.hostNames()).get());
      case Route.ToSite toSite -> {
        for (ActiveClaim claim : claims) {
          // An action for one domain can have started during the lookup for all domains.
          String own = assignment.receivers().hasDomains() ? claim.claim().domain() : domain;
          Site site = sites.of(toSite, own, claim.domainClaims().sender());
          sites.add(site, claim, nowNanos);
          arrived.computeIfAbsent(site, key -> new ArrayList<>()).add(claim);
        }
      }
      case Route.Refused(SmtpReply reply) -> {
        claims.forEach(claim -> sites.onUnrouted(claim.domainClaims()));
        handovers.onFailure(domain, reply, nowNanos);
        outcomes.refused(
            NoAnswer.isReason(reply)
                ? handovers.handOver(domain, claims, reply, nowNanos, outcomes)
                : claims,
            reply,
            AttemptRoute.NONE);
      }
    }
  }

  /**
   * Returns claims of a suspended site after their domains are suspended too. Otherwise they would
   * be claimed again at once.
   */
  private void returnSuspended(List<ActiveClaim> claims, String site) {
    SuspensionCheck current = suspensions;
    claims.stream()
        .collect(Collectors.groupingBy(claim -> claim.claim().domain()))
        .forEach((domain, some) -> {
          // On another thread, because the caller holds the lock.
          var _ =
              current
                  .suspendDomain(domain, site)
                  .whenCompleteAsync(
                      (_, _) ->
                          some.forEach(claim -> resources.recorder().returned(claim, SUSPENDED)),
                      resources.loops());
        });
  }

  /** Replaces the suspensions. Returns the waiting claims that are suspended now. */
  public void suspend(SuspensionCheck fresh) {
    try (var outcomes = new PendingOutcomes(resources.recorder())) {
      synchronized (lock) {
        suspensions = fresh;
        long now = System.nanoTime();
        for (Site site : List.copyOf(sites.all())) {
          Optional<String> suspended = fresh.site(site.route().hostNames());
          if (suspended.isPresent()) {
            returnSuspended(site.drain(), suspended.get());
          } else {
            outcomes.returned(site.takeIf(claim -> fresh.isSuspended(claim.claim())), SUSPENDED);
          }
          connections.dispatch(site, now, outcomes);
          scheduler.removeIfEmpty(site);
        }
      }
    }
  }

  /** Lets all sites connect again at once. */
  public void endHolds() {
    synchronized (lock) {
      long now = System.nanoTime();
      for (Site site : sites.all()) {
        site.hold = Optional.empty();
        site.siteSources().values().forEach(siteSource -> siteSource.holdUntilNanos = now);
        if (site.hasWaiting()) {
          reviews.at(site, now);
        }
      }
    }
  }

  /** Returns claims that match and wait for a connection to the queue. */
  public void returnWaiting(Predicate<Claim> condition, SmtpReply reason) {
    try (var outcomes = new PendingOutcomes(resources.recorder())) {
      synchronized (lock) {
        long now = System.nanoTime();
        for (Site site : List.copyOf(sites.all())) {
          List<ActiveClaim> matching = site.takeIf(claim -> condition.test(claim.claim()));
          if (!matching.isEmpty()) {
            outcomes.returned(matching, reason);
            connections.dispatch(site, now, outcomes);
            scheduler.removeIfEmpty(site);
          }
        }
      }
    }
  }

  /** Reviews the sites that are due: time alone may have changed something for them. */
  private void review() {
    try (var outcomes = new PendingOutcomes(resources.recorder())) {
      synchronized (lock) {
        if (connections.isStopping()) {
          return;
        }
        long now = System.nanoTime();
        List<Site> due = reviews.take(now);
        for (Site site : due) {
          sites.clearReachedLimits(site);
          connections.dispatchOnReview(site, now, outcomes);
        }
        connections.openMore();
        for (Site site : due) {
          review(site, now, outcomes);
        }
      }
    }
  }

  @GuardedBy("lock")
  private void review(Site site, long nowNanos, PendingOutcomes outcomes) {
    connections.moveOffExhaustedWarmUps(site, nowNanos, outcomes);
    if (site.hasWaiting()) {
      String cause = statusReader().waitCause(site);
      Duration expireAfter = site.settings().get(ReceiverKey.EXPIRE_AFTER);
      outcomes.deferred(
          site.takeUntil(nowNanos - expireAfter.toNanos()),
          OutcomeRecorder.notAttempted(expireAfter, cause),
          AttemptRoute.NONE);
      if (site.connections() == 0) {
        outcomes.deferred(
            site.takeIf(claim ->
                claim
                    .claim()
                    .message()
                    .timeLeft(nowNanos)
                    .filter(Duration::isNegative)
                    .isPresent()),
            TransactionPlanner.TOO_LATE,
            AttemptRoute.NONE);
      }
      if (site.refusedBy().isPresent() && site.opening == 0) {
        connections.deferWithoutOtherHost(site, cause, nowNanos, outcomes);
      }
    }
    boolean zoneFull =
        site.hasWaiting()
            && (scheduler.full() || scheduler.untested().waiting().contains(site))
            && scheduler.wantsMore(site, nowNanos);
    if ((zoneFull || site.busy() >= scheduler.connectionsMax())
        && site.first()
            .filter(claim -> nowNanos - claim.sinceNanos() >= DomainClaimLimiter.REVIEW_NANOS)
            .isPresent()) {
      fullUntilNanos = nowNanos + FULL_NANOS;
    }
    connections.reviewSilence(site, zoneFull, nowNanos, outcomes);
    // Otherwise the mail behind silent hosts would keep other mail from being claimed.
    boolean staysInWindow =
        zoneFull && (scheduler.full() || !scheduler.untested().isBlocked(nowNanos));
    DomainClaimLimiter.DomainDemand demand =
        new DomainClaimLimiter.DomainDemand(
            sites.hasNoConnectionShare(site), !sites.usable(site, nowNanos), staysInWindow);
    List<ActiveClaim> surplus = new ArrayList<>(0);
    Optional<Long> next = claimLimiter.review(site, demand, nowNanos, surplus);
    outcomes.returned(surplus, DomainClaimLimiter.SURPLUS);
    outcomes.deferred(
        claimLimiter.takeUnlimited(site, nowNanos),
        DomainClaimLimiter.NO_MEMORY,
        AttemptRoute.NONE);
    next.ifPresent(at -> reviews.at(site, at));
    connections.scheduleResume(site);
    for (SiteSource siteSource : site.siteSources().values()) {
      if (siteSource.readyNanos.isPresent() && siteSource.readyNanos.get() - nowNanos > 0) {
        reviews.at(site, siteSource.readyNanos.get());
      }
    }
    scheduler.removeIfEmpty(site);
  }

  /**
   * Applies a new assignment. If the next hop has changed, or this node no longer serves the zone,
   * all waiting claims return to the queue.
   */
  public void update(ZoneAssignment fresh) {
    try (var outcomes = new PendingOutcomes(resources.recorder())) {
      synchronized (lock) {
        boolean moved =
            !fresh.config().hosts().equals(assignment.config().hosts())
                || fresh.config().port() != assignment.config().port()
                || !fresh.config().security().equals(assignment.config().security());
        assignment = fresh;
        connections.endThoseWithoutAddress();
        followSources();
        scheduler.connectionsMax(fresh.connections() - inherited);
        SiteRegistry.Changes changes = sites.follow(fresh);
        long now = System.nanoTime();
        changes.replaced().forEach(site -> claimLimiter.free(site, now));
        claimLimiter.wants(claimsWanted());
        if (moved || connections.closedReason().isPresent()) {
          SmtpReply reason = moved ? CHANGED : connections.closedReason().orElse(CHANGED);
          changes.moving().forEach(moving -> outcomes.returned(List.of(moving.claim()), reason));
          outcomes.returned(drainAll(), reason);
          claimLimiter.freeAll();
          connections.endAttemptsIfLent();
        } else {
          applySiteChanges(changes, now, outcomes);
        }
        connections.openMore();
      }
    }
  }

  @GuardedBy("lock")
  private void applySiteChanges(
      SiteRegistry.Changes changes, long nowNanos, PendingOutcomes outcomes) {
    for (Site site : changes.replaced()) {
      for (SiteSource siteSource : site.siteSources().values()) {
        connections.closeIdle(List.copyOf(siteSource.idle()));
      }
      scheduler.removeIfEmpty(site);
    }
    for (SiteRegistry.Moving moving : changes.moving()) {
      Site site =
          sites.of(
              moving.route(),
              moving.claim().claim().domain(),
              moving.claim().domainClaims().sender());
      sites.add(site, moving.claim(), nowNanos);
    }
    for (Site site : List.copyOf(sites.all())) {
      for (SiteSource siteSource : List.copyOf(site.siteSources().values())) {
        connections.closeUnusable(siteSource, nowNanos);
        int excess = resources.connectionLimits().excess(siteSource.siteLimits.caps());
        connections.closeIdle(siteSource.idle().stream().limit(excess).toList());
      }
      if (!sites.hasNoConnectionShare(site)) {
        claimLimiter.freeZeroLimits(site, nowNanos);
      }
      connections.dispatch(site, nowNanos, outcomes);
    }
    connections.closeIdle(scheduler.idleAboveLimit());
  }

  @GuardedBy("lock")
  private List<ActiveClaim> drainAll() {
    List<ActiveClaim> waiting = new ArrayList<>();
    resolving.values().forEach(waiting::addAll);
    resolving.clear();
    for (Site site : List.copyOf(sites.all())) {
      waiting.addAll(site.drain());
      scheduler.removeIfEmpty(site);
    }
    connections.closeIdle(scheduler.idle());
    return waiting;
  }

  /**
   * Starts no more attempts and returns all waiting claims.
   *
   * @return completes when the last claim has its outcome
   */
  public CompletableFuture<Void> stop() {
    try (var outcomes = new PendingOutcomes(resources.recorder())) {
      synchronized (lock) {
        connections.stop();
        reviews.close();
        outcomes.returned(drainAll(), connections.closedReason().orElseThrow());
        claimLimiter.wants(0);
        claimLimiter.freeAll();
      }
    }
    return openClaims.drained();
  }

  /** Ends the transactions that are still in progress after {@link #stop}. */
  public void abandon() {
    Map<PooledConnection, SmtpTransaction<ActiveClaim>> left;
    synchronized (lock) {
      left = Map.copyOf(connections.transactions());
    }
    left.forEach((pooled, transaction) ->
        pooled.connection().execute(() -> transaction.stop(ZoneConnections.STOPPING)));
  }

  /** Starts a connection without mail to a host; empty if this node does not serve the zone. */
  public Optional<CompletableFuture<ConnectionCheck.Result>> test(String host) {
    synchronized (lock) {
      return connections.test(
          MxResolver.ofHost(assignment.config(), host),
          TlsLevel.NONE,
          TEST_TIMEOUT,
          sources.sources());
    }
  }

  /** Starts a connection without mail to a site; empty if the site may get no connection now. */
  public Optional<CompletableFuture<ConnectionCheck.Result>> test(Route.ToSite site) {
    synchronized (lock) {
      return scheduler.full() || suspensions.site(site.hostNames()).isPresent()
          ? Optional.empty()
          : connections.test(
              site,
              TlsLevel.OPPORTUNISTIC,
              ConnectionAttempt.HANDSHAKE_PATIENCE,
              sources.sources());
    }
  }

  // Events of connections, on event loops.

  @Override
  public ConnectionAttempt.Listener attemptListener(ZoneConnections.Opening opening) {
    return new ConnectionAttempt.Listener() {
      @Override
      public Optional<ConnectionAttempt.Reservation> reservation() {
        return opening.reservation();
      }

      @Override
      public boolean lowerLimit() {
        synchronized (lock) {
          return connections.lowerLimit(opening);
        }
      }

      @Override
      public boolean useHost(String host, InetAddress address) {
        synchronized (lock) {
          return connections.useHost(opening, host, address, System.nanoTime());
        }
      }

      @Override
      public void onDelayed() {
        synchronized (lock) {
          connections.onDelayed(opening);
        }
      }

      @Override
      public void onConnected(SmtpConnection connection) {
        PooledConnection pooled;
        synchronized (lock) {
          pooled = connections.onConnected(opening, connection);
        }
        resources.metrics().connected(name);
        connection.channel().closeFuture().addListener(done -> onClosed(pooled));
        proceed(pooled, false, false);
      }

      @Override
      public void onRefused(SmtpReply reply, String host, boolean hasOtherFamily) {
        String hostName = AttemptRoute.hostName(host);
        var _ =
            countRefusal(
                opening.siteSource(),
                List.of(),
                host,
                reply,
                resources.classifier().classify(hostName, reply),
                hasOtherFamily);
      }

      @Override
      public void onFailed(ConnectionAttempt.Failure failure, SmtpReply reply, String host) {
        resources.metrics().missed(name, failure);
        try (var outcomes = new PendingOutcomes(resources.recorder())) {
          synchronized (lock) {
            connections.onConnectFailed(opening, failure, reply, host, System.nanoTime(), outcomes);
          }
        }
      }

      @Override
      public void onLeaseLost(SmtpReply reason) {
        try (var outcomes = new PendingOutcomes(resources.recorder())) {
          synchronized (lock) {
            connections.onLeaseLost(opening, reason, System.nanoTime(), outcomes);
          }
        }
      }
    };
  }

  /**
   * Counts a refusal for metrics and automatic actions.
   *
   * @param recipients refused recipients; none if the host refused the connection
   * @param hasOtherFamily whether the source can still try the other address family
   * @return the mail from the source that the site would refuse, too
   */
  private Reach countRefusal(
      SiteSource siteSource,
      List<ActiveClaim> recipients,
      String host,
      SmtpReply reply,
      Classification classification,
      boolean hasOtherFamily) {
    resources.metrics().refused(name, classification.category());
    long now = System.nanoTime();
    Optional<Claim> witness = witness(recipients, reply);
    Optional<String> domain = witness.filter(_ -> isAfterRecipient(reply)).map(Claim::domain);
    Classification.Scope scope =
        isAfterRecipient(reply) && domain.isEmpty()
            ? Classification.Scope.DELIVERY
            : classification.scope();
    // A pause would also stop the address of the other family.
    Reach reach =
        hasOtherFamily && isAboutSource(classification)
            ? Reach.DELIVERY
            : switch (scope) {
              case CONNECTION -> Reach.SITE;
              case RECIPIENTS -> confirm(siteSource, classification, witness.orElseThrow(), now);
              case SENDER, DELIVERY -> Reach.DELIVERY;
            };
    Optional<Sender> sender =
        witness.filter(_ -> scope == Classification.Scope.SENDER).map(one -> one.flow().sender());
    List<RefusalListener.Refusal> refusals = new ArrayList<>(0);
    synchronized (lock) {
      Site refusing = siteSource.site();
      TrafficMeter meter =
          sender.map(named -> refusing.trafficOf(named, now)).orElse(refusing.traffic);
      TrafficMeter ofDomain =
          domain
              .filter(_ -> sender.isEmpty())
              .map(one -> refusing.trafficTo(one, now))
              .orElse(meter);
      Stream.of(refusing.traffic, meter, ofDomain)
          .distinct()
          .forEach(each -> each.onRefused(recipients.size(), now));
      for (AutomationRule rule : rules(refusing, classification)) {
        if (counts(rule, classification) && mayApply(rule, scope, reach)) {
          refusals.add(
              new RefusalListener.Refusal(
                  name,
                  // Not the other MX hosts: anybody can list those of a large receiver next to
                  // their own.
                  assignment.receivers().siteName(List.of(AttemptRoute.hostName(host))),
                  siteSource.source().text(),
                  host,
                  reply,
                  classification,
                  witness.filter(_ -> scope != Classification.Scope.CONNECTION).map(Zone::mailbox),
                  sender,
                  // For a rule with a higher number, the cluster counts the domains.
                  domain
                      .filter(_ -> reach != Reach.SITE || rule.times() > 1)
                      .map(one -> new RefusalListener.Domain(one, traffic(ofDomain, now))),
                  rule,
                  traffic(meter, now)));
        }
      }
    }
    refusals.forEach(resources.refusals()::onRefusal);
    return reach;
  }

  private static RefusalListener.Traffic traffic(TrafficMeter meter, long nowNanos) {
    return new RefusalListener.Traffic(
        meter.sentPerMinute(nowNanos), meter.acceptedPerMinute(nowNanos));
  }

  /** Returns the rules for a refusal. One that pauses the source counts as a blocklisting, too. */
  private static List<AutomationRule> rules(Site site, Classification refusal) {
    Automation automation = site.settings().get(ReceiverKey.AUTOMATION);
    return Stream.concat(
            automation.rules(refusal.category()).stream(),
            automation.rules(ReplyCategory.IP_BLOCKLISTED).stream()
                .filter(rule -> refusal.action() == ReplyAction.PAUSE_SOURCE && rule.endsByTest()))
        .distinct()
        .toList();
  }

  /** Counts the witness of a refusal, unless the mail was sent before a pause that has begun. */
  private static Reach confirm(
      SiteSource siteSource, Classification refusal, Claim witness, long nowNanos) {
    return siteSource.health().activePause(nowNanos).isPresent()
        ? Reach.DELIVERY
        : siteSource.witnesses().onRefused(refusal.category(), witness.domain(), mailbox(witness));
  }

  private static boolean isAboutSource(Classification refusal) {
    return refusal.action() == ReplyAction.SWITCH_SOURCE
        || refusal.action() == ReplyAction.PAUSE_SOURCE;
  }

  private static boolean isAfterRecipient(SmtpReply reply) {
    ReplyContext.Stage stage = reply.context().stage();
    return stage != ReplyContext.Stage.CONNECTION && stage != ReplyContext.Stage.MAIL;
  }

  /**
   * Returns the recipient for which a reply counts. One reply is one witness, however many
   * recipients it refuses. Empty if there is none, or if one of several domains may have written
   * it.
   */
  private static Optional<Claim> witness(List<ActiveClaim> recipients, SmtpReply reply) {
    // A host that closes the connection after one RCPT has not refused the other recipients.
    List<Claim> refused =
        recipients.stream()
            .map(ActiveClaim::claim)
            .filter(claim ->
                recipients.size() == 1
                    || reply.context().stage() != ReplyContext.Stage.RCPT
                    || reply.context().recipients().contains(claim.recipient()))
            .toList();
    return isAfterRecipient(reply) && refused.stream().map(Claim::domain).distinct().count() > 1
        ? Optional.empty()
        : refused.stream().min(Comparator.comparingInt(Claim::seq));
  }

  /** Returns the address of a recipient in lower case, without a subaddress. */
  private static String mailbox(Claim claim) {
    String address = AsciiCase.lower(claim.recipient());
    int plus = address.indexOf('+');
    int at = address.lastIndexOf('@');
    return plus > 0 && plus < at ? address.substring(0, plus) + address.substring(at) : address;
  }

  /** Returns whether a refusal is a reason for an automatic action. */
  private static boolean counts(AutomationRule rule, Classification refusal) {
    return switch (refusal.category()) {
      // A limit of one recipient says nothing about the site.
      case RATE_LIMITED ->
          refusal.action() != ReplyAction.DEFER || refusal.scope() == Classification.Scope.SENDER;
      // One vague text, or a listed link in the message, must not pause a source.
      case IP_BLOCKLISTED ->
          refusal.action() == ReplyAction.PAUSE_SOURCE
              || rule.action() != AutomationRule.Action.PAUSE_SOURCE
              || rule.times() > 1;
      default -> true;
    };
  }

  /**
   * Returns false if one recipient would decide about other mail. For rules with a higher number,
   * the cluster counts each mailbox once.
   */
  private static boolean mayApply(AutomationRule rule, Classification.Scope scope, Reach reach) {
    return reach != Reach.DELIVERY
        || rule.action() == AutomationRule.Action.ALERT
        || scope == Classification.Scope.SENDER
        || (rule.times() > 1 && scope == Classification.Scope.RECIPIENTS);
  }

  @Override
  public void proceed(PooledConnection pooled, boolean accepted, boolean exhausted) {
    Runnable next;
    try (var outcomes = new PendingOutcomes(resources.recorder())) {
      synchronized (lock) {
        next = connections.next(pooled, accepted, exhausted, System.nanoTime(), outcomes);
      }
    }
    next.run();
  }

  private void onClosed(PooledConnection pooled) {
    try (var outcomes = new PendingOutcomes(resources.recorder())) {
      synchronized (lock) {
        connections.onClosed(pooled, System.nanoTime(), outcomes);
      }
    }
  }

  @Override
  public SmtpTransaction.Listener<ActiveClaim> transactionListener(PooledConnection pooled) {
    return new TransactionListener(pooled);
  }

  /** Reports the results of transactions over one connection. */
  private final class TransactionListener implements SmtpTransaction.Listener<ActiveClaim> {
    private final PooledConnection pooled;
    private final SmtpConnection connection;

    private TransactionListener(PooledConnection pooled) {
      this.pooled = pooled;
      this.connection = pooled.connection();
    }

    @Override
    public void onMailAnswered(String sender, Optional<SmtpReply> refusal) {
      if (pooled.proven && refusal.isEmpty()) {
        return;
      }
      try (var outcomes = new PendingOutcomes(resources.recorder())) {
        synchronized (lock) {
          connections.onMailAnswered(pooled, sender, refusal, System.nanoTime(), outcomes);
        }
      }
    }

    @Override
    public void onTimeout() {
      synchronized (lock) {
        connections.onTimeout(pooled, System.nanoTime());
      }
    }

    @Override
    public void onDelivered(List<ActiveClaim> recipients, SmtpReply reply) {
      SiteSource siteSource = pooled.siteSource();
      recipients.forEach(claim -> siteSource.witnesses().onDelivered(claim.claim().domain()));
      if (siteSource.isOnTest(System.nanoTime())) {
        siteSource.testedPauses.forEach(resources.refusals()::onTestPassed);
      }
      AttemptRoute route = connection.route();
      recipients.forEach(claim -> resources.recorder().delivered(claim, reply, route));
    }

    @Override
    public void onUnsendable(List<ActiveClaim> recipients, SmtpReply reason) {
      AttemptRoute route = connection.route();
      // This node causes temporary failures and policy failures (5.7.x, RFC 3463 3.8), so they
      // must not count as refusals by the host.
      boolean isLocal = !reason.permanent() || reason.lines().getFirst().startsWith("5.7.");
      AttemptRoute responsible = isLocal ? route.withoutHost() : route;
      recipients.forEach(claim -> resources.recorder().refused(claim, reason, responsible));
    }

    @Override
    public void onDeferred(List<ActiveClaim> recipients, SmtpReply reply) {
      AttemptRoute route = connection.route();
      recipients.forEach(claim -> resources.recorder().deferred(claim, reply, route));
    }

    @Override
    public void onReturned(List<ActiveClaim> recipients, SmtpReply reason) {
      recipients.forEach(claim -> resources.recorder().returned(claim, reason));
    }

    @Override
    public void onRefused(List<ActiveClaim> recipients, SmtpReply reply) {
      AttemptRoute route = connection.route();
      Classification classification = connection.classify(reply);
      boolean hasOtherFamily = ZoneConnections.hasOtherFamily(pooled);
      Reach reach =
          countRefusal(
              pooled.siteSource(), recipients, route.host(), reply, classification, hasOtherFamily);
      if (!connection.encrypted()
          && classification.category() == ReplyCategory.TLS_REQUIRED
          && classification.scope() != Classification.Scope.DELIVERY) {
        resources.connectionContext().tlsHistory().onRequired(connection.remote());
        onDeferred(recipients, reply);
        return;
      }
      try (var outcomes = new PendingOutcomes(resources.recorder())) {
        if (hasOtherFamily && isAboutSource(classification)) {
          synchronized (lock) {
            connections.tryOtherFamily(pooled, recipients, reply, System.nanoTime(), outcomes);
          }
          return;
        }
        if (classification.category() == ReplyCategory.GREYLISTED) {
          synchronized (lock) {
            connections.onGreylisted(pooled, recipients.size());
          }
        }
        switch (action(classification)) {
          case BOUNCE -> outcomes.bounced(recipients, reply, route);
          case DEFER -> defer(recipients, reply, classification, outcomes);
          case SLOW_DOWN -> {
            synchronized (lock) {
              connections.slowDown(pooled, reply, reach, System.nanoTime());
            }
            outcomes.deferred(recipients, reply, route);
          }
          case SWITCH_SOURCE -> outcomes.refused(switchSource(recipients, outcomes), reply, route);
          case PAUSE_SOURCE -> {
            if (reach == Reach.SITE && classification.action() == ReplyAction.PAUSE_SOURCE) {
              synchronized (lock) {
                connections.onBlocklisted(pooled, recipients, reply, System.nanoTime(), outcomes);
              }
            } else {
              if (reach == Reach.DOMAIN) {
                resources.metrics().blocklisted(name); // The automatic action pauses the source.
              }
              outcomes.deferred(switchSource(recipients, outcomes), reply, route);
            }
          }
        }
      }
    }

    /** Returns what follows from a refusal. The block of a source bounces no mail that tests it. */
    private ReplyAction action(Classification refusal) {
      boolean mayBeBlock =
          refusal.category() == ReplyCategory.IP_BLOCKLISTED || isAboutSource(refusal);
      return mayBeBlock && pooled.siteSource().isOnTest(System.nanoTime())
          ? ReplyAction.PAUSE_SOURCE
          : refusal.action();
    }

    /** Returns the recipients for which there is no other source. */
    private List<ActiveClaim> switchSource(List<ActiveClaim> recipients, PendingOutcomes outcomes) {
      synchronized (lock) {
        return connections.switchSource(pooled, recipients, System.nanoTime(), outcomes);
      }
    }

    private void defer(
        List<ActiveClaim> recipients,
        SmtpReply reply,
        Classification classification,
        PendingOutcomes outcomes) {
      boolean otherHostMayAccept =
          reply.code() / 100 == 4
              && !reply.lines().getFirst().startsWith("4.7.")
              && classification.category() != ReplyCategory.GREYLISTED;
      List<ActiveClaim> left =
          otherHostMayAccept ? tryAnotherHost(recipients, reply, outcomes) : recipients;
      outcomes.deferred(left, reply, connection.route());
    }

    @Override
    public void onLost(List<ActiveClaim> recipients, SmtpReply reason) {
      try (var outcomes = new PendingOutcomes(resources.recorder())) {
        outcomes.refused(tryAnotherHost(recipients, reason, outcomes), reason, connection.route());
      }
    }

    /** Returns the recipients that cannot be sent to another host of the site. */
    private List<ActiveClaim> tryAnotherHost(
        List<ActiveClaim> recipients, SmtpReply reply, PendingOutcomes outcomes) {
      if (!connection.hasAlternative()) {
        return recipients;
      }
      synchronized (lock) {
        return connections.tryAnotherHost(pooled, recipients, reply, System.nanoTime(), outcomes);
      }
    }

    @Override
    public void onRetryNow(ActiveClaim recipient) {
      try (var outcomes = new PendingOutcomes(resources.recorder())) {
        synchronized (lock) {
          connections.retryNow(pooled, recipient, System.nanoTime(), outcomes);
        }
      }
    }

    @Override
    public CompletableFuture<Void> outcomesWritten() {
      return resources.recorder().written();
    }

    @Override
    public void onEnd(boolean accepted, boolean exhausted) {
      proceed(pooled, accepted, exhausted);
    }
  }

  @Override
  public boolean keepsIdleConnection(PooledConnection pooled) {
    synchronized (lock) {
      return connections.keepsOpen(pooled, System.nanoTime());
    }
  }

  @Override
  public void relieve() {
    synchronized (lock) {
      connections.relieve(System.nanoTime());
    }
  }

  // Events of limits that zones share.

  @Override
  public void onRoomForConnection(SiteSource siteSource) {
    synchronized (lock) {
      connections.onRoomForConnection(siteSource);
    }
  }

  @Override
  public void onConnectionWanted(PooledConnection pooled) {
    synchronized (lock) {
      connections.closeIfIdle(pooled);
    }
  }

  @Override
  public void onSendsGranted(Site site) {
    synchronized (lock) {
      connections.onSendsGranted(site, System.nanoTime());
    }
  }

  // Status.

  /** Returns the status of each site, by source. */
  public List<SiteStatus> siteStatuses() {
    List<SiteStatus> statuses = new ArrayList<>();
    forEachSite((reader, site) -> {
      // Recipients on their way to another host after a refusal belong to the same site.
      if (site.refusedBy().isEmpty()) {
        reader.addStates(site, statuses);
      }
    });
    return statuses;
  }

  /** Returns the present sites, and the last ones that have left memory. */
  public List<SiteReport> siteReports() {
    List<SiteReport> reports = new ArrayList<>();
    forEachSite((reader, site) -> {
      if (site.refusedBy().isEmpty()) {
        reports.add(reader.report(site));
      }
    });
    synchronized (lock) {
      ZoneStatusReader reader = statusReader();
      sites.forgotten().forEach(hosts -> reports.add(reader.report(hosts)));
    }
    return reports;
  }

  /**
   * Visits all sites. There can be a hundred thousand, so the lock is released after every few
   * sites. Sites that are removed meanwhile are visited with nothing left in them.
   */
  private void forEachSite(BiConsumer<ZoneStatusReader, Site> visitor) {
    List<Site> all;
    synchronized (lock) {
      all = List.copyOf(sites.all());
    }
    for (int from = 0; from < all.size(); from += SITES_PER_LOCK) {
      synchronized (lock) {
        ZoneStatusReader reader = statusReader();
        for (Site site : all.subList(from, Math.min(all.size(), from + SITES_PER_LOCK))) {
          visitor.accept(reader, site);
        }
      }
      if (from + SITES_PER_LOCK < all.size()) {
        // Without a pause this thread takes the lock again before waiting threads wake up.
        LockSupport.parkNanos(LOCK_PAUSE_NANOS);
      }
    }
  }

  @GuardedBy("lock")
  private ZoneStatusReader statusReader() {
    return new ZoneStatusReader(name, assignment, scheduler);
  }

  /** Returns the status of a domain's claims. */
  public DomainStatus domainStatus(String domain, Sender sender) {
    synchronized (lock) {
      Optional<DomainClaims> claims =
          claimLimiter.known(
              domain, Optional.of(sender).filter(assignment.receivers()::hasActionFor));
      return statusReader()
          .status(
              claims,
              claims.flatMap(sites::siteOf),
              Math.max(0, openClaims.count() - claimLimiter.slowLookupClaims()),
              claimsWanted());
    }
  }

  /**
   * Returns the sites that use the zone's connections.
   *
   * @param limit name of a connection limit; empty for all connections
   */
  public List<ConnectionUsage> connectionUsage(Optional<String> limit) {
    List<ConnectionUsage> users = new ArrayList<>();
    forEachSite((reader, site) -> reader.addUsers(site, limit, users));
    return users;
  }

  /** Returns the progress of a claim; empty if this zone does not have it. */
  public Optional<CompletableFuture<Optional<ClaimProgress>>> progress(String messageId, int seq) {
    Optional<ClaimProgress> found;
    synchronized (lock) {
      found = statusReader().resolving(resolving.values(), messageId, seq);
    }
    if (found.isEmpty()) {
      List<ClaimProgress> waiting = new ArrayList<>(1);
      forEachSite((reader, site) -> {
        if (waiting.isEmpty()) {
          reader.waiting(site, messageId, seq).ifPresent(waiting::add);
        }
      });
      found = waiting.stream().findFirst();
    }
    if (found.isPresent()) {
      return Optional.of(CompletableFuture.completedFuture(found));
    }
    // Last, because a claim that has waited at its site can be in a transaction by now.
    synchronized (lock) {
      return statusReader().inTransaction(connections.transactions(), messageId, seq);
    }
  }
}
