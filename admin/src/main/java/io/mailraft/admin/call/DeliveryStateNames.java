package io.mailraft.admin.call;

import io.mailraft.queue.model.ListedDelivery;

/** Names of delivery states in the admin API. */
public final class DeliveryStateNames {
  private DeliveryStateNames() {}

  /** Returns the name of a delivery's state. */
  public static String state(ListedDelivery row) {
    return switch (row.delivery().getState()) {
      case QUEUED -> row.claimed() ? "claimed" : "queued";
      case DELIVERY_DEFERRED -> "deferred";
      case HELD -> "held";
      case END_DELIVERED -> "delivered";
      case END_BOUNCED -> "bounced";
      case END_EXPIRED -> "expired";
      case END_CANCELLED -> "cancelled";
      case END_SUPPRESSED -> "suppressed";
      case DELIVERY_STATE_UNSPECIFIED, UNRECOGNIZED -> "unknown";
    };
  }
}
