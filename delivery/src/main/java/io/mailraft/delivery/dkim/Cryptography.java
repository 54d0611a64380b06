package io.mailraft.delivery.dkim;

import io.mailraft.runtime.tls.NativeCryptography;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.Provider;
import java.security.Signature;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Optional;

/**
 * Signature engines. Amazon Corretto Crypto Provider signs three times as fast as the JDK, which
 * signs where it is not available.
 */
final class Cryptography {
  private static final Optional<Provider> CORRETTO = NativeCryptography.provider();

  private Cryptography() {}

  /** Returns an engine for one signature. */
  static Signature signature(KeyAlgorithm algorithm) throws GeneralSecurityException {
    return CORRETTO.isPresent()
        ? Signature.getInstance(algorithm.engine(), CORRETTO.get())
        : Signature.getInstance(algorithm.engine());
  }

  /**
   * Returns a private key in the form that the engine uses without a conversion. A conversion takes
   * as long as an RSA signature.
   *
   * @param pkcs8 private key in PKCS#8
   */
  static PrivateKey privateKey(KeyAlgorithm algorithm, byte[] pkcs8)
      throws GeneralSecurityException {
    // Corretto's provider has no key factory for Ed25519, but its engine accepts keys of the JDK.
    KeyFactory factory =
        CORRETTO.isPresent() && algorithm == KeyAlgorithm.RSA
            ? KeyFactory.getInstance(algorithm.keyFactory(), CORRETTO.get())
            : KeyFactory.getInstance(algorithm.keyFactory());
    return factory.generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
  }
}
