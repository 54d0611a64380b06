package io.mailraft.delivery.tls;

import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.LoadingCache;
import com.google.common.base.Suppliers;
import io.mailraft.runtime.tls.ChainLimits;
import io.mailraft.runtime.tls.ServerTrustManager;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import java.security.NoSuchAlgorithmException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;

/**
 * SSL contexts of the client: one for each way to check certificates.
 *
 * <p>A context resumes sessions by host name and port. A resumed session is not checked again, so a
 * session must never be resumed under another check. Each set of TLSA records has its own context,
 * which is not used any more after the records have changed. The same applies to client
 * certificates. Thread-safe.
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

  private static final int FEW_SESSIONS_MAX = 2;
  private static final Duration SESSION_KEPT = Duration.ofHours(1);

  /** The default of Netty lacks ChaCha20 for TLS 1.2, and some of those that old hosts have. */
  private static final List<String> BORING_SSL_CIPHERS =
      List.of(
          "TLS_AES_128_GCM_SHA256",
          "TLS_AES_256_GCM_SHA384",
          "TLS_CHACHA20_POLY1305_SHA256",
          "ECDHE-ECDSA-AES128-GCM-SHA256",
          "ECDHE-RSA-AES128-GCM-SHA256",
          "ECDHE-ECDSA-AES256-GCM-SHA384",
          "ECDHE-RSA-AES256-GCM-SHA384",
          "ECDHE-ECDSA-CHACHA20-POLY1305",
          "ECDHE-RSA-CHACHA20-POLY1305",
          "ECDHE-RSA-AES128-SHA",
          "ECDHE-RSA-AES256-SHA",
          "AES128-GCM-SHA256",
          "AES256-GCM-SHA384",
          "AES128-SHA",
          "AES256-SHA");

  private static final String WITH_NAMES = "HTTPS";
  private static final String WITHOUT_NAMES = "";

  /** The JDK signs and exchanges keys in more ways, but BoringSSL is faster. */
  public enum Implementation {
    /** Tried first. Lacks Ed25519, P-521 in signatures, DHE, and most CBC ciphers with SHA-2. */
    BORING_SSL(SslContext.defaultClientProvider()),
    /** Lacks key exchange by RSA. */
    JDK(SslProvider.JDK);

    private final SslProvider provider;

    Implementation(SslProvider provider) {
      this.provider = provider;
    }

    /** Returns the implementation that is tried if this one fails. */
    public Implementation other() {
      return this == JDK ? BORING_SSL : JDK;
    }
  }

  private record Key(
      CertificateCheck check, Implementation implementation, Optional<ClientCertificate> client) {}

  private final Function<Implementation, SslContext> unchecked;
  private final Function<Implementation, SslContext> byAuthority;
  private final TrustManager authorityTrust;
  private final DomainCertificates domainCertificates;
  private final LoadingCache<Key, SslContext> separate =
      Caffeine.newBuilder()
          .maximumWeight(TLSA_BYTES_MAX)
          .weigher((Key key, SslContext context) -> TLSA_CONTEXT_BYTES + key.check().recordBytes())
          .expireAfterAccess(TLSA_CONTEXT_KEPT)
          .build(this::separate);

  /**
   * Creates the contexts.
   *
   * @param authorities authorities that sign the certificates of hosts
   * @param domainCertificates receives the hosts whose certificates do not contain their names
   * @throws IllegalStateException if the JDK lacks TLS
   */
  public TlsContexts(TrustManagerFactory authorities, DomainCertificates domainCertificates) {
    this.domainCertificates = domainCertificates;
    this.unchecked = both(new AnyCertificate(), WITHOUT_NAMES);
    this.authorityTrust = new ChainLimits(authorities, ChainLimits.SMTP_SENT_MAX);
    this.byAuthority = both(authorityTrust, WITH_NAMES);
  }

  private static Function<Implementation, SslContext> both(TrustManager trust, String names) {
    SslContext usual =
        build(Implementation.BORING_SSL, trust, names, SESSIONS_MAX, Optional.empty());
    Supplier<SslContext> rare =
        Suppliers.memoize(
            () -> build(Implementation.JDK, trust, names, FEW_SESSIONS_MAX, Optional.empty()));
    return implementation -> implementation == Implementation.JDK ? rare.get() : usual;
  }

  private SslContext separate(Key key) {
    TrustManager trust =
        switch (key.check()) {
          case CertificateCheck.None _ -> new AnyCertificate();
          case CertificateCheck.ByAuthority _ -> authorityTrust;
          // It checks the names itself, if the records require it.
          case CertificateCheck.ByTlsa tlsa -> new TlsaTrustManager(tlsa, domainCertificates);
        };
    return build(
        key.implementation(),
        trust,
        key.check() instanceof CertificateCheck.ByAuthority ? WITH_NAMES : WITHOUT_NAMES,
        FEW_SESSIONS_MAX,
        key.client());
  }

  private static SslContext build(
      Implementation implementation,
      TrustManager trust,
      String names,
      int sessionsMax,
      Optional<ClientCertificate> client) {
    try {
      SslContextBuilder builder = SslContextBuilder.forClient();
      client.ifPresent(own -> builder.keyManager(own.key(), own.chain()));
      if (implementation == Implementation.JDK) {
        // The default of Netty is a short list for HTTP/2.
        builder.ciphers(
            List.of(SSLContext.getDefault().getDefaultSSLParameters().getCipherSuites()));
      } else if (implementation.provider == SslProvider.OPENSSL) {
        builder.ciphers(BORING_SSL_CIPHERS);
      }
      return builder
          .sslProvider(implementation.provider)
          .trustManager(trust)
          .endpointIdentificationAlgorithm(names)
          .sessionCacheSize(sessionsMax)
          .sessionTimeout(SESSION_KEPT.toSeconds())
          .build();
    } catch (SSLException | NoSuchAlgorithmException e) {
      throw new IllegalStateException("no TLS", e);
    }
  }

  /**
   * Creates the handler of a connection.
   *
   * @param hostName name for SNI, unless the check has another one
   */
  public SslHandler newHandler(
      CertificateCheck check,
      Implementation implementation,
      ByteBufAllocator allocator,
      String hostName,
      int port,
      Optional<ClientCertificate> client) {
    SslContext context =
        switch (check) {
          case CertificateCheck.None _ when client.isEmpty() -> unchecked.apply(implementation);
          case CertificateCheck.ByAuthority _ when client.isEmpty() ->
              byAuthority.apply(implementation);
          default -> separate.get(new Key(check, implementation, client));
        };
    String peer =
        switch (check) {
          case CertificateCheck.None _ -> hostName;
          case CertificateCheck.ByAuthority(String name) -> name;
          case CertificateCheck.ByTlsa tlsa -> tlsa.name();
        };
    SslHandler handler = context.newHandler(allocator, peer, port);
    if (handler.engine() instanceof ReferenceCountedOpenSslEngine engine) {
      // The trust manager sees one certificate more than it allows.
      engine.setVerify(VERIFY_REQUIRED, ChainLimits.SMTP_SENT_MAX + 1);
    }
    return handler;
  }

  /** Trust manager of opportunistic TLS, which does not authenticate the host (RFC 7435). */
  private static final class AnyCertificate extends ServerTrustManager {
    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
        throws CertificateException {
      ChainLimits.checkLength(chain, ChainLimits.SMTP_SENT_MAX);
    }
  }
}
