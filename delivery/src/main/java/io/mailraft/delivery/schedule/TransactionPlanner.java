package io.mailraft.delivery.schedule;

import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.LeaseCheck;
import io.mailraft.delivery.ReturnPaths;
import io.mailraft.delivery.schedule.claim.ActiveClaim;
import io.mailraft.delivery.schedule.claim.ClaimQueue;
import io.mailraft.delivery.schedule.limit.SendPermitQueue;
import io.mailraft.delivery.smtp.AttemptRoute;
import io.mailraft.delivery.smtp.LearnedLimits;
import io.mailraft.mail.smtp.SmtpReply;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Planner that selects the recipients of the next transaction of a connection: recipients of one
 * message, as many as there are send permits. Guarded by the zone's lock.
 *
 * <p>Permits are taken last, immediately before MAIL is written, so that none is used for a
 * transaction that does not start.
 */
final class TransactionPlanner {
  private static final SmtpReply LEASE_EXPIRED =
      SmtpReply.of(451, "4.3.0", "The lease expired before the message was sent");

  static final SmtpReply TOO_LATE = SmtpReply.of(451, "4.4.7", "Not delivered in time (deliverBy)");

  private final ZoneState zone;
  private final ZoneEvents events;
  private final LeaseCheck lease;
  private final LearnedLimits limits;
  private final ReturnPaths returnPaths;

  TransactionPlanner(ZoneState zone) {
    this.zone = zone;
    this.events = zone.events();
    this.lease = zone.resources().transactionContext().lease();
    this.limits = zone.resources().transactionContext().limits();
    this.returnPaths = zone.resources().transactionContext().returnPaths();
  }

  boolean alive(ActiveClaim activeClaim) {
    return lease.alive(activeClaim.claim().epoch());
  }

  /**
   * Returns the recipients of the next transaction, which must start at once. Empty if no claims
   * wait, or if permits are missing; the site then waits in the permit queue.
   */
  List<ActiveClaim> load(PooledConnection pooled) {
    Site site = pooled.site();
    int recipientsMax = site.settings().get(ReceiverKey.MAX_RECIPIENTS_PER_TRANSACTION);
    while (true) {
      ClaimQueue from = site.next(pooled.siteSource());
      List<ActiveClaim> work = take(from, site, recipientsMax);
      if (work.isEmpty()) {
        return work;
      }
      List<ActiveClaim> fit = fit(work, pooled);
      if (!fit.isEmpty()) {
        return start(pooled, from, fit);
      }
    }
  }

  private List<ActiveClaim> take(ClaimQueue from, Site site, int recipientsMax) {
    if (from.isEmpty()) {
      return List.of();
    }
    Claim first = from.next().claim();
    boolean separate =
        returnPaths.identifier(first).isPresent() || returnPaths.of(first).isPresent();
    return from.take(
        separate
            ? 1
            : limits.recipients(site.name(), first.domain(), first.messageId(), recipientsMax));
  }

  private List<ActiveClaim> fit(List<ActiveClaim> work, PooledConnection pooled) {
    List<ActiveClaim> alive = new ArrayList<>(work.size());
    List<ActiveClaim> expired = new ArrayList<>(0);
    for (ActiveClaim activeClaim : work) {
      (alive(activeClaim) ? alive : expired).add(activeClaim);
    }
    events.outcomes().returned(expired, LEASE_EXPIRED);
    List<ActiveClaim> late = alive.stream().filter(claim -> claim.isLate(events.now())).toList();
    events.outcomes().deferred(late, TOO_LATE, AttemptRoute.NONE);
    alive.removeAll(late);
    Optional<SmtpReply> tlsFailure = pooled.connection().tlsFailure();
    if (tlsFailure.isPresent()) {
      List<ActiveClaim> first = alive.stream().filter(ActiveClaim::isFirstAttempt).toList();
      events.outcomes().deferred(first, tlsFailure.get(), pooled.connection().route());
      alive.removeAll(first);
    }
    List<ActiveClaim> fit = new ArrayList<>(alive.size());
    for (ActiveClaim activeClaim : alive) {
      Optional<SmtpReply> problem = returnPaths.problem(activeClaim.claim());
      if (problem.isPresent()) {
        events.outcomes().deferred(List.of(activeClaim), problem.get(), AttemptRoute.NONE);
        continue;
      }
      Optional<SmtpReply> unfit = pooled.connection().unfit(activeClaim.claim());
      if (unfit.isPresent()) {
        events.outcomes().refused(List.of(activeClaim), unfit.get(), pooled.connection().route());
      } else {
        fit.add(activeClaim);
      }
    }
    return fit;
  }

  private List<ActiveClaim> start(
      PooledConnection pooled, ClaimQueue from, List<ActiveClaim> work) {
    Site site = pooled.site();
    int permitted = take(pooled, work.size());
    if (permitted < work.size()) {
      from.putFirst(work.subList(permitted, work.size()));
      wait(pooled, permitted);
      events
          .outcomes()
          .returned(
              zone.claimLimiter().arrived(site, List.of(), events.now()),
              DomainClaimLimiter.SURPLUS);
    }
    if (permitted == 0) {
      return List.of();
    }
    from.onSent(work.getFirst().claim(), permitted);
    return permitted == work.size() ? work : List.copyOf(work.subList(0, permitted));
  }

  private int take(PooledConnection pooled, int most) {
    Optional<SendPermitQueue.Entry> permitEntry = zone.sources().permitEntry(pooled);
    return permitEntry.isEmpty() ? most : permitEntry.get().take(most, pooled.transactions() == 0);
  }

  private void wait(PooledConnection pooled, int permitted) {
    SendPermitQueue.Entry permitEntry = zone.sources().permitEntry(pooled).orElseThrow();
    pooled.site().awaitPermits(permitEntry);
    SiteSource siteSource = pooled.siteSource();
    boolean late = permitted == 0 && pooled.transactions() == 0 && !pooled.ahead();
    if (late || siteSource.readyNanos().isPresent()) {
      siteSource.onOpenedTooLate(events.now());
    }
  }
}
