package io.mailraft.queue.shard.row;

import io.mailraft.api.log.Envelope;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * Words of a subject, for the search index.
 *
 * <p>The node that accepts a message computes the hashes of the words, and the log contains them.
 * Replicas with another Unicode version therefore have the same index. In scripts without spaces,
 * such as Chinese and Japanese, each pair of neighbouring characters is a word.
 */
public final class SubjectWords {
  /** Limit of the indexed words of a subject. */
  private static final int WORDS_MAX = 40;

  /**
   * First character of the Thai block. No character before it belongs to a script without spaces.
   */
  private static final int FIRST_UNSPACED = 0x0e00;

  private SubjectWords() {}

  /** Returns the hashes of the first 40 different words. */
  public static List<Long> hashes(String subject) {
    return words(subject).stream().map(SearchRow::hash).distinct().limit(WORDS_MAX).toList();
  }

  /** Returns whether the subject of a message contains all of the words. */
  public static boolean contains(Envelope envelope, List<String> words) {
    return words.stream()
        .allMatch(word -> envelope.getSubjectWordsList().contains(SearchRow.hash(word)));
  }

  /** Returns the different words in order, in lower case. */
  public static List<String> words(String subject) {
    String text = Normalizer.normalize(subject, Normalizer.Form.NFKC).toLowerCase(Locale.ROOT);
    Set<String> words = new LinkedHashSet<>();
    int position = 0;
    while (position < text.length()) {
      int start = position;
      boolean spaced = isSpaced(text.codePointAt(position));
      while (position < text.length()
          && isPartOfWord(text.codePointAt(position))
          && isSpaced(text.codePointAt(position)) == spaced) {
        position += Character.charCount(text.codePointAt(position));
      }
      if (position == start) {
        position += Character.charCount(text.codePointAt(position));
      } else if (spaced) {
        words.add(text.substring(start, position));
      } else {
        words.addAll(pairs(text.substring(start, position)));
      }
    }
    return List.copyOf(words);
  }

  private static List<String> pairs(String run) {
    int[] characters = run.codePoints().toArray();
    if (characters.length == 1) {
      return List.of(run);
    }
    List<String> pairs = new ArrayList<>(characters.length - 1);
    for (int i = 0; i < characters.length - 1; i++) {
      pairs.add(new String(characters, i, 2));
    }
    return List.copyOf(pairs);
  }

  private static boolean isPartOfWord(int character) {
    int type = Character.getType(character);
    return Character.isLetterOrDigit(character)
        || type == Character.NON_SPACING_MARK
        || type == Character.COMBINING_SPACING_MARK;
  }

  /** Returns whether the script of a character separates words by spaces. */
  private static boolean isSpaced(int character) {
    if (character < FIRST_UNSPACED) {
      return true;
    }
    return switch (Character.UnicodeScript.of(character)) {
      case HAN, HIRAGANA, KATAKANA, THAI, LAO, KHMER, MYANMAR -> false;
      default -> true;
    };
  }
}
