package io.mailraft.policy.poison;

import io.mailraft.queue.model.MessageId;

/**
 * Piece of work for a delivery.
 *
 * @param round how often the message was released after incidents, when it was claimed
 * @param incidents incidents of the message since then
 */
record Work(MessageId id, int seq, Step step, int round, int incidents) {
  /** Kinds of work. The record of a process stores their ordinals. */
  enum Step {
    CONTENT("converted or signed the message"),
    ATTEMPT_HOOKS("called the hooks for the attempt"),
    OUTCOME_HOOKS("called the hooks for the outcome");

    private final String text;

    Step(String text) {
      this.text = text;
    }

    /** Returns what the node did, for operators. */
    String text() {
      return text;
    }
  }
}
