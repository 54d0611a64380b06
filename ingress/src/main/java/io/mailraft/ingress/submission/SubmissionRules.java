package io.mailraft.ingress.submission;

import io.mailraft.config.feedback.NotificationSettings;
import io.mailraft.queue.QueueAdmission;
import io.mailraft.queue.automation.SenderActions.Restriction;
import io.mailraft.queue.grants.QuotaReservation;
import io.mailraft.queue.model.QueueException;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Settings and state of the cluster that decide whether a message is accepted, and what is stored
 * with it. The defaults are those for reports and for messages of the node itself. Thread-safe.
 */
public interface SubmissionRules {
  /** The defaults. */
  SubmissionRules NONE = new SubmissionRules() {};

  /** Returns whether a restore is incomplete, so that no client may be served (I18). */
  default boolean isRestoring() {
    return false;
  }

  /** Returns when senders get notifications who did not request others (RFC 3461). */
  default List<NotificationSettings.Reason> notificationReasons() {
    return List.of();
  }

  /** Returns whether mail of a sender domain is forwarded mail in a zone now (SRS). */
  default boolean forwards(String senderDomain, String zone) {
    return false;
  }

  /** See {@link QueueAdmission#checkAccount}. */
  default void checkAccount(String account) throws QueueException {}

  /** See {@link QueueAdmission#charge}. */
  default QuotaReservation charge(
      String account, Set<String> senderDomains, int recipients, long bytes) throws QueueException {
    return QuotaReservation.NONE;
  }

  /** See {@link QueueAdmission#chargeHighPriority}. */
  default Optional<String> chargeHighPriority(String account, int recipients) {
    return Optional.empty();
  }

  /** Returns the header fields that webhooks ask for in the mail of an owner, in lower case. */
  default Set<String> keptFields(Optional<String> accountId) {
    return Set.of();
  }

  /** Returns whether recipients can unsubscribe from lists. */
  default boolean offersUnsubscribe() {
    return false;
  }

  /** Returns what automatic actions change of the mail of the account with an id. */
  default Restriction restriction(String account) {
    return Restriction.NONE;
  }

  /** Returns whether accounts belong to strangers. */
  default boolean untrustedAccounts() {
    return false;
  }
}
