package io.mailraft.queue.submit;

import io.mailraft.config.feedback.NotificationSettings;
import io.mailraft.queue.grants.QuotaReservation;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.RequestKey;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Entry point for listeners that submit mail to the queue. */
public interface MessageSubmission {

  /**
   * Opens an upload with a new message id. The message is invisible until {@link Upload#commit}
   * (I3).
   *
   * @throws QueueException if no mail is accepted: no majority, disk nearly full, or node stopping
   */
  Upload begin() throws QueueException;

  /**
   * Opens an upload with an idempotency key. If the request is repeated within 24 hours, on any
   * node, the message is stored only once.
   *
   * @throws QueueException if no mail is accepted: no majority, disk nearly full, or node stopping
   */
  Upload begin(RequestKey key) throws QueueException;

  /**
   * Returns the message that was stored with an idempotency key, so that a repeated request needs
   * no upload. The result is empty if this node has not applied the message yet. {@link
   * Upload#commit} then detects the repetition.
   *
   * @throws QueueException with the reason {@code KEY_USED} if the key belongs to another request
   */
  Optional<MessageId> findByIdempotencyKey(RequestKey key) throws QueueException;

  /** Returns when senders get notifications who did not request others (RFC 3461). */
  List<NotificationSettings.Reason> notificationReasons();

  /** Returns whether mail of a sender domain is forwarded mail in a zone now (SRS). */
  boolean forwards(String senderDomain, String zone);

  /**
   * Checks that an account may send now. Called before the content is received, so that a client
   * does not send it in vain.
   *
   * @param account the authenticated account; empty if none
   * @throws QueueException with the reason {@code SUSPENDED} if the account is suspended
   */
  void checkAccount(String account) throws QueueException;

  /**
   * Charges a message to the quotas of its account and its sender domains. Called immediately
   * before the commit. The caller returns the charge if the message is certainly not stored, or if
   * an earlier request stored the message.
   *
   * @param account the user in the form of {@link io.mailraft.queue.model.MessageOwner}; empty if
   *     none, in which case no account quota applies
   * @param senderDomains domains in the form of {@link io.mailraft.config.value.DomainName}
   * @param recipients number of deliveries of the message
   * @throws QueueException with the reason {@code SUSPENDED} if the account is suspended, {@code
   *     OVER_QUOTA} if a quota is exhausted in the current window; with the reasons of {@link
   *     #begin} if the control leader does not answer in time
   */
  QuotaReservation charge(String account, Set<String> senderDomains, int recipients)
      throws QueueException;
}
