package io.mailraft.delivery.engine.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.receiver.Throttle;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.TestCertificate;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.runtime.flow.Flow;
import io.mailraft.runtime.flow.Priority;
import io.mailraft.runtime.flow.Sender;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Many hosts that accept a connection and then stall do not block the mail of a zone. */
@InTier(Tier.STRESS)
class SilentHostsTest {
  private static final int CONNECTIONS = 50;
  private static final int SILENT_DOMAINS = 30;
  private static final Duration SMTP_TIMEOUT = Duration.ofMinutes(5);

  private static SmtpSink sink(String address, int port, SinkScript script, SSLContext tls)
      throws Exception {
    return SmtpSink.start(
        SmtpSink.Options.of(message -> {})
            .withListen(new InetSocketAddress(InetAddress.ofLiteral(address), port))
            .withTls(tls)
            .withScript(script));
  }

  private static Claim ofOtherSender(Claim plain) {
    return new Claim(
        plain.messageId(),
        plain.seq(),
        plain.epoch(),
        plain.zone(),
        plain.domain(),
        plain.recipient(),
        plain.message(),
        0,
        plain.lastSource(),
        plain.others(),
        0,
        false,
        plain.dsn(),
        plain.incidents(),
        new Flow(new Sender("", "other.example"), Priority.NORMAL),
        1,
        plain.uncounted(),
        plain.lastReply());
  }

  /**
   * Sends a message and waits for the outcome of the only claim for its domain. Connections to
   * silent hosts end much later, after {@link #SMTP_TIMEOUT}.
   */
  private static void assertDelivered(Rig rig, String domain) throws Exception {
    long end = System.nanoTime() + Rig.TIMEOUT.toNanos();
    List<Claim> claims = List.of(ofOtherSender(rig.message("x@" + domain).getFirst()));
    rig.engine.offer(claims);
    while (true) {
      Outcome outcome = rig.outcomes.poll(end - System.nanoTime(), TimeUnit.NANOSECONDS);
      assertThat(outcome)
          .as(() -> "waits: " + rig.engine.progress(claims.getFirst().messageId(), 1).join())
          .isNotNull();
      if (outcome.claim().domain().equals(domain)) {
        assertThat(outcome).isInstanceOf(Outcome.Delivered.class);
        return;
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "CONNECT, false",
    "EHLO, false",
    "STARTTLS, false",
    "MAIL, false",
    "RCPT, false",
    "CONNECT, true"
  })
  void mail_to_tested_and_to_new_sites_leaves_within_seconds(SessionStage stage, boolean trickles)
      throws Exception {
    SinkAction stall =
        trickles
            ? SinkAction.trickle("220-" + "x".repeat(1000), Duration.ofMillis(100))
            : SinkAction.HANG;
    SSLContext tls = TestCertificate.selfSigned("sink.example");
    List<SmtpSink> silent = new ArrayList<>();
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink healthy = sink("127.0.0.11", 0, SinkScript.OBEDIENT, tls);
        SmtpSink _ = sink("127.0.0.12", healthy.port(), SinkScript.OBEDIENT, tls);
        Rig rig =
            Rig.byMx(healthy.port(), dns.port())
                .connections(SILENT_DOMAINS / 3)
                .timeout(SMTP_TIMEOUT)
                .start()) {
      dns.mx("tested.example", 10, "a.example").address("a.example", "127.0.0.11");
      dns.mx("new.example", 10, "b.example").address("b.example", "127.0.0.12");
      assertDelivered(rig, "tested.example");
      for (int i = 0; i < SILENT_DOMAINS; i++) {
        String address = "127.0.1." + (i + 1);
        silent.add(sink(address, healthy.port(), SinkScript.at(stage, stall), tls));
        dns.mx("s" + i + ".example", 10, "mx" + i + ".example");
        dns.address("mx" + i + ".example", address);
      }
      for (int i = 0; i < SILENT_DOMAINS; i++) {
        rig.engine.offer(rig.message("a@s" + i + ".example", "b@s" + i + ".example"));
      }
      assertDelivered(rig, "tested.example");
      assertDelivered(rig, "new.example");
      assertDelivered(rig, "tested.example");
      rig.engine.close();
      rig.outcomes.clear();
    } finally {
      for (SmtpSink one : silent) {
        one.close();
      }
    }
  }

