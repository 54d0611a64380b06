package io.mailraft.ingress;

import com.google.common.collect.Sets;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.feedback.NotificationSettings;
import io.mailraft.ingress.submission.SubmissionRules;
import io.mailraft.queue.QueueAdmission;
import io.mailraft.queue.automation.SenderActions.Restriction;
import io.mailraft.queue.grants.QuotaReservation;
import io.mailraft.queue.model.QueueException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Rules for the messages of clients, from the cluster document and the queue. The callbacks must
 * not block.
 *
 * @param accountFields returns the header fields that the webhooks of an account ask for
 * @param onDomain receives the sender domains of each charged message
 * @param onRefused receives each refusal
 */
public record ClusterSubmissionRules(
    QueueAdmission queue,
    Function<String, Set<String>> accountFields,
    Consumer<String> onDomain,
    Consumer<QueueException> onRefused)
    implements SubmissionRules {
  @Override
  public boolean isRestoring() {
    return queue.cluster().isRestoring();
  }

  @Override
  public List<NotificationSettings.Reason> notificationReasons() {
    return queue.settings().orElse(ClusterDocumentSettings.NONE).notifications().byDefault();
  }

  @Override
  public boolean forwards(String senderDomain, String zone) {
    return queue.settings().filter(current -> current.forwards(senderDomain, zone)).isPresent();
  }

  @Override
  public void checkAccount(String account) throws QueueException {
    try {
      queue.checkAccount(account);
    } catch (QueueException e) {
      onRefused.accept(e);
      throw e;
    }
  }

  @Override
  public QuotaReservation charge(
      String account, Set<String> senderDomains, int recipients, long bytes) throws QueueException {
    try {
      QuotaReservation reservation = queue.charge(account, senderDomains, recipients, bytes);
      senderDomains.forEach(onDomain);
      return reservation;
    } catch (QueueException e) {
      onRefused.accept(e);
      throw e;
    }
  }

  @Override
  public Optional<String> chargeHighPriority(String account, int recipients) {
    return queue.chargeHighPriority(account, recipients);
  }

  @Override
  public Set<String> keptFields(Optional<String> accountId) {
    Set<String> ofOperator =
        queue.settings().orElse(ClusterDocumentSettings.NONE).webhooks().headerFields();
    return accountId
        .map(accountFields)
        .<Set<String>>map(own -> Sets.union(ofOperator, own))
        .orElse(ofOperator);
  }

  @Override
  public boolean offersUnsubscribe() {
    return queue.settings().flatMap(ClusterDocumentSettings::unsubscribe).isPresent();
  }

  @Override
  public Restriction restriction(String account) {
    return queue.senderActions().restriction(account);
  }

  @Override
  public boolean untrustedAccounts() {
    return queue.settings().filter(ClusterDocumentSettings::untrustedAccounts).isPresent();
  }
}
