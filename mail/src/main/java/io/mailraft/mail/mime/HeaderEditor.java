package io.mailraft.mail.mime;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.mailraft.mail.header.HeaderFields;
import java.io.ByteArrayOutputStream;
import java.util.LinkedHashMap;
import java.util.Objects;
import java.util.SequencedMap;

/** Changes of header sections before they are signed. */
public final class HeaderEditor {
  private static final int LINE_BYTES_MAX = 998;

  private HeaderEditor() {}

  /**
   * Writes a section in which some fields have other values. All other bytes stay, also lines that
   * are not fields.
   *
   * @param header section without the empty line, which ends with CRLF
   * @param values new values by the names of their fields; one character stands for one byte. A
   *     value replaces the first field with its name, or is added at the end. Further fields with
   *     this name are removed, and an empty value removes all of them.
   */
  public static void write(
      HeaderFields header, SequencedMap<String, String> values, ByteArrayOutputStream out) {
    SequencedMap<String, String> unwritten = new LinkedHashMap<>(values);
    int copied = 0;
    for (HeaderFields.Field field : header) {
      for (String name : values.keySet()) {
        if (field.hasName(name)) {
          out.write(header.section(), copied, field.start() - copied);
          copied = field.end();
          writeField(name, Objects.requireNonNullElse(unwritten.remove(name), ""), out);
        }
      }
    }
    out.write(header.section(), copied, header.section().length - copied);
    unwritten.forEach((name, value) -> writeField(name, value, out));
  }

  private static void writeField(String name, String value, ByteArrayOutputStream out) {
    if (!value.isEmpty()) {
      out.writeBytes(fold((name + ": " + value + "\r\n").getBytes(ISO_8859_1)));
    }
  }

  /**
   * Folds lines of more than 998 octets at their blanks (RFC 5322 2.2.3). Lines without blanks stay
   * as they are. The relaxed canonical form, which signatures cover, does not change.
   *
   * @return the section itself if it has no such line
   */
  public static HeaderFields fold(HeaderFields header) {
    byte[] folded = fold(header.section());
    // Folding always adds bytes.
    return folded.length == header.section().length ? header : HeaderFields.parse(folded);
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
