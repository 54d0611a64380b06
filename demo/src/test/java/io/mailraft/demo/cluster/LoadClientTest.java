package io.mailraft.demo.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.demo.FreePorts;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Uses a sink in place of the relay, so that accepted messages have arrived. */
class LoadClientTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final int MESSAGES = 200;

  private final DeliveryLedger deliveryLedger = new DeliveryLedger();

  private SmtpSink sink(SinkScript script) throws Exception {
    return SmtpSink.start(SmtpSink.Options.of(deliveryLedger::arrived).withScript(script));
  }

  private int run(Map<String, InetSocketAddress> targets, Duration messageTimeMax)
      throws Exception {
    try (LoadClient load =
        LoadClient.start(
            LoadClient.Options.of(targets, 6, MESSAGES, 42).withMessageTimeMax(messageTimeMax),
            deliveryLedger)) {
      return load.await(TIMEOUT);
    }
  }

  private static Map<String, InetSocketAddress> only(SmtpSink sink) {
    return Map.of("n1", SmtpSink.loopback(sink.port()));
  }

  @Test
  void submits_every_message_once() throws Exception {
    try (SmtpSink sink = sink(SinkScript.OBEDIENT)) {
      assertThat(run(only(sink), TIMEOUT)).isZero();
    }
    DeliveryReport report = deliveryLedger.report();
    assertThat(report.clean()).as("%s", report).isTrue();
    assertThat(report.acceptedMessages()).isEqualTo(MESSAGES);
    assertThat(report.delivered()).isEqualTo(report.acceptedDeliveries());
    assertThat(report.duplicates()).isZero();
  }

  @Test
  void stops_waiting_if_no_message_is_accepted() throws Exception {
    AtomicInteger dots = new AtomicInteger();
    SinkScript script =
        point ->
            point.stage() == SessionStage.DOT && dots.incrementAndGet() > 3
                ? SinkAction.HANG
                : SinkAction.PROCEED;
    try (SmtpSink sink = sink(script);
        LoadClient load =
            LoadClient.start(LoadClient.Options.of(only(sink), 1, MESSAGES, 42), deliveryLedger)) {
      Await.until(TIMEOUT, "the sink hangs", () -> dots.get() > 3);

      assertThatThrownBy(() -> load.awaitWhileProgressing(Duration.ofMillis(50)))
          .isInstanceOf(TimeoutException.class)
          .hasMessageContaining("after 3 of 200");
    }
  }

  @Test
  void retries_after_a_temporary_rejection() throws Exception {
    AtomicInteger mailCommands = new AtomicInteger();
    SinkScript script =
        point ->
            point.stage() == SessionStage.MAIL && mailCommands.incrementAndGet() % 3 == 0
                ? SinkAction.reply("451 4.3.0 Not now")
                : SinkAction.PROCEED;
    try (SmtpSink sink = sink(script)) {
      assertThat(run(only(sink), TIMEOUT)).isZero();
    }
    DeliveryReport report = deliveryLedger.report();
    assertThat(report.clean()).as("%s", report).isTrue();
    assertThat(report.acceptedMessages()).isEqualTo(MESSAGES);
    assertThat(report.duplicates()).isZero();
  }

  @Test
  void a_lost_reply_explains_a_duplicate() throws Exception {
    AtomicInteger dots = new AtomicInteger();
    SinkScript script =
        point ->
            point.stage() == SessionStage.DOT && dots.incrementAndGet() % 10 == 0
                ? SinkAction.TAKE_THEN_CLOSE
                : SinkAction.PROCEED;
    try (SmtpSink sink = sink(script)) {
      assertThat(run(only(sink), TIMEOUT)).isZero();
    }
    DeliveryReport report = deliveryLedger.report();
    assertThat(report.clean()).as("%s", report).isTrue();
    assertThat(report.acceptedMessages()).isEqualTo(MESSAGES);
    assertThat(report.duplicates()).isPositive();
  }

  @Test
  void uses_another_node_if_one_is_unreachable() throws Exception {
    InetSocketAddress unreachable = SmtpSink.loopback(FreePorts.free(1).getFirst());
    try (SmtpSink sink = sink(SinkScript.OBEDIENT)) {
      assertThat(run(Map.of("n1", unreachable, "n2", SmtpSink.loopback(sink.port())), TIMEOUT))
          .isZero();
    }
    assertThat(deliveryLedger.report().acceptedByNode()).containsOnly(Map.entry("n2", MESSAGES));
  }

  @Test
  void does_not_retry_after_a_permanent_rejection() throws Exception {
    try (SmtpSink sink =
        sink(SinkScript.at(SessionStage.DOT, SinkAction.reply("554 5.6.0 Never")))) {
      assertThat(run(only(sink), TIMEOUT)).isEqualTo(MESSAGES);
    }
    DeliveryReport report = deliveryLedger.report();
    assertThat(report.clean()).isTrue();
    assertThat(report.acceptedMessages()).isZero();
    assertThat(report.withoutReply()).isZero();
  }

  @Test
  void accepted_messages_that_are_not_delivered_count_as_lost() throws Exception {
    // The server accepts messages and discards them.
    try (SmtpSink discarding = SmtpSink.start(SmtpSink.Options.of(received -> {}))) {
      assertThat(run(only(discarding), TIMEOUT)).isZero();
    }
    assertThat(deliveryLedger.report().lost()).isPositive();
  }

  @Test
  void a_rejected_message_that_is_delivered_counts_as_unexpected() throws Exception {
    DeliveryLedger ledger = new DeliveryLedger();
    TestMessage message = TestMessage.of(1, 1, 100, 1);
    ledger.planned(message);
    try (SmtpSink sink = SmtpSink.start(SmtpSink.Options.of(ledger::arrived));
        SmtpClientSession session =
            SmtpClientSession.open(SmtpSink.loopback(sink.port()), TIMEOUT)) {
      assertThat(session.submit(message)).isInstanceOf(SmtpClientSession.Submitted.Accepted.class);
    }
    assertThat(ledger.report().unexpected()).isEqualTo(1);
  }
}
