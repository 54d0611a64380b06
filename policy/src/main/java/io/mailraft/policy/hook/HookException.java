package io.mailraft.policy.hook;

import static java.util.Objects.requireNonNull;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import java.io.Serial;
import java.util.Optional;

/**
 * Thrown if a hook refuses a message or is unavailable. The client gets the text of the exception.
 */
public final class HookException extends Exception {
  @Serial private static final long serialVersionUID = 1L;

  private static final int TEXT_CHARS_MAX = 400;
  private static final Pattern CODED_TEXT =
      Pattern.compile("((?<code>[45][0-9]{2})[ -])?(?<enhanced>[45](\\.[0-9]{1,3}){2})( +|$)");

  private final int code;
  private final String enhanced;

  private HookException(int code, String enhanced, String text) {
    super(text);
    this.code = code;
    this.enhanced = enhanced;
  }

  /**
   * Creates the exception for a refused message. The text of the application can start with an
   * enhanced status code, with or without a reply code before it: {@code 4.7.1 Too many messages}.
   *
   * @param code SMTP reply code from the application, or 0 for none. If the code is neither 4yz nor
   *     5yz, the refusal is temporary.
   */
  static HookException refused(int code, String text) {
    String plain = plain(text);
    Matcher parts = CODED_TEXT.matcher(plain);
    Optional<String> enhanced =
        parts.lookingAt() ? Optional.of(requireNonNull(parts.group("enhanced"))) : Optional.empty();
    int reply = code;
    if (code == 0 && enhanced.isPresent()) {
      reply =
          parts.group("code") == null
              ? enhanced.get().charAt(0) == '4' ? 450 : 550
              : Integer.parseInt(parts.group("code"));
    } else if (code == 0) {
      reply = 550;
    } else if (code < 400 || code > 599) {
      reply = 451;
    }
    String classDigit = String.valueOf(reply / 100);
    String words = enhanced.isPresent() ? plain.substring(parts.end()) : plain;
    return new HookException(
        reply,
        enhanced.filter(given -> given.startsWith(classDigit)).orElse(classDigit + ".7.1"),
        words.isBlank() ? "Message refused" : words);
  }

  /** Creates the exception for a refusal with a complete reply. */
  public static HookException refused(int code, String enhanced, String text) {
    return new HookException(code, enhanced, text.isBlank() ? "Message refused" : plain(text));
  }

  /** Returns one line of printable ASCII. */
  private static String plain(String text) {
    return text.codePoints()
        .limit(TEXT_CHARS_MAX)
        .map(c -> c >= ' ' && c <= '~' ? c : '?')
        .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
        .toString();
  }

  /** Creates the exception for an unavailable application or an invalid answer. */
  static HookException unavailable() {
    return new HookException(
        451, "4.3.0", "Message policy is temporarily unavailable, try again later");
  }

  /** Returns the SMTP reply code. */
  public int code() {
    return code;
  }

  /** Returns the enhanced status code. */
  public String enhanced() {
    return enhanced;
  }

  /** Returns whether a later attempt can succeed. */
  public boolean isTemporary() {
    return code < 500;
  }

  /** Returns the error message for the client. */
  public String text() {
    return String.valueOf(getMessage());
  }
}
