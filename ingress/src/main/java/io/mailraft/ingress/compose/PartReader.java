package io.mailraft.ingress.compose;

import com.fasterxml.jackson.core.JsonToken;
import io.mailraft.config.problem.Suggestion;
import io.mailraft.http.json.JsonReader;
import io.mailraft.http.json.JsonStrings;
import io.mailraft.ingress.compose.content.DataUrl;
import io.mailraft.ingress.compose.content.PartContent;
import io.mailraft.mail.InputException;
import io.mailraft.mail.header.HeaderField;
import io.mailraft.mail.syntax.HeaderEncoder;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Reader of the parts of a message: attachments, alternatives, and texts that are objects.
 *
 * @param standardNames returns Nodemailer's name of a field
 */
record PartReader(JsonReader reader, UnaryOperator<String> standardNames) {
  private static final String CALENDAR = "BEGIN:VCALENDAR";
  static final int PARTS_MAX = 1_000;
  static final int TYPE_CHARS_MAX = 500;
  private static final int CID_CHARS_MAX = 500;
  private static final int WORD_CHARS_MAX = 40;

  /** The limit of common file systems. The encoded name then fits into one line. */
  private static final int FILENAME_BYTES_MAX = 255;

  private static final List<String> FIELDS =
      List.of(
          "filename",
          "content",
          "encoding",
          "contentType",
          "contentDisposition",
          "contentTransferEncoding",
          "cid",
          "headers",
          "raw");

  /**
   * Reads a part that is a string or an object with {@code content}. Returns empty if it is
   * missing.
   */
  Optional<PartSpec> textOrPart() throws IOException {
    if (reader.isAbsent()) {
      return Optional.empty();
    }
    if (reader.token() == JsonToken.VALUE_STRING) {
      PartSpec part = new PartSpec(reader.path());
      JsonStrings text = reader.text();
      if (text.isEmpty()) {
        return Optional.empty();
      }
      part.content = PartContent.of(text);
      return Optional.of(part);
    }
    if (reader.token() != JsonToken.START_OBJECT) {
      throw reader.invalid("must be a string, or an object with content");
    }
    return Optional.of(part(PartContent.Coding.UTF8, false));
  }

  /**
   * Reads a list of parts, or a single part.
   *
   * @param coding encoding of the content of parts that do not name one
   * @param contentRequired whether parts without content are rejected
   */
  List<PartSpec> parts(PartContent.Coding coding, boolean contentRequired) throws IOException {
    List<PartSpec> parts = new ArrayList<>();
    if (reader.isAbsent()) {
      return parts;
    }
    if (reader.token() == JsonToken.START_OBJECT) {
      parts.add(part(coding, contentRequired));
      return parts;
    }
    if (reader.token() != JsonToken.START_ARRAY) {
      throw reader.invalid("must be a list of objects");
    }
    while (reader.next() != JsonToken.END_ARRAY) {
      if (reader.token() != JsonToken.START_OBJECT) {
        throw reader.invalid("must be an object such as {\"filename\": ..., \"content\": ...}");
      }
      if (parts.size() == PARTS_MAX) {
        throw reader.invalid("the list has more than " + PARTS_MAX + " parts");
      }
      parts.add(part(coding, contentRequired));
    }
    return parts;
  }

  private PartSpec part(PartContent.Coding defaultCoding, boolean contentRequired)
      throws IOException {
    String path = reader.path();
    PartSpec part = new PartSpec(path);
    boolean hasContent = false;
    PartContent.Coding coding = defaultCoding;
    Optional<DataUrl> data = Optional.empty();
    while (reader.next() != JsonToken.END_OBJECT) {
      String field = reader.name();
      reader.next();
      switch (standardNames.apply(field)) {
        case "content" -> {
          if (!reader.isAbsent()) {
            part.content = content();
            hasContent = true;
          }
        }
        case "encoding" -> {
          String name = shortString(WORD_CHARS_MAX);
          coding = name.isEmpty() ? defaultCoding : PartContent.coding(reader.path(), name);
        }
        case "filename" -> {
          part.nameless = reader.isAbsent();
          part.filename = filename(reader.path(), shortString(FILENAME_BYTES_MAX));
        }
        case "contentType" -> part.contentType = shortString(TYPE_CHARS_MAX);
        case "contentDisposition" -> part.disposition = disposition(shortString(TYPE_CHARS_MAX));
        case "cid" -> {
          String cid = shortString(CID_CHARS_MAX);
          part.cid = cid.isEmpty() ? "" : MessageIds.contentId(reader.path(), cid);
        }
        case "contentTransferEncoding" -> part.transferEncoding = transferEncoding(reader);
        case "method" -> part.method = method();
        case "raw" -> part.raw = textOrPart().map(raw -> raw.content);
        case "headers" -> headers(part);
        case "path", "href" -> {
          if (!reader.isAbsent()) {
            data = Optional.of(dataUrl());
          }
        }
        default -> throw reader.invalid("unknown field; " + Suggestion.text(field, FIELDS));
      }
    }
    if (contentRequired && !hasContent && data.isEmpty() && part.raw.isEmpty()) {
      throw InputException.field(
          path + ".content", "is missing; for an empty file, use \"content\": \"\"");
    }
    if (coding == PartContent.Coding.BASE64 && part.content.startsWith(CALENDAR)) {
      // Laravel does not encode calendars. Because of its colon, the text cannot be base64.
      coding = PartContent.Coding.UTF8;
    }
    part.content = data.isPresent() ? data.get().content() : part.content.in(coding);
    if (part.contentType.isEmpty() && data.isPresent()) {
      part.contentType = data.get().contentType();
    }
    return part;
  }

