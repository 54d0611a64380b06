package io.mailraft.config.rewriting;

import io.mailraft.config.value.DomainPattern;
import java.util.List;

/**
 * Messages to which a rule applies. A message must match each list that is not empty.
 *
 * @param zones zones of at least one recipient
 * @param senderDomains domains of the sender
 * @param recipientDomains domains of at least one recipient
 */
public record RuleCondition(
    List<String> zones, List<DomainPattern> senderDomains, List<DomainPattern> recipientDomains) {
  /** All messages. */
  public static final RuleCondition ALL = new RuleCondition(List.of(), List.of(), List.of());
}
