package io.mailraft.ingress.http.ses;

import com.google.common.base.CharMatcher;
import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.compose.MailEnvelope;
import io.mailraft.ingress.compose.MessageDraft;
import io.mailraft.ingress.compose.MessageDraftBuilder;
import io.mailraft.ingress.compose.MessageDraftBuilder.AddressField;
import io.mailraft.ingress.compose.MessageDraftBuilder.TextType;
import io.mailraft.ingress.compose.content.FieldValue;
import io.mailraft.ingress.compose.content.PartContent;
import io.mailraft.ingress.http.submission.ApiClient;
import io.mailraft.ingress.http.submission.DraftSubmitter;
import io.mailraft.ingress.http.submission.HeaderEnvelope;
import io.mailraft.ingress.http.submission.HttpSubmissionContext;
import io.mailraft.ingress.http.submission.RawMessage;
import io.mailraft.ingress.http.submission.RefusalLog;
import io.mailraft.ingress.http.submission.RequestPreconditions;
import io.mailraft.ingress.submission.OptionsBuilder;
import io.mailraft.mail.InputException;
import io.mailraft.mail.address.AddressLimit;
import io.mailraft.mail.address.AddressList;
import io.mailraft.mail.header.HeaderField;
import io.mailraft.mail.header.HeaderFields;
import io.mailraft.mail.header.SubjectText;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.RequestKey;
import io.mailraft.runtime.memory.HeapReservation;
import io.mailraft.runtime.text.AsciiCase;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Submitter of the email of one request, in either version of the API. */
final class SesEmail {
  /** The AWS SDKs send one value in all attempts of a call. The second name is that of PHP's. */
  private static final List<String> INVOCATION_ID =
      List.of("amz-sdk-invocation-id", "aws-sdk-invocation-id");

  private final SesRequest request;
  private final SesRequest.Names names;
  private final HttpSubmissionContext context;
  private final HeapReservation heap;
  private final OptionsBuilder options;

  SesEmail(
      SesRequest request,
      SesRequest.Names names,
      HttpSubmissionContext context,
      HeapReservation heap) {
    this.request = request;
    this.names = names;
    this.context = context;
    this.heap = heap;
    this.options = new OptionsBuilder(context.clock());
  }

  /**
   * Submits the email. Returns after a majority of nodes has it on disk (I1).
   *
   * @param fingerprint SHA-256 of the request
   * @return id of the message, or of the earlier one that the request repeats
   * @throws InputException if a field is invalid, or is not supported
   */
  MessageId submit(HttpCall exchange, byte[] fingerprint, RefusalLog log)
      throws IOException, QueueException {
    Optional<FieldValue> from = request.take(names.from());
    Optional<FieldValue> returnPath = request.take(names.returnPath());
    List<FieldValue> to = request.takeAll("Destination.ToAddresses");
    List<FieldValue> cc = request.takeAll("Destination.CcAddresses");
    List<FieldValue> bcc = request.takeAll("Destination.BccAddresses");
    List<String> recipients = new ArrayList<>();
    for (List<FieldValue> list : List.of(to, cc, bcc, request.takeAll(names.rawDestinations()))) {
      recipients.addAll(addresses(list));
    }
    log.onAddresses(addresses(from.stream().toList()), recipients);
    ApiClient client = RequestPreconditions.sender(exchange, context, log);
    // The line end makes the key distinct from those of the header Idempotency-Key.
    Optional<RequestKey> key =
        INVOCATION_ID.stream()
            .flatMap(name -> exchange.header(name).stream())
            .filter(id -> !id.isBlank())
            .findFirst()
            .map(id -> RequestKey.of(client.user(), "ses\n" + id, fingerprint));
    List<FieldValue> replyTo = request.takeAll("ReplyToAddresses");
    readTags();

    Optional<FieldValue> raw = request.take(names.raw());
    if (raw.isPresent()) {
      request.checkAllTaken();
      RawMessage message =
          new RawMessage(raw.get().path(), base64(raw.get()).open(), context, heap);
      for (HeaderFields.Field field : message.headers()) {
        if (AsciiCase.startsWith(field.name(), "x-")) {
          readHeader(field.name(), SubjectText.decoded(field.readableValue()));
        }
      }
      checkReplyTo(replyTo, message.headers());
      MailEnvelope envelope = envelope(message, returnPath.or(() -> from), recipients);
      checkSender(envelope);
      return message.submit(envelope, client, options.build(key), log);
    }

    MessageDraftBuilder draft = new MessageDraftBuilder(context.maxRecipients(), heap);
    add(draft, AddressField.FROM, from.stream().toList());
    add(draft, AddressField.TO, to);
    add(draft, AddressField.CC, cc);
    add(draft, AddressField.BCC, bcc);
    add(draft, AddressField.REPLY_TO, replyTo);
    if (returnPath.isPresent()) {
      draft.envelopeSender(returnPath.get());
    }
    boolean hasContent = readContent(draft);
    request.checkAllTaken();
    if (!hasContent) {
      throw InputException.field(names.content(), "is missing");
    }
    MessageDraft message = draft.build(names.from(), "Destination", "");
    checkSender(message.envelope().orElseThrow());
    return DraftSubmitter.submit(message, context, client, options.build(key), heap, log).id();
  }

