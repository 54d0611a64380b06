package io.mailraft.delivery.engine.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.mailraft.config.receiver.Throttle;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.delivery.smtp.ConnectionAttempt;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Hosts that pause, limit their connections, share an address or have a dead one. */
@InTier(Tier.STRESS)
class OrdinaryHostsTest {
  private static SmtpSink sink(SinkScript script) throws IOException {
    return SmtpSink.start(SmtpSink.Options.of(_ -> {}).withScript(script));
  }

  private static void assertDelivered(Rig rig, FakeDnsServer dns, int domains) throws Exception {
    for (int i = 0; i < domains; i++) {
      dns.address("d" + i + ".example", "127.0.0.1");
      rig.engine.offer(rig.message("a@d" + i + ".example"));
    }
    assertThat(rig.await(domains)).hasOnlyElementsOfType(Outcome.Delivered.class);
  }

  @ParameterizedTest
  @CsvSource({"20, 0", "5, 40"})
  void domains_on_one_address_share_a_limit_that_follows_refusals(int allowed, int refusalsMax)
      throws Exception {
    AtomicInteger refusals = new AtomicInteger();
    SinkScript script =
        point -> {
          if (point.stage() == SessionStage.CONNECT && point.openConnections() > allowed) {
            refusals.incrementAndGet();
            return SinkAction.replyThenClose("421 4.7.0 Too many connections");
          }
          if (point.stage() == SessionStage.DOT) {
            Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(200));
          }
          return SinkAction.PROCEED;
        };
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink sink = sink(script);
        Rig rig = Rig.byMx(sink.port(), dns.port()).connections(1000).start()) {
      assertDelivered(rig, dns, 100);
      assertThat(refusals).hasValueLessThanOrEqualTo(refusalsMax);
    }
  }

  @Test
  void a_first_host_that_drops_packets_does_not_cost_the_timeout() throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink sink = sink(SinkScript.OBEDIENT);
        // The system drops further packets when the backlog is full.
        ServerSocket full = new ServerSocket(sink.port(), 1, InetAddress.ofLiteral("127.0.0.11"));
        Socket _ = new Socket(full.getInetAddress(), sink.port());
        Socket _ = new Socket(full.getInetAddress(), sink.port());
        Rig rig = Rig.byMx(sink.port(), dns.port()).timeout(Duration.ofMinutes(5)).start()) {
      dns.mx("d0.example", 10, "dead.example")
          .address("dead.example", "127.0.0.11")
          .mx("d0.example", 20, "d0.example");
      long start = System.nanoTime();
      assertDelivered(rig, dns, 1);
      assertThat(Duration.ofNanos(System.nanoTime() - start))
          .isLessThan(ConnectionAttempt.HANDSHAKE_PATIENCE);
    }
  }

  @Test
  void a_connection_without_mail_shows_that_a_receiver_has_returned() throws Exception {
    SinkScript restarting =
        point ->
            point.connection() == 1
                ? SinkAction.replyThenClose("421 4.3.2 Restarting")
                : SinkAction.PROCEED;
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink sink = sink(restarting);
        Rig rig = Rig.byMx(sink.port(), dns.port()).start()) {
      dns.mx("to.example", 10, "mx.example")
          .address("mx.example", "127.0.0.1")
          .servfail("sick.example");
      assertThat(rig.engine.isReady("default", "sick.example").join()).isFalse();
      assertThat(rig.engine.isReady("default", "to.example").join()).isFalse();
      assertThat(rig.engine.isReady("default", "to.example").join()).isTrue();
      assertThat(sink.messages()).isZero();
    }
  }

  @Test
  void mail_for_a_busy_address_does_not_wait_for_a_dead_one_of_the_same_host() throws Exception {
    SinkScript slow =
        point -> {
          if (point.stage() == SessionStage.DOT) {
            Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(500));
          }
          return SinkAction.PROCEED;
        };
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink sink = sink(slow);
        ServerSocket full = new ServerSocket(sink.port(), 1, InetAddress.ofLiteral("127.0.0.11"));
        Socket _ = new Socket(full.getInetAddress(), sink.port());
        Socket _ = new Socket(full.getInetAddress(), sink.port());
        Rig rig =
            Rig.byMx(sink.port(), dns.port())
                .connections(1000)
                .timeout(Duration.ofMinutes(5))
                .start()) {
      int domains = 3 * Throttle.RECEIVER_CONNECTIONS;
      for (int i = 0; i < domains; i++) {
        dns.address("d" + i + ".example", "127.0.0.11");
      }
      assertDelivered(rig, dns, domains);
    }
  }
}
