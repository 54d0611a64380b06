package io.mailraft.events.webhook;

import io.mailraft.api.EventNames;
import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.Envelope;
import io.mailraft.config.hook.EventFilter;
import io.mailraft.queue.model.ListedDelivery;
import io.mailraft.queue.model.MessageEvent;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.MessageOwner;
import io.mailraft.queue.query.MessageHistory;
import io.mailraft.runtime.flow.AccountIds;
import java.util.List;
import java.util.Optional;

/** Selection of the events that match a filter. */
public final class EventSelector {
  private final EventFilter filter;
  private final Optional<String> owner;
  private final MessageHistory history;

  /** Creates a selector. The history has the zones of a message's deliveries. */
  public EventSelector(EventFilter filter, MessageHistory history) {
    this(filter, Optional.empty(), history);
  }

  /**
   * @param owner id of the only account whose events match
   */
  EventSelector(EventFilter filter, Optional<String> owner, MessageHistory history) {
    this.owner = owner;
    this.filter = filter;
    this.history = history;
  }

  /** Returns whether an event matches the filter. */
  public boolean matches(MessageEvent event) {
    if ((owner.isPresent() && !owner.equals(owner(event)))
        || (event.isCopy() && (owner.isPresent() || !filter.accounts().isEmpty()))
        || !matches(filter.types(), EventNames.of(event.what()))
        || !matches(filter.accounts(), account(event))
        || (!filter.accounts().isEmpty()
            && owner(event).filter(history.accounts()::isReplaced).isPresent())) {
      return false;
    }
    if (event.message().id().equals(MessageId.CLUSTER)) {
      AddClusterEvent cluster = event.what().getCluster();
      return filter.tags().isEmpty() && matches(filter.zones(), cluster.getZone());
    }
    Envelope envelope = event.message().envelope();
    return (filter.tags().isEmpty()
            || envelope.getTagsList().stream().anyMatch(filter.tags()::contains))
        && (filter.zones().isEmpty() || matchesZone(event));
  }

  /** Returns the id of the account that may read an event; empty if only operators may. */
  private static Optional<String> owner(MessageEvent event) {
    return event.message().id().equals(MessageId.CLUSTER)
        ? Optional.of(event.what().getCluster().getAccountId()).filter(id -> !id.isEmpty())
        : MessageOwner.of(event.message().envelope());
  }

  /** Returns the name by which a filter selects the account of an event; empty if it has none. */
  static String account(MessageEvent event) {
    return event.message().id().equals(MessageId.CLUSTER)
        ? owner(event).map(AccountIds::name).orElse(event.what().getCluster().getAccount())
        : MessageOwner.userName(event.message().envelope());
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
        .anyMatch(delivery -> !delivery.getCopy() && filter.zones().contains(delivery.getZone()));
  }
}
