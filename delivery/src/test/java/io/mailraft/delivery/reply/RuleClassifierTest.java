package io.mailraft.delivery.reply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.receiver.ReplyAction;
import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.config.receiver.ReplyRule;
import io.mailraft.mail.smtp.SmtpReply;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class RuleClassifierTest {
  /** Test resource, far from the versions of the program. */
  private static final int OTHER_VERSION = 900;

  private final RuleClassifier classifier = new RuleClassifier();

  private static List<ReplyRule> rules(String yaml) throws Exception {
    return ClusterDocumentYaml.parse("zones: { default: {} }\nreplies:\n" + yaml, "test").replies();
  }

  private Classification classify(String host, String reply) {
    return classifier.classify(host, SmtpReply.parse(reply));
  }

  @Test
  void own_rules_precede_the_shipped_ones_in_their_order() throws Exception {
    String full = "552 5.2.2 <a@example.com>: Mailbox full, try Again";
    assertThat(classify("", full).category()).isEqualTo(ReplyCategory.MAILBOX_FULL);
    classifier.use(
        rules(
            """
              - { match: '^552 5\\.2\\.2 .* try again', host: '*.example.net', category: greylisted }
              - { match: mailbox full, action: defer }
              - { match: mailbox, category: inactive }
            """),
        ShippedRules.OLDEST);
    assertThat(classify("MX1.example.net", full).category()).isEqualTo(ReplyCategory.GREYLISTED);
    Classification other = classify("mx1.example.org", full);
    assertThat(other.category()).isEqualTo(ReplyCategory.MAILBOX_FULL);
    assertThat(other.action()).isEqualTo(ReplyAction.DEFER);
    assertThat(other.rule()).contains("'mailbox full'");
    Classification last = classify("", "550 The mailbox is gone");
    assertThat(last.category()).isEqualTo(ReplyCategory.INACTIVE);
    assertThat(last.action()).isEqualTo(ReplyAction.BOUNCE);
    classifier.use(List.of(), ShippedRules.OLDEST);
    assertThat(classify("", full).action()).isEqualTo(ReplyAction.BOUNCE);
  }

  @Test
  void the_version_of_the_shipped_rules_can_change_in_both_directions() {
    String reply = "550 5.7.1 Out of paper";
    assertThat(classify("", reply).category()).isEqualTo(ReplyCategory.POLICY);
    classifier.use(List.of(), OTHER_VERSION);
    assertThat(classify("", reply).category()).isEqualTo(ReplyCategory.MAILBOX_FULL);
    assertThat(classify("", reply).rule())
        .isEqualTo("phrase \"out of paper\", shipped rules version 900");
    classifier.use(List.of(), ShippedRules.OLDEST);
    assertThat(classify("", reply).category()).isEqualTo(ReplyCategory.POLICY);
  }

  @Test
  void a_block_without_a_reason_concerns_the_source() {
    for (String reply : List.of("550 5.7.1 blocked", "554 Blocked.")) {
      assertThat(classify("", reply).category()).isEqualTo(ReplyCategory.IP_BLOCKLISTED);
      assertThat(classify("", reply).action()).isEqualTo(ReplyAction.SWITCH_SOURCE);
    }
    assertThat(classify("", "550 5.7.1 Message blocked").category())
        .isEqualTo(ReplyCategory.POLICY);
  }

  @Test
  void a_reply_that_repeats_words_of_rules_takes_little_time() {
    ReplyRules rules = ShippedRules.of(ShippedRules.NEWEST);
    ThreadMXBean thread = ManagementFactory.getThreadMXBean();
    long start = thread.getCurrentThreadCpuTime();
    for (int i = 0; i < 200; i++) {
      String text = "550 " + i + " url q".repeat(170);
      assertThat(rules.match("mx.example.net", text).meaning().category())
          .isEqualTo(ReplyCategory.OTHER);
    }
    // A reply is classified on an event loop. 17 ms for each would block other deliveries.
    assertThat(Duration.ofNanos(thread.getCurrentThreadCpuTime() - start))
        .isLessThan(Duration.ofSeconds(1));
  }

  @Test
  void each_version_from_the_oldest_to_the_newest_is_shipped() {
    for (int version = ShippedRules.OLDEST; version <= ShippedRules.NEWEST; version++) {
      assertThat(ShippedRules.of(version).version()).isEqualTo(version);
    }
    assertThatThrownBy(() -> ShippedRules.of(ShippedRules.NEWEST + 1))
        .hasMessageContaining("no version " + (ShippedRules.NEWEST + 1));
  }

  @Test
  void a_mistake_in_a_rules_file_is_reported_with_its_line() {
    assertThatThrownBy(() -> ReplyRules.parse(1, "[phrases]\npolicy: a *b\n"))
        .hasMessage("line 2: invalid word \"*b\"");
    assertThatThrownBy(() -> ReplyRules.parse(1, "[phrases]\n\nnonsense: a\n"))
        .hasMessage("line 3: unknown category \"nonsense\"");
    assertThatThrownBy(() -> ReplyRules.parse(1, "policy: a\n"))
        .hasMessage("line 1: no section before the first rule");
  }
}
