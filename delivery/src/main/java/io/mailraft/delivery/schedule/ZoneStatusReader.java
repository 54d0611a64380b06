package io.mailraft.delivery.schedule;

import io.mailraft.config.receiver.Throttle;
import io.mailraft.config.value.Rate;
import io.mailraft.delivery.ZoneAssignment;
import io.mailraft.delivery.schedule.claim.ActiveClaim;
import io.mailraft.delivery.schedule.claim.DomainClaims;
import io.mailraft.delivery.schedule.limit.SendPermitQueue;
import io.mailraft.delivery.schedule.limit.SiteLimits;
import io.mailraft.delivery.smtp.AttemptTimer;
import io.mailraft.delivery.smtp.ConnectionAttempt;
import io.mailraft.delivery.smtp.SmtpTransaction;
import io.mailraft.delivery.status.ClaimProgress;
import io.mailraft.delivery.status.ConnectionUsage;
import io.mailraft.delivery.status.DomainStatus;
import io.mailraft.delivery.status.SiteReport;
import io.mailraft.delivery.status.SiteStatus;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.Stream;

/** Reader of the status of a zone's sites and claims. Used under the zone's lock. */
final class ZoneStatusReader {
  private final String zone;
  private final ZoneAssignment plan;
  private final ConnectionScheduler scheduler;
  private final long now = System.nanoTime();

  ZoneStatusReader(String zone, ZoneAssignment plan, ConnectionScheduler scheduler) {
    this.zone = zone;
    this.plan = plan;
    this.scheduler = scheduler;
  }

  /** Adds the status of a site for each of its sources. */
  void addStates(Site site, List<SiteStatus> states) {
    for (SiteSource siteSource : site.siteSources().values()) {
      states.add(
          new SiteStatus(
              site.name(),
              siteSource.source().text(),
              siteSource.window().size(),
              siteSource.connections(),
              site.shared().claims() + siteSource.pinned().claims(),
              phase(siteSource)));
    }
  }

  /** Returns the state of a site, with its status for each source. */
  SiteReport report(Site site) {
    List<SiteStatus> sources = new ArrayList<>();
    addStates(site, sources);
    Optional<Rate> rate =
        Stream.concat(
                plan.config().rate().stream(),
                site.binding().stream().flatMap(throttle -> throttle.rate().stream()))
            .max(Comparator.comparingDouble(Rate::spacingNanos));
    int connectionsMax =
        site.binding().stream()
            .flatMapToInt(throttle -> throttle.connections().stream())
            .min()
            .orElse(defaultConnections());
    return new SiteReport(
        plan.receivers().siteName(site.route().hostNames()),
        site.route().hostNames(),
        site.connections(),
        connectionsMax,
        rate.map(Rate::toString),
        site.claims(),
        sources);
  }

  private int defaultConnections() {
    int ofZone = plan.config().connections();
    return plan.config().host().isPresent()
        ? ofZone
        : Math.min(ofZone, Throttle.RECEIVER_CONNECTIONS);
  }

  /** Returns the state of a site that has left memory. */
  SiteReport report(List<String> hosts) {
    return new SiteReport(
        plan.receivers().siteName(hosts),
        hosts,
        0,
        defaultConnections(),
        plan.config().rate().map(Rate::toString),
        0,
        List.of());
  }

  /**
   * Returns the status of a domain's claims.
   *
   * @param domainClaims claims of the domain that the zone holds
   * @param site site at which they wait; empty if the zone holds none
   * @param zoneHeld claims of the zone that this node holds, without those in slow route lookups
   * @param zoneWanted claims of the zone that this node can use
   */
  DomainStatus status(
      Optional<DomainClaims> domainClaims, Optional<Site> site, int zoneHeld, int zoneWanted) {
    List<SiteStatus> states = new ArrayList<>();
    site.ifPresent(one -> addStates(one, states));
    return new DomainStatus(
        domainClaims.flatMap(one ->
            one.limit.map(claims ->
                new DomainStatus.LimitCause(claims, AttemptTimer.instant(one.limitedNanos)))),
        domainClaims.map(DomainClaims::held).orElse(0),
        states,
        zoneHeld,
        zoneWanted,
        scheduler.connections(),
        plan.connections());
  }

