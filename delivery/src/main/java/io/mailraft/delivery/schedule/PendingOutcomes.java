package io.mailraft.delivery.schedule;

import io.mailraft.delivery.schedule.claim.ActiveClaim;
import io.mailraft.delivery.smtp.AttemptRoute;
import io.mailraft.mail.smtp.SmtpReply;
import java.util.ArrayList;
import java.util.List;

/** Results of claims, collected under a zone's lock and reported without it. */
final class PendingOutcomes {
  private enum Kind {
    RETURNED,
    REFUSED,
    BOUNCED,
    DEFERRED
  }

  private record PendingOutcome(
      Kind kind, List<ActiveClaim> claims, SmtpReply reply, AttemptRoute route) {}

  private record Redirect(ActiveClaim claim, String source) {}

  private final List<PendingOutcome> results = new ArrayList<>(0);

  private record ZoneChange(ActiveClaim claim, String zone, SmtpReply reason) {}

  private record HandedOver(ActiveClaim claim, int node, SmtpReply reason) {}

  private final List<HandedOver> handovers = new ArrayList<>(0);
  private final List<ZoneChange> zoneChanges = new ArrayList<>(0);
  private final List<Redirect> redirects = new ArrayList<>(0);
  private final List<ActiveClaim> unfit = new ArrayList<>(0);

  /** Adds claims that were not attempted. */
  void returned(List<ActiveClaim> claims, SmtpReply reason) {
    add(Kind.RETURNED, claims, reason, AttemptRoute.NONE);
  }

  /** Adds a claim that must use a source that another node owns. */
  void redirected(ActiveClaim claim, String source) {
    redirects.add(new Redirect(claim, source));
  }

  /** Adds a claim that continues in another zone. */
  void toZone(ActiveClaim claim, String zone, SmtpReply reason) {
    zoneChanges.add(new ZoneChange(claim, zone, reason));
  }

  /** Adds a claim for which this node has no usable source, so that another node tries. */
  void unfit(ActiveClaim claim) {
    unfit.add(claim);
  }

  /** Adds a claim that another node tries, because this node got no answer. */
  void handedOver(ActiveClaim claim, int node, SmtpReply reason) {
    handovers.add(new HandedOver(claim, node, reason));
  }

  /** Adds claims that a host refused. */
  void refused(List<ActiveClaim> claims, SmtpReply reply, AttemptRoute route) {
    add(Kind.REFUSED, claims, reply, route);
  }

  /** Adds claims that end, also if the reply is temporary. */
  void bounced(List<ActiveClaim> claims, SmtpReply reply, AttemptRoute route) {
    add(Kind.BOUNCED, claims, reply, route);
  }

  /** Adds claims that failed for a reason that says nothing about the message. */
  void deferred(List<ActiveClaim> claims, SmtpReply reply, AttemptRoute route) {
    add(Kind.DEFERRED, claims, reply, route);
  }

  private void add(Kind kind, List<ActiveClaim> claims, SmtpReply reply, AttemptRoute route) {
    if (!claims.isEmpty()) {
      results.add(new PendingOutcome(kind, claims, reply, route));
    }
  }

  /** Reports all results. */
  void report(OutcomeRecorder recorder) {
    for (Redirect redirect : redirects) {
      recorder.redirected(redirect.claim(), redirect.source());
    }
    unfit.forEach(recorder::noUsableSource);
    handovers.forEach(one -> recorder.handedOver(one.claim(), one.node(), one.reason()));
    for (ZoneChange change : zoneChanges) {
      recorder.toZone(change.claim(), change.zone(), change.reason());
    }
    for (PendingOutcome result : results) {
      for (ActiveClaim activeClaim : result.claims()) {
        switch (result.kind()) {
          case RETURNED -> recorder.returned(activeClaim, result.reply());
          case REFUSED -> recorder.refused(activeClaim, result.reply(), result.route());
          case BOUNCED -> recorder.bounced(activeClaim, result.reply(), result.route());
          case DEFERRED -> recorder.deferred(activeClaim, result.reply(), result.route());
        }
      }
    }
  }
}
