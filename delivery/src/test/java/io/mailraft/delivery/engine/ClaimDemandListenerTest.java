package io.mailraft.delivery.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.node.DnsConfig;
import io.mailraft.config.receiver.Throttle.Scope;
import io.mailraft.config.value.HostPort;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.rig.Feeder;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.delivery.engine.rig.TokenCounter;
import io.mailraft.delivery.status.DomainStatus;
import io.mailraft.delivery.status.SiteStatus;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.runtime.flow.Sender;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** The mail of a slow domain stays in the queue and does not delay other domains. */
@InTier(Tier.STRESS)
class ClaimDemandListenerTest {
  private static final int OTHERS = 20;
  private static final int EACH = 50;

  private static SmtpSink sink(String address, int port, SinkScript script) throws Exception {
    return SmtpSink.start(
        SmtpSink.Options.of(message -> {})
            .withListen(new InetSocketAddress(InetAddress.ofLiteral(address), port))
            .withKeep(SmtpSink.Keep.COUNT)
            .withScript(script));
  }

  private static void host(FakeDnsServer dns, String domain, String address) {
    dns.mx(domain, 10, "mx." + domain).address("mx." + domain, address);
  }

  private static List<Claim> others(Rig rig) {
    List<Claim> claims = new ArrayList<>();
    for (int i = 0; i < EACH; i++) {
      for (int j = 0; j < OTHERS; j++) {
        claims.addAll(rig.message("a@d" + j + ".example"));
      }
    }
    return claims;
  }

