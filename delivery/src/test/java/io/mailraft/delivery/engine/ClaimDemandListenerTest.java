package io.mailraft.delivery.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.receiver.Throttle.Scope;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.rig.Feeder;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.delivery.engine.rig.TokenCounter;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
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
}
