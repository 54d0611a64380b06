package io.mailraft.queue.model;

import io.mailraft.api.log.OperationKind;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.StoredDelivery;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * Operation on deliveries, named like its command. An operation has the same meaning for one
 * message and for a selection, in all APIs, and in the log, where {@link OperationKind} has the
 * same names.
 */
public enum Operation {
  /** Stops attempts until the delivery is released. */
  HOLD("held"),
  /**
   * Ends a hold, also one that waits for the end of a claim. No other operation lets held mail
   * leave.
   */
  RELEASE("released"),
  /** Queues a delivery that waits for its next attempt. */
  RETRY("retried"),
  /** Changes the zone. */
  MOVE("moved"),
  /** Changes the priority, at once also for a claimed delivery. */
  PRIORITIZE("prioritized"),

  /** Ends a delivery as bounced. */
  BOUNCE("bounced"),
  /** Ends a delivery as cancelled. */
  CANCEL("cancelled");

  private final String pastTense;

  Operation(String pastTense) {
    this.pastTense = pastTense;
  }

  /**
   * Returns the operation with the name of a command.
   *
   * @throws IllegalArgumentException if there is none
   */
  public static Operation of(String name) {
    List<String> names = Arrays.stream(values()).map(Operation::text).toList();
    if (!names.contains(name)) {
      throw new IllegalArgumentException(
          "operation: unknown value '" + name + "'; expected " + String.join(", ", names));
    }
    return values()[names.indexOf(name)];
  }

  /** Returns the name of the command. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Returns the operation as it is stored in the log. */
  public OperationKind kind() {
    return OperationKind.valueOf(name());
  }

  /** Returns a text for the timeline, like {@code held by ann: asking the customer}. */
  public String reason(String by) {
    return pastTense + " by " + by;
  }

  /**
   * Returns whether the operation changes a delivery in this state. A claimed delivery has the
   * state queued, and can change only at the end of its claim.
   */
  public boolean changes(StoredDelivery delivery) {
    DeliveryState state = delivery.getState();
    return switch (this) {
      case HOLD -> state == DeliveryState.QUEUED || state == DeliveryState.DELIVERY_DEFERRED;
      case RELEASE -> state == DeliveryState.HELD;
      // A deferred delivery without an attempt waits for the time that its sender has set.
      case RETRY -> state == DeliveryState.DELIVERY_DEFERRED && delivery.getAttempts() > 0;
      case MOVE, PRIORITIZE, BOUNCE, CANCEL ->
          state == DeliveryState.QUEUED
              || state == DeliveryState.DELIVERY_DEFERRED
              || state == DeliveryState.HELD;
    };
  }

  /** Returns whether the operation only queues deliveries, which a claimed one does not need. */
  public boolean queues() {
    return this == RELEASE || this == RETRY;
  }

  /**
   * Returns the notice about the deliveries that a retry has left, with the way to send them; empty
   * if there are none.
   */
  public static String retryNotice(long held, long scheduled) {
    List<String> notices = new ArrayList<>();
    if (held > 0) {
      notices.add(
          notRetried(held, "held")
              + "; an operator can release held mail with \"mailraft message release\"");
    }
    if (scheduled > 0) {
      notices.add(
          notRetried(scheduled, "scheduled")
              + "; PATCH /v1/messages/{id} of the HTTP API with a sendAt in the past sends scheduled mail now");
    }
    return String.join(". ", notices);
  }

  private static String notRetried(long count, String state) {
    return String.format(
        Locale.ROOT,
        "%,d %s %s and not retried",
        count,
        count == 1 ? "delivery is" : "deliveries are",
        state);
  }
}
