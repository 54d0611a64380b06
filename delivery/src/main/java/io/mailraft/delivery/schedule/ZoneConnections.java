package io.mailraft.delivery.schedule;

import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.value.TlsLevel;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.config.zone.ZoneSecurity;
import io.mailraft.delivery.outcome.PendingOutcomes;
import io.mailraft.delivery.reach.ConnectionCheck;
import io.mailraft.delivery.reach.NoAnswer;
import io.mailraft.delivery.reach.TestConnection;
import io.mailraft.delivery.reply.Classification;
import io.mailraft.delivery.route.DefaultSources;
import io.mailraft.delivery.route.Route;
import io.mailraft.delivery.route.Source;
import io.mailraft.delivery.schedule.RefusalWitnesses.Reach;
import io.mailraft.delivery.schedule.claim.ActiveClaim;
import io.mailraft.delivery.schedule.limit.ConnectionCharge;
import io.mailraft.delivery.schedule.limit.SendPermitQueue;
import io.mailraft.delivery.schedule.limit.SiteLimits;
import io.mailraft.delivery.smtp.AttemptRoute;
import io.mailraft.delivery.smtp.ConnectionAttempt;
import io.mailraft.delivery.smtp.IdlePhase;
import io.mailraft.delivery.smtp.RefusingHost;
import io.mailraft.delivery.smtp.SmtpConnection;
import io.mailraft.delivery.smtp.SmtpTransaction;
import io.mailraft.delivery.smtp.TlsHistory;
import io.mailraft.delivery.tls.TlsPolicy;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.runtime.flow.Priority;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Connections of one zone and what they do next. Guarded by the zone's lock.
 *
 * <p>This class opens connections and starts transactions. Their events arrive on event loops; a
 * {@link Listener} takes the lock and passes them on.
 */
final class ZoneConnections {
  /** Longest time for which a claim waits for sends of an exhausted warm-up. */
  private static final long WARM_UP_WAIT_NANOS = TimeUnit.MINUTES.toNanos(2);

  private static final long RELIEF_MILLIS = 1000;

  /** Longest usual time for the greeting and TLS. */
  private static final long QUICK_OPENING_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** Time after the final dot from which a connection is one of the {@link StalledConnections}. */
  private static final Duration DOT_SILENCE_MAX = Duration.ofSeconds(10);

  /** Longest time for which recipients wait for another host after a host has refused them. */
  private static final long OTHER_HOST_WAIT_NANOS = TimeUnit.SECONDS.toNanos(10);

  static final SmtpReply STOPPING = SmtpReply.of(451, "4.3.2", "This node is stopping");
  private static final SmtpReply ADDRESS_LEFT =
      SmtpReply.of(451, "4.4.2", "The source address has left this machine");
  private static final SmtpReply UNSERVED =
      SmtpReply.of(451, "4.3.2", "This node has no share of the zone's connection limit");
  private static final SmtpReply CHANGED = SmtpReply.of(451, "4.3.5", "The zone has changed");
  private static final SmtpReply WARM_UP_EXHAUSTED =
      SmtpReply.of(451, "4.3.2", "All sources of this node have reached their daily warm-up limit");
  private static final SmtpReply ZONE_CHANGED =
      SmtpReply.of(
          451, "4.3.5", "An automatic action passes mail for this receiver to another zone");
  private static final SmtpReply OVERFLOW =
      SmtpReply.of(
          451, "4.3.5", "The warm-up has no sends left today; mail continues in the overflow zone");
  private static final SmtpReply NO_SHARE =
      SmtpReply.of(451, "4.3.2", "This node's share of the connection limit for the receiver is 0");

  /** Receives events of connections, on event loops and without the zone's lock. */
  interface Listener {

    /** Returns the listener of an attempt to open a connection. */
    ConnectionAttempt.Listener attemptListener(Opening opening);

    /** Returns the listener of the transactions over a connection. */
    SmtpTransaction.Listener<ActiveClaim> transactionListener(PooledConnection pooled);

    /** Calls {@link ZoneConnections#next}, and runs its result. */
    void proceed(PooledConnection pooled, boolean accepted, boolean exhausted);

    /** Returns whether an idle connection stays open although its time is over. */
    boolean keepsIdleConnection(PooledConnection pooled);

    /** Calls {@link ZoneConnections#relieve}. */
    void relieve();
  }

  /** A connection that is being opened. */
  static final class Opening {
    private final SiteSource siteSource;
    private final ConnectionCharge charge;
    private final boolean ahead;
    private final Optional<ConnectionAttempt.Reservation> reservation;
    private final ConnectionProtection protection;
    private Optional<ConnectionAttempt> attempt = Optional.empty();

    private Opening(
        SiteSource siteSource, ConnectionCharge charge, ConnectionProtection protection) {
      this.protection = protection;
      this.siteSource = siteSource;
      this.charge = charge;
      this.reservation =
          charge.address.map(address -> new ConnectionAttempt.Reservation(charge.host, address));
      this.ahead = siteSource.blocked();
    }

    SiteSource siteSource() {
      return siteSource;
    }

    Optional<ConnectionAttempt.Reservation> reservation() {
      return reservation;
    }

    /** Called once, when the attempt has ended. */
    private void end() {
      attempt.ifPresent(siteSource.attempts()::remove);
    }
  }

