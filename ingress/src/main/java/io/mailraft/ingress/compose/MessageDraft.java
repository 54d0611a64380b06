package io.mailraft.ingress.compose;

import io.mailraft.mail.InputException;
import io.mailraft.mail.InputException.Fault;
import io.mailraft.mail.address.AddressLimit;
import io.mailraft.mail.address.AddressList;
import io.mailraft.mail.address.Mailbox;
import io.mailraft.mail.address.NamedAddress;
import io.mailraft.mail.header.HeaderField;
import io.mailraft.mail.header.HeaderFields;
import io.mailraft.mail.header.HeaderWriter;
import io.mailraft.mail.header.MessageDate;
import io.mailraft.mail.header.ProviderField;
import io.mailraft.mail.smtp.DsnOptions;
import io.mailraft.mail.syntax.HeaderEncoder;
import io.mailraft.runtime.task.ComputePool;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Message that a client described by fields, before it is composed. Created by {@link
 * MessageDraftReader} or {@link MessageDraftBuilder}. Usable until the spool file of its strings is
 * closed.
 */
public final class MessageDraft {
  List<NamedAddress> from = new ArrayList<>();
  List<NamedAddress> sender = new ArrayList<>();
  List<NamedAddress> to = new ArrayList<>();
  List<NamedAddress> cc = new ArrayList<>();
  List<NamedAddress> bcc = new ArrayList<>();
  List<NamedAddress> replyTo = new ArrayList<>();
  String subject = "";

  /** Whether encoded words in the subject (RFC 2047) are meant as such, and not as text. */
  boolean isSubjectEncoded;

  String messageId = "";
  String inReplyTo = "";
  String references = "";
  String date = "";
  String priority = "";
  List<HeaderField> headers = new ArrayList<>();
  private final List<HeaderField> providerFields = new ArrayList<>();
  List<HeaderField> listHeaders = new ArrayList<>();

  Optional<PartSpec> text = Optional.empty();
  Optional<PartSpec> html = Optional.empty();
  Optional<PartSpec> watchHtml = Optional.empty();
  Optional<PartSpec> amp = Optional.empty();
  Optional<PartSpec> calendar = Optional.empty();
  List<PartSpec> alternatives = new ArrayList<>();
  List<PartSpec> attachments = new ArrayList<>();

  /** Transfer encoding of the texts; empty to select it by the content. */
  String transferEncoding = "";

  Optional<PartSpec> raw = Optional.empty();

  boolean hasEnvelope;
  Optional<String> envelopeSender = Optional.empty();
  List<NamedAddress> envelopeTo = new ArrayList<>();

  DsnOptions dsn = DsnOptions.NONE;

  /** Header fields as {@link #check} has encoded them. */
  private Optional<byte[]> headerSection = Optional.empty();

  MessageDraft() {}

  /** Returns the options for delivery status notifications. */
  public DsnOptions dsn() {
    return dsn;
  }

  /** Returns the Message-ID in brackets; empty if it is generated during the submission. */
  public String messageId() {
    return messageId;
  }

  /** Returns the header fields for Mailgun and SES, which {@link #writeTo} leaves out. */
  public List<HeaderField> providerFields() {
    return List.copyOf(providerFields);
  }

  /** Returns whether the client sent a complete message in {@code raw}. */
  public boolean isRaw() {
    return raw.isPresent();
  }

  /** Returns the complete message if {@link #isRaw}. Lines may end in LF. */
  public InputStream rawContent() throws IOException {
    return raw.orElseThrow(() -> new IllegalStateException("the message has no raw content"))
        .content
        .open();
  }

  /**
   * Returns the envelope, from {@code envelope} or else from the address fields.
   *
   * @return empty if a raw message has no recipients here, so that the envelope must be taken from
   *     its header fields
   * @throws InputException if there is no sender or no recipient
   */
  public Optional<MailEnvelope> envelope() throws InputException {
    List<Mailbox> recipients =
        hasEnvelope
            ? mailboxes(envelopeTo)
            : Stream.of(to, cc, bcc).flatMap(list -> mailboxes(list).stream()).toList();
    Optional<String> envelopeFrom =
        envelopeSender.or(() ->
            Stream.of(from, sender, replyTo)
                .flatMap(list -> mailboxes(list).stream())
                .map(Mailbox::address)
                .findFirst());
    if (isRaw() && recipients.isEmpty() && !hasEnvelope) {
      return Optional.empty();
    }
    if (recipients.isEmpty()) {
      throw new InputException(
          Fault.NO_RECIPIENTS,
          hasEnvelope
              ? "envelope.to: the message has no recipient"
              : "the message has no recipient; set to, cc, bcc or envelope");
    }
    if (envelopeFrom.isEmpty()) {
      throw InputException.field("from", "the sender is missing; set from or envelope.from");
    }
    boolean utf8 =
        envelopeFrom.get().chars().anyMatch(c -> c > 0x7e)
            || recipients.stream().anyMatch(Mailbox::needsUtf8)
            || (!isRaw() && headerNeedsUtf8());
    return Optional.of(new MailEnvelope(envelopeFrom.get(), recipients, utf8));
  }

  private boolean headerNeedsUtf8() {
    return Stream.of(from, sender, to, cc, replyTo)
        .flatMap(list -> mailboxes(list).stream())
        .anyMatch(Mailbox::needsUtf8);
  }

  static List<Mailbox> mailboxes(List<NamedAddress> list) {
    return list.stream().flatMap(namedAddress -> namedAddress.mailboxes().stream()).toList();
  }

