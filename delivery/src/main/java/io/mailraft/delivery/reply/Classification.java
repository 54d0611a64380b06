package io.mailraft.delivery.reply;

import io.mailraft.config.receiver.ReplyAction;
import io.mailraft.config.receiver.ReplyCategory;
import java.util.Set;

/**
 * Interpretation of a refusal.
 *
 * @param category what the refusal is about
 * @param action what follows from it
 * @param limit the limit of the host that the refusal reports
 * @param basis what decided
 * @param rule description of the rule that decided
 * @param text the reply as the rules have seen it, with placeholders
 * @param scope what the refusal says about other mail
 * @param unknownRecipients recipients of which the refusal says that exactly this address does not
 *     exist
 * @param cause what the refusal means if the host is a fixed next hop
 */
public record Classification(
    ReplyCategory category,
    ReplyAction action,
    HostLimit limit,
    Basis basis,
    String rule,
    String text,
    Scope scope,
    Set<String> unknownRecipients,
    RefusalCause cause) {

  /** What a classification is based on. */
  public enum Basis {
    /** A rule of the operator. */
    OWN_RULE,
    /** Words of the text. */
    TEXT,
    /** Only the codes, because the text has no known reason. */
    CODES
  }

  /** What a refusal says about other mail from the same source to the same site. */
  public enum Scope {
    /** It answers the connection or MAIL, so other mail would be refused, too. */
    CONNECTION,
    /**
     * It concerns a domain if several of its mailboxes get it, and the site if several domains do.
     */
    RECIPIENTS,
    /** It names the sender, its domain or a link, so it concerns only other mail of this sender. */
    SENDER,

    /** Nothing: it is about an address, or a stranger may have chosen the words that decided. */
    DELIVERY
  }
}
