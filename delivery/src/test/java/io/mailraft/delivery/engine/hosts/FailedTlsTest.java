package io.mailraft.delivery.engine.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.delivery.Claim;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.rig.Claims;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.SessionPoint;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.SmtpSink.Received;
import io.mailraft.demo.TestCertificate;
import io.mailraft.harness.InTier;
import io.mailraft.harness.RunsAlone;
import io.mailraft.harness.Tier;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Hosts that offer STARTTLS but fail in the handshake. */
class FailedTlsTest {
  private static final String REQUIRED = "530 5.7.0 Must issue a STARTTLS command first";
  private final List<Received> received = new CopyOnWriteArrayList<>();
  private final SSLContext tls;

  FailedTlsTest() throws Exception {
    tls = TestCertificate.selfSigned("sink.example");
  }

  private SmtpSink sink(String address, int port, SinkScript script) throws Exception {
    return SmtpSink.start(
        SmtpSink.Options.of(received::add)
            .withListen(new InetSocketAddress(InetAddress.ofLiteral(address), port))
            .withTls(tls)
            .withScript(script));
  }

  private static Outcome deliver(Rig rig, int attempts) throws Exception {
    return rig.deliver(List.of(claim(rig, attempts))).getFirst();
  }

  private static Claim claim(Rig rig, int attempts) {
    Claim claim = rig.message("rcpt@to.example").getFirst();
    return Claims.fresh(
        claim.messageId(),
        claim.seq(),
        claim.epoch(),
        claim.zone(),
        claim.domain(),
        claim.recipient(),
        claim.message(),
        attempts,
        Optional.empty());
  }

  static Stream<SinkAction> failures() {
    return Stream.of(
        SinkAction.reply("454 4.7.0 TLS not available"),
        SinkAction.reply("502 5.5.1 Not implemented"),
        SinkAction.reply("554 5.7.3 Unable to initialize security subsystem"),
        SinkAction.replyThenClose("421 4.7.0 Closing"),
        SinkAction.CLOSE,
        SinkAction.HANG,
        SinkAction.replyThenClose("220 2.0.0 Go ahead"),
        SinkAction.reply("220 2.0.0 Go ahead\n250 And more"));
  }

  @InTier(Tier.STRESS)
  @RunsAlone
  @ParameterizedTest
  @MethodSource("failures")
  void the_first_attempt_is_deferred_and_later_ones_use_clear_text(SinkAction failure)
      throws Exception {
    try (SmtpSink sink = sink("127.0.0.1", 0, SinkScript.at(SessionStage.STARTTLS, failure));
        Rig rig = Rig.to(sink.port()).timeout(Duration.ofSeconds(1)).start()) {
      Outcome first = deliver(rig, 0);
      assertThat(first).isInstanceOf(Outcome.Deferred.class);
      assertThat(first.reply()).startsWith("451 4.7.5 No TLS with 127.0.0.1 [127.0.0.1]: ");
      assertThat(received).isEmpty();
      assertThat(deliver(rig, 1)).isInstanceOf(Outcome.Delivered.class);
      assertThat(received).singleElement().matches(message -> !message.secure());
      assertThat(deliver(rig, 0)).isInstanceOf(Outcome.Deferred.class);
    }
  }

  @Test
  void of_mail_that_waits_together_only_later_attempts_use_clear_text() throws Exception {
    SinkScript script =
        SinkScript.at(SessionStage.STARTTLS, SinkAction.reply("454 4.7.0 TLS not available"));
    try (SmtpSink sink = sink("127.0.0.1", 0, script);
        Rig rig = Rig.to(sink.port()).connections(4).start()) {
      rig.engine.offer(
          Stream.of(0, 1, 0, 2, 0, 3, 0).map(attempts -> claim(rig, attempts)).toList());
      assertThat(rig.await(7))
          .allMatch(
              outcome -> outcome instanceof Outcome.Deferred == (outcome.claim().attempts() == 0));
      assertThat(received).hasSize(3);
    }
  }

