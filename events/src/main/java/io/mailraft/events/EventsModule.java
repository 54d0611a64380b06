package io.mailraft.events;

import io.mailraft.config.MailraftConfig;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.delivery.dns.DnsResolver;
import io.mailraft.events.log.DeliveryLog;
import io.mailraft.events.webhook.AccountWebhooks;
import io.mailraft.events.webhook.WebhookClient;
import io.mailraft.events.webhook.WebhookControl;
import io.mailraft.events.webhook.WebhookSenders;
import io.mailraft.queue.QueueFeedback;
import io.mailraft.runtime.task.PeriodicTasks;
import io.mailraft.runtime.tls.HttpClients;
import io.mailraft.security.account.AccountStore;
import io.mailraft.security.secrets.SecretStore;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.InstantSource;

/** Creates, starts and stops the readers of the event stream: webhooks and the delivery log. */
public final class EventsModule implements AutoCloseable {
  private final AccountWebhooks accountWebhooks;
  private final WebhookSenders webhooks;
  private final WebhookControl webhookControl;
  private final DeliveryLog deliveryLog;

  /** Creates the parts. */
  public EventsModule(
      MailraftConfig config,
      QueueFeedback queue,
      SecretStore secrets,
      AccountStore accounts,
      DnsResolver dns,
      HttpClients httpClients,
      InstantSource clock,
      MeterRegistry metrics) {
    this.accountWebhooks =
        new AccountWebhooks(
            queue.entries(),
            secrets,
            accounts,
            () -> queue.settings().orElse(ClusterDocumentSettings.NONE).selfService(),
            clock);
    accounts.register(accountWebhooks);
    WebhookClient client =
        new WebhookClient(
            dns,
            config.delivery().refusedNetworks(),
            accountWebhooks::secretsOf,
            httpClients.authorities(),
            clock);
    this.webhooks = new WebhookSenders(queue, accountWebhooks, client, clock, metrics);
    this.webhookControl = new WebhookControl(queue, accountWebhooks, client, clock);
    this.deliveryLog =
        new DeliveryLog(queue, secrets, config.node().dataDir().resolve("delivery-log"), clock);
  }

  /** Returns the webhooks of accounts. Start them after the join, before the node accepts mail. */
  public AccountWebhooks accountWebhooks() {
    return accountWebhooks;
  }

  /** Returns the commands of operators for webhooks. */
  public WebhookControl webhookControl() {
    return webhookControl;
  }

  /** Returns the delivery log. */
  public DeliveryLog deliveryLog() {
    return deliveryLog;
  }

  /** Starts the webhooks and the delivery log. The node must have joined. */
  public void start(PeriodicTasks tasks) {
    webhooks.start(tasks);
    deliveryLog.start(tasks);
  }

  /** Begins to stop the webhooks. Does not wait. */
  public void stop() {
    webhooks.stop();
  }

  /** Waits for the requests of webhooks; see {@link WebhookSenders#close}. */
  @Override
  public void close() {
    webhooks.close();
  }
}
