package io.mailraft.feedback.notification;

import io.mailraft.api.log.BodyForm;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.NotificationKind;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.config.address.MailDomain;
import io.mailraft.ingress.submission.InvalidContentException;
import io.mailraft.mail.mime.SevenBitConverter;
import io.mailraft.policy.hook.HookException;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.MessageContent;
import io.mailraft.runtime.task.ComputePool;
import io.mailraft.runtime.text.TextForm;
import jakarta.mail.internet.InternetAddress;
import jakarta.mail.internet.MimeUtility;
import java.io.ByteArrayOutputStream;
import java.io.UnsupportedEncodingException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;

/**
 * Writer of a notification as multipart/report (RFC 3462): a text for people, the report for
 * programs, and the original header or message, byte for byte.
 */
final class NotificationContent {
  private static final TextForm MESSAGE_ID = TextForm.of("!-~", 3, 902);

  /** Limit of a message that is returned completely, in bytes. */
  static final int RETURNED_BYTES_MAX = 1 << 20;

  private static final String MESSAGE = "message/rfc822";
  private static final byte[] CRLF = {'\r', '\n'};

  private final Output output;
  private final String boundary = "=_mailraft_" + HexFormat.of().toHexDigits(random());
  private boolean eightBit;

  /** Receiver of the content. */
  @FunctionalInterface
  interface Output {
    void write(byte[] bytes) throws QueueException, InvalidContentException, HookException;
  }

  /** Reader of the deliveries of a notification. */
  @FunctionalInterface
  interface Deliveries {
    /**
     * Returns a delivery by its sequence number.
     *
     * @throws QueueException if the notification was closed
     */
    StoredDelivery get(int seq) throws QueueException;
  }

  /**
   * What a notification is about.
   *
   * @param id id of the original message
   * @param original the original message
   * @param seqs sequence numbers of the deliveries
   * @param expireAfter age at which the first delivery fails
   * @param mayReturnBody whether the quota of the account allows to return the body
   */
  record Parameters(
      NotificationKind kind,
      MessageId id,
      StoredMessage original,
      List<Integer> seqs,
      Deliveries deliveries,
      Duration expireAfter,
      boolean mayReturnBody) {}

  NotificationContent(Output output) {
    this.output = output;
  }

  private static long random() {
    return UUID.randomUUID().getMostSignificantBits();
  }

  /** Returns whether the content so far has bytes beyond ASCII. */
  boolean eightBit() {
    return eightBit;
  }

  /** Writes the whole message. */
  void write(Parameters parameters, MessageContent content, NotificationIdentity identity)
      throws QueueException, InvalidContentException, HookException {
    Envelope envelope = parameters.original().getEnvelope();
    boolean utf8 = envelope.getSmtpUtf8();
    header(parameters.kind(), envelope, identity);

    List<StoredDelivery> shown = new ArrayList<>();
    int shownMax = Math.min(parameters.seqs().size(), NotificationText.RECIPIENTS_MAX);
    for (int seq : parameters.seqs().subList(0, shownMax)) {
      shown.add(parameters.deliveries().get(seq));
    }
    String text =
        NotificationText.of(
            parameters.kind(),
            envelope,
            shown,
            parameters.seqs().size(),
            parameters.expireAfter(),
            parameters.id().toString(),
            identity);
    part("text/plain; charset=utf-8", !isAscii(text));
    write(text);

    part(utf8 ? "message/global-delivery-status" : "message/delivery-status", utf8);
    StringBuilder fields = new StringBuilder();
    NotificationStatus.field(fields, "Reporting-MTA", "dns; " + identity.host());
    if (!envelope.getEnvelopeId().isEmpty()) {
      NotificationStatus.field(
          fields, "Original-Envelope-Id", NotificationStatus.decoded(envelope.getEnvelopeId()));
    }
    NotificationStatus.field(
        fields, "Arrival-Date", NotificationStatus.date(envelope.getAcceptedMillis()));
    write(fields.toString());
    for (int seq : parameters.seqs()) {
      write(NotificationStatus.of(parameters.kind(), parameters.deliveries().get(seq), utf8));
    }

    original(parameters, new OriginalMessage(content), utf8);
    write("\r\n--" + boundary + "--\r\n");
  }

