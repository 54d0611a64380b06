package io.mailraft.ingress.compose;

import com.fasterxml.jackson.core.JsonToken;
import io.mailraft.config.problem.Suggestion;
import io.mailraft.http.json.JsonReader;
import io.mailraft.ingress.compose.content.PartContent;
import io.mailraft.mail.InputException;
import io.mailraft.mail.InputException.Fault;
import io.mailraft.mail.address.AddressLimit;
import io.mailraft.mail.address.Mailbox;
import io.mailraft.mail.header.MessageDate;
import io.mailraft.mail.syntax.HeaderEncoder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Reader of messages in Nodemailer's JSON format. Fields that are null or false count as missing.
 * Unknown fields are rejected, so that misspelled names are noticed.
 */
public final class MessageDraftReader {
  static final int SUBJECT_CHARS_MAX = 8_000;
  private static final int REFERENCES_CHARS_MAX = 15_000;
  private static final int WORD_CHARS_MAX = 1_000;

  private static final List<String> FIELDS =
      List.of(
          "from",
          "sender",
          "to",
          "cc",
          "bcc",
          "replyTo",
          "subject",
          "text",
          "html",
          "watchHtml",
          "amp",
          "icalEvent",
          "attachments",
          "alternatives",
          "headers",
          "list",
          "envelope",
          "date",
          "messageId",
          "inReplyTo",
          "references",
          "priority",
          "encoding",
          "dsn",
          "raw");

  private static final Extras NO_EXTRAS =
      new Extras() {
        @Override
        public boolean read(String field) {
          return false;
        }

        @Override
        public List<String> names() {
          return List.of();
        }

        @Override
        public boolean attachmentsAreBase64() {
          return false;
        }

        @Override
        public boolean attachmentsNeedContent() {
          return false;
        }
      };

  private final JsonReader reader;
  private final Extras extras;
  private final AddressLimit limit;
  private final PartReader parts;
  private final MessageDraft draft = new MessageDraft();

  /** Differences between the format of an API and Nodemailer's. */
  public interface Extras {
    /** Reads the current value. Returns false if there is no such field. */
    boolean read(String field) throws IOException;

    /** Returns the field names for error messages. */
    List<String> names();

    /** Returns Nodemailer's name of a field of the message or of an attachment. */
    default String standardName(String field) {
      return field;
    }

    /** Returns whether a field in the {@code headers} of the message is dropped. */
    default boolean ignoresHeader(String name) {
      return false;
    }

    /** Returns whether attachments without {@code encoding} are base64; otherwise they are text. */
    boolean attachmentsAreBase64();

    /** Returns whether attachments without content are rejected; otherwise they are empty. */
    boolean attachmentsNeedContent();
  }

  private MessageDraftReader(JsonReader reader, Extras extras, AddressLimit limit) {
    this.reader = reader;
    this.limit = limit;
    this.extras = extras;
    this.parts = new PartReader(reader, extras::standardName);
  }

  /**
   * Reads a complete document.
   *
   * @param limit address limit of the message
   * @throws InputException if the document is not a valid message; the exception names the field
   */
  public static MessageDraft read(JsonReader reader, AddressLimit limit) throws IOException {
    return read(reader, limit, NO_EXTRAS);
  }

  /**
   * Reads a complete document.
   *
   * @param limit address limit of the message
   * @param extras reader of additional fields
   * @throws InputException if the document is not a valid message; the exception names the field
   */
  public static MessageDraft read(JsonReader reader, AddressLimit limit, Extras extras)
      throws IOException {
    MessageDraftReader draftReader = new MessageDraftReader(reader, extras, limit);
    if (reader.next() != JsonToken.START_OBJECT) {
      throw new InputException(
          Fault.INVALID_CONTENT, "the body is not a message; it must be a JSON object");
    }
    while (reader.next() != JsonToken.END_OBJECT) {
      String field = reader.name();
      reader.next();
      draftReader.field(field);
    }
    reader.end();
    draftReader.draft.applyHeaderFields(limit);
    return draftReader.draft;
  }