  /**
   * Adds the number of connections to a site for each of its sources.
   *
   * @param limit name of a connection limit; empty for all connections of the zone
   */
  void addUsers(Site site, Optional<String> limit, List<ConnectionUsage> users) {
    for (SiteSource siteSource : site.siteSources().values()) {
      boolean counts =
          limit.isEmpty()
              || siteSource.charges().stream()
                  .flatMap(charge -> charge.caps().stream())
                  .anyMatch(cap -> cap.counter().equals(limit.get()));
      if (counts && siteSource.connections() > 0) {
        users.add(
            new ConnectionUsage(
                zone, site.name(), siteSource.source().text(), siteSource.connections()));
      }
    }
  }

  private SiteStatus.Phase phase(SiteSource siteSource) {
    Site site = siteSource.site();
    Optional<SourceHealth.Pause> pause = siteSource.health().activePause(now);
    if (pause.isPresent()) {
      Instant until = AttemptTimer.instant(pause.get().untilNanos());
      Instant since = AttemptTimer.instant(pause.get().sinceNanos());
      String reply = pause.get().reply().text();
      return pause.get().cause() == SourceHealth.Cause.BLOCKLISTED
          ? new SiteStatus.Blocklisted(until, reply, since, pausedDomain(siteSource))
          : new SiteStatus.BackingOff(until, reply, since);
    }
    Optional<SiteLimits.ConnectionCap> noShare =
        siteSource.siteLimits.caps().stream().filter(cap -> cap.limit() <= 0).findFirst();
    if (noShare.isPresent()) {
      return new SiteStatus.ConnectionsFull(
          noShare.get().counter(), AttemptTimer.instant(siteSource.sinceNanos()));
    }
    Optional<SendPermitQueue.Entry> blocked = blocked(site, siteSource);
    if (blocked.isPresent()) {
      long since = blocked.get().waits() ? blocked.get().sinceNanos() : now;
      return new SiteStatus.Throttled(
          blocked.get().queue().counters(), AttemptTimer.instant(since));
    }
    if (siteSource.full.isPresent()) {
      return new SiteStatus.ConnectionsFull(
          siteSource.full.get(), AttemptTimer.instant(siteSource.fullNanos));
    }
    if (site.hasWaiting() && scheduler.full() && scheduler.wantsMore(site, now)) {
      long since = site.first().map(ActiveClaim::sinceNanos).orElse(now);
      return new SiteStatus.ConnectionsFull(
          SiteStatus.ZONE_LIMIT + zone, AttemptTimer.instant(since));
    }
    return new SiteStatus.Ready(AttemptTimer.instant(siteSource.sinceNanos()));
  }

  /** Returns the domain for which a source is paused; empty if it is paused for the whole site. */
  private Optional<String> pausedDomain(SiteSource siteSource) {
    Site site = siteSource.site();
    return site.key()
        .domain()
        .filter(_ ->
            plan.receivers()
                .pauses(siteSource.source().text(), site.route().hostNames(), Optional.empty())
                .isEmpty());
  }

  private static Optional<SendPermitQueue.Entry> blocked(Site site, SiteSource siteSource) {
    if (!siteSource.source().inPool() && site.permitEntries().size() > 1) {
      return site.permitEntries().values().stream()
          .filter(SendPermitQueue.Entry::blocked)
          .findFirst();
    }
    return siteSource.permitEntry.filter(SendPermitQueue.Entry::blocked);
  }

  /** Returns the progress of a claim whose route is being looked up; empty if there is none. */
  Optional<ClaimProgress> resolving(
      Collection<List<ActiveClaim>> resolving, String messageId, int seq) {
    for (List<ActiveClaim> some : resolving) {
      for (ActiveClaim activeClaim : some) {
        if (activeClaim.claim().seq() == seq && activeClaim.claim().messageId().equals(messageId)) {
          return Optional.of(
              new ClaimProgress(
                  ClaimProgress.Step.ROUTING,
                  "DNS lookup for " + activeClaim.claim().domain(),
                  "",
                  "",
                  AttemptTimer.instant(activeClaim.sinceNanos())));
        }
      }
    }
    return Optional.empty();
  }

