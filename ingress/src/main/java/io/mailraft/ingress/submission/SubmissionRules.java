package io.mailraft.ingress.submission;

import io.mailraft.queue.statistics.SenderActions.Restriction;
import java.util.Optional;
import java.util.Set;

/** Settings and state of the cluster that decide what is stored with a message. Thread-safe. */
public interface SubmissionRules {
  /** Rules for reports and for messages of the node itself. */
  SubmissionRules NONE =
      new SubmissionRules() {
        @Override
        public Optional<String> chargeHighPriority(String account, int recipients) {
          return Optional.empty();
        }

        @Override
        public Set<String> keptFields(Optional<String> accountId) {
          return Set.of();
        }

        @Override
        public boolean offersUnsubscribe() {
          return false;
        }

        @Override
        public Restriction restriction(String account) {
          return Restriction.NONE;
        }
      };

  /** See {@link io.mailraft.queue.Queue#chargeHighPriority}. */
  Optional<String> chargeHighPriority(String account, int recipients);

  /**
   * Returns the names of the header fields that webhooks ask for, in lower case.
   *
   * @param accountId owner of the message
   */
  Set<String> keptFields(Optional<String> accountId);

  /** Returns whether recipients can unsubscribe from lists. */
  boolean offersUnsubscribe();

  /** Returns what automatic actions change of the mail of the account with an id. */
  Restriction restriction(String account);
}
