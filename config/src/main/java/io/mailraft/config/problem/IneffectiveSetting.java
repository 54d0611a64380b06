package io.mailraft.config.problem;

import java.util.Collection;

/**
 * A valid setting that does nothing. A node starts with it, but {@code config check} and a reload
 * fail, and {@code status} shows it. The texts contain no secrets.
 *
 * @param subject the keys, the variable or the file
 * @param reason why the setting has no effect
 * @param remedy what to do instead; a command is at its end
 */
public record IneffectiveSetting(String subject, String reason, String remedy) {
  /** One new listener has dozens of keys. */
  private static final int KEYS_MAX = 5;

  /** Returns a subject with the first of many keys. */
  public static String subject(Collection<String> keys) {
    String first = String.join(", ", keys.stream().limit(KEYS_MAX).toList());
    return keys.size() > KEYS_MAX ? first + " and " + (keys.size() - KEYS_MAX) + " more" : first;
  }

  /** Returns one line with all parts. */
  public String text() {
    return subject + ": no effect, because " + reason + "; " + remedy;
  }
}
