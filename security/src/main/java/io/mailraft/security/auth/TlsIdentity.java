package io.mailraft.security.auth;

import com.google.common.base.Suppliers;
import com.linecorp.armeria.common.TlsKeyPair;
import com.linecorp.armeria.common.TlsProvider;
import io.mailraft.config.node.ListenerCertificate;
import io.mailraft.replication.raft.auth.Signatures;
import io.mailraft.runtime.file.FileErrors;
import io.mailraft.runtime.health.Expiry;
import io.mailraft.runtime.health.Findings;
import io.mailraft.runtime.tls.Pem;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;

/**
 * Certificate and private key of a listener, from files or from ACME. After a change, connections
 * and handshakes in progress continue with the previous certificate. A file that does not match the
 * key is rejected, so the two files need not be replaced at the same moment. Thread-safe.
 */
public final class TlsIdentity {
  /** Enabled TLS versions (RFC 8996). */
  public static final List<String> PROTOCOLS = List.of("TLSv1.3", "TLSv1.2");

  /** Only clients without session tickets need the cache. They choose the size of their entries. */
  private static final int CACHED_SESSIONS_MAX = 50;

  private static final byte[] TEST_DATA = "proof".getBytes(StandardCharsets.US_ASCII);

  private final ListenerCertificate source;
  private final Optional<Supplier<Loaded>> temporary;
  private volatile Optional<Loaded> loaded = Optional.empty();
  private volatile Optional<String> reloadFailure = Optional.empty();

  private record Loaded(ServerKeys keys, SSLContext context, Supplier<SslContext> legacy) {
    TlsKeyPair pair() {
      return keys.usual();
    }
  }

  /**
   * Reads the files.
   *
   * @throws IOException if the files cannot be used; the message names them
   */
  public TlsIdentity(ListenerCertificate.Files files, FileWatcher watcher) throws IOException {
    this.source = files;
    this.temporary = Optional.empty();
    // Before the load, so that a change during the load is not missed.
    watcher.add(
        "certificate " + files.certificate() + " and its key",
        List.of(files.certificate(), files.key()),
        () -> reload(files));
    reload(files);
  }

  /**
   * Creates the identity for the certificate from ACME.
   *
   * @param selfSigned creates the certificate for handshakes before the first {@link #replace}
   */
  public TlsIdentity(Supplier<TlsKeyPair> selfSigned) {
    this.source = new ListenerCertificate.Acme();
    this.temporary =
        Optional.of(
            Suppliers.memoize(() -> {
              try {
                return load(selfSigned.get());
              } catch (GeneralSecurityException e) {
                throw new IllegalStateException("a self-signed certificate is unusable", e);
              }
            }));
  }

  private void reload(ListenerCertificate.Files files) throws IOException {
    try {
      loaded = Optional.of(load(files));
      reloadFailure = Optional.empty();
    } catch (IOException e) {
      reloadFailure = Optional.of(String.valueOf(e.getMessage()));
      throw e;
    }
  }

  /** Returns why the files could not be loaded after their last change; empty if they were. */
  public Optional<String> reloadFailure() {
    return reloadFailure;
  }

  /**
   * Uses other certificates for new handshakes.
   *
   * @param usual for clients that send no server name, or one that no certificate has
   * @param byName a client gets the first of these that has its server name
   */
  public void replace(TlsKeyPair usual, List<TlsKeyPair> byName) throws GeneralSecurityException {
    loaded = Optional.of(load(new ServerKeys(usual, byName)));
  }

  private Loaded current() {
    return loaded.orElseGet(() -> temporary.orElseThrow().get());
  }

  /** Returns where the certificate comes from. */
  public ListenerCertificate source() {
    return source;
  }

  /** Returns the certificates of new handshakes, beginning with that for any server name. */
  public List<X509Certificate> certificates() {
    return current().keys().certificates();
  }

  /** Returns whether a client that expects a host name, in lower case, finds it. */
  boolean hasName(String host) {
    return current().keys().hasName(host);
  }

  /** Returns whether the certificate is self-signed, because ACME has not issued one yet. */
  public boolean isTemporary() {
    return loaded.isEmpty();
  }

