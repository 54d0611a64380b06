package io.mailraft.feedback.notification;

import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.mailraft.ingress.submission.SigningDecision;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.RequestKey;
import io.mailraft.queue.shard.row.OpenNotification;
import io.mailraft.queue.submit.ForwardingUpload;
import io.mailraft.queue.submit.MessageSubmission;
import io.mailraft.queue.submit.Notifications;
import io.mailraft.queue.submit.Upload;
import java.util.List;
import java.util.Optional;

/**
 * Entry point to the queue for one notification. Its record also closes the notification.
 *
 * @param unsigned why the notification must not be signed; empty if it may be
 */
record NotificationUploads(
    Notifications notifications, OpenNotification notification, Optional<String> unsigned)
    implements MessageSubmission {
  @Override
  public Upload begin(Optional<RequestKey> key) throws QueueException {
    return new ForwardingUpload(notifications.begin(notification)) {
      @Override
      public MessageId commit(Envelope envelope, List<Recipient> recipients) throws QueueException {
        Envelope.Builder stored = envelope.toBuilder().setNotification(notification.ref());
        unsigned.map(SigningDecision::never).ifPresent(stored::setSigning);
        return upload.commit(stored.build(), recipients);
      }
    };
  }
}
