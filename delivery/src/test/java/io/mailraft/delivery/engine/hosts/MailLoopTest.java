package io.mailraft.delivery.engine.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.delivery.ClusterListeners;
import io.mailraft.delivery.ClusterListeners.Listener;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

/** MX records that lead back to the cluster, or to refused networks. */
class MailLoopTest {
  private static final String OWN = "127.0.0.11";
  private static final String OTHER = "127.0.0.12";

  private static SmtpSink sink(String address, int port) throws Exception {
    return SmtpSink.start(
        SmtpSink.Options.of(message -> {})
            .withListen(new InetSocketAddress(InetAddress.ofLiteral(address), port))
            .withScript(SinkScript.OBEDIENT));
  }

  private static void listens(Rig rig, OptionalInt port) {
    rig.engine.clusterListeners(
        new ClusterListeners(
            List.of(new Listener(InetAddress.ofLiteral(OWN), port, "smtp.listen of node n2"))));
  }

  private static Outcome deliver(Rig rig, String domain) throws Exception {
    return rig.deliver(rig.message("a@" + domain)).getFirst();
  }

  @Test
  void mail_whose_mx_host_is_the_cluster_bounces_and_names_the_host_and_the_setting()
      throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink own = sink(OWN, 0);
        Rig rig = Rig.byMx(own.port(), dns.port()).start()) {
      dns.mx("to.example", 10, "a.example").address("a.example", OWN);
      dns.address("bare.example", OWN);
      listens(rig, OptionalInt.of(own.port()));
      assertThat(deliver(rig, "to.example").reply())
          .isEqualTo(
              "554 5.4.6 Mail loop: host a.example [127.0.0.11] port "
                  + own.port()
                  + " leads back to this cluster (smtp.listen of node n2)");
      for (String domain :
          List.of("to.example", "bare.example", "[" + OWN + "]", "[IPv6:::ffff:" + OWN + "]")) {
        assertThat(deliver(rig, domain)).as(domain).isInstanceOf(Outcome.Bounced.class);
      }
      listens(rig, OptionalInt.empty());
      assertThat(deliver(rig, "to.example")).isInstanceOf(Outcome.Bounced.class);
      assertThat(own.connections()).isZero();
    }
  }

  @Test
  void another_port_of_the_same_address_is_no_loop() throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink own = sink(OWN, 0);
        Rig rig = Rig.byMx(own.port(), dns.port()).start()) {
      dns.mx("to.example", 10, "a.example").address("a.example", OWN);
      listens(rig, OptionalInt.of(own.port() == 1 ? 2 : 1));
      assertThat(deliver(rig, "to.example")).isInstanceOf(Outcome.Delivered.class);
    }
  }

  @Test
  void a_host_that_the_operator_named_is_used() throws Exception {
    try (SmtpSink own = sink(OWN, 0);
        Rig rig = Rig.to(OWN, own.port()).refusedNetworks("127.0.0.0/8").start()) {
      listens(rig, OptionalInt.of(own.port()));
      assertThat(deliver(rig, "to.example")).isInstanceOf(Outcome.Delivered.class);
    }
  }

  @Test
  void hosts_of_equal_or_worse_preference_are_not_used_either() throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink other = sink(OTHER, 0);
        Rig rig = Rig.byMx(other.port(), dns.port()).start()) {
      listens(rig, OptionalInt.of(other.port()));
      dns.address("own.example", OWN).address("other.example", OTHER);
      dns.address("dead.example", "127.0.0.13");
      dns.mx("equal.example", 10, "own.example").mx("equal.example", 10, "other.example");
      dns.mx("worse.example", 10, "own.example").mx("worse.example", 20, "other.example");
      dns.mx("better.example", 10, "other.example").mx("better.example", 20, "own.example");
      dns.mx("backup.example", 10, "dead.example").mx("backup.example", 20, "own.example");
      dns.mx("lost.example", 10, "nowhere.example").mx("lost.example", 20, "own.example");
      for (int i = 0; i < 5; i++) {
        assertThat(deliver(rig, "equal.example")).isInstanceOf(Outcome.Bounced.class);
      }
      assertThat(deliver(rig, "worse.example")).isInstanceOf(Outcome.Bounced.class);
      assertThat(other.connections()).isZero();
      assertThat(deliver(rig, "better.example")).isInstanceOf(Outcome.Delivered.class);
      assertThat(deliver(rig, "backup.example").reply()).startsWith("451 4.4.1 ");
      assertThat(deliver(rig, "lost.example").reply()).startsWith("451 4.4.4 ");
    }
  }

  @Test
  void mx_records_do_not_lead_to_refused_networks() throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        SmtpSink other = sink(OTHER, 0);
        Rig rig = Rig.byMx(other.port(), dns.port()).refusedNetworks(OWN + "/32").start()) {
      dns.mx("to.example", 10, "a.example").address("a.example", OWN);
      dns.mx("both.example", 10, "a.example").mx("both.example", 10, "b.example");
      dns.address("b.example", OTHER);
      assertThat(deliver(rig, "to.example").reply())
          .isEqualTo(
              "554 5.4.6 Host a.example is in a refused network" + " (delivery.refusedNetworks)");
      assertThat(deliver(rig, "[" + OWN + "]")).isInstanceOf(Outcome.Bounced.class);
      assertThat(deliver(rig, "both.example")).isInstanceOf(Outcome.Delivered.class);
    }
  }
}
