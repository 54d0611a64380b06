package io.mailraft.delivery.schedule;

import com.google.common.collect.Comparators;
import io.mailraft.config.receiver.AutomationRule;
import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.delivery.outcome.DeliveryMetrics;
import io.mailraft.delivery.outcome.PendingOutcomes;
import io.mailraft.delivery.reach.NoAnswer;
import io.mailraft.delivery.reply.ReplyClassifier;
import io.mailraft.delivery.schedule.claim.ActiveClaim;
import io.mailraft.delivery.smtp.AttemptRoute;
import io.mailraft.delivery.smtp.ConnectionAttempt;
import io.mailraft.delivery.smtp.RefusingHost;
import io.mailraft.mail.smtp.SmtpReply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Consequences of failures at a site: its sources are paused, and waiting claims are deferred,
 * returned to the queue, or moved to other sources or nodes. Guarded by the zone's lock.
 */
final class SiteFailures {
  /** Sources that are tried before the claims of an unreachable site are deferred. */
  private static final int SOURCES_TRIED_MAX = 2;

  /** Time without further connections to a site that has no host for them. */
  private static final long NO_HOST_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Time until a site is tried again whose hosts have yet to answer other connections. */
  private static final long UNANSWERED_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Time without connections to a site after this node could open no socket. */
  private static final long NO_SOCKET_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** Time without connections to a site after a working proxy has failed to take one. */
  private static final long PROXY_RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Longest time for which a claim waits for a socket. */
  private static final long NO_SOCKET_WAIT_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** Time for which a silent site leaves the connections to other sites. */
  private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final String zone;
  private final DeliveryMetrics metrics;
  private final SiteRegistry sites;
  private final ConnectionScheduler scheduler;
  private final DomainClaimLimiter claimLimiter;
  private final Handovers handovers;
  private final ReplyClassifier classifier;

  SiteFailures(
      String zone,
      EngineResources resources,
      SiteRegistry sites,
      ConnectionScheduler scheduler,
      DomainClaimLimiter claimLimiter,
      Handovers handovers) {
    this.handovers = handovers;
    this.zone = zone;
    this.metrics = resources.metrics();
    this.classifier = resources.classifier();
    this.sites = sites;
    this.scheduler = scheduler;
    this.claimLimiter = claimLimiter;
  }

  /**
   * Handles an attempt that led to no connection. While the site has other connections, its claims
   * wait for those. Otherwise another source is tried, and without one the claims go to another
   * node or are deferred.
   */
  void onConnectFailed(
      SiteSource siteSource,
      ConnectionAttempt.Failure failure,
      SmtpReply reply,
      String host,
      long nowNanos,
      PendingOutcomes outcomes) {
    Site site = siteSource.site();
    AttemptRoute route =
        AttemptRoute.withoutConnection(
            failure == ConnectionAttempt.Failure.NO_HOST ? "" : siteSource.recordedSource(), host);
    // One failure, or a limit that other nodes have used up, says little about the next connection.
    boolean concernsOneMessage =
        failure == ConnectionAttempt.Failure.UNREACHABLE
            && site.refusedBy().isEmpty()
            && (siteSource.health().last().isEmpty()
                || classifier.classify(route.hostName(), reply).category()
                    == ReplyCategory.RATE_LIMITED);
    switch (failure) {
      case NO_HOST, REFUSES_ALL_MAIL ->
          // Another attempt would end the same way while other connections work.
          site.hold = Optional.of(new Site.Hold(nowNanos + NO_HOST_NANOS, false, reply));
      case UNREACHABLE -> onUnreachable(siteSource, reply, host, nowNanos);
      case SOURCE_MISSING -> sites.pause(siteSource, reply, host, nowNanos);
      case PROXY -> onProxyFailed(siteSource, reply, nowNanos);
      case ADDRESS_FAMILY -> siteSource.health().blockAddressFamily(reply, host, nowNanos);
      case BLOCKLISTED -> blocklist(siteSource, reply, host, nowNanos);
      case NO_SOCKET -> onNoSocket(site, reply, nowNanos, outcomes);
      case UNANSWERED ->
          site.hold = Optional.of(new Site.Hold(nowNanos + UNANSWERED_NANOS, true, reply));
      case LIMITED -> {
        // The next connection waits in the queue of the limit.
      }
      case ABANDONED -> onSilence(siteSource, reply, nowNanos);
      case TLS_FAILED -> onTlsFailed(site, reply, route, nowNanos, outcomes);
    }
    sites.keep(siteSource);
    closeUnusable(siteSource, nowNanos);
    boolean otherSource =
        failure != ConnectionAttempt.Failure.NO_HOST && sites.usable(site, nowNanos);
    boolean triesOn =
        switch (failure) {
          case NO_SOCKET, PROXY, TLS_FAILED, UNANSWERED, LIMITED, ABANDONED -> true;
          case REFUSES_ALL_MAIL -> false;
          case UNREACHABLE -> otherSource && site.misses < SOURCES_TRIED_MAX;
          default -> otherSource;
        };
    if (site.connections() == 0 && !triesOn) {
      site.misses = 0;
      Optional<String> first = site.first().map(claim -> claim.claim().messageId());
      List<ActiveClaim> tried =
          concernsOneMessage && first.isPresent()
              ? site.takeIf(claim -> claim.claim().messageId().equals(first.get()))
              : site.drain();
      endClaims(site, tried, failure, reply, route, nowNanos, outcomes);
      if (!otherSource && !site.hasWaiting() && failure != ConnectionAttempt.Failure.NO_HOST) {
        claimLimiter.onAllSourcesPaused(site, nowNanos);
      }
    }
  }