  /** Adds the validity of the certificate that is in use, unless it is temporary. */
  void check(Findings findings) {
    boolean isAcme = source instanceof ListenerCertificate.Acme;
    loaded.ifPresent(current ->
        Expiry.ofChain(
                "The certificate " + (isAcme ? "from ACME" : source),
                current.pair().certificateChain(),
                "clients that verify certificates connect only while it is valid",
                isAcme
                    ? "\"mailraft certificate renew\" orders it now, or shows why that fails"
                    : "renew the certificate and replace its files; the node loads them without a restart")
            .forEach(findings::add));
  }

  /** Returns the context for SMTP sockets. */
  public SSLContext context() {
    return current().context();
  }

  /**
   * Returns a context that also accepts TLS 1.0 and 1.1, and key exchange by RSA. The context uses
   * BoringSSL, because the JDK can allow these only for all connections of the process.
   */
  public SslContext legacyContext() {
    return current().legacy().get();
  }

  private static SslContext legacyContext(TlsKeyPair pair) {
    try {
      return SslContextBuilder.forServer(pair.privateKey(), pair.certificateChain())
          .sslProvider(SslProvider.OPENSSL)
          .protocols("TLSv1.3", "TLSv1.2", "TLSv1.1", "TLSv1")
          .sessionCacheSize(CACHED_SESSIONS_MAX)
          .build();
    } catch (SSLException e) {
      throw new IllegalStateException("BoringSSL cannot use the certificate of the listener", e);
    }
  }

  /** Returns the provider for Armeria, which calls it at each handshake. */
  public TlsProvider provider() {
    return serverName -> current().keys().select(serverName);
  }

  /**
   * Reads files as a listener does, and returns the certificate.
   *
   * @throws IOException if the files cannot be used; the message names them
   */
  public static X509Certificate check(ListenerCertificate.Files files) throws IOException {
    return load(files).pair().certificateChain().getFirst();
  }

  private static Loaded load(ListenerCertificate.Files files) throws IOException {
    try {
      TlsKeyPair read = TlsKeyPair.of(Pem.open(files.key()), Pem.open(files.certificate()));
      List<X509Certificate> chain = read.certificateChain();
      TlsKeyPair pair = TlsKeyPair.of(jdkKey(read.privateKey()), chain);
      // Armeria compares them, too, but accepts RSA keys of different sizes.
      if (!isKeyPair(pair.privateKey(), chain.getFirst())) {
        throw wrongKey(files);
      }
      return load(pair);
    } catch (FileSystemException e) {
      throw new IOException("cannot use " + FileErrors.text(e), e);
    } catch (GeneralSecurityException | RuntimeException e) {
      // Armeria has no type of exception for a wrong key.
      if (String.valueOf(e.getMessage()).contains("does not match the")) {
        throw wrongKey(files);
      }
      throw new IOException(
          "cannot use "
              + files.certificate()
              + " and "
              + files.key()
              + "; expected a PEM certificate and its PEM private key without a password: "
              + e.getMessage(),
          e);
    }
  }

  private static Loaded load(TlsKeyPair pair) throws GeneralSecurityException {
    return load(new ServerKeys(pair, List.of(pair)));
  }

  private static Loaded load(ServerKeys keys) throws GeneralSecurityException {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(new KeyManager[] {keys}, null, null);
    context.getServerSessionContext().setSessionCacheSize(CACHED_SESSIONS_MAX);
    return new Loaded(keys, context, Suppliers.memoize(() -> legacyContext(keys.usual())));
  }

  private static IOException wrongKey(ListenerCertificate.Files files) {
    return new IOException(files.key() + " is not the key of " + files.certificate());
  }

  private static boolean isKeyPair(PrivateKey key, X509Certificate certificate)
      throws GeneralSecurityException {
    return key.getAlgorithm().equals(certificate.getPublicKey().getAlgorithm())
        && Signatures.isValid(
            certificate.getPublicKey(), TEST_DATA, Signatures.sign(key, TEST_DATA));
  }

  /**
   * Returns a key that the JDK accepts. Armeria reads keys with Bouncy Castle, whose elliptic curve
   * keys have another class and name.
   */
  private static PrivateKey jdkKey(PrivateKey key) throws GeneralSecurityException {
    String algorithm = key.getAlgorithm().equals("ECDSA") ? "EC" : key.getAlgorithm();
    return KeyFactory.getInstance(algorithm)
        .generatePrivate(new PKCS8EncodedKeySpec(key.getEncoded()));
  }
}
