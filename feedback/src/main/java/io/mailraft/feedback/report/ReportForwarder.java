package io.mailraft.feedback.report;

import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Signing;
import io.mailraft.config.address.MailDomain;
import io.mailraft.config.feedback.ReportSettings;
import io.mailraft.config.zone.RoutingHeaders;
import io.mailraft.ingress.submission.SigningDecision;
import io.mailraft.ingress.submission.ZoneChooser;
import io.mailraft.queue.QueueFeedback;
import io.mailraft.queue.grants.QuotaReservation;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.query.MessageQuery;
import io.mailraft.queue.submit.Upload;
import io.mailraft.replication.store.StoreException;
import io.mailraft.router.RoutingInput;
import io.mailraft.runtime.limit.LogThrottle;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Queues the mail of the listener for reports for its next recipient, within the space for the mail
 * of strangers and the quota of the account that has caused it. Thread-safe.
 */
final class ReportForwarder {
  private static final Logger LOG = LoggerFactory.getLogger(ReportForwarder.class);

  /** Anybody can send mail to the listener, with any From field (I12). */
  private static final Signing UNSIGNED =
      SigningDecision.never("mail of the listener for reports is never signed");

  /** Number of the newest messages of a forwarded sender that decide its account. */
  private static final int SEARCHED_MAX = 20;

  private final Supplier<Optional<ReportSettings>> settings;
  private final QueueFeedback queue;
  private final ZoneChooser router;
  private final LogThrottle fullWarnings = new LogThrottle(Duration.ofMinutes(10));

  /** What mail is about. Large mail always counts as {@link #OTHER}. */
  enum Relation {
    /** First bounce of a known delivery. Like a notification, no quota stops it. */
    FIRST_BOUNCE,
    /** Other mail about a known delivery. */
    KNOWN_DELIVERY,
    /** Can use only half of the space, so that it cannot displace real reports. */
    OTHER
  }

  /**
   * Mail that the listener has received.
   *
   * @param upload content, which is not committed yet
   * @param bytes size of the content
   */
  record Mail(Envelope envelope, Upload upload, long bytes) {}

  /**
   * Where mail goes, and who has caused it.
   *
   * @param owner user who can read the mail; empty if none
   * @param causedBy user for whom the mail counts; empty if none
   */
  record Target(String address, String owner, String causedBy) {}

  ReportForwarder(
      Supplier<Optional<ReportSettings>> settings, QueueFeedback queue, ZoneChooser router) {
    this.settings = settings;
    this.queue = queue;
    this.router = router;
  }

  /**
   * Returns the target for mail to a forwarded sender (SRS). Its address names no message, so the
   * account is known only if no other one has sent the newest mail of this sender. That is too
   * little to let the account read the mail.
   */
  Target forwardedSender(String address) {
    MessageQuery query =
        new MessageQuery(
            Optional.empty(),
            Optional.of(address),
            Optional.empty(),
            List.of(),
            Optional.empty(),
            Optional.empty(),
            0,
            MessageQuery.MILLIS_END);
    try {
      List<String> users =
          queue.history().search(query, Optional.empty(), SEARCHED_MAX).messages().stream()
              .map(match -> match.message().envelope().getUser())
              .distinct()
              .toList();
      return new Target(address, "", users.size() == 1 ? users.getFirst() : "");
    } catch (StoreException e) {
      LOG.debug("account of a forwarded sender not found, because a shard cannot be read", e);
      return new Target(address, "", "");
    }
  }

  /**
   * Queues mail from the null sender, so that it never returns.
   *
   * @throws QueueException if a limit is reached, or the commit fails
   */
  MessageId forward(Mail mail, Target target, Relation about) throws QueueException {
    Relation relation =
        mail.bytes() > ReportSubmission.BEGINNING_BYTES_MAX ? Relation.OTHER : about;
    requireSpace(relation);
    Recipient recipient = recipient(target);
    Envelope envelope =
        mail.envelope().toBuilder()
            .setUser(target.owner())
            .setCausedBy(target.causedBy())
            .setSender("")
            .clearSenderDomain()
            .clearTags()
            .clearPriority()
            .clearUnsubscribeList()
            .setForwardedReport(true)
            .setSigning(UNSIGNED)
            .build();
    QuotaReservation charge = charge(target.causedBy(), mail.bytes(), relation);
    try {
      return mail.upload().commit(envelope, List.of(recipient));
    } catch (QueueException e) {
      if (!e.mayBeStored()) {
        charge.giveBack();
      }
      throw e;
    }
  }

  private void requireSpace(Relation relation) throws QueueException {
    long max =
        settings
            .get()
            .map(ReportSettings::maxQueuedBytes)
            .orElse(ReportSettings.QUEUED_BYTES_DEFAULT);
    long used = queue.forwardedReportBytes();
    if (used >= (relation == Relation.OTHER ? max / 2 : max)) {
      if (fullWarnings.admit()) {
        LOG.warn(
            "mail to the listener for reports deferred: too much of it is queued; cancel it, or"
                + " raise reports.maxQueuedBytes bytes={} limit={}",
            used,
            max);
      }
      throw new QueueException(Reason.DISK_FULL, "reports.maxQueuedBytes is reached");
    }
  }

  private QuotaReservation charge(String user, long bytes, Relation relation)
      throws QueueException {
    try {
      return queue.chargeReturned(user, bytes);
    } catch (QueueException e) {
      if (relation == Relation.FIRST_BOUNCE) {
        LOG.debug("bounce not charged reason={}", e.reason(), e);
        return QuotaReservation.NONE;
      }
      // The text of the cause has the limit of the account, which strangers must not read.
      throw new QueueException(e.reason(), "report not forwarded: " + e.getMessage(), e);
    }
  }

  private Recipient recipient(Target target) throws QueueException {
    String address = target.address();
    String domain =
        MailDomain.ofAddress(address)
            .orElseThrow(
                () -> new QueueException(Reason.INVALID, "cannot forward a report to " + address));
    String zone =
        router // By the recipient, and not by headers that strangers have written.
            .route(
                new RoutingInput(RoutingHeaders.NONE, "", Optional.empty(), false)
                    .ofAccount(queue.accounts().ownZone().apply(target.owner()), _ -> true))
            .decide(address, domain)
            .zone();
    return Recipient.newBuilder()
        .setSeq(1)
        .setAddress(address)
        .setDomain(domain)
        .setZone(zone)
        .build();
  }
}
