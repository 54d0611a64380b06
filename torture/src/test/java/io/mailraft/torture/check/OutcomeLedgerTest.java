package io.mailraft.torture.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.torture.MessageGenerator;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Each check finds only the error that the test creates for it. */
class OutcomeLedgerTest {
  private final DisruptionLog disruptions = new DisruptionLog();
  private final OutcomeLedger ledger = new OutcomeLedger(disruptions);
  private final TestMessage testMessage = message();

  /** Returns a message with several recipients. */
  private static TestMessage message() {
    MessageGenerator messages = new MessageGenerator(3);
    int number = 0;
    while (messages.message(number).recipients().size() < 2) {
      number++;
    }
    return messages.message(number);
  }

  private void submitAndAccept() {
    ledger.register(testMessage);
    ledger.accepted(testMessage);
  }

  private void delivered(String node, boolean replied, List<String> recipients, byte[] content) {
    ledger.delivered(
        new SmtpSink.Received(
            node + ".example",
            testMessage.mailFrom(),
            "",
            recipients,
            List.of(),
            content,
            content.length,
            "",
            SmtpSink.loopback(1),
            1,
            false),
        replied);
  }

  private void delivered(String node) {
    delivered(node, true, testMessage.recipients(), testMessage.content());
  }

  private List<Check> failedChecks() {
    return ledger.deliveryCountReport().findings().stream().map(CheckFailure::check).toList();
  }

  @Test
  void an_accepted_message_that_is_delivered_once_is_correct() throws Exception {
    submitAndAccept();
    assertThat(ledger.awaitCompleted(Duration.ofMillis(1), Duration.ofMillis(1))).isFalse();
    delivered("n1");
    assertThat(ledger.awaitCompleted(Duration.ofMillis(1), Duration.ofMillis(1))).isTrue();
    DeliveryCountReport deliveryCountReport = ledger.deliveryCountReport();
    assertThat(deliveryCountReport.findings()).isEmpty();
    assertThat(deliveryCountReport.delivered()).isEqualTo(testMessage.recipients().size());
    assertThat(deliveryCountReport.bounced()).isZero();
  }

  @Test
  void a_permanent_rejection_is_a_final_outcome() {
    submitAndAccept();
    testMessage
        .recipients()
        .forEach(recipient -> ledger.rejected(testMessage.id(), recipient, "n1.example"));
    notified("<a@mx.example>", testMessage.recipients());
    DeliveryCountReport deliveryCountReport = ledger.deliveryCountReport();
    assertThat(deliveryCountReport.findings()).isEmpty();
    assertThat(deliveryCountReport.bounced()).isEqualTo(testMessage.recipients().size());
  }

  private void notified(String messageId, List<String> about) {
    StringBuilder text = new StringBuilder("Message-ID: " + messageId + "\r\n\r\n");
    about.forEach(recipient ->
        text.append("\r\nFinal-Recipient: rfc822; " + recipient + "\r\nAction: failed\r\n"));
    ledger.notified(testMessage.id(), text.toString().getBytes(StandardCharsets.US_ASCII));
  }

  @Test
  void i2_each_permanent_rejection_needs_exactly_one_notification() throws Exception {
    submitAndAccept();
    List<String> recipients = testMessage.recipients();
    recipients.forEach(recipient -> ledger.rejected(testMessage.id(), recipient, "n1.example"));
    notified("<a@mx.example>", recipients.subList(1, recipients.size()));
    assertThat(ledger.awaitNotified(Duration.ofMillis(1))).isFalse();
    assertThat(failedChecks()).containsExactly(Check.NOTIFIED);
    notified("<b@mx.example>", recipients.subList(0, 1));
    // The same notification, delivered twice.
    notified("<b@mx.example>", recipients.subList(0, 1));
    assertThat(ledger.awaitNotified(Duration.ofMillis(1))).isTrue();
    assertThat(failedChecks()).isEmpty();
    notified("<c@mx.example>", recipients.subList(0, 1));
    assertThat(failedChecks()).containsExactly(Check.NOTIFIED);
  }

  @Test
  void i2_a_delivery_without_an_outcome_is_lost() {
    submitAndAccept();
    delivered(
        "n1",
        true,
        testMessage.recipients().subList(1, testMessage.recipients().size()),
        testMessage.content());
    assertThat(failedChecks()).containsExactly(Check.LOST);
  }

