package io.mailraft.config.feedback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.value.Cidr;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The sections senders, deliveryLog and console of the cluster document. */
class SenderRuleTest {
  private static ClusterDocumentSettings parse(String yaml) throws ConfigException {
    return ClusterDocumentYaml.parse("zones: { default: {}, bulk: {} }\n" + yaml, "test");
  }

  @Test
  void by_default_rules_only_alert() throws Exception {
    assertThat(parse("").senderRules())
        .extracting(rule -> rule.when().id() + " " + rule.above() + " " + rule.action().id())
        .containsExactly(
            "unknown_recipients 0.05 alert", "complaints 0.003 alert", "volume 5.0 alert");
  }

  @Test
  void a_rule_replaces_the_built_in_one_of_its_trigger() throws Exception {
    List<SenderRule> rules =
        parse(
                "senders: { automation: [{ when: complaints, above: 0.5%, do: suspend, except: [Shop] }] }")
            .senderRules();
    assertThat(rules).hasSize(3);
    assertThat(rules.getFirst())
        .isEqualTo(
            new SenderRule(
                SenderRule.Trigger.COMPLAINTS,
                0.005,
                Duration.ofDays(1),
                1_000,
                SenderRule.Action.SUSPEND,
                Optional.empty(),
                Optional.empty(),
                Set.of("Shop")));
  }

  @Test
  void trusted_reporters_are_domains_or_networks() throws Exception {
    String reports = "reports: { domain: b.example.com, postmaster: a@example.com, trusted: [%s] }";
    TrustedReporters trusted =
        ClusterDocumentYaml.parse(
                reports.formatted("FBL.example.net, 192.0.2.7, '2001:db8::/32'"), "document")
            .reports()
            .orElseThrow()
            .trusted();
    assertThat(trusted.domains()).containsExactly("fbl.example.net");
    assertThat(trusted.networks())
        .containsExactly(Cidr.parse("192.0.2.7/32"), Cidr.parse("2001:db8::/32"));
    assertThatThrownBy(
            () -> ClusterDocumentYaml.parse(reports.formatted("a@example.net"), "document"))
        .hasMessageContaining("neither a domain nor a network");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          senders: { automation: [{ when: complaints, above: 0.3, do: alert }] }      | like 0.3%
          senders: { automation: [{ when: bounces, above: 1.2.3%, do: alert }] }      | like 0.3%
          senders: { automation: [{ when: volume, above: 50%, do: alert }] }          | like 5x
          senders: { automation: [{ when: bounces }] }                                | missing
          senders: { automation: [{ when: bounces, do: change_zone, zone: other }] }  | default, bulk
          senders: { automation: [{ when: bounces, do: alert, zone: bulk }] }         | needs do: change_zone
          deliveryLog: { keep: 30d }                                                  | enabled: true
          console: { oidc: { issuer: "https://login.example.com" } }                  | needs issuer, clientId
          console: { oidc: { issuer: "http://login.example.com" } }                   | is not an HTTPS URL
          console: { oidc: { url: "https://example.com/console" } }                   | has a path
          """)
  void invalid_settings_are_refused(String yaml, String message) {
    assertThatThrownBy(() -> parse(yaml))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining(message);
  }
}
