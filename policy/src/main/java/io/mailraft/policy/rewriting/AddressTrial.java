package io.mailraft.policy.rewriting;

import io.mailraft.config.rewriting.AddressRule;
import io.mailraft.config.rewriting.AddressRule.Place;
import io.mailraft.config.rewriting.RuleCondition;
import io.mailraft.policy.rewriting.AddressRules.Match;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Trial of the rules for addresses, without a message. */
public final class AddressTrial {
  private AddressTrial() {}

  /**
   * Result in one place of a message.
   *
   * @param address new address, or the old one
   * @param rule rule that applies; empty if none
   */
  public record Result(Place place, String address, String rule) {}

  /** Returns the result for each place. All conditions of the rules count as fulfilled. */
  public static List<Result> of(List<AddressRule> rules, String address) {
    AddressRules table = new AddressRules(rules);
    List<Result> results = new ArrayList<>();
    for (Place place : Place.values()) {
      Optional<Match> match = table.match(address, place, table.conditions());
      results.add(
          new Result(
              place,
              match.map(Match::address).orElse(address),
              match.map(AddressTrial::describe).orElse("")));
    }
    return results;
  }

  private static String describe(Match match) {
    String rule = "rewriting.addresses[%d]: %s".formatted(match.index(), match.rule().match());
    return match.rule().condition().equals(RuleCondition.ALL)
        ? rule
        : rule + " (if its conditions are fulfilled)";
  }
}
