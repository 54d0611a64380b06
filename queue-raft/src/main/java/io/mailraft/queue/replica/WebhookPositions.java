package io.mailraft.queue.replica;

import io.mailraft.api.log.EntryBackup;
import io.mailraft.api.stored.StoredWebhook;
import io.mailraft.config.hook.WebhookConfig;
import io.mailraft.config.hook.Webhooks;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.shard.TimelineReader.Position;
import io.mailraft.queue.shard.UnreadEvents;
import io.mailraft.replication.store.ReadView;
import java.util.Comparator;
import java.util.Optional;

/**
 * Positions of the webhook endpoints in the event stream. They are part of the replicated state of
 * the endpoints, which the node that sends the events writes to the key-value store.
 */
public final class WebhookPositions {
  /** Namespace of the key-value store with a {@link StoredWebhook} for each endpoint. */
  public static final Namespace<StoredWebhook> NAMESPACE =
      Namespace.of("webhooks", StoredWebhook.parser(), EntryBackup.BACKUP_OMITTED);

  private WebhookPositions() {}

  /**
   * Returns whether an endpoint is disabled. A new URL in the cluster document enables the endpoint
   * again.
   */
  public static boolean isDisabled(WebhookConfig endpoint, StoredWebhook state) {
    return state.getDisabledUrl().equals(endpoint.url().toString());
  }

  /**
   * Returns the events of a shard that an enabled endpoint of the cluster document has not
   * received. Endpoints of accounts keep no events, because an account must not decide how much
   * history a node stores.
   *
   * @param control applied state of the control group
   * @param shards number of shards, which share the size
   */
  static Optional<UnreadEvents> unread(ReadView control, Webhooks webhooks, int shard, int shards) {
    return webhooks.endpoints().values().stream()
        .flatMap(endpoint ->
            NAMESPACE
                .get(control, endpoint.name())
                .map(Row::value)
                .filter(state -> !isDisabled(endpoint, state))
                .map(state -> EventCursor.parse(state.getCursor()).of(shard))
                .stream())
        .min(Comparator.<Position>naturalOrder())
        .map(first -> new UnreadEvents(first, webhooks.bytesMax() / shards));
  }
}
