package io.mailraft.delivery.schedule;

import io.mailraft.config.receiver.Automation;
import io.mailraft.config.receiver.AutomationRule;
import io.mailraft.config.receiver.ReceiverKey;
import io.mailraft.config.receiver.ReplyAction;
import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.reply.Classification;
import io.mailraft.delivery.reply.RefusalListener;
import io.mailraft.delivery.schedule.claim.ActiveClaim;
import io.mailraft.delivery.schedule.counter.RefusalWitnesses.Reach;
import io.mailraft.delivery.schedule.counter.TrafficMeter;
import io.mailraft.delivery.smtp.AttemptRoute;
import io.mailraft.mail.smtp.ReplyContext;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.runtime.flow.Sender;
import io.mailraft.runtime.text.AsciiCase;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Decides which mail a refusal concerns, and reports the refusal. Guarded by the zone's lock. */
record RefusalCounter(ZonePlan plan, ZoneEvents events, EngineResources resources) {

  /**
   * Counts a refusal for metrics and automatic actions.
   *
   * @param recipients refused recipients; none if the host refused the connection
   * @param hasOtherFamily whether the source can still try the other address family
   * @return the mail from the source that the site would refuse, too
   */
  Reach count(
      SiteSource siteSource,
      List<ActiveClaim> recipients,
      String host,
      SmtpReply reply,
      Classification classification,
      boolean hasOtherFamily) {
    resources.metrics().refused(plan.config().name(), classification.category());
    long now = events.now();
    Optional<Claim> witness = witness(recipients, reply);
    Optional<String> domain = witness.filter(_ -> isAfterRecipient(reply)).map(Claim::domain);
    Classification.Scope scope =
        isAfterRecipient(reply) && domain.isEmpty()
            ? Classification.Scope.DELIVERY
            : classification.scope();
    // A pause would also stop the address of the other family.
    Reach reach =
        hasOtherFamily && isAboutSource(classification)
            ? Reach.DELIVERY
            : switch (scope) {
              case CONNECTION -> Reach.SITE;
              case RECIPIENTS -> confirm(siteSource, classification, witness.orElseThrow(), now);
              case SENDER, DELIVERY -> Reach.DELIVERY;
            };
    Optional<Sender> sender =
        witness.filter(_ -> scope == Classification.Scope.SENDER).map(one -> one.flow().sender());
    Site refusing = siteSource.site();
    TrafficMeter meter =
        sender.map(named -> refusing.trafficOf(named, now)).orElse(refusing.traffic());
    TrafficMeter ofDomain =
        domain.filter(_ -> sender.isEmpty()).map(one -> refusing.trafficTo(one, now)).orElse(meter);
    Stream.of(refusing.traffic(), meter, ofDomain)
        .distinct()
        .forEach(each -> each.onRefused(recipients.size(), now));
    for (AutomationRule rule : rules(refusing, classification)) {
      if (counts(rule, classification) && mayApply(rule, scope, reach)) {
        var refusal =
            new RefusalListener.Refusal(
                plan.config().name(),
                // Not the other MX hosts: anybody can list those of a large receiver next to
                // their own.
                plan.receivers().siteName(List.of(AttemptRoute.hostName(host))),
                siteSource.source().text(),
                host,
                reply,
                classification,
                witness
                    .filter(_ -> scope != Classification.Scope.CONNECTION)
                    .map(RefusalCounter::mailbox),
                sender,
                // For a rule with a higher number, the cluster counts the domains.
                domain
                    .filter(_ -> reach != Reach.SITE || rule.times() > 1)
                    .map(one -> new RefusalListener.Domain(one, traffic(ofDomain, now))),
                rule,
                traffic(meter, now));
        events.outcomes().then(() -> resources.refusals().onRefusal(refusal));
      }
    }
    return reach;
  }

