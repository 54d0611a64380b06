package io.mailraft.delivery.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.node.DnsConfig;
import io.mailraft.config.value.HostPort;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.FreePorts;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.SmtpSink.Received;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RouteTest {
  private final List<Received> received = new CopyOnWriteArrayList<>();

  private SmtpSink sink(String address, int port, SinkScript script) throws Exception {
    return SmtpSink.start(
        SmtpSink.Options.of(received::add)
            .withListen(new InetSocketAddress(InetAddress.ofLiteral(address), port))
            .withScript(script));
  }

  @Test
  void tries_mx_hosts_in_order_of_preference_until_one_takes_mail() throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink third = sink("127.0.0.13", 0, SinkScript.OBEDIENT);
        SmtpSink second =
            sink(
                "127.0.0.12",
                third.port(),
                SinkScript.at(SessionStage.CONNECT, SinkAction.reply("421 4.3.2 Busy")));
        Rig rig = Rig.byMx(third.port(), dns.port()).start()) {
      dns.mx("to.example", 30, "c.example").address("c.example", "127.0.0.13");
      dns.mx("to.example", 10, "a.example").address("a.example", "127.0.0.11");
      dns.mx("to.example", 20, "b.example").address("b.example", "127.0.0.12");
      Outcome outcome = rig.deliverOne();
      assertThat(outcome).isInstanceOf(Outcome.Delivered.class);
      assertThat(((Outcome.Delivered) outcome).host()).isEqualTo("c.example [127.0.0.13]");
      assertThat(second.connections()).isEqualTo(1);
    }
  }

  @Test
  void shares_the_load_among_hosts_of_equal_preference() throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink one = sink("127.0.0.11", 0, SinkScript.OBEDIENT);
        SmtpSink other = sink("127.0.0.12", one.port(), SinkScript.OBEDIENT);
        Rig rig = Rig.byMx(one.port(), dns.port()).messagesMax(1).start()) {
      dns.mx("to.example", 10, "a.example").address("a.example", "127.0.0.11");
      dns.mx("to.example", 10, "b.example").address("b.example", "127.0.0.12");
      for (int i = 0; i < 40; i++) {
        assertThat(rig.deliverOne()).isInstanceOf(Outcome.Delivered.class);
      }
      assertThat(one.connections()).isPositive();
      assertThat(other.connections()).isPositive();
    }
  }

  @Test
  void takes_the_domains_own_address_where_there_is_no_mx() throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink sink = sink("127.0.0.11", 0, SinkScript.OBEDIENT);
        Rig rig = Rig.byMx(sink.port(), dns.port()).start()) {
      dns.address("to.example", "127.0.0.11");
      dns.cname("alias.example", "to.example");
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Delivered.class);
      assertThat(rig.deliver(rig.message("a@alias.example")).getFirst())
          .isInstanceOf(Outcome.Delivered.class);
    }
  }

  @Test
  void domains_with_the_same_hosts_share_a_transaction_and_answers_are_remembered()
      throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink sink = sink("127.0.0.11", 0, SinkScript.OBEDIENT);
        Rig rig = Rig.byMx(sink.port(), dns.port()).connections(1).start()) {
      dns.mx("x.example", 10, "mx.example.org").mx("y.example", 10, "mx.example.org");
      dns.address("mx.example.org", "127.0.0.11");
      rig.deliver(rig.message("warm@x.example"));
      rig.deliver(rig.message("warm@y.example"));
      List<Outcome> outcomes = rig.deliver(rig.message("a@x.example", "b@y.example"));
      assertThat(outcomes).allMatch(Outcome.Delivered.class::isInstance);
      assertThat(received.getLast().recipients()).hasSize(2);
      assertThat(sink.connections()).isEqualTo(1);
      assertThat(dns.queries("x.example")).isEqualTo(1);
    }
  }

  @Test
  void reaches_ipv6_hosts_and_falls_back_to_ipv4() throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink six = sink("::1", 0, SinkScript.OBEDIENT);
        Rig rig = Rig.byMx(six.port(), dns.port()).local("127.0.0.1", "::1").start()) {
      dns.mx("to.example", 10, "mx.to.example");
      dns.address("mx.to.example", "127.0.0.11").address("mx.to.example", "::1");
      Outcome.Delivered first = (Outcome.Delivered) rig.deliverOne();
      assertThat(first.host()).startsWith("mx.to.example [IPv6:");
      assertThat(received.getFirst().peer().getAddress()).isEqualTo(InetAddress.ofLiteral("::1"));
      assertThat(rig.deliver(rig.message("a@[IPv6:::1]")).getFirst())
          .isInstanceOf(Outcome.Delivered.class);
    }
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink four = sink("127.0.0.11", 0, SinkScript.OBEDIENT);
        Rig rig = Rig.byMx(four.port(), dns.port()).start()) {
      dns.mx("to.example", 10, "mx.to.example");
      dns.address("mx.to.example", "127.0.0.11").address("mx.to.example", "::1");
      assertThat(((Outcome.Delivered) rig.deliverOne()).host())
          .isEqualTo("mx.to.example [127.0.0.11]");
    }
  }

  @Test
  void bounces_or_defers_with_a_reply_of_its_own_where_there_is_no_way() throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        Rig rig = Rig.byMx(1, dns.port()).start()) {
      dns.nullMx("null.example").mx("bare.example", 10, "nowhere.example");
      dns.cname("only.example", "text.example");
      // The name of this node in EHLO says nothing about a loop.
      dns.mx("self.example", 5, "mx.example").address("mx.example", "127.0.0.11");
      dns.mx("text.example", 1, "x.example").forget("text.example");
      dns.servfail("ill.example");
      assertEnd(rig, "null.example", Outcome.Bounced.class, "556 5.1.10 ");
      assertEnd(rig, "missing.example", Outcome.Bounced.class, "550 5.1.2 ");
      assertEnd(rig, "bare.example", Outcome.Bounced.class, "550 5.4.4 ");
      assertEnd(rig, "self.example", Outcome.Deferred.class, "451 4.4.1 ");
      assertEnd(rig, "ill.example", Outcome.Deferred.class, "451 4.4.3 ");
      assertEnd(rig, "[nonsense]", Outcome.Bounced.class, "550 5.1.2 ");
    }
  }

  @Test
  void defers_if_the_name_server_is_silent() throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start().silent("mute.example");
        Rig rig =
            Rig.byMx(1, dns.port())
                .dns(
                    new DnsConfig(
                        List.of(new HostPort("127.0.0.1", dns.port())), Duration.ofMillis(200)))
                .start()) {
      assertEnd(rig, "mute.example", Outcome.Deferred.class, "451 4.4.3 ");
    }
  }

  @Test
  void mx_hosts_never_lead_to_loopback_unless_a_test_says_so() throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        Rig rig = Rig.byMx(1, dns.port()).noLoopbackMx().start()) {
      dns.mx("to.example", 10, "mx.to.example").address("mx.to.example", "127.0.0.1");
      dns.mx("any.example", 10, "mx.any.example").address("mx.any.example", "0.0.0.0");
      assertEnd(rig, "to.example", Outcome.Bounced.class, "554 5.4.6 ");
      assertEnd(rig, "any.example", Outcome.Bounced.class, "554 5.4.6 ");
      assertEnd(rig, "[127.0.0.1]", Outcome.Bounced.class, "554 5.4.6 ");
      assertEnd(rig, "[IPv6:::1]", Outcome.Bounced.class, "554 5.4.6 ");
    }
  }

  @Test
  void a_fixed_host_may_be_a_name_and_loopback() throws Exception {
    try (SmtpSink sink = sink("127.0.0.1", 0, SinkScript.OBEDIENT);
        Rig rig = Rig.to("localhost", sink.port()).noLoopbackMx().start()) {
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Delivered.class);
    }
  }

  @Test
  void a_refused_connection_defers_only_its_own_mail() throws Exception {
    int port;
    try (SmtpSink sink = sink("127.0.0.1", 0, SinkScript.OBEDIENT)) {
      port = sink.port();
    }
    try (Rig rig = Rig.to(port).start()) {
      Outcome first = rig.deliverOne();
      assertThat(first).isInstanceOf(Outcome.Deferred.class);
      assertThat(first.reply()).startsWith("451 4.4.1 ").endsWith(": Connection refused");
      try (SmtpSink sink = sink("127.0.0.1", port, SinkScript.OBEDIENT)) {
        assertThat(rig.deliverOne()).isInstanceOf(Outcome.Delivered.class);
        assertThat(sink.connections()).isOne();
      }
    }
  }

  @Test
  void a_hanging_site_delays_only_its_own_mail() throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink good = sink("127.0.0.11", 0, SinkScript.OBEDIENT);
        SmtpSink bad =
            sink("127.0.0.12", good.port(), SinkScript.at(SessionStage.MAIL, SinkAction.HANG));
        Rig rig = Rig.byMx(good.port(), dns.port()).timeout(Duration.ofSeconds(3)).start()) {
      dns.mx("good.example", 10, "a.example").address("a.example", "127.0.0.11");
      dns.mx("bad.example", 10, "b.example").address("b.example", "127.0.0.12");
      int count = 30;
      for (int i = 0; i < count; i++) {
        rig.engine.offer(rig.message("x@bad.example"));
      }
      for (int i = 0; i < count; i++) {
        assertThat(rig.deliver(rig.message("x@good.example")).getFirst())
            .isInstanceOf(Outcome.Delivered.class);
      }
      List<Outcome> late = rig.await(count);
      List<Outcome> attempted = late.stream().filter(Outcome.Deferred.class::isInstance).toList();
      assertThat(attempted).isNotEmpty();
      assertThat(attempted).extracting(Outcome::reply).containsOnly(attempted.getFirst().reply());
      // Claims that had waited for too long returned to the queue.
      assertThat(late)
          .filteredOn(outcome -> !attempted.contains(outcome))
          .allMatch(Outcome.Returned.class::isInstance);
      assertThat(bad.connections()).isEqualTo(attempted.size()).isLessThan(count / 3);
    }
  }

  private static void assertEnd(Rig rig, String domain, Class<? extends Outcome> kind, String reply)
      throws Exception {
    Outcome outcome = rig.deliver(rig.message("a@" + domain)).getFirst();
    assertThat(outcome).as(domain).isInstanceOf(kind);
    assertThat(outcome.reply()).as(domain).startsWith(reply);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "192.0.2.25",
        "missing.example",
        "failing.example",
        "loop.example",
        "any.example",
        "link-local.example",
        "_dc-mx.1a2b.example"
      })
  void an_odd_mx_record_does_not_spoil_the_others(String host) throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink sink = sink("127.0.0.11", 0, SinkScript.OBEDIENT);
        SmtpSink trap = sink("127.0.0.12", sink.port(), SinkScript.OBEDIENT);
        Rig rig = Rig.byMx(sink.port(), dns.port()).start()) {
      dns.mx("to.example", 0, host)
          .mx("to.example", 10, "good.example")
          .address("good.example", "127.0.0.11")
          .address("to.example", "127.0.0.12");
      dns.servfail("failing.example")
          .cname("loop.example", "loop.example")
          .address("any.example", "0.0.0.0");
      dns.address("link-local.example", "fe80::1")
          .address("link-local.example", "127.0.0.11")
          .address("_dc-mx.1a2b.example", "127.0.0.11");
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Delivered.class);
      assertThat(trap.connections()).isZero();
    }
  }

  @Test
  void mail_waits_if_the_address_of_its_only_host_cannot_be_looked_up() throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        Rig rig = Rig.byMx(FreePorts.free(1).getFirst(), dns.port()).start()) {
      dns.mx("to.example", 10, "good.example").servfail("good.example");
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Deferred.class);
    }
  }
}