  private final EngineResources resources;
  private final SiteRegistry sites;
  private final ConnectionScheduler scheduler;
  private final DomainClaimLimiter claimLimiter;
  private final SiteReviewTimer reviews;
  private final SiteFailures failures;
  private final Handovers handovers;
  private final TransactionPlanner planner;
  private final Listener listener;
  private final Map<PooledConnection, SmtpTransaction<ActiveClaim>> transactions = new HashMap<>();
  private Optional<SmtpReply> proxyFailure = Optional.empty();
  private boolean reliefScheduled;
  private volatile boolean stopping;

  ZoneConnections(
      String zone,
      EngineResources resources,
      SiteRegistry sites,
      ConnectionScheduler scheduler,
      DomainClaimLimiter claimLimiter,
      SiteReviewTimer reviews,
      Handovers handovers,
      Listener listener) {
    this.resources = resources;
    this.sites = sites;
    this.scheduler = scheduler;
    this.claimLimiter = claimLimiter;
    this.reviews = reviews;
    this.listener = listener;
    this.handovers = handovers;
    this.failures = new SiteFailures(zone, resources, sites, scheduler, claimLimiter, handovers);
    this.planner =
        new TransactionPlanner(
            sites,
            claimLimiter,
            resources.transactionContext().lease(),
            resources.transactionContext().limits(),
            resources.transactionContext().returnPaths());
  }

  /** Opens no more connections and starts no more transactions. */
  void stop() {
    stopping = true;
  }

  boolean isStopping() {
    return stopping;
  }

  /** Returns the transactions in progress. */
  Map<PooledConnection, SmtpTransaction<ActiveClaim>> transactions() {
    return transactions;
  }

  /** Returns why the zone takes no claims now; empty if it does. */
  Optional<SmtpReply> closedReason() {
    if (stopping) {
      return Optional.of(STOPPING);
    }
    return sites.plan().connections() == 0 ? Optional.of(UNSERVED) : proxyFailure;
  }

  /** Sets why the zone has no source left on this node; empty if it has one. */
  void proxyFailure(Optional<SmtpReply> reason) {
    proxyFailure = reason;
  }

  /** Returns why a claim cannot wait at a site again; empty if it can. */
  private Optional<SmtpReply> closedReason(Site site) {
    return closedReason()
        .or(() ->
            site.route().fits(sites.plan().config()) ? Optional.empty() : Optional.of(CHANGED));
  }

  /**
   * Uses connections for the claims that wait at a site, after something has changed there: idle
   * connections get work, more are requested, or the claims leave because no source can be used.
   */
  void dispatch(Site site, long nowNanos, PendingOutcomes outcomes) {
    dispatchOnReview(site, nowNanos, outcomes);
    if (!site.domainClaims().isEmpty() || site.hasWaiting()) {
      reviews.at(site, nowNanos + DomainClaimLimiter.REVIEW_NANOS);
      scheduleResume(site);
    }
  }

  /** Reviews a site at the end of its hold. */
  void scheduleResume(Site site) {
    site.hold.ifPresent(hold -> reviews.at(site, hold.untilNanos()));
  }

  /** Does the same as {@link #dispatch} without scheduling the next review. */
  void dispatchOnReview(Site site, long nowNanos, PendingOutcomes outcomes) {
    if (site.hasWaiting()) {
      changeZone(site, nowNanos, outcomes);
    }
    if (site.hasWaiting()) {
      if (sites.hasNoConnectionShare(site)) {
        claimLimiter.onNoConnectionShare(site, nowNanos);
        outcomes.returned(site.drain(), NO_SHARE);
      } else if (!sites.usable(site, nowNanos)) {
        failures
            .awaitProbe(site, nowNanos, outcomes)
            .ifPresentOrElse(
                probeNanos -> reviews.at(site, probeNanos),
                () -> failures.deferPaused(site, nowNanos, outcomes));
      } else {
        var _ = useIdle(site, nowNanos);
        scheduler.update(site);
      }
    }
    scheduler.removeIfEmpty(site);
  }

  /**
   * Passes waiting claims to another zone, because of an automatic action or because all warm-ups
   * of the pool are used up for the day.
   */
  private void changeZone(Site site, long nowNanos, PendingOutcomes outcomes) {
    // After each pause, mail tests an unreachable site. Otherwise its outage would never end.
    Optional<String> byAction =
        site.nextZone()
            .filter(_ ->
                !sites.usable(site, nowNanos)
                    || !sites.plan().receivers().isUnreachable(site.route().mxHosts()));
    Optional<String> overflow = sites.plan().config().pool().overflow();
    boolean exhausted =
        byAction.isEmpty()
            && overflow.isPresent()
            && sites.affinity().warmUpExhausted(site, nowNanos);
    if (byAction.isEmpty() && !exhausted) {
      return;
    }
    String next = byAction.or(() -> overflow).orElseThrow();
    Predicate<ActiveClaim> isForOtherNode =
        waiting -> exhausted && sites.affinity().otherNodeMayTry(waiting.claim());
    for (ActiveClaim claim : site.takeIf(isForOtherNode.or(each -> each.claim().mayChangeZone()))) {
      if (isForOtherNode.test(claim)) {
        outcomes.unfit(claim);
      } else {
        outcomes.toZone(claim, next, exhausted ? OVERFLOW : ZONE_CHANGED);
      }
    }
  }

