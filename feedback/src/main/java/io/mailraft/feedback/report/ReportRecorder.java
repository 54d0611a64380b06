package io.mailraft.feedback.report;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.AddReport;
import io.mailraft.api.log.ClusterEventKind;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.ReplyCategory;
import io.mailraft.api.log.ReportKind;
import io.mailraft.config.address.MailAddress;
import io.mailraft.config.address.MailDomain;
import io.mailraft.delivery.reply.Classification;
import io.mailraft.delivery.reply.ReplyClassifier;
import io.mailraft.mail.smtp.ReplyContext;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.policy.suppression.AutomaticSuppression;
import io.mailraft.policy.suppression.SuppressionAccounts;
import io.mailraft.queue.QueueFeedback;
import io.mailraft.queue.model.ListedDelivery;
import io.mailraft.queue.model.MessageSummary;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.ReplyCategories;
import io.mailraft.runtime.flow.AccountIds;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recorder of reports: adds them to the timeline of their delivery, and the recipient to the
 * suppression list if the cluster document says so. A repeated report has no second effect on a
 * timeline.
 */
public final class ReportRecorder {
  private static final Logger LOG = LoggerFactory.getLogger(ReportRecorder.class);

  private final QueueFeedback queue;
  private final ReplyClassifier classifier;
  private final AutomaticSuppression suppression;

  public ReportRecorder(
      QueueFeedback queue, ReplyClassifier classifier, AutomaticSuppression suppression) {
    this.queue = queue;
    this.classifier = classifier;
    this.suppression = suppression;
  }

  /**
   * Records a complaint that the account or an operator has submitted. It counts as trusted.
   *
   * @param reason what the recipient has done, at most 900 characters
   * @throws QueueException if the result is unknown after a timeout
   */
  public void complaint(MessageSummary message, ListedDelivery delivery, String reason)
      throws QueueException {
    record(message, delivery, "", new ParsedReport(ReportKind.COMPLAINT_REPORT, "", reason), true);
  }

  /**
   * @param returnPath address to which the report was sent; empty if it did not arrive by mail
   * @param trusted whether the report can lead to a sanction
   */
  void record(
      MessageSummary message,
      ListedDelivery delivery,
      String returnPath,
      ParsedReport report,
      boolean trusted)
      throws QueueException {
    String recipient = delivery.delivery().getAddress();
    Optional<Classification> refusal =
        report.kind() == ReportKind.BOUNCE_REPORT
            ? Optional.of(classify(report, message.envelope(), recipient, returnPath))
            : Optional.empty();
    ReplyCategory category =
        refusal
            .map(found -> ReplyCategories.stored(found.category()))
            .orElse(ReplyCategory.REPLY_CATEGORY_UNSPECIFIED);
    boolean unknown =
        isFinalRecipient(delivery, report)
            && refusal.filter(found -> found.unknownRecipients().contains(recipient)).isPresent();
    boolean known =
        queue.addReport(
            AddReport.newBuilder()
                .setId(message.id().toByteString())
                .setSeq(delivery.seq())
                .setKind(report.kind())
                .setText(report.reply())
                .setHost(report.host())
                .setCategory(category)
                .setAddressUnknown(unknown)
                .setToken(token(report, trusted))
                .setTrusted(trusted)
                .build());
    String id = message.id().toString();
    LOG.info(
        "report received kind={} id={} seq={} recipient={} host={} category={} trusted={} text=\"{}\"{}",
        report.kind(),
        id,
        delivery.seq(),
        recipient,
        report.host(),
        ReplyCategories.name(category),
        trusted,
        report.reply(),
        known ? "" : ", timeline deleted");
    if (delivery.delivery().getCopy()) {
      return; // An entry would show the address to the account.
    }
    String account = SuppressionAccounts.of(message.envelope());
    if (report.kind() == ReportKind.COMPLAINT_REPORT && !known) {
      lateComplaint(ComplaintToken.of(message, delivery), report, trusted);
    } else if (report.kind() == ReportKind.COMPLAINT_REPORT) {
      suppression.addComplaint(recipient, message.envelope(), id);
    } else if (unknown) {
      suppression.add(suppression.unknownRecipient(recipient, account, id).stream().toList());
    }
  }

  /**
   * Records a complaint about a message without a timeline. A repeated one adds another event, but
   * the rules for harmful senders count its mailbox once.
   */
  void lateComplaint(ComplaintToken token, ParsedReport report, boolean trusted)
      throws QueueException {
    String id = token.message().toString();
    // The entry comes first, because only this step can be repeated without an effect.
    suppression.addComplaint(token.recipient(), token.account(), token.ofList(), id);
    queue.addClusterEvent(
        AddClusterEvent.newBuilder()
            .setKind(ClusterEventKind.LATE_COMPLAINT)
            .setAccount(AccountIds.name(token.account()))
            .setAccountId(token.owned() ? token.account() : "")
            .setRecipient(token.recipient())
            .setRecipientDomain(MailDomain.ofAddress(token.recipient()).orElse(""))
            .setDomain(token.senderDomain())
            .setZone(token.zone())
            .setMessage(id)
            .setText(report.reply())
            .setTrusted(trusted)
            .build());
    LOG.info(
        "complaint received without a timeline id={} seq={} recipient={} host={} trusted={}",
        id,
        token.seq(),
        token.recipient(),
        report.host(),
        trusted);
  }

  /** Classifies a bounce like the reply to RCPT for its final recipient. */
  private Classification classify(
      ParsedReport report, Envelope envelope, String recipient, String returnPath) {
    ReplyContext context =
        new ReplyContext(
            ReplyContext.Stage.RCPT,
            List.of(recipient, report.finalRecipient()),
            List.of(envelope.getSender(), returnPath),
            List.of(envelope.getEnvelopeId()),
            List.of());
    return classifier.classify(report.host(), reply(report.reply()).in(context));
  }

  /** Returns whether a report is about the recipient itself, in any spelling. */
  private static boolean isFinalRecipient(ListedDelivery delivery, ParsedReport report) {
    return MailAddress.key(report.finalRecipient())
        .equals(MailAddress.key(delivery.delivery().getAddress()));
  }

  /** Returns the reply of a bounce, which can begin with an enhanced code only. */
  private static SmtpReply reply(String text) {
    return SmtpReply.find(text).orElseGet(() -> SmtpReply.parse("550 " + text));
  }

  /**
   * Returns a number that is equal for equal reports, and never 0. A forged copy must not hide a
   * trusted report.
   */
  private static long token(ParsedReport report, boolean trusted) {
    byte[] hash = Hashing.sha256().hashString(report.toString() + trusted, UTF_8).asBytes();
    return ByteBuffer.wrap(hash).getLong() | 1;
  }
}
