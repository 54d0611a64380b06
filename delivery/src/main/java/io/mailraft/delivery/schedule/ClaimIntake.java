package io.mailraft.delivery.schedule;

import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.config.value.TlsLevel;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.SuspensionCheck;
import io.mailraft.delivery.ZoneAssignment;
import io.mailraft.delivery.outcome.PendingOutcomes;
import io.mailraft.delivery.reach.NoAnswer;
import io.mailraft.delivery.route.Route;
import io.mailraft.delivery.schedule.claim.ActiveClaim;
import io.mailraft.delivery.schedule.claim.DomainClaims;
import io.mailraft.delivery.schedule.claim.OpenClaims;
import io.mailraft.delivery.smtp.AttemptRoute;
import io.mailraft.delivery.smtp.EnvelopeValidator;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.runtime.flow.Sender;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The way of claims to their sites: checks, suspensions and the lookup of routes. Guarded by the
 * zone's lock, except for {@link #take} and the task that it returns.
 */
final class ClaimIntake {
  /** Duration after which a route lookup is slow. */
  private static final long SLOW_LOOKUP_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long LOOKUP_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final SmtpReply SUSPENDED =
      SmtpReply.of(451, "4.3.5", "The domain, receiver or account is suspended");

  private final ZoneState zone;
  private final ZoneEvents events;
  private final ZonePlan plan;
  private final SiteRegistry sites;
  private final DomainClaimLimiter claimLimiter;
  private final OpenClaims openClaims;

  /** Claims whose route is being looked up, by domain. */
  private final Map<String, List<ActiveClaim>> resolving = new HashMap<>();

  private boolean lookupCheckScheduled;
  private SuspensionCheck suspensions = SuspensionCheck.NONE;

  ClaimIntake(ZoneState zone, OpenClaims openClaims) {
    this.zone = zone;
    this.events = zone.events();
    this.plan = zone.plan();
    this.sites = zone.sites();
    this.claimLimiter = zone.claimLimiter();
    this.openClaims = openClaims;
  }

  /** See {@link Zone#take}. */
  Runnable take(List<Claim> claims) {
    List<Optional<SmtpReply>> rejections =
        claims.stream().map(EnvelopeValidator::rejection).toList();
    // Not those of the event, which are also reported if it throws.
    PendingOutcomes outcomes = new PendingOutcomes(zone.resources().recorder());
    Map<String, List<ActiveClaim>> byDomain = new LinkedHashMap<>();
    events.run(() -> {
      List<DomainClaims> counted = new ArrayList<>(claims.size());
      try {
        for (int i = 0; i < claims.size(); i++) {
          Claim claim = claims.get(i);
          Optional<Sender> sender =
              Optional.of(claim.flow().sender()).filter(plan.receivers()::hasActionFor);
          DomainClaims domainClaims = claimLimiter.of(claim.domain(), sender, events.now());
          domainClaims.onTaken();
          counted.add(domainClaims);
          accept(
              new ActiveClaim(claim, openClaims, domainClaims, events.now()),
              rejections.get(i),
              byDomain,
              outcomes);
        }
      } catch (RuntimeException e) {
        counted.forEach(DomainClaims::onEnded);
        throw e;
      }
      openClaims.add(claims.size());
      byDomain.forEach(
          (domain, some) -> resolving.computeIfAbsent(domain, _ -> new ArrayList<>()).addAll(some));
      scheduleLookupCheck();
    });
    return () -> {
      outcomes.report();
      findRoutes(plan.assignment(), byDomain.keySet());
    };
  }

  private void accept(
      ActiveClaim claim,
      Optional<SmtpReply> rejection,
      Map<String, List<ActiveClaim>> byDomain,
      PendingOutcomes outcomes) {
    Optional<SmtpReply> closed =
        plan.closedReason()
            .or(() -> Optional.of(SUSPENDED).filter(_ -> suspensions.isSuspended(claim.claim())));
    if (rejection.isPresent()) {
      outcomes.refused(List.of(claim), rejection.get(), AttemptRoute.NONE);
    } else if (closed.isPresent()) {
      outcomes.returned(List.of(claim), closed.get());
    } else {
      // With one next hop and no settings by domain, all claims have the same site.
      boolean together = plan.config().host().isPresent() && !plan.receivers().hasDomains();
      sites
          .affinity()
          .ownerOfSource(claim.claim())
          .ifPresentOrElse(
              source -> outcomes.redirected(claim, source),
              () ->
                  byDomain
                      .computeIfAbsent(
                          together ? "" : claim.claim().domain(), _ -> new ArrayList<>())
                      .add(claim));
    }
  }

  /** Finds the routes of domains. Claims whose routes are cached reach their sites together. */
  private void findRoutes(ZoneAssignment current, Set<String> domains) {
    Map<String, Route> cached = new LinkedHashMap<>();
    for (String domain : domains) {
      ReceiverSettings settings =
          current.receivers().of(domain, List.of()).settings().orElse(zone.resources().receivers());
      boolean usesPolicies = settings.get(ReceiverKey.TLS) != TlsLevel.NONE;
      CompletableFuture<Route> route =
          zone.resources().connector().route(current.config(), domain, usesPolicies);
      if (route.isDone()) {
        cached.put(domain, route.join());
      } else {
        var _ = route.thenAccept(found -> events.after(0, () -> onRouted(Map.of(domain, found))));
      }
    }
    if (!cached.isEmpty()) {
      events.run(() -> onRouted(cached));
    }
  }

