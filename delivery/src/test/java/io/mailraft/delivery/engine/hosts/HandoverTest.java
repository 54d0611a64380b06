package io.mailraft.delivery.engine.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.delivery.Claim;
import io.mailraft.delivery.MessageMetadata;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.delivery.reach.Contact;
import io.mailraft.delivery.reach.OtherNodes;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.harness.InTier;
import io.mailraft.harness.RunsAlone;
import io.mailraft.harness.Tier;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Deliveries to which this node gets no answer, while other nodes serve the zone. */
class HandoverTest {
  private static final OtherNodes.Peer OTHER = new OtherNodes.Peer(2, "n2", List.of());

  /** Returns a socket that reserves a port on which connections are refused. */
  private static Socket closedPort() throws IOException {
    Socket socket = new Socket();
    socket.bind(SmtpSink.loopback(0));
    return socket;
  }

  private static void assertHandedOver(Outcome outcome, String reason) {
    assertThat(outcome)
        .isInstanceOfSatisfying(
            Outcome.Returned.class,
            returned ->
                assertThat(returned.onward()).isEqualTo(new Outcome.ToNode(OTHER.number())));
    assertThat(outcome.reply()).contains(reason);
  }

  private static MessageMetadata withDeadline(MessageMetadata plain, Duration left) {
    return new MessageMetadata(
        plain.sender(),
        plain.bodyBytes(),
        false,
        false,
        false,
        plain.helo(),
        plain.origin(),
        plain.originHost(),
        plain.protocol(),
        plain.listener(),
        plain.tls(),
        plain.account(),
        plain.body(),
        plain.signing(),
        plain.signingKeys(),
        plain.bornNanos(),
        OptionalLong.of(System.nanoTime() + left.toNanos()),
        "",
        Optional.empty(),
        List.of(),
        "",
        false);
  }

  private static List<Claim> claim(Rig rig, MessageMetadata message, Claim.OtherSources others) {
    Claim plain = rig.message(message, Rig.BODY, "rcpt@to.example").getFirst();
    return List.of(
        new Claim(
            plain.messageId(),
            1,
            plain.epoch(),
            plain.zone(),
            plain.domain(),
            plain.recipient(),
            message,
            0,
            Optional.empty(),
            others));
  }

  @Test
  void i14_another_node_tries_after_a_refused_connection_and_during_the_pause() throws Exception {
    try (Socket closed = closedPort();
        Rig rig = Rig.to(closed.getLocalPort()).start()) {
      rig.others = List.of(OTHER);
      assertHandedOver(rig.deliverOne(), "4.4.1 No connection");
      assertHandedOver(rig.deliverOne(), "4.4.1 No connection");
      assertThat(rig.deliver(claim(rig, rig.metadata(Rig.BODY), Claim.OtherSources.NONE)))
          .as("another node has tried before")
          .hasOnlyElementsOfType(Outcome.Deferred.class);
    }
  }

