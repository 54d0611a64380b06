package io.mailraft.admin.domain.check;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.common.primitives.Bytes;
import io.mailraft.delivery.dkim.DkimSigner;
import io.mailraft.delivery.dkim.SigningKey;
import io.mailraft.mail.dkim.BodyHash;
import io.mailraft.mail.header.HeaderFields;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.apache.james.jdkim.DKIMVerifier;
import org.apache.james.jdkim.exceptions.FailException;

/**
 * Sample message that {@link DkimSigner} signs and Apache James jDKIM verifies. The signed message
 * never leaves this class, so a check gives nobody a signature (I12).
 */
final class DkimSample {
  /**
   * Limit of a record that jDKIM reads, because its regular expressions need quadratic time (I13).
   * The record of the largest key, with 4,096 bits, has 754 characters.
   */
  static final int RECORD_CHARS_MAX = 2_000;

  private static final String BODY = "This  message is never sent. \r\n\r\n";

  /** The sample is signed at a fixed time, and must not expire. */
  private static final Duration VALIDITY = ChronoUnit.MILLENNIA.getDuration();

  private DkimSample() {}

  /**
   * Signs the sample and verifies it against a record, without a DNS lookup.
   *
   * @param key an RSA key, because jDKIM has no other algorithm
   * @param record published text with the public key of {@code key}
   * @return why the signature is invalid; empty if it is valid
   * @throws GeneralSecurityException if the key cannot sign
   * @throws IOException if jDKIM cannot read the sample
   */
  static Optional<String> verify(SigningKey key, String record)
      throws GeneralSecurityException, IOException {
    if (record.length() > RECORD_CHARS_MAX) {
      return Optional.of(
          "the record has %d characters (limit %d)".formatted(record.length(), RECORD_CHARS_MAX));
    }
    try {
      new DKIMVerifier((_, _, _) -> List.of(record)).verify(new ByteArrayInputStream(signed(key)));
      return Optional.empty();
    } catch (FailException e) {
      return Optional.of("jDKIM reports: " + Objects.toString(e.getMessage(), "invalid key"));
    }
  }

  private static byte[] signed(SigningKey key) throws GeneralSecurityException {
    // The folded line and the repeated spaces make both sides canonicalize the message.
    byte[] header =
        "From: postmaster@%s\r\nSubject:  Sample for\r\n\ta check of DKIM \r\n"
            .formatted(key.domain())
            .getBytes(US_ASCII);
    byte[] body = BODY.getBytes(US_ASCII);
    BodyHash hash = new BodyHash();
    hash.update(body, 0, body.length);
    // jDKIM rejects a time in the future. With a fixed one, a step of the clock cannot cause that.
    byte[] signature =
        DkimSigner.sign(
            HeaderFields.parse(header),
            Base64.getEncoder().encodeToString(hash.finish()),
            List.of(key),
            Instant.EPOCH,
            VALIDITY);
    return Bytes.concat(signature, header, "\r\n".getBytes(US_ASCII), body);
  }
}
