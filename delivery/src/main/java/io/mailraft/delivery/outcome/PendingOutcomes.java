package io.mailraft.delivery.outcome;

import io.mailraft.delivery.schedule.claim.ActiveClaim;
import io.mailraft.delivery.smtp.AttemptRoute;
import io.mailraft.mail.smtp.SmtpReply;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Results of claims, collected under a zone's lock and reported without it. */
public final class PendingOutcomes {
  private final OutcomeRecorder recorder;
  private final List<Consumer<OutcomeRecorder>> results = new ArrayList<>(0);

  public PendingOutcomes(OutcomeRecorder recorder) {
    this.recorder = recorder;
  }

  /** Adds claims that were not attempted. */
  public void returned(List<ActiveClaim> claims, SmtpReply reason) {
    claims.forEach(claim -> results.add(to -> to.returned(claim, reason)));
  }

  /** Adds a claim that must use a source that another node owns. */
  public void redirected(ActiveClaim claim, String source) {
    results.add(to -> to.redirected(claim, source));
  }

  /** Adds a claim that continues in another zone. */
  public void toZone(ActiveClaim claim, String zone, SmtpReply reason) {
    results.add(to -> to.toZone(claim, zone, reason));
  }

  /** Adds a claim for which this node has no usable source, so that another node tries. */
  public void unfit(ActiveClaim claim) {
    results.add(to -> to.noUsableSource(claim));
  }

  /** Adds a claim that another node tries, because this node got no answer. */
  public void handedOver(ActiveClaim claim, int node, SmtpReply reason) {
    results.add(to -> to.handedOver(claim, node, reason));
  }

  /** Adds claims that a host refused. */
  public void refused(List<ActiveClaim> claims, SmtpReply reply, AttemptRoute route) {
    claims.forEach(claim -> results.add(to -> to.refused(claim, reply, route)));
  }

  /** Adds claims that end, also if the reply is temporary. */
  public void bounced(List<ActiveClaim> claims, SmtpReply reply, AttemptRoute route) {
    claims.forEach(claim -> results.add(to -> to.bounced(claim, reply, route)));
  }

  /** Adds claims that failed for a reason that says nothing about the message. */
  public void deferred(List<ActiveClaim> claims, SmtpReply reply, AttemptRoute route) {
    claims.forEach(claim -> results.add(to -> to.deferred(claim, reply, route)));
  }

  /** Adds a task that must not run under the lock. */
  public void then(Runnable task) {
    results.add(_ -> task.run());
  }

  /** Reports all results. */
  public void report() {
    results.forEach(result -> result.accept(recorder));
  }
}
