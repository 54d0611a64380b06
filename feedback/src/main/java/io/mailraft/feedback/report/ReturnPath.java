package io.mailraft.feedback.report;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.Objects.requireNonNull;

import com.google.common.hash.Hashing;
import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.mailraft.queue.model.MessageId;
import io.mailraft.runtime.text.AsciiCase;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Optional;

/**
 * Local part of a return path that identifies a delivery: {@code bounce-ID-SEQ-DAY-MAC}. It has at
 * most 62 characters, and upper and lower case are equal, because some hosts change the case.
 *
 * @param lastDay last day on which the return path is valid, in days since 1970 (UTC)
 */
record ReturnPath(MessageId message, int seq, int lastDay) {
  private static final String PREFIX = "bounce-";
  private static final int MAC_BYTES = 10;
  private static final int HEX = 16;

  /** A signed local part in lower case. */
  static final Pattern PATTERN =
      Pattern.compile("bounce-([0-9a-f]{18})-([0-9a-f]{1,7})-([0-9a-f]{1,6})-([0-9a-f]{20})");

  /** Returns the signed local part. */
  String sign(byte[] key) {
    String text =
        PREFIX + message + '-' + Integer.toHexString(seq) + '-' + Integer.toHexString(lastDay);
    return text + '-' + HexFormat.of().formatHex(mac(text, key));
  }

  /** Returns the return path of a local part; empty if the local part is forged. */
  static Optional<ReturnPath> verify(String localPart, byte[] key) {
    Matcher parts = PATTERN.matcher(AsciiCase.lower(localPart));
    return parts.matches() ? verify(parts, key) : Optional.empty();
  }

  /** Returns the return path that a match of {@link #PATTERN} contains; empty if it is forged. */
  private static Optional<ReturnPath> verify(Matcher parts, byte[] key) {
    String signed = parts.group().substring(0, parts.start(4) - 1 - parts.start());
    return MessageDigest.isEqual(HexFormat.of().parseHex(parts.group(4)), mac(signed, key))
        ? Optional.of(
            new ReturnPath(
                MessageId.parse(requireNonNull(parts.group(1))),
                Integer.parseInt(parts.group(2), HEX),
                Integer.parseInt(parts.group(3), HEX)))
        : Optional.empty();
  }

  private static byte[] mac(String text, byte[] key) {
    return Arrays.copyOf(Hashing.hmacSha256(key).hashString(text, US_ASCII).asBytes(), MAC_BYTES);
  }
}
