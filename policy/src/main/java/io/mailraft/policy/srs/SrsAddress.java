package io.mailraft.policy.srs;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.mailraft.runtime.text.AsciiCase;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/**
 * Addresses of the Sender Rewriting Scheme, in the form of libsrs2, Mail::SRS and postsrsd:
 *
 * <ul>
 *   <li>{@code SRS0=HASH=DAY=DOMAIN=LOCAL@FORWARDER} for an ordinary sender,
 *   <li>{@code SRS1=HASH=FIRST==HASH=DAY=DOMAIN=LOCAL@FORWARDER} if another forwarder has already
 *       rewritten the sender. The bounce goes to the first forwarder, and not back through all.
 * </ul>
 */
final class SrsAddress {
  /** Days for which an address is valid, as in postsrsd. */
  static final int VALID_DAYS = 21;

  /**
   * The limit of 64 in RFC 5321 4.5.3.1.1 is too low for the senders of large providers, and hosts
   * rarely enforce it. With this one, our listeners still accept the bounces.
   */
  private static final int LOCAL_OCTETS_MAX = 256;

  /** About 52 bits, because upper and lower case are equal. */
  private static final int HASH_CHARS = 10;

  /** Default of other implementations. One of about two million guesses is right. */
  private static final int SHORT_HASH_CHARS = 4;

  private static final int TAG_CHARS = "SRS0".length();
  private static final int DAY_CHARS = 2;
  private static final String BASE32 = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";

  /** Days after which the same texts return: two characters of Base32. */
  private static final int DAYS = 1 << 10;

  private SrsAddress() {}

  /**
   * Parts of a local part that begins with SRS1.
   *
   * @param first domain of the first forwarder
   * @param rest local part of the first forwarder, without SRS0
   */
  private record Srs1(String hash, String first, String rest) {
    static Optional<Srs1> parse(String localPart) {
      return fields(localPart, "SRS1", 3)
          .filter(fields -> beginsWithSeparator(fields.get(2), 0))
          .map(fields -> new Srs1(fields.get(0), fields.get(1), fields.get(2)));
    }
  }

  private static boolean hasTag(String localPart, String tag) {
    return AsciiCase.startsWith(localPart, tag) && beginsWithSeparator(localPart, TAG_CHARS);
  }

  /** Returns whether a separator and more text are at a position. */
  private static boolean beginsWithSeparator(String text, int position) {
    return text.length() > position + 1 && "-+=".indexOf(text.charAt(position)) >= 0;
  }

  /** Returns the fields after a tag; empty if one is missing. The last one can contain "=". */
  private static Optional<List<String>> fields(String localPart, String tag, int count) {
    if (!hasTag(localPart, tag)) {
      return Optional.empty();
    }
    List<String> fields = new ArrayList<>();
    int start = TAG_CHARS + 1;
    while (fields.size() < count) {
      int end = fields.size() + 1 < count ? localPart.indexOf('=', start) : localPart.length();
      if (end <= start) {
        return Optional.empty();
      }
      fields.add(localPart.substring(start, end));
      start = end + 1;
    }
    return Optional.of(fields);
  }

  /** Returns whether a local part has the form of the scheme. Its hash may be wrong. */
  static boolean isSrs(String localPart) {
    return hasTag(localPart, "SRS0") || Srs1.parse(localPart).isPresent();
  }

  /**
   * Returns whether a local part of the scheme has a shorter hash than those of {@link #forward}.
   */
  static boolean hasShortHash(String localPart) {
    return localPart.indexOf('=', TAG_CHARS + 1) < TAG_CHARS + 1 + HASH_CHARS;
  }

