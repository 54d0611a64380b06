package io.mailraft.config.receiver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.receiver.AutomationRule.Action;
import io.mailraft.config.value.SitePattern;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Rules for refusals, and the actions that they start. */
final class AutomationTest {
  private static ClusterDocumentSettings parse(String rules) throws ConfigException {
    String document =
        "zones: { relay: {} }\nreceivers: { default: { automation: [" + rules + "] } }\n";
    return ClusterDocumentYaml.parse(document, "test");
  }

  private static Automation automation(String rules) throws ConfigException {
    return parse(rules)
        .receivers()
        .entries()
        .values()
        .iterator()
        .next()
        .settings()
        .get(ReceiverKey.AUTOMATION);
  }

  @Test
  void a_list_replaces_the_default_rules_of_its_own_categories_only() throws Exception {
    Automation automation = automation("{ when: rate_limited, do: nothing }");
    assertThat(automation.rules(ReplyCategory.RATE_LIMITED))
        .extracting(AutomationRule::action)
        .containsExactly(Action.NOTHING);
    assertThat(automation.rules(ReplyCategory.IP_BLOCKLISTED))
        .isEqualTo(Automation.BUILT_IN.rules(ReplyCategory.IP_BLOCKLISTED));
    assertThat(automation.pause(ReplyCategory.IP_BLOCKLISTED, Duration.ofHours(6)))
        .contains(Duration.ofHours(6));
  }

  @Test
  void invalid_rules_are_refused_with_a_remedy() {
    assertThatThrownBy(() -> parse("{ when: spam, do: alert }"))
        .hasMessageContaining("spam_content");
    assertThatThrownBy(() -> parse("{ when: policy, do: change_zone }"))
        .hasMessageContaining("name the zone through which the mail continues");
    assertThatThrownBy(() -> parse("{ when: policy, do: alert, zone: relay }"))
        .hasMessageContaining("needs do: change_zone");
    assertThatThrownBy(() -> parse("{ when: policy, do: change_zone, zone: rely }"))
        .hasMessageContaining("names the unknown zone 'rely'");
  }

  @Test
  void rules_for_outages_change_the_zone_after_a_time() throws Exception {
    String rule = "{ when: unserved, after: 2m, do: change_zone, zone: relay }";
    assertThat(parse(rule).unservedRule("default").orElseThrow()).hasToString(rule);
    assertThat(parse(rule).unservedRule("relay")).isEmpty();
    assertThat(parse("").unservedRule("default")).isEmpty();
    assertThatThrownBy(() -> parse(rule + ", " + rule))
        .hasMessageContaining("second rule for unserved");
    assertThatThrownBy(() -> parse("{ when: unreachable, do: suspend }"))
        .hasMessageContaining("must be change_zone");
    assertThatThrownBy(() -> parse("{ when: unreachable, times: 3, do: change_zone, zone: relay }"))
        .hasMessageContaining("times");
    assertThatThrownBy(() ->
            ClusterDocumentYaml.parse(
                "zones: { relay: {} }\nreceivers: { example.net: { automation: [" + rule + "] } }",
                "test"))
        .hasMessageContaining("move the rule to receivers.default");
  }

  @Test
  void mail_is_passed_neither_into_an_unserved_zone_nor_out_of_a_suspended_one() throws Exception {
    List<String> hosts = List.of("mx1.example.net");
    AutomationRule rule =
        parse("{ when: unserved, do: change_zone, zone: relay }")
            .unservedRule("default")
            .orElseThrow();
    ReceiverAction unserved =
        new ReceiverAction(
            "key",
            rule,
            "default",
            "",
            "",
            Optional.empty(),
            "",
            0,
            0,
            Optional.empty(),
            Optional.empty());
    ReceiverActions actions =
        new ReceiverActions(
            List.of(unserved, passing("relay", "default"), passing("a", "default")));
    assertThat(actions.nextZone("relay", hosts)).isEmpty();
    assertThat(actions.keeping(Set.of("relay")).nextZone("a", hosts)).contains("relay");
    assertThat(actions.keeping(Set.of("a")).nextZone("a", hosts)).isEmpty();
    assertThat(actions.keeping(Set.of("default")).ofUnservedZones()).isEmpty();
  }

  private static ReceiverAction passing(String from, String to) {
    AutomationRule rule =
        new AutomationRule(
            ReplyCategory.POLICY,
            1,
            Duration.ofMinutes(1),
            Action.CHANGE_ZONE,
            Optional.of(Duration.ofHours(1)),
            Optional.of(to));
    return new ReceiverAction(
        from,
        rule,
        from,
        "*.example.net",
        "",
        Optional.empty(),
        "550 5.7.1 No",
        0,
        0,
        Optional.empty(),
        Optional.empty());
  }

  @Test
  void names_of_sites_have_a_port_only_if_it_is_not_25() {
    for (String host : List.of("mx.example.net", "*.example.net", "192.0.2.1", "2001:db8::1")) {
      assertThat(SitePattern.withPort(host, 25)).isEqualTo(host);
      assertThat(SitePattern.withoutPort(host)).isEqualTo(host);
      assertThat(SitePattern.withoutPort(SitePattern.withPort(host, 2525))).isEqualTo(host);
    }
    assertThat(SitePattern.matches("*.example.net:2525", "mx.example.net:2525")).isTrue();
    assertThat(SitePattern.matches("*.example.net", "mx.example.net:2525")).isFalse();
  }

  @Test
  void mail_stays_if_zones_pass_it_to_each_other() {
    List<String> hosts = List.of("mx1.example.net");
    ReceiverActions chain = new ReceiverActions(List.of(passing("a", "b"), passing("b", "c")));
    assertThat(chain.nextZone("a", hosts)).contains("c");
    assertThat(chain.nextZone("c", hosts)).isEmpty();
    assertThat(chain.nextZone("a", List.of("mx1.example.org"))).isEmpty();
    ReceiverActions circle = new ReceiverActions(List.of(passing("a", "b"), passing("b", "a")));
    assertThat(circle.nextZone("a", hosts)).isEmpty();
  }
}
