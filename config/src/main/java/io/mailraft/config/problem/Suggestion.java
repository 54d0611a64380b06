package io.mailraft.config.problem;

import java.util.Collection;
import java.util.Locale;
import java.util.Optional;

/** Suggestions for misspelled keys, commands, options and names. */
public final class Suggestion {
  private static final int TYPED_CHARS_MAX = 64;

  private Suggestion() {}

  /** Returns the most similar known word, or all known words if none is similar. */
  public static String text(String typed, Collection<String> known) {
    return question(typed, known).orElseGet(() -> "known here: " + String.join(", ", known));
  }

  /** Returns a question with the most similar known word; empty if none is similar. */
  public static Optional<String> question(String typed, Collection<String> known) {
    return nearest(typed, known, Math.clamp(typed.length() / 3, 1, 3))
        .map(word -> "did you mean " + word + "?");
  }

  /** Returns the known word that differs from a long word by at most two typing errors. */
  public static Optional<String> misspelled(String typed, Collection<String> known) {
    return nearest(typed, known, 2);
  }

  private static Optional<String> nearest(String typed, Collection<String> known, int distanceMax) {
    String lower = typed.toLowerCase(Locale.ROOT);
    // A long word gets a suggestion only for another case, which costs no table of distances.
    int limit = typed.length() > TYPED_CHARS_MAX ? 0 : distanceMax;
    Optional<String> nearest = Optional.empty();
    for (String word : known) {
      if (word.equalsIgnoreCase(typed)) {
        return Optional.of(word);
      }
      if (limit > 0 && Math.abs(word.length() - typed.length()) <= limit) {
        int distance = distance(lower, word.toLowerCase(Locale.ROOT));
        if (distance <= limit) {
          nearest = Optional.of(word);
          limit = distance - 1;
        }
      }
    }
    return nearest;
  }

  /** Returns the Damerau-Levenshtein distance of two words. */
  private static int distance(String from, String to) {
    int[][] cost = new int[from.length() + 1][to.length() + 1];
    for (int i = 0; i <= from.length(); i++) {
      for (int j = 0; j <= to.length(); j++) {
        if (i == 0 || j == 0) {
          cost[i][j] = i + j;
          continue;
        }
        boolean same = from.charAt(i - 1) == to.charAt(j - 1);
        int replaced = cost[i - 1][j - 1] + (same ? 0 : 1);
        cost[i][j] = Math.min(replaced, Math.min(cost[i - 1][j], cost[i][j - 1]) + 1);
        if (i > 1
            && j > 1
            && from.charAt(i - 1) == to.charAt(j - 2)
            && from.charAt(i - 2) == to.charAt(j - 1)) {
          cost[i][j] = Math.min(cost[i][j], cost[i - 2][j - 2] + 1);
        }
      }
    }
    return cost[from.length()][to.length()];
  }
}