  private static RefusalListener.Traffic traffic(TrafficMeter meter, long nowNanos) {
    return new RefusalListener.Traffic(
        meter.sentPerMinute(nowNanos), meter.acceptedPerMinute(nowNanos));
  }

  /** Returns the rules for a refusal. One that pauses the source counts as a blocklisting, too. */
  private static List<AutomationRule> rules(Site site, Classification refusal) {
    Automation automation = site.settings().get(ReceiverKey.AUTOMATION);
    return Stream.concat(
            automation.rules(refusal.category()).stream(),
            automation.rules(ReplyCategory.IP_BLOCKLISTED).stream()
                .filter(rule -> refusal.action() == ReplyAction.PAUSE_SOURCE && rule.endsByTest()))
        .distinct()
        .toList();
  }

  /** Counts the witness of a refusal, unless the mail was sent before a pause that has begun. */
  private static Reach confirm(
      SiteSource siteSource, Classification refusal, Claim witness, long nowNanos) {
    return siteSource.health().activePause(nowNanos).isPresent()
        ? Reach.DELIVERY
        : siteSource.witnesses().onRefused(refusal.category(), witness.domain(), mailbox(witness));
  }

  static boolean isAboutSource(Classification refusal) {
    return refusal.action() == ReplyAction.SWITCH_SOURCE
        || refusal.action() == ReplyAction.PAUSE_SOURCE;
  }

  private static boolean isAfterRecipient(SmtpReply reply) {
    ReplyContext.Stage stage = reply.context().stage();
    return stage != ReplyContext.Stage.CONNECTION && stage != ReplyContext.Stage.MAIL;
  }

  /**
   * Returns the recipient for which a reply counts. One reply is one witness, however many
   * recipients it refuses. Empty if there is none, or if one of several domains may have written
   * it.
   */
  private static Optional<Claim> witness(List<ActiveClaim> recipients, SmtpReply reply) {
    // A host that closes the connection after one RCPT has not refused the other recipients.
    List<Claim> refused =
        recipients.stream()
            .map(ActiveClaim::claim)
            .filter(claim ->
                recipients.size() == 1
                    || reply.context().stage() != ReplyContext.Stage.RCPT
                    || reply.context().recipients().contains(claim.recipient()))
            .toList();
    return isAfterRecipient(reply) && refused.stream().map(Claim::domain).distinct().count() > 1
        ? Optional.empty()
        : refused.stream().min(Comparator.comparingInt(Claim::seq));
  }

  /** Returns the address of a recipient in lower case, without a subaddress. */
  private static String mailbox(Claim claim) {
    String address = AsciiCase.lower(claim.recipient());
    int plus = address.indexOf('+');
    int at = address.lastIndexOf('@');
    return plus > 0 && plus < at ? address.substring(0, plus) + address.substring(at) : address;
  }

  /** Returns whether a refusal is a reason for an automatic action. */
  private static boolean counts(AutomationRule rule, Classification refusal) {
    return switch (refusal.category()) {
      // A limit of one recipient says nothing about the site.
      case RATE_LIMITED ->
          refusal.action() != ReplyAction.DEFER || refusal.scope() == Classification.Scope.SENDER;
      // One vague text, or a listed link in the message, must not pause a source.
      case IP_BLOCKLISTED ->
          refusal.action() == ReplyAction.PAUSE_SOURCE
              || rule.action() != AutomationRule.Action.PAUSE_SOURCE
              || rule.times() > 1;
      default -> true;
    };
  }

  /**
   * Returns false if one recipient would decide about other mail. For rules with a higher number,
   * the cluster counts each mailbox once.
   */
  private static boolean mayApply(AutomationRule rule, Classification.Scope scope, Reach reach) {
    return reach != Reach.DELIVERY
        || rule.action() == AutomationRule.Action.ALERT
        || scope == Classification.Scope.SENDER
        || (rule.times() > 1 && scope == Classification.Scope.RECIPIENTS);
  }
}
