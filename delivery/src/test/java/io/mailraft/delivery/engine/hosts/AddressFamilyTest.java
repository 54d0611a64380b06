package io.mailraft.delivery.engine.hosts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.mailraft.config.zone.ZonePool;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.FreePorts;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A host with IPv6 and IPv4 that refuses the source address of one of them. */
final class AddressFamilyTest {
  private static final String NO_PTR =
      "550 5.7.25 The IP address sending this message does not have a PTR record";
  private static final String LISTED = "554 5.7.1 Client host blocked using zen.spamhaus.org";

  private SmtpSink six;
  private SmtpSink four;
  private FakeDnsServer dns;

  private Rig start(SinkScript ofSix, SinkScript ofFour, ZonePool.Ipv6 ipv6) throws IOException {
    assumeTrue(
        NetworkInterface.getByInetAddress(InetAddress.ofLiteral("::1")) != null,
        "needs IPv6 on the loopback interface");
    int port = FreePorts.free(1).getFirst();
    six =
        SmtpSink.start(
            new SmtpSink.Options(
                new InetSocketAddress(InetAddress.ofLiteral("::1"), port), _ -> {}, ofSix));
    four = SmtpSink.start(new SmtpSink.Options(SmtpSink.loopback(port), _ -> {}, ofFour));
    dns =
        FakeDnsServer.start()
            .mx("to.example", 10, "mx.to.example")
            .address("mx.to.example", "::1")
            .address("mx.to.example", "127.0.0.1");
    return Rig.byMx(port, dns.port()).pool(ipv6, ZonePool.PoolHash.NONE).messagesMax(1).start();
  }

  @AfterEach
  void stop() throws IOException {
    if (dns != null) {
      six.close();
      four.close();
      dns.close();
    }
  }

  private static Outcome deliver(Rig rig) throws InterruptedException {
    return rig.deliver(rig.message("bob@to.example")).getFirst();
  }

  @ParameterizedTest
  @EnumSource(
      value = SessionStage.class,
      names = {"CONNECT", "MAIL", "RCPT", "DOT"})
  void mail_arrives_over_ipv4_in_the_same_attempt(SessionStage stage) throws Exception {
    for (String reply : List.of(NO_PTR, LISTED.replace("host", "host [::1]"))) {
      try (Rig rig =
          start(
              SinkScript.at(stage, SinkAction.reply(reply)),
              SinkScript.OBEDIENT,
              ZonePool.Ipv6.PREFER)) {
        for (int i = 0; i < 3; i++) {
          assertThat(deliver(rig)).isInstanceOf(Outcome.Delivered.class);
        }
        assertThat(six.connections()).isPositive();
        assertThat(rig.refusals).as("reasons to pause both addresses").isEmpty();
      }
      stop();
    }
  }

  @Test
  void mail_bounces_after_both_families_were_refused() throws Exception {
    SinkScript refusing = SinkScript.at(SessionStage.RCPT, SinkAction.reply(NO_PTR));
    try (Rig rig = start(refusing, refusing, ZonePool.Ipv6.AUTO)) {
      assertThat(deliver(rig)).isInstanceOf(Outcome.Bounced.class);
      assertThat(List.of(six.connections(), four.connections())).containsExactly(1L, 1L);
    }
  }

  @Test
  void auto_begins_with_both_families() throws Exception {
    try (Rig rig = start(SinkScript.OBEDIENT, SinkScript.OBEDIENT, ZonePool.Ipv6.AUTO)) {
      for (int i = 0; i < 40; i++) {
        assertThat(deliver(rig)).isInstanceOf(Outcome.Delivered.class);
      }
      assertThat(List.of(six.messages(), four.messages())).doesNotContain(0L);
    }
  }

  @Test
  void a_blocklisting_pauses_the_source_if_the_other_family_does_not_work() throws Exception {
    try (Rig rig =
        start(
            SinkScript.at(SessionStage.CONNECT, SinkAction.CLOSE),
            SinkScript.at(SessionStage.MAIL, SinkAction.reply(LISTED)),
            ZonePool.Ipv6.PREFER)) {
      assertThat(deliver(rig)).isInstanceOf(Outcome.Deferred.class);
      assertThat(deliver(rig).reply()).contains("All sources are blocklisted");
    }
  }
}
