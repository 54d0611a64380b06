package io.mailraft.delivery.schedule;

import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.delivery.outcome.OutcomeRecorder;
import io.mailraft.delivery.schedule.claim.ActiveClaim;
import io.mailraft.delivery.schedule.counter.ConnectionState;
import io.mailraft.delivery.smtp.AttemptRoute;
import io.mailraft.delivery.smtp.ConnectionAttempt;
import io.mailraft.mail.smtp.SmtpReply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * What happens to the claims that wait at a site: after each change of the site, and in its
 * reviews, when time alone may have changed something. Guarded by the zone's lock.
 */
final class SiteDispatcher {
  /** Longest time for which a claim waits for sends of an exhausted warm-up. */
  private static final long WARM_UP_WAIT_NANOS = TimeUnit.MINUTES.toNanos(2);

  private static final long RELIEF_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Time after the final dot from which a connection is one of the {@link StalledConnections}. */
  private static final long DOT_SILENCE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Longest time for which recipients wait for another host after a host has refused them. */
  private static final Duration OTHER_HOST_WAIT = Duration.ofSeconds(10);

  /** Longer than the time between two reviews of a site. */
  private static final long FULL_NANOS = TimeUnit.SECONDS.toNanos(10);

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

  private final ZoneState zone;
  private final ZoneEvents events;
  private final SiteSources sources;
  private final SourceAffinity affinity;
  private final ConnectionScheduler scheduler;
  private final SiteReviewTimer reviews;
  private final SiteFailures failures;
  private final ZoneConnections connections;
  private boolean reliefScheduled;
  private volatile long fullUntilNanos;

  SiteDispatcher(ZoneState zone, SiteFailures failures) {
    this.zone = zone;
    this.events = zone.events();
    this.sources = zone.sources();
    this.affinity = zone.sites().affinity();
    this.scheduler = zone.scheduler();
    this.reviews = zone.reviews();
    this.failures = failures;
    this.connections = new ZoneConnections(zone, failures);
    this.fullUntilNanos = events.now();
  }

  /** Returns whether mail has lately waited for a connection of the zone. Takes no lock. */
  boolean isFull(long nowNanos) {
    return nowNanos - fullUntilNanos < 0;
  }

  /**
   * Uses connections for the claims that wait at a site: idle connections get work, more are
   * requested, or the claims leave because no source can be used.
   */
  void dispatch(Site site) {
    useConnections(site);
    if (!site.domainClaims().isEmpty() || site.hasWaiting()) {
      reviews.at(site, events.now() + DomainClaimLimiter.REVIEW_NANOS);
      site.holdEndNanos(events.now()).ifPresent(end -> reviews.at(site, end));
    }
  }

  private void useConnections(Site site) {
    if (site.hasWaiting()) {
      changeZone(site);
    }
    if (site.hasWaiting()) {
      if (sources.usable(site)) {
        connections.useIdle(site);
        scheduler.join(site);
      } else if (sources.hasNoConnectionShare(site)) {
        zone.claimLimiter().onNoConnectionShare(site, events.now());
        events.outcomes().returned(site.drain(), NO_SHARE);
      } else {
        failures
            .awaitProbe(site)
            .ifPresentOrElse(probe -> reviews.at(site, probe), () -> failures.deferPaused(site));
      }
    }
    sources.trimLater(site);
    scheduler.removeIfEmpty(site);
  }

  /**
   * Passes waiting claims to another zone, because of an automatic action or because all warm-ups
   * of the pool are used up for the day.
   */
  private void changeZone(Site site) {
    // After each pause, mail tests an unreachable site. Otherwise its outage would never end.
    Optional<String> byAction =
        site.destination()
            .nextZone()
            .filter(_ ->
                !sources.usable(site)
                    || !zone.plan().receivers().isUnreachable(site.route().mxHosts()));
    Optional<String> next =
        byAction.or(() -> zone.plan().overflow().filter(_ -> sources.warmUpExhausted(site)));
    if (next.isEmpty()) {
      return;
    }
    if (byAction.isEmpty()) {
      leaveToOtherNodes(site);
    }
    for (ActiveClaim claim : site.takeIf(each -> each.claim().mayChangeZone())) {
      events.outcomes().toZone(claim, next.get(), byAction.isEmpty() ? OVERFLOW : ZONE_CHANGED);
    }
  }

  private void leaveToOtherNodes(Site site) {
    site.takeIf(each -> affinity.otherNodeMayTry(each.claim())).forEach(events.outcomes()::unfit);
  }

  /** Opens and closes connections as the scheduler decides. */
  void connect() {
    if (zone.plan().isStopping()) {
      return;
    }
    for (var next = scheduler.next(); next.isPresent(); next = scheduler.next()) {
      connections.open(next.get());
    }
    if (!reliefScheduled && scheduler.mayNeedRelief()) {
      reliefScheduled = true;
      events.after(RELIEF_NANOS, this::relieve);
    }
  }

  /** Takes connections from silent hosts if other sites wait, except after the final dot (I6). */
  private void relieve() {
    reliefScheduled = false;
    if (zone.plan().isStopping() || !scheduler.isStarved()) {
      return;
    }
    for (PooledConnection pooled : scheduler.all()) {
      var silent =
          pooled
              .transaction()
              .filter(one ->
                  one.silentNanos(events.now()) >= DOT_SILENCE_NANOS
                      && !pooled.site().route().fixed());
      if (pooled.state() == ConnectionState.OPENING) {
        pooled.attempt().endIfSilent();
      } else if (silent.isPresent() && silent.get().awaitsDotReply()) {
        scheduler.onStalled(pooled);
      } else if (silent.isPresent()) {
        endIfSilent(pooled);
      }
    }
  }

