package io.mailraft.mail.mime;

import io.mailraft.mail.header.FormerHeaderFields;
import java.util.Locale;
import java.util.Optional;

/**
 * Value of a Content-Type field (RFC 2045 5.1).
 *
 * @param type top-level type in lower case
 * @param subtype subtype in lower case
 * @param boundary boundary of a multipart type
 */
public record FormerContentType(String type, String subtype, Optional<String> boundary) {
  /** The type of a part without a valid field (RFC 2045 5.2). */
  private static final FormerContentType PLAIN =
      new FormerContentType("text", "plain", Optional.empty());

  public static FormerContentType of(FormerHeaderFields header) {
    Optional<String> value = header.value("content-type");
    if (value.isEmpty()) {
      return PLAIN;
    }
    String text = value.get();
    int semicolon = text.indexOf(';');
    String names =
        withoutComment(semicolon < 0 ? text : text.substring(0, semicolon))
            .toLowerCase(Locale.ROOT);
    int slash = names.indexOf('/');
    return slash <= 0 || slash == names.length() - 1
        ? PLAIN
        : new FormerContentType(
            names.substring(0, slash).strip(),
            names.substring(slash + 1).strip(),
            parameter(text, "boundary"));
  }

  /** Returns a value without comments in parentheses. Nested comments do not occur in practice. */
  static String withoutComment(String text) {
    StringBuilder rest = new StringBuilder();
    int position = 0;
    while (true) {
      int open = text.indexOf('(', position);
      int close = open < 0 ? -1 : text.indexOf(')', open);
      if (close < 0) {
        return rest.append(text, position, text.length()).toString().strip();
      }
      rest.append(text, position, open);
      position = close + 1;
    }
  }

  /** Returns the value of a parameter, with or without quotes. */
  private static Optional<String> parameter(String text, String name) {
    int position = text.indexOf(';');
    while (position >= 0 && position < text.length()) {
      int equals = text.indexOf('=', position);
      if (equals < 0) {
        return Optional.empty();
      }
      String key = withoutComment(text.substring(position + 1, equals));
      StringBuilder value = new StringBuilder();
      position = read(text, equals + 1, value);
      if (key.equalsIgnoreCase(name)) {
        return Optional.of(value.toString()).filter(found -> !found.isEmpty());
      }
    }
    return Optional.empty();
  }

  /** Reads a parameter value, and returns the position of the next semicolon. */
  private static int read(String text, int from, StringBuilder value) {
    int position = from;
    while (position < text.length() && text.charAt(position) <= ' ') {
      position++;
    }
    boolean quoted = position < text.length() && text.charAt(position) == '"';
    position += quoted ? 1 : 0;
    while (position < text.length()) {
      char c = text.charAt(position);
      if (quoted ? c == '"' : c == ';' || c <= ' ' || c == '(') {
        break;
      }
      if (quoted && c == '\\' && position + 1 < text.length()) {
        c = text.charAt(++position);
      }
      value.append(c);
      position++;
    }
    int semicolon = text.indexOf(';', position);
    return semicolon < 0 ? text.length() : semicolon;
  }
}