  /**
   * Hosts that accepted mail before stop answering. No connection is closed after the final dot,
   * because the host may have accepted the message (I6).
   */
  @ParameterizedTest
  @CsvSource({"DOT, 30", "RCPT, 30"})
  void i6_hosts_that_stall_after_some_messages_do_not_block_other_mail(
      SessionStage stage, int addresses) throws Exception {
    SSLContext tls = TestCertificate.selfSigned("sink.example");
    AtomicBoolean stalls = new AtomicBoolean();
    AtomicInteger stalled = new AtomicInteger();
    SinkScript script =
        point -> {
          if (stalls.get() && point.stage() == stage) {
            stalled.incrementAndGet();
            return SinkAction.HANG;
          }
          return SinkAction.PROCEED;
        };
    int connections = 20;
    List<SmtpSink> slow = new ArrayList<>();
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink healthy = sink("127.0.0.11", 0, SinkScript.OBEDIENT, tls);
        Rig rig =
            Rig.byMx(healthy.port(), dns.port())
                .connections(connections)
                .timeout(SMTP_TIMEOUT)
                .start()) {
      dns.mx("new.example", 10, "a.example").address("a.example", "127.0.0.11");
      for (int i = 0; i < addresses; i++) {
        slow.add(sink("127.0.1." + (i + 1), healthy.port(), script, tls));
      }
      for (int i = 0; i < SILENT_DOMAINS; i++) {
        dns.mx("s" + i + ".example", 10, "mx" + i + ".example");
        dns.address("mx" + i + ".example", "127.0.1." + (i % addresses + 1));
        rig.engine.offer(rig.message("a@s" + i + ".example"));
      }
      assertThat(rig.await(SILENT_DOMAINS)).allMatch(Outcome.Delivered.class::isInstance);
      stalls.set(true);
      for (int i = 0; i < 3 * SILENT_DOMAINS; i++) {
        rig.engine.offer(rig.message("b@s" + i % SILENT_DOMAINS + ".example"));
      }
      Await.until(Rig.TIMEOUT, "all connections stall", () -> stalled.get() >= connections);
      assertDelivered(rig, "new.example");
      assertDelivered(rig, "new.example");
      assertThat(stalled.get()).isLessThan(3 * connections);
      assertThat(rig.outcomes).noneMatch(outcome -> outcome.reply().contains("In doubt"));
      rig.engine.close();
      rig.outcomes.clear();
    } finally {
      for (SmtpSink one : slow) {
        one.close();
      }
    }
  }

  @Test
  void one_silent_server_with_many_names_gets_the_connections_of_one_receiver() throws Exception {
    SSLContext tls = TestCertificate.selfSigned("sink.example");
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink healthy = sink("127.0.0.11", 0, SinkScript.OBEDIENT, tls);
        SmtpSink silent =
            sink(
                "127.0.0.12",
                healthy.port(),
                SinkScript.at(SessionStage.CONNECT, SinkAction.HANG),
                tls);
        Rig rig =
            Rig.byMx(healthy.port(), dns.port())
                .connections(CONNECTIONS)
                .timeout(SMTP_TIMEOUT)
                .start()) {
      dns.mx("new.example", 10, "a.example").address("a.example", "127.0.0.11");
      for (int i = 0; i < SILENT_DOMAINS; i++) {
        dns.mx("s" + i + ".example", 10, "mx" + i + ".example");
        dns.address("mx" + i + ".example", "127.0.0.12");
        rig.engine.offer(rig.message("a@s" + i + ".example"));
      }
      assertDelivered(rig, "new.example");
      assertThat(silent.connections()).isBetween(1L, (long) Throttle.RECEIVER_CONNECTIONS);
      rig.engine.close();
      rig.outcomes.clear();
    }
  }
}
