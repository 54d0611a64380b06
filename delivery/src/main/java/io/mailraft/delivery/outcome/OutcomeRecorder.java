package io.mailraft.delivery.outcome;

import com.google.common.collect.Comparators;
import io.mailraft.config.receiver.AutomationRule;
import io.mailraft.config.receiver.Outage;
import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.receiver.ReceiverSettings;
import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.config.value.Durations;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.OutcomeSink;
import io.mailraft.delivery.Timers;
import io.mailraft.delivery.reply.Classification;
import io.mailraft.delivery.reply.RefusalCause;
import io.mailraft.delivery.reply.RefusalListener;
import io.mailraft.delivery.reply.ReplyClassifier;
import io.mailraft.delivery.schedule.claim.ActiveClaim;
import io.mailraft.delivery.smtp.AttemptRoute;
import io.mailraft.mail.smtp.ReplyContext;
import io.mailraft.mail.smtp.SmtpReply;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recorder that converts the results of attempts to outcomes, and reports exactly one for each
 * claim.
 */
public final class OutcomeRecorder {
  private static final Logger LOG = LoggerFactory.getLogger(OutcomeRecorder.class);
  private static final SmtpReply NO_SOURCE =
      SmtpReply.of(
          451, "4.3.2", "This node has no usable source; the delivery moves to another node");

  /** Shortest delay of a retry that is brought forward because of a deadline. */
  private static final Duration LAST_RETRY = Duration.ofSeconds(10);

  /** Time that the cluster needs to start an automatic action that is due. */
  private static final Duration ACTION_START = Duration.ofSeconds(3);

  /** Maximum length of one of two replies, so that both fit into the 2 KiB of an outcome. */
  private static final int PART_CHARS_MAX = 950;

  private final OutcomeSink outcomes;
  private final DeliveryMetrics metrics;
  private final ReplyClassifier classifier;
  private final RefusalListener refusals;
  private final NextHopWatch nextHops;
  private final NextHopRefusals nextHopRefusals;
  private final Timers timers;

  public OutcomeRecorder(
      OutcomeSink outcomes,
      DeliveryMetrics metrics,
      ReplyClassifier classifier,
      RefusalListener refusals,
      NextHopWatch nextHops,
      NextHopRefusals nextHopRefusals,
      Timers timers) {
    this.timers = timers;
    this.nextHopRefusals = nextHopRefusals;
    this.nextHops = nextHops;
    this.outcomes = outcomes;
    this.metrics = metrics;
    this.classifier = classifier;
    this.refusals = refusals;
  }

  /** Reports that the host accepted the message. */
  public void delivered(ActiveClaim activeClaim, SmtpReply reply, AttemptRoute route) {
    nextHops.onAccepted(activeClaim.claim());
    nextHopRefusals.onAccepted(
        activeClaim.claim(), route.hostName(), activeClaim.elapsed(timers.nanoTime()));
    countAttempt(activeClaim, Optional.empty());
    report(
        activeClaim,
        new Outcome.Delivered(
            activeClaim.claim(),
            text(activeClaim, reply),
            route.source(),
            route.host(),
            route.details(),
            activeClaim.destination().receiver()));
  }

  /**
   * Reports that the host refused the message: 5yz bounces, any other code defers until the message
   * is too old.
   */
  public void refused(ActiveClaim activeClaim, SmtpReply reply, AttemptRoute route) {
    if (reply.permanent() && (activeClaim.refusal().isEmpty() || route.connected())) {
      bounced(activeClaim, reply, route);
    } else {
      deferred(activeClaim, reply, route);
    }
  }

  /** Reports that the delivery ends because of a refusal, unless it waits for its next hop. */
  void bounced(ActiveClaim activeClaim, SmtpReply reply, AttemptRoute route) {
    Classification refusal = classifier.classify(route.hostName(), reply);
    if (mayConcernAllMail(activeClaim, reply, route, refusal)) {
      refusedByNextHop(activeClaim, reply, route, refusal, true);
    } else {
      boolean isUnknown = refusal.unknownRecipients().contains(activeClaim.claim().recipient());
      bounced(activeClaim, reply, route, refusal.category(), isUnknown);
    }
  }

  /** Returns whether a fixed next hop has replied with 5yz, and not clearly about this delivery. */
  private boolean mayConcernAllMail(
      ActiveClaim activeClaim, SmtpReply reply, AttemptRoute route, Classification refusal) {
    boolean isOwnReply =
        route.connected() && reply.context().stage() == ReplyContext.Stage.CONNECTION;
    return reply.permanent()
        && !isOwnReply
        && refusal.basis() != Classification.Basis.OWN_RULE
        && refusal.cause() != RefusalCause.DELIVERY
        && nextHopRefusals.isNextHop(activeClaim.claim(), route.hostName());
  }

