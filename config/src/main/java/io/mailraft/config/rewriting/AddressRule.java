package io.mailraft.config.rewriting;

import io.mailraft.config.value.DocumentName;
import java.util.Set;

/**
 * Rule that replaces addresses.
 *
 * @param match addresses that are replaced
 * @param replace new address, with {@code *} for the text of each wildcard
 * @param places where the rule applies
 * @param condition messages to which the rule applies
 */
public record AddressRule(
    AddressPattern match, String replace, Set<Place> places, RuleCondition condition) {

  /** Places of addresses in a message, with the names that Postfix uses. */
  public enum Place implements DocumentName {
    ENVELOPE_SENDER,
    ENVELOPE_RECIPIENT,
    /** Header fields with senders, like From, Sender and Reply-To. */
    HEADER_SENDER,
    /** Header fields with recipients, like To and Cc. */
    HEADER_RECIPIENT
  }
}
