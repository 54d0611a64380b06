package io.mailraft.security.domain;

import static java.util.Objects.requireNonNull;

import com.google.common.base.CharMatcher;
import com.google.common.primitives.Bytes;
import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.mailraft.delivery.dkim.KeyAlgorithm;
import io.mailraft.delivery.dkim.PublicKeyRecord;
import io.mailraft.runtime.tls.Pem;
import java.io.ByteArrayOutputStream;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.RSAPublicKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import org.bouncycastle.crypto.params.Ed25519PrivateKeyParameters;

/**
 * Private key of a domain with the record of its public key.
 *
 * @param privateKey PKCS#8
 * @param record text of the DNS record
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
record DkimKeyPair(KeyAlgorithm algorithm, byte[] privateKey, String record) {
  private static final int GENERATED_BITS = 2048;

  /** RFC 8301 3.2: signers must not use shorter keys; verifiers support at most 4096 bits. */
  private static final int BITS_MIN = 1024;

  private static final int BITS_MAX = 4096;
  private static final int ED25519_BYTES = 32;

  private static final Pattern PEM =
      Pattern.compile("-----BEGIN ([A-Z0-9 ]*PRIVATE KEY)-----([^-]*)-----END ([A-Z0-9 ]+)-----");

  /** Begin of a PKCS#8 structure for RSA: version 0, algorithm rsaEncryption with NULL. */
  private static final byte[] RSA_PKCS8 =
      HexFormat.of().parseHex("020100300d06092a864886f70d0101010500");

  /** A PKCS#8 structure for Ed25519 up to the seed (RFC 8410 7). */
  private static final byte[] ED25519_PKCS8 =
      HexFormat.of().parseHex("302e020100300506032b657004220420");

  /** Begin of the SubjectPublicKeyInfo of an Ed25519 key (RFC 8410 4). */
  private static final byte[] ED25519_PUBLIC = HexFormat.of().parseHex("302a300506032b6570032100");

  /** Generates a key. */
  static DkimKeyPair generate(KeyAlgorithm algorithm) {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm.keyFactory());
      if (algorithm == KeyAlgorithm.RSA) {
        generator.initialize(GENERATED_BITS);
      }
      var pair = generator.generateKeyPair();
      return new DkimKeyPair(
          algorithm,
          pair.getPrivate().getEncoded(),
          PublicKeyRecord.text(algorithm, pair.getPublic()));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has " + algorithm, e);
    }
  }

  /**
   * Reads a key in PEM format: PKCS#8, or PKCS#1 as written by older versions of OpenSSL. An
   * Ed25519 key can also be plain base64.
   *
   * @throws IllegalArgumentException if the text is not a usable key; the message contains nothing
   *     of the text
   */
  static DkimKeyPair parse(String pem) {
    Matcher matcher = PEM.matcher(pem);
    if (!matcher.find() || !requireNonNull(matcher.group(1)).equals(matcher.group(3))) {
      return ofPlainBase64(Pem.strict(pem).strip());
    }
    byte[] encoded;
    try {
      encoded = Base64.getMimeDecoder().decode(matcher.group(2));
    } catch (IllegalArgumentException e) {
      throw invalid();
    }
    return switch (matcher.group(1)) {
      case "PRIVATE KEY" -> ofPkcs8(encoded);
      case "RSA PRIVATE KEY" -> {
        if (requireNonNull(matcher.group(2)).contains("ENCRYPTED")) {
          throw new IllegalArgumentException("the private key is encrypted; decrypt it first");
        }
        yield ofPkcs8(der(0x30, RSA_PKCS8, der(0x04, encoded)));
      }
      case "ENCRYPTED PRIVATE KEY" ->
          throw new IllegalArgumentException("the private key is encrypted; decrypt it first");
      default ->
          throw new IllegalArgumentException(
              "a key of type " + matcher.group(1) + "; DKIM needs RSA or Ed25519");
    };
  }

  /**
   * Reads an Ed25519 key as rspamd, dkimpy and RFC 8463 write it: the seed in base64, which the
   * public key can follow.
   */
  private static DkimKeyPair ofPlainBase64(String text) {
    byte[] bytes;
    try {
      bytes = Base64.getDecoder().decode(CharMatcher.whitespace().removeFrom(text));
    } catch (IllegalArgumentException _) {
      bytes = new byte[0];
    }
    if (bytes.length != ED25519_BYTES && bytes.length != 2 * ED25519_BYTES) {
      throw new IllegalArgumentException(
          "no private key in PEM format found, and no Ed25519 key in base64");
    }
    DkimKeyPair pair = ofPkcs8(Bytes.concat(ED25519_PKCS8, Arrays.copyOf(bytes, ED25519_BYTES)));
    if (!pair.record()
        .endsWith(
            Base64.getEncoder()
                .encodeToString(Arrays.copyOfRange(bytes, ED25519_BYTES, bytes.length)))) {
      throw invalid();
    }
    return pair;
  }

  private static IllegalArgumentException invalid() {
    // Without a cause, because exceptions of parsers can contain parts of the key.
    return new IllegalArgumentException("the private key is damaged");
  }

  private static DkimKeyPair ofPkcs8(byte[] encoded) {
    for (KeyAlgorithm algorithm : KeyAlgorithm.values()) {
      PrivateKey key;
      try {
        key =
            KeyFactory.getInstance(algorithm.keyFactory())
                .generatePrivate(new PKCS8EncodedKeySpec(encoded));
      } catch (GeneralSecurityException e) {
        continue; // A key of another algorithm.
      }
      try {
        return new DkimKeyPair(
            algorithm, encoded, PublicKeyRecord.text(algorithm, publicKey(algorithm, key)));
      } catch (GeneralSecurityException e) {
        throw invalid();
      }
    }
    throw new IllegalArgumentException("the key is damaged, or neither RSA nor Ed25519");
  }

  private static PublicKey publicKey(KeyAlgorithm algorithm, PrivateKey key)
      throws GeneralSecurityException {
    KeyFactory factory = KeyFactory.getInstance(algorithm.keyFactory());
    if (key instanceof RSAPrivateCrtKey rsa) {
      int bits = rsa.getModulus().bitLength();
      if (bits < BITS_MIN || bits > BITS_MAX) {
        throw new IllegalArgumentException(
            "an RSA key of "
                + bits
                + " bits; receivers accept "
                + BITS_MIN
                + " to "
                + BITS_MAX
                + ", and 2048 is usual");
      }
      return factory.generatePublic(
          new RSAPublicKeySpec(rsa.getModulus(), rsa.getPublicExponent()));
    }
    // The seed is at the end of the structure (RFC 8410 7). The JDK cannot derive the public key.
    byte[] encoded = key.getEncoded();
    byte[] seed = Arrays.copyOfRange(encoded, encoded.length - ED25519_BYTES, encoded.length);
    byte[] raw = new Ed25519PrivateKeyParameters(seed, 0).generatePublicKey().getEncoded();
    ByteArrayOutputStream info = new ByteArrayOutputStream();
    info.writeBytes(ED25519_PUBLIC);
    info.writeBytes(raw);
    return factory.generatePublic(new X509EncodedKeySpec(info.toByteArray()));
  }

  private static byte[] der(int tag, byte[]... parts) {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    for (byte[] part : parts) {
      content.writeBytes(part);
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(tag);
    out.write(0x82); // Keys have at least 256 bytes; the two length bytes are valid for all.
    out.write(content.size() >> 8);
    out.write(content.size());
    out.writeBytes(content.toByteArray());
    return out.toByteArray();
  }

  /** Returns the record only, because a text can end up in a log. */
  @Override
  public String toString() {
    return record;
  }
}