  private void scheduleLookupCheck() {
    if (!lookupCheckScheduled && !resolving.isEmpty()) {
      lookupCheckScheduled = true;
      events.after(LOOKUP_CHECK_NANOS, this::checkLookups);
    }
  }

  /**
   * Limits the domains whose route lookups are slow, so that they do not delay other mail, and
   * hands their claims over.
   */
  private void checkLookups() {
    lookupCheckScheduled = false;
    for (List<ActiveClaim> claims : resolving.values()) {
      ActiveClaim oldest = claims.getFirst();
      if (events.now() - oldest.sinceNanos() >= SLOW_LOOKUP_NANOS) {
        claimLimiter.onSlowLookup(oldest.domainClaims(), events.now());
        zone.handovers().reviewLookup(claims);
        if (claims.isEmpty()) {
          claimLimiter.onLookupEnded(oldest.domainClaims(), events.now());
        }
      }
    }
    resolving.values().removeIf(List::isEmpty);
    scheduleLookupCheck();
  }

  private void onRouted(Map<String, Route> routes) {
    Map<Site, List<ActiveClaim>> arrived = new LinkedHashMap<>();
    routes.forEach((domain, route) -> {
      List<ActiveClaim> claims = resolving.remove(domain);
      if (claims != null) {
        claims.forEach(claim -> claimLimiter.onLookupEnded(claim.domainClaims(), events.now()));
        addToSite(domain, route, claims, arrived);
      }
    });
    events.dispatchChanged();
    arrived.forEach((site, claims) -> {
      events
          .outcomes()
          .returned(claimLimiter.arrived(site, claims, events.now()), DomainClaimLimiter.SURPLUS);
      zone.scheduler().removeIfEmpty(site);
    });
  }

  private void addToSite(
      String domain, Route route, List<ActiveClaim> claims, Map<Site, List<ActiveClaim>> arrived) {
    switch (route) {
      case Route.ToSite toSite when !toSite.fits(plan.config()) ->
          events.outcomes().returned(claims, ZonePlan.CHANGED);
      case Route.ToSite toSite when isSuspended(toSite) -> returnSuspended(claims, toSite);
      case Route.ToSite toSite -> {
        for (ActiveClaim claim : claims) {
          // An action for one domain can have started during the lookup for all domains.
          String own = plan.receivers().hasDomains() ? claim.claim().domain() : domain;
          Site site = sites.of(toSite, own, claim.domainClaims().sender());
          sites.add(site, claim);
          arrived.computeIfAbsent(site, _ -> new ArrayList<>()).add(claim);
        }
      }
      case Route.Refused(SmtpReply reply) -> {
        claims.forEach(claim -> sites.onUnrouted(claim.domainClaims()));
        zone.handovers().onFailure(domain, reply);
        List<ActiveClaim> left =
            NoAnswer.isReason(reply) ? zone.handovers().handOver(domain, claims, reply) : claims;
        events.outcomes().refused(left, reply, AttemptRoute.NONE);
      }
    }
  }

  boolean isSuspended(Route.ToSite route) {
    return suspensions.site(route.hostNames()).isPresent();
  }

  /**
   * Returns claims of a suspended site after their domains are suspended too. Otherwise they would
   * be claimed again at once.
   */
  private void returnSuspended(List<ActiveClaim> claims, Route.ToSite route) {
    String site = suspensions.site(route.hostNames()).orElseThrow();
    claims.stream()
        .collect(Collectors.groupingBy(claim -> claim.claim().domain()))
        .forEach((domain, some) -> {
          var _ =
              suspensions
                  .suspendDomain(domain, site)
                  .whenComplete(
                      (_, _) -> events.after(0, () -> events.outcomes().returned(some, SUSPENDED)));
        });
  }

  /** Replaces the suspensions, and returns the waiting claims that are suspended now. */
  void suspend(SuspensionCheck fresh) {
    suspensions = fresh;
    for (Site site : sites.all()) {
      if (isSuspended(site.route())) {
        returnSuspended(site.drain(), site.route());
      }
      events.outcomes().returned(site.takeIf(claim -> fresh.isSuspended(claim.claim())), SUSPENDED);
      events.changed(site);
    }
  }

  /** Returns the claims whose route is being looked up. */
  Stream<ActiveClaim> resolving() {
    return resolving.values().stream().flatMap(List::stream);
  }

  /** Returns all claims to the queue that have no transaction. */
  void returnAll(SmtpReply reason) {
    events.outcomes().returned(resolving().toList(), reason);
    resolving.clear();
    for (Site site : sites.all()) {
      events.outcomes().returned(site.drain(), reason);
      events.changed(site);
    }
  }
}