  private void endClaims(
      Site site,
      List<ActiveClaim> tried,
      ConnectionAttempt.Failure failure,
      SmtpReply reply,
      AttemptRoute route,
      long nowNanos,
      PendingOutcomes outcomes) {
    List<ActiveClaim> waiting = tried;
    if (site.refusedBy().isEmpty()
        && (failure == ConnectionAttempt.Failure.ADDRESS_FAMILY || NoAnswer.isReason(reply))) {
      waiting = handovers.handOver(site.name(), waiting, reply, nowNanos, outcomes);
    }
    switch (failure) {
      case BLOCKLISTED -> deferBlocklisted(waiting, reply, route, outcomes);
      case NO_HOST, REFUSES_ALL_MAIL -> outcomes.refused(waiting, reply, route);
      // Whatever the reply's code is, it says nothing about the messages.
      default -> defer(site, waiting, reply, route, outcomes);
    }
  }

  /** Defers claims. Another node tries those that needed the other address family. */
  private void defer(
      Site site,
      List<ActiveClaim> claims,
      SmtpReply reply,
      AttemptRoute route,
      PendingOutcomes outcomes) {
    if (site.refusedBy().filter(RefusingHost::wholeFamily).isPresent()) {
      deferBlocklisted(claims, reply, route, outcomes);
    } else {
      outcomes.deferred(claims, reply, route);
    }
  }

  private void onUnreachable(SiteSource siteSource, SmtpReply reply, String host, long nowNanos) {
    siteSource.site().misses++;
    if (siteSource.connections() == 0) {
      sites.pause(siteSource, reply, host, nowNanos);
      siteSource.window().restart();
    } else {
      var _ = siteSource.window().failed(siteSource.connections(), nowNanos);
      scheduler.hold(siteSource, nowNanos);
    }
  }

  /**
   * The zone has retired the source if the proxy has also failed its check. Otherwise the source is
   * tried again.
   */
  private static void onProxyFailed(SiteSource siteSource, SmtpReply reply, long nowNanos) {
    if (!siteSource.source().retired) {
      siteSource.site().hold =
          Optional.of(new Site.Hold(nowNanos + PROXY_RETRY_NANOS, true, reply));
    }
  }

  /** Delays the next connection, because neither the site nor the source has failed. */
  private void onNoSocket(Site site, SmtpReply reply, long nowNanos, PendingOutcomes outcomes) {
    site.hold = Optional.of(new Site.Hold(nowNanos + NO_SOCKET_NANOS, true, reply));
    if (site.connections() == 0) {
      for (ActiveClaim claim : site.drain()) {
        if (nowNanos - claim.sinceNanos() >= NO_SOCKET_WAIT_NANOS) {
          outcomes.returned(List.of(claim), reply);
        } else {
          sites.add(site, claim, nowNanos);
        }
      }
    }
  }

  /** Defers first attempts. Later ones may use clear text, over a connection of their own. */
  private void onTlsFailed(
      Site site, SmtpReply reply, AttemptRoute route, long nowNanos, PendingOutcomes outcomes) {
    if (site.connections() > 0) {
      site.hold = Optional.of(new Site.Hold(nowNanos + NO_HOST_NANOS, false, reply));
      return;
    }
    for (ActiveClaim claim : site.drain()) {
      if (claim.isFirstAttempt()) {
        outcomes.deferred(List.of(claim), reply, route);
      } else {
        sites.add(site, claim, nowNanos);
      }
    }
  }

