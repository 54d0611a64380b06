package io.mailraft.security.account;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Locale;
import java.util.Optional;

/** Credentials of a client. {@code toString} does not reveal them. */
public sealed interface Credentials {
  /** Longest name, in characters. */
  int NAME_CHARS_MAX = 255;

  /** Longest password or token, in characters. */
  int SECRET_CHARS_MAX = 4096;

  /** A name and its password. */
  record Password(String name, String password) implements Credentials {
    @Override
    public String toString() {
      return "a password";
    }
  }

  /** A token, which identifies its account without a name. */
  record Token(String text) implements Credentials {
    @Override
    public String toString() {
      return "a token";
    }
  }

  /** Returns whether the credentials are well-formed. Others are rejected without a check. */
  default boolean isSound() {
    return switch (this) {
      case Password given -> isName(given.name()) && isSecret(given.password());
      case Token given -> isSecret(given.text());
    };
  }

  /**
   * Returns the name and the password. A token is read as {@code NAME.PASSWORD}, with the last dot
   * between them; the result is empty if it has no dot.
   */
  default Optional<Password> asPassword() {
    return switch (this) {
      case Password given -> Optional.of(given);
      case Token(String text) -> {
        int dot = text.lastIndexOf('.');
        yield dot < 0
            ? Optional.empty()
            : Optional.of(new Password(text.substring(0, dot), text.substring(dot + 1)));
      }
    };
  }

  /** Returns whether the text is a valid account name. */
  public static boolean isName(String text) {
    return !text.isEmpty()
        && text.length() <= NAME_CHARS_MAX
        && text.indexOf(':') < 0
        && text.equals(text.strip())
        && text.chars().noneMatch(Character::isISOControl);
  }

  private static boolean isSecret(String text) {
    return !text.isEmpty()
        && text.length() <= SECRET_CHARS_MAX
        && text.chars().noneMatch(c -> c == 0 || c == '\r' || c == '\n');
  }

  /**
   * Parses an Authorization header with the scheme Basic (RFC 7617) or Bearer (RFC 6750); empty for
   * other schemes and malformed values.
   */
  static Optional<Credentials> ofHeader(String header) {
    int blank = header.indexOf(' ');
    if (blank < 0) {
      return Optional.empty();
    }
    String text = header.substring(blank + 1).strip();
    return switch (header.substring(0, blank).toLowerCase(Locale.ROOT)) {
      case "basic" -> basic(text);
      case "bearer" -> Optional.of(new Token(text));
      default -> Optional.empty();
    };
  }

  private static Optional<Credentials> basic(String text) {
    try {
      String pair = new String(Base64.getDecoder().decode(text), StandardCharsets.UTF_8);
      int colon = pair.indexOf(':');
      return colon < 0
          ? Optional.empty()
          : Optional.of(new Password(pair.substring(0, colon), pair.substring(colon + 1)));
    } catch (IllegalArgumentException e) {
      return Optional.empty(); // Invalid base64.
    }
  }

  /** Returns the value of an Authorization header with these credentials. */
  default String header() {
    return switch (this) {
      case Password given ->
          "Basic "
              + Base64.getEncoder()
                  .encodeToString(
                      (given.name() + ':' + given.password()).getBytes(StandardCharsets.UTF_8));
      case Token given -> "Bearer " + given.text();
    };
  }
}
