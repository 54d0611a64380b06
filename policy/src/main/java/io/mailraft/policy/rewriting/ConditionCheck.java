package io.mailraft.policy.rewriting;

import com.google.common.base.Suppliers;
import io.mailraft.config.address.MailDomain;
import io.mailraft.config.rewriting.RuleCondition;
import io.mailraft.config.value.DomainPattern;
import io.mailraft.mail.address.FromDomain;
import io.mailraft.plugin.Message;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Check of the conditions of rules for one message. */
final class ConditionCheck {
  private final Message message;

  // Read at most once for all conditions, because Unicode domains and long fields are expensive.
  private final Supplier<Optional<String>> senderDomain;
  private final Supplier<Set<String>> recipientDomains;

  /** Zones of the recipients; empty before a condition needs them. */
  private Optional<Set<String>> zones = Optional.empty();

  ConditionCheck(Message message) {
    this.message = message;
    this.senderDomain = Suppliers.memoize(() -> senderDomain(message));
    this.recipientDomains =
        Suppliers.memoize(() ->
            message.recipients().stream()
                .flatMap(recipient -> MailDomain.ofAddress(recipient).stream())
                .collect(Collectors.toSet()));
  }

  boolean matches(RuleCondition condition) {
    return (condition.senderDomains().isEmpty()
            || senderDomain
                .get()
                .filter(domain -> matches(condition.senderDomains(), domain))
                .isPresent())
        && (condition.recipientDomains().isEmpty()
            || recipientDomains.get().stream()
                .anyMatch(domain -> matches(condition.recipientDomains(), domain)))
        && (condition.zones().isEmpty() || !Collections.disjoint(zones(), condition.zones()));
  }

  private static boolean matches(List<DomainPattern> patterns, String domain) {
    return patterns.stream().anyMatch(pattern -> pattern.matches(domain));
  }

  private Set<String> zones() {
    Set<String> found = zones.orElseGet(message::zones);
    zones = Optional.of(found);
    return found;
  }

  /**
   * Returns the domain of the From field, or of the envelope sender if there is none, as in the
   * routing of messages.
   */
  static Optional<String> senderDomain(Message message) {
    return message.headers().values("From").stream()
        .findFirst()
        .flatMap(FromDomain::of)
        .or(() -> MailDomain.ofAddress(message.sender()));
  }
}
