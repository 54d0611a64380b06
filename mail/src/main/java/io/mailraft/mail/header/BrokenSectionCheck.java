package io.mailraft.mail.header;

import com.google.common.base.CharMatcher;
import io.mailraft.runtime.text.AsciiCase;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.Set;

/**
 * Check of a header section that ends before its empty line, so that its remaining fields would be
 * sent as text.
 *
 * <p>Scripts send text without a header section by SMTP, so such an end is not always a fault. It
 * is one if a private field, like Bcc, follows before the next empty line. The search for this
 * field keeps only the beginning of one line, because the text can have any length.
 */
final class BrokenSectionCheck {
  /** More than the longest name of a private field. */
  private static final int NAME_CHARS_MAX = 64;

  private static final Set<String> PRIVATE_FIELDS =
      Set.of(
          "bcc",
          "resent-bcc",
          "x-mailraft-priority",
          "x-mailraft-tag",
          "x-mailraft-unsubscribe-list",
          "x-sending-zone");

  /** Characters of addresses, JSON and tags of SES. */
  private static final CharMatcher VALUE_SYNTAX = CharMatcher.anyOf("@\"=");

  private enum Search {
    NONE,
    /** The rest of one line of the section, after a CR without LF. */
    LINE,
    /** Lines without text at the end of the section. */
    EMPTY_LINES,
    /** All lines before the next empty one. */
    PARAGRAPH
  }

  private boolean strict;
  private Search search = Search.NONE;
  private String cause = "";
  private Optional<String> fault = Optional.empty();

  /** ASCII characters of the current line before its first colon, without white space. */
  private final StringBuilder name = new StringBuilder(0);

  private boolean nameEnded;
  private boolean lineIsEmpty = true;

  /** Makes each early end of the section a fault. */
  void makeStrict() {
    strict = true;
  }

  /** Returns the reason for which the message must be refused. */
  Optional<String> fault() {
    return fault;
  }

  /** Processes an empty line before the first field. */
  void onMissingSection(int line) {
    onEarlyEnd(
        "line " + line + " is empty, so the message has no header section; begin it with a field");
  }

  /**
   * Processes a line that neither begins nor continues a field.
   *
   * @param previous field before this line
   */
  void onInvalidLine(int line, byte[] text, Optional<HeaderFields.Field> previous) {
    String advice =
        previous.isEmpty()
            ? "begin the message with a field like From, without indentation"
            : "indent the further lines of a field, and put an empty line before the text";
    onEarlyEnd("line " + line + " is not a header field; " + advice);
    previous
        .filter(field -> isPrivate(field.name()) && isContinued(field, text))
        .ifPresent(field -> refuse("a part of " + field.name()));
    search(text, 0, text.length);
  }

  /** Returns whether a line looks like the rest of a list. Otherwise it begins the text. */
  private static boolean isContinued(HeaderFields.Field field, byte[] nextLine) {
    return field.value().endsWith(",")
        || VALUE_SYNTAX.matchesAnyOf(new String(nextLine, StandardCharsets.ISO_8859_1));
  }

  private void onEarlyEnd(String reason) {
    cause = reason;
    search = Search.EMPTY_LINES;
    beginLine();
    if (strict) {
      fault = fault.or(() -> Optional.of(reason));
    }
  }

  /**
   * Processes a line that continues a field. Indented source code turns a private field into such a
   * line. Programs that fold a text use one space.
   */
  void onFoldedLine(int line, byte[] bytes, int start, int end) {
    int text = start;
    while (text < end && HeaderFields.isBlank(bytes[text])) {
      text++;
    }
    boolean isIndented = text - start > 1 || bytes[start] == '\t';
    if (isIndented
        && (HeaderFields.isName(bytes, text, Math.min(end, text + "bcc:".length()), "bcc:")
            || ProviderField.isName(bytes, text, end))) {
      String field = new String(bytes, text, end - text, StandardCharsets.ISO_8859_1);
      int colon = field.indexOf(':');
      if (colon > 0
          && isPrivate(field.substring(0, colon))
          && isValue(field.substring(colon + 1))) {
        cause = "line " + line + " is indented, and so continues a field; remove the indentation";
        refuse(field.substring(0, colon));
      }
    }
  }

  /** Returns false for the rest of a list of signed fields, like {@code Bcc:Subject; b=...}. */
  private static boolean isValue(String text) {
    String value = text.strip();
    return value.startsWith("{")
        || (!value.isEmpty() && CharMatcher.anyOf(":;").matchesNoneOf(value));
  }

  /**
   * Processes a CR without LF, which the sender may have meant as a line end.
   *
   * @param line line of the section; empty after its end
   */
  void onBareCr(Optional<Integer> line) {
    if (line.isPresent()) {
      cause = "line " + line.get() + " has a CR without LF; end lines with CRLF";
      search = Search.LINE;
    }
    name.setLength(0);
    nameEnded = false;
  }

  /** Searches the next bytes of the content, if there is a reason for a search. */
  void search(byte[] bytes, int from, int to) {
    for (int i = from; i < to && search != Search.NONE; i++) {
      byte b = bytes[i];
      if (b == '\n') {
        if (search == Search.LINE || (search == Search.PARAGRAPH && lineIsEmpty)) {
          search = Search.NONE;
        }
        beginLine();
      } else if (b != '\r') {
        lineIsEmpty = false;
        if (b <= 0 || b > ' ') {
          onText(b);
        }
      }
    }
  }

  private void onText(byte b) {
    if (search == Search.EMPTY_LINES) {
      search = Search.PARAGRAPH;
    }
    if (nameEnded) {
      return;
    }
    if (b == ':') {
      nameEnded = true;
      if (isPrivate(name.toString())) {
        refuse(name.toString());
      }
    } else if (b >= 0 && name.length() < NAME_CHARS_MAX) {
      // Other bytes can be invisible, like a byte order mark or a no-break space.
      name.append((char) b);
    }
  }

  private void beginLine() {
    name.setLength(0);
    nameEnded = false;
    lineIsEmpty = true;
  }

  private static boolean isPrivate(String name) {
    return PRIVATE_FIELDS.contains(AsciiCase.lower(name))
        || ProviderField.of(name).filter(ProviderField::isInstruction).isPresent();
  }

  private void refuse(String field) {
    fault = fault.or(() -> Optional.of("recipients would see " + field + ", because " + cause));
    search = Search.NONE;
  }
}
