package io.mailraft.mail.address;

import io.mailraft.mail.syntax.FieldTokenizer;
import io.mailraft.mail.syntax.FieldTokenizer.Kind;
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
public final class AddressFieldEditor {
  /** Longest address with spaces inside. Longer texts would take quadratic time. */
  private static final int JOINED_CHARS_MAX = 1_000;

  private final String value;
  private final Function<String, Optional<String>> replacement;
  private final FieldTokenizer token;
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

  private AddressFieldEditor(String value, Function<String, Optional<String>> replacement) {
    this.value = value;
    this.token = new FieldTokenizer(value, FieldTokenizer.Syntax.ADDRESSES_WITH_ENCODED_WORDS);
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
    AddressFieldEditor editor = new AddressFieldEditor(value, replacement);
    editor.list();
    return editor.replaced
        ? editor.result.append(value, editor.copied, value.length()).toString()
        : value;
  }

  private void list() {
    List<Word> words = new ArrayList<>();
    boolean bracketed = false;
    while (!token.atEnd()) {
      if (token.isAnyOf(",;")) {
        if (!bracketed) {
          address(words).ifPresent(this::replace);
        }
        bracketed = false;
        words.clear();
        separate(token.end());
        token.next();
      } else if (token.isAnyOf(":")) {
        words.clear(); // The words before are the name of a group.
        token.next();
      } else if (token.isAnyOf("<")) {
        bracketed = true;
        if (!brackets()) {
          return;
        }
      } else if (!word(words)) {
        return;
      }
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

  /** Replaces the address in angle brackets. Returns false at a syntax error. */
  private boolean brackets() {
    List<Word> words = new ArrayList<>();
    token.next();
    while (!token.isAnyOf(">")) {
      if (token.isAnyOf(",:")) {
        words.clear(); // The words before are a source route (RFC 5322 4.4).
        token.next();
      } else if (!word(words)) {
        return false;
      }
    }
    token.next();
    if (words.size() == 1) {
      replace(words.getFirst());
    }
    return true;
  }

  /** Adds the next word, or skips blanks or a comment. Returns false at a syntax error. */
  private boolean word(List<Word> words) {
    if (token.kind() == Kind.BLANKS || (token.kind() == Kind.COMMENT && !token.isUnclosed())) {
      token.next();
      return true;
    }
    int start = token.start();
    for (; isPartOfWord(); token.next()) {
      if (token.isUnclosed()) {
        return false;
      }
    }
    int end = token.start();
    if (end == start) {
      return false;
    }
    Word word = new Word(value.substring(start, end), start, end, "");
    if (!words.isEmpty() && words.getLast().continues(word)) {
      Word before = words.removeLast();
      if (end - before.start() > JOINED_CHARS_MAX) {
        return false;
      }
      word = before.with(word, value.substring(before.end(), start));
    }
    words.add(word);
    return true;
  }

  private boolean isPartOfWord() {
    return switch (token.kind()) {
      case WORD, QUOTED, LITERAL -> true;
      case SPECIAL -> token.isAnyOf("\\]");
      case BLANKS, COMMENT, END -> false;
    };
  }

  private void replace(Word address) {
    boolean contiguous = address.end() - address.start() == address.text().length();
    if (IntStream.range(0, address.text().length())
            .anyMatch(start -> FieldTokenizer.encodedWordEnd(address.text(), start) > 0)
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
