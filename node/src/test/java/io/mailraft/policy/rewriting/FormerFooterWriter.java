package io.mailraft.policy.rewriting;

import io.mailraft.config.value.MimeLimits;
import jakarta.mail.MessagingException;
import jakarta.mail.internet.ContentType;
import jakarta.mail.internet.InternetHeaders;
import jakarta.mail.internet.ParseException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.Locale;
import java.util.Optional;

/**
 * Writer that copies a MIME body (RFC 2046) and adds a footer to the text that readers show first.
 * All other bytes stay the same: attachments, enclosed messages, and signed or encrypted parts.
 */
final class FormerFooterWriter {
  /** Texts that are longer have no footer, because they are changed in memory. */
  static final int TEXT_BYTES_MAX = 1 << 20;

  private static final int HEADER_BYTES_MAX = 64 << 10;
  private static final int DEPTH_MAX = 20;

  /** Parts whose header is parsed. Each can get a footer, which makes the message larger. */
  private static final int EXAMINED_PARTS_MAX = 100;

  /** Limit of Content-Type. The library writes long parameters in quadratic time. */
  private static final int TYPE_CHARS_MAX = 2_000;

  private static final byte[] LINE_END = {'\r', '\n'};

  private final LineInput in;
  private final OutputStream out;
  private final FooterText footer;
  private final Deque<String> boundaries = new ArrayDeque<>();

  /** Whether the input is at a delimiter, or at its end. */
  private boolean hasLine;

  private int examinedParts;

  FormerFooterWriter(LineInput in, OutputStream out, FooterText footer) {
    this.in = in;
    this.out = out;
    this.footer = footer;
  }

  /**
   * Copies the body of a multipart message.
   *
   * @param type Content-Type of the message
   */
  void copy(ContentType type) throws IOException {
    hasLine = in.next();
    multipart(type);
    copyToDelimiter(out);
  }

  /**
   * Returns whether a part can have a footer inside: text, or parts that are neither signed nor
   * encrypted nor a report.
   */
  static boolean isEditable(ContentType type) {
    return isText(type)
        || (type.match("multipart/*")
            && !type.match("multipart/signed")
            && !type.match("multipart/encrypted")
            && !type.match("multipart/report")
            && !type.match("multipart/digest")
            && type.getParameter("boundary") != null);
  }

  static boolean isText(ContentType type) {
    return type.match("text/plain") || type.match("text/html");
  }

  /** Returns the Content-Type in a header section; empty if it is invalid. */
  static Optional<ContentType> type(Optional<String> value) {

    if (value.isPresent() && value.get().length() > TYPE_CHARS_MAX) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          value.isPresent() ? new ContentType(value.get()) : new ContentType("text/plain"));
    } catch (ParseException e) {
      return Optional.empty();
    }
  }

  /** Copies parts up to the delimiter of an enclosing part. */
  private void multipart(ContentType type) throws IOException {
    String boundary = "--" + type.getParameter("boundary");
    boolean alternative = type.match("multipart/alternative");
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
    boolean complete = hasLine && in.isEmptyLine();
    Optional<InternetHeaders> headers =
        complete ? headers(section.toByteArray()) : Optional.empty();
    Optional<ContentType> type =
        headers
            .filter(fields -> !isAttachment(fields))
            .flatMap(fields -> type(Optional.ofNullable(fields.getHeader("Content-Type", null))))
            .filter(found -> isEditable(found) && found.getParameter("name") == null);
    if (type.isEmpty()) {
      section.writeTo(out);
      copyToDelimiter(out);
    } else if (isText(type.get())) {
      hasLine = in.next();
      text(headers.get(), type.get(), section);
    } else {
      section.writeTo(out);
      if (boundaries.size() < DEPTH_MAX) {
        multipart(type.get());
      } else {
        copyToDelimiter(out);
      }
    }
  }

  private static Optional<InternetHeaders> headers(byte[] section) {
    try {
      return Optional.of(new InternetHeaders(new ByteArrayInputStream(section)));
    } catch (MessagingException e) {
      return Optional.empty();
    }
  }

  private static boolean isAttachment(InternetHeaders headers) {
    String disposition = headers.getHeader("Content-Disposition", null);
    String lower = disposition == null ? "" : disposition.toLowerCase(Locale.ROOT).strip();
    return lower.startsWith("attachment") || lower.contains("filename");
  }

  private void text(InternetHeaders headers, ContentType type, ByteArrayOutputStream section)
      throws IOException {
    ByteArrayOutputStream body = new ByteArrayOutputStream();
    while (hasLine && !isDelimiter() && body.size() <= TEXT_BYTES_MAX) {
      in.writeTo(body);
      hasLine = in.next();
    }
    String encoding = headers.getHeader("Content-Transfer-Encoding", null);
    Optional<FormerTextPart> changed =
        body.size() > TEXT_BYTES_MAX
            ? Optional.empty()
            : new FormerTextPart(type, FormerTextPart.encoding(encoding), withoutLastLineEnd(body))
                .with(footer);
    if (changed.isEmpty()) {
      section.writeTo(out);
      out.write(LINE_END);
      body.writeTo(out);
      copyToDelimiter(out);
      return;
    }
    if (!changed.get().type().equals(type)) {
      headers.setHeader("Content-Type", changed.get().type().toString());
    }
    if (!changed.get().encoding().equals(FormerTextPart.encoding(encoding))) {
      headers.setHeader("Content-Transfer-Encoding", changed.get().encoding());
    }
    headers.removeHeader("Content-Length");
    headers.removeHeader("Content-MD5");
    for (String line : Collections.list(headers.getAllHeaderLines())) {
      out.write(line.getBytes(StandardCharsets.ISO_8859_1));
      out.write(LINE_END);
    }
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