  @Test
  void only_nodes_that_have_not_failed_with_the_receiver_get_deliveries() throws Exception {
    try (Socket closed = closedPort();
        Rig rig = Rig.to(closed.getLocalPort()).start()) {
      assertThat(rig.deliverOne()).as("single node").isInstanceOf(Outcome.Deferred.class);
      List<Contact> failed = rig.engine.reachability().contacts(System.nanoTime());
      OtherNodes.Peer third = new OtherNodes.Peer(3, "n3", failed);
      rig.others = List.of(third);
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Deferred.class);
      rig.others = List.of(third, OTHER);
      assertHandedOver(rig.deliverOne(), "4.4.1");
    }
  }

  @Test
  void i14_a_node_whose_last_attempt_has_failed_gets_deliveries_only_as_the_last_choice()
      throws Exception {
    try (Socket closed = closedPort();
        Rig rig = Rig.to(closed.getLocalPort()).start()) {
      List<Contact> contacts =
          List.of(
              new Contact("default", "mx.example.net:25", Optional.of("mx.example.net"), 1),
              new Contact("default", "mx.example.org:25", Optional.empty(), 2));
      rig.others = List.of(new OtherNodes.Peer(3, "n3", contacts), OTHER);
      for (int i = 0; i < 20; i++) {
        assertHandedOver(rig.deliverOne(), "4.4.1");
      }
      rig.others = List.of(new OtherNodes.Peer(OTHER.number(), "n2", contacts));
      assertHandedOver(rig.deliverOne(), "4.4.1");
    }
  }

  @Test
  void i14_another_node_tries_if_the_machine_lacks_the_source_address() throws Exception {
    try (SmtpSink sink = SmtpSink.start(SmtpSink.Options.of(message -> {}));
        Rig rig = Rig.to(sink.port()).pool("192.0.2.77").start()) {
      rig.others = List.of(OTHER);
      assertHandedOver(rig.deliverOne(), "4.4.1");
    }
  }

  @Test
  void a_refusal_in_the_greeting_is_deferred() throws Exception {
    try (SmtpSink sink =
            SmtpSink.start(
                SmtpSink.Options.of(message -> {})
                    .withScript(point -> SinkAction.reply("421 4.3.2 Try again later")));
        Rig rig = Rig.to(sink.port()).start()) {
      rig.others = List.of(OTHER);
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Deferred.class);
    }
  }

  @Test
  void i14_another_node_tries_after_failed_lookups_of_mx_address_and_tlsa_records()
      throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        Rig rig = Rig.byMx(25, dns.port()).start()) {
      rig.others = List.of(OTHER);
      dns.servfail("a.example");
      dns.mx("b.example", 10, "mx.b.example").servfail("mx.b.example");
      dns.mx("c.example", 10, "mx.c.example")
          .address("mx.c.example", "127.0.0.1")
          .signed("c.example", "mx.c.example")
          .servfail("_25._tcp.mx.c.example");
      assertHandedOver(rig.deliver(rig.message("x@a.example")).getFirst(), "failed for a.example");
      assertHandedOver(
          rig.deliver(rig.message("x@b.example")).getFirst(), "failed for mx.b.example");
      assertHandedOver(rig.deliver(rig.message("x@c.example")).getFirst(), "TLSA");
      assertThat(rig.deliver(rig.message("x@unknown.example")))
          .hasOnlyElementsOfType(Outcome.Bounced.class);
    }
  }

  @Test
  @InTier(Tier.SICK_NODES)
  @RunsAlone
  void i14_mail_with_a_near_deadline_does_not_wait_for_a_silent_host() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"));
        // The system drops further packets when the backlog is full.
        Socket _ = new Socket(silent.getInetAddress(), silent.getLocalPort());
        Socket _ = new Socket(silent.getInetAddress(), silent.getLocalPort());
        Rig rig = Rig.to(silent.getLocalPort()).timeout(Duration.ofMinutes(5)).start()) {
      rig.others = List.of(OTHER);
      rig.engine.offer(rig.message("patient@to.example"));
      MessageMetadata urgent = withDeadline(rig.metadata(Rig.BODY), Duration.ofSeconds(50));
      rig.engine.offer(rig.message(urgent, Rig.BODY, "urgent@to.example"));
      List<Outcome> outcomes = rig.await(2);
      assertThat(outcomes)
          .extracting(outcome -> outcome.claim().recipient())
          .containsExactly("urgent@to.example", "patient@to.example");
      outcomes.forEach(outcome -> assertHandedOver(outcome, "4.4.2 No answer"));
    }
  }

  @Test
  @InTier(Tier.STRESS)
  void i14_mail_that_no_other_node_may_get_leaves_a_broken_idle_connection() throws Exception {
    AtomicInteger transactions = new AtomicInteger();
    SinkScript secondHangs =
        point ->
            point.stage() == SessionStage.MAIL && transactions.incrementAndGet() == 2
                ? SinkAction.HANG
                : SinkAction.PROCEED;
    try (SmtpSink sink =
            SmtpSink.start(SmtpSink.Options.of(message -> {}).withScript(secondHangs));
        Rig rig = Rig.to(sink.port()).connections(1).timeout(Duration.ofMinutes(5)).start()) {
      rig.others = List.of(OTHER);
      MessageMetadata urgent = withDeadline(rig.metadata(Rig.BODY), Duration.ofSeconds(59));
      rig.engine.offer(rig.message("first@to.example"));
      rig.engine.offer(claim(rig, urgent, Claim.OtherSources.NONE));

      assertThat(rig.await(2)).hasOnlyElementsOfType(Outcome.Delivered.class);
      assertThat(transactions).hasValue(3);
    }
  }
}