  /**
   * Returns the local part that replaces a sender; empty if it would be longer than 256 octets, or
   * contain characters that need quotes.
   *
   * @param sender address with a domain
   */
  static Optional<String> forward(String sender, byte[] key, Instant now) {
    int at = sender.lastIndexOf('@');
    String local = sender.substring(0, at);
    String domain = sender.substring(at + 1);
    Optional<Srs1> srs1 = Srs1.parse(local);
    String result;
    if (srs1.isPresent()) {
      result = srs1(srs1.get().first(), srs1.get().rest(), key);
    } else if (hasTag(local, "SRS0")) {
      result = srs1(domain, local.substring(TAG_CHARS), key);
    } else {
      String day = day(days(now));
      result = "SRS0=" + hash(key, day, domain, local) + '=' + day + '=' + domain + '=' + local;
    }
    boolean plain = result.chars().noneMatch(c -> c == '"' || c == '[');
    return plain && result.getBytes(UTF_8).length <= LOCAL_OCTETS_MAX
        ? Optional.of(result)
        : Optional.empty();
  }

  private static String srs1(String first, String rest, byte[] key) {
    return "SRS1=" + hash(key, first, rest) + '=' + first + '=' + rest;
  }

  /** Result of {@link #reverse}. */
  sealed interface Reversed {
    /**
     * The address is valid.
     *
     * @param address address that gets the bounce
     */
    record Original(String address) implements Reversed {}

    /** The hash is wrong, or the address has another form. */
    record Forged() implements Reversed {}

    /** The address was valid, but is too old. */
    record Expired() implements Reversed {}
  }

  /**
   * Returns the address that gets a bounce.
   *
   * @param localPart local part of the recipient, in any case
   * @param keys keys that are valid
   * @param shortHashes whether hashes of other implementations, which are shorter, are valid
   */
  static Reversed reverse(String localPart, List<byte[]> keys, boolean shortHashes, Instant now) {
    if (!shortHashes && hasShortHash(localPart)) {
      return new Reversed.Forged();
    }
    Optional<Srs1> srs1 = Srs1.parse(localPart);
    if (srs1.isPresent()) {
      return isSigned(keys, srs1.get().hash(), srs1.get().first(), srs1.get().rest())
          ? new Reversed.Original("SRS0" + srs1.get().rest() + '@' + srs1.get().first())
          : new Reversed.Forged();
    }
    return fields(localPart, "SRS0", 4)
        .map(parts -> reverse(keys, parts.get(0), parts.get(1), parts.get(2), parts.get(3), now))
        .orElseGet(Reversed.Forged::new);
  }

  private static Reversed reverse(
      List<byte[]> keys, String hash, String day, String domain, String local, Instant now) {
    if (day.length() != DAY_CHARS || !isSigned(keys, hash, day, domain, local)) {
      return new Reversed.Forged();
    }
    // One day more, because the clocks of two nodes can be on both sides of midnight.
    int age = Math.floorMod(days(now) + 1 - days(day), DAYS);
    return age <= VALID_DAYS + 1
        ? new Reversed.Original(local + '@' + domain)
        : new Reversed.Expired();
  }

  private static int days(Instant now) {
    return (int) (now.getEpochSecond() / Duration.ofDays(1).toSeconds() % DAYS);
  }

  private static String day(int days) {
    return "" + BASE32.charAt(days >> 5) + BASE32.charAt(days & 31);
  }

  private static int days(String day) {
    String upper = AsciiCase.upper(day);
    // Signed texts have only these characters.
    return (BASE32.indexOf(upper.charAt(0)) << 5) + BASE32.indexOf(upper.charAt(1));
  }

  /**
   * Returns whether the hash belongs to one of the keys. Some hosts change upper and lower case.
   */
  private static boolean isSigned(List<byte[]> keys, String hash, String... texts) {
    if (hash.length() < SHORT_HASH_CHARS || hash.length() > HASH_CHARS) {
      return false;
    }
    boolean signed = false;
    for (byte[] key : keys) {
      signed |=
          MessageDigest.isEqual(
              AsciiCase.lower(hash).getBytes(UTF_8),
              AsciiCase.lower(hash(key, texts)).substring(0, hash.length()).getBytes(UTF_8));
    }
    return signed;
  }

  private static String hash(byte[] key, String... texts) {
    String text = AsciiCase.lower(String.join("", texts));
    byte[] mac = Hashing.hmacSha1(key).hashString(text, UTF_8).asBytes();
    return Base64.getEncoder().encodeToString(mac).substring(0, HASH_CHARS);
  }
}
