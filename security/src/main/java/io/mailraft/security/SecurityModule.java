package io.mailraft.security;

import io.mailraft.config.MailraftConfig;
import io.mailraft.delivery.Claim;
import io.mailraft.queue.ClusterMembership;
import io.mailraft.runtime.health.HealthChecks;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.security.acme.AcmeFollower;
import io.mailraft.security.domain.DkimKeySelector;
import io.mailraft.security.domain.DkimKeys;
import io.mailraft.security.domain.DkimTasks;
import io.mailraft.security.domain.DomainStore;
import io.mailraft.security.domain.DomainVerifier;
import io.mailraft.security.domain.Domains;
import io.mailraft.security.domain.FeedbackIds;
import io.mailraft.security.domain.MissingRecords;
import io.mailraft.security.domain.ProvidedKeys;
import io.mailraft.security.join.NodeJoins;
import io.mailraft.security.secrets.GeneratedKey;
import io.mailraft.security.secrets.SecretCheck;
import io.mailraft.security.secrets.SecretStore;
import io.mailraft.security.secrets.SecretsKey;
import io.mailraft.security.secrets.SecretsKeyAgreement;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.function.Predicate;

/** Creates and starts the parts of a node for secrets, DKIM keys and the admission of nodes. */
public final class SecurityModule {
  private final String node;
  private final ClusterMembership queue;
  private final SecretsKey secretsKey;
  private final SecretsKeyAgreement agreement;
  private final SecretStore secrets;
  private final Domains domains;
  private final ProvidedKeys providedKeys;
  private final FeedbackIds feedbackIds;
  private final NodeJoins joins;
  private final AcmeFollower acme;

  /**
   * Reads the key for secrets, or creates it.
   *
   * @throws IOException if the file of the key cannot be used
   */
  public SecurityModule(MailraftConfig config, ClusterMembership queue, InstantSource clock)
      throws IOException {
    this.node = config.node().id();
    this.queue = queue;
    this.secretsKey = SecretsKey.open(config.secretsKeyFile());
    this.agreement =
        new SecretsKeyAgreement(
            node,
            secretsKey,
            config.node().secretsKeyFile().isPresent(),
            queue.entries(),
            () -> queue.cluster().liveNames());
    this.secrets = new SecretStore(secretsKey, agreement, queue.entries());
    DomainStore store = new DomainStore(queue.entries());
    this.domains =
        new Domains(
            store, new DkimKeys(secretsKey, agreement, store, clock), queue::settings, clock);
    this.providedKeys = new ProvidedKeys(secretsKey, agreement, queue.entries(), clock);
    this.feedbackIds = new FeedbackIds(queue::settings, secrets);
    this.acme = new AcmeFollower(config, queue, secrets);
    this.joins = new NodeJoins(config, queue, secretsKey, agreement);
  }

  /**
   * Creates the selector of the keys that sign a delivery, with parameters as for its constructor.
   */
  public DkimKeySelector createKeySelector(
      Predicate<Claim> isForwarded, Predicate<String> hasAnyDomain) {
    return new DkimKeySelector(
        domains, providedKeys, feedbackIds, queue::settings, isForwarded, hasAnyDomain, node);
  }

  /**
   * Starts the tasks for DKIM keys, and the checks of keys and secrets. The node must have joined
   * its cluster.
   *
   * @param directory directory of key files; may be missing
   */
  public void start(
      PeriodicTasks tasks, HealthChecks checks, DomainVerifier verifier, Path directory) {
    DkimTasks dkim =
        new DkimTasks(domains, providedKeys, agreement, queue.entries(), verifier, directory);
    dkim.start(tasks);
    feedbackIds.refresh();
    queue.changes().addDerivedState(feedbackIds::refresh);
    tasks.every("feedback-id-key", GeneratedKey.REFRESH_INTERVAL, feedbackIds::refresh);
    checks.add("key-files", dkim::check);
    checks.add("dns-records", new MissingRecords(domains.store())::check);
    SecretCheck used = new SecretCheck(secrets);
    checks.add(
        "secrets",
        findings -> queue.settings().ifPresent(document -> used.check(document, findings)));
  }

  /** Returns the key that encrypts secrets. */
  public SecretsKey secretsKey() {
    return secretsKey;
  }

  /** Returns the comparison of this key with those of the other nodes. */
  public SecretsKeyAgreement keyAgreement() {
    return agreement;
  }

  /** Returns the secrets of the cluster. */
  public SecretStore secrets() {
    return secrets;
  }

  /** Returns the sender domains of the cluster. */
  public Domains domains() {
    return domains;
  }

  /** Returns the DKIM keys that applications provide for single messages. */
  public ProvidedKeys providedKeys() {
    return providedKeys;
  }

  /** Returns the values of the field Feedback-ID. */
  public FeedbackIds feedbackIds() {
    return feedbackIds;
  }

  /** Returns the certificate that the cluster orders. */
  public AcmeFollower acme() {
    return acme;
  }

  /** Returns the admission of nodes, and the rotation of the keys. */
  public NodeJoins joins() {
    return joins;
  }
}
