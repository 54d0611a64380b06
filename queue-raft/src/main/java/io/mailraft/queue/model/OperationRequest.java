package io.mailraft.queue.model;

import io.mailraft.api.log.DeliveryOperation;
import io.mailraft.api.log.OperationKind;
import io.mailraft.api.log.QueuePriority;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.runtime.flow.Priority;
import java.util.Optional;

/**
 * An operation with its parameters.
 *
 * <p>A cancellation notifies nobody by default, because operators mostly cancel spam with forged
 * senders.
 *
 * @param reason author and reason, at most 1,000 characters; stored in the timeline, with held
 *     deliveries, and as the last reply of cancelled ones
 * @param zone for {@code MOVE}: the new zone; otherwise empty
 * @param text for {@code BOUNCE}: the reason that the senders get; otherwise empty
 * @param notifies for {@code CANCEL}: whether the senders are notified; otherwise false
 * @param priority for {@code PRIORITIZE}: the new priority; otherwise empty
 */
public record OperationRequest(
    Operation operation,
    String reason,
    String zone,
    String text,
    boolean notifies,
    Optional<Priority> priority) {
  /** Reply that the sender of bounced mail gets, before the text of the operator (RFC 3463). */
  private static final String REFUSED = "554 5.7.1 ";

  /**
   * Checks the parameters.
   *
   * @throws IllegalArgumentException if one does not fit the operation; the message names its field
   *     in the admin API
   */
  public OperationRequest {
    if ((operation == Operation.MOVE) == zone.isEmpty()) {
      throw new IllegalArgumentException(
          zone.isEmpty()
              ? "zone: the new zone is required"
              : "zone: only \"move\" has a new zone; use selection.zones to select mail");
    }
    if ((operation == Operation.BOUNCE) == text.isEmpty()) {
      throw new IllegalArgumentException(
          text.isEmpty()
              ? "text: the reason for the senders is required"
              : "text: only \"bounce\" has a text for the senders");
    }
    if ((operation == Operation.PRIORITIZE) == priority.isEmpty()) {
      throw new IllegalArgumentException(
          priority.isEmpty()
              ? "priority: the new priority is required"
              : "priority: only \"prioritize\" has a priority");
    }
    if (notifies && operation != Operation.CANCEL) {
      throw new IllegalArgumentException("notify: only possible for \"cancel\"");
    }
  }

  /**
   * Returns the priority in a field of the admin API; empty if the field is.
   *
   * @throws IllegalArgumentException if the name is unknown
   */
  public static Optional<Priority> priority(String name) {
    return Optional.of(name).filter(text -> !text.isEmpty()).map(Priority::parse);
  }

  /** Creates the request for an operation without parameters. */
  public OperationRequest(Operation operation, String reason) {
    this(operation, reason, "", "", false, Optional.empty());
  }

  /**
   * Returns whether the request would change a delivery, or the operation that is pending for it.
   *
   * @param pending kind of the operation that waits for the end of the delivery's claim
   */
  public boolean changes(StoredDelivery delivery, Optional<OperationKind> pending) {
    // A release withdraws a hold. A move to the present zone withdraws a move to another one.
    boolean withdraws =
        (operation == Operation.RELEASE && pending.equals(Optional.of(OperationKind.HOLD)))
            || (operation == Operation.MOVE && pending.equals(Optional.of(OperationKind.MOVE)));
    return withdraws || (operation.changes(delivery) && !isFulfilledBy(delivery));
  }

  /**
   * Returns whether a delivery is in the requested state. Always false if the operation {@linkplain
   * Operation#queues queues}, because that state does not last.
   */
  public boolean isFulfilledBy(StoredDelivery delivery) {
    return switch (operation) {
      case HOLD -> delivery.getState() == DeliveryState.HELD;
      case MOVE -> delivery.getZone().equals(zone);
      case PRIORITIZE -> Flows.priority(delivery.getPriority()) == priority.orElseThrow();
      case BOUNCE ->
          delivery.getState() == DeliveryState.END_BOUNCED
              && delivery.getReply().equals(REFUSED + text);
      case CANCEL -> delivery.getState() == DeliveryState.END_CANCELLED;
      case RELEASE, RETRY -> false;
    };
  }

  /** Returns the log record, without deliveries. */
  public DeliveryOperation.Builder toRecord() {
    return DeliveryOperation.newBuilder()
        .setKind(operation.kind())
        .setReason(reason)
        .setNotify(notifies)
        .setText(text.isEmpty() ? "" : REFUSED + text)
        .setZone(zone)
        .setPriority(priority.map(Flows::stored).orElse(QueuePriority.QUEUE_PRIORITY_UNSPECIFIED));
  }
}
