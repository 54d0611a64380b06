package io.mailraft.delivery.schedule;

import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.delivery.reach.NoAnswer;
import io.mailraft.delivery.reply.Classification;
import io.mailraft.delivery.schedule.claim.ActiveClaim;
import io.mailraft.delivery.schedule.counter.ConnectionState;
import io.mailraft.delivery.schedule.limit.SendPermitQueue;
import io.mailraft.delivery.smtp.AttemptRoute;
import io.mailraft.delivery.smtp.ConnectionAttempt;
import io.mailraft.delivery.smtp.HostConnection;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.runtime.flow.Priority;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The life of a zone's connections: it opens them, and decides what each does next. Guarded by the
 * zone's lock, except for the listeners and {@link #proceed}, which start events.
 */
final class ZoneConnections {
  /** Longest usual time for the greeting and TLS. */
  private static final long QUICK_OPENING_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final ZoneState zone;
  private final ZoneEvents events;
  private final EngineResources resources;
  private final ConnectionScheduler scheduler;
  private final Handovers handovers;
  private final SiteFailures failures;
  private final RefusalCounter refusals;
  private final TransactionPlanner planner;

  ZoneConnections(ZoneState zone, SiteFailures failures) {
    this.zone = zone;
    this.events = zone.events();
    this.resources = zone.resources();
    this.scheduler = zone.scheduler();
    this.handovers = zone.handovers();
    this.failures = failures;
    this.refusals = new RefusalCounter(zone.plan(), events, resources);
    this.planner = new TransactionPlanner(zone);
  }

  /** Starts the attempt of a connection that the scheduler has granted. */
  void open(PooledConnection pooled) {
    Site site = pooled.site();
    ZonePlan plan = zone.plan();
    ActiveClaim first = site.first().orElseThrow();
    boolean alone = pooled.siteSource().counts().all() == 1;
    if (alone && plan.pool().sources().size() > 1) {
      zone.reviews().at(site, events.now() + SiteSource.PATIENCE_NANOS);
    }
    site.onWaitingForHost(events.now());
    var target =
        new ConnectionAttempt.Target(
            site.route(),
            site.settings(),
            new ConnectionAttempt.ExcludedHosts(
                site.refusedBy(), scheduler.stalled().avoided(scheduler.connectionsMax())),
            plan.config().pool().ipv6(),
            pooled.protection().tls(),
            !first.isFirstAttempt() && site.counts().encrypted() == 0);
    pooled.onAttempt(
        resources
            .connector()
            .connect(
                target,
                pooled.siteSource().source(),
                alone,
                () -> !plan.isStopping() && planner.alive(first),
                new AttemptEvents(pooled)));
  }

  /** Events of an attempt to connect, on its event loop. */
  private final class AttemptEvents implements ConnectionAttempt.Listener {
    private final PooledConnection pooled;
    private final Site site;
    private final Optional<ConnectionAttempt.Reservation> reservation;

    private AttemptEvents(PooledConnection pooled) {
      this.pooled = pooled;
      this.site = pooled.site();
      this.reservation =
          pooled
              .charge()
              .address()
              .map(address -> new ConnectionAttempt.Reservation(pooled.charge().host(), address));
    }

    @Override
    public Optional<ConnectionAttempt.Reservation> reservation() {
      return reservation;
    }

    @Override
    public boolean lowerLimit() {
      return events.handle(() -> zone.sources().lowerLimit(pooled));
    }

    @Override
    public boolean useHost(String host, InetAddress address) {
      return events.handle(() -> zone.sources().useHost(pooled, host, address));
    }

    @Override
    public void onDelayed() {
      events.run(() -> zone.sources().onDelayed(pooled));
    }

    @Override
    public void onConnected(HostConnection connection) {
      resources.metrics().connected(zone.name());
      Runnable next =
          events.handle(() -> {
            long now = events.now();
            SiteSource siteSource = pooled.siteSource();
            long pauseNanos = now - pooled.attempt().progress().sinceNanos();
            pooled.onConnected(connection, now);
            scheduler.enter(pooled, ConnectionState.ACTIVE);
            site.onConnected();
            siteSource.health().onOpened(connection.localAddress());
            siteSource.health().greetingNanos(pauseNanos);
            if (pauseNanos > QUICK_OPENING_NANOS && siteSource.counts().connected() == 1) {
              // A further connection would come too late, unless the mail lasts as long as the
              // pause.
              siteSource.holdUntil(now + pauseNanos);
            }
            handovers.onAnswer(site, pooled.charge().host());
            events
                .outcomes()
                .then(() -> connection.whenClosed(() -> events.run(() -> onClosed(pooled))));
            return next(pooled, false, false);
          });
      next.run();
    }