  /** Returns the envelope. A sender in the request precedes Return-Path, which precedes From. */
  private MailEnvelope envelope(
      RawMessage message, Optional<FieldValue> given, List<String> recipients) throws IOException {
    Optional<FieldValue> field =
        given.or(() ->
            message
                .headers()
                .value("return-path")
                .filter(path -> !CharMatcher.anyOf("< >").matchesAllOf(path))
                .map(path -> FieldValue.of("the header Return-Path", path)));
    return message.envelope(
        addresses(field.stream().toList()).stream().findFirst(),
        recipients,
        new HeaderEnvelope.Names(
            field.map(FieldValue::path).orElse(names.from()),
            names.rawDestinations().isEmpty() ? "Destination" : names.rawDestinations()));
  }

  /** Accepts ReplyToAddresses beside a raw message only if they repeat its header. */
  private void checkReplyTo(List<FieldValue> lists, HeaderFields headers) throws IOException {
    if (lists.isEmpty()) {
      return;
    }
    AddressLimit limit = AddressLimit.of(context.maxRecipients(), heap);
    Set<String> written = new HashSet<>();
    headers.mailboxes("reply-to", limit).forEach(mailbox -> written.add(mailbox.address()));
    for (FieldValue list : lists) {
      if (!AddressList.parse(list.path(), MessageDraftBuilder.addressList(list, heap), limit)
          .stream()
          .flatMap(address -> address.mailboxes().stream())
          .allMatch(mailbox -> written.contains(mailbox.address()))) {
        throw list.invalid("is not in the raw message; add the address to its header Reply-To");
      }
    }
  }

  /**
   * Refuses the reserved domain "invalid" (RFC 6761 6.4) as SES refuses an unverified sender.
   * Nodemailer's verify() sends such mail, and takes this error as the sign of a working transport.
   */
  private static void checkSender(MailEnvelope envelope) throws ApiException {
    if (AsciiCase.lower(envelope.sender()).endsWith("@invalid")) {
      throw new ApiException(
          HttpStatus.BAD_REQUEST,
          "Refused",
          "the domain of the sender %s cannot exist; Nodemailer's verify() expects this refusal"
              .formatted(InputException.quoted(envelope.sender())));
    }
  }

  private List<String> addresses(List<FieldValue> fields) throws IOException {
    List<String> lists = new ArrayList<>();
    for (FieldValue field : fields) {
      lists.add(MessageDraftBuilder.addressList(field, heap));
    }
    return lists;
  }

  private static void add(MessageDraftBuilder draft, AddressField field, List<FieldValue> lists)
      throws IOException {
    for (FieldValue list : lists) {
      draft.addresses(field, list);
    }
  }

  private static PartContent base64(FieldValue value) {
    return PartContent.of(value).in(PartContent.Coding.BASE64);
  }

  private void readTags() throws IOException {
    for (String tag : request.items(names.tags())) {
      options.tag(names.tags(), text(tag + ".Name") + ":" + text(tag + ".Value"));
    }
    options.configurationSet(text("ConfigurationSetName"));
  }

  /** Returns whether the request has any content. */
  private boolean readContent(MessageDraftBuilder draft) throws IOException {
    String content = names.content();
    boolean isPresent = request.has(content);
    Optional<FieldValue> subject = data(content + ".Subject");
    if (subject.isPresent()) {
      draft.subject(subject.get());
    }
    for (TextType type : List.of(TextType.PLAIN, TextType.HTML)) {
      Optional<FieldValue> text =
          data(content + (type == TextType.HTML ? ".Body.Html" : ".Body.Text"));
      if (text.isPresent()) {
        draft.text(type, text.get());
      }
    }
    for (String header : request.items(content + ".Headers")) {
      String name = text(header + ".Name");
      String value = text(header + ".Value");
      readHeader(name, value);
      draft.header(header, name, value);
    }
    for (String file : request.items(content + ".Attachments")) {
      // Base64 gives each reader the same bytes as any other transfer encoding.
      var _ = request.take(file + ".ContentTransferEncoding");
      draft.attachment(
          new MessageDraftBuilder.Attachment(
              file,
              base64(request.take(file + ".RawContent").orElse(FieldValue.of(file, ""))),
              text(file + ".FileName"),
              text(file + ".ContentType"),
              text(file + ".ContentId"),
              text(file + ".ContentDescription"),
              AsciiCase.equal(text(file + ".ContentDisposition"), "inline")));
    }
    return isPresent;
  }

  /** Returns a text. The message has it in UTF-8, which can express each other charset. */
  private Optional<FieldValue> data(String name) {
    var _ = request.take(name + ".Charset");
    return request.take(name + ".Data");
  }

  private String text(String name) throws IOException {
    Optional<FieldValue> value = request.take(name);
    return value.isPresent() ? value.get().string(HeaderField.VALUE_CHARS_MAX, heap) : "";
  }

  /** Anymail expects two header fields in events. For SES they are ordinary, with any value. */
  private void readHeader(String name, String value) {
    switch (AsciiCase.lower(name)) {
      case "x-tag" -> options.offerTag(value);
      case "x-metadata" -> options.offerMetadata(value);
      default -> {}
    }
  }
}
