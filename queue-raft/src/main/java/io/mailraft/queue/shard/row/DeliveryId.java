package io.mailraft.queue.shard.row;

import io.mailraft.queue.model.MessageId;
import java.util.Comparator;

/**
 * Id of a delivery.
 *
 * @param message id of the message
 * @param seq number of the recipient, from 1
 */
public record DeliveryId(MessageId message, int seq) implements Comparable<DeliveryId> {
  private static final Comparator<DeliveryId> ORDER =
      Comparator.comparing(DeliveryId::message).thenComparingInt(DeliveryId::seq);

  @Override
  public int compareTo(DeliveryId other) {
    return ORDER.compare(this, other);
  }

  @Override
  public String toString() {
    return message + "." + String.format("%03x", seq);
  }
}
