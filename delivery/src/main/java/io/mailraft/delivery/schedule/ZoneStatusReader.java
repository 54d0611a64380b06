package io.mailraft.delivery.schedule;

import io.mailraft.config.receiver.Throttle;
import io.mailraft.config.value.Rate;
import io.mailraft.delivery.schedule.claim.ActiveClaim;
import io.mailraft.delivery.schedule.claim.DomainClaims;
import io.mailraft.delivery.schedule.limit.SendPermitQueue;
import io.mailraft.delivery.schedule.limit.SiteLimits;
import io.mailraft.delivery.smtp.ConnectionAttempt;
import io.mailraft.delivery.status.ClaimProgress;
import io.mailraft.delivery.status.ConnectionUsage;
import io.mailraft.delivery.status.DomainStatus;
import io.mailraft.delivery.status.SiteReport;
import io.mailraft.delivery.status.SiteStatus;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.Stream;

/** Reader of the status of a zone's sites and claims. Used under the zone's lock. */
final class ZoneStatusReader {
  private final ZoneState zone;
  private final ZonePlan plan;
  private final ConnectionScheduler scheduler;

  ZoneStatusReader(ZoneState zone) {
    this.zone = zone;
    this.plan = zone.plan();
    this.scheduler = zone.scheduler();
  }

  private Instant instant(long nanos) {
    return zone.resources()
        .clock()
        .instant()
        .plusNanos(nanos - zone.resources().timers().nanoTime());
  }

  /** Returns the status of a site for each source that has state there. */
  List<SiteStatus> states(Site site) {
    return site.sources().stream()
        .map(siteSource ->
            new SiteStatus(
                site.name(),
                siteSource.source().text(),
                siteSource.window().size(),
                siteSource.counts().all(),
                site.shared().claims() + siteSource.pinned().claims(),
                phase(siteSource)))
        .toList();
  }

  /** Returns the state of a site, with its status for each source. */
  SiteReport report(Site site) {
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
        site.counts().all(),
        connectionsMax,
        rate.map(Rate::toString),
        site.claims(),
        states(site));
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
   * @param zoneHeld claims of the zone that this node holds, without those in slow route lookups
   * @param zoneWanted claims of the zone that this node can use
   */
  DomainStatus status(Optional<DomainClaims> domainClaims, int zoneHeld, int zoneWanted) {
    return new DomainStatus(
        domainClaims
            .map(DomainClaims::limit)
            .flatMap(limit ->
                limit
                    .claims()
                    .map(claims ->
                        new DomainStatus.LimitCause(claims, instant(limit.sinceNanos())))),
        domainClaims.map(DomainClaims::held).orElse(0),
        domainClaims.flatMap(zone.sites()::siteOf).map(this::states).orElse(List.of()),
        zoneHeld,
        zoneWanted,
        scheduler.connections(),
        plan.assignment().connections());
  }

  /**
   * Returns the number of connections to a site for each of its sources.
   *
   * @param limit name of a connection limit; empty for all connections of the zone
   */
  Stream<ConnectionUsage> users(Site site, Optional<String> limit) {
    return site.sources().stream()
        .filter(one -> one.counts().all() > 0)
        .filter(one ->
            limit.isEmpty() || one.chargedCaps().anyMatch(cap -> cap.counter().equals(limit.get())))
        .map(one ->
            new ConnectionUsage(zone.name(), site.name(), one.source().text(), one.counts().all()));
  }

