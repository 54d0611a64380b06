package io.mailraft.feedback.report;

import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.ReportKind;
import io.mailraft.config.feedback.ReportSettings;
import io.mailraft.feedback.report.ReportForwarder.Mail;
import io.mailraft.feedback.report.ReportForwarder.Relation;
import io.mailraft.feedback.report.ReportForwarder.Target;
import io.mailraft.ingress.submission.ZoneChooser;
import io.mailraft.mail.dkim.BodyHashes;
import io.mailraft.policy.srs.SrsSenders;
import io.mailraft.queue.QueueFeedback;
import io.mailraft.queue.model.ListedDelivery;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.MessageSummary;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.query.MessageHistory;
import io.mailraft.runtime.limit.WindowCounter;
import io.mailraft.runtime.task.ComputePool;
import io.mailraft.runtime.text.AsciiCase;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Processor of the mail to return paths. Records reports, and forwards the mail to the original
 * sender or the postmaster.
 *
 * <p>The client gets its positive reply after all of this is committed. If a step fails, the client
 * sends the mail again, and completed steps have no second effect.
 */
public final class ReportProcessor {
  private static final Logger LOG = LoggerFactory.getLogger(ReportProcessor.class);

  /** A delivery can have many reports if its recipient is a group of people who are absent. */
  private static final int REPORTS_PER_DAY_MAX = 100;

  /** All mail of a sender that is forwarded on one day has the same return path. */
  private static final int FORWARDED_PER_DAY_MAX = 1_000;

  private static final String NEVER = "NEVER";

  private final Supplier<Optional<ReportSettings>> settings;
  private final SignedReturnPaths returnPaths;
  private final QueueFeedback queue;
  private final ReportRecorder recorder;
  private final ReportForwarder forwarder;
  private final ReporterCheck reporters;
  private final ReportMetrics metrics;
  private final Predicate<Envelope> isSenderGone;
  private final SrsSenders forwarded;

  /** A host that knows a return path could otherwise send any amount of mail. */
  private final WindowCounter<ReturnPath> reportsByPath =
      new WindowCounter<>(Duration.ofDays(1), System::nanoTime);

  private final WindowCounter<UUID> forwardedBySender =
      new WindowCounter<>(Duration.ofDays(1), System::nanoTime);
  private final PostmasterLimiter postmasterLimiter = new PostmasterLimiter(System::nanoTime);

  /**
   * @param isSenderGone returns whether the account of a message was removed, or has lost its
   *     domain
   */
  public ReportProcessor(
      Supplier<Optional<ReportSettings>> settings,
      SignedReturnPaths returnPaths,
      SrsSenders forwarded,
      QueueFeedback queue,
      ReportRecorder recorder,
      ReporterCheck reporters,
      ReportMetrics metrics,
      ZoneChooser router,
      Predicate<Envelope> isSenderGone) {
    this.isSenderGone = isSenderGone;
    this.settings = settings;
    this.returnPaths = returnPaths;
    this.forwarded = forwarded;
    this.queue = queue;
    this.recorder = recorder;
    this.forwarder = new ReportForwarder(settings, queue, router);
    this.reporters = reporters;
    this.metrics = metrics;
  }

  /** Delivery that a report is about, with its message. */
  private record Subject(MessageSummary message, ListedDelivery delivery) {}

