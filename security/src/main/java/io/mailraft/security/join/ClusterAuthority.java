package io.mailraft.security.join;

import com.google.protobuf.ByteString;
import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.log.EntryChange;
import io.mailraft.api.secrets.StoredAuthority;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.runtime.file.PrivateFiles;
import io.mailraft.security.secrets.SecretsKey;
import io.mailraft.security.secrets.SecretsKeyAgreement;
import io.mailraft.security.secrets.SecretsUnavailableException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * Certificate authority of the cluster, which issues the certificates of the nodes. Its private key
 * is replicated in encrypted form, so that every node can issue certificates.
 */
public final class ClusterAuthority {
  /** Validity of a certificate of a node. */
  static final Duration VALIDITY = Duration.ofDays(90);

  private static final Duration AUTHORITY_VALIDITY = Duration.ofDays(365 * 30L);

  /** The clocks of other machines can be behind when the authority is created. */
  private static final Duration CLOCK_DIFFERENCE_MAX = Duration.ofDays(1);

  private static final Namespace<StoredAuthority> NAMESPACE =
      Namespace.of("authority", StoredAuthority.parser(), EntryBackup.BACKUP_OMITTED);
  private static final String ENTRY = "nodes";
  private static final String BOUND_TO = "authority of the nodes";

  private final SecretsKey secretsKey;
  private final SecretsKeyAgreement agreement;
  private final KeyValueStore entries;
  private final InstantSource clock;

  /**
   * @param clock clock of the cluster, so that a node with a wrong clock issues valid certificates
   */
  public ClusterAuthority(
      SecretsKey secretsKey,
      SecretsKeyAgreement agreement,
      KeyValueStore entries,
      InstantSource clock) {
    this.secretsKey = secretsKey;
    this.agreement = agreement;
    this.entries = entries;
    this.clock = clock;
  }

  /**
   * Creates the authority, unless there is one.
   *
   * @param cluster name of the cluster
   * @throws SecretsUnavailableException if its key cannot be stored now
   */
  void createIfMissing(String cluster) throws SecretsUnavailableException {
    if (stored().isPresent()) {
      return;
    }
    Optional<String> problem = agreement.problem();
    if (problem.isPresent()) {
      throw new SecretsUnavailableException(problem.get());
    }
    try {
      // Not written if another node has created the authority at the same time.
      var _ = entries.write(List.of(NAMESPACE.put(ENTRY, create(cluster, secretsKey), 0)));
    } catch (QueueException e) {
      throw new SecretsUnavailableException(
          "the authority of the cluster could not be stored: " + e.getMessage(), e);
    }
  }

  /** Returns a new authority, whose private key is encrypted with a key for secrets. */
  StoredAuthority create(String cluster, SecretsKey key) {
    KeyPair pair = newKeyPair();
    Instant now = clock.instant();
    X509Certificate certificate =
        CertificateSigner.authority(
            cluster, pair, now.minus(CLOCK_DIFFERENCE_MAX), now.plus(AUTHORITY_VALIDITY));
    try {
      return StoredAuthority.newBuilder()
          .setCertificate(ByteString.copyFrom(certificate.getEncoded()))
          .setPrivateKey(key.seal(BOUND_TO, pair.getPrivate().getEncoded()))
          .build();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("a new certificate cannot be encoded", e);
    }
  }

  /** Returns the change after which another authority issues all certificates. */
  EntryChange replacement(StoredAuthority next) {
    return NAMESPACE.put(ENTRY, next, revision());
  }

  /** Returns a number that changes with the authority; 0 if there is none yet. */
  long revision() {
    return entries.revision(NAMESPACE, ENTRY);
  }

  /** Creates a key pair for a node. */
  static KeyPair newKeyPair() {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp256r1"));
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has P-256", e);
    }
  }

  /**
   * Issues a certificate for a node.
   *
   * @param hosts host of the node's address; can include earlier ones
   * @return the certificate, then that of the authority
   * @throws IOException if this node cannot read the key of the authority
   */
  List<X509Certificate> issue(String node, PublicKey key, Collection<String> hosts)
      throws IOException {
    StoredAuthority stored =
        stored().orElseThrow(() -> new IOException("the cluster has no authority yet"));
    try {
      X509Certificate authority = certificate(stored.getCertificate().toByteArray());
      PrivateKey authorityKey =
          KeyFactory.getInstance("EC")
              .generatePrivate(
                  new PKCS8EncodedKeySpec(secretsKey.open(BOUND_TO, stored.getPrivateKey())));
      return List.of(
          CertificateSigner.node(
              authority, authorityKey, node, key, hosts, clock.instant().plus(VALIDITY)),
          authority);
    } catch (GeneralSecurityException e) {
      throw new IOException("the authority of the cluster is damaged", e);
    }
  }

  /** Writes the secrets key to a file, unless the file exists. */
  void copySecretsKey(Path file) throws IOException {
    PrivateFiles.createIfMissing(file, secretsKey.text());
  }

  /** Returns the certificate of the authority; empty if there is none yet. */
  Optional<X509Certificate> certificate() throws IOException {
    Optional<StoredAuthority> stored = stored();
    return stored.isEmpty()
        ? Optional.empty()
        : Optional.of(certificate(stored.get().getCertificate().toByteArray()));
  }

  private Optional<StoredAuthority> stored() {
    return entries.value(NAMESPACE, ENTRY);
  }

  /** Parses a certificate. */
  static X509Certificate certificate(byte[] encoded) throws IOException {
    try {
      return (X509Certificate)
          CertificateFactory.getInstance("X.509")
              .generateCertificate(new ByteArrayInputStream(encoded));
    } catch (CertificateException e) {
      throw new IOException("invalid certificate", e);
    }
  }
}
