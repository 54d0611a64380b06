package io.mailraft.delivery.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.node.DnsConfig;
import io.mailraft.config.receiver.Throttle.Scope;
import io.mailraft.config.value.HostPort;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.delivery.engine.rig.TokenCounter;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.RunsAlone;
import io.mailraft.harness.Tier;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A stranger's domain that lists the host of a large receiver takes nothing from its mail. */
class SharedReceiverTest {
  private static final String MX = "mx:*.large.example";
  private static final String LARGE = "127.0.4.21";
  private static final String STRANGER = "127.0.4.22";

  private static SmtpSink sink(String address, int port, SinkScript script) throws IOException {
    return SmtpSink.start(
        SmtpSink.Options.of(message -> {})
            .withListen(new InetSocketAddress(InetAddress.ofLiteral(address), port))
            .withScript(script));
  }

  /** Lists the stranger's host first, and a host of the receiver with a preference. */
  private static FakeDnsServer dns(String listed, int preference) throws IOException {
    FakeDnsServer dns = FakeDnsServer.start();
    dns.mx("large.example", 10, "mx.large.example")
        .mx("stranger.example", 10, "mx.stranger.example")
        .mx("stranger.example", preference, listed)
        .address("mx.large.example", LARGE)
        .address("mx.stranger.example", STRANGER);
    return dns;
  }

  private static Outcome send(Rig rig, String recipient) throws InterruptedException {
    return rig.deliver(rig.message(recipient)).getFirst();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void i13_a_slow_host_takes_no_connection_of_a_receiver_that_is_listed_next_to_it(boolean backup)
      throws Exception {
    try (FakeDnsServer dns = backup ? dns("mx.large.example", 20) : dns("none.large.example", 5);
        SmtpSink large = sink(LARGE, 0, SinkScript.OBEDIENT);
        SmtpSink slow =
            sink(STRANGER, large.port(), SinkScript.at(SessionStage.DOT, SinkAction.HANG));
        Rig rig =
            Rig.byMx(large.port(), dns.port())
                .connections(20)
                .timeout(Duration.ofMinutes(5))
                .throttles(Rig.connections(MX, 1, Scope.CLUSTER))
                .start()) {
      rig.engine.offer(rig.message("ada@stranger.example"));
      Await.until(Rig.TIMEOUT, "the slow host has a connection", () -> slow.openConnections() == 1);
      assertThat(send(rig, "bob@large.example")).isInstanceOf(Outcome.Delivered.class);
      rig.engine.close();
      rig.outcomes.clear();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void i13_mail_to_another_host_needs_no_permit_of_the_receiver(boolean backup) throws Exception {
    try (FakeDnsServer dns = backup ? dns("mx.large.example", 20) : dns("none.large.example", 5);
        TokenCounter tokens = new TokenCounter().counter(MX, 1.0 / 3600, 1);
        SmtpSink own = sink(STRANGER, 0, SinkScript.OBEDIENT);
        Rig rig =
            Rig.byMx(own.port(), dns.port())
                .throttles(Rig.rate(MX, "1/hour", 1, Scope.CLUSTER))
                .throttling(tokens)
                .start()) {
      for (int i = 0; i < 3; i++) {
        assertThat(send(rig, "ada@stranger.example")).isInstanceOf(Outcome.Delivered.class);
      }
    }
  }

  @Test
  void i13_a_slow_lookup_takes_no_connection_of_the_receiver() throws Exception {
    try (FakeDnsServer dns = dns("none.large.example", 5).silent("none.large.example");
        SmtpSink large = sink(LARGE, 0, SinkScript.OBEDIENT);
        Rig rig =
            Rig.byMx(large.port(), dns.port())
                .dns(
                    new DnsConfig(
                        List.of(new HostPort("127.0.0.1", dns.port())),
                        Rig.TIMEOUT.multipliedBy(2)))
                .connections(20)
                .throttles(Rig.connections(MX, 1, Scope.CLUSTER))
                .start()) {
      rig.engine.offer(rig.message("ada@stranger.example"));
      Await.until(Rig.TIMEOUT, "the lookup begins", () -> dns.queries("none.large.example") > 0);
      assertThat(send(rig, "bob@large.example")).isInstanceOf(Outcome.Delivered.class);
      rig.engine.close();
      rig.outcomes.clear();
    }
  }

  @Test
  void mail_that_reaches_the_receiver_as_a_backup_waits_for_its_limit() throws Exception {
    SinkScript script = SinkScript.atRecipient("slow@large.example", SinkAction.HANG);
    try (FakeDnsServer dns = dns("mx.large.example", 20);
        SmtpSink large = sink(LARGE, 0, script);
        Rig rig =
            Rig.byMx(large.port(), dns.port())
                .connections(20)
                .timeout(Duration.ofSeconds(3))
                .throttles(Rig.connections(MX, 1, Scope.CLUSTER))
                .start()) {
      rig.engine.offer(rig.message("slow@large.example"));
      Await.until(Rig.TIMEOUT, "the limit is reached", () -> large.openConnections() == 1);
      rig.engine.offer(rig.message("ada@stranger.example"));
      assertThat(rig.await(2))
          .hasExactlyElementsOfTypes(Outcome.Deferred.class, Outcome.Delivered.class);
    }
  }

  @InTier(Tier.STRESS)
  @RunsAlone
  @ParameterizedTest
  @EnumSource(names = {"MAIL", "RCPT", "DOT"})
  void i13_a_timeout_for_one_recipient_does_not_stop_other_mail_to_the_host(SessionStage stage)
      throws Exception {
    AtomicBoolean first = new AtomicBoolean(true);
    SinkScript script =
        point ->
            point.stage() == stage && first.getAndSet(false) ? SinkAction.HANG : SinkAction.PROCEED;
    try (FakeDnsServer dns = dns("mx.large.example", 20);
        SmtpSink large = sink(LARGE, 0, script);
        Rig rig = Rig.byMx(large.port(), dns.port()).timeout(Duration.ofSeconds(2)).start()) {
      dns.mx("customer.example", 10, "mx.large.example")
          .mx("alias.example", 10, "mx.alias.example")
          .address("mx.alias.example", LARGE);
      assertThat(send(rig, "ada@customer.example")).isInstanceOf(Outcome.Deferred.class);
      assertThat(send(rig, "bob@large.example")).isInstanceOf(Outcome.Delivered.class);
      assertThat(send(rig, "bob@alias.example")).isInstanceOf(Outcome.Delivered.class);
    }
  }

  @Test
  void i13_refusals_under_another_name_of_a_host_do_not_stop_its_other_sites() throws Exception {
    AtomicBoolean refuses = new AtomicBoolean(true);
    SinkScript script =
        point ->
            point.stage() == SessionStage.MAIL && refuses.get()
                ? SinkAction.reply("451 4.3.0 Try again later")
                : SinkAction.PROCEED;
    try (FakeDnsServer dns = dns("mx.large.example", 20);
        SmtpSink large = sink(LARGE, 0, script);
        Rig rig = Rig.byMx(large.port(), dns.port()).start()) {
      for (int i = 0; i < 3; i++) {
        assertThat(send(rig, "ada@stranger.example")).isInstanceOf(Outcome.Deferred.class);
      }
      refuses.set(false);
      assertThat(send(rig, "bob@large.example")).isInstanceOf(Outcome.Delivered.class);
    }
  }
}
