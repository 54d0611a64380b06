package io.mailraft.delivery.dkim;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import java.security.PublicKey;
import java.util.Arrays;
import java.util.Base64;
import java.util.Optional;

/** Text of the DNS record with a public key (RFC 6376 3.6.1). */
public final class PublicKeyRecord {
  private static final int ED25519_BYTES = 32;

  private PublicKeyRecord() {}

  /** Returns the name of the record of a key. */
  public static String name(String domain, String selector) {
    return selector + "._domainkey." + domain;
  }

  /** Returns the text to publish. */
  public static String text(KeyAlgorithm algorithm, PublicKey key) {
    byte[] encoded = key.getEncoded();
    // RFC 8463 4.2: the raw key, which is at the end of its SubjectPublicKeyInfo.
    byte[] published =
        algorithm == KeyAlgorithm.ED25519
            ? Arrays.copyOfRange(encoded, encoded.length - ED25519_BYTES, encoded.length)
            : encoded;
    return "v=DKIM1; k="
        + algorithm.keyType()
        + "; p="
        + Base64.getEncoder().encodeToString(published);
  }

  /**
   * Returns the public key in a record, in base64 without whitespace; empty if it is not a key
   * record. A revoked key has an empty text.
   */
  public static Optional<String> publicKey(String record) {
    for (String tag : Splitter.on(';').split(record)) {
      int equals = tag.indexOf('=');
      if (equals > 0 && tag.substring(0, equals).strip().equals("p")) {
        return Optional.of(CharMatcher.whitespace().removeFrom(tag.substring(equals + 1)));
      }
    }
    return Optional.empty();
  }
}
