package io.mailraft.demo.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.demo.SmtpSink;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

/** Simulates each error that the ledger must detect. */
class DeliveryLedgerTest {
  private static final long SEED = 7;

  private final DeliveryLedger deliveryLedger = new DeliveryLedger();
  private int number;

  private TestMessage planned() {
    TestMessage message = message();
    deliveryLedger.planned(message);
    return message;
  }

  private TestMessage message() {
    TestMessage message = TestMessage.of(SEED, number++, 500, 3);
    while (message.recipients().size() < 2) {
      message = TestMessage.of(SEED, number++, 500, 3);
    }
    return message;
  }

  private TestMessage accepted() {
    TestMessage message = planned();
    deliveryLedger.accepted(message, "n1", Duration.ofMillis(5));
    return message;
  }

  private void arrives(TestMessage message, String node, byte[] content, String... recipients) {
    deliveryLedger.arrived(
        new SmtpSink.Received(
            node + ".example",
            message.mailFrom(),
            "",
            List.of(recipients),
            List.of(),
            content,
            content.length,
            "",
            SmtpSink.loopback(1),
            1,
            false));
  }

  private void arrives(TestMessage message, String node) {
    arrives(message, node, message.content(), message.recipients().toArray(String[]::new));
  }

  @Test
  void a_run_is_clean_if_every_delivery_arrives_once() throws Exception {
    TestMessage message = accepted();
    arrives(message, "n2");
    deliveryLedger.awaitAllArrived(Duration.ofSeconds(1));
    DeliveryReport report = deliveryLedger.report();
    assertThat(report.clean()).isTrue();
    assertThat(report.acceptedMessages()).isEqualTo(1);
    assertThat(report.delivered()).isEqualTo(message.recipients().size());
    assertThat(report.longestSubmission()).isEqualTo(Duration.ofMillis(5));
    assertThat(report.toString()).contains("accepted").contains("n1 1");
  }

  @Test
  void an_added_header_field_does_not_count_as_altered() {
    TestMessage message = accepted();
    byte[] added = "Received: from x by y;\r\n".getBytes(StandardCharsets.US_ASCII);
    byte[] content = new byte[added.length + message.content().length];
    System.arraycopy(added, 0, content, 0, added.length);
    System.arraycopy(message.content(), 0, content, added.length, message.content().length);
    arrives(message, "n1", content, message.recipients().toArray(String[]::new));
    assertThat(deliveryLedger.report().clean()).isTrue();
  }

  @Test
  void i2_a_message_that_never_arrives_is_lost() {
    TestMessage message = accepted();
    assertThat(deliveryLedger.report().lost()).isEqualTo(message.recipients().size());
    assertThat(deliveryLedger.report().clean()).isFalse();
    assertThatThrownBy(() -> deliveryLedger.awaitAllArrived(Duration.ofMillis(1)))
        .isInstanceOf(TimeoutException.class);
  }

  @Test
  void i2_a_delivery_that_never_arrives_is_lost() {
    TestMessage message = accepted();
    arrives(message, "n1", message.content(), message.recipients().getFirst());
    assertThat(deliveryLedger.report().lost()).isEqualTo(message.recipients().size() - 1);
  }

  @Test
  void i6_a_duplicate_without_a_fault_is_unexplained() {
    TestMessage message = accepted();
    arrives(message, "n1");
    arrives(message, "n1");
    assertThat(deliveryLedger.report().unexplainedDuplicates())
        .isEqualTo(message.recipients().size());
    assertThat(deliveryLedger.report().clean()).isFalse();
  }

  @Test
  void i6_the_failure_of_the_node_of_the_first_copy_explains_a_duplicate() {
    TestMessage message = accepted();
    arrives(message, "n1");
    deliveryLedger.nodeFault("n1");
    arrives(message, "n2");
    assertThat(deliveryLedger.report().duplicates()).isEqualTo(message.recipients().size());
    assertThat(deliveryLedger.report().clean()).isTrue();
  }

  @Test
  void i6_the_failure_of_another_node_does_not_explain_a_duplicate() {
    TestMessage message = accepted();
    arrives(message, "n1");
    deliveryLedger.nodeFault("n2");
    arrives(message, "n3");
    assertThat(deliveryLedger.report().unexplainedDuplicates())
        .isEqualTo(message.recipients().size());
  }

