package io.mailraft.runtime.text;

import java.util.BitSet;

/**
 * Form of a text: a limited number of characters from a set. The check is much faster than an
 * expression of RE2, so it suits names and numbers that each message contains.
 */
public final class TextForm {
  private final BitSet allowed;
  private final int minChars;
  private final int maxChars;

  private TextForm(BitSet allowed, int minChars, int maxChars) {
    this.allowed = allowed;
    this.minChars = minChars;
    this.maxChars = maxChars;
  }

  /**
   * Creates a form.
   *
   * @param characters characters and ranges, like {@code a-z0-9_-}. A hyphen at the end stands for
   *     itself.
   */
  public static TextForm of(String characters, int minChars, int maxChars) {
    BitSet allowed = new BitSet();
    int position = 0;
    while (position < characters.length()) {
      boolean range = position + 2 < characters.length() && characters.charAt(position + 1) == '-';
      int last = range ? position + 2 : position;
      allowed.set(characters.charAt(position), characters.charAt(last) + 1);
      position = last + 1;
    }
    return new TextForm(allowed, minChars, maxChars);
  }

  /** Creates the form of a number without a sign. */
  public static TextForm digits(int maxChars) {
    return of("0-9", 1, maxChars);
  }

  /** Returns whether the whole text has this form. */
  public boolean matches(String text) {
    if (text.length() < minChars || text.length() > maxChars) {
      return false;
    }
    for (int i = 0; i < text.length(); i++) {
      if (!allowed.get(text.charAt(i))) {
        return false;
      }
    }
    return true;
  }
}
