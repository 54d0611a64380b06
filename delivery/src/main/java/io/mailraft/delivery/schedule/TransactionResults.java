package io.mailraft.delivery.schedule;

import io.mailraft.config.receiver.ReplyAction;
import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.delivery.outcome.PendingOutcomes;
import io.mailraft.delivery.reply.Classification;
import io.mailraft.delivery.schedule.claim.ActiveClaim;
import io.mailraft.delivery.schedule.counter.ConnectionState;
import io.mailraft.delivery.schedule.counter.RefusalWitnesses.Reach;
import io.mailraft.delivery.smtp.AttemptRoute;
import io.mailraft.delivery.smtp.HostConnection;
import io.mailraft.delivery.smtp.RefusingHost;
import io.mailraft.delivery.smtp.SmtpTransaction;
import io.mailraft.mail.smtp.SmtpReply;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Consequences of the replies in a transaction: outcomes, and further tries in the same attempt.
 * The public methods are called on the event loop of the connection, and the others in events.
 */
final class TransactionResults implements SmtpTransaction.Listener<ActiveClaim> {
  private final ZoneState zone;
  private final ZoneEvents events;
  private final EngineResources resources;
  private final ZoneConnections connections;
  private final SiteFailures failures;
  private final RefusalCounter refusals;
  private final PooledConnection pooled;
  private final SiteSource siteSource;
  private final HostConnection connection;

  TransactionResults(
      ZoneState zone,
      ZoneConnections connections,
      SiteFailures failures,
      RefusalCounter refusals,
      PooledConnection pooled) {
    this.zone = zone;
    this.events = zone.events();
    this.resources = zone.resources();
    this.connections = connections;
    this.failures = failures;
    this.refusals = refusals;
    this.pooled = pooled;
    this.siteSource = pooled.siteSource();
    this.connection = pooled.connection();
  }

  private void handle(Runnable handler) {
    events.run(() -> {
      events.changed(pooled.site());
      handler.run();
    });
  }

  private Classification classify(SmtpReply reply) {
    return resources.classifier().classify(connection.route().hostName(), reply);
  }

  /** Adapts the number of connections to the reply. */
  @Override
  public void onMailAnswered(String sender, Optional<SmtpReply> refusal) {
    if (pooled.isProven() && refusal.isEmpty()) {
      return;
    }
    // A refusal that names its sender must not defer the mail of other senders.
    Optional<SmtpReply> ofAll =
        refusal
            .filter(SmtpReply::slows)
            .filter(reply -> classify(reply).scope() != Classification.Scope.SENDER);
    handle(() -> {
      pooled.onMailAnswered(ofAll);
      if (refusal.isEmpty()) {
        siteSource.health().works();
        siteSource.forgetRefusedSenders();
        siteSource.window().succeeded(siteSource.counts().connected(), events.now());
      } else if (ofAll.isPresent() && reduceWindow() && !siteSource.mayConcernSender(sender)) {
        siteSource.window().restart();
        siteSource.forgetRefusedSenders();
        if (connection.hasAlternative()) {
          retire(); // The host counts as dead, not the site.
        } else {
          zone.sources().pause(siteSource, ofAll.get(), connection.route().host());
          failures.closeUnusable(siteSource);
        }
      }
    });
  }

  /** Returns whether the site has failed often enough to count as dead. */
  private boolean reduceWindow() {
    return siteSource.window().failed(siteSource.counts().connected() - 1, events.now());
  }

  private void retire() {
    connection.avoidHost(pooled.site().name());
    zone.scheduler().enter(pooled, ConnectionState.RETIRING);
  }

  /** One recipient can be the cause, so the source is not paused. */
  @Override
  public void onTimeout() {
    connection.avoidHost(pooled.site().name());
    handle(() -> {
      siteSource.health().onSilence();
      var _ = reduceWindow();
    });
  }

  @Override
  public void onDelivered(List<ActiveClaim> recipients, SmtpReply reply) {
    recipients.forEach(claim -> siteSource.witnesses().onDelivered(claim.claim().domain()));
    if (siteSource.isOnTest(resources.timers().nanoTime())) {
      siteSource.testedPauses().forEach(resources.refusals()::onTestPassed);
    }
    AttemptRoute route = connection.route();
    recipients.forEach(claim -> resources.recorder().delivered(claim, reply, route));
  }

