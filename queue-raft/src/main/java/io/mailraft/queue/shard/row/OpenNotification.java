package io.mailraft.queue.shard.row;

import io.mailraft.api.log.NotificationRef;
import java.util.List;

/**
 * Delivery status notification that is not written yet.
 *
 * @param ref what the notification is about; the record that closes it contains this value
 * @param seqs sequence numbers of its deliveries, at most 1,000
 */
public record OpenNotification(NotificationRef ref, List<Integer> seqs) {
  public OpenNotification {
    seqs = List.copyOf(seqs);
  }
}