  private static void endIfSilent(PooledConnection pooled) {
    pooled.withTransaction(one -> one.endIfSilent(ConnectionAttempt.HANDSHAKE_PATIENCE));
  }

  /** Reviews the sites that are due. */
  void review(List<Site> due) {
    for (Site site : due) {
      site.clearReachedLimits();
      useConnections(site);
    }
    events.settle();
    for (Site site : due) {
      moveOffExhaustedWarmUps(site);
      if (site.hasWaiting()) {
        deferOverdue(site);
      }
      boolean zoneFull =
          site.hasWaiting()
              && (scheduler.full() || scheduler.untested().waiting().contains(site))
              && scheduler.wantsMore(site);
      if ((zoneFull || site.counts().busy() >= scheduler.connectionsMax())
          && site.longestWaitNanos(events.now()) >= DomainClaimLimiter.REVIEW_NANOS) {
        fullUntilNanos = events.now() + FULL_NANOS;
      }
      reviewSilence(site, zoneFull);
      reviewClaimLimits(site, zoneFull);
      site.holdEndNanos(events.now()).ifPresent(end -> reviews.at(site, end));
      for (SiteSource siteSource : site.sources()) {
        siteSource
            .readyNanos()
            .filter(at -> at - events.now() > 0)
            .ifPresent(at -> reviews.at(site, at));
      }
      scheduler.removeIfEmpty(site);
    }
  }

  /**
   * Moves claims whose source has used its warm-up for the day to other sources of this node, or to
   * other nodes. A claim that no other node may have in this attempt returns to the queue later.
   */
  private void moveOffExhaustedWarmUps(Site site) {
    site.sources().forEach(zone.sites()::unpin);
    if (site.hasWaiting() && affinity.otherNodesHaveSources() && sources.warmUpExhausted(site)) {
      leaveToOtherNodes(site);
      events
          .outcomes()
          .returned(
              site.takeIf(each -> events.now() - each.sinceNanos() >= WARM_UP_WAIT_NANOS),
              WARM_UP_EXHAUSTED);
    }
  }

  private void deferOverdue(Site site) {
    long now = events.now();
    String cause = new ZoneStatusReader(zone).waitCause(site);
    Duration expireAfter = site.settings().get(ReceiverKey.EXPIRE_AFTER);
    defer(
        site.takeUntil(now - expireAfter.toNanos()),
        OutcomeRecorder.notAttempted(expireAfter, cause));
    if (site.counts().all() == 0) {
      defer(site.takeIf(claim -> claim.isLate(now)), TransactionPlanner.TOO_LATE);
    }
    if (site.refusedBy().isPresent() && site.counts().opening() == 0) {
      // The other host needs permits of its own, which can take any time.
      defer(
          site.takeIf(claim -> {
            long end =
                claim.refusal().map(ActiveClaim.Refusal::nanos).orElse(now)
                    + OTHER_HOST_WAIT.toNanos();
            if (end - now > 0) {
              reviews.at(site, end);
            }
            return end - now <= 0;
          }),
          SmtpReply.of(
              451, "4.3.2", "Not tried within " + OTHER_HOST_WAIT.toSeconds() + " s: " + cause));
    }
  }

  private void defer(List<ActiveClaim> claims, SmtpReply reason) {
    events.outcomes().deferred(claims, reason, AttemptRoute.NONE);
  }

  /**
   * Hands the claims of a silent site over to another node. Recipients leave a reused connection
   * that answers nothing; they wait at the site again, and follow with the next review if they may.
   * The transactions end if other sites wait for the limit of the host.
   *
   * @param zoneFull whether the site would get another connection if the zone had one
   */
  private void reviewSilence(Site site, boolean zoneFull) {
    Optional<Handovers.Silence> silence = zone.handovers().review(site, zoneFull);
    Optional<Long> silentNanos = site.silentNanos(events.now());
    if (silentNanos.isPresent() && site.domainClaims().stream().anyMatch(one -> one.held() > 0)) {
      reviews.at(site, events.now() + DomainClaimLimiter.REVIEW_NANOS);
    }
    if (!site.route().fixed()
        && silentNanos.orElse(0L) >= ConnectionAttempt.HANDSHAKE_PATIENCE.toNanos()) {
      site.connections().filter(scheduler::isWantedElsewhere).forEach(SiteDispatcher::endIfSilent);
    }
    silence.ifPresent(
        found -> site.connections().forEach(pooled -> pooled.withTransaction(found::interrupt)));
  }

  private void reviewClaimLimits(Site site, boolean zoneFull) {
    long now = events.now();
    // Otherwise the mail behind silent hosts would keep other mail from being claimed.
    boolean staysInWindow = zoneFull && (scheduler.full() || !scheduler.untested().isBlocked(now));
    var demand =
        new DomainClaimLimiter.DomainDemand(
            sources.hasNoConnectionShare(site), !sources.usable(site), staysInWindow);
    List<ActiveClaim> surplus = new ArrayList<>(0);
    zone.claimLimiter().review(site, demand, now, surplus).ifPresent(at -> reviews.at(site, at));
    events.outcomes().returned(surplus, DomainClaimLimiter.SURPLUS);
    defer(zone.claimLimiter().takeUnlimited(site, now), DomainClaimLimiter.NO_MEMORY);
  }
}
