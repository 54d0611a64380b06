package io.mailraft.queue.shard;

import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.NotificationKind;
import io.mailraft.api.log.NotificationRef;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredNotification;
import io.mailraft.api.stored.StoredNotifications;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.raft.ApplyException;
import io.mailraft.replication.raft.Rows;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.ReadView;

/**
 * Open delivery status notifications (RFC 3461): which deliveries they are about, until a record
 * closes them (I2).
 *
 * <p>The record that ends a delivery also adds the delivery to a notification of its message. The
 * notification collects deliveries for {@link #COLLECTING_MILLIS}, or until the last delivery of
 * the message has ended, or until it has {@link #DELIVERIES_MAX}. Then the leader writes it. The
 * record that stores the new message also closes the notification, so that a repeated record, or
 * the record of another leader, changes nothing.
 */
final class NotificationTable {
  /**
   * Time for which a notification collects deliveries. A change would be a change of the replicated
   * state, so it needs a format level.
   */
  static final long COLLECTING_MILLIS = 60_000;

  /** Maximum number of deliveries of a notification (I9). A change needs a format level, too. */
  static final int DELIVERIES_MAX = 1_000;

  /** Result of closing a notification. */
  enum Closed {
    /** The notification is not open, or has more deliveries than the closing record says. */
    REJECTED,
    /** The message has open deliveries or other notifications. */
    MESSAGE_OPEN,
    /** The message ends, because nothing else is open. */
    MESSAGE_ENDS
  }

  private NotificationTable() {}

  /** Returns whether the sender is to be notified about a delivery. */
  static boolean isRequested(NotificationKind kind, Envelope envelope, StoredDelivery delivery) {
    String conditions =
        delivery.getNotify().isEmpty() ? envelope.getNotify() : delivery.getNotify();
    return !conditions.isEmpty()
        && !envelope.getSender().isEmpty()
        && conditions.contains(
            switch (kind) {
              case FAILED -> "FAILURE";
              case DELAYED -> "DELAY";
              case RELAYED -> "SUCCESS";
              case NOTIFICATION_KIND_UNSPECIFIED, UNRECOGNIZED ->
                  throw new ApplyException("unknown kind of notification: " + kind);
            });
  }

  /** Adds a delivery to the collecting notification of its message. */
  static void add(DeliveryId delivery, NotificationKind kind, long stampMillis, Batch batch) {
    MessageId id = delivery.message();
    StoredNotifications.Builder all = find(id, batch).toBuilder();
    int index = collecting(all, kind);
    if (index >= 0
        && kind != NotificationKind.DELAYED
        && all.getCollecting(index).getDueMillis() <= stampMillis) {
      // The leader may be writing it, and would have to start again for each further delivery
      // (I13).
      all.removeCollecting(index);
      index = -1;
    }
    if (index < 0) {
      // All deliveries of a message are delayed at the same time.
      long due = kind == NotificationKind.DELAYED ? stampMillis : stampMillis + COLLECTING_MILLIS;
      index = all.getCollectingCount();
      all.setOpen(all.getOpen() + 1)
          .addCollecting(
              NotificationRef.newBuilder()
                  .setKind(kind)
                  .setDueMillis(due)
                  .setFirstSeq(delivery.seq()));
    }
    NotificationRef ref = all.getCollecting(index);
    byte[] key = ShardKeys.notification(id, ref);
    StoredNotification row =
        batch
            .get(ShardKeys.NOTIFICATION, key)
            .map(bytes -> parse(id, bytes))
            .orElseGet(StoredNotification::getDefaultInstance)
            .toBuilder()
            .addSeqs(delivery.seq())
            .build();
    batch.put(ShardKeys.NOTIFICATION, key, row.toByteArray());
    if (row.getSeqsCount() >= DELIVERIES_MAX) {
      makeDue(id, ref, stampMillis, batch);
      all.removeCollecting(index);
    }
    batch.put(ShardKeys.MESSAGE_NOTIFICATIONS, ShardKeys.message(id), all.build().toByteArray());
  }

  private static int collecting(StoredNotifications.Builder all, NotificationKind kind) {
    for (int i = 0; i < all.getCollectingCount(); i++) {
      if (all.getCollecting(i).getKind() == kind) {
        return i;
      }
    }
    return -1;
  }

  /** Makes a notification due at once, unless it is due already. */
  private static void makeDue(MessageId id, NotificationRef ref, long stampMillis, Batch batch) {
    if (ref.getDueMillis() <= stampMillis) {
      return;
    }
    byte[] before = ShardKeys.notification(id, ref);
    byte[] row =
        batch
            .get(ShardKeys.NOTIFICATION, before)
            .orElseThrow(() -> new ApplyException("missing notification about message " + id));
    batch.delete(ShardKeys.NOTIFICATION, before);
    batch.put(
        ShardKeys.NOTIFICATION,
        ShardKeys.notification(id, ref.toBuilder().setDueMillis(stampMillis).build()),
        row);
  }

  /**
   * Makes the notifications of a message due, because its last delivery has ended. Returns whether
   * there are any.
   */
  static boolean stopCollecting(MessageId id, long stampMillis, Batch batch) {
    StoredNotifications all = find(id, batch);
    if (all.getOpen() == 0) {
      return false;
    }
    all.getCollectingList().forEach(ref -> makeDue(id, ref, stampMillis, batch));
    batch.put(
        ShardKeys.MESSAGE_NOTIFICATIONS,
        ShardKeys.message(id),
        all.toBuilder().clearCollecting().setEnded(true).build().toByteArray());
    return true;
  }

  /** Returns whether a notification is open and has the given number of deliveries. */
  static boolean isOpen(NotificationRef ref, ReadView view) {
    MessageId id = MessageId.of(ref.getId());
    return view.get(ShardKeys.NOTIFICATION, ShardKeys.notification(id, ref))
        .filter(row -> parse(id, row).getSeqsCount() == ref.getDeliveries())
        .isPresent();
  }

  /** Closes a notification. */
  static Closed close(NotificationRef ref, Batch batch) {
    if (!isOpen(ref, batch)) {
      return Closed.REJECTED;
    }
    MessageId id = MessageId.of(ref.getId());
    batch.delete(ShardKeys.NOTIFICATION, ShardKeys.notification(id, ref));
    StoredNotifications.Builder all = find(id, batch).toBuilder();
    int index = collecting(all, ref.getKind());
    if (index >= 0
        && all.getCollecting(index).getFirstSeq() == ref.getFirstSeq()
        && all.getCollecting(index).getDueMillis() == ref.getDueMillis()) {
      all.removeCollecting(index);
    }
    byte[] key = ShardKeys.message(id);
    if (all.getOpen() > 1) {
      batch.put(
          ShardKeys.MESSAGE_NOTIFICATIONS,
          key,
          all.setOpen(all.getOpen() - 1).build().toByteArray());
      return Closed.MESSAGE_OPEN;
    }
    batch.delete(ShardKeys.MESSAGE_NOTIFICATIONS, key);
    return all.getEnded() ? Closed.MESSAGE_ENDS : Closed.MESSAGE_OPEN;
  }

  static StoredNotifications find(MessageId id, ReadView view) {
    return view.get(ShardKeys.MESSAGE_NOTIFICATIONS, ShardKeys.message(id))
        .map(row ->
            Rows.parse(StoredNotifications.parser(), row, "the notifications about message", id))
        .orElseGet(StoredNotifications::getDefaultInstance);
  }

  static StoredNotification parse(MessageId id, byte[] row) {
    return Rows.parse(StoredNotification.parser(), row, "a notification about message", id);
  }
}