  /** Pauses a site that had not answered when this node gave up its connection. */
  private void onSilence(SiteSource siteSource, SmtpReply reply, long nowNanos) {
    siteSource.health().onSilence();
    siteSource.site().hold = Optional.of(new Site.Hold(nowNanos + SILENCE_NANOS, true, reply));
  }

  /** Pauses a source that a host has blocklisted. */
  void blocklist(SiteSource siteSource, SmtpReply reply, String host, long nowNanos) {
    // The automatic action that follows applies to all nodes, and is longer after a failed test.
    Duration pause =
        siteSource
            .site()
            .settings()
            .get(ReceiverKey.AUTOMATION)
            .pause(ReplyCategory.IP_BLOCKLISTED, sites.plan().blocklistPause())
            .map(longest -> Comparators.min(longest, AutomationRule.FIRST_PAUSE))
            .orElse(SourceHealth.BACKOFF_MIN);
    siteSource.health().blocklisted(reply, host, pause, nowNanos);
    siteSource.witnesses().onPaused(Optional.empty());
    sites.keep(siteSource);
    metrics.blocklisted(zone);
  }

  /** Releases the claims and closes the idle connections of a source that must not be used. */
  void closeUnusable(SiteSource siteSource, long nowNanos) {
    if (!siteSource.usable(nowNanos)) {
      var _ = sites.unpin(siteSource, nowNanos);
      scheduler.removeIdle(List.copyOf(siteSource.idle())).forEach(PooledConnection::close);
    }
  }

  /**
   * Lets the claims of a site that has failed wait for its next probe. Another node tries if no
   * host has answered.
   *
   * @return time of the probe; empty if the sources are paused for another reason
   */
  Optional<Long> awaitProbe(Site site, long nowNanos, PendingOutcomes outcomes) {
    Optional<SourceHealth.Pause> pause =
        sites
            .firstToResume(site, nowNanos)
            .flatMap(siteSource -> siteSource.health().activePause(nowNanos))
            .filter(
                first -> first.cause() == SourceHealth.Cause.DEAD && site.refusedBy().isEmpty());
    pause
        .map(SourceHealth.Pause::reply)
        .filter(NoAnswer::isReason)
        .ifPresent(reply -> handovers.handOverWaiting(site, reply, nowNanos, outcomes));
    return pause.map(SourceHealth.Pause::untilNanos);
  }

  /**
   * Defers the claims of a site whose sources are all paused, with the reason of the first pause.
   * Another node tries if this one lacks the address family.
   */
  void deferPaused(Site site, long nowNanos, PendingOutcomes outcomes) {
    List<ActiveClaim> waiting = site.drain();
    claimLimiter.onAllSourcesPaused(site, nowNanos);
    Optional<SiteSource> paused = sites.firstToResume(site, nowNanos);
    Optional<SourceHealth.Pause> pause =
        paused.flatMap(siteSource -> siteSource.health().activePause(nowNanos));
    AttemptRoute route =
        AttemptRoute.withoutConnection(
            paused.map(SiteSource::recordedSource).orElse(""),
            pause.map(SourceHealth.Pause::host).orElse(""));
    if (pause.isEmpty()) {
      outcomes.deferred(
          waiting, SmtpReply.of(451, "4.4.4", "The zone has no source that may be used"), route);
    } else if (pause.get().cause() == SourceHealth.Cause.BLOCKLISTED) {
      SmtpReply reply =
          SmtpReply.of(451, "4.7.1", "All sources are blocklisted: " + pause.get().reply().text());
      deferBlocklisted(waiting, reply, route, outcomes);
    } else {
      SmtpReply reply = pause.get().reply();
      if (site.refusedBy().isEmpty()) {
        waiting = handovers.handOver(site.name(), waiting, reply, nowNanos, outcomes);
      }
      defer(site, waiting, reply, route, outcomes);
    }
  }

  /**
   * Ends claims because all sources of this node are blocklisted. Another node tries, if one has
   * sources that were not tried; the other claims are deferred.
   */
  void deferBlocklisted(
      List<ActiveClaim> claims, SmtpReply reply, AttemptRoute route, PendingOutcomes outcomes) {
    List<ActiveClaim> left = new ArrayList<>(claims.size());
    for (ActiveClaim claim : claims) {
      if (sites.affinity().otherNodeMayTry(claim.claim())) {
        outcomes.unfit(claim);
      } else {
        left.add(claim);
      }
    }
    outcomes.deferred(left, reply, route);
  }
}
