package io.mailraft.queue.shard;

import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.OwnerFilter;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.store.ReadView;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Rules by which blind copies follow a scheduled message. They apply in the entry that changes the
 * message. A copy never leaves later than the first recipient's mail, so a sender cannot avoid it.
 */
final class ScheduledCopies {
  /** Format level from which copies follow their message. Below it, they leave at once. */
  static final int LEVEL = 2;

  private ScheduledCopies() {}

  /** Returns the copies that get the time which other deliveries of a message have just got. */
  static List<DeliveryId> toReschedule(MessageId id, long millis, ReadView view) {
    StoredMessage message = MessageTable.find(id, view).orElseThrow();
    if (message.getCopies() == 0) {
      return List.of();
    }
    boolean mayWait =
        allOwn(
            id,
            message,
            row -> isCancelledUnsent(row) || (isScheduled(row) && row.getNextMillis() >= millis),
            view);
    return copies(
        id,
        message,
        copy -> copy.getNextMillis() > millis || (mayWait && copy.getNextMillis() < millis),
        view);
  }

  /** Returns the copies to cancel, because no recipient of a message will get it. */
  static List<DeliveryId> toCancel(MessageId id, ReadView view) {
    return MessageTable.find(id, view)
        .filter(message -> message.getOwnEndedMillis() != 0)
        .filter(message -> allOwn(id, message, ScheduledCopies::isCancelledUnsent, view))
        .map(message -> copies(id, message, ScheduledCopies::isScheduled, view))
        .orElse(List.of());
  }

  private static boolean isScheduled(StoredDelivery row) {
    return DeliveryTable.isOpen(row.getState()) && row.getSinceMillis() == DeliveryTable.NOT_YET;
  }

  private static boolean isCancelledUnsent(StoredDelivery row) {
    return row.getState() == DeliveryState.END_CANCELLED && row.getAttempts() == 0;
  }

  /** Begins with the last delivery, which a change in several records reaches last. */
  private static boolean allOwn(
      MessageId id, StoredMessage message, Predicate<StoredDelivery> condition, ReadView view) {
    return IntStream.iterate(OwnerFilter.ownDeliveries(message), seq -> seq > 0, seq -> seq - 1)
        .allMatch(seq -> matches(new DeliveryId(id, seq), condition, view));
  }

  private static List<DeliveryId> copies(
      MessageId id, StoredMessage message, Predicate<StoredDelivery> condition, ReadView view) {
    return IntStream.rangeClosed(OwnerFilter.ownDeliveries(message) + 1, message.getRecipients())
        .mapToObj(seq -> new DeliveryId(id, seq))
        .filter(copy -> matches(copy, condition, view))
        .toList();
  }

  private static boolean matches(
      DeliveryId delivery, Predicate<StoredDelivery> condition, ReadView view) {
    return DeliveryTable.find(delivery, view).filter(condition).isPresent();
  }
}
