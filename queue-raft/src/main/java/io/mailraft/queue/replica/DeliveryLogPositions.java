package io.mailraft.queue.replica;

import io.mailraft.api.log.EntryBackup;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.queue.control.Namespace;
import io.mailraft.queue.control.Namespace.Row;
import io.mailraft.queue.shard.TimelineReader.Position;
import io.mailraft.queue.shard.UnreadEvents;
import io.mailraft.replication.store.ReadView;
import java.util.Optional;

/** Positions in the event stream up to which the files of the delivery log are on disk. */
public final class DeliveryLogPositions {
  /** Namespace of the key-value store with a position for the number of each shard. */
  public static final Namespace<Position> NAMESPACE =
      Namespace.ofText("delivery-log", EntryBackup.BACKUP_OMITTED)
          .as(text -> EventCursor.parse(text).of(0), EventCursor::format);

  private DeliveryLogPositions() {}

  /**
   * Returns the events of a shard that the delivery log or a webhook still needs.
   *
   * @param control applied state of the control group
   * @param shards number of shards, which share the size
   */
  static Optional<UnreadEvents> unread(
      ReadView control, ClusterDocumentSettings document, int shard, int shards) {
    Optional<UnreadEvents> ofWebhooks =
        WebhookPositions.unread(control, document.webhooks(), shard, shards);
    if (!document.deliveryLog().enabled()) {
      return ofWebhooks;
    }
    Position logged =
        NAMESPACE.get(control, String.valueOf(shard)).map(Row::value).orElse(Position.START);
    return ofWebhooks
        .filter(events -> events.after().compareTo(logged) < 0)
        .or(() -> Optional.of(new UnreadEvents(logged, document.webhooks().bytesMax() / shards)));
  }
}
