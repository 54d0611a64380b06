package io.mailraft.config.value;

import java.text.Normalizer;
import java.text.Normalizer.Form;
import java.util.Locale;
import java.util.Optional;

/**
 * Conversion of a domain label in another script to its ASCII form: UTS #46 without the
 * transitional mapping, then the A-label of RFC 5891.
 *
 * <p>{@code java.net.IDN} supports only IDNA2003, which maps sharp s to ss and final sigma to
 * sigma. The results are different domains with different owners, so mail would go to the wrong
 * recipients. ICU4J is correct but adds 14 MB. The steps are few:
 *
 * <ol>
 *   <li>Compatibility composition (NFKC), lower case character by character, NFKC again.
 *   <li>Allow only letters, marks, decimal digits and hyphens. The check is nearly the rule of RFC
 *       5892, but characters that are valid only in some contexts (joiners, middle dots) are
 *       refused.
 *   <li>Punycode (RFC 3492).
 * </ol>
 *
 * <p>An invalid label that passes these checks names a domain that no registry assigns, so its DNS
 * lookup fails.
 */
final class Idna {
  private static final String PREFIX = "xn--";
  private static final int LABEL_CODE_POINTS_MAX = 63;
  private static final int DOTLESS_I = 0x131;

  // Parameters of RFC 3492, section 5.
  private static final String DIGITS = "abcdefghijklmnopqrstuvwxyz0123456789";
  private static final int BASE = 36;
  private static final int T_MIN = 1;
  private static final int T_MAX = 26;
  private static final int SKEW = 38;
  private static final int DAMP = 700;
  private static final int INITIAL_BIAS = 72;
  private static final int INITIAL_N = 0x80;

  private Idna() {}

  /** Returns the A-label of a label that is not all ASCII; empty if the label is invalid. */
  static Optional<String> toALabel(String label) {
    int[] mapped = map(label).codePoints().toArray();
    if (mapped.length == 0
        || mapped.length > LABEL_CODE_POINTS_MAX
        || isMark(Character.getType(mapped[0]))
        || hasHyphensOfALabel(mapped)) {
      return Optional.empty();
    }
    boolean ascii = true;
    for (int codePoint : mapped) {
      if (!isAllowed(codePoint)) {
        return Optional.empty();
      }
      ascii &= codePoint < INITIAL_N;
    }
    // Some characters, such as full-width letters, map to plain ASCII.
    return Optional.of(ascii ? new String(mapped, 0, mapped.length) : PREFIX + punycode(mapped));
  }

  /** Returns the text after the mapping of UTS #46. */
  static String map(String label) {
    StringBuilder lower = new StringBuilder();
    Normalizer.normalize(label, Form.NFKC)
        .codePoints()
        .forEach(codePoint -> {
          if (codePoint == 0x130) {
            lower.append("i\u0307"); // Capital I with dot is the only letter that maps to two.
          } else if (!isIgnored(codePoint)) {
            lower.appendCodePoint(Character.toLowerCase(codePoint));
          }
        });
    return Normalizer.normalize(lower, Form.NFKC);
  }

  /** Returns whether UTS #46 removes a soft hyphen, or a letter or mark that is invisible. */
  private static boolean isIgnored(int codePoint) {
    return switch (codePoint) {
      case 0xAD, 0x34F, 0x115F, 0x1160, 0x17B4, 0x17B5, 0x180B, 0x180C, 0x180D, 0x180F -> true;
      default ->
          (codePoint >= 0xFE00 && codePoint <= 0xFE0F)
              || (codePoint >= 0xE0100 && codePoint <= 0xE01EF);
    };
  }

  /** See {@link DomainName#folded}. */
  static String fold(String text) {
    StringBuilder folded = new StringBuilder(text.length());
    for (int codePoint : text.codePoints().toArray()) {
      boolean isLetter = Character.isLetter(codePoint) || isMark(Character.getType(codePoint));
      if (codePoint < INITIAL_N || codePoint == DOTLESS_I || !isLetter) {
        folded.appendCodePoint(codePoint);
      } else {
        folded.append(map(map(Character.toString(codePoint)).toUpperCase(Locale.ROOT)));
      }
    }
    return folded.toString();
  }

