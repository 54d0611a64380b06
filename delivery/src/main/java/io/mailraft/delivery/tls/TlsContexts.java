package io.mailraft.delivery.tls;

import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.LoadingCache;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * SSL contexts of the client: one for each way to check certificates.
 *
 * <p>A context resumes sessions by host name and port. A resumed session is not checked again, so a
 * session must never be resumed under another check. Each set of TLSA records has its own context,
 * which is not used any more after the records have changed. Thread-safe.
 */
public final class TlsContexts {
  /** {@code SSL_CVERIFY_REQUIRED} of Netty: the handshake fails if the trust manager refuses. */
  private static final int VERIFY_REQUIRED = 2;

  /** Limit of the contexts for TLSA records by their approximate size; about 500 usual ones. */
  private static final int TLSA_BYTES_MAX = 16 << 20;

  private static final int TLSA_CONTEXT_BYTES = 32 << 10;
  private static final Duration TLSA_CONTEXT_KEPT = Duration.ofHours(1);

  /** A session keeps the certificates of its host outside the heap, which can be 100 KiB. */
  private static final int SESSIONS_MAX = 500;

  private static final int TLSA_SESSIONS_MAX = 2;
  private static final Duration SESSION_KEPT = Duration.ofHours(1);
  private static final String WITH_NAMES = "HTTPS";
  private static final String WITHOUT_NAMES = "";

  private final SslContext unchecked;
  private final SslContext byAuthority;
  private final DomainCertificates domainCertificates;
  private final LoadingCache<CertificateCheck.ByTlsa, SslContext> byTlsa =
      Caffeine.newBuilder()
          .maximumWeight(TLSA_BYTES_MAX)
          .weigher(
              (CertificateCheck.ByTlsa check, SslContext context) ->
                  TLSA_CONTEXT_BYTES + check.recordBytes())
          .expireAfterAccess(TLSA_CONTEXT_KEPT)
          .build(this::ofTlsa);

  /**
   * Creates the contexts.
   *
   * @param authorities authorities that sign the certificates of hosts
   * @param domainCertificates receives the hosts whose certificates do not contain their names
   * @throws IllegalStateException if the JDK lacks TLS
   */
  public TlsContexts(TrustManagerFactory authorities, DomainCertificates domainCertificates) {
    this.domainCertificates = domainCertificates;
    this.unchecked =
        build(
            SslContextBuilder.forClient().trustManager(new AnyCertificate()),
            WITHOUT_NAMES,
            SESSIONS_MAX);
    this.byAuthority =
        build(
            SslContextBuilder.forClient()
                .trustManager(new ChainLimits(authorities, ChainLimits.SMTP_SENT_MAX)),
            WITH_NAMES,
            SESSIONS_MAX);
  }

  private SslContext ofTlsa(CertificateCheck.ByTlsa check) {
    // The trust manager checks the names itself, if the records require it.
    return build(
        SslContextBuilder.forClient().trustManager(new TlsaTrustManager(check, domainCertificates)),
        WITHOUT_NAMES,
        TLSA_SESSIONS_MAX);
  }

  private static SslContext build(SslContextBuilder builder, String names, int sessionsMax) {
    try {
      return builder
          .endpointIdentificationAlgorithm(names)
          .sessionCacheSize(sessionsMax)
          .sessionTimeout(SESSION_KEPT.toSeconds())
          .build();
    } catch (SSLException e) {
      throw new IllegalStateException("no TLS", e);
    }
  }

  /**
   * Creates the handler of a connection.
   *
   * @param hostName name for SNI, unless the check has another one
   */
  public SslHandler newHandler(
      CertificateCheck check, ByteBufAllocator allocator, String hostName, int port) {
    SslHandler handler =
        switch (check) {
          case CertificateCheck.None _ -> unchecked.newHandler(allocator, hostName, port);
          case CertificateCheck.ByAuthority(String name) ->
              byAuthority.newHandler(allocator, name, port);
          case CertificateCheck.ByTlsa tlsa ->
              byTlsa.get(tlsa).newHandler(allocator, tlsa.name(), port);
        };
    if (handler.engine() instanceof ReferenceCountedOpenSslEngine engine) {
      // The trust manager sees one certificate more than it allows.
      engine.setVerify(VERIFY_REQUIRED, ChainLimits.SMTP_SENT_MAX + 1);
    }
    return handler;
  }

  /** Trust manager of opportunistic TLS, which does not authenticate the host (RFC 7435). */
  private static final class AnyCertificate extends X509ExtendedTrustManager {
    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
        throws CertificateException {
      ChainLimits.checkLength(chain, ChainLimits.SMTP_SENT_MAX);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
        throws CertificateException {
      ChainLimits.checkLength(chain, ChainLimits.SMTP_SENT_MAX);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType)
        throws CertificateException {
      ChainLimits.checkLength(chain, ChainLimits.SMTP_SENT_MAX);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
        throws CertificateException {
      throw new CertificateException("no server");
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
        throws CertificateException {
      throw new CertificateException("no server");
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType)
        throws CertificateException {
      throw new CertificateException("no server");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return new X509Certificate[0];
    }
  }
}