  private void header(NotificationKind kind, Envelope envelope, NotificationIdentity identity)
      throws QueueException, InvalidContentException, HookException {
    StringBuilder header = new StringBuilder();
    NotificationStatus.field(header, "From", mailbox(identity));
    NotificationStatus.field(header, "To", "<" + recipient(envelope) + ">");
    NotificationStatus.field(header, "Subject", encoded(NotificationText.subject(kind, envelope)));
    // A Message-ID with a space or a missing bracket would make the field invalid.
    String messageId = envelope.getMessageId();
    if (MESSAGE_ID.matches(messageId) && messageId.startsWith("<") && messageId.endsWith(">")) {
      header.append("In-Reply-To: ").append(envelope.getMessageId()).append("\r\n");
      header.append("References: ").append(envelope.getMessageId()).append("\r\n");
    }
    header.append("Auto-Submitted: auto-replied\r\nMIME-Version: 1.0\r\n");
    header
        .append("Content-Type: multipart/report; report-type=delivery-status;\r\n boundary=\"")
        .append(boundary)
        .append("\"\r\n");
    write(header.toString());
  }

  /** Returns the sender of a message with A-labels, so that its domain alone needs no SMTPUTF8. */
  static String recipient(Envelope original) {
    String sender = original.getSender();
    int domain = sender.lastIndexOf('@') + 1;
    return isAscii(sender.substring(domain))
        ? sender
        : sender.substring(0, domain) + MailDomain.ofAddress(sender).orElseThrow();
  }

  private static String mailbox(NotificationIdentity identity) {
    try {
      return new InternetAddress(identity.address(), identity.name(), "UTF-8").toString();
    } catch (UnsupportedEncodingException e) {
      throw new IllegalStateException("every Java platform has UTF-8", e);
    }
  }

  private static String encoded(String text) {
    try {
      return MimeUtility.encodeText(text, "UTF-8", null);
    } catch (UnsupportedEncodingException e) {
      throw new IllegalStateException("every Java platform has UTF-8", e);
    }
  }

  /** Returns whether the sender has asked for the body, and the message is small enough. */
  static boolean isBodyReturned(StoredMessage original) {
    return original.getEnvelope().getReturned().equals("FULL")
        && original.getBodyBytes() <= RETURNED_BYTES_MAX;
  }

  private void original(Parameters parameters, OriginalMessage message, boolean utf8)
      throws QueueException, InvalidContentException, HookException {
    Envelope envelope = parameters.original().getEnvelope();
    byte[] header = message.header();
    boolean whole =
        parameters.mayReturnBody()
            && isBodyReturned(parameters.original())
            && !message.isHeaderCut();
    boolean eightBitHeader = !isAscii(header);
    if (!whole) {
      part(utf8 ? "message/global-headers" : "text/rfc822-headers", eightBitHeader);
      write(header);
      return;
    }
    boolean eightBitBody =
        envelope.getEightBit()
            || envelope.getBodyForm() == BodyForm.EIGHT_BIT_BODY
            || envelope.getBodyForm() == BodyForm.EIGHT_BIT_LONG_LINES;
    // The parts before this one count towards the limits of a conversion.
    ByteArrayOutputStream trial = new ByteArrayOutputStream();
    trial.writeBytes(
        ("Content-Type: multipart/report; boundary=\""
                + boundary
                + "\"\r\n"
                + partStart("text/plain", false).repeat(2)
                + partStart(MESSAGE, false))
            .getBytes(StandardCharsets.US_ASCII));
    int start = trial.size();
    trial.writeBytes(header);
    trial.writeBytes(CRLF);
    for (byte[] body = message.nextBody(); body.length > 0; body = message.nextBody()) {
      trial.writeBytes(body);
    }
    byte[] bytes = trial.toByteArray();
    // For a host without 8BITMIME, only message/global can be encoded as a whole.
    boolean global =
        utf8
            || !ComputePool.SHARED.run(
                "notification", () -> SevenBitConverter.isConvertible(bytes));
    part(global ? "message/global" : MESSAGE, eightBitHeader || eightBitBody);
    write(Arrays.copyOfRange(bytes, start, bytes.length));
  }

  private void part(String type, boolean eightBitPart)
      throws QueueException, InvalidContentException, HookException {
    write(partStart(type, eightBitPart));
  }

  private String partStart(String type, boolean eightBitPart) {
    return "\r\n--"
        + boundary
        + "\r\nContent-Type: "
        + type
        + "\r\n"
        + (eightBitPart ? "Content-Transfer-Encoding: 8bit\r\n" : "")
        + "\r\n";
  }

  private static boolean isAscii(String text) {
    return text.chars().allMatch(c -> c < 0x80);
  }

  private static boolean isAscii(byte[] bytes) {
    for (byte b : bytes) {
      if (b < 0) {
        return false;
      }
    }
    return true;
  }

  private void write(String text) throws QueueException, InvalidContentException, HookException {
    write(text.getBytes(StandardCharsets.UTF_8));
  }

  private void write(byte[] bytes) throws QueueException, InvalidContentException, HookException {
    eightBit |= !isAscii(bytes);
    output.write(bytes);
  }
}
