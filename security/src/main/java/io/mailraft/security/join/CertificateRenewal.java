package io.mailraft.security.join;

import io.mailraft.config.node.PeerCertificateFiles;
import io.mailraft.config.value.HostPort;
import io.mailraft.replication.raft.auth.PeerCertificates;
import io.mailraft.runtime.task.PeriodicTasks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Renewal of this node's certificate, if the cluster issues it. A certificate is replaced after a
 * third of its validity, or if the host of the node has changed. Only a rotation changes its key,
 * because the other nodes compare it. New connections use it within a second ({@link
 * PeerCertificates}).
 */
public final class CertificateRenewal {
  private static final Logger LOG = LoggerFactory.getLogger(CertificateRenewal.class);

  /**
   * Short, because a node with an expired certificate is cut off. The check at its start can fail,
   * or see a clock that is corrected a moment later.
   */
  private static final Duration INTERVAL = Duration.ofSeconds(2);

  /** Remaining validity below which a certificate is renewed. */
  private static final Duration REMAINING_MIN =
      ClusterAuthority.VALIDITY.multipliedBy(2).dividedBy(3);

  private final String node;
  private final PeerCertificateFiles files;
  private final ClusterAuthority authority;
  private final Path secretsKeyFile;
  private final HostPort inForce;
  private final Supplier<HostPort> address;
  private final InstantSource clock;

  /**
   * @param node name of this node
   * @param files files of the certificate
   * @param secretsKeyFile file of the secrets key of a node with a certificate
   * @param inForce address for other nodes with which this process has started
   * @param address returns the address of this node after its next start
   * @param clock clock of the cluster
   */
  public CertificateRenewal(
      String node,
      PeerCertificateFiles files,
      ClusterAuthority authority,
      Path secretsKeyFile,
      HostPort inForce,
      Supplier<HostPort> address,
      InstantSource clock) {
    this.node = node;
    this.files = files;
    this.authority = authority;
    this.secretsKeyFile = secretsKeyFile;
    this.inForce = inForce;
    this.address = address;
    this.clock = clock;
  }

  /**
   * Starts the checks.
   *
   * @param isUsed returns whether the node uses a certificate from the cluster
   */
  public void start(PeriodicTasks tasks, BooleanSupplier isUsed) {
    tasks.every(
        "certificate-renewal",
        INTERVAL,
        () -> {
          if (isUsed.getAsBoolean()) {
            renewIfNeeded(address.get().host());
          }
        });
  }

  /**
   * Replaces the certificate if it is missing, expires soon, or is not valid for all hosts.
   *
   * @param next host of this node after its next start
   * @throws IOException if the cluster has no authority, or a file cannot be written
   */
  synchronized void renewIfNeeded(String next) throws IOException {
    Set<String> names = new LinkedHashSet<>(List.of(inForce.host(), next));
    if (!Files.exists(files.certificate())) {
      // Without a certificate, nodes on one machine share the key, in another file.
      authority.copySecretsKey(secretsKeyFile);
      KeyPair pair = ClusterAuthority.newKeyPair();
      List<X509Certificate> chain = authority.issue(node, pair.getPublic(), names);
      IssuedCertificate.writeAuthorities(files, List.of(chain.getLast()));
      write(pair, chain, "missing");
      return;
    }
    X509Certificate current = PeerCertificates.certificates(files.certificate()).getFirst();
    Instant expires = current.getNotAfter().toInstant();
    if (clock.instant().plus(REMAINING_MIN).isAfter(expires)) {
      renew(names, "expires " + expires);
    } else if (!names.stream().allMatch(name -> PeerCertificates.isFor(current, name))) {
      renew(names, "new address");
    }
  }

  /** Replaces the certificate by one for another key, from the current authority. */
  synchronized void replaceKey(KeyPair pair) throws IOException {
    replace(pair, new LinkedHashSet<>(List.of(inForce.host(), address.get().host())), "rotation");
  }

  /** Returns the fingerprint of the key of this node. */
  String key() throws IOException {
    return PeerCertificates.fingerprint(
        PeerCertificates.certificates(files.certificate()).getFirst().getPublicKey());
  }

  private void renew(Set<String> names, String reason) throws IOException {
    PeerCertificates current = PeerCertificates.open(files);
    replace(new KeyPair(current.certificate().getPublicKey(), current.privateKey()), names, reason);
  }

  private void replace(KeyPair pair, Set<String> names, String reason) throws IOException {
    List<X509Certificate> chain = authority.issue(node, pair.getPublic(), names);
    // After a crash, the replica of this node can have an authority that was replaced since.
    if (!PeerCertificates.certificates(files.authority()).contains(chain.getLast())) {
      throw new IOException("the authority of the cluster is not in " + files.authority());
    }
    write(pair, chain, reason);
  }

  private void write(KeyPair pair, List<X509Certificate> chain, String reason) throws IOException {
    new IssuedCertificate(pair.getPrivate(), chain).write(files);
    LOG.info(
        "certificate of this node issued hosts=[{}] until={} previous=\"{}\"",
        PeerCertificates.hosts(chain.getFirst()),
        chain.getFirst().getNotAfter().toInstant(),
        reason);
  }
}
