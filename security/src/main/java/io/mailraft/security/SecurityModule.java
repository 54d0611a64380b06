package io.mailraft.security;

import io.mailraft.config.MailraftConfig;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.dns.DnsResolver;
import io.mailraft.queue.ClusterMembership;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.security.dkim.DkimKeySelector;
import io.mailraft.security.dkim.DkimKeys;
import io.mailraft.security.dkim.DkimTasks;
import io.mailraft.security.dkim.ProvidedKeys;
import io.mailraft.security.join.NodeJoins;
import io.mailraft.security.secrets.SecretStore;
import io.mailraft.security.secrets.SecretsKey;
import io.mailraft.security.secrets.SecretsKeyAgreement;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.function.Predicate;

/** Creates and starts the parts of a node for secrets, DKIM keys and the admission of nodes. */
public final class SecurityModule {
  private final String node;
  private final ClusterMembership queue;
  private final InstantSource clock;
  private final SecretsKey secretsKey;
  private final SecretsKeyAgreement agreement;
  private final SecretStore secrets;
  private final DkimKeys dkimKeys;
  private final ProvidedKeys providedKeys;
  private final NodeJoins joins;

  /**
   * Reads the key for secrets, or creates it.
   *
   * @throws IOException if the file of the key cannot be used
   */
  public SecurityModule(MailraftConfig config, ClusterMembership queue, InstantSource clock)
      throws IOException {
    this.node = config.node().id();
    this.queue = queue;
    this.clock = clock;
    this.secretsKey = SecretsKey.open(config.secretsKeyFile());
    this.agreement =
        new SecretsKeyAgreement(
            node,
            secretsKey,
            config.node().secretsKeyFile().isPresent(),
            queue.entries(),
            this::liveNodes);
    this.secrets = new SecretStore(secretsKey, agreement, queue.entries());
    this.dkimKeys = new DkimKeys(secretsKey, agreement, queue.entries(), clock);
    this.providedKeys = new ProvidedKeys(secretsKey, agreement, queue.entries(), clock);
    this.joins = new NodeJoins(config, queue, secretsKey, agreement);
  }

  private List<String> liveNodes() {
    return queue.cluster().nodes().values().stream()
        .filter(NodeRecord::live)
        .map(NodeRecord::name)
        .toList();
  }

  /**
   * Creates the selector of the keys that sign a delivery. Call before the queue is started.
   *
   * @param isForwarded returns whether a delivery belongs to mail from outside that is forwarded
   */
  public DkimKeySelector createKeySelector(Predicate<Claim> isForwarded) {
    DkimKeySelector signingKeys =
        new DkimKeySelector(
            dkimKeys,
            providedKeys,
            () -> queue.settings().flatMap(ClusterDocumentSettings::dkimProvider),
            isForwarded,
            node);
    queue.entries().onChange(DkimKeys.NAMESPACE, signingKeys);
    return signingKeys;
  }

  /**
   * Starts the tasks for DKIM keys. The node must have joined its cluster.
   *
   * @param directory directory of key files; may be missing
   */
  public void startDkimTasks(PeriodicTasks tasks, DnsResolver dns, Path directory) {
    new DkimTasks(dkimKeys, providedKeys, agreement, queue.entries(), dns, directory, clock)
        .start(tasks);
  }

  /** Returns the key that encrypts secrets. */
  public SecretsKey secretsKey() {
    return secretsKey;
  }

  /** Returns the secrets of the cluster. */
  public SecretStore secrets() {
    return secrets;
  }

  /** Returns the DKIM keys of the cluster. */
  public DkimKeys dkimKeys() {
    return dkimKeys;
  }

  /** Returns the DKIM keys that applications provide for single messages. */
  public ProvidedKeys providedKeys() {
    return providedKeys;
  }

  /** Returns the admission of nodes, and the rotation of the keys. */
  public NodeJoins joins() {
    return joins;
  }
}
