package io.mailraft.mail.address;

import io.mailraft.config.value.TextForm;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Editor of the addresses in a header field (RFC 5322 3.4). Only the characters of replaced
 * addresses change, so that names, encoded words, comments and groups stay as they are.
 *
 * <p>From the first syntax error on, the value stays unchanged.
 */
public final class FormerAddressFieldEditor {
  private static final TextForm CHARSET = TextForm.of("!->@-~", 1, 60);

  private static final int UNTERMINATED = -1;

  /** Longest address with spaces inside. Longer texts would take quadratic time. */
  private static final int JOINED_CHARS_MAX = 1_000;

  private final String value;
  private final Function<String, Optional<String>> replacement;
  private final StringBuilder result = new StringBuilder();

  /** Position in the value up to which the result is complete. */
  private int copied;

  private boolean replaced;

  /**
   * Text between spaces, comments and separators.
   *
   * @param text without spaces and comments
   * @param comments comments inside of the text
   */
  private record Word(String text, int start, int end, String comments) {

    /** Returns whether this word and the next one are parts of one address, like {@code a @ b}. */
    boolean continues(Word next) {
      return text.endsWith("@")
          || text.endsWith(".")
          || next.text.startsWith("@")
          || next.text.startsWith(".");
    }

    Word with(Word next, String between) {
      return new Word(
          text + next.text, start, next.end, comments + comments(between) + next.comments);
    }

    /** Returns the comments of a text that has only comments and spaces. */
    private static String comments(String between) {
      return between.isBlank() ? "" : " " + between.strip();
    }
  }

  private FormerAddressFieldEditor(String value, Function<String, Optional<String>> replacement) {
    this.value = value;
    this.replacement = replacement;
  }

  /**
   * Returns a value with other addresses.
   *
   * @param value value on one line
   * @param replacement returns the new form of an address; empty if it stays. The address is as
   *     written, but without spaces and comments. A name without a domain is an address, too.
   */
  public static String replace(String value, Function<String, Optional<String>> replacement) {
    FormerAddressFieldEditor editor = new FormerAddressFieldEditor(value, replacement);
    editor.list();
    return editor.replaced
        ? editor.result.append(value, editor.copied, value.length()).toString()
        : value;
  }

  private void list() {
    List<Word> words = new ArrayList<>();
    boolean bracketed = false;
    int position = 0;
    while (position < value.length()) {
      char c = value.charAt(position);
      int end = position + 1;
      switch (c) {
        case ' ', '\t' -> {}
        case ',', ';' -> {
          if (!bracketed) {
            address(words).ifPresent(this::replace);
          }
          bracketed = false;
          words.clear();
          separate(end);
        }
        // The words before are the name of a group.
        case ':' -> words.clear();
        case '<' -> {
          end = brackets(position + 1);
          bracketed = true;
        }
        default -> end = word(position, words);
      }
      if (end == UNTERMINATED) {
        return;
      }
      position = end;
    }
    if (!bracketed) {
      address(words).ifPresent(this::replace);
    }
  }

  /**
   * Adds a missing space after a separator. The changed field is folded again, and a long list can
   * only be folded at spaces.
   */
  private void separate(int position) {
    if (position < value.length()
        && value.charAt(position) != ' '
        && value.charAt(position) != '\t') {
      result.append(value, copied, position).append(' ');
      copied = position;
    }
  }

  /**
   * Returns the address of an item without angle brackets; empty if there is none, or several words
   * could be the address.
   */
  private static Optional<Word> address(List<Word> words) {
    if (words.size() == 1) {
      return Optional.of(words.getFirst());
    }
    List<Word> addresses =
        words.stream()
            .filter(word -> word.text().indexOf('@') > 0 && !word.text().endsWith("\""))
            .toList();
    return addresses.size() == 1 ? Optional.of(addresses.getFirst()) : Optional.empty();
  }

  /**
   * Replaces the address in angle brackets.
   *
   * @return position after the closing bracket, or {@link #UNTERMINATED}
   */
  private int brackets(int start) {
    List<Word> words = new ArrayList<>();
    int position = start;
    while (position < value.length()) {
      int end = position + 1;
      switch (value.charAt(position)) {
        case ' ', '\t' -> {}
        case '>' -> {
          if (words.size() == 1) {
            replace(words.getFirst());
          }
          return end;
        }
        // The words before are a source route (RFC 5322 4.4).
        case ',', ':' -> words.clear();
        default -> end = word(position, words);
      }
      if (end == UNTERMINATED) {
        return end;
      }
      position = end;
    }
    return UNTERMINATED;
  }

  /**
   * Adds the word at a position, or skips a comment.
   *
   * @return position after it, or {@link #UNTERMINATED}
   */
  private int word(int start, List<Word> words) {
    if (value.charAt(start) == '(') {
      return comment(start);
    }
    int end = start;
    while (end < value.length() && end != UNTERMINATED) {
      char c = value.charAt(end);
      if (" \t,;:<>()".indexOf(c) >= 0) {
        break;
      }

      end =
          switch (c) {
            case '"' -> quoted(end);
            case '[' -> value.indexOf(']', end) + 1;
            // Encoded words of some programs contain commas and other separators.
            case '=' -> Math.max(encodedWordEnd(value, end), end + 1);
            default -> end + 1;
          };
      end = end == 0 ? UNTERMINATED : end;
    }
    if (end == start || end == UNTERMINATED) {
      return UNTERMINATED;
    }
    Word word = new Word(value.substring(start, end), start, end, "");
    if (!words.isEmpty() && words.getLast().continues(word)) {
      Word before = words.removeLast();
      if (end - before.start() > JOINED_CHARS_MAX) {
        return UNTERMINATED;
      }
      words.add(before.with(word, value.substring(before.end(), start)));
    } else {
      words.add(word);
    }
    return end;
  }

  /** Returns the position after the encoded word (RFC 2047 2) at a position; 0 if there is none. */
  private static int encodedWordEnd(String text, int start) {
    int charsetEnd = text.startsWith("=?", start) ? text.indexOf('?', start + 2) : -1;
    if (charsetEnd < 0
        || !text.startsWith("?", charsetEnd + 2)
        || "BbQq".indexOf(text.charAt(charsetEnd + 1)) < 0
        || !CHARSET.matches(text.substring(start + 2, charsetEnd))) {
      return 0;
    }
    int end = text.indexOf('?', charsetEnd + 3);
    return text.startsWith("?=", end) ? end + 2 : 0;
  }

  private int quoted(int start) {
    for (int i = start + 1; i < value.length(); i++) {
      char c = value.charAt(i);
      if (c == '"') {
        return i + 1;
      }
      i += c == '\\' ? 1 : 0;
    }
    return UNTERMINATED;
  }

  private int comment(int start) {
    int depth = 0;
    for (int i = start; i < value.length(); i++) {
      switch (value.charAt(i)) {
        case '\\' -> i++;
        case '(' -> depth++;
        case ')' -> {
          depth--;
          if (depth == 0) {
            return i + 1;
          }
        }
        default -> {}
      }
    }
    return UNTERMINATED;
  }

  private void replace(Word address) {
    boolean contiguous = address.end() - address.start() == address.text().length();
    if (IntStream.range(0, address.text().length())
            .anyMatch(start -> encodedWordEnd(address.text(), start) > 0)
        || (address.text().indexOf('@') < 0 && !contiguous)) {
      return; // A display name without an address.
    }
    replacement
        .apply(address.text())
        .ifPresent(
            changed -> {
              replaced = true;
              result
                  .append(value, copied, address.start())
                  .append(changed)
                  .append(address.comments());
              copied = address.end();
            });
  }
}
