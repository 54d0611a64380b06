package io.mailraft.delivery.tls;

import com.google.common.hash.Hashing;
import io.mailraft.runtime.tls.ChainLimits;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.spec.X509EncodedKeySpec;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Certificate association of a TLSA record (RFC 6698 2.1).
 *
 * @param usage 2: trust anchor, 3: certificate of the host; others cannot be used for SMTP (RFC
 *     7672 3.1.3)
 * @param selector 0: whole certificate, 1: its public key
 * @param matching 0: the data itself, 1: SHA-256, 2: SHA-512
 * @param data hexadecimal data, in lower case
 */
public record TlsaData(int usage, int selector, int matching, String data) {
  static final int TRUST_ANCHOR = 2;
  static final int HOST_CERTIFICATE = 3;
  private static final int SHA_256 = 1;
  private static final int SHA_512 = 2;
  private static final int SHA_256_CHARS = 64;
  private static final int SHA_512_CHARS = 128;

  public TlsaData(int usage, int selector, int matching, byte[] data) {
    this(usage, selector, matching, HexFormat.of().formatHex(data));
  }

  /** Creates data that matches one certificate with this SHA-256 fingerprint. */
  public static TlsaData fingerprint(String sha256) {
    return new TlsaData(HOST_CERTIFICATE, 0, SHA_256, sha256);
  }

  /** Returns whether this client supports the record, and its data has the right length. */
  private boolean isUsable() {
    return (usage == TRUST_ANCHOR || usage == HOST_CERTIFICATE)
        && (selector == 0 || selector == 1)
        && switch (matching) {
          case 0 -> !data.isEmpty();
          case SHA_256 -> data.length() == SHA_256_CHARS;
          case SHA_512 -> data.length() == SHA_512_CHARS;
          default -> false;
        };
  }

  /**
   * Returns the usable records. If there are digests of several algorithms for the same usage and
   * selector, only those of the strongest one count (RFC 7671 9).
   */
  static List<TlsaData> usable(List<TlsaData> all) {
    List<TlsaData> usable = all.stream().filter(TlsaData::isUsable).distinct().toList();
    Map<List<Integer>, Integer> strongest = new HashMap<>();
    usable.forEach(one -> strongest.merge(one.kind(), one.matching, Math::max));
    return usable.stream()
        .filter(one -> one.matching == 0 || one.matching == strongest.getOrDefault(one.kind(), 0))
        .toList();
  }

  private List<Integer> kind() {
    return List.of(usage, selector);
  }

  boolean matches(X509Certificate certificate) throws CertificateException {
    byte[] selected =
        selector == 0
            ? certificate.getEncoded()
            : ChainLimits.publicKeyInfo(certificate.getEncoded());
    byte[] found =
        switch (matching) {
          case 0 -> selected;
          case SHA_256 -> Hashing.sha256().hashBytes(selected).asBytes();
          default -> Hashing.sha512().hashBytes(selected).asBytes();
        };
    return data.equals(HexFormat.of().formatHex(found));
  }

  /** Returns whether the record has the certificate or key of an issuer, and not a digest. */
  boolean isWholeTrustAnchor() {
    return usage == TRUST_ANCHOR && matching == 0;
  }

  /**
   * Returns the key in a record without a digest; empty if the data is invalid or of an unknown
   * kind.
   */
  Optional<PublicKey> publicKey() {
    byte[] bytes = HexFormat.of().parseHex(data);
    for (String algorithm : List.of("RSA", "EC", "EdDSA")) {
      try {
        return Optional.of(
            KeyFactory.getInstance(algorithm)
                .generatePublic(
                    new X509EncodedKeySpec(
                        selector == 0 ? ChainLimits.publicKeyInfo(bytes) : bytes)));
      } catch (GeneralSecurityException _) {
        // The key has another algorithm.
      }
    }
    return Optional.empty();
  }

  @Override
  public String toString() {
    return usage + " " + selector + " " + matching + " " + data;
  }
}
