package io.mailraft.delivery.reply;

import io.mailraft.config.receiver.ReplyAction;
import io.mailraft.config.receiver.ReplyCategory;
import java.util.Optional;

/**
 * What a rule says about a refusal.
 *
 * @param action empty: the usual action for the category and the reply code
 */
record ReplyMeaning(ReplyCategory category, Optional<ReplyAction> action, HostLimit limit) {

  static ReplyMeaning of(ReplyCategory category) {
    return new ReplyMeaning(category, Optional.empty(), HostLimit.NONE);
  }

  /** Returns the action for a reply. */
  ReplyAction action(boolean permanent) {
    return action.orElseGet(() ->
        switch (category) {
          case IP_BLOCKLISTED -> ReplyAction.PAUSE_SOURCE;
          case RATE_LIMITED -> ReplyAction.SLOW_DOWN;
          case SENDER_DNS -> ReplyAction.SWITCH_SOURCE;
          case GREYLISTED -> ReplyAction.DEFER;
          case RECIPIENT_UNKNOWN,
              MAILBOX_FULL,
              INACTIVE,
              SPAM_CONTENT,
              DOMAIN_REPUTATION,
              AUTHENTICATION,
              TEMPORARY_SYSTEM,
              ROUTING_DNS,
              MESSAGE_TOO_LARGE,
              PROTOCOL_ERROR,
              POLICY,
              TLS_REQUIRED,
              OTHER,
              SIGNING_FAILED ->
              permanent ? ReplyAction.BOUNCE : ReplyAction.DEFER;
        });
  }
}