  @Override
  public void onUnsendable(List<ActiveClaim> recipients, SmtpReply reason) {
    AttemptRoute route = connection.route();
    // This node causes temporary failures and policy failures (5.7.x, RFC 3463 3.8), so they must
    // not count as refusals by the host.
    boolean isLocal = !reason.permanent() || reason.lines().getFirst().startsWith("5.7.");
    AttemptRoute responsible = isLocal ? route.withoutHost() : route;
    recipients.forEach(claim -> resources.recorder().refused(claim, reason, responsible));
  }

  @Override
  public void onDeferred(List<ActiveClaim> recipients, SmtpReply reply) {
    AttemptRoute route = connection.route();
    recipients.forEach(claim -> resources.recorder().deferred(claim, reply, route));
  }

  @Override
  public void onReturned(List<ActiveClaim> recipients, SmtpReply reason) {
    recipients.forEach(claim -> resources.recorder().returned(claim, reason));
  }

  @Override
  public void onRefused(List<ActiveClaim> recipients, SmtpReply reply) {
    Classification refusal = classify(reply);
    handle(() -> onRefused(recipients, reply, refusal));
  }

  private void onRefused(List<ActiveClaim> recipients, SmtpReply reply, Classification refusal) {
    PendingOutcomes outcomes = events.outcomes();
    AttemptRoute route = connection.route();
    boolean hasOtherFamily =
        connection.hasOtherFamily()
            && pooled.site().refusedBy().filter(RefusingHost::wholeFamily).isEmpty();
    Reach reach =
        refusals.count(siteSource, recipients, route.host(), reply, refusal, hasOtherFamily);
    if (!connection.encrypted()
        && refusal.category() == ReplyCategory.TLS_REQUIRED
        && refusal.scope() != Classification.Scope.DELIVERY) {
      connection.requireTls();
      outcomes.deferred(recipients, reply, route);
      return;
    }
    if (hasOtherFamily && RefusalCounter.isAboutSource(refusal)) {
      tryOtherFamily(recipients, reply);
      return;
    }
    if (refusal.category() == ReplyCategory.GREYLISTED) {
      siteSource
          .limits()
          .warmUp()
          .ifPresent(counter -> resources.permitQueues().giveBack(counter, recipients.size()));
    }
    switch (action(refusal)) {
      case BOUNCE -> outcomes.bounced(recipients, reply, route);
      case DEFER -> {
        boolean otherHostMayAccept =
            reply.code() / 100 == 4
                && !reply.lines().getFirst().startsWith("4.7.")
                && refusal.category() != ReplyCategory.GREYLISTED;
        outcomes.deferred(
            otherHostMayAccept ? tryAnotherHost(recipients, reply) : recipients, reply, route);
      }
      case SLOW_DOWN -> {
        boolean concernsAll =
            reach == Reach.SITE || (reach == Reach.DOMAIN && pooled.site().hasOneDomain());
        // A temporary refusal of MAIL has reduced the number of connections already.
        if (concernsAll && !pooled.isMailRefusal(reply)) {
          var _ = reduceWindow();
        }
        outcomes.deferred(recipients, reply, route);
      }
      case SWITCH_SOURCE -> outcomes.refused(switchSource(recipients), reply, route);
      case PAUSE_SOURCE -> {
        if (reach == Reach.SITE && refusal.action() == ReplyAction.PAUSE_SOURCE) {
          onBlocklisted(recipients, reply);
        } else {
          if (reach == Reach.DOMAIN) {
            resources.metrics().blocklisted(zone.name()); // The automatic action pauses the source.
          }
          outcomes.deferred(switchSource(recipients), reply, route);
        }
      }
    }
  }

  /** Returns what follows from a refusal. The block of a source bounces no mail that tests it. */
  private ReplyAction action(Classification refusal) {
    boolean mayBeBlock =
        refusal.category() == ReplyCategory.IP_BLOCKLISTED || RefusalCounter.isAboutSource(refusal);
    return mayBeBlock && siteSource.isOnTest(events.now())
        ? ReplyAction.PAUSE_SOURCE
        : refusal.action();
  }

