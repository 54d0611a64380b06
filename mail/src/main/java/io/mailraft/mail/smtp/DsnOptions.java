package io.mailraft.mail.smtp;

import com.google.common.base.Splitter;
import com.google.re2j.Pattern;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Options of a client for delivery status notifications (RFC 3461 4), in the form of the SMTP
 * parameters. An option is empty if the client did not set it.
 *
 * @param returned RET: FULL or HDRS
 * @param envelopeId ENVID in xtext
 * @param conditions NOTIFY in upper case, like SUCCESS,FAILURE
 * @param originalRecipient ORCPT, like rfc822;ann@example.com
 */
public record DsnOptions(
    String returned, String envelopeId, String conditions, String originalRecipient) {
  /** The client set no option. */
  public static final DsnOptions NONE = new DsnOptions("", "", "", "");

  /** Value of {@link #conditions} for no notifications at all. */
  private static final String NEVER = "NEVER";

  private static final int ENVELOPE_ID_CHARS_MAX = 100;
  private static final int ORIGINAL_CHARS_MAX = 500;
  private static final List<String> CONDITIONS = List.of("SUCCESS", "FAILURE", "DELAY");
  private static final Pattern XTEXT = Pattern.compile("([!-*,-<>-~]|\\+[0-9A-F]{2})+");

  /** Address type, for example rfc822 or utf-8, and the address (RFC 3461 4.2, RFC 6533 3). */
  private static final Pattern ORIGINAL =
      Pattern.compile("[A-Za-z0-9!#$%&'*/?^_`{|}~.-]+;(" + XTEXT.pattern() + ")");

  /** Returns the value of RET in upper case; empty if it is invalid. */
  public static Optional<String> returned(String value) {
    String upper = value.toUpperCase(Locale.ROOT);
    return upper.equals("FULL") || upper.equals("HDRS") ? Optional.of(upper) : Optional.empty();
  }

  /** Returns whether a text is xtext of at least one character. */
  public static boolean isXtext(String text) {
    return XTEXT.matcher(text).matches();
  }

  /** Returns the value of ENVID; empty if it is invalid. */
  public static Optional<String> envelopeId(String xtext) {
    return xtext.length() <= ENVELOPE_ID_CHARS_MAX && isXtext(xtext)
        ? Optional.of(xtext)
        : Optional.empty();
  }

  /** Returns the value of NOTIFY with its conditions in a fixed order; empty if it is invalid. */
  public static Optional<String> conditions(String value) {
    List<String> given = Splitter.on(',').splitToList(value.toUpperCase(Locale.ROOT));
    if (given.equals(List.of(NEVER))) {
      return Optional.of(NEVER);
    }
    return CONDITIONS.containsAll(given)
        ? Optional.of(String.join(",", CONDITIONS.stream().filter(given::contains).toList()))
        : Optional.empty();
  }

  /**
   * Returns the value of ORCPT; empty if it is invalid. Characters beyond ASCII, which SMTPUTF8
   * allows, are encoded, because the next host may not accept them (RFC 6533 3).
   */
  public static Optional<String> originalRecipient(String value) {
    StringBuilder ascii = new StringBuilder(value.length());
    value
        .codePoints()
        .forEach(c -> {
          if (c < 0x80) {
            ascii.appendCodePoint(c);
          } else {
            ascii
                .append("\\x{")
                .append(Integer.toHexString(c).toUpperCase(Locale.ROOT))
                .append('}');
          }
        });
    return ascii.length() <= ORIGINAL_CHARS_MAX && ORIGINAL.matcher(ascii).matches()
        ? Optional.of(ascii.toString())
        : Optional.empty();
  }
}