  @Test
  void a_domain_of_one_an_hour_with_thousands_queued_holds_up_nobody() throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        Feeder feeder = new Feeder();
        TokenCounter tokens = new TokenCounter().counter("slow.example", 1.0 / 3600, 1);
        SmtpSink sink = sink("127.0.0.21", 0, SinkScript.OBEDIENT);
        Rig rig =
            Rig.byMx(sink.port(), dns.port())
                .connections(16)
                .feeder(feeder)
                .throttling(tokens)
                .throttles(Rig.rate("slow.example", "1/hour", 1, Scope.CLUSTER))
                .start()) {
      host(dns, "slow.example", "127.0.0.21");
      for (int j = 0; j < OTHERS; j++) {
        host(dns, "d" + j + ".example", "127.0.0.21");
      }
      List<Claim> slow = new ArrayList<>();
      for (int i = 0; i < 5_000; i++) {
        slow.addAll(rig.message("a@slow.example"));
      }
      feeder.queue(slow);
      feeder.await("the first send", () -> feeder.ends("slow.example").size() == 1);
      feeder.queue(others(rig));
      feeder.awaitEnds(OTHERS * EACH + 1);
      assertThat(feeder.ends("slow.example")).hasSize(1);
      // A limit that was reported during the first send includes that send at first.
      feeder.await(
          "one claim is held",
          () ->
              feeder
                      .recordedDemand()
                      .limit("default", "slow.example")
                      .filter(n -> n == 1)
                      .isPresent()
                  && feeder.held("default", "slow.example") == 1);
      assertThat(feeder.returned()).isLessThan(100);
      assertThat(feeder.recordedDemand().reports())
          .filteredOn(word -> word.startsWith("slow"))
          .hasSizeBetween(1, 2);
      // The outcome is reported a moment before the engine removes the claim from its counters.
      feeder.await("one claim is held", () -> rig.engine.openClaims("default") == 1);
      assertThat(tokens.takes()).isLessThan(10);
    }
  }

  @Test
  void a_domain_at_a_rate_is_sent_out_of_a_small_share_of_memory() throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        Feeder feeder = new Feeder();
        TokenCounter tokens = new TokenCounter().counter("slow.example", 50, 5);
        SmtpSink sink = sink("127.0.0.21", 0, SinkScript.OBEDIENT);
        Rig rig =
            Rig.byMx(sink.port(), dns.port())
                .connections(8)
                .feeder(feeder)
                .throttling(tokens)
                .throttles(Rig.rate("slow.example", "50/second", 5, Scope.CLUSTER))
                .start()) {
      host(dns, "slow.example", "127.0.0.21");
      for (int i = 0; i < 1000; i++) {
        feeder.queue(rig.message("a@slow.example"));
      }
      feeder.awaitEnds(120);
      assertThat(feeder.held("default", "slow.example")).isLessThanOrEqualTo(125);
      assertThat(feeder.recordedDemand().reports().size()).isLessThan(20);
    }
  }

  @Test
  void a_limited_domain_is_free_again_when_it_flows() throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        Feeder feeder = new Feeder();
        TokenCounter tokens = new TokenCounter().counter("slow.example", 20, 1);
        SmtpSink sink = sink("127.0.0.21", 0, SinkScript.OBEDIENT);
        Rig rig =
            Rig.byMx(sink.port(), dns.port())
                .feeder(feeder)
                .throttling(tokens)
                .throttles(Rig.rate("slow.example", "20/second", 1, Scope.CLUSTER))
                .start()) {
      host(dns, "slow.example", "127.0.0.21");
      for (int i = 0; i < 60; i++) {
        feeder.queue(rig.message("a@slow.example"));
      }
      feeder.await(
          "a limit", () -> feeder.recordedDemand().limit("default", "slow.example").isPresent());
      feeder.awaitEnds(60);
      feeder.await(
          "no limit", () -> feeder.recordedDemand().limit("default", "slow.example").isEmpty());
      feeder.await("no claim is held", () -> rig.engine.sites("default").size() <= 1);
    }
  }

  @Test
  void a_site_that_hangs_gives_its_mail_back() throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        Feeder feeder = new Feeder();
        SmtpSink good = sink("127.0.0.21", 0, SinkScript.OBEDIENT);
        SmtpSink bad =
            sink("127.0.0.22", good.port(), SinkScript.at(SessionStage.MAIL, SinkAction.HANG));
        Rig rig = Rig.byMx(good.port(), dns.port()).connections(8).feeder(feeder).start()) {
      host(dns, "bad.example", "127.0.0.22");
      for (int j = 0; j < OTHERS; j++) {
        host(dns, "d" + j + ".example", "127.0.0.21");
      }
      for (int i = 0; i < 500; i++) {
        feeder.queue(rig.message("a@bad.example"));
      }
      feeder.await(
          "a limit", () -> feeder.recordedDemand().limit("default", "bad.example").isPresent());
      feeder.await("few are held", () -> feeder.held("default", "bad.example") <= 2);
      feeder.queue(others(rig));
      feeder.await("the others", () -> feeder.ended() >= OTHERS * EACH);
      assertThat(feeder.ends("bad.example")).isEmpty();
      assertThat(bad.connections()).isEqualTo(1);
    }
  }

  @Test
  void a_dead_sites_mail_waits_while_others_flow_and_follows_when_it_returns() throws Exception {
    int port;
    try (SmtpSink sink = sink("127.0.0.21", 0, SinkScript.OBEDIENT)) {
      port = sink.port();
    }
    try (FakeDnsServer dns = FakeDnsServer.start();
        Feeder feeder = new Feeder();
        SmtpSink good = sink("127.0.0.21", port, SinkScript.OBEDIENT);
        Rig rig = Rig.byMx(port, dns.port()).feeder(feeder).start()) {
      host(dns, "dead.example", "127.0.0.29");
      host(dns, "d0.example", "127.0.0.21");
      for (int i = 0; i < 300; i++) {
        feeder.queue(rig.message("a@dead.example"));
        feeder.queue(rig.message("a@d0.example"));
      }
      feeder.await("the other mail", () -> feeder.ends("d0.example").size() == 300);
      assertThat(good.messages()).isEqualTo(300);
      try (SmtpSink returned = sink("127.0.0.29", port, SinkScript.OBEDIENT)) {
        feeder.awaitEnds(600);
        assertThat(returned.messages()).isPositive();
      }
      feeder.await(
          "no limit", () -> feeder.recordedDemand().limit("default", "dead.example").isEmpty());
    }
  }

  private static DnsConfig dns(FakeDnsServer server, Duration timeout) {
    return new DnsConfig(List.of(new HostPort("127.0.0.1", server.port())), timeout);
  }

  @Test
  void domains_whose_name_servers_never_answer_do_not_fill_the_window() throws Exception {
    int domains = 100;
    try (FakeDnsServer dns = FakeDnsServer.start();
        Feeder feeder = new Feeder();
        SmtpSink sink = sink("127.0.0.21", 0, SinkScript.OBEDIENT);
        Rig rig =
            Rig.byMx(sink.port(), dns.port())
                .dns(dns(dns, Duration.ofMinutes(1)))
                .feeder(feeder)
                .start()) {
      assertThat(feeder.recordedDemand().wants("default")).isLessThan(domains);
      List<Claim> claims = new ArrayList<>();
      for (int i = 0; i < domains; i++) {
        dns.silent("s" + i + ".example");
        claims.addAll(rig.message("a@s" + i + ".example"));
      }
      host(dns, "good.example", "127.0.0.21");
      claims.addAll(rig.message("a@good.example"));
      feeder.queue(claims);
      feeder.awaitEnds(1);
      assertThat(feeder.ends("good.example"))
          .hasSize(1)
          .allMatch(Outcome.Delivered.class::isInstance);
      assertThat(feeder.returned()).isZero();
      DomainStatus status =
          rig.engine.domainStatus("default", "s0.example", Sender.NONE).orElseThrow();
      assertThat(status.limit()).isPresent();
      assertThat(status.zoneHeld()).isLessThanOrEqualTo(status.zoneWanted());
    }
  }

  @Test
  void a_domain_is_free_again_when_its_name_server_answers() throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        Feeder feeder = new Feeder();
        SmtpSink sink = sink("127.0.0.21", 0, SinkScript.OBEDIENT);
        Rig rig =
            Rig.byMx(sink.port(), dns.port())
                .dns(dns(dns, Duration.ofSeconds(2)))
                .feeder(feeder)
                .start()) {
      dns.silent("slow.example");
      feeder.queue(rig.message("a@slow.example"));
      feeder.await(
          "a limit", () -> feeder.recordedDemand().limit("default", "slow.example").isPresent());
      // The resolver repeats its query after the timeout.
      dns.forget("slow.example");
      host(dns, "slow.example", "127.0.0.21");
      feeder.awaitEnds(1);
      assertThat(feeder.recordedDemand().limit("default", "slow.example")).isEmpty();
    }
  }

  @Test
  void hundreds_of_throttled_domains_hold_one_claim_each() throws Exception {
    int domains = 200;
    try (FakeDnsServer dns = FakeDnsServer.start();
        Feeder feeder = new Feeder();
        TokenCounter tokens = new TokenCounter();
        SmtpSink sink = sink("127.0.0.21", 0, SinkScript.OBEDIENT);
        Rig rig =
            Rig.byMx(sink.port(), dns.port())
                .connections(16)
                .feeder(feeder)
                .throttling(tokens)
                .throttles(Rig.rate("default", "1/hour", 1, Scope.CLUSTER))
                .start()) {
      List<Claim> claims = new ArrayList<>();
      for (int i = 0; i < domains; i++) {
        String domain = "t" + i + ".example";
        host(dns, domain, "127.0.0.21");
        tokens.counter("default receiver=mx." + domain + ":" + sink.port(), 1.0 / 3600, 1);
        for (int j = 0; j < 5; j++) {
          claims.addAll(rig.message("a@" + domain));
        }
      }
      feeder.queue(claims);
      feeder.awaitEnds(domains);
      assertThat(sink.messages()).isEqualTo(domains);
      feeder.await(
          "one each",
          () -> rig.engine.openClaims("default") <= domains && feeder.ended() == domains);
      assertThat(rig.engine.sites("default"))
          .filteredOn(state -> state.phase() instanceof SiteStatus.Throttled)
          .hasSize(domains);
    }
  }

  @Test
  void i13_a_slow_site_with_countless_domains_fills_neither_the_heap_nor_the_zone()
      throws Exception {
    int domains = 8_000;
    try (FakeDnsServer dns = FakeDnsServer.start();
        Feeder feeder = new Feeder();
        TokenCounter tokens = new TokenCounter();
        SmtpSink sink = sink("127.0.0.21", 0, SinkScript.OBEDIENT);
        Rig rig =
            Rig.byMx(sink.port(), dns.port())
                .connections(100)
                .feeder(feeder)
                .throttling(tokens)
                .throttles(Rig.rate("default", "1/hour", 1, Scope.CLUSTER))
                .start()) {
      host(dns, "other.example", "127.0.0.21");
      dns.address("mx.slow.example", "127.0.0.21");
      tokens.counter("default receiver=mx.slow.example:" + sink.port(), 1.0 / 3600, 1);
      tokens.counter("default receiver=mx.other.example:" + sink.port(), 1.0 / 3600, 1);
      List<Claim> claims = new ArrayList<>();
      for (int i = 0; i < domains; i++) {
        String domain = "t" + i + ("." + "a".repeat(50)).repeat(4) + ".example";
        dns.mx(domain, 10, "mx.slow.example");
        claims.addAll(rig.message("a@" + domain));
      }
      feeder.queue(claims);
      feeder.await("a limit of the claims", () -> feeder.ended() >= domains / 8);
      feeder.queue(rig.message("a@other.example"));

      feeder.await("other mail", () -> !feeder.ends("other.example").isEmpty());
      assertThat(feeder.ends("other.example").getFirst()).isInstanceOf(Outcome.Delivered.class);
    }
  }

  @Test
  void a_zone_whose_connections_are_all_busy_limits_hardly_anybody() throws Exception {
    AtomicBoolean slow = new AtomicBoolean(true);
    CountDownLatch never = new CountDownLatch(1);
    SinkScript script =
        point -> {
          if (point.stage() == SessionStage.DOT && slow.get()) {
            try {
              assertThat(never.await(100, TimeUnit.MILLISECONDS)).isFalse();
            } catch (InterruptedException e) {
              throw new IllegalStateException(e);
            }
          }
          return SinkAction.PROCEED;
        };
    try (FakeDnsServer dns = FakeDnsServer.start();
        Feeder feeder = new Feeder();
        SmtpSink sink = sink("127.0.0.21", 0, script);
        Rig rig =
            Rig.byMx(sink.port(), dns.port())
                .connections(2)
                .idle(Duration.ofSeconds(5))
                .feeder(feeder)
                .start()) {
      for (int j = 0; j < OTHERS; j++) {
        host(dns, "d" + j + ".example", "127.0.0.21");
      }
      feeder.queue(others(rig));
      feeder.awaitEnds(60);
      slow.set(false);
      // A few domains are limited, because their site has reached its maximum of connections.
      assertThat(feeder.recordedDemand().reports().size()).isLessThan(8);
    }
  }
}
