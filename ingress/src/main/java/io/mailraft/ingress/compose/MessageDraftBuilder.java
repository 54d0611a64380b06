package io.mailraft.ingress.compose;

import io.mailraft.ingress.compose.content.FieldValue;
import io.mailraft.ingress.compose.content.PartContent;
import io.mailraft.mail.InputException;
import io.mailraft.mail.address.AddressLimit;
import io.mailraft.mail.address.AddressList;
import io.mailraft.mail.address.Mailbox;
import io.mailraft.mail.address.MailboxGroup;
import io.mailraft.mail.address.NamedAddress;
import io.mailraft.mail.header.HeaderField;
import io.mailraft.mail.header.HeaderFields;
import io.mailraft.mail.header.SubjectText;
import io.mailraft.mail.syntax.HeaderEncoder;
import io.mailraft.runtime.memory.HeapReservation;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Builder of one message, for APIs whose requests do not have Nodemailer's structure. It has the
 * checks and limits of {@link MessageDraftReader}. Each method throws an {@link InputException}
 * with the client's name of the field if a value is invalid.
 */
public final class MessageDraftBuilder {
  private final MessageDraft draft = new MessageDraft();
  private final AddressLimit limit;
  private final HeapReservation heap;

  /** Fields with addresses. */
  public enum AddressField {
    FROM,
    TO,
    CC,
    BCC,
    REPLY_TO
  }

  /** Versions of the text of a message. */
  public enum TextType {
    PLAIN,
    HTML,
    AMP
  }

  /**
   * Attached file. An empty text means that the client has not set the value.
   *
   * @param path name of the field, for error messages
   * @param contentId id by which the HTML text refers to the file, with or without brackets
   * @param inline whether readers show the file as a part of the text
   */
  public record Attachment(
      String path,
      PartContent content,
      String filename,
      String contentType,
      String contentId,
      String description,
      boolean inline) {}

  /**
   * @param heap heap reservation for addresses and header fields
   */
  public MessageDraftBuilder(int maxRecipients, HeapReservation heap) {
    this.limit = AddressLimit.of(maxRecipients, heap);
    this.heap = heap;
  }

  /** Loads a list of addresses (RFC 5322 3.4) as a text. */
  public static String addressList(FieldValue list, HeapReservation heap) throws IOException {
    return list.string(AddressReader.LIST_CHARS_MAX, heap);
  }

  /** Adds a list of addresses, which can be empty. */
  public void addresses(AddressField field, FieldValue list) throws IOException {
    addresses(field)
        .addAll(
            AddressList.parse(
                list.path(),
                addressList(list, heap),
                limit,
                HeaderFields.hasRecipients(field.name())));
  }

  /** Adds an address. */
  public void address(AddressField field, Mailbox mailbox) {
    addresses(field).add(mailbox);
  }

  private List<NamedAddress> addresses(AddressField field) {
    return switch (field) {
      case FROM -> draft.from;
      case TO -> draft.to;
      case CC -> draft.cc;
      case BCC -> draft.bcc;
      case REPLY_TO -> draft.replyTo;
    };
  }

  /** Sets the envelope sender. The default is the address in From. */
  public void envelopeSender(FieldValue address) throws IOException {
    List<Mailbox> senders =
        MessageDraft.mailboxes(
            AddressList.parse(address.path(), addressList(address, heap), limit));
    if (senders.size() != 1) {
      throw address.invalid("must be one address; found " + senders.size());
    }
    draft.envelopeSender = Optional.of(senders.getFirst().address());
  }

  /** Sets the subject. Mailgun and SES pass encoded words on, so their clients rely on that. */
  public void subject(FieldValue subject) throws IOException {
    draft.isSubjectEncoded = true;
    int max = MessageDraftReader.SUBJECT_CHARS_MAX;
    draft.subject = HeaderEncoder.text(subject.path(), subject.string(max, heap), max).strip();
  }

