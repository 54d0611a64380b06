package io.mailraft.feedback.webhook;

import io.mailraft.api.EventNames;
import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.Envelope;
import io.mailraft.config.hook.EventFilter;
import io.mailraft.config.quota.Quotas;
import io.mailraft.queue.model.ListedDelivery;
import io.mailraft.queue.model.MessageEvent;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.MessageOwner;
import io.mailraft.queue.query.MessageHistory;
import java.util.List;

/** Selection of the events that match a filter. */
public final class EventSelector {
  private final EventFilter filter;
  private final MessageHistory history;

  /** Creates a selector. The history has the zones of a message's deliveries. */
  public EventSelector(EventFilter filter, MessageHistory history) {
    this.filter = filter;
    this.history = history;
  }

  /** Returns whether an event matches the filter. */
  public boolean matches(MessageEvent event) {
    if (!matches(filter.types(), EventNames.of(event.what()))) {
      return false;
    }
    if (event.message().id().equals(MessageId.CLUSTER)) {
      AddClusterEvent cluster = event.what().getCluster();
      return filter.tags().isEmpty()
          && matches(filter.accounts(), Quotas.account(cluster.getAccount()))
          && matches(filter.zones(), cluster.getZone());
    }
    Envelope envelope = event.message().envelope();
    return matches(filter.accounts(), Quotas.account(MessageOwner.userName(envelope)))
        && (filter.tags().isEmpty()
            || envelope.getTagsList().stream().anyMatch(filter.tags()::contains))
        && (filter.zones().isEmpty() || matchesZone(event));
  }

  private static boolean matches(List<String> allowed, String value) {
    return allowed.isEmpty() || allowed.contains(value);
  }

  private boolean matchesZone(MessageEvent event) {
    if (event.what().getSeq() > 0) {
      return filter.zones().contains(event.what().getZone());
    }
    return history.deliveries(event.message().id(), 1, MessageHistory.PAGE_MAX).stream()
        .map(ListedDelivery::delivery)
        .anyMatch(delivery -> filter.zones().contains(delivery.getZone()));
  }
}
