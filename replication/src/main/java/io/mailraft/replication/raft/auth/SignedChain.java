package io.mailraft.replication.raft.auth;

import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Filter for the certificates that the other side of a Raft connection sends.
 *
 * <p>The JDK searches a path from the first certificate upwards, with keys that the sender chose.
 * The time grows exponentially with the chain, on an event loop that also serves the members. This
 * filter goes downwards from the authorities, so it computes only with trusted keys.
 */
final class SignedChain {
  private static final int CERTIFICATES_MAX = 10;
  private static final int BYTES_MAX = 32 << 10;

  private SignedChain() {}

  /**
   * Returns the certificates that the authorities have signed, directly or through others.
   *
   * @throws CertificateException if the first one is not among them, or the chain is too long
   */
  static X509Certificate[] of(X509Certificate[] sent, List<X509Certificate> authorities)
      throws CertificateException {
    if (sent.length > CERTIFICATES_MAX || bytes(sent) > BYTES_MAX) {
      throw new CertificateException(
          "the chain has more than "
              + CERTIFICATES_MAX
              + " certificates or "
              + BYTES_MAX
              + " bytes");
    }
    List<X509Certificate> signed = new ArrayList<>(authorities);
    for (int i = 0; i < signed.size(); i++) {
      for (X509Certificate certificate : sent) {
        if (!signed.contains(certificate) && isSigned(certificate, signed.get(i))) {
          signed.add(certificate);
        }
      }
    }
    if (sent.length == 0 || !signed.contains(sent[0])) {
      throw new CertificateException("no authority of the cluster has signed the certificate");
    }
    return Stream.of(sent).distinct().filter(signed::contains).toArray(X509Certificate[]::new);
  }

  private static int bytes(X509Certificate[] chain) throws CertificateException {
    int bytes = 0;
    for (X509Certificate certificate : chain) {
      bytes += certificate.getEncoded().length;
    }
    return bytes;
  }

  /** Returns whether the key of the issuer has signed a certificate. */
  static boolean isSigned(X509Certificate certificate, X509Certificate issuer) {
    try {
      certificate.verify(issuer.getPublicKey());
      return true;
    } catch (GeneralSecurityException e) {
      return false;
    }
  }
}