  @Test
  void i6_one_failure_explains_only_one_duplicate() {
    TestMessage message = accepted();
    arrives(message, "n1");
    deliveryLedger.nodeFault("n1");
    arrives(message, "n2");
    arrives(message, "n2");
    assertThat(deliveryLedger.report().duplicates()).isEqualTo(message.recipients().size());
    assertThat(deliveryLedger.report().unexplainedDuplicates())
        .isEqualTo(message.recipients().size());
  }

  @Test
  void i6_the_failure_of_the_leader_explains_duplicates_of_all_nodes() {
    TestMessage message = accepted();
    arrives(message, "n1");
    deliveryLedger.pathFault("n3");
    arrives(message, "n2");
    assertThat(deliveryLedger.report().clean()).isTrue();
  }

  @Test
  void a_submission_without_a_reply_explains_a_duplicate() {
    TestMessage message = planned();
    deliveryLedger.inDoubt(message);
    deliveryLedger.accepted(message, "n2", Duration.ofSeconds(2));
    arrives(message, "n1");
    arrives(message, "n2");
    assertThat(deliveryLedger.report().duplicates()).isEqualTo(message.recipients().size());
    assertThat(deliveryLedger.report().clean()).isTrue();
    assertThat(deliveryLedger.report().longestSubmission()).isEqualTo(Duration.ofSeconds(2));
  }

  @Test
  void a_submission_without_a_reply_may_arrive_or_not() {
    TestMessage arriving = planned();
    deliveryLedger.inDoubt(arriving);
    arrives(arriving, "n1");
    deliveryLedger.inDoubt(planned());
    assertThat(deliveryLedger.report().clean()).isTrue();
    assertThat(deliveryLedger.report().withoutReply()).isEqualTo(2);
  }

  @Test
  void i3_a_submission_without_a_reply_must_not_arrive_for_only_some_recipients() {
    TestMessage message = planned();
    deliveryLedger.inDoubt(message);
    arrives(message, "n1", message.content(), message.recipients().getFirst());
    assertThat(deliveryLedger.report().partial()).isEqualTo(1);
    assertThat(deliveryLedger.report().clean()).isFalse();
  }

  @Test
  void a_rejected_message_that_arrives_is_unexpected() {
    TestMessage message = planned();
    arrives(message, "n1");
    assertThat(deliveryLedger.report().unexpected()).isEqualTo(message.recipients().size());
    assertThat(deliveryLedger.report().clean()).isFalse();
  }

  @Test
  void a_message_that_was_never_submitted_is_unexpected() {
    TestMessage message = message();
    arrives(message, "n1");
    assertThat(deliveryLedger.report().unexpected()).isEqualTo(message.recipients().size());
    assertThat(deliveryLedger.report().clean()).isFalse();
  }

  @Test
  void a_recipient_that_was_not_in_the_envelope_is_unexpected() {
    TestMessage message = accepted();
    arrives(message, "n1");
    arrives(message, "n1", message.content(), "other@else.example");
    assertThat(deliveryLedger.report().unexpected()).isEqualTo(1);
  }

  @Test
  void content_without_a_unique_id_is_unexpected() {
    TestMessage message = accepted();
    arrives(message, "n1");
    arrives(message, "n1", "a: b\r\n\r\n".getBytes(StandardCharsets.US_ASCII), "x@y");
    assertThat(deliveryLedger.report().unexpected()).isEqualTo(1);
  }

  @Test
  void a_changed_bit_of_the_body_counts_as_altered() {
    TestMessage message = accepted();
    byte[] content = message.content().clone();
    content[content.length - 3] ^= 1;
    arrives(message, "n1", content, message.recipients().toArray(String[]::new));
    assertThat(deliveryLedger.report().altered()).isEqualTo(message.recipients().size());
    assertThat(deliveryLedger.report().clean()).isFalse();
  }

  @Test
  void a_changed_reverse_path_counts_as_altered() {
    TestMessage message = accepted();
    TestMessage other =
        new TestMessage(
            message.id(),
            "other@else.example",
            message.recipients(),
            message.content(),
            message.bodySha256());
    arrives(other, "n1");
    assertThat(deliveryLedger.report().altered()).isEqualTo(message.recipients().size());
  }

  @Test
  void await_accepted_returns_after_the_last_message_and_has_a_timeout() throws Exception {
    Thread client = Thread.ofVirtual().start(this::accepted);
    deliveryLedger.awaitAccepted(1, Duration.ofSeconds(10));
    client.join();
    assertThatThrownBy(() -> deliveryLedger.awaitAccepted(2, Duration.ofMillis(1)))
        .isInstanceOf(TimeoutException.class)
        .hasMessageContaining("2 messages are accepted");
  }
}