  /**
   * Moves claims whose source has used its warm-up for the day to other sources of this node, or to
   * other nodes. A claim that no other node may have in this attempt returns to the queue later.
   */
  void moveOffExhaustedWarmUps(Site site, long nowNanos, PendingOutcomes outcomes) {
    boolean moved = false;
    for (SiteSource siteSource : List.copyOf(site.siteSources().values())) {
      moved |= sites.unpin(siteSource, nowNanos);
    }
    if (site.hasWaiting() && sites.affinity().warmUpExhausted(site, nowNanos)) {
      for (ActiveClaim claim : site.drain()) {
        if (sites.affinity().otherNodeMayTry(claim.claim())) {
          outcomes.unfit(claim);
        } else if (sites.affinity().otherNodesHaveSources()
            && nowNanos - claim.sinceNanos() >= WARM_UP_WAIT_NANOS) {
          outcomes.returned(List.of(claim), WARM_UP_EXHAUSTED);
        } else {
          sites.add(site, claim, nowNanos);
        }
      }
    } else if (moved) {
      dispatchOnReview(site, nowNanos, outcomes);
      openMore();
    }
  }

  /** Gives idle connections something to do. Returns how many. */
  private int useIdle(Site site, long nowNanos) {
    int used = 0;
    int messages = site.messages();
    for (SiteSource siteSource : sites.balancer().inTurn(site, nowNanos)) {
      while (used < messages && !siteSource.idle().isEmpty() && hasWork(siteSource, nowNanos)) {
        PooledConnection pooled = siteSource.idle().getLast();
        scheduler.activate(pooled);
        pooled.connection().execute(() -> listener.proceed(pooled, false, false));
        used++;
      }
    }
    return used;
  }

  /** Returns whether an idle connection from this source has something to do. */
  private boolean hasWork(SiteSource siteSource, long nowNanos) {
    Site site = siteSource.site();
    if (!siteSource.usable(nowNanos)
        || (siteSource.pinned().isEmpty() && site.shared().isEmpty())
        || leavesMail(siteSource.idle().getLast(), nowNanos)) {
      return false;
    }
    Optional<SendPermitQueue.Entry> permits = sites.permitEntry(siteSource.idle().getLast());
    if (permits.isEmpty() || !permits.get().blocked()) {
      return true;
    }
    if (!permits.get().waits()) {
      site.awaitPermits(permits.get());
    }
    return false;
  }

  /**
   * Returns whether the mail is left to another source, or its last messages to connections that
   * will be open in a moment. Receivers distrust clients that connect and send nothing.
   */
  private boolean leavesMail(PooledConnection pooled, long nowNanos) {
    Site site = pooled.site();
    if (sites.balancer().leavesMail(pooled, nowNanos, at -> reviews.at(site, at))) {
      return true;
    }
    if (site.opening == 0
        || pooled.transactions == 0
        || site.route().fixed()
        || !site.permitEntries().isEmpty()
        || site.highestPriority() == Priority.HIGH) {
      return false;
    }
    boolean leaves =
        site.messages()
            <= site.attempts()
                .filter(step -> nowNanos - step.sinceNanos() < QUICK_OPENING_NANOS)
                .count();
    if (leaves) {
      reviews.at(site, nowNanos + DomainClaimLimiter.REVIEW_NANOS);
    }
    return leaves;
  }

  /** Opens and closes connections as the scheduler decides. */
  void openMore() {
    while (!stopping) {
      switch (scheduler.next(System.nanoTime())) {
        case ConnectionScheduler.Step.Open(
                SiteSource siteSource,
                ConnectionCharge charge,
                boolean alone) ->
            open(siteSource, charge, alone);
        case ConnectionScheduler.Step.Evict(PooledConnection pooled) -> pooled.close();
        case ConnectionScheduler.Step.Wait _ -> {
          if (!reliefScheduled && scheduler.mayNeedRelief()) {
            reliefScheduled = true;
            var _ =
                resources.loops().schedule(listener::relieve, RELIEF_MILLIS, TimeUnit.MILLISECONDS);
          }
          return;
        }
      }
    }
  }

  /** Takes connections from silent hosts if other sites wait for one. */
  void relieve(long nowNanos) {
    reliefScheduled = false;
    if (!stopping) {
      if (scheduler.isStarved(nowNanos)) {
        forEachAttempt(ConnectionAttempt::endIfSilent);
        endStalled(nowNanos);
      }
      openMore();
    }
  }

  /** Ends transactions with silent hosts, except after the final dot (I6). */
  private void endStalled(long nowNanos) {

    for (Map.Entry<PooledConnection, SmtpTransaction<ActiveClaim>> each : transactions.entrySet()) {
      PooledConnection pooled = each.getKey();
      SmtpTransaction<ActiveClaim> transaction = each.getValue();
      long silentNanos = transaction.silentNanos(nowNanos);
      if (silentNanos < DOT_SILENCE_MAX.toNanos() || pooled.site().route().fixed()) {
        continue;
      }
      if (transaction.awaitsDotReply()) {
        scheduler.onStalled(pooled);
      } else {
        pooled
            .connection()
            .execute(() -> transaction.endIfSilent(ConnectionAttempt.HANDSHAKE_PATIENCE));
      }
    }
  }