    @Override
    public void onRefused(SmtpReply reply, String host, boolean hasOtherFamily) {
      Classification refusal = resources.classifier().classify(AttemptRoute.hostName(host), reply);
      var _ =
          events.handle(() ->
              refusals.count(pooled.siteSource(), List.of(), host, reply, refusal, hasOtherFamily));
    }

    @Override
    public void onFailed(ConnectionAttempt.Failure failure, SmtpReply reply, String host) {
      resources.metrics().missed(zone.name(), failure);
      events.run(() -> {
        Optional<String> local = pooled.attempt().connectedFrom();
        local.ifPresent(pooled.siteSource().health()::onOpened);
        scheduler.enter(pooled, ConnectionState.CLOSED);
        if (local.isPresent()
            && failure != ConnectionAttempt.Failure.PROXY
            && !NoAnswer.isReason(reply)) {
          handovers.onAnswer(site, pooled.charge().host());
        } else if (failure != ConnectionAttempt.Failure.UNANSWERED
            && site.counts().connected() == 0) {
          handovers.onFailure(site.name(), reply);
        }
        if (failure == ConnectionAttempt.Failure.LIMITED) {
          site.endWaitingForHost(events.now());
        }
        failures.onConnectFailed(pooled.siteSource(), failure, reply, host);
      });
    }

    @Override
    public void onLeaseLost(SmtpReply reason) {
      events.run(() -> {
        scheduler.enter(pooled, ConnectionState.CLOSED);
        events.outcomes().returned(site.takeIf(claim -> !planner.alive(claim)), reason);
      });
    }
  }

  private void onClosed(PooledConnection pooled) {
    scheduler.enter(pooled, ConnectionState.CLOSED);
    var _ = pooled.endTransaction(events.now());
    if (pooled.transactions() == 0) {
      pooled.siteSource().delayReopen(events.now());
    }
  }

  /** Gives the idle connections of a site something to do. */
  void useIdle(Site site) {
    int left = site.messages();
    for (SiteSource siteSource : scheduler.balancer().inTurn(site)) {
      for (;
          left > 0 && !siteSource.idle().isEmpty() && hasWork(siteSource.idle().getLast());
          left--) {
        PooledConnection pooled = siteSource.idle().getLast();
        scheduler.enter(pooled, ConnectionState.WAKING);
        pooled.connection().execute(() -> proceed(pooled, false, false));
      }
    }
  }

  private boolean hasWork(PooledConnection idle) {
    if (!idle.siteSource().usable(events.now())
        || idle.site().next(idle.siteSource()).isEmpty()
        || leavesMail(idle)) {
      return false;
    }
    Optional<SendPermitQueue.Entry> blocked =
        zone.sources().permitEntry(idle).filter(SendPermitQueue.Entry::blocked);
    blocked.filter(entry -> !entry.waits()).ifPresent(idle.site()::awaitPermits);
    return blocked.isEmpty();
  }

  /**
   * Returns whether the mail is left to another source, or its last messages to connections that
   * will be open in a moment. Receivers distrust clients that connect and send nothing.
   */
  private boolean leavesMail(PooledConnection pooled) {
    Site site = pooled.site();
    if (scheduler.balancer().leavesMail(pooled, at -> zone.reviews().at(site, at))) {
      return true;
    }
    if (site.counts().opening() == 0
        || pooled.transactions() == 0
        || site.route().fixed()
        || !site.permitEntries().isEmpty()
        || site.highestPriority() == Priority.HIGH) {
      return false;
    }
    boolean leaves =
        site.messages()
            <= site.attempts()
                .filter(step -> events.now() - step.sinceNanos() < QUICK_OPENING_NANOS)
                .count();
    if (leaves) {
      zone.reviews().at(site, events.now() + DomainClaimLimiter.REVIEW_NANOS);
    }
    return leaves;
  }

