package io.mailraft.queue.shard.row;

import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.OwnerFilter;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Rules by which blind copies follow a scheduled message. They apply in the entry that changes the
 * message. A copy never leaves later than the first recipient's mail, so a sender cannot avoid it.
 *
 * @param rows returns the row of a delivery
 * @param isScheduled returns whether a delivery is open, and waits for the time of its sender
 */
public record ScheduledCopies(
    MessageId id,
    StoredMessage message,
    Function<DeliveryId, Optional<StoredDelivery>> rows,
    Predicate<StoredDelivery> isScheduled) {
  /** Format level from which copies follow their message. Below it, they leave at once. */
  public static final int LEVEL = 2;

  /** Returns the copies that get the time which other deliveries of the message have just got. */
  public List<DeliveryId> toReschedule(long millis) {
    if (message.getCopies() == 0) {
      return List.of();
    }
    boolean mayWait =
        allOwn(row ->
            isCancelledUnsent(row) || (isScheduled.test(row) && row.getNextMillis() >= millis));
    return copies(
        copy -> copy.getNextMillis() > millis || (mayWait && copy.getNextMillis() < millis));
  }

  /** Returns the copies to cancel, because no recipient of the message will get it. */
  public List<DeliveryId> toCancel() {
    return message.getOwnEndedMillis() != 0 && allOwn(ScheduledCopies::isCancelledUnsent)
        ? copies(isScheduled)
        : List.of();
  }

  private static boolean isCancelledUnsent(StoredDelivery row) {
    return row.getState() == DeliveryState.END_CANCELLED && row.getAttempts() == 0;
  }

  /** Begins with the last delivery, which a change in several records reaches last. */
  private boolean allOwn(Predicate<StoredDelivery> condition) {
    return IntStream.iterate(OwnerFilter.ownDeliveries(message), seq -> seq > 0, seq -> seq - 1)
        .allMatch(seq -> rows.apply(new DeliveryId(id, seq)).filter(condition).isPresent());
  }

  private List<DeliveryId> copies(Predicate<StoredDelivery> condition) {
    return IntStream.rangeClosed(OwnerFilter.ownDeliveries(message) + 1, message.getRecipients())
        .mapToObj(seq -> new DeliveryId(id, seq))
        .filter(copy -> rows.apply(copy).filter(condition).isPresent())
        .toList();
  }
}
