package io.mailraft.runtime.text;

/**
 * Case folding of ASCII letters only, for addresses, domains and host names.
 *
 * <p>The methods of {@link String} also fold the Kelvin sign to k, the long s to S, and the dotless
 * i to I. A stranger's address with such a letter would be equal to the address of somebody else.
 */
public final class AsciiCase {
  private AsciiCase() {}

  /** Returns the text with A to Z in lower case. Its length stays the same. */
  public static String lower(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (lower(text.charAt(i)) != text.charAt(i)) {
        char[] chars = text.toCharArray();
        for (int j = i; j < chars.length; j++) {
          chars[j] = lower(chars[j]);
        }
        return new String(chars);
      }
    }
    return text;
  }

  private static char lower(char c) {
    return c >= 'A' && c <= 'Z' ? (char) (c + ('a' - 'A')) : c;
  }

  /** Returns the text with a to z in upper case. Its length stays the same. */
  public static String upper(String text) {
    char[] chars = text.toCharArray();
    for (int i = 0; i < chars.length; i++) {
      if (chars[i] >= 'a' && chars[i] <= 'z') {
        chars[i] = (char) (chars[i] - ('a' - 'A'));
      }
    }
    return new String(chars);
  }

  /** Returns whether two texts differ at most in the case of ASCII letters. */
  public static boolean equal(String one, String other) {
    return one.length() == other.length() && startsWith(one, other);
  }

  /** Returns whether a text begins with a prefix, in any case of ASCII letters. */
  public static boolean startsWith(String text, String prefix) {
    if (text.length() < prefix.length()) {
      return false;
    }
    for (int i = 0; i < prefix.length(); i++) {
      if (lower(text.charAt(i)) != lower(prefix.charAt(i))) {
        return false;
      }
    }
    return true;
  }
}