  @Test
  void a_removed_node_delivers_nothing_until_it_joins_again() {
    submitAndAccept();
    long before = System.nanoTime() - Duration.ofSeconds(10).toNanos();
    ledger.nodeRemoved("n1", before);
    delivered("n2");
    assertThat(ledger.outcomesAfterRemoval()).isZero();
    delivered("n1");
    assertThat(ledger.outcomesAfterRemoval()).isEqualTo(testMessage.recipients().size());
    ledger.nodeJoined("n1");
    delivered("n1");
    assertThat(ledger.outcomesAfterRemoval()).isEqualTo(testMessage.recipients().size());
  }

  @Test
  void i6_a_second_outcome_needs_a_cause() {
    submitAndAccept();
    delivered("n1");
    delivered("n2");
    assertThat(failedChecks()).containsExactly(Check.DUPLICATED);
  }

  @Test
  void i6_a_lost_reply_of_the_sink_explains_a_second_outcome() {
    submitAndAccept();
    delivered("n1", false, testMessage.recipients(), testMessage.content());
    delivered("n2");
    assertThat(failedChecks()).isEmpty();
  }

  @Test
  void i6_a_submission_in_doubt_explains_one_more_outcome() {
    ledger.register(testMessage);
    ledger.inDoubt(testMessage);
    ledger.accepted(testMessage);
    delivered("n1");
    delivered("n1");
    assertThat(failedChecks()).isEmpty();
    delivered("n1");
    assertThat(failedChecks()).containsExactly(Check.DUPLICATED);
  }

  @Test
  void i6_only_a_disruption_of_the_first_node_explains_a_second_outcome() {
    submitAndAccept();
    disruptions.begin(Set.of("n2"), false, false);
    delivered("n1");
    delivered("n2");
    assertThat(failedChecks()).containsExactly(Check.DUPLICATED);
    disruptions.begin(Set.of("n1"), false, false);
    assertThat(failedChecks()).isEmpty();
  }

  @Test
  void i5_a_freeze_explains_a_limited_number_of_late_attempts() {
    disruptions.addFreeze(
        "n2", System.nanoTime(), System.nanoTime() + Duration.ofSeconds(5).toNanos());
    MessageGenerator messages = new MessageGenerator(4);
    for (int number = 0; number < 10; number++) {
      TestMessage other = messages.message(number);
      ledger.register(other);
      ledger.accepted(other);
      for (String node : List.of("n1.example", "n2.example")) {
        ledger.rejected(other.id(), other.recipients().getFirst(), node);
      }
      other.recipients().stream()
          .skip(1)
          .forEach(r -> ledger.rejected(other.id(), r, "n1.example"));
    }
    DeliveryCountReport deliveryCountReport = ledger.deliveryCountReport();
    assertThat(deliveryCountReport.duplicates()).isEqualTo(4);
    assertThat(deliveryCountReport.unexplainedDuplicates()).isEqualTo(6);
  }

  @Test
  void i3_a_message_without_a_250_must_not_be_delivered_partially() {
    ledger.register(testMessage);
    ledger.inDoubt(testMessage);
    assertThat(failedChecks()).isEmpty();
    delivered("n1", true, testMessage.recipients().subList(0, 1), testMessage.content());
    assertThat(failedChecks()).containsExactly(Check.PARTIAL);
  }

  @Test
  void a_rejected_message_must_not_be_delivered() {
    ledger.register(testMessage);
    delivered("n1");
    assertThat(failedChecks()).containsExactly(Check.UNEXPECTED);
  }

  @Test
  void an_unknown_message_must_not_be_delivered() {
    delivered(
        "n1",
        true,
        List.of("r@d.example"),
        "Subject: x\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
    assertThat(failedChecks()).containsExactly(Check.UNEXPECTED);
  }

  @Test
  void a_changed_byte_is_detected() {
    submitAndAccept();
    byte[] changed = testMessage.content().clone();
    changed[changed.length - 1] ^= 1;
    delivered("n1", true, testMessage.recipients(), changed);
    assertThat(failedChecks()).containsExactly(Check.ALTERED);
  }
}