  /**
   * Hands the claims of a silent site over to another node. Recipients leave a reused connection
   * that answers nothing; they wait at the site again, and follow with the next review if they may.
   *
   * @param zoneFull whether the site would get another connection if the zone had one
   */
  void reviewSilence(Site site, boolean zoneFull, long nowNanos, PendingOutcomes outcomes) {
    Optional<Handovers.Silence> silence = handovers.review(site, zoneFull, nowNanos, outcomes);
    if (site.silentSinceNanos.isPresent()
        && site.domainClaims().stream().anyMatch(domain -> domain.held() > 0)) {
      reviews.at(site, nowNanos + DomainClaimLimiter.REVIEW_NANOS);
    }
    endIfSilentUnderLimit(site, nowNanos);
    if (silence.isEmpty() || site.connected == 0) {
      return;
    }
    transactions.forEach((pooled, transaction) -> {
      if (pooled.site() == site) {
        pooled
            .connection()
            .execute(() -> {
              if (transaction.awaitsFirstReplyFor(silence.get().isOverdue())) {
                transaction.giveWay(silence.get().reason());
              }
            });
      }
    });
  }

  /** Ends the transactions of a silent site if other sites wait for the limit of its host. */
  private void endIfSilentUnderLimit(Site site, long nowNanos) {
    Duration patience = ConnectionAttempt.HANDSHAKE_PATIENCE;
    if (site.connected > 0
        && !site.route().fixed()
        && site.silentSinceNanos
            .filter(since -> nowNanos - since >= patience.toNanos())
            .isPresent()) {
      transactions.forEach((pooled, transaction) -> {
        if (pooled.site() == site && isWantedElsewhere(pooled)) {
          pooled.connection().execute(() -> transaction.endIfSilent(patience));
        }
      });
    }
  }

  /** Starts a connection without mail to a host; empty if this node cannot serve the zone. */
  Optional<CompletableFuture<ConnectionCheck.Result>> test(
      Route.ToSite route, TlsLevel tls, Duration timeout, List<Source> sources) {
    if ((closedReason().isPresent() && !hasLentAll()) || sources.isEmpty()) {
      return Optional.empty();
    }
    ZoneConfig zone = sites.plan().config();

    return Optional.of(
        TestConnection.start(
            resources.connectionContext(),
            new ConnectionAttempt.Target(
                route,
                resources.receivers(),
                new ConnectionAttempt.ExcludedHosts(Optional.empty(), Set.of()),
                zone.pool().ipv6(),
                route.fixed() ? zone.security().nextHopTls() : tls,
                false),
            sources.get(ThreadLocalRandom.current().nextInt(sources.size())),
            resources.loops().next(),
            timeout));
  }

  private boolean hasLentAll() {
    return closedReason().equals(Optional.of(UNSERVED)) && handovers.lendsConnections();
  }

  /**
   * Ends the attempts to connect if a spare node waits for their share of the limit. With dropped
   * packets, they would last for minutes.
   */
  void endAttemptsIfLent() {
    if (hasLentAll()) {
      forEachAttempt(ConnectionAttempt::giveWay);
    }
  }

  private void forEachAttempt(Consumer<ConnectionAttempt> action) {
    for (Site site : sites.all()) {
      for (SiteSource siteSource : site.siteSources().values()) {
        siteSource.attempts().forEach(action);
      }
    }
  }

  /**
   * Ends the connections from addresses that have left the machine. The system reports no error for
   * them, so they would keep their mail, and their share of the limits, until a timeout.
   */
  void endThoseWithoutAddress() {
    DefaultSources sources = resources.connectionContext().sources();
    transactions.forEach((pooled, transaction) -> {
      if (sources.hasLostAddress(pooled.connection().channel())) {
        pooled.connection().execute(() -> transaction.stop(ADDRESS_LEFT));
      }
    });
    for (PooledConnection pooled : scheduler.idle()) {
      SmtpConnection connection = pooled.connection();
      if (sources.hasLostAddress(connection.channel())) {
        connection.execute(() -> connection.lose(ADDRESS_LEFT, false));
      }
    }
    forEachAttempt(ConnectionAttempt::endIfAddressHasLeft);
  }

  private void open(SiteSource siteSource, ConnectionCharge charge, boolean alone) {
    Site site = siteSource.site();
    ActiveClaim first = site.first().orElseThrow();
    ConnectionProtection protection = protection(site);
    Opening opening = new Opening(siteSource, charge, protection);
    siteSource.opened = true;
    if (alone) {
      siteSource.firstOpeningNanos = System.nanoTime();
      if (site.siteSources().size() > 1) {
        reviews.at(site, siteSource.firstOpeningNanos + SourceBalancer.PATIENCE_NANOS);
      }
    }
    handovers.onWaiting(site, System.nanoTime());
    ConnectionAttempt attempt =
        new ConnectionAttempt(
            resources.connectionContext(),
            new ConnectionAttempt.Target(
                site.route(),
                site.settings(),
                new ConnectionAttempt.ExcludedHosts(
                    site.refusedBy(), scheduler.stalled().avoided(scheduler.connectionsMax())),
                sites.plan().config().pool().ipv6(),
                protection.tls(),
                !first.isFirstAttempt() && site.encrypted == 0),
            siteSource.source(),
            resources.loops().next(),
            alone,
            () -> !stopping && planner.alive(first),
            listener.attemptListener(opening));
    opening.attempt = Optional.of(attempt);
    siteSource.attempts().add(attempt);
    attempt.start();
  }