  /** Returns the progress of a claim that waits at a site; empty if it does not wait there. */
  Optional<ClaimProgress> waiting(Site site, String messageId, int seq) {
    for (SiteSource siteSource : site.siteSources().values()) {
      Optional<ActiveClaim> pinned = siteSource.pinned().find(messageId, seq);
      if (pinned.isPresent()) {
        return Optional.of(waiting(pinned.get(), site, List.of(siteSource)));
      }
    }
    return site.shared()
        .find(messageId, seq)
        .map(activeClaim -> waiting(activeClaim, site, site.siteSources().values()));
  }

  private ClaimProgress waiting(
      ActiveClaim activeClaim, Site site, Collection<SiteSource> siteSources) {
    Optional<ClaimProgress> progress = Optional.empty();
    for (SiteSource siteSource : siteSources) {
      if (site.connected == 0 && !siteSource.attempts().isEmpty()) {
        return opening(siteSource, siteSource.attempts().iterator().next().progress());
      }
      SiteStatus.Phase phase = phase(siteSource);
      boolean ready = phase instanceof SiteStatus.Ready;
      if (ready || progress.isEmpty()) {
        progress =
            Optional.of(
                new ClaimProgress(
                    ClaimProgress.Step.WAITING,
                    (ready ? turn(site) : phase.text()) + activeClaim.refusalText(),
                    siteSource.source().text(),
                    "",
                    ready ? AttemptTimer.instant(activeClaim.sinceNanos()) : phase.since(),
                    ready ? Optional.empty() : Optional.of(phase)));
      }
    }
    return progress.orElseGet(() ->
        new ClaimProgress(
            ClaimProgress.Step.WAITING,
            turn(site),
            "",
            "",
            AttemptTimer.instant(activeClaim.sinceNanos())));
  }

  /** Returns what the claims that wait at a site wait for. */
  String waitCause(Site site) {
    Optional<String> cause = Optional.empty();
    for (SiteSource siteSource : site.siteSources().values()) {
      SiteStatus.Phase phase = phase(siteSource);
      if (phase instanceof SiteStatus.Ready) {
        return turn(site);
      }
      cause = cause.or(() -> Optional.of(phase.text()));
    }
    return cause.orElseGet(() -> turn(site));
  }

  private String turn(Site site) {
    return "waiting for a connection to "
        + site.name()
        + ": this receiver has "
        + site.connections()
        + " of the zone's "
        + plan.connections()
        + " connections, "
        + scheduler.inUse()
        + " are in use"
        + (scheduler.stalled().count() > 0
            ? ", and " + scheduler.stalled().count() + " others wait for the reply to a final dot"
            : "")
        + (scheduler.untested().waiting().contains(site)
            ? "; receivers without a recent delivery share "
                + UntestedSiteLimiter.max(scheduler.connectionsMax())
                + " connections, which are all in use"
            : "")
        + site.held(now)
            .map(hold -> "; no further connection for now: " + hold.reason().text())
            .orElse("");
  }

  private static ClaimProgress opening(SiteSource siteSource, ConnectionAttempt.Progress progress) {
    return new ClaimProgress(
        progress.greeting() ? ClaimProgress.Step.GREETING : ClaimProgress.Step.CONNECTING,
        progress.greeting() ? "the host has not completed its greeting" : "TCP connection",
        siteSource.source().text(),
        progress.host(),
        AttemptTimer.instant(progress.sinceNanos()));
  }

  /**
   * Returns the progress of a claim in a transaction; empty if there is none. The future completes
   * on the event loop of the connection.
   */
  Optional<CompletableFuture<Optional<ClaimProgress>>> inTransaction(
      Map<PooledConnection, SmtpTransaction<ActiveClaim>> transactions, String messageId, int seq) {
    for (Map.Entry<PooledConnection, SmtpTransaction<ActiveClaim>> each : transactions.entrySet()) {
      SmtpTransaction<ActiveClaim> transaction = each.getValue();
      if (transaction.isFor(messageId, seq)) {
        CompletableFuture<Optional<ClaimProgress>> phase = new CompletableFuture<>();
        try {
          each.getKey()
              .connection()
              .loop()
              .execute(() -> phase.complete(transaction.phase(messageId, seq)));
        } catch (RejectedExecutionException e) {
          // The engine has stopped in the meantime, which has ended the attempt.
          phase.complete(Optional.empty());
        }
        return Optional.of(phase);
      }
    }
    return Optional.empty();
  }
}
