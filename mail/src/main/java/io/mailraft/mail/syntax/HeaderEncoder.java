package io.mailraft.mail.syntax;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import io.mailraft.mail.InputException;
import jakarta.mail.internet.MimeUtility;
import java.io.UnsupportedEncodingException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Locale;

/**
 * Validation of text for header fields, and its encoding in ASCII (RFC 2047).
 *
 * <p>Every value from clients passes {@link #check} or {@link #text} before it is used, so that no
 * value contains a line break. {@code HeaderWriter} checks the bytes of the written field again.
 */
public final class HeaderEncoder {
  /** Text without a space of this length may not fit into a line of 998 octets. */
  private static final int UNFOLDABLE_CHARS = 900;

  private static final int WORD_BYTES_MAX = 18;
  private static final CharMatcher SPACE = CharMatcher.anyOf(" \t");
  private static final CharMatcher LINE_BREAK = CharMatcher.anyOf("\r\n\u2028\u2029");
  private static final CharMatcher CONTROL =
      CharMatcher.javaIsoControl().and(CharMatcher.isNot('\t'));
  private static final CharMatcher PLAIN_PHRASE =
      CharMatcher.inRange('A', 'Z')
          .or(CharMatcher.inRange('a', 'z'))
          .or(CharMatcher.inRange('0', '9'))
          .or(CharMatcher.anyOf("_ -"));

  /** Longer names are encoded, because a quoted string cannot always be folded. */
  private static final int QUOTED_CHARS_MAX = 200;

  private HeaderEncoder() {}

  /**
   * Checks that a value is allowed in a header field.
   *
   * @param path JSON path of the value, for the error message
   * @param maxChars limit of the length, in characters
   */
  public static void check(String path, String value, int maxChars) throws InputException {
    if (value.length() > maxChars) {
      throw InputException.field(path, "is longer than " + maxChars + " characters");
    }
    for (int i = 0; i < value.length(); i++) {
      char c = value.charAt(i);
      if (c == '\r' || c == '\n') {
        throw InputException.field(path, "contains a line break, which is not allowed in a header");
      }
      boolean control = (c < ' ' && c != '\t') || (c >= 0x7f && c < 0xa0);
      boolean separator = c == 0x2028 || c == 0x2029;
      if (control || separator) {
        throw InputException.field(
            path,
            "contains the character U+%04X, which is not allowed in a header".formatted((int) c));
      }
      if (Character.isSurrogate(c)) {
        boolean pair =
            Character.isHighSurrogate(c)
                && i + 1 < value.length()
                && Character.isLowSurrogate(value.charAt(i + 1));
        if (!pair) {
          throw InputException.field(
              path, "contains an unpaired surrogate, which is not valid Unicode");
        }
        i++;
      }
    }
  }

  /**
   * Returns text for a header field. Line breaks and the spaces around them become one space, and
   * other control characters are removed, as in Nodemailer.
   *
   * @param path JSON path of the value, for the error message
   * @param maxChars limit of the length, in characters
   */
  public static String text(String path, String value, int maxChars) throws InputException {
    String text = withoutControls(value);
    check(path, text, maxChars);
    return text;
  }

  /** Returns a text with a space for each line break, and without other control characters. */
  public static String withoutControls(String value) {
    return value.chars().anyMatch(c -> Character.isISOControl(c) || c == 0x2028 || c == 0x2029)
        ? CONTROL.removeFrom(joinLines(value))
        : value;
  }

  private static String joinLines(String value) {
    StringBuilder joined = new StringBuilder(value.length());
    int position = 0;
    for (int end = LINE_BREAK.indexIn(value); end >= 0; end = LINE_BREAK.indexIn(value, position)) {
      joined.append(SPACE.trimTrailingFrom(value.substring(position, end))).append(' ');
      position = skip(SPACE, value, skip(LINE_BREAK, value, end));
    }
    return joined.append(value, position, value.length()).toString();
  }

  private static int skip(CharMatcher skipped, String text, int from) {
    int position = from;
    while (position < text.length() && skipped.matches(text.charAt(position))) {
      position++;
    }
    return position;
  }

  /**
   * Encodes an unstructured value (RFC 5322 3.2.5), without folding. ASCII text is not changed,
   * because applications also pass text that they have encoded themselves.
   */
  public static String unstructured(String value) {
    if (isAscii(value)) {
      return hasUnfoldableText(value) ? asciiWords(value) : value;
    }
    try {
      return MimeUtility.encodeText(value, "UTF-8", encodingLetter(value));
    } catch (UnsupportedEncodingException e) {
      throw new IllegalStateException("UTF-8 is not available in this JDK", e);
    }
  }