  /** Returns the protection that is configured for connections to a site. */
  private ConnectionProtection protection(Site site) {
    ZoneSecurity security = sites.plan().config().security();
    return new ConnectionProtection(
        site.route().fixed() ? security.nextHopTls() : site.settings().get(ReceiverKey.TLS),
        security);
  }

  /** Returns whether the limits of a host have room for a connection that is being opened. */
  boolean useHost(Opening opening, String host, InetAddress address, long nowNanos) {
    return sites.useHost(opening.siteSource, opening.charge, host, address, nowNanos);
  }

  /** See {@link ConnectionAttempt.Listener#lowerLimit}. */
  boolean lowerLimit(Opening opening) {
    return sites
        .addressCap(opening.siteSource, opening.charge)
        .filter(resources.connectionLimits()::lower)
        .isPresent();
  }

  /** Called when a connection attempt takes long to reach a host. */
  void onDelayed(Opening opening) {
    sites.onDelayed(opening.siteSource, opening.charge);
  }

  /** Adds a connection that was opened. */
  PooledConnection onConnected(Opening opening, SmtpConnection connection) {
    opening.end();
    opening.siteSource.health().onOpened(connection.localAddress());
    scheduler.connected(opening.siteSource, connection.encrypted());
    long now = System.nanoTime();
    long pauseNanos = now - opening.attempt.orElseThrow().progress().sinceNanos();
    if (pauseNanos > QUICK_OPENING_NANOS && opening.siteSource.connected == 1) {
      // A further connection would come too late, unless the mail lasts as long as the pause.
      opening.siteSource.holdUntilNanos = now + pauseNanos;
    }
    handovers.onAnswer(opening.siteSource.site(), opening.charge.host, System.nanoTime());
    return new PooledConnection(
        connection, opening.siteSource, opening.charge, opening.ahead, opening.protection, now);
  }

  void onConnectFailed(
      Opening opening,
      ConnectionAttempt.Failure failure,
      SmtpReply reply,
      String host,
      long nowNanos,
      PendingOutcomes outcomes) {
    opening.end();
    opening
        .attempt
        .flatMap(ConnectionAttempt::localAddress)
        .ifPresent(opening.siteSource.health()::onOpened);
    scheduler.onConnectFailed(opening.siteSource, opening.charge);
    Site site = opening.siteSource.site();
    if (opening.attempt.flatMap(ConnectionAttempt::localAddress).isPresent()
        && failure != ConnectionAttempt.Failure.PROXY
        && !NoAnswer.isReason(reply)) {
      handovers.onAnswer(site, opening.charge.host, nowNanos);
    } else if (failure != ConnectionAttempt.Failure.UNANSWERED && site.connected == 0) {
      handovers.onFailure(site.name(), reply, nowNanos);
    }
    if (failure == ConnectionAttempt.Failure.LIMITED) {
      handovers.endWaiting(site, nowNanos);
    }
    failures.onConnectFailed(opening.siteSource, failure, reply, host, nowNanos, outcomes);
    dispatch(site, nowNanos, outcomes);
    openMore();
  }

  /** Returns claims of expired leases. No connection was opened because of them. */
  void onLeaseLost(Opening opening, SmtpReply reason, long nowNanos, PendingOutcomes outcomes) {
    opening.end();
    scheduler.onConnectFailed(opening.siteSource, opening.charge);
    Site site = opening.siteSource.site();
    for (ActiveClaim claim : site.drain()) {
      if (planner.alive(claim)) {
        sites.add(site, claim, nowNanos);
      } else {
        outcomes.returned(List.of(claim), reason);
      }
    }
    dispatch(site, nowNanos, outcomes);
    openMore();
  }

  void closeUnusable(SiteSource siteSource, long nowNanos) {
    failures.closeUnusable(siteSource, nowNanos);
  }

  /**
   * Decides what a connection without a transaction does next.
   *
   * @param accepted whether the host accepted a message in the transaction before
   * @param exhausted whether the host accepts no further message over the connection
   * @return the next action, to be run on the connection's event loop without the lock
   */
  Runnable next(
      PooledConnection pooled,
      boolean accepted,
      boolean exhausted,
      long nowNanos,
      PendingOutcomes outcomes) {
    scheduler.onReady(pooled);
    boolean hasAnswered = endTransaction(pooled, nowNanos);
    SmtpConnection connection = pooled.connection();
    if (pooled.gone || connection.over()) {
      return () -> {};
    }
    SiteSource siteSource = pooled.siteSource();
    if (hasAnswered) {
      handovers.onAnswer(siteSource.site(), pooled.charge().host, nowNanos);
    }

    scheduler.stalled().remove(pooled);
    if (pooled.transactions > 0) {
      if (!pooled.completed) {
        pooled.completed = true;
        siteSource.site().completed++;
      }
      scheduler.untested().remove(pooled.charge());
      siteSource.health().onTransaction(nowNanos);
    }
    if (accepted) {
      siteSource.window().succeeded(siteSource.connected, nowNanos);
    }
    Runnable next = () -> {};
    boolean closes =
        exhausted || (hasAnswered && pooled.isExpired(nowNanos)) || closes(pooled, nowNanos);
    if (!closes) {
      List<ActiveClaim> work =
          leavesMail(pooled, nowNanos) ? List.of() : planner.load(pooled, nowNanos, outcomes);
      if (!work.isEmpty()) {
        next = begin(pooled, work)::start;
      } else if (isWantedElsewhere(pooled)) {
        closes = true;
      } else {
        idle(pooled);
      }
    }
    if (closes) {
      scheduler.beginClose(pooled);
      next = connection::leave;
    }
    dispatch(siteSource.site(), nowNanos, outcomes);
    openMore();
    return next;
  }

