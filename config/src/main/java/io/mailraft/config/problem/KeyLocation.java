package io.mailraft.config.problem;

/**
 * Location of a section or key in a file.
 *
 * @param path the keys that lead to it, for messages; empty for the root
 * @param pattern the path with {@code *} for names that the author of the file chooses
 * @param area the first key of the path; for a zone also its name: {@code zones.bulk}
 */
public record KeyLocation(String path, String pattern, String area) {
  public static final KeyLocation ROOT = new KeyLocation("", "", "");

  /**
   * Returns the location of a key in this section.
   *
   * @param name whether the author of the file chose the key as a name
   */
  public KeyLocation below(String key, boolean name) {
    String last = name ? "*" : key;
    if (pattern.isEmpty()) {
      return new KeyLocation(ConfigProblems.shortened(key), last, key);
    }
    return new KeyLocation(
        path + "." + ConfigProblems.shortened(key),
        pattern + "." + last,
        pattern.equals("zones") ? "zones." + key : area);
  }

  /** Returns the location of an entry of the list at this location. */
  public KeyLocation entry(int index) {
    return new KeyLocation(path + "[" + index + "]", pattern + "[]", area);
  }
}
