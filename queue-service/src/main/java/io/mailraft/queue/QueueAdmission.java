package io.mailraft.queue;

import io.mailraft.queue.control.SuspensionTarget;
import io.mailraft.queue.grants.QuotaReservation;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.submit.MessageSubmission;
import java.util.Optional;
import java.util.Set;

/** Checks and quotas for new mail. Thread-safe. */
public interface QueueAdmission extends ClusterControl {
  /**
   * Checks that an account may send now. Called before the content is received, so that a client
   * does not send it in vain.
   *
   * @param account the authenticated account; empty if none
   * @throws QueueException with the reason {@code SUSPENDED} if the account is suspended
   */
  default void checkAccount(String account) throws QueueException {
    if (cluster().targets().find(SuspensionTarget.Kind.ACCOUNT, account).isPresent()) {
      throw new QueueException(Reason.SUSPENDED, "account " + account + " is suspended");
    }
  }

  /**
   * Charges a message to the quotas of its account and its sender domains. Called immediately
   * before the commit. The caller returns the charge if the message is certainly not stored, or if
   * an earlier request stored the message.
   *
   * @param account the user in the form of {@link io.mailraft.queue.model.MessageOwner}; empty if
   *     none, in which case no account quota applies
   * @param senderDomains domains in the form of {@link io.mailraft.config.value.DomainName}
   * @param recipients number of deliveries of the message
   * @param bytes size of the message
   * @throws QueueException with the reason {@code SUSPENDED} if the account is suspended, {@code
   *     OVER_QUOTA} if a quota is exhausted in the current window, {@code FORBIDDEN} if the message
   *     alone exceeds a quota; with the reasons of {@link MessageSubmission#begin} if the control
   *     leader does not answer in time
   */
  QuotaReservation charge(String account, Set<String> senderDomains, int recipients, long bytes)
      throws QueueException;

  /**
   * Charges deliveries with the priority high to the quota of their account.
   *
   * @param account id of the account
   * @return why the deliveries must have the priority normal; empty if they can have high
   */
  Optional<String> chargeHighPriority(String account, int recipients);
}
