package io.mailraft.queue.replica;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.mailraft.api.stored.StoredWebhook;
import io.mailraft.config.hook.WebhookConfig;
import io.mailraft.config.hook.Webhooks;
import io.mailraft.queue.control.KeyValueTable;
import io.mailraft.queue.raft.ApplyException;
import io.mailraft.queue.shard.TimelineReader.Position;
import io.mailraft.queue.shard.UnreadEvents;
import io.mailraft.queue.store.ReadView;
import java.util.Comparator;
import java.util.Optional;

/**
 * Positions of the webhook endpoints in the event stream. They are part of the replicated state of
 * the endpoints, which the node that sends the events writes to the key-value store.
 */
public final class WebhookPositions {
  /** Namespace of the key-value store with a {@link StoredWebhook} for each endpoint. */
  public static final String NAMESPACE = "webhooks";

  private WebhookPositions() {}

  /** Parses the state of an endpoint. */
  public static StoredWebhook parse(ByteString value) {
    try {
      return StoredWebhook.parseFrom(value);
    } catch (InvalidProtocolBufferException e) {
      throw new ApplyException("cannot parse the state of a webhook", e);
    }
  }

  /**
   * Returns whether an endpoint is disabled. A new URL in the cluster document enables the endpoint
   * again.
   */
  public static boolean isDisabled(WebhookConfig endpoint, StoredWebhook state) {
    return state.getDisabledUrl().equals(endpoint.url().toString());
  }

  /**
   * Returns the events of a shard that an enabled endpoint has not received.
   *
   * @param control applied state of the control group
   * @param shards number of shards, which share the size
   */
  static Optional<UnreadEvents> unread(ReadView control, Webhooks webhooks, int shard, int shards) {
    return webhooks.endpoints().values().stream()
        .flatMap(
            endpoint ->
                KeyValueTable.get(control, NAMESPACE, endpoint.name())
                    .map(row -> parse(row.value()))
                    .filter(state -> !isDisabled(endpoint, state))
                    .map(state -> EventCursor.parse(state.getCursor()).of(shard))
                    .stream())
        .min(Comparator.<Position>naturalOrder())
        .map(first -> new UnreadEvents(first, webhooks.bytesMax() / shards));
  }
}
