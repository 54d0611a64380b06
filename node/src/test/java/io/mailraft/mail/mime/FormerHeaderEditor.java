package io.mailraft.mail.mime;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.mailraft.mail.header.FormerHeaderFields;
import java.io.ByteArrayOutputStream;

/** Changes of header sections before they are signed. */
public final class FormerHeaderEditor {
  private static final String ENCODING = "content-transfer-encoding";
  private static final int LINE_BYTES_MAX = 998;

  private FormerHeaderEditor() {}

  /**
   * Writes a section with another Content-Transfer-Encoding. The default, 7bit, is written only if
   * the section has the field.
   *
   * @param isMessage whether MIME-Version is added if it is missing
   */
  static void withEncoding(
      FormerHeaderFields header, String encoding, boolean isMessage, ByteArrayOutputStream out) {
    byte[] field = ("Content-Transfer-Encoding: " + encoding + "\r\n").getBytes(US_ASCII);
    boolean written = encoding.equals("7bit") && !header.has(ENCODING);
    for (FormerHeaderFields.Field each : header.fields()) {
      if (!each.name().equals(ENCODING)) {
        out.write(header.section(), each.start(), each.end() - each.start());
      } else if (!written) {
        out.writeBytes(field);
        written = true;
      }
    }
    if (isMessage && !header.has("mime-version")) {
      out.writeBytes("MIME-Version: 1.0\r\n".getBytes(US_ASCII));
    }
    if (!written) {
      out.writeBytes(field);
    }
  }

  /**
   * Folds lines of more than 998 octets at their blanks (RFC 5322 2.2.3). Lines without blanks stay
   * as they are. The relaxed canonical form, which signatures cover, does not change.
   *
   * @return the section itself if it has no such line
   */
  public static FormerHeaderFields fold(FormerHeaderFields header) {
    byte[] folded = fold(header.section());
    // Folding always adds bytes.
    return folded.length == header.section().length ? header : FormerHeaderFields.parse(folded);
  }

  private static byte[] fold(byte[] section) {
    int start = 0;
    while (true) {
      int end = lineEnd(section, start);
      if (end == section.length) {
        return section;
      }
      if (end - start > LINE_BYTES_MAX) {
        break;
      }
      start = end + 2;
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream(section.length + 64);
    start = 0;
    while (start < section.length) {
      int end = lineEnd(section, start);
      int textEnd = end;
      while (textEnd > start && isBlank(section[textEnd - 1])) {
        textEnd--;
      }
      while (end - start > LINE_BYTES_MAX) {
        int blank = blank(section, start, textEnd);
        if (blank < 0) {
          break;
        }
        out.write(section, start, blank - start);
        out.write('\r');
        out.write('\n');
        start = blank;
      }
      int next = Math.min(section.length, end + 2);
      out.write(section, start, next - start);
      start = next;
    }
    return out.toByteArray();
  }

  /** Returns the position of the CRLF that ends a line, or the end of the section. */
  private static int lineEnd(byte[] section, int start) {
    int position = start;
    while (position < section.length && section[position] != '\r') {
      position++;
    }
    return position;
  }

  /**
   * Returns the last position up to the limit at which the line can be folded, or else the first
   * one after it; -1 if there is none. Text must remain before and after it.
   */
  private static int blank(byte[] section, int start, int textEnd) {
    int first = start;
    while (first < textEnd && section[first] != ':' && section[first] > ' ') {
      first++;
    }
    // After the name of the field or the blanks at the begin of a continuation line.
    int textStart = first + 1;
    while (textStart < textEnd && isBlank(section[textStart])) {
      textStart++;
    }
    for (int i = Math.min(start + LINE_BYTES_MAX, textEnd - 1); i > textStart; i--) {
      if (isBlank(section[i])) {
        return i;
      }
    }
    for (int i = Math.max(textStart, start + LINE_BYTES_MAX); i < textEnd; i++) {
      if (isBlank(section[i])) {
        return i;
      }
    }
    return -1;
  }

  private static boolean isBlank(byte b) {
    return b == ' ' || b == '\t';
  }
}