  /** Like {@link #unstructured}, for text that readers must show as it is, whatever it has. */
  public static String literal(String text) {
    return isAscii(text) && text.contains("=?") ? asciiWords(text) : unstructured(text);
  }

  /**
   * Encodes a value with URLs, ids or other syntax, without folding. Encoded words are not allowed
   * in these (RFC 2047 5), so other characters in them are encoded as in URLs (RFC 3986 2.1). Only
   * names and comments beside them get encoded words.
   */
  public static String structured(String value) {
    if (isAscii(value)) {
      return value;
    }
    int bracket = value.indexOf('<');
    if (bracket > 0 && !isAscii(value.substring(0, bracket)) && value.indexOf(',') < 0) {
      String name = value.substring(0, bracket).strip();
      boolean quoted = name.length() > 1 && name.startsWith("\"") && name.endsWith("\"");
      return phrase(quoted ? name.substring(1, name.length() - 1) : name)
          + ' '
          + structured(value.substring(bracket));
    }
    StringBuilder encoded = new StringBuilder(value.length());
    StringBuilder text = new StringBuilder();
    for (String word : Splitter.on(SPACE).omitEmptyStrings().split(value)) {
      if (isAscii(word) || word.indexOf('<') >= 0 || word.indexOf(':') >= 0) {
        appendWord(encoded, text.isEmpty() ? "" : phrase(text.toString()));
        text.setLength(0);
        appendWord(encoded, percentEncoded(word));
      } else {
        appendWord(text, word);
      }
    }
    appendWord(encoded, text.isEmpty() ? "" : phrase(text.toString()));
    return encoded.toString();
  }

  private static void appendWord(StringBuilder words, String word) {
    words.append(words.isEmpty() || word.isEmpty() ? "" : " ").append(word);
  }

  private static String percentEncoded(String word) {
    StringBuilder encoded = new StringBuilder(word.length());
    for (byte b : word.getBytes(StandardCharsets.UTF_8)) {
      if (b >= 0) {
        encoded.append((char) b);
      } else {
        encoded.append('%').append(HexFormat.of().withUpperCase().toHexDigits(b));
      }
    }
    return encoded.toString();
  }

  /** Returns whether a part of the value is too long for a line. */
  public static boolean hasUnfoldableText(String value) {
    int length = 0;
    for (int i = 0; i < value.length() && length < UNFOLDABLE_CHARS; i++) {
      length = value.charAt(i) == ' ' || value.charAt(i) == '\t' ? 0 : length + 1;
    }
    return length >= UNFOLDABLE_CHARS;
  }

  /** Encodes a display name: unchanged, quoted, or as encoded words. */
  public static String phrase(String name) {
    if (!isAscii(name)) {
      try {
        return MimeUtility.encodeWord(name, "UTF-8", encodingLetter(name));
      } catch (UnsupportedEncodingException e) {
        throw new IllegalStateException("UTF-8 is not available in this JDK", e);
      }
    }
    if (name.contains("=?") || name.length() > QUOTED_CHARS_MAX) {
      return asciiWords(name);
    }
    return PLAIN_PHRASE.matchesAllOf(name) ? name : quoted(name);
  }

  /** Returns a quoted string (RFC 5322 3.2.4). */
  public static String quoted(String ascii) {
    return '"' + ascii.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
  }

  public static boolean isAscii(String value) {
    return value.chars().allMatch(c -> c < 0x7f);
  }

  /**
   * Returns Q if most characters are Latin letters, because Q remains nearly readable, or else B.
   */
  private static String encodingLetter(String value) {
    long latin = value.chars().filter(c -> (c | 0x20) >= 'a' && (c | 0x20) <= 'z').count();
    long other = value.chars().filter(c -> c > 0x7e).count();
    return other < latin ? "Q" : "B";
  }

  /**
   * Encodes ASCII text as encoded words, so that readers do not decode text that only looks
   * encoded.
   */
  private static String asciiWords(String value) {
    StringBuilder words = new StringBuilder();
    byte[] bytes = value.getBytes(StandardCharsets.US_ASCII);
    for (int from = 0; from < bytes.length; from += WORD_BYTES_MAX) {
      words.append(from == 0 ? "=?UTF-8?Q?" : " =?UTF-8?Q?");
      int to = Math.min(bytes.length, from + WORD_BYTES_MAX);
      for (int i = from; i < to; i++) {
        char c = (char) bytes[i];
        boolean plain = (c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z');
        words.append(plain ? String.valueOf(c) : "=" + String.format(Locale.ROOT, "%02X", (int) c));
      }
      words.append("?=");
    }
    return words.toString();
  }
}
