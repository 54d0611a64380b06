package io.mailraft.replication.raft.auth;

import com.google.common.hash.Hashing;
import io.mailraft.replication.raft.member.Member;
import io.mailraft.runtime.tls.ServerTrustManager;
import java.security.MessageDigest;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/**
 * Trust in the members of one cluster, for a machine that knows only the fingerprint of its
 * authority, and those of the keys of some members. A member sends the certificate of the authority
 * with its own.
 */
final class PinnedAuthority extends ServerTrustManager {
  private final byte[] fingerprint;
  private final Set<String> keys;
  private final InstantSource clock;

  /** Why the last certificate was rejected; null if it was accepted. */
  private volatile @Nullable String fault;

  /**
   * @param fingerprint {@link #fingerprint} of the authority
   * @param keys {@link Member#keys} of the members
   */
  PinnedAuthority(byte[] fingerprint, Set<String> keys, InstantSource clock) {
    this.keys = Set.copyOf(keys);
    this.fingerprint = fingerprint.clone();
    this.clock = clock;
  }

  /** Returns the SHA-256 of the public key of an authority. */
  static byte[] fingerprint(X509Certificate authority) {
    return fingerprint(authority.getPublicKey());
  }

  static byte[] fingerprint(PublicKey key) {
    return Hashing.sha256().hashBytes(key.getEncoded()).asBytes();
  }

  /** Forgets the last rejection, before a connection to another member. */
  void clearFault() {
    fault = null;
  }

  Optional<String> fault() {
    return Optional.ofNullable(fault);
  }

  private void check(X509Certificate[] chain, @Nullable String host) throws CertificateException {
    try {
      verify(chain, host);
      fault = null;
    } catch (CertificateException e) {
      fault = e.getMessage();
      throw e;
    }
  }

  private void verify(X509Certificate[] chain, @Nullable String host) throws CertificateException {
    X509Certificate certificate = chain[0];
    if (!isIssued(certificate, List.of(chain))
        || !keys.contains(PeerCertificates.fingerprint(certificate.getPublicKey()))) {
      throw new CertificateException(
          "the node belongs to another cluster than the join token, its keys were replaced after the token was created,"
              + " or somebody intercepts the connection");
    }
    Instant now = clock.instant();
    try {
      certificate.checkValidity(Date.from(now));
    } catch (CertificateExpiredException | CertificateNotYetValidException e) {
      throw new CertificateException(
          "its certificate is valid from %s to %s, and the clock of this machine shows %s; correct the clock"
              .formatted(
                  certificate.getNotBefore().toInstant(),
                  certificate.getNotAfter().toInstant(),
                  now.truncatedTo(ChronoUnit.SECONDS)),
          e);
    }
    SubjectAltNames names = SubjectAltNames.ofCertificate(certificate);
    if (host == null || !names.include(host)) {
      throw new CertificateException("its certificate is valid for " + names + ", not for " + host);
    }
  }

  private boolean isIssued(X509Certificate certificate, List<X509Certificate> authorities) {
    return authorities.stream()
        .filter(each -> MessageDigest.isEqual(fingerprint(each), fingerprint))
        .anyMatch(authority -> SignedChain.isSigned(certificate, authority));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    check(chain, engine.getPeerHost());
  }
}
