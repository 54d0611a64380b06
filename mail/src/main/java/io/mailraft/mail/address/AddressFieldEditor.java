package io.mailraft.mail.address;

import io.mailraft.config.address.FieldTokenizer;
import io.mailraft.config.address.FieldTokenizer.Kind;
import java.util.ArrayList;
import java.util.Arrays;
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

  private static final String ESCAPE = "\u001b";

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

  /**
   * @param masked the value with letters in place of characters that only look special
   */
  private AddressFieldEditor(
      String value, String masked, Function<String, Optional<String>> replacement) {
    this.value = value;
    this.token = new FieldTokenizer(masked, FieldTokenizer.Syntax.ADDRESSES_WITH_ENCODED_WORDS);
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
    String masked = masked(value, false);
    String doubleBytes = masked(value, true);
    if (!doubleBytes.equals(masked)
        && !new AddressFieldEditor(value, masked, _ -> Optional.empty()).list()) {
      masked = doubleBytes;
    }
    AddressFieldEditor editor = new AddressFieldEditor(value, masked, replacement);
    var _ = editor.list();
    return editor.replaced
        ? editor.result.append(value, editor.copied, value.length()).toString()
        : value;
  }

  /**
   * Replaces the bytes of raw names that look like special characters with letters. In ISO-2022-JP,
   * these can be all bytes from ESC $ to the end of the next ESC ( (RFC 1468).
   *
   * @param doubleBytes also the second bytes of Shift_JIS, GBK and Big5
   */
  private static String masked(String value, boolean doubleBytes) {
    char[] text = value.toCharArray();
    int start = value.indexOf(ESCAPE);
    while (start >= 0) {
      int back = value.indexOf(ESCAPE + "(", start);
      if (back < 0) {
        break;
      }
      Arrays.fill(text, start, Math.min(text.length, back + 3), 'x');
      start = value.indexOf(ESCAPE, back + 1);
    }
    for (int i = 1; doubleBytes && i < text.length; i++) {
      if (text[i - 1] > 0x80 && text[i - 1] < 0xff && "[\\]".indexOf(text[i]) >= 0) {
        text[i] = 'x';
      }
    }
    return new String(text);
  }

  /** Replaces the addresses of the value. Returns false at a syntax error. */
  private boolean list() {
    List<Word> words = new ArrayList<>();
    boolean bracketed = false;
    while (!token.atEnd()) {
      if (token.isAnyOf(",;")) {
        if (!bracketed) {
          address(words).ifPresent(this::replace);
        }
        bracketed = false;
        words.clear();
        token.next();
      } else if (token.isAnyOf(":")) {
        words.clear(); // The words before are the name of a group.
        token.next();
      } else if (token.isAnyOf("<")) {
        bracketed = true;
        if (!brackets()) {
          return false;
        }
      } else if (!word(words)) {
        return false;
      }
    }
    if (!bracketed) {
      address(words).ifPresent(this::replace);
    }
    return true;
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
        .ifPresent(changed -> {
          replaced = true;
          result.append(value, copied, address.start()).append(changed).append(address.comments());
          copied = address.end();
        });
  }
}
