package io.mailraft.config.value;

import com.google.re2j.Pattern;

/** Names of stored secrets. */
public final class SecretNames {
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,100}");

  private SecretNames() {}

  /**
   * Returns the name.
   *
   * @throws IllegalArgumentException if no secret can have this name; the message does not contain
   *     the text, because it could be the secret itself
   */
  public static String check(String text) {
    if (!NAME.matcher(text).matches()) {
      throw new IllegalArgumentException(
          "expected the name of a stored secret, with 1 to 100 letters, digits, dots, hyphens and"
              + " underscores; store the secret with: mailraft secret set NAME");
    }
    return text;
  }
}
