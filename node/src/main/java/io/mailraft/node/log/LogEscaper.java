package io.mailraft.node.log;

import org.jspecify.annotations.Nullable;

/** Escaping of untrusted text for text log lines. */
final class LogEscaper {
  /** Length limit of a value, in characters. Longer values are truncated. */
  static final int VALUE_CHARS_MAX = 2_500;

  private LogEscaper() {}

  /**
   * Appends text. Escapes characters that could end the line, move the cursor or change the writing
   * direction.
   */
  static void append(StringBuilder to, CharSequence text) {
    int length = Math.min(text.length(), VALUE_CHARS_MAX);
    for (int i = 0; i < length; i++) {
      char c = text.charAt(i);
      switch (c) {
        case '\n' -> to.append("\\n");
        case '\r' -> to.append("\\r");
        case '\t' -> to.append("\\t");
        default -> {
          if (isSafe(text, i)) {
            to.append(c);
          } else {
            to.append("\\u").append(hex(c));
          }
        }
      }
    }
    if (length < text.length()) {
      to.append("...");
    }
  }

  /** Appends a value, in quotes if its end would otherwise be ambiguous. */
  static void appendValue(StringBuilder to, CharSequence value) {
    boolean bare = !value.isEmpty();
    for (int i = 0; bare && i < value.length(); i++) {
      char c = value.charAt(i);
      bare = c > ' ' && c < 0x7f && c != '"' && c != '=' && c != '\\';
    }
    if (bare) {
      append(to, value);
      return;
    }
    to.append('"');
    append(to, betweenQuotes(value.toString()));
    to.append('"');
  }

  /**
   * Replaces the arguments for {@code key={}} and {@code key="{}"} in a message, so that no value
   * can end its field and add another one.
   */
  static void escapeFields(String message, @Nullable Object[] arguments) {
    int at = message.indexOf("{}");
    for (int i = 0; at >= 0 && i < arguments.length; i++, at = message.indexOf("{}", at + 2)) {
      if (message.startsWith("=\"", at - 2)) {
        arguments[i] = betweenQuotes(String.valueOf(arguments[i]));
      } else if (message.startsWith("=", at - 1)) {
        String value = String.valueOf(arguments[i]);
        if (value.contains("=") || value.contains("\"")) {
          arguments[i] = '"' + betweenQuotes(value) + '"';
        }
      }
    }
  }

  private static String betweenQuotes(String value) {
    return value.replace("\\", "\\\\").replace("\"", "\\\"");
  }

  private static boolean isSafe(CharSequence text, int at) {
    char c = text.charAt(at);
    if (Character.isHighSurrogate(c)) {
      return at + 1 < text.length() && Character.isLowSurrogate(text.charAt(at + 1));
    }
    if (Character.isLowSurrogate(c)) {
      return at > 0 && Character.isHighSurrogate(text.charAt(at - 1));
    }
    return switch (Character.getType(c)) {
      case Character.CONTROL,
          Character.FORMAT,
          Character.LINE_SEPARATOR,
          Character.PARAGRAPH_SEPARATOR,
          Character.UNASSIGNED,
          Character.PRIVATE_USE ->
          false;
      default -> true;
    };
  }

  private static String hex(char c) {
    return "%04x".formatted((int) c);
  }
}