  /** Reads a string, a list of bytes, or a Buffer of Node.js, which has such a list in "data". */
  private PartContent content() throws IOException {
    if (reader.token() == JsonToken.START_ARRAY) {
      return PartContent.ofBytes(reader.bytes());
    }
    if (reader.token() != JsonToken.START_OBJECT) {
      return PartContent.of(reader.text());
    }
    Optional<PartContent> content = Optional.empty();
    while (reader.next() != JsonToken.END_OBJECT) {
      String field = reader.name();
      reader.next();
      if (field.equals("data")) {
        content = Optional.of(PartContent.ofBytes(reader.bytes()));
      } else if (!field.equals("type") || !shortString(WORD_CHARS_MAX).equals("Buffer")) {
        throw reader.invalid("unknown field; content is a string, a list of bytes, or a Buffer");
      }
    }
    return content.orElseThrow(() -> reader.invalid("has no data"));
  }

  /** Reads the current value as a data URL. Other URLs and files are never read. */
  private DataUrl dataUrl() throws IOException {
    Optional<DataUrl> data = DataUrl.of(reader.text());
    if (data.isEmpty()) {
      throw reader.invalid(
          "files and URLs are not supported; send the content itself, for example as base64 with"
              + " \"encoding\": \"base64\"");
    }
    return data.get();
  }

  /** Reads the headers of a part. Those that describe the part set its fields. */
  private void headers(PartSpec part) throws IOException {
    List<HeaderField> others = new ArrayList<>();
    for (HeaderField field : HeaderFieldReader.ofPart(reader)) {
      String value = field.value();
      switch (field.lowerCaseName()) {
        case "content-type" -> part.contentType = firstNonEmpty(part.contentType, value);
        case "content-disposition" ->
            part.disposition = firstNonEmpty(part.disposition, disposition(value));
        case "content-transfer-encoding" ->
            part.transferEncoding =
                firstNonEmpty(part.transferEncoding, transferEncoding(field.path(), value));
        case "content-id" ->
            part.cid = firstNonEmpty(part.cid, MessageIds.contentId(field.path(), value));
        case "mime-version" -> {} // Has a meaning only in the header of the message.
        case "bcc", "resent-bcc" -> {} // Recipients must not see these fields in a part either.
        default -> others.add(field);
      }
    }
    part.headers = others;
  }

  private static String firstNonEmpty(String value, String other) {
    return value.isEmpty() ? other : value;
  }

  private String shortString(int maxChars) throws IOException {
    if (reader.isAbsent()) {
      return "";
    }
    return HeaderEncoder.text(reader.path(), reader.scalar(maxChars), maxChars).strip();
  }

  /** Returns a file name after checking its length. */
  static String filename(String path, String text) throws InputException {
    String name = HeaderEncoder.text(path, text, FILENAME_BYTES_MAX).strip();
    if (name.getBytes(StandardCharsets.UTF_8).length > FILENAME_BYTES_MAX) {
      throw InputException.field(path, "is longer than " + FILENAME_BYTES_MAX + " bytes");
    }
    return name.replace('\t', ' ');
  }

  /**
   * Returns the type of a disposition without its parameters. Readers treat an unknown type as an
   * attachment (RFC 2183 2.8).
   */
  private static String disposition(String value) {
    String type = withoutParameters(value).toLowerCase(Locale.ROOT);
    return type.isEmpty() || type.equals("inline") ? type : "attachment";
  }

  /** Returns the part of a structured value before its first semicolon. */
  static String withoutParameters(String value) {
    int semicolon = value.indexOf(';');
    return (semicolon < 0 ? value : value.substring(0, semicolon)).strip();
  }

  /** Reads the current value as a transfer encoding. Returns empty to select it by the content. */
  static String transferEncoding(JsonReader reader) throws IOException {
    return reader.isAbsent()
        ? ""
        : transferEncoding(reader.path(), reader.text().string(WORD_CHARS_MAX));
  }

  private static String transferEncoding(String path, String text) throws InputException {
    return switch (text.strip().toLowerCase(Locale.ROOT)) {
      case "base64", "b" -> "base64";
      case "quoted-printable", "q" -> "quoted-printable";
      case "", "7bit", "8bit", "binary" -> "";
      default ->
          throw InputException.field(
              path,
              InputException.quoted(text)
                  + " is not a transfer encoding; use base64, quoted-printable, 7bit or 8bit");
    };
  }

  private String method() throws IOException {
    String method = shortString(WORD_CHARS_MAX);
    if (!method.isEmpty() && !CalendarMethod.FORM.matches(method)) {
      throw reader.invalid(
          InputException.quoted(method) + " is not a calendar method such as REQUEST");
    }
    return method.toUpperCase(Locale.ROOT);
  }
}
