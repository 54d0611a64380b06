package io.mailraft.policy.rewriting;

import io.mailraft.config.value.MimeLimits;
import io.mailraft.mail.header.HeaderFields;
import io.mailraft.mail.mime.ContentType;
import io.mailraft.mail.mime.HeaderEditor;
import io.mailraft.runtime.text.AsciiCase;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;

/**
 * Writer that copies a MIME body (RFC 2046) and adds a footer to the text that readers show first.
 * All other bytes stay the same: attachments, enclosed messages, and signed or encrypted parts.
 */
final class FooterWriter {
  /** Texts that are longer have no footer, because they are changed in memory. */
  static final int TEXT_BYTES_MAX = 1 << 20;

  static final String NO_TEXT = "the message does not begin with a text that can be changed";
  static final String TOO_LONG = "the text is larger than 1 MiB";

  private static final int HEADER_BYTES_MAX = 64 << 10;
  private static final int DEPTH_MAX = 20;

  /** Parts whose header is parsed. Each can get a footer, which makes the message larger. */
  private static final int EXAMINED_PARTS_MAX = 100;

  /** Limit of Content-Type, which is written again if the charset changes. */
  private static final int TYPE_CHARS_MAX = 2_000;

  private static final Set<String> UNCHANGED_MULTIPARTS =
      Set.of("signed", "encrypted", "report", "digest");

  private static final byte[] LINE_END = {'\r', '\n'};

  private final LineInput in;
  private final OutputStream out;
  private final FooterText footer;
  private final Deque<String> boundaries = new ArrayDeque<>();

  /** Whether the input is at a delimiter, or at its end. */
  private boolean hasLine;

  private int examinedParts;
  private boolean hasText;
  private Optional<String> problem = Optional.empty();

  FooterWriter(LineInput in, OutputStream out, FooterText footer) {
    this.in = in;
    this.out = out;
    this.footer = footer;
  }

  /**
   * Copies the body of a multipart message.
   *
   * @param type Content-Type of the message
   * @return why a text has got no footer, or that there is no text; empty if all is well
   */
  Optional<String> copy(ContentType type) throws IOException {
    hasLine = in.next();
    multipart(type);
    copyToDelimiter(out);
    return hasText ? problem : Optional.of(NO_TEXT);
  }

  /**
   * Returns whether a part can have a footer inside: text, or parts that are neither signed nor
   * encrypted nor a report.
   */
  private static boolean isEditable(ContentType type) {
    return isText(type)
        || (type.type().equals("multipart")
            && !UNCHANGED_MULTIPARTS.contains(type.subtype())
            && type.boundary().isPresent());
  }

  static boolean isText(ContentType type) {
    return type.mediaType().equals("text/plain") || type.mediaType().equals("text/html");
  }

  /** Returns the Content-Type in a header section; empty if it is invalid or too long. */
  private static Optional<ContentType> type(Optional<String> value) {
    return value.isEmpty()
        ? Optional.of(ContentType.DEFAULT)
        : value
            .filter(text -> text.length() <= TYPE_CHARS_MAX)
            .map(ContentType::parse)
            .filter(ContentType::wellFormed);
  }

  /** Copies parts up to the delimiter of an enclosing part. */
  private void multipart(ContentType type) throws IOException {
    String boundary = "--" + type.boundary().orElseThrow();
    boolean alternative = type.subtype().equals("alternative");
    boundaries.push(boundary);
    copyToDelimiter(out);
    boolean first = true;
    while (hasLine && in.text().equals(boundary)) {
      in.writeTo(out);
      hasLine = in.next();
      part(first || alternative);
      first = false;
    }
    boundaries.pop();
    // Up to the end of the enclosing part, including the last delimiter of this one.
    copyToDelimiter(out);
  }