  private void refusedByNextHop(
      ActiveClaim activeClaim,
      SmtpReply reply,
      AttemptRoute route,
      Classification refusal,
      boolean canBounce) {
    // Applications stop mail to an address after a bounce of a mailbox, so none is claimed here.
    ReplyCategory category =
        switch (refusal.category()) {
          case RECIPIENT_UNKNOWN, MAILBOX_FULL, INACTIVE -> ReplyCategory.POLICY;
          default -> refusal.category();
        };
    nextHopRefusals
        .onRefused(activeClaim.claim(), route.hostName(), cut(reply), refusal.cause(), canBounce)
        .ifPresentOrElse(
            wait ->
                // Like a refused connection, so that the next accepted message brings a retry.
                deferred(
                    activeClaim,
                    wait.text(),
                    AttemptRoute.withoutConnection(route.source(), route.host()),
                    category,
                    wait.atMost()),
            () -> bounced(activeClaim, reply, route, category, false));
  }

  private void bounced(
      ActiveClaim activeClaim,
      SmtpReply reply,
      AttemptRoute route,
      ReplyCategory category,
      boolean addressUnknown) {
    if (route.connected()) {
      countAttempt(activeClaim, Optional.empty());
    }
    report(
        activeClaim,
        new Outcome.Bounced(
            activeClaim.claim(),
            text(activeClaim, reply),
            route.source(),
            route.host(),
            route.details(),
            category,
            addressUnknown,
            activeClaim.destination().receiver()));
  }

  /**
   * Defers a message after a failure that is not about the message itself. The delivery expires if
   * the message is too old.
   */
  public void deferred(ActiveClaim activeClaim, SmtpReply reply, AttemptRoute route) {
    Optional<ActiveClaim.Refusal> before = activeClaim.refusal();
    Classification refusal = classifier.classify(route.hostName(), reply);
    if (route.connected()
        && refusal.cause() == RefusalCause.LIMIT
        && mayConcernAllMail(activeClaim, reply, route, refusal)) {
      refusedByNextHop(activeClaim, reply, route, refusal, false);
      return;
    }
    if (!route.host().isEmpty()) {
      nextHops.onFailed(activeClaim.claim(), reply, refusal);
    }
    if (before.isPresent() && !route.connected()) {
      String text = cut(before.get().reply()) + " (no other host available: " + cut(reply) + ")";
      AttemptRoute routeBefore = before.get().route();
      ReplyCategory category =
          classifier.classify(routeBefore.hostName(), before.get().reply()).category();
      deferred(activeClaim, text, routeBefore, category);
    } else {
      deferred(activeClaim, text(activeClaim, reply), route, refusal.category());
    }
  }

  private void deferred(
      ActiveClaim activeClaim, String text, AttemptRoute route, ReplyCategory category) {
    String continued = WaitingText.continued(activeClaim.claim(), text);
    deferred(activeClaim, continued, route, category, Optional.empty());
  }

  private void deferred(
      ActiveClaim activeClaim,
      String text,
      AttemptRoute route,
      ReplyCategory category,
      Optional<Duration> delayMax) {
    Claim claim = activeClaim.claim();
    ReceiverSettings settings = activeClaim.destination().settings();
    long ageMillis =
        TimeUnit.NANOSECONDS.toMillis(timers.nanoTime() - claim.message().bornNanos())
            - claim.uncounted().toMillis();
    Optional<Duration> timeLeft = claim.message().timeLeft(timers.nanoTime());
    boolean unreachable =
        !route.connected() && !route.host().isEmpty() && category != ReplyCategory.IP_BLOCKLISTED;

    if (unreachable || route.connected()) {
      countAttempt(activeClaim, Optional.of(text).filter(_ -> unreachable));
    }
    if (ageMillis >= settings.get(ReceiverKey.EXPIRE_AFTER).toMillis()
        || timeLeft.filter(left -> left.compareTo(LAST_RETRY.multipliedBy(2)) < 0).isPresent()) {
      report(
          activeClaim,
          new Outcome.Expired(
              claim,
              text,
              route.source(),
              route.host(),
              route.details(),
              category,
              activeClaim.destination().receiver()));
    } else {
      Optional<String> nextZone =
          claim.mayChangeZone() ? activeClaim.destination().nextZone() : Optional.empty();
      Duration delay =
          nextZone.isPresent()
              ? Duration.ZERO
              : FirstRetries.delay(
                  settings
                      .get(ReceiverKey.RETRY)
                      .next(claim.attempts() + 1, ThreadLocalRandom.current()),
                  claim.attempts(),
                  claim.flow().priority(),
                  category,
                  text);
      if (unreachable && claim.attempts() == 0) {
        delay = untilZoneChange(activeClaim, delay);
      }
      delay = Comparators.min(delay, delayMax.orElse(delay));
      if (timeLeft.isPresent() && delay.compareTo(timeLeft.get()) >= 0) {
        // The regular retry would be too late.
        delay = timeLeft.get().dividedBy(2);
      }
      report(
          activeClaim,
          new Outcome.Deferred(
              claim,
              text,
              route.source(),
              route.host(),
              delay,
              route.details(),
              category,
              nextZone,
              activeClaim.destination().receiver()));
    }
  }