  private Optional<SmtpReply> closedReason() {
    return zone.plan().closedReason(pooled.site());
  }

  /**
   * Sends recipients that a host refused temporarily to one other host of the site, in the same
   * attempt (RFC 5321 5.1).
   *
   * @return recipients that have been to another host before, or cannot go to one
   */
  private List<ActiveClaim> tryAnotherHost(List<ActiveClaim> recipients, SmtpReply reply) {
    List<ActiveClaim> moving = recipients.stream().filter(one -> one.refusal().isEmpty()).toList();
    if (moving.isEmpty() || !connection.hasAlternative() || closedReason().isPresent()) {
      return recipients;
    }
    List<ActiveClaim> left = recipients.stream().filter(one -> one.refusal().isPresent()).toList();
    avoid(new RefusingHost(connection.remote().getAddress(), false), moving, reply);
    return left;
  }

  /**
   * Sends recipients over the other address family, in the same attempt. The next connections to
   * the site begin with it, too.
   */
  private void tryOtherFamily(List<ActiveClaim> recipients, SmtpReply reply) {
    if (closedReason().isPresent()) {
      events.outcomes().deferred(recipients, reply, connection.route());
    } else {
      retire();
      avoid(RefusingHost.withFamily(connection.remote().getAddress()), recipients, reply);
    }
  }

  private void avoid(RefusingHost host, List<ActiveClaim> recipients, SmtpReply reply) {
    recipients.forEach(claim -> claim.refusedBefore(reply, connection.route(), events.now()));
    zone.sites()
        .addFirst(zone.sites().without(pooled.site(), recipients.getFirst(), host), recipients);
  }

  /** Pauses a blocklisted source and tries another one at once, or defers the recipients. */
  private void onBlocklisted(List<ActiveClaim> recipients, SmtpReply reply) {
    failures.blocklist(siteSource, reply, connection.route().host());
    failures.closeUnusable(siteSource);
    if (closedReason().isEmpty()
        && !zone.sources().usable(zone.sites().present(pooled.site(), recipients.getFirst()))) {
      failures.deferBlocklisted(recipients, reply, connection.route());
    } else {
      retryNow(recipients);
    }
  }

  /**
   * Sends recipients from another source at once, of this node or another one. The source that was
   * refused stays in use for other mail.
   *
   * @return recipients for which there is no other source
   */
  private List<ActiveClaim> switchSource(List<ActiveClaim> recipients) {
    if (closedReason().isPresent()) {
      return recipients;
    }
    SourceAffinity affinity = zone.sites().affinity();
    Site site = zone.sites().present(pooled.site(), recipients.getFirst());
    List<ActiveClaim> left = new ArrayList<>(0);
    for (ActiveClaim claim : recipients.reversed()) {
      claim.refusedFrom(siteSource.source());
      if (affinity.otherSource(site, claim).isPresent()) {
        zone.sites().addFirst(site, List.of(claim));
      } else if (affinity.otherNodeMayTry(claim.claim())) {
        events.outcomes().unfit(claim);
      } else {
        left.add(claim);
      }
    }
    return left;
  }

  @Override
  public void onLost(List<ActiveClaim> recipients, SmtpReply reason) {
    handle(() ->
        events.outcomes().refused(tryAnotherHost(recipients, reason), reason, connection.route()));
  }

  @Override
  public void onRetryNow(ActiveClaim recipient) {
    handle(() -> retryNow(List.of(recipient)));
  }

  /** Puts recipients that need another transaction before all others of their site. */
  private void retryNow(List<ActiveClaim> recipients) {
    closedReason()
        .ifPresentOrElse(
            reason -> events.outcomes().returned(recipients, reason),
            () ->
                zone.sites()
                    .addFirst(
                        zone.sites().present(pooled.site(), recipients.getFirst()), recipients));
  }

  @Override
  public CompletableFuture<Void> outcomesWritten() {
    return resources.recorder().written();
  }

  @Override
  public void onEnd(boolean accepted, boolean exhausted) {
    connections.proceed(pooled, accepted, exhausted);
  }
}