  /** Returns whether the third and fourth characters are hyphens, as in an A-label. */
  private static boolean hasHyphensOfALabel(int[] label) {
    return label.length >= 4 && label[2] == '-' && label[3] == '-';
  }

  private static boolean isAllowed(int codePoint) {
    int type = Character.getType(codePoint);
    return codePoint == '-'
        || codePoint == '_'
        || type == Character.LOWERCASE_LETTER
        || type == Character.OTHER_LETTER
        || type == Character.MODIFIER_LETTER
        || type == Character.DECIMAL_DIGIT_NUMBER
        || isMark(type);
  }

  private static boolean isMark(int type) {
    return type == Character.NON_SPACING_MARK || type == Character.COMBINING_SPACING_MARK;
  }

  /** Implements RFC 3492, section 6.3. 63 code points below 0x110000 cannot overflow an int. */
  private static String punycode(int[] input) {
    StringBuilder output = new StringBuilder();
    for (int codePoint : input) {
      if (codePoint < INITIAL_N) {
        output.appendCodePoint(codePoint);
      }
    }
    int basic = output.length();
    if (basic > 0) {
      output.append('-');
    }
    int n = INITIAL_N;
    int delta = 0;
    int bias = INITIAL_BIAS;
    int handled = basic;
    while (handled < input.length) {
      int next = Integer.MAX_VALUE;
      for (int codePoint : input) {
        if (codePoint >= n && codePoint < next) {
          next = codePoint;
        }
      }
      delta += (next - n) * (handled + 1);
      n = next;
      for (int codePoint : input) {
        if (codePoint < n) {
          delta++;
        } else if (codePoint == n) {
          appendInteger(output, delta, bias);
          bias = adapt(delta, handled + 1, handled == basic);
          delta = 0;
          handled++;
        }
      }
      delta++;
      n++;
    }
    return output.toString();
  }

  /**
   * Returns the U-label of a label in lower case (RFC 3492, section 6.2); any other label than a
   * valid A-label is returned unchanged.
   */
  static String toULabel(String label) {
    if (!label.startsWith(PREFIX)) {
      return label;
    }
    int delimiter = label.lastIndexOf('-');
    StringBuilder output =
        new StringBuilder(label.substring(PREFIX.length(), Math.max(PREFIX.length(), delimiter)));
    long n = INITIAL_N;
    long index = 0;
    int bias = INITIAL_BIAS;
    for (int position = delimiter + 1; position < label.length(); index++) {
      long before = index;
      long weight = 1;
      for (int k = BASE; ; k += BASE) {
        int digit = position < label.length() ? DIGITS.indexOf(label.charAt(position++)) : -1;
        index += digit * weight;
        if (digit < 0 || index > Integer.MAX_VALUE) {
          return label;
        }
        int threshold = Math.clamp(k - bias, T_MIN, T_MAX);
        if (digit < threshold) {
          break;
        }
        weight *= BASE - threshold;
      }
      int points = output.codePointCount(0, output.length()) + 1;
      bias = adapt((int) (index - before), points, before == 0);
      n += index / points;
      index %= points;
      if (n > Character.MAX_CODE_POINT || Character.getType((int) n) == Character.SURROGATE) {
        return label;
      }
      output.insert(output.offsetByCodePoints(0, (int) index), Character.toString((int) n));
    }
    String decoded = output.toString();
    return toALabel(decoded).equals(Optional.of(label)) ? decoded : label;
  }

  private static void appendInteger(StringBuilder output, int value, int bias) {
    int rest = value;
    for (int k = BASE; ; k += BASE) {
      int threshold = Math.clamp(k - bias, T_MIN, T_MAX);
      if (rest < threshold) {
        output.append(digit(rest));
        return;
      }
      output.append(digit(threshold + (rest - threshold) % (BASE - threshold)));
      rest = (rest - threshold) / (BASE - threshold);
    }
  }

  private static int adapt(int delta, int points, boolean first) {
    int rest = first ? delta / DAMP : delta / 2;
    rest += rest / points;
    int k = 0;
    while (rest > (BASE - T_MIN) * T_MAX / 2) {
      rest /= BASE - T_MIN;
      k += BASE;
    }
    return k + (BASE - T_MIN + 1) * rest / (rest + SKEW);
  }

  private static char digit(int value) {
    return DIGITS.charAt(value);
  }
}
