package io.mailraft.security.account;

import static java.util.Objects.requireNonNull;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Optional;

/**
 * API key, like {@code mr_7kq2m4xw9d_...}. Only its hash is stored, except for {@link SesKeys}. A
 * fast hash is sufficient, because nobody can guess 168 random bits.
 *
 * @param id first part, which is not secret
 * @param text complete key, as clients send it
 */
public record ApiKey(String id, String text) {
  /** Start of all keys and their ids. */
  public static final String PREFIX = "mr_";

  /** Digits and letters that people do not confuse. */
  private static final String ALPHABET = "23456789abcdefghjkmnpqrstuvwxyz";

  private static final int ID_CHARS = 10;
  private static final int SECRET_CHARS = 34;
  private static final Pattern FORM =
      Pattern.compile(
          "(%s[%s]{%d})_[%2$s]{%d}".formatted(PREFIX, ALPHABET, ID_CHARS, SECRET_CHARS));

  private static final Pattern ID =
      Pattern.compile("%s[%s]{%d}".formatted(PREFIX, ALPHABET, ID_CHARS));

  /** Creates a random key. */
  static ApiKey create(SecureRandom random) {
    String id = PREFIX + randomId(random);
    return new ApiKey(id, id + '_' + text(random, SECRET_CHARS));
  }

  /** Returns a text with 49 random bits. */
  static String randomId(SecureRandom random) {
    return text(random, ID_CHARS);
  }

  private static String text(SecureRandom random, int length) {
    return random
        .ints(length, 0, ALPHABET.length())
        .collect(
            StringBuilder::new,
            (text, index) -> text.append(ALPHABET.charAt(index)),
            StringBuilder::append)
        .toString();
  }

  /** Returns the key if the text has the form of one. */
  public static Optional<ApiKey> parse(String text) {
    Matcher matcher = FORM.matcher(text);
    return matcher.matches()
        ? Optional.of(new ApiKey(requireNonNull(matcher.group(1)), text))
        : Optional.empty();
  }

  /** Returns whether a text has the form of the id of a key. */
  public static boolean isId(String text) {
    return ID.matches(text);
  }

  /** Returns a text in which each key is cut to its id. */
  public static String masked(String text) {
    return FORM.matcher(text).replaceAll("$1_...");
  }

  ByteString hash() {
    return sha256(text);
  }

  /** Returns the SHA-256 of a random text. */
  public static ByteString sha256(String text) {
    return ByteString.copyFrom(Hashing.sha256().hashString(text, StandardCharsets.UTF_8).asBytes());
  }

  /** The text contains the secret. */
  @Override
  public String toString() {
    return id;
  }
}
