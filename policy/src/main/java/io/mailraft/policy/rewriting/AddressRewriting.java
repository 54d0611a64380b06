package io.mailraft.policy.rewriting;

import io.mailraft.config.address.MailAddress;
import io.mailraft.config.rewriting.AddressRule;
import io.mailraft.config.rewriting.AddressRule.Place;
import io.mailraft.config.rewriting.RuleCondition;
import io.mailraft.mail.address.AddressFieldEditor;
import io.mailraft.plugin.Decision;
import io.mailraft.plugin.HeaderHook;
import io.mailraft.plugin.HeaderSection.Field;
import io.mailraft.plugin.Message;
import io.mailraft.policy.rewriting.AddressRules.Match;
import io.mailraft.runtime.text.AsciiCase;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;

/** Hook that replaces addresses in the envelope and in the header section. Thread-safe. */
public final class AddressRewriting implements HeaderHook {
  /** Header fields with addresses, in lower case. */
  private static final Map<String, Place> FIELDS =
      Map.ofEntries(
          Map.entry("from", Place.HEADER_SENDER),
          Map.entry("sender", Place.HEADER_SENDER),
          Map.entry("reply-to", Place.HEADER_SENDER),
          Map.entry("resent-from", Place.HEADER_SENDER),
          Map.entry("resent-sender", Place.HEADER_SENDER),
          Map.entry("resent-reply-to", Place.HEADER_SENDER),
          Map.entry("disposition-notification-to", Place.HEADER_SENDER),
          Map.entry("errors-to", Place.HEADER_SENDER),
          Map.entry("mail-followup-to", Place.HEADER_SENDER),
          Map.entry("return-receipt-to", Place.HEADER_SENDER),
          Map.entry("to", Place.HEADER_RECIPIENT),
          Map.entry("cc", Place.HEADER_RECIPIENT),
          Map.entry("resent-to", Place.HEADER_RECIPIENT),
          Map.entry("resent-cc", Place.HEADER_RECIPIENT));

  /**
   * Addresses of a header section that are compared with the rules, besides those of From. Each one
   * is compared with all rules that have wildcards.
   */
  private static final int HEADER_ADDRESSES_MAX = 25_000;

  private final AddressRules rules;

  /**
   * @param rules rules of the cluster document, in their order
   */
  public AddressRewriting(List<AddressRule> rules) {
    this.rules = new AddressRules(rules);
  }

  @Override
  public Decision headers(Message message) {
    // Before the first change, because conditions concern the message of the client.
    ConditionCheck check = new ConditionCheck(message);
    Set<RuleCondition> fulfilled =
        rules.conditions().stream().filter(check::matches).collect(Collectors.toSet());
    replace(message.sender(), Place.ENVELOPE_SENDER, fulfilled).ifPresent(message::setSender);
    replaceRecipients(message, fulfilled);
    List<Field> fields = message.headers().fields();
    AtomicInteger compared = new AtomicInteger();
    List<Field> changed =
        fields.stream().map(field -> replace(field, fulfilled, compared)).toList();
    if (!changed.equals(fields)) {
      message.headers().replace(changed);
    }
    return Decision.CONTINUE;
  }

  private Field replace(Field field, Set<RuleCondition> fulfilled, AtomicInteger compared) {
    Place place = FIELDS.get(AsciiCase.lower(field.name()));
    boolean isFrom = AsciiCase.equal(field.name(), "from");
    return place == null
        ? field
        : new Field(
            field.name(),
            AddressFieldEditor.replace(
                field.value(),
                address ->
                    isFrom || compared.incrementAndGet() <= HEADER_ADDRESSES_MAX
                        ? replace(address, place, fulfilled)
                        : Optional.empty()));
  }

  private void replaceRecipients(Message message, Set<RuleCondition> fulfilled) {
    Map<String, String> changes = new LinkedHashMap<>();
    for (String recipient : message.recipients()) {
      replace(recipient, Place.ENVELOPE_RECIPIENT, fulfilled)
          .ifPresent(changed -> changes.put(recipient, MailAddress.normalized(changed)));
    }
    // With rules from a to b and from b to c, b must be replaced first. If they form a circle, the
    // recipients are the same afterwards.
    Optional<Map.Entry<String, String>> next = Optional.empty();
    do {
      next.ifPresent(change -> {
        changes.remove(change.getKey());
        message.replaceRecipient(change.getKey(), change.getValue());
      });
      next =
          changes.entrySet().stream()
              .filter(change -> !changes.containsKey(change.getValue()))
              .findFirst()
              .map(Map.Entry::copyOf);
    } while (next.isPresent());
  }

  private Optional<String> replace(String address, Place place, Set<RuleCondition> fulfilled) {
    return rules
        .match(address, place, fulfilled)
        .map(Match::address)
        .filter(changed -> !changed.equals(address));
  }
}
