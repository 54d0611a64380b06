package io.mailraft.config.receiver;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * What follows if a receiver refuses mail repeatedly.
 *
 * @param rules all rules whose category matches apply
 */
public record Automation(List<AutomationRule> rules) {
  /** Rules of a receiver without an own list. */
  static final Automation BUILT_IN = new Automation(AutomationReader.BUILT_IN);

  public Automation {
    rules = List.copyOf(rules);
  }

  /** Returns the rules for a category of refusals. */
  public List<AutomationRule> rules(ReplyCategory category) {
    return rules.stream().filter(rule -> rule.when() == category).toList();
  }

  /**
   * Returns the rule for an outage in a zone; empty if there is none that leads to another zone.
   */
  public Optional<AutomationRule> rule(Outage outage, String zone) {
    return rules.stream()
        .filter(rule -> rule.when() == outage && !rule.zone().orElseThrow().equals(zone))
        .findFirst();
  }

  /**
   * Returns the longest pause of a source after the first refusal of a category; empty if no rule
   * pauses the source at once.
   *
   * @param fallback time of rules without one
   */
  public Optional<Duration> pause(ReplyCategory category, Duration fallback) {
    return rules(category).stream()
        .filter(rule -> rule.action() == AutomationRule.Action.PAUSE_SOURCE && rule.times() == 1)
        .findFirst()
        .map(rule -> rule.duration().orElse(fallback));
  }

  /** Returns the rules as they are written in a document. */
  @Override
  public String toString() {
    return rules.toString();
  }
}
