package io.mailraft.delivery.schedule;

import com.google.common.collect.Comparators;
import io.mailraft.config.receiver.AutomationRule;
import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.delivery.reach.NoAnswer;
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

  /** Time without further connections from a source after one of several has failed. */
  private static final long SOURCE_HOLD_NANOS = TimeUnit.SECONDS.toNanos(60);

  private final ZoneState zone;
  private final ZoneEvents events;
  private final SiteSources sources;
  private final Handovers handovers;

  SiteFailures(ZoneState zone) {
    this.zone = zone;
    this.events = zone.events();
    this.sources = zone.sources();
    this.handovers = zone.handovers();
  }

  /**
   * Handles an attempt that led to no connection. While the site has other connections, its claims
   * wait for those. Otherwise another source is tried, and without one the claims go to another
   * node or are deferred.
   */
  void onConnectFailed(
      SiteSource siteSource, ConnectionAttempt.Failure failure, SmtpReply reply, String host) {
    Site site = siteSource.site();
    AttemptRoute route =
        AttemptRoute.withoutConnection(
            failure == ConnectionAttempt.Failure.NO_HOST ? "" : siteSource.recordedSource(), host);
    // One failure, or a limit that other nodes have used up, says little about the next connection.
    boolean concernsOneMessage =
        failure == ConnectionAttempt.Failure.UNREACHABLE
            && site.refusedBy().isEmpty()
            && (siteSource.health().last().isEmpty()
                || zone.resources().classifier().classify(route.hostName(), reply).category()
                    == ReplyCategory.RATE_LIMITED);
    switch (failure) {
      case NO_HOST, REFUSES_ALL_MAIL ->
          // Another attempt would end the same way while other connections work.
          hold(site, NO_HOST_NANOS, false, reply);
      case UNREACHABLE -> onUnreachable(siteSource, reply, host);
      case SOURCE_MISSING -> sources.pause(siteSource, reply, host);
      case PROXY -> onProxyFailed(siteSource, reply);
      case ADDRESS_FAMILY -> {
        siteSource.health().blockAddressFamily(reply, host, events.now());
        site.onUnsuited(siteSource);
      }
      case BLOCKLISTED -> blocklist(siteSource, reply, host);
      case NO_SOCKET -> onNoSocket(site, reply);
      case UNANSWERED -> hold(site, UNANSWERED_NANOS, true, reply);
      case LIMITED -> {
        // The next connection waits in the queue of the limit.
      }
      case ABANDONED -> onSilence(siteSource, reply);
      case TLS_FAILED -> onTlsFailed(site, reply, route);
    }
    sources.keep(siteSource);
    closeUnusable(siteSource);
    boolean otherSource = failure != ConnectionAttempt.Failure.NO_HOST && sources.usable(site);
    boolean triesOn =
        switch (failure) {
          case NO_SOCKET, PROXY, TLS_FAILED, UNANSWERED, LIMITED, ABANDONED -> true;
          case REFUSES_ALL_MAIL -> false;
          case UNREACHABLE -> site.onMiss() < SOURCES_TRIED_MAX && otherSource;
          default -> otherSource;
        };
    if (site.counts().all() == 0 && !triesOn) {
      site.forgetMisses();
      Optional<String> first = site.first().map(claim -> claim.claim().messageId());
      List<ActiveClaim> tried =
          concernsOneMessage && first.isPresent()
              ? site.takeIf(claim -> claim.claim().messageId().equals(first.get()))
              : site.drain();
      endClaims(site, tried, failure, reply, route);
      if (!otherSource && !site.hasWaiting() && failure != ConnectionAttempt.Failure.NO_HOST) {
        zone.claimLimiter().onAllSourcesPaused(site, events.now());
      }
    }
  }

  private void hold(Site site, long nanos, boolean whole, SmtpReply reason) {
    site.hold(new Site.Hold(events.now() + nanos, whole, reason));
  }

  private void endClaims(
      Site site,
      List<ActiveClaim> tried,
      ConnectionAttempt.Failure failure,
      SmtpReply reply,
      AttemptRoute route) {
    List<ActiveClaim> waiting = tried;
    if (site.refusedBy().isEmpty()
        && (failure == ConnectionAttempt.Failure.ADDRESS_FAMILY || NoAnswer.isReason(reply))) {
      waiting = handovers.handOver(site.name(), waiting, reply);
    }
    switch (failure) {
      case BLOCKLISTED -> deferBlocklisted(waiting, reply, route);
      case NO_HOST, REFUSES_ALL_MAIL -> events.outcomes().refused(waiting, reply, route);
      // Whatever the reply's code is, it says nothing about the messages.
      default -> defer(site, waiting, reply, route);
    }
  }

  /** Defers claims. Another node tries those that needed the other address family. */
  private void defer(Site site, List<ActiveClaim> claims, SmtpReply reply, AttemptRoute route) {
    if (site.refusedBy().filter(RefusingHost::wholeFamily).isPresent()) {
      deferBlocklisted(claims, reply, route);
    } else {
      events.outcomes().deferred(claims, reply, route);
    }
  }

  private void onUnreachable(SiteSource siteSource, SmtpReply reply, String host) {
    if (siteSource.counts().all() == 0) {
      sources.pause(siteSource, reply, host);
      siteSource.window().restart();
    } else {
      var _ = siteSource.window().failed(siteSource.counts().all(), events.now());
      siteSource.holdUntil(events.now() + SOURCE_HOLD_NANOS);
    }
  }

  /**
   * The zone has retired the source if the proxy has also failed its check. Otherwise the source is
   * tried again.
   */
  private void onProxyFailed(SiteSource siteSource, SmtpReply reply) {
    if (!siteSource.source().isRetired()) {
      hold(siteSource.site(), PROXY_RETRY_NANOS, true, reply);
    }
  }

  /** Delays the next connection, because neither the site nor the source has failed. */
  private void onNoSocket(Site site, SmtpReply reply) {
    hold(site, NO_SOCKET_NANOS, true, reply);
    if (site.counts().all() == 0) {
      events
          .outcomes()
          .returned(
              site.takeIf(claim -> events.now() - claim.sinceNanos() >= NO_SOCKET_WAIT_NANOS),
              reply);
    }
  }

  /** Defers first attempts. Later ones may use clear text, over a connection of their own. */
  private void onTlsFailed(Site site, SmtpReply reply, AttemptRoute route) {
    if (site.counts().all() > 0) {
      hold(site, NO_HOST_NANOS, false, reply);
    } else {
      events.outcomes().deferred(site.takeIf(ActiveClaim::isFirstAttempt), reply, route);
    }
  }

  /** Pauses a site that had not answered when this node gave up its connection. */
  private void onSilence(SiteSource siteSource, SmtpReply reply) {
    siteSource.health().onSilence();
    hold(siteSource.site(), SILENCE_NANOS, true, reply);
  }

  /** Pauses a source that a host has blocklisted. */
  void blocklist(SiteSource siteSource, SmtpReply reply, String host) {
    // The automatic action that follows applies to all nodes, and is longer after a failed test.
    Duration pause =
        siteSource
            .site()
            .settings()
            .get(ReceiverKey.AUTOMATION)
            .pause(ReplyCategory.IP_BLOCKLISTED, zone.plan().assignment().blocklistPause())
            .map(longest -> Comparators.min(longest, AutomationRule.FIRST_PAUSE))
            .orElse(SourceHealth.BACKOFF_MIN);
    siteSource.health().blocklisted(reply, host, pause, events.now());
    siteSource.witnesses().onPaused(Optional.empty());
    sources.keep(siteSource);
    zone.resources().metrics().blocklisted(zone.name());
  }

  /** Releases the claims and closes the idle connections of a source that must not be used. */
  void closeUnusable(SiteSource siteSource) {
    if (!siteSource.usable(events.now())) {
      zone.sites().unpin(siteSource);
      zone.scheduler().closeIdle(List.copyOf(siteSource.idle()));
    }
  }

  /**
   * Lets the claims of a site that has failed wait for its next probe. Another node tries if no
   * host has answered.
   *
   * @return time of the probe; empty if the sources are paused for another reason
   */
  Optional<Long> awaitProbe(Site site) {
    Optional<SourceHealth.Pause> pause =
        sources
            .firstToResume(site)
            .flatMap(siteSource -> siteSource.health().activePause(events.now()))
            .filter(
                first -> first.cause() == SourceHealth.Cause.DEAD && site.refusedBy().isEmpty());
    pause
        .map(SourceHealth.Pause::reply)
        .filter(NoAnswer::isReason)
        .ifPresent(reply -> handovers.handOverWaiting(site, reply));
    return pause.map(SourceHealth.Pause::untilNanos);
  }

  /**
   * Defers the claims of a site whose sources are all paused, with the reason of the first pause.
   * Another node tries if this one lacks the address family.
   */
  void deferPaused(Site site) {
    List<ActiveClaim> waiting = site.drain();
    zone.claimLimiter().onAllSourcesPaused(site, events.now());
    Optional<SiteSource> paused = sources.firstToResume(site);
    Optional<SourceHealth.Pause> pause =
        paused.flatMap(siteSource -> siteSource.health().activePause(events.now()));
    AttemptRoute route =
        AttemptRoute.withoutConnection(
            paused.map(SiteSource::recordedSource).orElse(""),
            pause.map(SourceHealth.Pause::host).orElse(""));
    if (pause.isEmpty()) {
      events
          .outcomes()
          .deferred(
              waiting,
              SmtpReply.of(451, "4.4.4", "The zone has no source that may be used"),
              route);
    } else if (pause.get().cause() == SourceHealth.Cause.BLOCKLISTED) {
      SmtpReply reply =
          SmtpReply.of(451, "4.7.1", "All sources are blocklisted: " + pause.get().reply().text());
      deferBlocklisted(waiting, reply, route);
    } else {
      SmtpReply reply = pause.get().reply();
      if (site.refusedBy().isEmpty()) {
        waiting = handovers.handOver(site.name(), waiting, reply);
      }
      defer(site, waiting, reply, route);
    }
  }

  /**
   * Ends claims because all sources of this node are blocklisted. Another node tries, if one has
   * sources that were not tried; the other claims are deferred.
   */
  void deferBlocklisted(List<ActiveClaim> claims, SmtpReply reply, AttemptRoute route) {
    List<ActiveClaim> left = new ArrayList<>(claims.size());
    for (ActiveClaim claim : claims) {
      if (zone.sites().affinity().otherNodeMayTry(claim.claim())) {
        events.outcomes().unfit(claim);
      } else {
        left.add(claim);
      }
    }
    events.outcomes().deferred(left, reply, route);
  }
}
