package io.mailraft.feedback.unsubscribe;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import com.google.common.hash.Hashing;
import com.google.common.primitives.Bytes;
import io.mailraft.queue.model.MessageId;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import javax.crypto.Cipher;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Content of the URL with which a recipient unsubscribes. It has all that an unsubscription needs,
 * so the cluster stores nothing for a URL.
 *
 * <p>The text is an HMAC of the fields, followed by the fields in AES-CTR with this HMAC as the
 * initial counter (the SIV construction). Random nonces would limit the number of tokens for a key.
 *
 * @param lastDay last day of the validity, in days since 1970
 * @param owned whether the account owns the message; false for a user whom a trusted client named
 * @param account id of the account in the suppression list; empty if none
 * @param senderDomain domain of the From field, which the page shows; empty if there is none
 */
record UnsubscribeToken(
    long lastDay,
    MessageId message,
    int seq,
    boolean owned,
    String account,
    String list,
    String recipient,
    String senderDomain) {
  private static final int TAG_BYTES = 16;
  private static final int FIELDS = 8;
  private static final String SEPARATOR = "\n";

  /** Returns the token in characters that need no escapes in a URL. */
  String seal(byte[] key) {
    byte[] fields =
        String.join(
                SEPARATOR,
                Long.toString(lastDay),
                message.toString(),
                Integer.toString(seq),
                owned ? "1" : "",
                list,
                recipient,
                senderDomain,
                account)
            .getBytes(UTF_8);
    byte[] tag = tag(key, fields);
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString(Bytes.concat(tag, crypt(key, tag, fields)));
  }

  /** Returns the token in a text; empty if it was not sealed with this key. */
  static Optional<UnsubscribeToken> open(String text, byte[] key) {
    byte[] sealed;
    try {
      sealed = Base64.getUrlDecoder().decode(text);
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
    if (sealed.length <= TAG_BYTES) {
      return Optional.empty();
    }
    byte[] tag = Arrays.copyOf(sealed, TAG_BYTES);
    byte[] plain = crypt(key, tag, Arrays.copyOfRange(sealed, TAG_BYTES, sealed.length));
    if (!MessageDigest.isEqual(tag, tag(key, plain))) {
      return Optional.empty();
    }
    List<String> fields =
        Splitter.on(SEPARATOR).limit(FIELDS).splitToList(new String(plain, UTF_8));
    return Optional.of(
        new UnsubscribeToken(
            Long.parseLong(fields.get(0)),
            MessageId.parse(fields.get(1)),
            Integer.parseInt(fields.get(2)),
            !fields.get(3).isEmpty(),
            fields.get(7),
            fields.get(4),
            fields.get(5),
            fields.get(6)));
  }

  private static byte[] tag(byte[] key, byte[] fields) {
    return Arrays.copyOf(
        Hashing.hmacSha256(derived(key, "authentication")).hashBytes(fields).asBytes(), TAG_BYTES);
  }

  /** Encrypts or decrypts, which is the same in counter mode. */
  private static byte[] crypt(byte[] key, byte[] tag, byte[] input) {
    try {
      Cipher cipher = Cipher.getInstance("AES/CTR/NoPadding");
      cipher.init(
          Cipher.ENCRYPT_MODE,
          new SecretKeySpec(derived(key, "encryption"), "AES"),
          new IvParameterSpec(tag));
      return cipher.doFinal(input);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JDK has no AES in counter mode", e);
    }
  }

  private static byte[] derived(byte[] key, String purpose) {
    return Hashing.hmacSha256(purpose.getBytes(UTF_8)).hashBytes(key).asBytes();
  }
}