  /**
   * Lets a connection without a transaction do the next thing. Called on its event loop.
   *
   * @param accepted whether the host accepted a message in the transaction before
   * @param exhausted whether the host accepts no further message over the connection
   */
  void proceed(PooledConnection pooled, boolean accepted, boolean exhausted) {
    events.handle(() -> next(pooled, accepted, exhausted)).run();
  }

  /** Returns the next action, to be run on the connection's event loop without the lock. */
  private Runnable next(PooledConnection pooled, boolean accepted, boolean exhausted) {
    long now = events.now();
    SiteSource siteSource = pooled.siteSource();
    HostConnection connection = pooled.connection();
    boolean hasAnswered = pooled.endTransaction(now);
    if (pooled.state() == ConnectionState.CLOSED || connection.over()) {
      scheduler.enter(pooled, ConnectionState.CLOSING);
      return () -> {};
    }
    boolean retires = pooled.state() == ConnectionState.RETIRING;
    scheduler.enter(pooled, ConnectionState.ACTIVE);
    if (hasAnswered) {
      handovers.onAnswer(pooled.site(), pooled.charge().host());
      scheduler.onCompleted(pooled);
      zone.sources().onCompleted(pooled);
    }
    if (accepted) {
      siteSource.window().succeeded(siteSource.counts().connected(), now);
    }
    if (!exhausted && !retires && !(hasAnswered && pooled.isExpired(now)) && !closes(pooled)) {
      List<ActiveClaim> work = leavesMail(pooled) ? List.of() : planner.load(pooled);
      if (!work.isEmpty()) {
        return begin(pooled, work)::start;
      }
      if (!scheduler.isWantedElsewhere(pooled)) {
        connection.idle(
            pooled.site().settings().get(ReceiverKey.IDLE_TIMEOUT),
            () -> events.handle(() -> staysOpen(pooled)));
        scheduler.enter(pooled, ConnectionState.IDLE);
        pooled.site().endWaitingForHost(now);
        return () -> {};
      }
    }
    scheduler.enter(pooled, ConnectionState.CLOSING);
    return connection::leave;
  }

  private boolean closes(PooledConnection pooled) {
    SiteSource siteSource = pooled.siteSource();
    Site site = pooled.site();
    int messagesMax =
        resources
            .transactionContext()
            .limits()
            .messages(
                site.name(),
                pooled.lastDomain(),
                site.settings().get(ReceiverKey.MAX_MESSAGES_PER_CONNECTION));
    return zone.plan().isStopping()
        || scheduler.over()
        || zone.sites().isReplaced(site)
        || pooled.transactions() >= messagesMax
        || !siteSource.usable(events.now())
        || siteSource.counts().connected() > siteSource.window().size()
        || pooled.connection().missesTls()
        || !pooled.protection().equals(zone.plan().protection(site))
        || scheduler.shouldYield(pooled);
  }

  private HostConnection.Transaction<ActiveClaim> begin(
      PooledConnection pooled, List<ActiveClaim> work) {
    Site site = pooled.site();
    site.onWaitingForHost(events.now());
    site.onSent(work, events.now());
    scheduler.balancer().onSent(pooled.siteSource());
    var results = new TransactionResults(zone, this, failures, refusals, pooled);
    var transaction =
        resources
            .connector()
            .transaction(
                pooled.connection(),
                site.name(),
                results,
                resources.transactionContext(),
                work,
                pooled.transactions() > 0);
    pooled.begin(transaction, work.getFirst().claim().domain(), events.now());
    return transaction;
  }

  /** Called at the idle timeout. A connection stays for sends that last only for a moment. */
  private boolean staysOpen(PooledConnection pooled) {
    boolean stays =
        pooled.state() != ConnectionState.CLOSING
            && pooled.siteSource().keepsConnectionReady(events.now())
            && pooled.siteSource().counts().connected() == 1
            && zone.sources().permitEntry(pooled).filter(SendPermitQueue.Entry::waits).isPresent();
    if (!stays) {
      scheduler.enter(pooled, ConnectionState.CLOSING);
    }
    return stays;
  }
}
