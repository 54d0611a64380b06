package io.mailraft.delivery.engine.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Hosts that refuse mail before the first transaction. */
@InTier(Tier.STRESS)
class RefusedGreetingTest {
  private static final SinkScript NEVER_ACCEPTS_MAIL =
      SinkScript.at(SessionStage.CONNECT, SinkAction.reply("521 5.3.2 No mail here"));

  private static SmtpSink sink(String address, int port, SinkScript script) throws Exception {
    return SmtpSink.start(
        SmtpSink.Options.of(message -> {})
            .withListen(new InetSocketAddress(InetAddress.ofLiteral(address), port))
            .withScript(script));
  }

  private static FakeDnsServer dns() throws Exception {
    FakeDnsServer dns = FakeDnsServer.start();
    dns.mx("to.example", 10, "a.example").address("a.example", "127.0.0.11");
    dns.mx("to.example", 20, "b.example").address("b.example", "127.0.0.12");
    return dns;
  }

  @ParameterizedTest
  @CsvSource({
    "CONNECT, 554 5.7.1 No service for you",
    "CONNECT, 550 Unknown",
    "CONNECT, 450 4.3.2 Busy",
    "CONNECT, 421 4.3.2 Closing",
    "CONNECT, 354 Go ahead",
    "CONNECT, HTTP/1.1 400 Bad Request",
    "EHLO, 554 5.7.1 No service for you",
    "EHLO, 521 5.3.2 No mail here",
    "EHLO, 530 5.7.0 Must issue STARTTLS first",
    "EHLO, 421 4.3.2 Closing",
    "EHLO, Hello"
  })
  void a_refusal_before_the_first_transaction_makes_the_next_host_try_and_never_bounces(
      SessionStage stage, String reply) throws Exception {
    Set<SessionStage> refused =
        stage == SessionStage.EHLO
            ? Set.of(SessionStage.EHLO, SessionStage.HELO)
            : Set.of(SessionStage.CONNECT);
    SinkScript script =
        point -> refused.contains(point.stage()) ? SinkAction.reply(reply) : SinkAction.PROCEED;
    try (FakeDnsServer dns = dns();
        SmtpSink first = sink("127.0.0.11", 0, script);
        SmtpSink second = sink("127.0.0.12", first.port(), SinkScript.OBEDIENT);
        Rig rig = Rig.byMx(first.port(), dns.port()).timeout(Duration.ofSeconds(8)).start()) {
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Delivered.class);
      assertThat(second.messages()).isEqualTo(1);
      dns.mx("alone.example", 10, "a.example");
      for (int i = 0; i < 3; i++) {
        assertThat(rig.deliver(rig.message("x@alone.example")).getFirst())
            .isInstanceOf(Outcome.Deferred.class);
      }
    }
  }

  @Test
  void the_outcome_names_the_host_that_sent_the_reply() throws Exception {
    SinkScript busy = SinkScript.at(SessionStage.CONNECT, SinkAction.reply("450 4.3.2 Busy"));
    SinkScript refused = SinkScript.at(SessionStage.CONNECT, SinkAction.reply("554 5.7.1 No"));
    try (FakeDnsServer dns = dns();
        SmtpSink first = sink("127.0.0.11", 0, busy);
        SmtpSink _ = sink("127.0.0.12", first.port(), refused);
        Rig rig = Rig.byMx(first.port(), dns.port()).start()) {
      // For the second delivery, both hosts have failed before.
      for (int i = 0; i < 2; i++) {
        Outcome outcome = rig.deliverOne();
        assertThat(outcome.reply()).isEqualTo("554 5.7.1 No");
        assertThat(((Outcome.Deferred) outcome).host()).isEqualTo("b.example [127.0.0.12]");
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"502 5.5.1 Unknown command", "451 4.3.0 Not EHLO"})
  void a_host_without_ehlo_is_greeted_with_helo(String reply) throws Exception {
    try (SmtpSink sink =
            sink("127.0.0.1", 0, SinkScript.at(SessionStage.EHLO, SinkAction.reply(reply)));
        Rig rig = Rig.to(sink.port()).start()) {
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Delivered.class);
    }
  }

  @Test
  void mail_bounces_if_every_host_answers_521_and_each_time_the_hosts_are_asked() throws Exception {
    AtomicBoolean recovered = new AtomicBoolean();
    SinkScript script =
        point -> recovered.get() ? SinkAction.PROCEED : NEVER_ACCEPTS_MAIL.at(point);
    try (FakeDnsServer dns = dns();
        SmtpSink first = sink("127.0.0.11", 0, NEVER_ACCEPTS_MAIL);
        SmtpSink second = sink("127.0.0.12", first.port(), script);
        Rig rig = Rig.byMx(first.port(), dns.port()).start()) {
      Outcome outcome = rig.deliverOne();
      assertThat(outcome).isInstanceOf(Outcome.Bounced.class);
      assertThat(outcome.reply()).isEqualTo("521 5.3.2 No mail here");
      recovered.set(true);
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Delivered.class);
      assertThat(second.messages()).isEqualTo(1);
    }
  }

  @Test
  void mail_is_deferred_if_one_host_answers_521_and_another_cannot_be_reached() throws Exception {
    try (FakeDnsServer dns = dns();
        SmtpSink first = sink("127.0.0.11", 0, NEVER_ACCEPTS_MAIL);
        Rig rig = Rig.byMx(first.port(), dns.port()).start()) {
      Outcome outcome = rig.deliverOne();
      assertThat(outcome).isInstanceOf(Outcome.Deferred.class);
      assertThat(outcome.reply()).startsWith("451 4.4.1 ");
    }
  }
}
