package io.mailraft.delivery.reply;

import io.mailraft.runtime.text.AsciiCase;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** Text of a reply, with the placeholder of each character that has one. Not thread-safe. */
final class MarkedText {
  private final String written;
  private final String lower;
  private final @Nullable Placeholder[] marks;

  MarkedText(String written) {
    this(written, new Placeholder[written.length()]);
  }

  private MarkedText(String written, @Nullable Placeholder[] marks) {
    this.written = written;
    this.lower = AsciiCase.lower(written);
    this.marks = marks;
  }

  MarkedText copy() {
    return new MarkedText(written, Arrays.copyOf(marks, marks.length));
  }

  int length() {
    return lower.length();
  }

  /** Returns the text as the host wrote it. */
  String written() {
    return written;
  }

  /** Returns the text with ASCII letters in lower case. */
  String lower() {
    return lower;
  }

  /** Returns a character in lower case; a blank outside of the text. */
  char at(int index) {
    return index >= 0 && index < lower.length() ? lower.charAt(index) : ' ';
  }

  /** Returns the index of the first character from an index on that does not match. */
  int skip(int from, IntPredicate matches) {
    int index = from;
    while (index < length() && matches.test(at(index))) {
      index++;
    }
    return index;
  }

  /** Returns the start of the matching characters that end before an index. */
  int skipBack(int end, IntPredicate matches) {
    int index = end;
    while (index > 0 && matches.test(at(index - 1))) {
      index--;
    }
    return index;
  }

  /** Returns the index of the last character before an index that is no blank; -1 if none is. */
  int before(int index) {
    return skipBack(index, c -> c == ' ') - 1;
  }

  boolean isMarked(int index) {
    return index >= 0 && index < marks.length && marks[index] != null;
  }

  /** Marks the characters of a range that have no placeholder yet. */
  void mark(int start, int end, Placeholder placeholder) {
    for (int i = start; i < end; i++) {
      if (marks[i] == null) {
        marks[i] = placeholder;
      }
    }
  }

  /** Returns the texts that a placeholder replaces, in lower case. */
  List<String> replacedBy(Placeholder placeholder) {
    List<String> texts = new ArrayList<>();
    int start = 0;
    for (int i = 0; i <= marks.length; i++) {
      if (i == marks.length || marks[i] != placeholder) {
        if (i > start) {
          // Apostrophes are valid in a local part, so only a pair of them is a quotation.
          boolean quoted = at(start) == '\'' && at(i) == '\'';
          texts.add(lower.substring(quoted ? start + 1 : start, i));
        }
        start = i + 1;
      }
    }
    return texts;
  }

  /**
   * Returns the text with placeholders, in lower case.
   *
   * @param end index after which the text is left out
   */
  String withPlaceholders(int end) {
    StringBuilder text = new StringBuilder(end);
    for (int i = 0; i < end; i++) {
      Placeholder mark = marks[i];
      if (mark == null) {
        boolean bracket = (at(i) == '<' && isMarked(i + 1)) || (at(i) == '>' && isMarked(i - 1));
        if (!bracket) {
          text.append(at(i));
        }
      } else if (i == 0 || marks[i - 1] != mark) {
        text.append(mark.text());
      }
    }
    return text.toString().toLowerCase(Locale.ROOT);
  }

  static boolean isLetter(int c) {
    return c >= 'a' && c <= 'z';
  }

  static boolean isDigit(int c) {
    return c >= '0' && c <= '9';
  }

  static boolean isLetterOrDigit(int c) {
    return isLetter(c) || isDigit(c);
  }
}
