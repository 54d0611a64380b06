package io.mailraft.feedback.notification;

import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.config.feedback.NotificationSettings;
import io.mailraft.ingress.submission.SigningDecision;
import io.mailraft.queue.grants.QuotaReservation;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.RequestKey;
import io.mailraft.queue.shard.row.OpenNotification;
import io.mailraft.queue.submit.MessageSubmission;
import io.mailraft.queue.submit.Notifications;
import io.mailraft.queue.submit.Upload;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Entry point to the queue for one notification. Its record also closes the notification. Quotas do
 * not apply.
 */
final class NotificationUploads implements MessageSubmission {
  private final Notifications notifications;
  private final OpenNotification notification;
  private final Optional<String> unsigned;

  /**
   * @param unsigned why the notification must not be signed; empty if it may be
   */
  NotificationUploads(
      Notifications notifications, OpenNotification notification, Optional<String> unsigned) {
    this.unsigned = unsigned;
    this.notifications = notifications;
    this.notification = notification;
  }

  @Override
  public Upload begin() throws QueueException {
    Upload upload = notifications.begin(notification);
    return new Upload() {
      @Override
      public MessageId id() {
        return upload.id();
      }

      @Override
      public void write(ByteBuffer bytes) throws QueueException {
        upload.write(bytes);
      }

      @Override
      public long bytes() {
        return upload.bytes();
      }

      @Override
      public Optional<MessageId> findOriginal() {
        return Optional.empty();
      }

      @Override
      public MessageId commit(Envelope envelope, List<Recipient> recipients) throws QueueException {
        Envelope.Builder stored = envelope.toBuilder().setNotification(notification.ref());
        unsigned.map(SigningDecision::never).ifPresent(stored::setSigning);
        return upload.commit(stored.build(), recipients);
      }

      @Override
      public void close() {
        upload.close();
      }
    };
  }

  @Override
  public Upload begin(RequestKey key) throws QueueException {
    throw new UnsupportedOperationException("notifications have no idempotency keys");
  }

  @Override
  public Optional<MessageId> findByIdempotencyKey(RequestKey key) {
    return Optional.empty();
  }

  @Override
  public List<NotificationSettings.Reason> notificationReasons() {
    return List.of();
  }

  @Override
  public boolean forwards(String senderDomain, String zone) {
    return false;
  }

  @Override
  public void checkAccount(String account) {}

  @Override
  public QuotaReservation charge(String account, Set<String> senderDomains, int recipients) {
    return QuotaReservation.NONE;
  }
}