  @Test
  void another_host_with_tls_is_preferred_to_clear_text() throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink first =
            sink(
                "127.0.0.11",
                0,
                SinkScript.at(SessionStage.STARTTLS, SinkAction.reply("454 4.7.0 Not now")));
        SmtpSink _ = sink("127.0.0.12", first.port(), SinkScript.OBEDIENT);
        Rig rig = Rig.byMx(first.port(), dns.port()).messagesMax(1).start()) {
      dns.mx("to.example", 10, "a.example").address("a.example", "127.0.0.11");
      dns.mx("to.example", 20, "b.example").address("b.example", "127.0.0.12");
      for (int attempts = 0; attempts < 3; attempts++) {
        assertThat(deliver(rig, attempts)).isInstanceOf(Outcome.Delivered.class);
      }
      assertThat(received).hasSize(3).allMatch(Received::secure);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_failure_under_the_name_of_a_stranger_does_not_concern_other_names_of_the_address(
      boolean requiresTls) throws Exception {
    // Like a host that refuses names in SNI that it does not know.
    AtomicBoolean unknownName = new AtomicBoolean(true);
    SinkScript script =
        point -> {
          if (point.stage() == SessionStage.STARTTLS && unknownName.get()) {
            return SinkAction.replyThenClose("220 2.0.0 Go ahead");
          }
          return requiresTls && refuses(point, SessionStage.MAIL)
              ? SinkAction.reply(REQUIRED)
              : SinkAction.PROCEED;
        };
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink sink = sink("127.0.0.1", 0, script);
        Rig rig = Rig.byMx(sink.port(), dns.port()).start()) {
      dns.mx("to.example", 10, "mx.stranger.example").address("mx.stranger.example", "127.0.0.1");
      dns.mx("large.example", 10, "mx.large.example").address("mx.large.example", "127.0.0.1");
      var _ = deliver(rig, 1);
      var _ = deliver(rig, 2);
      unknownName.set(false);
      assertThat(rig.deliver(rig.message("ada@large.example")))
          .singleElement()
          .isInstanceOf(Outcome.Delivered.class);
      assertThat(received.getLast().secure()).isTrue();
    }
  }

  @Test
  void starttls_that_is_no_longer_offered_is_a_failure() throws Exception {
    SinkScript script =
        point ->
            point.stage() == SessionStage.EHLO && point.connection() > 1
                ? SinkAction.reply("250-sink.example\n250 SIZE 0")
                : SinkAction.PROCEED;
    try (SmtpSink sink = sink("127.0.0.1", 0, script);
        Rig rig = Rig.to(sink.port()).messagesMax(1).start()) {
      assertThat(deliver(rig, 0)).isInstanceOf(Outcome.Delivered.class);
      assertThat(deliver(rig, 0)).isInstanceOf(Outcome.Deferred.class);
      assertThat(received).singleElement().matches(Received::secure);
      assertThat(deliver(rig, 1)).isInstanceOf(Outcome.Delivered.class);
      assertThat(received.getLast().secure()).isFalse();
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"MAIL", "RCPT", "DATA", "DOT"})
  void a_host_that_requires_tls_causes_no_bounce_and_gets_no_more_clear_text(SessionStage stage)
      throws Exception {
    SinkScript script =
        point -> {
          if (point.stage() == SessionStage.STARTTLS) {
            return SinkAction.reply("454 4.7.0 TLS not available");
          }
          return refuses(point, stage) ? SinkAction.reply(REQUIRED) : SinkAction.PROCEED;
        };
    try (SmtpSink sink = sink("127.0.0.1", 0, script);
        Rig rig = Rig.to(sink.port()).start()) {
      Outcome refused = deliver(rig, 1);
      assertThat(refused).isInstanceOf(Outcome.Deferred.class);
      assertThat(refused.reply()).isEqualTo(REQUIRED);
      Outcome next = deliver(rig, 2);
      assertThat(next).isInstanceOf(Outcome.Deferred.class);
      assertThat(next.reply()).startsWith("451 4.7.5 No TLS with ");
    }
  }

  private static boolean refuses(SessionPoint point, SessionStage stage) {
    return point.stage() == stage && !point.secure();
  }
}
