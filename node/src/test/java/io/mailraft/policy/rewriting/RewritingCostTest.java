package io.mailraft.policy.rewriting;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.rewriting.RuleCondition;
import io.mailraft.config.value.DomainPattern;
import io.mailraft.mail.header.MimeParsers;
import io.mailraft.plugin.Message;
import io.mailraft.policy.hook.HookParsers;
import io.mailraft.testkit.ThreadCost;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The cost of rules does not multiply with the size of a message. */
class RewritingCostTest {
  @Test
  void i13_the_domains_of_recipients_are_read_once_for_all_conditions() throws Exception {
    assertThat(allocatedBytes(100)).isLessThan(3 * allocatedBytes(1));
  }

  @Test
  void i13_addresses_above_the_limit_stay_except_in_from() throws Exception {
    String document = "rewriting: { addresses: [{ match: '*@old', replace: '*@example.com' }] }";
    String to = "To: " + "a@b,\r\n ".repeat(24_999) + "last@old, more@old\r\n";
    byte[] section = (to + "From: ann@old\r\n\r\n").getBytes(US_ASCII);
    Message message = HookParsers.message(MimeParsers.fields(section).orElseThrow());
    new AddressRewriting(ClusterDocumentYaml.parse(document, "test").rewriting().addresses())
        .headers(message);
    String changed = message.headers().values("To").getFirst();
    assertThat(changed.substring(changed.indexOf("last"))).isEqualTo("last@example.com, more@old");
    assertThat(message.headers().values("From")).containsExactly("ann@example.com");
  }

  private static long allocatedBytes(int conditions) throws Exception {
    Message message = HookParsers.message();
    for (int i = 0; i < 500; i++) {
      message.addRecipient("a" + i + "@" + "é.".repeat(20) + "example");
    }
    ConditionCheck check = new ConditionCheck(message);
    RuleCondition condition =
        new RuleCondition(List.of(), List.of(), List.of(DomainPattern.parse("example.org")));
    return ThreadCost.of(
            () -> IntStream.range(0, conditions).anyMatch(_ -> check.matches(condition)))
        .allocatedBytes();
  }
}
