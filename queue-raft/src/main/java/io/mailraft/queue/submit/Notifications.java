package io.mailraft.queue.submit;

import io.mailraft.api.log.CloseNotification;
import io.mailraft.api.log.NotificationRef;
import io.mailraft.api.log.Record;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.NodeReplicas;
import io.mailraft.queue.shard.Shard;
import io.mailraft.queue.shard.row.OpenNotification;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.replication.raft.group.GroupClock;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Open delivery status notifications of the shards that this node leads. The node writes each one
 * and stores it as a new message of the same shard. The record that does so also closes the
 * notification, so neither a crash nor a second leader can lose or repeat it (I2).
 *
 * <p>{@link #due} belongs to one thread.
 */
public final class Notifications {
  private final NodeReplicas replicas;
  private final UploadFactory uploads;
  private final InstantSource clock;
  private final Duration timeout;

  /**
   * Times before which the shards have no open notification. They skip the tombstones of closed
   * ones. No notification can appear before them: it is due at the timestamp of its entry or later,
   * and timestamps never decrease.
   */
  private final Map<Integer, Long> fromMillis = new HashMap<>();

  /**
   * @param timeout maximum time to wait for the leader of a shard
   */
  public Notifications(
      NodeReplicas replicas, UploadFactory uploads, InstantSource clock, Duration timeout) {
    this.replicas = replicas;
    this.uploads = uploads;
    this.clock = clock;
    this.timeout = timeout;
  }

  /**
   * Returns notifications to write now.
   *
   * @param skip notifications to leave out, because their last attempt failed
   * @param limit maximum number for each shard
   */
  public List<OpenNotification> due(Predicate<NotificationRef> skip, int limit) {
    List<OpenNotification> due = new ArrayList<>();
    for (Shard shard : replicas.shards()) {
      RaftGroupHandle group = replicas.groups().get(shard.number() + 1);
      if (group.leading()) {
        long stamp = group.applied().stampMillis();
        long now = new GroupClock(clock, () -> stamp).millis();
        boolean[] skipped = {false};
        List<OpenNotification> some =
            shard.notifications(
                fromMillis.getOrDefault(shard.number(), 0L),
                now,
                ref -> {
                  boolean left = skip.test(ref);
                  skipped[0] |= left;
                  return left;
                },
                limit);
        if (some.isEmpty() && !skipped[0]) {
          fromMillis.put(shard.number(), Math.min(now, stamp));
        }
        due.addAll(some);
      }
    }
    return due;
  }

  /** Returns the message that a notification is about; empty if the notification is closed. */
  public Optional<StoredMessage> message(OpenNotification notification) {
    MessageId id = MessageId.of(notification.ref().getId());
    return replicas.shards().get(id.shard()).message(id);
  }

  /**
   * Returns a delivery of the message that a notification is about; empty if the notification is
   * closed.
   */
  public Optional<StoredDelivery> delivery(OpenNotification notification, int seq) {
    MessageId id = MessageId.of(notification.ref().getId());
    return replicas.shards().get(id.shard()).delivery(id, seq);
  }

  /**
   * Opens the upload of a notification. The envelope of its commit must refer to the notification.
   * The commit fails with the reason {@code INVALID} if the notification was closed or changed.
   *
   * @throws QueueException if no mail is accepted
   */
  public Upload begin(OpenNotification notification) throws QueueException {
    return uploads.open(MessageId.of(notification.ref().getId()).shard());
  }

  /**
   * Closes a notification that cannot be sent.
   *
   * @throws QueueException if the result is unknown after the timeout
   */
  public void close(OpenNotification notification) throws QueueException {
    var _ =
        replicas
            .shardClient(MessageId.of(notification.ref().getId()).shard())
            .decide(
                Record.newBuilder()
                    .setCloseNotification(
                        CloseNotification.newBuilder().setNotification(notification.ref()))
                    .build(),
                timeout);
  }
}
