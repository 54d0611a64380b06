package io.mailraft.delivery.engine.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.delivery.engine.rig.TokenCounter;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.SmtpSink.Received;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A site of three hosts, the first of which refuses mail temporarily. */
class OtherHostTest {
  private static final String LATER = "451 4.3.0 Later";

  private final List<Received> atFirst = new CopyOnWriteArrayList<>();
  private final List<Received> atOthers = new CopyOnWriteArrayList<>();
  private final FakeDnsServer dns = FakeDnsServer.start();
  private volatile SinkScript firstScript = SinkScript.OBEDIENT;
  private volatile SinkScript secondScript = SinkScript.OBEDIENT;
  private final SmtpSink first = sink("127.0.0.31", 0, atFirst, point -> firstScript.at(point));
  private final SmtpSink second =
      sink("127.0.0.32", first.port(), atOthers, point -> secondScript.at(point));
  private final SmtpSink third = sink("127.0.0.33", first.port(), atOthers, SinkScript.OBEDIENT);

  OtherHostTest() throws IOException {
    for (int i = 1; i <= 3; i++) {
      dns.mx("to.example", 10 * i, "mx" + i + ".example");
      dns.address("mx" + i + ".example", "127.0.0.3" + i);
    }
  }

  private static SmtpSink sink(String address, int port, List<Received> received, SinkScript script)
      throws IOException {
    return SmtpSink.start(
        SmtpSink.Options.of(received::add)
            .withListen(new InetSocketAddress(InetAddress.ofLiteral(address), port))
            .withScript(script));
  }

  private Rig.Setup site(SinkScript atFirstHost, SinkScript atSecondHost) {
    firstScript = atFirstHost;
    secondScript = atSecondHost;
    return Rig.byMx(first.port(), dns.port());
  }

  @AfterEach
  void close() throws Exception {
    dns.close();
    first.close();
    second.close();
    third.close();
  }

  @ParameterizedTest
  @CsvSource({
    "MAIL,451 4.3.0 Later",
    "MAIL,421 4.3.2 Closing",
    "RCPT,450 4.2.0 Later",
    "RCPT,452 4.2.2 Mailbox full",
    "DATA,451 4.3.0 Later",
    "DOT,451 4.3.0 Later",
    "DOT,421 4.3.2 Closing",
    "MAIL,",
    "DATA,"
  })
  void a_second_host_is_tried_in_the_same_attempt(SessionStage stage, String reply)
      throws Exception {
    SinkAction action = reply == null ? SinkAction.CLOSE : SinkAction.reply(reply);
    TokenCounter tokens = new TokenCounter().counter("zone:default", 1000, 100);
    try (tokens;
        Rig rig =
            site(SinkScript.at(stage, action), SinkScript.OBEDIENT)
                .rate("1000/second")
                .throttling(tokens)
                .start()) {
      Outcome outcome = rig.deliverOne();
      assertThat(outcome).isInstanceOf(Outcome.Delivered.class);
      assertThat(((Outcome.Delivered) outcome).host()).isEqualTo("mx2.example [127.0.0.32]");
      assertThat(outcome.reply())
          .startsWith("250 2.0.0 Taken (first tried mx1.example [127.0.0.31]: ")
          .contains(reply == null ? "closed the connection" : reply);
      assertThat(atFirst).isEmpty();
      assertThat(atOthers).hasSize(1);
      assertThat(tokens.taken()).as("each host has its own permit (I7)").isEqualTo(2);
    }
  }

  @Test
  void a_third_host_is_not_tried() throws Exception {
    SinkScript script = SinkScript.at(SessionStage.RCPT, SinkAction.reply(LATER));
    try (Rig rig =
        site(script, SinkScript.at(SessionStage.DOT, SinkAction.reply("452 4.3.1 Full"))).start()) {
      Outcome outcome = rig.deliverOne();
      assertThat(outcome).isInstanceOf(Outcome.Deferred.class);
      assertThat(outcome.reply())
          .isEqualTo("452 4.3.1 Full (first tried mx1.example [127.0.0.31]: " + LATER + ")");
      assertThat(third.connections()).isZero();
    }
  }

  @Test
  void the_first_refusal_counts_if_no_other_host_can_be_reached() throws Exception {
    SinkScript refused = SinkScript.at(SessionStage.CONNECT, SinkAction.reply("554 5.7.1 No"));
    try (Rig rig =
        site(SinkScript.at(SessionStage.MAIL, SinkAction.reply(LATER)), refused).start()) {
      third.close();
      Outcome outcome = rig.deliverOne();
      assertThat(outcome).isInstanceOf(Outcome.Deferred.class);
      assertThat(outcome.reply()).startsWith(LATER + " (no other host available: ");
      assertThat(((Outcome.Deferred) outcome).host()).isEqualTo("mx1.example [127.0.0.31]");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "450 4.2.0 Greylisted, see http://postgrey.example",
        "451 4.7.1 Rate limited",
        "452 4.5.3 Too many recipients",
        "550 5.1.1 Nobody"
      })
  void no_other_host_is_tried_after_a_policy_or_a_limit(String reply) throws Exception {
    try (Rig rig =
        site(SinkScript.at(SessionStage.RCPT, SinkAction.reply(reply)), SinkScript.OBEDIENT)
            .start()) {
      assertThat(rig.deliverOne().reply()).isEqualTo(reply);
      assertThat(second.connections() + third.connections()).isZero();
    }
  }

  @Test
  void i6_no_other_host_is_tried_if_the_final_dot_has_no_answer() throws Exception {
    try (Rig rig =
        site(SinkScript.at(SessionStage.DOT, SinkAction.TAKE_THEN_CLOSE), SinkScript.OBEDIENT)
            .start()) {
      assertThat(rig.deliverOne().reply()).startsWith("451 4.4.2 In doubt");
      assertThat(atFirst).hasSize(1);
      assertThat(second.connections() + third.connections()).isZero();
    }
  }

  @Test
  void only_the_recipients_that_were_refused_go_to_the_other_host() throws Exception {
    SinkScript script = SinkScript.atRecipient("b@to.example", SinkAction.reply(LATER));
    try (Rig rig = site(script, SinkScript.OBEDIENT).start()) {
      List<Outcome> outcomes =
          rig.deliver(rig.message("a@to.example", "b@to.example", "c@to.example"));
      assertThat(outcomes).allMatch(Outcome.Delivered.class::isInstance);
      assertThat(atFirst.getFirst().recipients()).containsExactly("a@to.example", "c@to.example");
      assertThat(atOthers.getFirst().recipients()).containsExactly("b@to.example");
      assertThat(atFirst.size() + atOthers.size()).isEqualTo(2);
    }
  }

  @Test
  void a_burst_leaves_a_host_that_refuses_everything() throws Exception {
    try (Rig rig =
        site(SinkScript.at(SessionStage.MAIL, SinkAction.reply(LATER)), SinkScript.OBEDIENT)
            .connections(3)
            .start()) {
      for (int i = 0; i < 60; i++) {
        rig.engine.offer(rig.message("a@to.example"));
      }
      assertThat(rig.await(60)).allMatch(Outcome.Delivered.class::isInstance);
      assertThat(first.connections()).isLessThan(5);
    }
  }
}