  /** Returns the reply of the host, with the reply of the host that was tried before. */
  private static String text(ActiveClaim activeClaim, SmtpReply reply) {
    return activeClaim
        .refusal()
        .map(before ->
            cut(reply)
                + " (first tried "
                + before.route().host()
                + ": "
                + cut(before.reply())
                + ")")
        .orElseGet(reply::text);
  }

  private static String cut(SmtpReply reply) {
    String text = reply.text();
    return text.length() <= PART_CHARS_MAX ? text : text.substring(0, PART_CHARS_MAX) + "...";
  }

  private static Optional<AutomationRule> unreachableRule(ActiveClaim activeClaim) {
    return activeClaim
        .destination()
        .settings()
        .get(ReceiverKey.AUTOMATION)
        .rule(Outage.UNREACHABLE, activeClaim.claim().zone());
  }

  /**
   * Reports whether a site was reached, if it has a rule for that.
   *
   * @param failure why no host was reached; empty if one was
   */
  private void countAttempt(ActiveClaim activeClaim, Optional<String> failure) {
    Optional<String> site = activeClaim.destination().watchedSite();
    if (site.isPresent() && !activeClaim.claim().isProbe()) {
      unreachableRule(activeClaim)
          .ifPresent(
              rule -> refusals.onAttempt(rule, activeClaim.claim().zone(), site.get(), failure));
    }
  }

  /** Shortens the delay of a retry to the time after which the mail can change its zone. */
  private static Duration untilZoneChange(ActiveClaim activeClaim, Duration delay) {
    return unreachableRule(activeClaim)
        .map(rule -> rule.within().plus(ACTION_START))
        .filter(shorter -> shorter.compareTo(delay) < 0)
        .orElse(delay);
  }

  /**
   * Returns the reason of claims that expire without an attempt.
   *
   * @param cause what the claims waited for
   */
  public static SmtpReply notAttempted(Duration expireAfter, String cause) {
    return SmtpReply.of(
        451,
        "4.4.7",
        "No attempt was possible within "
            + Durations.format(expireAfter)
            + " (expireAfter): "
            + cause);
  }

  /** Requeues a claim that was not attempted, or defers it if a host refused it before. */
  public void returned(ActiveClaim activeClaim, SmtpReply reason) {
    if (activeClaim.refusal().isPresent()) {
      deferred(activeClaim, reason, AttemptRoute.NONE);
    } else {
      report(activeClaim, new Outcome.Returned(activeClaim.claim(), reason.text()));
    }
  }

  /** Requeues the claim for the node that owns the required source. */
  void redirected(ActiveClaim activeClaim, String source) {
    String reason = "451 4.3.2 The delivery needs source " + source + ", which another node owns";
    report(
        activeClaim,
        new Outcome.Returned(activeClaim.claim(), reason, new Outcome.ToSource(source)));
  }

  /** Requeues the claim for another node, because this node got no answer from the receiver. */
  void handedOver(ActiveClaim activeClaim, int node, SmtpReply reason) {
    report(
        activeClaim,
        new Outcome.Returned(
            activeClaim.claim(), cut(reason) + "; another node tries", new Outcome.ToNode(node)));
  }

  /** Requeues the claim in another zone, or defers it if a host refused it before. */
  void toZone(ActiveClaim activeClaim, String zone, SmtpReply reason) {
    if (activeClaim.refusal().isPresent()) {
      deferred(activeClaim, reason, AttemptRoute.NONE);
    } else {
      report(
          activeClaim,
          new Outcome.Returned(activeClaim.claim(), reason.text(), new Outcome.ToZone(zone)));
    }
  }

  /** Requeues the claim for other nodes, or defers it if a host refused it before. */
  void noUsableSource(ActiveClaim activeClaim) {
    if (activeClaim.refusal().isPresent()) {
      deferred(activeClaim, NO_SOURCE, AttemptRoute.NONE);
    } else {
      report(
          activeClaim,
          new Outcome.Returned(activeClaim.claim(), NO_SOURCE.text(), new Outcome.ToOthers()));
    }
  }

  /** Completes when all outcomes that were reported before survive a crash of this process (I6). */
  public CompletableFuture<Void> written() {
    return outcomes.written();
  }

  private void report(ActiveClaim activeClaim, Outcome outcome) {
    if (!activeClaim.end()) {
      LOG.error("BUG: duplicate outcome claim={} outcome={}", activeClaim.claim(), outcome);
      return;
    }
    Duration took = activeClaim.elapsed(timers.nanoTime());
    try {
      outcomes.report(outcome, took);
    } catch (RuntimeException e) {
      // The claim is not reported again, because the receiver may have processed it. If it has not,
      // the claim stays with this node until its lease gets a new epoch, at the latest at the next
      // start.
      LOG.error("reporting an outcome failed outcome={}", outcome, e);
    }
    if (!outcome.claim().isProbe()) {
      metrics.ended(outcome, took);
    }
    activeClaim.release();
  }
}
