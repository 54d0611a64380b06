package io.mailraft.delivery.reply;

import com.google.common.base.Splitter;
import java.util.List;

/**
 * Sequence of words in a reply.
 *
 * <p>{@code a|b} means one of several words, and {@code block*} all words with that beginning. A
 * lone {@code *} stands for up to {@value #GAP_MAX} words, a {@code ^} at the beginning for the
 * beginning of the text, and a {@code $} at the end for the end of the text.
 */
final class Phrase {
  static final int GAP_MAX = 4;

  /** Minimum length of the beginning of a word. */
  static final int PREFIX_MIN = 3;

  private static final String GAP = "*";
  private static final String START = "^";
  private static final String END = "$";

  /** A word, or the beginning of one. */
  record Word(String text, boolean prefix) {
    private static Word parse(String text) {
      boolean prefix = text.endsWith("*");
      String word = prefix ? text.substring(0, text.length() - 1) : text;
      if (!word.chars().allMatch(c -> c == '@' || c == '%' || MarkedText.isLetterOrDigit(c))
          || word.length() < (prefix ? PREFIX_MIN : 1)) {
        throw new IllegalArgumentException("invalid word \"" + text + "\"");
      }
      return new Word(word, prefix);
    }

    private boolean matches(String word) {
      return prefix ? word.startsWith(text) : word.equals(text);
    }
  }

  private final List<List<Word>> parts;
  private final boolean atStart;
  private final boolean atEnd;

  private Phrase(List<List<Word>> parts, boolean atStart, boolean atEnd) {
    this.parts = parts;
    this.atStart = atStart;
    this.atEnd = atEnd;
  }

  /**
   * Parses a phrase.
   *
   * @throws IllegalArgumentException if it is invalid
   */
  static Phrase parse(String text) {
    List<String> items = Splitter.on(' ').omitEmptyStrings().splitToList(text);
    if (items.isEmpty()) {
      throw new IllegalArgumentException("empty phrase");
    }
    boolean atStart = items.getFirst().equals(START);
    boolean atEnd = items.getLast().equals(END);
    List<List<Word>> parts =
        items.subList(atStart ? 1 : 0, items.size() - (atEnd ? 1 : 0)).stream()
            .map(Phrase::alternatives)
            .toList();
    if (parts.isEmpty() || parts.getFirst().isEmpty() || parts.getLast().isEmpty()) {
      throw new IllegalArgumentException("\"" + text + "\" does not begin and end with a word");
    }
    return new Phrase(parts, atStart, atEnd);
  }

  /** Returns the alternatives for one word; none for a gap. */
  private static List<Word> alternatives(String item) {
    return item.equals(GAP)
        ? List.of()
        : Splitter.on('|').splitToList(item).stream().map(Word::parse).toList();
  }

  /** Returns the alternatives of each word, without gaps. */
  List<List<Word>> words() {
    return parts.stream().filter(alternatives -> !alternatives.isEmpty()).toList();
  }

  /** Returns whether a text contains the phrase. */
  boolean isIn(List<String> words) {
    return !textIn(words).isEmpty();
  }

  /** Returns the part of a text that is the phrase; empty if there is none. */
  List<String> textIn(List<String> words) {
    int starts = atStart ? Math.min(1, words.size()) : words.size();
    for (int position = 0; position < starts; position++) {
      int end = end(words, position, 0);
      if (end >= 0) {
        return words.subList(position, end);
      }
    }
    return List.of();
  }

  /** Returns the end of the phrase in a text; -1 if the text differs. */
  private int end(List<String> words, int position, int part) {
    if (part == parts.size()) {
      return !atEnd || position == words.size() ? position : -1;
    }
    List<Word> alternatives = parts.get(part);
    if (alternatives.isEmpty()) {
      int end = -1;
      for (int skipped = 0; skipped <= GAP_MAX && end < 0; skipped++) {
        end = end(words, position + skipped, part + 1);
      }
      return end;
    }
    if (position >= words.size()) {
      return -1;
    }
    String word = words.get(position);
    for (Word alternative : alternatives) {
      if (alternative.matches(word)) {
        return end(words, position + 1, part + 1);
      }
    }
    return -1;
  }
}