  private boolean closes(PooledConnection pooled, long nowNanos) {
    SiteSource siteSource = pooled.siteSource();
    int messagesMax =
        resources
            .transactionContext()
            .limits()
            .messages(
                siteSource.site().name(),
                pooled.lastDomain,
                siteSource.site().settings().get(ReceiverKey.MAX_MESSAGES_PER_CONNECTION));
    return stopping
        || scheduler.over()
        || siteSource.site().dissolved
        || pooled.transactions >= messagesMax
        || !siteSource.usable(nowNanos)
        || pooled.hostRefuses
        || siteSource.connected > siteSource.window().size()
        || mayUseTls(pooled.connection())
        || !pooled.protection().equals(protection(siteSource.site()))
        || scheduler.shouldYield(pooled, nowNanos);
  }

  /** Returns whether a connection in clear text closes because a new one may, or must, use TLS. */
  private boolean mayUseTls(SmtpConnection connection) {
    TlsHistory history = resources.connectionContext().tlsHistory();
    boolean never =
        connection.tlsPolicy().use() == TlsPolicy.Use.NEVER && connection.tlsFailure().isEmpty();
    return !connection.encrypted()
        && !never
        && (history.isRequired(connection.remote())
            || (connection.tlsFailure().isPresent()
                && history
                    .failure(
                        connection.remote(),
                        connection.route().hostName(),
                        connection.tlsPolicy().check())
                    .isEmpty()));
  }

  private boolean isWantedElsewhere(PooledConnection pooled) {
    List<SiteLimits.ConnectionCap> caps = pooled.charge().caps();
    return !caps.isEmpty() && resources.connectionLimits().wanted(caps, pooled.siteSource());
  }

  private SmtpTransaction<ActiveClaim> begin(PooledConnection pooled, List<ActiveClaim> work) {
    boolean reused = pooled.transactions++ > 0;
    long now = System.nanoTime();
    handovers.onWaiting(pooled.site(), now);
    pooled.site().onSent(work, now);
    sites.balancer().onSent(pooled.siteSource(), now);
    pooled.siteSource().transactionTime().onBegin(now);
    pooled.beganNanos = now;
    pooled.lastDomain = work.getFirst().claim().domain();
    SmtpTransaction<ActiveClaim> transaction =
        new SmtpTransaction<>(
            pooled.connection(),
            pooled.site().name(),
            listener.transactionListener(pooled),
            resources.transactionContext(),
            work,
            reused);
    transactions.put(pooled, transaction);
    return transaction;
  }

  /** Returns whether the connection had a transaction. */
  private boolean endTransaction(PooledConnection pooled, long nowNanos) {
    boolean had = transactions.remove(pooled) != null;
    if (had) {
      pooled.siteSource().transactionTime().onEnd(pooled.beganNanos, nowNanos);
    }
    return had;
  }

  private void idle(PooledConnection pooled) {
    SmtpConnection connection = pooled.connection();
    connection.enter(new IdlePhase(connection, () -> listener.keepsIdleConnection(pooled)));
    connection.deadline(pooled.site().settings().get(ReceiverKey.IDLE_TIMEOUT));
    scheduler.markIdle(pooled);
    handovers.endWaiting(pooled.site(), System.nanoTime());
  }

  /** Returns whether an idle connection is kept for sends that last only for a moment. */
  boolean keepsOpen(PooledConnection pooled, long nowNanos) {
    SiteSource siteSource = pooled.siteSource();
    return pooled.permitEntry.filter(SendPermitQueue.Entry::waits).isPresent()
        && sites.keepsConnectionReady(siteSource, nowNanos)
        && siteSource.connected == 1
        && !pooled.leaving;
  }

  /**
   * Adapts the number of connections to the reply to MAIL.
   *
   * @param refusal empty if the host accepts the message
   */
  void onMailAnswered(
      PooledConnection pooled,
      String sender,
      Optional<SmtpReply> refusal,
      long nowNanos,
      PendingOutcomes outcomes) {
    SiteSource siteSource = pooled.siteSource();
    // A refusal that names its sender must not defer the mail of other senders.
    pooled.mailRefusal =
        refusal
            .filter(SmtpReply::slows)
            .filter(reply ->
                pooled.connection().classify(reply).scope() != Classification.Scope.SENDER);
    if (!pooled.proven && !pooled.gone) {
      pooled.proven = true;
      siteSource.site().proven++;
    }
    if (refusal.isEmpty()) {
      siteSource.health().works();
      siteSource.refusedSenders.clear();
      siteSource.window().succeeded(siteSource.connected, nowNanos);
    } else if (pooled.mailRefusal.isPresent()
        && siteSource.window().failed(siteSource.connected - 1, nowNanos)
        && !mayConcernSender(siteSource, sender)) {
      siteSource.window().restart();
      siteSource.refusedSenders.clear();
      if (pooled.connection().hasAlternative()) {
        // The host counts as dead, not the site.
        resources
            .connectionContext()
            .failures()
            .markSlow(siteSource.source(), pooled.connection().remote(), siteSource.site().name());
        pooled.hostRefuses = true;
      } else {
        sites.pause(siteSource, refusal.get(), pooled.connection().route().host(), nowNanos);

        failures.closeUnusable(siteSource, nowNanos);
      }
    }
    dispatch(siteSource.site(), nowNanos, outcomes);
    openMore();
  }