  /** Sets a version of the text, unless the value is empty. */
  public void text(TextType type, FieldValue text) throws IOException {
    if (text.isEmpty()) {
      return;
    }
    PartSpec part = new PartSpec(text.path());
    part.content = PartContent.of(text);
    switch (type) {
      case PLAIN -> draft.text = Optional.of(part);
      case HTML -> draft.html = Optional.of(part);
      case AMP -> draft.amp = Optional.of(part);
    }
  }

  /**
   * Adds a header field, unless its value is empty. A field such as To or Subject replaces the one
   * that other methods have set, but does not change the recipients. Line breaks become spaces.
   */
  public void header(String path, String name, String value) throws InputException {
    HeaderFieldReader.add(draft.headers, HeaderField.of(path, name, value, false));
  }

  public void attachment(Attachment file) throws InputException {
    String path = file.path();
    if (draft.attachments.size() == PartReader.PARTS_MAX) {
      throw InputException.field(
          path, "the message has more than " + PartReader.PARTS_MAX + " files");
    }
    PartSpec part = new PartSpec(path);
    part.content = file.content();
    part.filename = PartReader.filename(path, SubjectText.decoded(file.filename()));
    part.contentType =
        HeaderEncoder.text(path, file.contentType(), PartReader.TYPE_CHARS_MAX).strip();
    part.cid = file.contentId().isEmpty() ? "" : MessageIds.contentId(path, file.contentId());
    part.disposition = file.inline() ? "inline" : "attachment";
    if (!file.description().isEmpty()) {
      part.headers.add(HeaderField.ofPart(path, "Content-Description", file.description(), false));
    }
    draft.attachments.add(part);
  }

  /**
   * Returns the message. The builder must not be used afterwards.
   *
   * @param fromField client's name of the field with the sender
   * @param toField client's name of the field with the recipients
   * @param defaultMessageId Message-ID in brackets if no header field has one; empty to generate it
   */
  public MessageDraft build(String fromField, String toField, String defaultMessageId)
      throws IOException {
    if (MessageDraft.mailboxes(draft.from).isEmpty()) {
      throw InputException.field(fromField, "is missing");
    }
    draft.hasEnvelope = true;
    Stream.of(draft.to, draft.cc, draft.bcc).forEach(draft.envelopeTo::addAll);
    for (HeaderField field : draft.headers) {
      switch (field.lowerCaseName()) {
        case "from" -> draft.from.clear();
        case "to" -> draft.to.clear();
        case "cc" -> draft.cc.clear();
        case "reply-to" -> draft.replyTo.clear();
        case "subject" -> draft.subject = "";
        default -> {}
      }
    }
    draft.applyHeaderFields(limit);
    for (List<NamedAddress> shown :
        List.of(draft.from, draft.sender, draft.to, draft.cc, draft.replyTo)) {
      shown.replaceAll(MessageDraftBuilder::withDecodedName);
    }
    if (draft.messageId.isEmpty()) {
      draft.messageId = defaultMessageId;
    }
    if (MessageDraft.mailboxes(draft.envelopeTo).isEmpty()) {
      throw new InputException(
          InputException.Fault.NO_RECIPIENTS, toField + ": the message has no recipient");
    }
    return draft;
  }

  /** Clients of these APIs encode names themselves (RFC 2047). Readers would show the encoding. */
  private static NamedAddress withDecodedName(NamedAddress address) {
    return switch (address) {
      case Mailbox mailbox -> withDecodedName(mailbox);
      case MailboxGroup group ->
          new MailboxGroup(
              decoded(group.name()),
              group.mailboxes().stream().map(MessageDraftBuilder::withDecodedName).toList());
    };
  }

  private static Mailbox withDecodedName(Mailbox mailbox) {
    return new Mailbox(decoded(mailbox.name()), mailbox.address(), mailbox.domain());
  }

  private static String decoded(String name) {
    return HeaderEncoder.withoutControls(SubjectText.decoded(name)).strip();
  }
}
