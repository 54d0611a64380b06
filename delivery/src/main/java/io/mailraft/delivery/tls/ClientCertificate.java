package io.mailraft.delivery.tls;

import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.LoadingCache;
import io.mailraft.runtime.tls.Pem;
import java.io.IOException;
import java.io.StringReader;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;

/** Private key and certificates with which a node authenticates itself to a next hop. */
public record ClientCertificate(PrivateKey key, List<X509Certificate> chain) {
  private static final LoadingCache<String, ClientCertificate> PARSED =
      Caffeine.newBuilder()
          .maximumSize(100)
          .expireAfterAccess(Duration.ofHours(1))
          .build(ClientCertificate::read);

  /**
   * Reads an RSA or EC key without a password, its certificate, and those of its issuers.
   *
   * @throws IllegalArgumentException if a part is missing or invalid; the message has no secret
   */
  public static ClientCertificate parse(String pem) {
    return PARSED.get(pem);
  }

  private static ClientCertificate read(String pem) {
    List<PrivateKey> keys = new ArrayList<>();
    List<X509Certificate> chain = new ArrayList<>();
    try (PEMParser parser = new PEMParser(new StringReader(Pem.strict(pem)))) {
      for (Object block = parser.readObject(); block != null; block = parser.readObject()) {
        if (block instanceof X509CertificateHolder certificate) {
          chain.add(new JcaX509CertificateConverter().getCertificate(certificate));
        } else if (block instanceof PEMKeyPair pair) {
          keys.add(new JcaPEMKeyConverter().getPrivateKey(pair.getPrivateKeyInfo()));
        } else if (block instanceof PrivateKeyInfo key) {
          keys.add(new JcaPEMKeyConverter().getPrivateKey(key));
        }
      }
    } catch (IOException | CertificateException | RuntimeException e) {
      throw new IllegalArgumentException("it is not valid PEM", e);
    }
    if (keys.size() != 1 || chain.isEmpty()) {
      throw new IllegalArgumentException(
          "it needs a certificate and one private key without a password");
    }
    checkPair(keys.getFirst(), chain.getFirst());
    return new ClientCertificate(keys.getFirst(), List.copyOf(chain));
  }

  private static void checkPair(PrivateKey key, X509Certificate certificate) {
    String problem = "it needs an RSA or EC key that belongs to the first certificate";
    try {
      Signature signature =
          Signature.getInstance(key instanceof RSAKey ? "SHA256withRSA" : "SHA256withECDSA");
      signature.initSign(key);
      byte[] signed = signature.sign();
      signature.initVerify(certificate.getPublicKey());
      if (!signature.verify(signed)) {
        throw new IllegalArgumentException(problem);
      }
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException(problem, e);
    }
  }

  /**
   * Checks the end of the validity, because hosts rarely name this reason for a refusal.
   *
   * @throws IllegalArgumentException if the certificate has expired
   */
  public void checkValidity(Instant now) {
    Instant end = chain.getFirst().getNotAfter().toInstant();
    if (now.isAfter(end)) {
      throw new IllegalArgumentException("it expired at " + end);
    }
  }

  @Override
  public String toString() {
    return chain.getFirst().getSubjectX500Principal().toString();
  }
}