  /**
   * Copies a part.
   *
   * @param shown whether readers show this part first
   */
  private void part(boolean shown) throws IOException {
    if (!shown || examinedParts == EXAMINED_PARTS_MAX) {
      copyToDelimiter(out);
      return;
    }
    examinedParts++;
    ByteArrayOutputStream section = new ByteArrayOutputStream();
    int lines = 0;
    while (hasLine
        && !isDelimiter()
        && !in.isEmptyLine()
        && section.size() < HEADER_BYTES_MAX
        && lines++ < MimeLimits.FIELDS_MAX) {
      in.writeTo(section);
      hasLine = in.next();
    }
    HeaderFields headers = HeaderFields.parse(section.toByteArray());
    Optional<ContentType> type =
        hasLine && in.isEmptyLine()
            ? editableType(value(headers, "Content-Type"), value(headers, "Content-Disposition"))
            : Optional.empty();
    if (type.isEmpty()) {
      section.writeTo(out);
      copyToDelimiter(out);
    } else if (isText(type.get())) {
      hasLine = in.next();
      text(headers, type.get());
    } else {
      section.writeTo(out);
      if (boundaries.size() < DEPTH_MAX) {
        multipart(type.get());
      } else {
        copyToDelimiter(out);
      }
    }
  }

  /** Returns the value of a field. One character stands for one byte, as in delimiters. */
  private static Optional<String> value(HeaderFields headers, String name) {
    return headers.first(name).map(field -> field.value(StandardCharsets.ISO_8859_1));
  }

  /** Returns the type of a message or part that can have a footer inside; empty for others. */
  static Optional<ContentType> editableType(Optional<String> type, Optional<String> disposition) {
    String lowerCase = AsciiCase.lower(disposition.orElse(""));
    boolean isAttachment = lowerCase.startsWith("attachment") || lowerCase.contains("filename");
    return type(type)
        .filter(found -> !isAttachment && isEditable(found) && found.parameter("name").isEmpty());
  }

  private Optional<TextPart> withFooter(TextPart text) {
    try {
      TextPart changed = text.with(footer);
      if (boundaries.stream().noneMatch(changed::hasLine)) {
        return Optional.of(changed);
      }
      problem = Optional.of("a line of the text would look like a MIME boundary");
    } catch (FooterException e) {
      problem = Optional.ofNullable(e.getMessage());
    }
    return Optional.empty();
  }

  private void text(HeaderFields headers, ContentType type) throws IOException {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    while (hasLine && !isDelimiter() && body.size() <= TEXT_BYTES_MAX) {
      in.writeTo(body);
      hasLine = in.next();
    }
    String encoding = TextPart.encoding(value(headers, "Content-Transfer-Encoding"));
    hasText = true;
    problem = body.size() > TEXT_BYTES_MAX ? Optional.of(TOO_LONG) : problem;
    Optional<TextPart> changed =
        body.size() > TEXT_BYTES_MAX
            ? Optional.empty()
            : withFooter(new TextPart(type, encoding, withoutLastLineEnd(body)));
    if (changed.isEmpty()) {
      out.write(headers.section());
      out.write(LINE_END);
      body.writeTo(out);
      copyToDelimiter(out);
      return;
    }
    SequencedMap<String, String> values = new LinkedHashMap<>();
    if (!changed.get().type().equals(type)) {
      values.put("Content-Type", changed.get().type().toString());
    }
    if (!changed.get().encoding().equals(encoding)) {
      values.put("Content-Transfer-Encoding", changed.get().encoding());
    }
    values.put("Content-Length", "");
    values.put("Content-MD5", "");
    ByteArrayOutputStream section = new ByteArrayOutputStream();
    HeaderEditor.write(headers, values, section);
    section.writeTo(out);
    out.write(LINE_END);
    changed.get().writeTo(out);
    out.write(LINE_END);
  }

  /** Returns the body without the line end before the delimiter, which belongs to that. */
  private static byte[] withoutLastLineEnd(ByteArrayOutputStream body) {
    byte[] bytes = body.toByteArray();
    boolean ends =
        bytes.length > 1 && bytes[bytes.length - 2] == '\r' && bytes[bytes.length - 1] == '\n';
    return ends ? Arrays.copyOf(bytes, bytes.length - 2) : bytes;
  }

  private boolean isDelimiter() {
    if (!in.maybeDelimiter()) {
      return false;
    }
    String line = in.text();
    return boundaries.contains(line)
        || (line.endsWith("--") && boundaries.contains(line.substring(0, line.length() - 2)));
  }

  private void copyToDelimiter(OutputStream target) throws IOException {
    while (hasLine && !isDelimiter()) {
      in.writeTo(target);
      hasLine = in.next();
    }
  }
}
