package io.mailraft.config.receiver;

import io.mailraft.config.value.Rate;
import io.mailraft.runtime.flow.Sender;
import java.util.Optional;

/**
 * Automatic action that is in force for a receiver.
 *
 * @param key key in the key-value store of the cluster
 * @param rule rule that started the action
 * @param zone zone whose mail is concerned; the zone of the refused mail
 * @param site MX host, or {@code *.} and a domain; empty if no node serves the zone
 * @param source refused local address; empty if the action concerns all
 * @param rate rate of a {@link AutomationRule.Action#SLOW_DOWN}
 * @param reply last refusal before the start
 * @param sinceMillis time of the start, Unix milliseconds
 * @param untilMillis time at which the action ends, the rate rises or the source is tested, Unix
 *     milliseconds; 0 if no node serves the zone
 * @param sender sender that the refusals have named; empty if the action concerns all senders
 * @param domain the only recipient domain that is concerned; empty for all domains of the site
 */
public record ReceiverAction(
    String key,
    AutomationRule rule,
    String zone,
    String site,
    String source,
    Optional<Rate> rate,
    String reply,
    long sinceMillis,
    long untilMillis,
    Optional<Sender> sender,
    Optional<String> domain) {

  /** Returns whether the action concerns mail for a recipient domain of its site. */
  public boolean concerns(String recipientDomain) {
    return domain.isEmpty() || domain.get().equals(recipientDomain);
  }

  ReceiverAction withSource(String other) {
    return new ReceiverAction(
        key, rule, zone, site, other, rate, reply, sinceMillis, untilMillis, sender, domain);
  }
}
