package io.mailraft.security.join;

import com.google.common.base.Throwables;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.node.PeerCertificateFiles;
import io.mailraft.config.value.HostPort;
import io.mailraft.delivery.route.SystemSource;
import io.mailraft.queue.ClusterMembership;
import io.mailraft.replication.raft.auth.PeerCertificates;
import io.mailraft.replication.raft.member.Member;
import io.mailraft.runtime.health.Findings;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.security.secrets.SecretsKey;
import io.mailraft.security.secrets.SecretsKeyAgreement;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Admission of new nodes, the certificate of this one, and the rotation of the keys. */
public final class NodeJoins {
  private static final Logger LOG = LoggerFactory.getLogger(NodeJoins.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  private final MailraftConfig config;
  private final ClusterMembership queue;
  private final SecretsKey secretsKey;
  private final ClusterAuthority authority;
  private final JoinTokens tokens;
  private final CertificateRenewal certificate;
  private final JoinTokenIssuer issuer;
  private final SecretsKeyAgreement agreement;
  private final KeyRotations rotations;
  private final RotationMember rotationMember;
  private final RotationLeader rotationLeader;
  private volatile Optional<String> secretsKeyFailure = Optional.empty();
  private volatile BiConsumer<String, String> onJoin = (_, _) -> {};
  private volatile long flushedAuthorityRevision;

  public NodeJoins(
      MailraftConfig config,
      ClusterMembership queue,
      SecretsKey secretsKey,
      SecretsKeyAgreement agreement) {
    this.config = config;
    this.queue = queue;
    this.secretsKey = secretsKey;
    InstantSource clock = queue.clusterClock();
    String node = config.node().id();
    this.authority = new ClusterAuthority(secretsKey, agreement, queue.entries(), clock);
    this.tokens = new JoinTokens(queue.entries(), name -> queue.members().member(name), clock);
    this.certificate =
        new CertificateRenewal(
            node,
            PeerCertificateFiles.issued(config.node().dataDir()),
            authority,
            config
                .node()
                .secretsKeyFile()
                .orElseGet(() -> config.node().dataDir().resolve("secrets.key")),
            queue.address(),
            this::nextAddress,
            clock);
    this.issuer =
        new JoinTokenIssuer(
            node,
            config.cluster().name(),
            queue,
            authority,
            certificate,
            tokens,
            SystemSource.defaults(),
            this::listenAt,
            clock);
    this.agreement = agreement;
    Path data = config.node().dataDir();
    this.rotations = new KeyRotations(data, queue, secretsKey, agreement);
    this.rotationMember = new RotationMember(node, data, queue, secretsKey, agreement, certificate);
    this.rotationLeader =
        new RotationLeader(config.cluster().name(), queue, secretsKey, authority, tokens);
  }

  public KeyRotations rotations() {
    return rotations;
  }

  /** Adds the certificates for connections to other nodes, and an unusable key for secrets. */
  public void check(Findings findings) {
    queue.peerCertificates().ifPresent(used -> used.expiries().forEach(findings::add));
    String text = "Cannot load the key for secrets; the previous key stays in use";
    secretsKeyFailure.ifPresent(error ->
        findings.add(
            Problem.ofNode(Kind.FILE, Severity.WARNING, text)
                .withCause(error)
                .withRemedy(
                    "correct the file or its permissions before the next restart; the node tries again by itself")));
  }

  private void reloadSecretsKey() throws IOException {
    try {
      secretsKey.reload();
      secretsKeyFailure = Optional.empty();
    } catch (IOException e) {
      secretsKeyFailure = Optional.of(String.valueOf(e.getMessage()));
      throw e;
    }
  }

  /** Returns the address on which this node listens for other nodes after its next start. */
  private HostPort nextAddress() {
    return queue.members().list().stream()
        .filter(member -> member.name().equals(config.node().id()))
        .map(Member::address)
        .findFirst()
        .orElseGet(queue::address);
  }

  public JoinTokenIssuer tokens() {
    return issuer;
  }

  /**
   * Renews the certificate from now on, if the cluster issues it. Call this method before the node
   * joins its cluster: other nodes reject an expired certificate.
   */
  public void renewCertificate(PeriodicTasks tasks) {
    certificate.start(
        tasks, () -> queue.peerCertificates().filter(PeerCertificates::issued).isPresent());
  }

  /**
   * Writes a new authority to disk. After a crash, the log is applied only if there is a leader. If
   * the certificates have expired meanwhile, there is none until each node has renewed its own.
   */
  private void flushAuthority() {
    long revision = authority.revision();
    if (revision != flushedAuthorityRevision) {
      queue.flushControlGroup();
      flushedAuthorityRevision = revision;
    }
  }

  /**
   * Starts the periodic tasks. Admits new nodes from now on, if connections between nodes use TLS.
   *
   * @param onJoin called with the address and the name of each admitted node
   */
  public void start(PeriodicTasks tasks, BiConsumer<String, String> onJoin) {
    // One thread, because these tasks read and replace the same keys.
    PeriodicTasks keys = tasks.group(Thread.ofVirtual().name("keys"));
    flushAuthority();
    keys.every("authority-flush", INTERVAL, this::flushAuthority);
    keys.every("secrets-key-reload", INTERVAL, this::reloadSecretsKey);
    keys.every("secrets-key-report", INTERVAL, agreement::announce);
    keys.every("join-token-cleanup", INTERVAL, () -> tokens.deleteUsed(config.node().id()));
    keys.every("key-rotation-member", INTERVAL, rotationMember::review);
    keys.every("key-rotation-leader", INTERVAL, rotationLeader::review);
    this.onJoin = onJoin;
    admit();
  }

  /** Admits nodes at an address from now on. Returns false if that needs a restart. */
  private boolean listenAt(HostPort address) {
    try {
      queue.listenAt(
          address, config.cluster().listen(), PeerCertificateFiles.issued(config.node().dataDir()));
    } catch (IOException e) {
      // The settings of the next start can have another cluster.listen.
      LOG.warn(
          "cannot listen for other nodes address={} error=\"{}\"",
          config.cluster().listen().orElse(address),
          Throwables.getRootCause(e).getMessage());
      return false;
    }
    admit();
    return true;
  }

  private void admit() {
    Optional<PeerCertificates> used = queue.peerCertificates();
    if (used.isEmpty()) {
      return;
    }
    queue.admit(
        new Admission(
            config.cluster(),
            queue.members(),
            tokens,
            used.filter(PeerCertificates::issued).map(_ -> authority),
            secretsKey,
            queue::formatLevel,
            (address, node) -> onJoin.accept(address, node),
            queue.clusterClock()));
  }
}