  /**
   * Returns whether the refusals since the last success may be about one sender only, while mail of
   * other senders waits. That mail is tried next and shows whether the host works.
   */
  private static boolean mayConcernSender(SiteSource siteSource, String sender) {
    if (siteSource.refusedSenders.size() < 2) {
      siteSource.refusedSenders.add(sender);
    }
    return siteSource.refusedSenders.size() == 1 && siteSource.site().preferOtherSender(sender);
  }

  /** Called when the host did not answer a command in time. One recipient can be the cause. */
  void onTimeout(PooledConnection pooled, long nowNanos) {
    SiteSource siteSource = pooled.siteSource();
    resources
        .connectionContext()
        .failures()
        .markSlow(siteSource.source(), pooled.connection().remote(), pooled.site().name());
    siteSource.health().onSilence();
    var _ = siteSource.window().failed(siteSource.connected - 1, nowNanos);
  }

  /**
   * Sends recipients that a host refused temporarily to one other host of the site, in the same
   * attempt (RFC 5321 5.1).
   *
   * @return recipients that have been to another host before, or cannot go to one
   */
  List<ActiveClaim> tryAnotherHost(
      PooledConnection pooled,
      List<ActiveClaim> recipients,
      SmtpReply reply,
      long nowNanos,
      PendingOutcomes outcomes) {
    List<ActiveClaim> left = new ArrayList<>(0);
    List<ActiveClaim> moving = new ArrayList<>(recipients.size());
    for (ActiveClaim claim : recipients) {
      (claim.refusal().isPresent() ? left : moving).add(claim);
    }
    if (moving.isEmpty() || closedReason(pooled.site()).isPresent()) {
      return recipients;
    }
    avoid(
        new RefusingHost(pooled.connection().remote().getAddress(), false),
        pooled,
        moving,
        reply,
        nowNanos,
        outcomes);
    return left;
  }

  /**
   * Returns whether recipients that were refused because of the source have not used IPv4 and IPv6.
   */
  static boolean hasOtherFamily(PooledConnection pooled) {
    return pooled.connection().hasOtherFamily()
        && pooled.site().refusedBy().filter(RefusingHost::wholeFamily).isEmpty();
  }

  /**
   * Sends recipients over the other address family, in the same attempt. The next connections to
   * the site begin with it, too.
   */
  void tryOtherFamily(
      PooledConnection pooled,
      List<ActiveClaim> recipients,
      SmtpReply reply,
      long nowNanos,
      PendingOutcomes outcomes) {
    if (closedReason(pooled.site()).isPresent()) {
      outcomes.deferred(recipients, reply, pooled.connection().route());
      return;
    }
    InetSocketAddress remote = pooled.connection().remote();
    resources
        .connectionContext()
        .failures()
        .markSlow(pooled.siteSource().source(), remote, pooled.site().name());
    pooled.hostRefuses = true;
    avoid(
        RefusingHost.withFamily(remote.getAddress()),
        pooled,
        recipients,
        reply,
        nowNanos,
        outcomes);
  }

  private void avoid(
      RefusingHost host,
      PooledConnection pooled,
      List<ActiveClaim> recipients,
      SmtpReply reply,
      long nowNanos,
      PendingOutcomes outcomes) {
    Site other =
        sites.without(sites.present(pooled.site(), recipients.getFirst().claim().domain()), host);
    for (ActiveClaim claim : recipients.reversed()) {
      claim.refusedBefore(reply, pooled.connection().route(), nowNanos);
      sites.addFirst(other, claim, nowNanos);
    }
    dispatch(other, nowNanos, outcomes);
    openMore();
  }

  /**
   * Defers recipients that a host has refused and for which no other host was available soon. The
   * other host needs permits of its own, which can take any time.
   *
   * @param cause what the recipients wait for
   */
  void deferWithoutOtherHost(Site site, String cause, long nowNanos, PendingOutcomes outcomes) {
    SmtpReply reply =
        SmtpReply.of(
            451,
            "4.3.2",
            "Not tried within "
                + TimeUnit.NANOSECONDS.toSeconds(OTHER_HOST_WAIT_NANOS)
                + " s: "
                + cause);
    for (ActiveClaim claim : site.drain()) {
      long end =
          claim.refusal().map(ActiveClaim.Refusal::nanos).orElse(nowNanos) + OTHER_HOST_WAIT_NANOS;
      if (end - nowNanos <= 0) {
        outcomes.deferred(List.of(claim), reply, AttemptRoute.NONE);
      } else {
        sites.add(site, claim, nowNanos);
        reviews.at(site, end);
      }
    }
  }