  private SiteStatus.Phase phase(SiteSource siteSource) {
    Site site = siteSource.site();
    long now = zone.events().now();
    Optional<SourceHealth.Pause> pause = siteSource.health().activePause(now);
    if (pause.isPresent()) {
      Instant until = instant(pause.get().untilNanos());
      Instant since = instant(pause.get().sinceNanos());
      String reply = pause.get().reply().text();
      return pause.get().cause() == SourceHealth.Cause.BLOCKLISTED
          ? new SiteStatus.Blocklisted(until, reply, since, pausedDomain(siteSource))
          : new SiteStatus.BackingOff(until, reply, since);
    }
    Optional<SiteLimits.ConnectionCap> noShare =
        siteSource.limits().caps().stream().filter(cap -> cap.limit() <= 0).findFirst();
    if (noShare.isPresent()) {
      return new SiteStatus.ConnectionsFull(
          noShare.get().counter(), instant(siteSource.sinceNanos()));
    }
    Optional<SendPermitQueue.Entry> blocked = blocked(site, siteSource);
    if (blocked.isPresent()) {
      long since = blocked.get().waits() ? blocked.get().sinceNanos() : now;
      return new SiteStatus.Throttled(blocked.get().queue().counters(), instant(since));
    }
    Optional<SiteSource.ReachedLimit> reached = siteSource.reachedLimit();
    if (reached.isPresent()) {
      return new SiteStatus.ConnectionsFull(
          reached.get().counter(), instant(reached.get().sinceNanos()));
    }
    if (site.hasWaiting() && scheduler.full() && scheduler.wantsMore(site)) {
      long since = site.first().map(ActiveClaim::sinceNanos).orElse(now);
      return new SiteStatus.ConnectionsFull(SiteStatus.ZONE_LIMIT + zone.name(), instant(since));
    }
    return new SiteStatus.Ready(instant(siteSource.sinceNanos()));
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
      return site.permitEntries().stream().filter(SendPermitQueue.Entry::blocked).findFirst();
    }
    return siteSource.permitEntry().filter(SendPermitQueue.Entry::blocked);
  }

  /** Returns the progress of a claim whose route is being looked up; empty if there is none. */
  Optional<ClaimProgress> resolving(Stream<ActiveClaim> resolving, String messageId, int seq) {
    return resolving
        .filter(one -> one.claim().seq() == seq && one.claim().messageId().equals(messageId))
        .findFirst()
        .map(one ->
            new ClaimProgress(
                ClaimProgress.Step.ROUTING,
                "DNS lookup for " + one.claim().domain(),
                "",
                "",
                instant(one.sinceNanos())));
  }

  /** Returns the progress of a claim that waits at a site; empty if it does not wait there. */
  Optional<ClaimProgress> waiting(Site site, String messageId, int seq) {
    for (SiteSource siteSource : site.sources()) {
      Optional<ActiveClaim> pinned = siteSource.pinned().find(messageId, seq);
      if (pinned.isPresent()) {
        return Optional.of(waiting(pinned.get(), site, List.of(siteSource)));
      }
    }
    return site.shared()
        .find(messageId, seq)
        .map(activeClaim -> waiting(activeClaim, site, site.sources()));
  }

  private ClaimProgress waiting(
      ActiveClaim activeClaim, Site site, Collection<SiteSource> siteSources) {
    Optional<ClaimProgress> progress = Optional.empty();
    for (SiteSource siteSource : siteSources) {
      if (site.counts().connected() == 0 && siteSource.counts().opening() > 0) {
        return opening(siteSource, siteSource.attempts().findFirst().orElseThrow());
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
                    ready ? instant(activeClaim.sinceNanos()) : phase.since(),
                    ready ? Optional.empty() : Optional.of(phase)));
      }
    }
    return progress.orElseGet(() ->
        new ClaimProgress(
            ClaimProgress.Step.WAITING, turn(site), "", "", instant(activeClaim.sinceNanos())));
  }

  /** Returns what the claims that wait at a site wait for. */
  String waitCause(Site site) {
    Optional<String> cause = Optional.empty();
    for (SiteSource siteSource : site.sources()) {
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
        + site.counts().all()
        + " of the zone's "
        + plan.assignment().connections()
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
        + site.held(zone.events().now())
            .map(hold -> "; no further connection for now: " + hold.reason().text())
            .orElse("");
  }

  private ClaimProgress opening(SiteSource siteSource, ConnectionAttempt.Progress progress) {
    return new ClaimProgress(
        progress.greeting() ? ClaimProgress.Step.GREETING : ClaimProgress.Step.CONNECTING,
        progress.greeting() ? "the host has not completed its greeting" : "TCP connection",
        siteSource.source().text(),
        progress.host(),
        instant(progress.sinceNanos()));
  }

  /**
   * Returns the progress of a claim in a transaction; empty if there is none. The future completes
   * on the event loop of the connection.
   */
  Optional<CompletableFuture<Optional<ClaimProgress>>> inTransaction(String messageId, int seq) {
    for (PooledConnection pooled : scheduler.all()) {
      if (pooled.transaction().filter(one -> one.isFor(messageId, seq)).isPresent()) {
        CompletableFuture<Optional<ClaimProgress>> phase = new CompletableFuture<>();
        try {
          pooled.withTransaction(one -> phase.complete(one.phase(messageId, seq)));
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
