package io.mailraft.delivery.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.delivery.Outcome;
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
import org.junit.jupiter.api.Test;

/** A host refuses mail temporarily, and the throttle has no permit for another host. */
@InTier(Tier.STRESS)
class SecondHostPermitTest {
  private static SmtpSink sink(String address, int port, SinkScript script) throws Exception {
    return SmtpSink.start(
        SmtpSink.Options.of(message -> {})
            .withListen(new InetSocketAddress(InetAddress.ofLiteral(address), port))
            .withScript(script));
  }

  @Test
  void the_delivery_is_deferred_within_seconds_with_the_reply_of_the_first_host() throws Exception {
    SinkScript later = SinkScript.at(SessionStage.RCPT, SinkAction.reply("451 4.3.0 Later"));
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink first = sink("127.0.0.31", 0, later);
        SmtpSink second = sink("127.0.0.32", first.port(), SinkScript.OBEDIENT);
        TokenCounter tokens = new TokenCounter().counter("zone:default", 1.0 / 3600, 1);
        Rig rig = Rig.byMx(first.port(), dns.port()).rate("1/hour").throttling(tokens).start()) {
      dns.mx("to.example", 10, "mx1.example").address("mx1.example", "127.0.0.31");
      dns.mx("to.example", 20, "mx2.example").address("mx2.example", "127.0.0.32");
      Outcome outcome = rig.deliverOne();
      assertThat(outcome).isInstanceOf(Outcome.Deferred.class);
      assertThat(((Outcome.Deferred) outcome).host()).isEqualTo("mx1.example [127.0.0.31]");
      assertThat(outcome.reply())
          .isEqualTo(
              "451 4.3.0 Later (no other host available: 451 4.3.2 Not tried within 10 s:"
                  + " throttled by zone:default)");
      assertThat(second.messages()).isZero();
      assertThat(tokens.taken()).isEqualTo(1);
    }
  }
}
