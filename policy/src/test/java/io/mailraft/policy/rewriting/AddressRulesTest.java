package io.mailraft.policy.rewriting;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.rewriting.AddressPattern;
import io.mailraft.config.rewriting.AddressRule;
import io.mailraft.config.rewriting.AddressRule.Place;
import io.mailraft.config.rewriting.RuleCondition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class AddressRulesTest {
  private static AddressRule rule(String match, String replace, Place... places) {
    return new AddressRule(
        AddressPattern.parse(match),
        replace,
        places.length == 0 ? Set.of(Place.values()) : Set.of(places),
        RuleCondition.ALL);
  }

  private static Optional<String> replace(AddressRules rules, String address, Place place) {
    return rules.match(address, place, Set.of(RuleCondition.ALL)).map(AddressRules.Match::address);
  }

  @ParameterizedTest
  @CsvSource({
    "root@web01.internal, *@*.internal, *@example.com, root@example.com",
    "Jane.Doe@web01.internal, *@*.internal, *.*@example.com, Jane.Doe.web01@example.com",
    "sales@de.example.org, sales@*.example.org, sales-*@example.com, sales-de@example.com",
    "joe+list@old.example, joe+*@old.example, joe.doe+*@example.com, joe.doe+list@example.com",
    "info@old.example, @old.example, *@example.com, info@example.com",
    "info@old.example., @old.example, *@example.com, info@example.com",
    "'\"a b\"@old.example', @old.example, *@example.com, '\"a b\"@example.com'",
    "'\"a.b\"@old.example', a.b@old.example, c@example.com, c@example.com",
    "cron, *, *@example.com, cron@example.com",
    "info@shop.BÜCHER.example, '*@*.bücher.example', '*@*.example', info@shop.example"
  })
  void wildcards_keep_their_text(String address, String match, String replace, String expected) {
    assertThat(
            replace(new AddressRules(List.of(rule(match, replace))), address, Place.HEADER_SENDER))
        .contains(expected);
  }

  @Test
  void the_first_rule_that_matches_applies_and_its_result_is_final() {
    AddressRules rules =
        new AddressRules(
            List.of(
                rule("nagios@a.internal", "nagios@a.internal"),
                rule("*@a.internal", "*@b.internal"),
                rule("root@a.internal", "never@example.com"),
                rule("root@b.internal", "ops@example.com")));
    assertThat(replace(rules, "nagios@a.internal", Place.HEADER_SENDER))
        .contains("nagios@a.internal");
    assertThat(replace(rules, "root@a.internal", Place.HEADER_SENDER)).contains("root@b.internal");
    assertThat(replace(rules, "root@b.internal", Place.HEADER_SENDER)).contains("ops@example.com");
  }

  @Test
  void places_and_conditions_limit_a_rule() {
    RuleCondition bulk = new RuleCondition(List.of("bulk"), List.of(), List.of());
    AddressRules rules =
        new AddressRules(
            List.of(
                rule("a@b.example", "sender@example.com", Place.ENVELOPE_SENDER),
                new AddressRule(
                    AddressPattern.parse("a@b.example"),
                    "bulk@example.com",
                    Set.of(Place.values()),
                    bulk),
                rule("*@b.example", "other@example.com")));
    assertThat(replace(rules, "a@b.example", Place.ENVELOPE_SENDER)).contains("sender@example.com");
    assertThat(replace(rules, "a@b.example", Place.HEADER_SENDER)).contains("other@example.com");
    assertThat(rules.match("a@b.example", Place.HEADER_SENDER, rules.conditions()))
        .map(AddressRules.Match::address)
        .contains("bulk@example.com");
  }

  @Test
  void results_that_are_no_addresses_are_not_used() {
    AddressRules rules = new AddressRules(List.of(rule("*@*.internal", "*@*.example")));
    assertThat(replace(rules, "a@" + "b.".repeat(120) + "internal", Place.HEADER_SENDER))
        .isPresent();
    AddressRules longer = new AddressRules(List.of(rule("*@*", "*-*@example.com")));
    assertThat(replace(longer, "a".repeat(200) + "@" + "b.".repeat(100) + "c", Place.HEADER_SENDER))
        .isEmpty();
  }

  @Test
  void the_number_of_rules_without_wildcards_does_not_matter() {
    List<AddressRule> many = new ArrayList<>();
    for (int i = 0; i < 100_000; i++) {
      many.add(rule("user" + i + "@old.example", "u" + i + "@example.com"));
    }
    AddressRules rules = new AddressRules(many);
    long start = System.nanoTime();
    for (int i = 0; i < 100_000; i++) {
      assertThat(replace(rules, "user" + i + "@old.example", Place.HEADER_SENDER)).isPresent();
    }
    // A search through all rules would take minutes.
    assertThat(System.nanoTime() - start).isLessThan(20_000_000_000L);
  }
}
