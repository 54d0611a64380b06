package io.mailraft.config.receiver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.problem.ConfigException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ReplyRuleTest {
  private static List<ReplyRule> rules(String yaml) throws ConfigException {
    return ClusterDocumentYaml.parse("zones: { default: {} }\nreplies:\n" + yaml, "test").replies();
  }

  @Test
  void rules_keep_their_order_and_ignore_case() throws Exception {
    List<ReplyRule> rules =
        rules(
            """
              - { match: 'Out of \\S+ Paper', category: mailbox_full }
              - { match: queue, host: '*.Example.net', action: slow_down }
            """);
    assertThat(rules).hasSize(2);
    assertThat(rules.getFirst().pattern().matcher("550 out of printer paper").find()).isTrue();
    assertThat(rules.getFirst().pattern().matcher("550 out of  paper").find()).isFalse();
    assertThat(rules.getFirst().action()).isEmpty();
    assertThat(rules.getLast().host().orElseThrow().matches("mx1.example.net")).isTrue();
    assertThat(rules.getLast().host().orElseThrow().matches("example.net")).isFalse();
    assertThat(rules.getLast().category()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          { match: 'too (many', action: defer } | too (many' is not a valid RE2 expression: missing closing )
          { match: '(a)\\1', action: defer }    | is not a valid RE2 expression: invalid escape sequence
          { match: 'a*', action: defer }        | a*' matches every reply; name words of the reply
          { match: 'a.{0,400}b', action: defer } | takes too much time; use * or smaller numbers
          { match: '', action: defer }          | expected 1 to 500 characters, found 0
          { match: full }                       | the rule changes nothing; add category or action
          { category: policy }                  | replies[0].match: missing; give an expression
          { match: full, category: ful }        | ful' is not one of recipient_unknown, mailbox_full
          { match: full, action: slow-down }    | slow-down' is not one of bounce, defer, switch_source
          { match: full, category: signing_failed } | signing_failed is reserved
          { match: full, host: 'a b', action: defer } | a b' is not a domain
          { match: full, hosts: a.example, action: defer } | unknown key; did you mean host?
          """)
  void an_invalid_rule_is_refused_with_its_reason(String rule, String reason) {
    assertThatThrownBy(() -> rules("  - " + rule + "\n"))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining(reason);
  }

  @Test
  void the_time_of_all_rules_together_is_limited() throws Exception {
    String usual = "  - { match: 'sender (has )?sent too much', action: slow_down }\n";
    assertThat(rules(usual.repeat(150))).hasSize(150);
    String slow = "  - { match: '(a.?){100}b', action: defer }\n";
    assertThatThrownBy(() -> rules(slow.repeat(20)))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("all expressions together take too much time");
  }
}
