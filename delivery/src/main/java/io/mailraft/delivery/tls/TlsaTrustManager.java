package io.mailraft.delivery.tls;

import io.mailraft.runtime.text.AsciiCase;
import io.mailraft.runtime.tls.ChainLimits;
import io.mailraft.runtime.tls.ServerTrustManager;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Check of a server certificate with TLSA records (RFC 7671).
 *
 * <p>A record with usage 3 must match the certificate of the host; its names, dates and issuer do
 * not matter. A record with usage 2 must match another certificate that the host has sent, or
 * contain the whole certificate or key of an issuer (RFC 7671 5.2). From there the usual rules
 * apply, with dates and names.
 */
final class TlsaTrustManager extends ServerTrustManager {
  private static final int NAMES_SHOWN_MAX = 3;

  /** Limit of the signatures that are verified with keys from the records (I13). */
  private static final int PUBLISHED_ANCHORS_MAX = 8;

  private final CertificateCheck.ByTlsa check;
  private final DomainCertificates domainCertificates;

  /**
   * @param domainCertificates receives the host if its certificate has another name
   */
  TlsaTrustManager(CertificateCheck.ByTlsa check, DomainCertificates domainCertificates) {
    this.check = check;
    this.domainCertificates = domainCertificates;
  }

  @Override
  public void checkServerTrusted(X509Certificate[] sent, String authType, SSLEngine engine)
      throws CertificateException {
    ChainLimits.checkLength(sent, ChainLimits.SMTP_SENT_MAX);
    if (matches(TlsaData.HOST_CERTIFICATE, sent[0])) {
      return;
    }
    X509Certificate[] chain = ChainLimits.limited(sent);
    List<X509Certificate> anchors = new ArrayList<>();
    for (int i = 1; i < chain.length; i++) {
      if (matches(TlsaData.TRUST_ANCHOR, chain[i])) {
        anchors.add(chain[i]);
      }
    }
    if (anchors.isEmpty() && isSignedByPublishedAnchor(chain[chain.length - 1])) {
      // This certificate serves as the anchor below, and path validation ignores its dates.
      chain[chain.length - 1].checkValidity();
      anchors.add(chain[chain.length - 1]);
    }
    if (anchors.isEmpty()) {
      throw new CertificateException("the certificate does not match the TLSA records");
    }
    // An anchor that has issued the next certificate must be an authority.
    for (X509Certificate anchor : anchors) {
      if (!anchor.equals(chain[0]) && anchor.getVersion() > 1 && anchor.getBasicConstraints() < 0) {
        throw new CertificateException("the issuer of the certificate is no authority");
      }
    }
    trusting(anchors).checkServerTrusted(chain, authType, engine);
    checkName(chain[0]);
  }

  /**
   * Returns whether the issuer of the last certificate is in a record, so the host need not send
   * it.
   */
  private boolean isSignedByPublishedAnchor(X509Certificate last) {
    return check.records().stream()
        .filter(TlsaData::isWholeTrustAnchor)
        .limit(PUBLISHED_ANCHORS_MAX)
        .flatMap(anchor -> anchor.publicKey().stream())
        .filter(key -> !ChainLimits.isExpensive(key))
        .anyMatch(key -> isSignedBy(last, key));
  }

  private static boolean isSignedBy(X509Certificate certificate, PublicKey key) {
    try {
      certificate.verify(key);
      return true;
    } catch (GeneralSecurityException _) {
      return false;
    }
  }

  private void checkName(X509Certificate certificate) throws CertificateException {
    List<String> found = CertificateNames.of(certificate);
    boolean valid =
        Stream.concat(Stream.of(check.name()), check.domainNames().stream())
            .anyMatch(name ->
                found.stream()
                    .anyMatch(pattern -> CertificateNames.matches(pattern, AsciiCase.lower(name))));
    if (!valid) {
      domainCertificates.add(check.host());
      throw new CertificateException(
          "the certificate is for %s, not for %s"
              .formatted(
                  found.isEmpty()
                      ? "no host name"
                      : found.stream().limit(NAMES_SHOWN_MAX).collect(Collectors.joining(", ")),
                  check.verified()));
    }
  }

  private boolean matches(int usage, X509Certificate certificate) throws CertificateException {
    for (TlsaData one : check.records()) {
      if (one.usage() == usage && one.matches(certificate)) {
        return true;
      }
    }
    return false;
  }

  private static X509ExtendedTrustManager trusting(List<X509Certificate> anchors)
      throws CertificateException {
    try {
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (X509Certificate anchor : anchors) {
        store.setCertificateEntry("anchor-" + store.size(), anchor);
      }
      TrustManagerFactory factory =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init(store);
      return ChainLimits.manager(factory);
    } catch (GeneralSecurityException | IOException e) {
      throw new CertificateException("cannot use the trust anchor of the TLSA records", e);
    }
  }
}
