package io.mailraft.policy;

import io.mailraft.config.ListenerHostName;
import io.mailraft.config.MailraftConfig;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.feedback.SuppressionSettings;
import io.mailraft.config.zone.PoolSource;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.OutcomeSink;
import io.mailraft.delivery.engine.DeliveryEngine;
import io.mailraft.mail.smtp.SmtpReply;
import io.mailraft.mail.spool.Spool;
import io.mailraft.policy.hook.DeliveryHooks;
import io.mailraft.policy.hook.HookLogins;
import io.mailraft.policy.hook.HookWork;
import io.mailraft.policy.hook.Hooks;
import io.mailraft.policy.hook.plugin.PluginFiles;
import io.mailraft.policy.scan.ContentChecks;
import io.mailraft.policy.srs.SrsSenders;
import io.mailraft.policy.suppression.AutomaticSuppression;
import io.mailraft.policy.suppression.SuppressionAccounts;
import io.mailraft.policy.suppression.SuppressionFilter;
import io.mailraft.policy.suppression.SuppressionList;
import io.mailraft.queue.QueueMessages;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.Operation;
import io.mailraft.queue.model.OperationRequest;
import io.mailraft.queue.model.OwnerFilter;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.memory.HeapShare;
import io.mailraft.security.SecurityModule;
import io.mailraft.security.auth.AccessControl;
import io.mailraft.security.auth.HostNameCheck;
import io.mailraft.security.secrets.SecretStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** Creates and starts the parts of a node that decide about clients, messages and deliveries. */
public final class PolicyModule implements AutoCloseable {

  private static final SmtpReply SUPPRESSION_CHANGED =
      SmtpReply.of(451, "4.3.5", "The suppression list has changed");

  private final NodeContext context;
  private final QueueMessages queue;
  private final OutcomeSink outcomes;
  private final Spool spool;
  private final SrsSenders forwardedSenders;
  private final Hooks hooks;
  private final AccessControl access;
  private final SuppressionList suppressionList;
  private final DeliveryHooks deliveryHooks;
  private final AutomaticSuppression automaticSuppression;

  /**
   * Creates the parts.
   *
   * @param plugins directory with the jars of plugins; may be missing
   * @param outcomes passes outcomes to the queue
   * @throws IOException if the users file or the spool cannot be used
   */
  public PolicyModule(
      NodeContext context,
      SecurityModule security,
      Path plugins,
      OutcomeSink outcomes,
      HookWork work)
      throws IOException {
    this.context = context;
    this.queue = context.queue();
    this.outcomes = outcomes;
    MailraftConfig config = context.config();
    SecretStore secrets = security.secrets();
    this.spool =
        new Spool(config.node().dataDir(), config.queue().minFreeBytes(), HeapShare.SPOOL.limit());
    this.forwardedSenders = new SrsSenders(queue::settings, secrets, context.clock());
    this.hooks =
        new Hooks(
            context.httpClients(),
            context.node(),
            spool,
            new PluginFiles(plugins),
            secrets::get,
            new ContentChecks(
                context.httpClients(),
                secrets::get,
                config.smtp().getFirst().hostname(),
                context.metrics()),
            forwardedSenders,
            security.providedKeys()::store,
            context.metrics());
    this.access =
        new AccessControl(
            config.access(),
            queue.entries(),
            secrets,
            new HookLogins(hooks::acquire, hooks::isLoaded),
            security.acme().identity(),
            context.tasks(),
            context.clock());
    context.health().add("access-files", access::checkFiles);
    context
        .health()
        .add(
            "host-names",
            findings ->
                HostNameCheck.check(
                    ListenerHostName.all(
                        config, queue.settings().orElse(ClusterDocumentSettings.NONE)),
                    access.identities(),
                    security.acme()::remedy,
                    findings));
    this.suppressionList =
        new SuppressionList(queue.entries(), this::suppressionSettings, context.clock());
    queue.entries().onChange(SuppressionList.NAMESPACE, suppressionList);
    this.deliveryHooks =
        new DeliveryHooks(
            hooks::acquire,
            hooks.firstApplied(),
            this::sources,
            zone -> context.router().get().zones().contains(zone),
            outcomes,
            this::applyAfterClaim,
            work);
    this.automaticSuppression =
        new AutomaticSuppression(
            suppressionList,
            deliveryHooks,
            this::suppressionSettings,
            queue.entries(),
            context.clock());
  }

  private SuppressionSettings suppressionSettings() {
    return queue
        .settings()
        .map(ClusterDocumentSettings::suppression)
        .orElse(SuppressionSettings.NONE);
  }

  private void applyAfterClaim(Claim claim, Operation operation, String reason)
      throws QueueException {
    var _ =
        queue
            .operations(OwnerFilter.ALL)
            .apply(
                new OperationRequest(operation, reason),
                MessageId.parse(claim.messageId()),
                claim.seq());
  }

  /** Returns the sources of this node in the pool of a zone. */
  private List<String> sources(String zone) {
    return queue
        .assignment()
        .map(assignment -> assignment.assignments().zones().getOrDefault(zone, List.of()))
        .orElse(List.of())
        .stream()
        .filter(share -> share.node().equals(context.node()))
        .flatMap(share -> share.sources().stream())
        .map(PoolSource::id)
        .toList();
  }

  /**
   * Creates the path of claims to the delivery engine: through the suppression list, then through
   * the hooks. Call before the queue is started.
   *
   * @param addFields adds header fields to the claims that are not suppressed
   */
  public Consumer<List<Claim>> createClaimPath(
      DeliveryEngine delivery, UnaryOperator<List<Claim>> addFields) {
    SuppressionFilter suppressed =
        new SuppressionFilter(
            suppressionList,
            outcomes,
            matching -> delivery.returnWaiting(matching, SUPPRESSION_CHANGED),
            context.metrics());
    queue.entries().onChange(SuppressionList.NAMESPACE, suppressed);
    return claims ->
        deliveryHooks.offer(addFields.apply(suppressed.filter(claims)), delivery::offer);
  }

  /**
   * Waits until the hooks of the cluster document run, and starts the periodic tasks. The node must
   * have joined its cluster.
   */
  public void start() {
    hooks.firstApplied().join();
    queue.changes().addDerivedState(access::awaitCurrent);
    queue.changes().addDerivedState(forwardedSenders::refresh);
    queue.changes().addDerivedState(hooks::awaitCurrent);
    context.health().add("api-keys", access::checkKeys);
    context.health().add("hooks", hooks::check);
    automaticSuppression.start(context.tasks());
    forwardedSenders.start(context.tasks());
  }

  /** Returns the storage for content that is not submitted yet. */
  public Spool spool() {
    return spool;
  }

  /** Returns the envelope senders of forwarded mail. */
  public SrsSenders forwardedSenders() {
    return forwardedSenders;
  }

  /** Returns the hooks of the cluster document. */
  public Hooks hooks() {
    return hooks;
  }

  /** Returns the accounts and the certificates of listeners. */
  public AccessControl access() {
    return access;
  }

  /** Returns the suppression list. */
  public SuppressionList suppressionList() {
    return suppressionList;
  }

  /** Returns the names of the accounts in the suppression list. */
  public SuppressionAccounts suppressionAccounts() {
    return new SuppressionAccounts(access.authenticator());
  }

  /** Returns the receiver of outcomes, which passes them to the hooks and to the queue. */
  public AutomaticSuppression automaticSuppression() {
    return automaticSuppression;
  }

  /** Stops the hooks and the checks of passwords. Call after the listeners have stopped. */
  @Override
  public void close() {
    hooks.close();
    access.close();
  }
}