  /**
   * Processes mail that the listener has accepted.
   *
   * @param recipient valid return path, sender of forwarded mail, or an address of the postmaster
   * @param beginning beginning of the content
   * @param body hashes of the whole content
   * @return id of the forwarded mail; or of the original message, if the mail is not forwarded
   * @throws QueueException if the mail must be sent again
   */
  MessageId process(String recipient, byte[] beginning, BodyHashes body, Mail mail)
      throws QueueException {
    Envelope envelope = mail.envelope();
    if (forwarded.reverse(recipient) instanceof SrsSenders.Recipient.Original original) {
      requireDiskSpace();
      UUID senderHash =
          UUID.nameUUIDFromBytes(
              AsciiCase.lower(original.address()).getBytes(StandardCharsets.UTF_8));
      if (forwardedBySender.add(senderHash) > FORWARDED_PER_DAY_MAX) {
        throw new QueueException(
            Reason.BUSY, "too much mail to " + recipient + " today, send it later");
      }
      Target target = forwarder.forwardedSender(original.address());
      return forwarder.forward(
          mail, target, target.causedBy().isEmpty() ? Relation.OTHER : Relation.KNOWN_DELIVERY);
    }
    ReportSettings current =
        settings
            .get()
            .orElseThrow(() -> new QueueException(Reason.BUSY, "reports are not configured now"));
    String local = ReportRecipients.localPart(recipient);
    Optional<ParsedReport> complaint =
        local.equals(ReportRecipients.ABUSE)
            ? ComputePool.SHARED.run("report", () -> ReportParser.attachedMessage(beginning))
            : Optional.empty();
    Optional<ParsedReport> report =
        complaint.isEmpty()
            ? ComputePool.SHARED.run("report", () -> ReportParser.parse(beginning))
            : Optional.empty();
    Optional<ReportKind> kind = report.or(() -> complaint).map(ParsedReport::kind);
    // A person who writes to the postmaster may quote a message, so only reports are searched.
    String identifier =
        kind.flatMap(
                _ -> ComputePool.SHARED.run("report", () -> ReportParser.identifier(beginning)))
            .orElse("");
    Optional<ReturnPath> named = returnPaths.verify(identifier);
    Optional<ReturnPath> addressed = returnPaths.verify(local);
    // Some complaints go to the envelope sender, which a client can choose in some zones.
    Optional<ReturnPath> path =
        kind.equals(Optional.of(ReportKind.COMPLAINT_REPORT))
            ? named.or(() -> addressed)
            : addressed.or(() -> named);
    if (path.isPresent() && reportsByPath.add(path.get()) > REPORTS_PER_DAY_MAX) {
      throw new QueueException(
          Reason.BUSY,
          "too many reports about delivery " + path.get().message() + ", send it later");
    }
    Optional<Subject> subject = path.isPresent() ? currentSubject(path.get()) : Optional.empty();
    Optional<ComplaintToken> token =
        path.filter(_ -> subject.isEmpty() && kind.equals(Optional.of(ReportKind.COMPLAINT_REPORT)))
            .flatMap(found -> returnPaths.token(identifier, found));
    if (subject.isEmpty() && token.isEmpty()) {
      requireDiskSpace();
      if (!postmasterLimiter.admit(InetAddress.ofLiteral(envelope.getOrigin()))) {
        throw new QueueException(
            Reason.BUSY, "too much mail without a known delivery from " + envelope.getOrigin());
      }
      kind.ifPresent(found -> metrics.count(found, ReportMetrics.Result.UNASSIGNED));
      LOG.info(
          "report without a known delivery forwarded to postmaster recipient={} message={}",
          recipient,
          path.map(found -> found.message().toString()).orElse(""));
      return forwarder.forward(mail, new Target(current.postmaster(), "", ""), Relation.OTHER);
    }
    ParsedReport read =
        report
            .or(() -> complaint)
            .orElseGet(() ->
                new ParsedReport(
                    ReportKind.OTHER_REPORT,
                    "",
                    ComputePool.SHARED.run("report", () -> ReportParser.describe(beginning))));
    // A signed report that does not name the delivery could be sent again to any return path.
    boolean trusted =
        read.kind() != ReportKind.OTHER_REPORT
            && (ReporterCheck.isTrustedClient(current.trusted(), envelope)
                || (named.equals(path)
                    && reporters.hasTrustedSignature(current.trusted(), beginning, body)
                    && (read.kind() != ReportKind.COMPLAINT_REPORT
                        || ReporterCheck.isForOperator(current, recipient, beginning))));
    if (token.isPresent()) {
      recorder.lateComplaint(token.get(), read, trusted);
    } else {
      recorder.record(subject.get().message(), subject.get().delivery(), recipient, read, trusted);
    }
    metrics.count(
        read.kind(), trusted ? ReportMetrics.Result.TRUSTED : ReportMetrics.Result.UNTRUSTED);
    if (token.isPresent()) {
      return report.isPresent()
          ? token.get().message()
          : forwarder.forward(
              mail, new Target(current.postmaster(), "", ""), Relation.KNOWN_DELIVERY);
    }
    Optional<String> next = nextRecipient(current, subject.get(), read, report.isPresent());
    if (next.isEmpty()) {
      return subject.get().message().id();
    }
    // A report repeats its message, and clients without an account can read mail without an owner.
    Envelope original = subject.get().message().envelope();
    String user = next.get().equals(original.getSender()) ? original.getUser() : "";
    // An account that uses up its quota must not keep complaints from the postmaster.
    // Its counts must not show replies to blind copies.
    String causedBy =
        read.kind() == ReportKind.COMPLAINT_REPORT || subject.get().delivery().delivery().getCopy()
            ? ""
            : original.getUser();
    boolean firstBounce =
        read.kind() == ReportKind.BOUNCE_REPORT
            && !subject.get().delivery().delivery().hasReportedBounce();
    return forwarder.forward(
        mail,
        new Target(next.get(), user, causedBy),
        firstBounce ? Relation.FIRST_BOUNCE : Relation.KNOWN_DELIVERY);
  }

  /**
   * Keeps the last disk space for the mail of known clients. Does not apply to small reports about
   * known deliveries, because bounces and complaints must not wait.
   */
  void requireDiskSpace() throws QueueException {
    if (queue.isDiskLow()) {
      throw new QueueException(Reason.DISK_FULL, "too little disk space for reports");
    }
  }

  /** Returns empty only if the cluster has no timeline, not if this replica lags (I14). */
  private Optional<Subject> currentSubject(ReturnPath path) throws QueueException {
    Optional<Subject> found = subject(path);
    if (found.isPresent()) {
      return found;
    }
    queue.freshness().catchUp();
    queue.freshness().catchUpShardOf(path.message());
    return subject(path);
  }

  private Optional<Subject> subject(ReturnPath path) {
    MessageHistory history = queue.history();
    Optional<MessageSummary> message = history.message(path.message());
    return message.flatMap(found ->
        history.deliveries(path.message(), path.seq(), 1).stream()
            .filter(delivery -> delivery.seq() == path.seq())
            .findFirst()
            .map(delivery -> new Subject(found, delivery)));
  }

  /**
   * Returns who gets the mail. Without signed return paths, the original sender would have received
   * it. Feedback reports go to nobody, because they are for programs.
   *
   * @param recognized whether the mail is a report; mail of people must reach somebody
   */
  private Optional<String> nextRecipient(
      ReportSettings settings, Subject subject, ParsedReport report, boolean recognized) {
    if (report.kind() == ReportKind.COMPLAINT_REPORT) {
      return recognized ? Optional.empty() : Optional.of(settings.postmaster());
    }
    String sender = subject.message().envelope().getSender();
    if (settings.forwardToSender()
        && !subject.delivery().delivery().getCopy()
        && !sender.isEmpty()
        && !isSenderGone.test(subject.message().envelope())) {
      boolean unwanted =
          recognized && AsciiCase.equal(subject.delivery().delivery().getNotify(), NEVER);
      return unwanted ? Optional.empty() : Optional.of(sender);
    }
    return recognized ? Optional.empty() : Optional.of(settings.postmaster());
  }
}