  /**
   * Checks the message as far as possible without composing it.
   *
   * @throws InputException if the message is invalid
   */
  public void check() throws IOException {
    if (isRaw()) {
      return;
    }
    if (from.isEmpty()) {
      throw InputException.field("from", "is missing");
    }
    if (mailboxes(sender).size() > 1) {
      throw InputException.field("sender", "must be one address");
    }
    headerSection =
        Optional.of(
            ComputePool.SHARED.run(
                "composing",
                () -> {
                  byte[] section = headerFields().bytes();
                  new MessageComposer(this).check();
                  return section;
                }));
  }

  /**
   * Writes the message. Message-ID and Date are not added if they are missing.
   *
   * @throws InputException if the content of a part is invalid
   * @throws IOException if writing fails
   */
  public void writeTo(OutputStream out) throws IOException {
    if (headerSection.isEmpty()) {
      check();
    }
    out.write(headerSection.orElseThrow());
    // The parts are only encoded, in blocks, and the thread waits for the queue between them.
    new MessageComposer(this).writeTo(out);
  }

  /**
   * Moves header fields such as Subject to the corresponding fields of the message if those are not
   * set, as Nodemailer does.
   */
  void applyHeaderFields(AddressLimit limit) throws IOException {
    boolean hasFrom = !from.isEmpty();
    boolean hasSender = !sender.isEmpty();
    boolean hasTo = !to.isEmpty();
    boolean hasCc = !cc.isEmpty();
    boolean hasBcc = !bcc.isEmpty();
    boolean hasReplyTo = !replyTo.isEmpty();
    List<HeaderField> others = new ArrayList<>();
    for (HeaderField field : headers) {
      switch (field.lowerCaseName()) {
        case "from" -> addFromHeader(from, hasFrom, field, limit);
        case "sender" -> addFromHeader(sender, hasSender, field, limit);
        case "to" -> addFromHeader(to, hasTo, field, limit);
        case "cc" -> addFromHeader(cc, hasCc, field, limit);
        case "bcc" -> addFromHeader(bcc, hasBcc, field, limit);
        case "reply-to" -> addFromHeader(replyTo, hasReplyTo, field, limit);
        case "subject" -> {
          isSubjectEncoded |= subject.isEmpty();
          subject = firstNonEmpty(subject, field.value());
        }
        case "message-id" ->
            messageId = firstNonEmpty(messageId, MessageIds.messageId(field.path(), field.value()));
        case "in-reply-to" ->
            inReplyTo =
                firstNonEmpty(inReplyTo, MessageIds.references(field.path(), field.value()));
        case "references" ->
            references =
                firstNonEmpty(references, MessageIds.references(field.path(), field.value()));
        case "date" -> date = firstNonEmpty(date, MessageDate.parse(field.path(), field.value()));
        case "mime-version" -> {} // Every message has it, with the only value that exists.
        default ->
            (ProviderField.of(field.name()).isPresent() ? providerFields : others).add(field);
      }
    }
    headers = others;
  }

  /** Adds the addresses of a header field, unless the message has the corresponding field. */
  private static void addFromHeader(
      List<NamedAddress> addresses, boolean hasField, HeaderField header, AddressLimit limit)
      throws InputException {
    if (!hasField) {
      addresses.addAll(
          AddressList.parse(
              header.path(), header.value(), limit, HeaderFields.hasRecipients(header.name())));
    }
  }

  private static String firstNonEmpty(String given, String header) {
    return given.isEmpty() ? header : given;
  }

  private HeaderWriter headerFields() throws InputException {
    HeaderWriter writer = new HeaderWriter();
    for (HeaderField field : headers) {
      writer.add(field.path(), field.name(), field.encoded());
    }
    addAddresses(writer, "from", "From", from);
    addAddresses(writer, "sender", "Sender", sender);
    addAddresses(writer, "to", "To", to);
    addAddresses(writer, "cc", "Cc", cc);
    addAddresses(writer, "replyTo", "Reply-To", replyTo);
    add(writer, "inReplyTo", "In-Reply-To", inReplyTo);
    add(writer, "references", "References", references);
    add(
        writer,
        "subject",
        "Subject",
        isSubjectEncoded ? HeaderEncoder.unstructured(subject) : HeaderEncoder.literal(subject));
    add(writer, "messageId", "Message-ID", messageId);
    add(writer, "date", "Date", date);
    priority(writer);
    for (HeaderField field : listHeaders) {
      writer.add(field.path(), field.name(), field.value());
    }
    writer.add("", "MIME-Version", "1.0");
    return writer;
  }

  private static void addAddresses(
      HeaderWriter writer, String path, String name, List<NamedAddress> addressees)
      throws InputException {
    List<String> items = new ArrayList<>();
    for (NamedAddress namedAddress : addressees) {
      items.add(namedAddress.header());
    }
    add(writer, path, name, String.join(", ", items));
  }

  private static void add(HeaderWriter writer, String path, String name, String value)
      throws InputException {
    if (!value.isEmpty()) {
      writer.add(path, name, value);
    }
  }

  private void priority(HeaderWriter writer) throws InputException {
    switch (priority) {
      case "high" -> {
        writer.add(priority, "X-Priority", "1 (Highest)");
        writer.add(priority, "X-MSMail-Priority", "High");
        writer.add(priority, "Importance", "High");
      }
      case "low" -> {
        writer.add(priority, "X-Priority", "5 (Lowest)");
        writer.add(priority, "X-MSMail-Priority", "Low");
        writer.add(priority, "Importance", "Low");
      }
      default -> {} // Normal priority needs no header field.
    }
  }
}
