package io.mailraft.queue.shard;

import io.mailraft.api.log.Envelope;
import io.mailraft.queue.control.SuspendedTargets;
import io.mailraft.queue.control.SuspensionTarget.Kind;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.MessageOwner;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.store.ReadView;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Filter for deliveries that must not be claimed, because their domain or account is suspended.
 *
 * <p>A suspended domain costs nothing, because its lanes are parked. Accounts have no lanes of
 * their own. While an account is suspended, the message of each queued delivery is read once.
 */
final class SuspensionFilter {
  private final ReadView view;
  private final Supplier<SuspendedTargets> source;
  private SuspendedTargets last = SuspendedTargets.NONE;

  SuspensionFilter(ReadView view, Supplier<SuspendedTargets> source) {
    this.view = view;
    this.source = source;
  }

  /** What has ended since the last check. */
  enum Resumed {
    NONE,
    DOMAINS,
    ACCOUNTS
  }

  /** Returns which suspensions have ended since the last call. Called by one thread. */
  Resumed follow() {
    SuspendedTargets before = last;
    SuspendedTargets now = source.get();
    last = now;
    if (before == now) {
      return Resumed.NONE;
    }
    Set<Kind> ended = new HashSet<>();
    before
        .all()
        .forEach(
            (target, suspension) -> {
              if (suspension.isActive() && now.find(target.kind(), target.name()).isEmpty()) {
                ended.add(target.kind());
              }
            });
    if (ended.contains(Kind.ACCOUNT)) {
      return Resumed.ACCOUNTS;
    }
    return ended.contains(Kind.DOMAIN) ? Resumed.DOMAINS : Resumed.NONE;
  }

  boolean isSuspended(Lane lane) {
    return source.get().find(Kind.DOMAIN, lane.domain()).isPresent();
  }

  boolean isSuspended(Envelope envelope) {
    SuspendedTargets now = source.get();
    return now.hasAccounts() && now.find(Kind.ACCOUNT, MessageOwner.userName(envelope)).isPresent();
  }

  boolean hasAccounts() {
    return source.get().hasAccounts();
  }

  /** Returns the deliveries whose account is suspended. Reads the database. */
  Set<DeliveryId> suspendedOf(List<DeliveryId> deliveries) {
    Map<MessageId, Boolean> messages = new HashMap<>();
    Set<DeliveryId> suspended = new HashSet<>();
    for (DeliveryId delivery : deliveries) {
      if (messages.computeIfAbsent(delivery.message(), this::isSuspended)) {
        suspended.add(delivery);
      }
    }
    return suspended;
  }

  private boolean isSuspended(MessageId id) {
    return MessageTable.find(id, view)
        .filter(message -> isSuspended(message.getEnvelope()))
        .isPresent();
  }
}
