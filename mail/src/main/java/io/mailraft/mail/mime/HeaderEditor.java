package io.mailraft.mail.mime;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.mailraft.config.address.FieldTokenizer;
import io.mailraft.mail.header.HeaderFields;
import java.io.ByteArrayOutputStream;
import java.util.LinkedHashMap;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.Set;

/** Changes of header sections before they are signed. */
public final class HeaderEditor {
  private static final int LINE_BYTES_MAX = 998;

  /** Fields in which a blank between two items does not change the meaning. */
  private static final Set<String> LIST_FIELDS =
      Set.of(
          "to",
          "cc",
          "reply-to",
          "resent-to",
          "resent-cc",
          "references",
          "in-reply-to",
          "list-unsubscribe");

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
   * Folds lines of more than 998 octets at their blanks (RFC 5322 2.2.3). Lists of addresses or
   * message ids without blanks get one between their items. Other lines without blanks stay as they
   * are.
   *
   * @return the section itself if it has no such line
   */
  public static HeaderFields fold(HeaderFields header) {
    byte[] folded = fold(withSeparatedItems(header));
    // Folding always adds bytes.
    return folded.length == header.section().length ? header : HeaderFields.parse(folded);
  }

  private static byte[] withSeparatedItems(HeaderFields header) {
    byte[] section = header.section();
    if (section.length <= LINE_BYTES_MAX) {
      return section;
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream(0);
    int copied = 0;
    for (HeaderFields.Field field : header) {
      if (field.end() - field.start() <= LINE_BYTES_MAX
          || !LIST_FIELDS.contains(field.lowerCaseName())) {
        continue;
      }
      int start = field.valueStart();
      String value = new String(section, start, field.end() - start, ISO_8859_1);
      // The end of the last item, and the start of the text that has no blank since.
      int itemEnd = -1;
      int runStart = field.start() - start;
      for (FieldTokenizer token =
              new FieldTokenizer(value, FieldTokenizer.Syntax.ADDRESSES_WITH_ENCODED_WORDS);
          !token.atEnd();
          token.next()) {
        if (token.kind() == FieldTokenizer.Kind.BLANKS) {
          // No line is folded directly after the colon.
          runStart = token.start() > 0 ? token.start() : runStart;
          continue;
        }
        if (token.start() > 0
            && (value.charAt(token.start() - 1) == ','
                || value.startsWith("><", token.start() - 1))) {
          itemEnd = token.start();
        }
        if (token.end() - runStart > LINE_BYTES_MAX && itemEnd > runStart) {
          out.write(section, copied, start + itemEnd - copied);
          out.write(' ');
          copied = start + itemEnd;
          runStart = itemEnd - 1;
          itemEnd = -1;
        }
      }
    }
    if (copied == 0) {
      return section;
    }
    out.write(section, copied, section.length - copied);
    return out.toByteArray();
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