  /** Pauses a blocklisted source and tries another one at once, or defers the recipients. */
  void onBlocklisted(
      PooledConnection pooled,
      List<ActiveClaim> recipients,
      SmtpReply reply,
      long nowNanos,
      PendingOutcomes outcomes) {
    SiteSource siteSource = pooled.siteSource();
    failures.blocklist(siteSource, reply, pooled.connection().route().host(), nowNanos);
    failures.closeUnusable(siteSource, nowNanos);
    Site site = siteSource.site();
    Optional<SmtpReply> closed = closedReason(site);
    if (closed.isPresent()) {
      outcomes.returned(recipients, closed.get());
    } else {
      site = sites.present(site, recipients.getFirst().claim().domain());
      if (sites.usable(site, nowNanos)) {
        for (ActiveClaim claim : recipients.reversed()) {
          sites.addFirst(site, claim, nowNanos);
        }
      } else {
        failures.deferBlocklisted(recipients, reply, pooled.connection().route(), outcomes);
      }
    }
    dispatch(site, nowNanos, outcomes);
    openMore();
  }

  /**
   * Sends recipients from another source at once, of this node or another one. The source that was
   * refused stays in use for other mail.
   *
   * @return recipients for which there is no other source
   */
  List<ActiveClaim> switchSource(
      PooledConnection pooled,
      List<ActiveClaim> recipients,
      long nowNanos,
      PendingOutcomes outcomes) {
    if (closedReason(pooled.site()).isPresent()) {
      return recipients;
    }
    Site site = sites.present(pooled.site(), recipients.getFirst().claim().domain());
    List<ActiveClaim> left = new ArrayList<>(0);
    for (ActiveClaim claim : recipients.reversed()) {
      claim.refusedFrom(pooled.siteSource().source());
      if (sites.affinity().otherSource(site, claim, nowNanos).isPresent()) {
        sites.addFirst(site, claim, nowNanos);
      } else if (sites.affinity().otherNodeMayTry(claim.claim())) {
        outcomes.unfit(claim);
      } else {
        left.add(claim);
      }
    }
    dispatch(site, nowNanos, outcomes);
    openMore();
    return left;
  }

  /** Returns the sends of greylisted recipients to the warm-up of their source. */
  void onGreylisted(PooledConnection pooled, int recipients) {
    pooled
        .siteSource()
        .siteLimits
        .warmUp()
        .ifPresent(counter -> resources.permitQueues().giveBack(counter, recipients));
  }

  /** Uses fewer connections to a site that asks for less mail, if all its mail is concerned. */
  void slowDown(PooledConnection pooled, SmtpReply reply, Reach reach, long nowNanos) {
    SiteSource siteSource = pooled.siteSource();
    boolean concernsAll =
        reach == Reach.SITE || (reach == Reach.DOMAIN && pooled.site().hasOneDomain());
    // A temporary refusal of MAIL has reduced the number of connections already.
    if (concernsAll && pooled.mailRefusal.filter(reply::equals).isEmpty()) {
      var _ = siteSource.window().failed(siteSource.connected - 1, nowNanos);
    }
  }

  /** Puts a recipient that needs another transaction before all others of its site. */
  void retryNow(
      PooledConnection pooled, ActiveClaim claim, long nowNanos, PendingOutcomes outcomes) {
    Optional<SmtpReply> closed = closedReason(pooled.site());
    if (closed.isPresent()) {
      outcomes.returned(List.of(claim), closed.get());
      return;
    }
    Site site = sites.present(pooled.site(), claim.claim().domain());
    sites.addFirst(site, claim, nowNanos);
    dispatch(site, nowNanos, outcomes);
    openMore();
  }

  /** Called when the socket of a connection is closed. */
  void onClosed(PooledConnection pooled, long nowNanos, PendingOutcomes outcomes) {
    SiteSource siteSource = pooled.siteSource();
    scheduler.onClosed(pooled);
    var _ = endTransaction(pooled, nowNanos);
    if (pooled.transactions == 0 && siteSource.readyNanos.isPresent()) {
      sites.delayReopen(siteSource, nowNanos);
    }
    dispatch(siteSource.site(), nowNanos, outcomes);
    openMore();
  }

  /** A connection limit may have room for a connection from this source. */
  void onRoomForConnection(SiteSource siteSource) {
    sites.clearReachedLimits(siteSource.site());
    scheduler.update(siteSource.site());
    openMore();
    if (siteSource.full.isEmpty()) {
      resources.connectionLimits().withdraw(siteSource);
    }
  }

  /** Closes a connection if it is idle. */
  void closeIfIdle(PooledConnection pooled) {
    if (scheduler.isIdle(pooled)) {
      closeIdle(List.of(pooled));
    }
  }

  /** Closes idle connections. */
  void closeIdle(Iterable<PooledConnection> idle) {
    scheduler.removeIdle(idle).forEach(PooledConnection::close);
  }

  /** Called when send permits for the site may be available. */
  void onSendsGranted(Site site, long nowNanos) {
    int used = stopping ? 0 : useIdle(site, nowNanos);
    scheduler.update(site);
    openMore();
    if (used == 0 && site.taking() == 0 && !site.queued) {
      site.permitEntries().values().forEach(SendPermitQueue.Entry::pass);
    }
    scheduler.removeIfEmpty(site);
  }
}
