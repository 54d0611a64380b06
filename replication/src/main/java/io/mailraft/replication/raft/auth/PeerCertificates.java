package io.mailraft.replication.raft.auth;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.mailraft.config.node.PeerCertificateFiles;
import io.mailraft.replication.raft.member.CurrentMembers;
import io.mailraft.replication.raft.member.Member;
import io.mailraft.replication.raft.member.MemberList;
import io.mailraft.replication.store.StoreException;
import io.mailraft.runtime.health.Expiry;
import io.mailraft.runtime.shell.ShellCommand;
import io.mailraft.runtime.tls.Pem;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Certificate, private key and authority for TLS between nodes. New connections use the files of
 * the last {@link #reload}. Open connections are not affected.
 */
public final class PeerCertificates {
  private static final byte[] TEST_DATA = "proof".getBytes(US_ASCII);

  private final PeerCertificateFiles files;
  private volatile Loaded current;

  /** Still needed by handshakes that began before the last {@link #reload}. */
  private volatile Loaded previous;

  private volatile Supplier<Optional<MemberList>> members = Optional::empty;

  /**
   * Content of the files.
   *
   * @param alias identifies the content within this process
   * @param chain certificate of this node, then its issuers
   * @param trust checks the certificates of other nodes
   */
  private record Loaded(
      String alias, PrivateKey key, List<X509Certificate> chain, X509ExtendedTrustManager trust) {
    String algorithm() {
      return chain.getFirst().getPublicKey().getAlgorithm();
    }
  }

  private PeerCertificates(PeerCertificateFiles files, Loaded loaded) {
    this.files = files;
    this.current = loaded;
    this.previous = loaded;
  }

  /**
   * Reads the files.
   *
   * @throws StoreException if they cannot be used; the message names the file
   */
  public static PeerCertificates open(PeerCertificateFiles files) {
    try {
      return new PeerCertificates(files, load(files, 0));
    } catch (IOException e) {
      throw new StoreException(String.valueOf(e.getMessage()), e);
    }
  }

  /**
   * Reads the files again.
   *
   * @throws IOException if they cannot be used; new connections then use the previous content
   */
  public synchronized void reload() throws IOException {
    Loaded loaded = load(files, Integer.parseInt(current.alias()) + 1);
    previous = current;
    current = loaded;
  }

  /** Returns the files. */
  public PeerCertificateFiles files() {
    return files;
  }

  /** Returns whether the cluster issues the certificates, so that new nodes have none. */
  public boolean issued() {
    return files.issued();
  }

  /** Returns the certificate of this node. */
  public X509Certificate certificate() {
    return current.chain().getFirst();
  }

  /**
   * Returns the validity of the certificate of this node, and of the authorities that it trusts.
   */
  public List<Expiry> expiries() {
    Loaded loaded = current;
    List<Expiry> own =
        Expiry.ofChain(
            "The certificate " + files.certificate() + " for connections between nodes",
            loaded.chain(),
            "new connections to other nodes need a valid certificate",
            issued()
                ? "check the clock, and search the log for certificate-renewal: the node renews it by itself"
                : "renew the certificate and replace its files; the node loads them without a restart");
    List<X509Certificate> trusted = List.of(loaded.trust().getAcceptedIssuers());
    return Stream.concat(own.stream(), Expiry.ofAuthorities(files.authority(), trusted).stream())
        .toList();
  }

  /** Returns the fingerprints of the authorities that this node trusts. */
  public List<byte[]> authorities() {
    return Stream.of(current.trust().getAcceptedIssuers())
        .map(PeerCertificates::fingerprint)
        .toList();
  }

  /** Returns whether a certificate is valid for a host, which can be an address literal. */
  public static boolean isFor(X509Certificate certificate, String host) {
    return SubjectAltNames.ofCertificate(certificate).include(host);
  }

  /** Returns the hosts of a certificate, for people. */
  public static String hosts(X509Certificate certificate) {
    return SubjectAltNames.ofCertificate(certificate).toString();
  }

  /** Returns the fingerprint of an authority: the SHA-256 of its public key. */
  public static byte[] fingerprint(X509Certificate authority) {
    return PinnedAuthority.fingerprint(authority);
  }

  /** Returns the SHA-256 of a public key, in hexadecimal. */
  public static String fingerprint(PublicKey key) {
    return HexFormat.of().formatHex(PinnedAuthority.fingerprint(key));
  }

  /** Returns the private key of this node. */
  public PrivateKey privateKey() {
    return current.key();
  }

  /**
   * Connects only to the {@link Member#keys} of these members from now on. The authority is not
   * enough, because each node that was ever a member can issue certificates.
   */
  public void restrictTo(CurrentMembers known) {
    members = () -> Optional.of(known.list());
  }

  private void checkMember(X509Certificate certificate) throws CertificateException {
    String key = fingerprint(certificate.getPublicKey());
    Optional<MemberList> list = members.get();
    if (list.isPresent()
        && list.get().present().stream()
            .noneMatch(member ->
                member.keys().isEmpty()
                    ? isFor(certificate, member.address().host())
                    : member.keys().contains(key))) {
      throw new CertificateException("the key " + key + " belongs to no member of the cluster");
    }
  }

  private boolean isMemberAt(@Nullable String host, X509Certificate certificate) {
    String key = fingerprint(certificate.getPublicKey());
    return members.get().stream()
        .flatMap(list -> list.present().stream())
        .anyMatch(member ->
            member.keys().contains(key)
                && (member.address().host().equals(host)
                    || ("[" + member.address().host() + "]").equals(host)));
  }

  /** Returns the key manager for both sides of connections. */
  public X509ExtendedKeyManager keyManager() {
    return new Keys();
  }

  /** Returns the trust manager for both sides of connections. */
  public TrustManager trustManager() {
    return new Trust();
  }

  private static Loaded load(PeerCertificateFiles files, int number) throws IOException {
    List<X509Certificate> chain = certificates(files.certificate());
    PrivateKey key = privateKey(files.key(), chain.getFirst().getPublicKey().getAlgorithm());
    try {
      if (!Signatures.isValid(
          chain.getFirst().getPublicKey(), TEST_DATA, Signatures.sign(key, TEST_DATA))) {
        throw new IOException(files.key() + " is not the private key of " + files.certificate());
      }
      KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
      store.load(null, null);
      for (X509Certificate authority : certificates(files.authority())) {
        store.setCertificateEntry("authority-" + store.size(), authority);
      }
      TrustManagerFactory factory =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init(store);
      X509ExtendedTrustManager trust =
          Stream.of(factory.getTrustManagers())
              .filter(X509ExtendedTrustManager.class::isInstance)
              .map(X509ExtendedTrustManager.class::cast)
              .findFirst()
              .orElseThrow();
      return new Loaded(Integer.toString(number), key, List.copyOf(chain), trust);
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot use " + files.certificate() + ": " + e.getMessage(), e);
    }
  }

  /**
   * Returns the certificates of a PEM file. The file can contain other blocks, too.
   *
   * @throws IOException if there are none
   */
  public static List<X509Certificate> certificates(Path file) throws IOException {
    List<X509Certificate> found = new ArrayList<>();
    try {
      CertificateFactory factory = CertificateFactory.getInstance("X.509");
      for (byte[] block : blocks(file, "CERTIFICATE")) {
        found.add((X509Certificate) factory.generateCertificate(new ByteArrayInputStream(block)));
      }
    } catch (CertificateException e) {
      throw new IOException(file + " has an invalid certificate: " + e.getMessage(), e);
    }
    if (found.isEmpty()) {
      throw new IOException(file + " has no PEM certificate");
    }
    return found;
  }

  private static PrivateKey privateKey(Path file, String algorithm) throws IOException {
    List<byte[]> keys = blocks(file, "PRIVATE KEY");
    if (keys.isEmpty()) {
      throw new IOException(
          file
              + " has no PEM private key in PKCS #8 without a password; convert it with: "
              + ShellCommand.of("openssl pkcs8 -topk8 -nocrypt -in %s", file.toAbsolutePath()));
    }
    try {
      return KeyFactory.getInstance(algorithm)
          .generatePrivate(new PKCS8EncodedKeySpec(keys.getFirst()));
    } catch (GeneralSecurityException e) {
      throw new IOException(
          file + " has no private key of the type " + algorithm + ", as its certificate", e);
    }
  }

  private static List<byte[]> blocks(Path file, String type) throws IOException {
    List<byte[]> found = new ArrayList<>();
    String text = Pem.read(file);
    String begin = "-----BEGIN " + type + "-----";
    int from = text.indexOf(begin);
    while (from >= 0) {
      int to = text.indexOf("-----END " + type + "-----", from + begin.length());
      if (to < 0) {
        break;
      }
      found.add(Base64.getMimeDecoder().decode(text.substring(from + begin.length(), to)));
      from = text.indexOf(begin, to);
    }
    return found;
  }

  /**
   * Key manager of the current content. The certificate and the key of a handshake belong together,
   * because both are selected by the alias that the handshake chose.
   */
  private final class Keys extends X509ExtendedKeyManager {
    private @Nullable String alias(String... keyTypes) {
      Loaded now = current;
      return List.of(keyTypes).contains(now.algorithm()) ? now.alias() : null;
    }

    private @Nullable Loaded loaded(@Nullable String alias) {
      return Stream.of(current, previous)
          .filter(each -> each.alias().equals(alias))
          .findFirst()
          .orElse(null);
    }

    @Override
    public @Nullable String chooseEngineServerAlias(
        String keyType, Principal @Nullable [] issuers, SSLEngine engine) {
      return alias(keyType);
    }

    @Override
    public @Nullable String chooseEngineClientAlias(
        String[] keyTypes, Principal @Nullable [] issuers, SSLEngine engine) {
      return alias(keyTypes);
    }

    @Override
    public @Nullable String chooseServerAlias(
        String keyType, Principal @Nullable [] issuers, Socket socket) {
      return alias(keyType);
    }

    @Override
    public @Nullable String chooseClientAlias(
        String[] keyTypes, Principal @Nullable [] issuers, Socket socket) {
      return alias(keyTypes);
    }

    @Override
    public String @Nullable [] getServerAliases(String keyType, Principal @Nullable [] issuers) {
      String alias = alias(keyType);
      return alias == null ? null : new String[] {alias};
    }

    @Override
    public String @Nullable [] getClientAliases(String keyType, Principal @Nullable [] issuers) {
      return getServerAliases(keyType, issuers);
    }

    @Override
    public X509Certificate @Nullable [] getCertificateChain(String alias) {
      Loaded loaded = loaded(alias);
      return loaded == null ? null : loaded.chain().toArray(X509Certificate[]::new);
    }

    @Override
    public @Nullable PrivateKey getPrivateKey(String alias) {
      Loaded loaded = loaded(alias);
      return loaded == null ? null : loaded.key();
    }
  }

  /**
   * Trust manager of the current authorities. {@link PeerAuthentication} checks the keys of
   * clients.
   */
  private final class Trust extends X509ExtendedTrustManager {
    private X509Certificate[] signed(X509Certificate[] chain) throws CertificateException {
      return SignedChain.of(chain, List.of(getAcceptedIssuers()));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
        throws CertificateException {
      current.trust().checkClientTrusted(signed(chain), authType, engine);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
        throws CertificateException {
      if (isMemberAt(engine.getPeerHost(), chain[0])) {
        // Without the check of the host: a node that has moved can still have its old certificate.
        current.trust().checkServerTrusted(signed(chain), authType);
        return;
      }
      current.trust().checkServerTrusted(signed(chain), authType, engine);
      checkMember(chain[0]);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
        throws CertificateException {
      current.trust().checkClientTrusted(signed(chain), authType, socket);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
        throws CertificateException {
      current.trust().checkServerTrusted(signed(chain), authType, socket);
      checkMember(chain[0]);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType)
        throws CertificateException {
      current.trust().checkClientTrusted(signed(chain), authType);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType)
        throws CertificateException {
      current.trust().checkServerTrusted(signed(chain), authType);
      checkMember(chain[0]);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
      return current.trust().getAcceptedIssuers();
    }
  }
}
