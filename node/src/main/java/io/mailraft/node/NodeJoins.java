package io.mailraft.node;

import io.mailraft.config.HostPort;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.PeerCertificateFiles;
import io.mailraft.node.admin.AuditEntries;
import io.mailraft.node.join.Admission;
import io.mailraft.node.join.CertificateRenewal;
import io.mailraft.node.join.ClusterAuthority;
import io.mailraft.node.join.JoinTokenIssuer;
import io.mailraft.node.join.JoinTokens;
import io.mailraft.node.secrets.SecretsKey;
import io.mailraft.node.secrets.SecretsKeyAgreement;
import io.mailraft.queue.Queue;
import io.mailraft.queue.QueueException;
import io.mailraft.queue.raft.Member;
import io.mailraft.queue.raft.PeerCertificates;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Admission of new nodes, and the certificate of this one. */
final class NodeJoins implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeJoins.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  private final MailraftConfig config;
  private final Queue queue;
  private final SecretsKey secretsKey;
  private final ClusterAuthority authority;
  private final JoinTokens tokens;
  private final CertificateRenewal certificate;
  private final JoinTokenIssuer issuer;
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(Thread.ofVirtual().name("keys").factory());

  NodeJoins(
      MailraftConfig config, Queue queue, SecretsKey secretsKey, SecretsKeyAgreement agreement) {
    this.config = config;
    this.queue = queue;
    this.secretsKey = secretsKey;
    InstantSource clock = queue.clusterClock();
    String node = config.node().id();
    this.authority = new ClusterAuthority(secretsKey, agreement, queue::entries, clock);
    this.tokens = new JoinTokens(queue::entries, name -> queue.members().member(name), clock);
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
            DefaultAddresses.find(),
            clock);
  }

  /** Returns the address on which this node listens for other nodes after its next start. */
  private HostPort nextAddress() {
    return queue.members().list().stream()
        .filter(member -> member.name().equals(config.node().id()))
        .map(Member::address)
        .findFirst()
        .orElseGet(queue::address);
  }

  JoinTokenIssuer tokens() {
    return issuer;
  }

  /**
   * Renews the certificate from now on, if the cluster issues it. Call this method before the node
   * joins its cluster: other nodes reject an expired certificate.
   */
  void renewCertificate() {
    if (queue.peerCertificates().filter(PeerCertificates::issued).isPresent()) {
      certificate.start();
    }
  }

  private void review() {
    try {
      tokens.deleteUsed(config.node().id());
    } catch (QueueException e) {
      LOG.debug("used join token not deleted, retrying", e);
    } catch (RuntimeException e) {
      LOG.warn("used join token not deleted, retrying", e);
    }
  }

  /**
   * Starts the periodic tasks. Admits new nodes from now on, if connections between nodes use TLS.
   */
  void start(AuditEntries audit) {
    var _ =
        thread.scheduleWithFixedDelay(this::review, 0, INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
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
            (address, node) -> audit.add("join token", address, "join node", node),
            InstantSource.system()));
  }

  @Override
  public void close() {
    thread.shutdownNow();
    certificate.close();
  }
}
