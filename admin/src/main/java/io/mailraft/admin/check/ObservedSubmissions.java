package io.mailraft.admin.check;

import io.mailraft.config.feedback.NotificationSettings;
import io.mailraft.queue.grants.QuotaReservation;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.RequestKey;
import io.mailraft.queue.submit.MessageSubmission;
import io.mailraft.queue.submit.Upload;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Submissions whose sender domains are reported to a {@link DomainMonitor}.
 *
 * @param queue receives the submissions
 * @param domains receives the domain of each message; must not block
 */
public record ObservedSubmissions(MessageSubmission queue, Consumer<String> domains)
    implements MessageSubmission {

  @Override
  public Upload begin() throws QueueException {
    return queue.begin();
  }

  @Override
  public Upload begin(RequestKey key) throws QueueException {
    return queue.begin(key);
  }

  @Override
  public Optional<MessageId> findByIdempotencyKey(RequestKey key) throws QueueException {
    return queue.findByIdempotencyKey(key);
  }

  @Override
  public List<NotificationSettings.Reason> notificationReasons() {
    return queue.notificationReasons();
  }

  @Override
  public boolean forwards(String senderDomain, String zone) {
    return queue.forwards(senderDomain, zone);
  }

  @Override
  public void checkAccount(String account) throws QueueException {
    queue.checkAccount(account);
  }

  @Override
  public QuotaReservation charge(String account, Set<String> senderDomains, int recipients)
      throws QueueException {
    QuotaReservation reservation = queue.charge(account, senderDomains, recipients);
    senderDomains.forEach(domains);
    return reservation;
  }
}