  private void field(String name) throws IOException {
    switch (extras.standardName(name)) {
      case "from" -> draft.from = AddressReader.read(reader, limit);
      case "sender" -> draft.sender = AddressReader.read(reader, limit);
      case "to" -> draft.to = AddressReader.recipients(reader, limit);
      case "cc" -> draft.cc = AddressReader.recipients(reader, limit);
      case "bcc" -> draft.bcc = AddressReader.recipients(reader, limit);
      case "replyTo" -> draft.replyTo = AddressReader.read(reader, limit);
      case "subject" -> draft.subject = value(SUBJECT_CHARS_MAX);
      case "text" -> draft.text = parts.textOrPart();
      case "html" -> draft.html = parts.textOrPart();
      case "watchHtml" -> draft.watchHtml = parts.textOrPart();
      case "amp" -> draft.amp = parts.textOrPart();
      case "icalEvent" -> draft.calendar = parts.textOrPart();
      case "raw" -> draft.raw = parts.textOrPart();
      case "alternatives" -> draft.alternatives = parts.parts(PartContent.Coding.UTF8, false);
      case "attachments" ->
          draft.attachments =
              parts.parts(
                  extras.attachmentsAreBase64()
                      ? PartContent.Coding.BASE64
                      : PartContent.Coding.UTF8,
                  extras.attachmentsNeedContent());
      case "headers" -> draft.headers = HeaderFieldReader.ofMessage(reader, extras::ignoresHeader);
      case "list" -> draft.listHeaders = ListHeaderReader.read(reader);
      case "envelope" -> envelope();
      case "dsn" -> draft.dsn = DsnOptionsReader.read(reader);
      case "messageId" -> {
        String id = value(WORD_CHARS_MAX);
        draft.messageId = id.isEmpty() ? "" : MessageIds.messageId(reader.path(), id);
      }
      case "inReplyTo" -> draft.inReplyTo = references();
      case "references" -> draft.references = references();
      case "date" -> draft.date = date();
      case "priority" -> draft.priority = priority();
      case "encoding", "textEncoding" -> {
        String encoding = PartReader.transferEncoding(reader);
        draft.transferEncoding = encoding.isEmpty() ? draft.transferEncoding : encoding;
      }
      // Accepted but ignored: files and URLs are never read.
      case "disableFileAccess", "disableUrlAccess" -> flag();
      // Accepted but ignored: they have no effect on the parsed message.
      case "newline", "baseBoundary", "boundaryPrefix" -> value(WORD_CHARS_MAX);
      case "path", "href" ->
          throw reader.invalid("files and URLs are not supported; send the content itself");
      default -> {
        if (!extras.read(name)) {
          List<String> known = new ArrayList<>(FIELDS);
          known.addAll(extras.names());
          throw reader.invalid("unknown field; " + Suggestion.text(name, known));
        }
      }
    }
  }

  private String value(int maxChars) throws IOException {
    if (reader.isAbsent()) {
      return "";
    }
    return HeaderEncoder.text(reader.path(), reader.scalar(maxChars), maxChars).strip();
  }

  private void flag() throws IOException {
    if (reader.token() != JsonToken.VALUE_TRUE && !reader.isAbsent()) {
      throw reader.invalid("must be true or false");
    }
  }

  /** Reads a string of ids separated by spaces, or a list of such strings. */
  private String references() throws IOException {
    List<String> ids = new ArrayList<>();
    if (reader.token() == JsonToken.START_ARRAY) {
      int remaining = REFERENCES_CHARS_MAX;
      while (reader.next() != JsonToken.END_ARRAY) {
        String value = value(remaining);
        remaining -= value.length();
        if (!value.isEmpty()) {
          ids.add(MessageIds.references(reader.path(), value));
        }
      }
    } else {
      String all = value(REFERENCES_CHARS_MAX);
      if (!all.isEmpty()) {
        ids.add(MessageIds.references(reader.path(), all));
      }
    }
    return String.join(" ", ids);
  }

  private String date() throws IOException {
    if (reader.token() == JsonToken.VALUE_NUMBER_INT) {
      return MessageDate.of(reader.path(), reader.number());
    }
    String date = value(WORD_CHARS_MAX);
    return date.isEmpty() ? "" : MessageDate.parse(reader.path(), date);
  }

  private String priority() throws IOException {
    String priority = value(WORD_CHARS_MAX).toLowerCase(Locale.ROOT);
    if (!List.of("", "high", "normal", "low").contains(priority)) {
      throw reader.invalid(
          InputException.quoted(priority) + " is not a priority; use high, normal or low");
    }
    return priority;
  }

  private void envelope() throws IOException {
    if (reader.isAbsent()) {
      return;
    }
    if (reader.token() != JsonToken.START_OBJECT) {
      throw reader.invalid("must be an object such as {\"from\": ..., \"to\": [...]}");
    }
    draft.hasEnvelope = true;
    while (reader.next() != JsonToken.END_OBJECT) {
      String field = reader.name();
      reader.next();
      switch (field) {
        case "from" -> draft.envelopeSender = reversePath();
        case "to", "cc", "bcc" -> draft.envelopeTo.addAll(AddressReader.recipients(reader, limit));
        default ->
            throw reader.invalid("unknown field; an envelope has the fields from, to, cc and bcc");
      }
    }
  }

  /**
   * Reads the envelope sender: an address, or "" or "&lt;&gt;" for the null sender. Returns empty
   * if it is missing.
   */
  private Optional<String> reversePath() throws IOException {
    if (reader.isAbsent()) {
      return Optional.empty();
    }
    if (reader.token() == JsonToken.VALUE_STRING) {
      String text = reader.text().string(WORD_CHARS_MAX).strip();
      if (text.isEmpty() || text.equals("<>")) {
        return Optional.of("");
      }
    }
    String path = reader.path();
    List<Mailbox> senders =
        AddressReader.read(reader, limit).stream()
            .flatMap(namedAddress -> namedAddress.mailboxes().stream())
            .toList();
    if (senders.size() != 1) {
      throw InputException.field(path, "must be one address; found " + senders.size());
    }
    return Optional.of(senders.getFirst().address());
  }
}
