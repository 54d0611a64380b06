package io.mailraft.feedback.notification;

import io.mailraft.api.log.Envelope;
import io.mailraft.ingress.submission.SigningDecision;
import io.mailraft.mail.dkim.SigningPermission;
import io.mailraft.queue.model.MessageOwner;

/** Present rights of the senders of messages. */
@FunctionalInterface
public interface DomainRights {
  /** Returns whether the sender of a message, which has this account, has a right to a domain. */
  boolean hasRight(SigningPermission permission, String accountId, String domain);

  /**
   * Returns whether the sender of a message has lost its domain. Mail to that sender could then
   * reach the next owner.
   */
  default boolean hasLostDomain(Envelope message) {
    SigningPermission permission = SigningDecision.stored(message);
    return !permission.domainId().isEmpty()
        && !hasRight(permission, MessageOwner.of(message).orElse(""), permission.domain());
  }
}
