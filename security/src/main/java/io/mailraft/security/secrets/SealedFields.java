package io.mailraft.security.secrets;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import com.google.common.hash.Hashing;
import com.google.common.primitives.Bytes;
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
 * Tokens whose fields a stranger can neither read nor change.
 *
 * <p>The text is an HMAC of the fields, followed by the fields in AES-CTR with this HMAC as the
 * initial counter (the SIV construction). Random nonces would limit the number of tokens for a key.
 */
public final class SealedFields {
  private static final int TAG_BYTES = 16;
  private static final String SEPARATOR = "\n";

  private SealedFields() {}

  /**
   * Returns a token in base64url (RFC 4648 5). Equal fields have equal tokens.
   *
   * @param fields texts of which only the last may contain a line feed
   */
  public static String seal(List<String> fields, byte[] key) {
    byte[] plain = String.join(SEPARATOR, fields).getBytes(UTF_8);
    byte[] tag = tag(key, plain);
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString(Bytes.concat(tag, crypt(key, tag, plain)));
  }

  /**
   * Returns the fields of a token; empty if it was not sealed with this key.
   *
   * @param count number of fields that the tokens of this key have
   */
  public static Optional<List<String>> open(String text, int count, byte[] key) {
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
    return MessageDigest.isEqual(tag, tag(key, plain))
        ? Optional.of(Splitter.on(SEPARATOR).limit(count).splitToList(new String(plain, UTF_8)))
        : Optional.empty();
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
