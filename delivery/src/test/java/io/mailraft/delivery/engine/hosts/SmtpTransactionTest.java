package io.mailraft.delivery.engine.hosts;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.delivery.Claim;
import io.mailraft.delivery.DsnParameters;
import io.mailraft.delivery.MessageMetadata;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.rig.Claims;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.demo.SessionPoint;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.SmtpSink.Received;
import io.mailraft.demo.TestCertificate;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class SmtpTransactionTest {
  private static final String PLAIN = "250-sink\n250-8BITMIME\n250 SIZE 0";
  private final List<Received> received = new CopyOnWriteArrayList<>();
  private final List<SessionPoint> points = new CopyOnWriteArrayList<>();

  private SmtpSink sink(SinkScript script) throws Exception {
    return SmtpSink.start(SmtpSink.Options.of(received::add).withScript(recorded(script)));
  }

  private SinkScript recorded(SinkScript script) {
    return point -> {
      points.add(point);
      return script.at(point);
    };
  }

  private static SinkScript plain(SinkScript other) {
    return point -> point.stage() == SessionStage.EHLO ? SinkAction.reply(PLAIN) : other.at(point);
  }

  @Test
  void delivers_a_message_with_its_received_header_and_stuffed_dots() throws Exception {
    try (SmtpSink sink = sink(SinkScript.OBEDIENT);
        Rig rig = Rig.to(sink.port()).start()) {
      Outcome outcome = rig.deliverOne();
      assertThat(outcome).isInstanceOf(Outcome.Delivered.class);
      assertThat(outcome.reply()).isEqualTo("250 2.0.0 Taken");
      Outcome.Delivered delivered = (Outcome.Delivered) outcome;
      assertThat(delivered.source()).isEqualTo("127.0.0.1");
      assertThat(delivered.host()).isEqualTo("127.0.0.1 [127.0.0.1]");
      Received message = received.getFirst();
      assertThat(message.helo()).isEqualTo("mx.example");
      assertThat(message.mailFrom()).isEqualTo("sender@from.example");
      assertThat(message.mailParameters()).isEqualTo("SIZE=" + Rig.BODY.length());
      String content = new String(message.content(), StandardCharsets.UTF_8);
      assertThat(content).endsWith(Rig.BODY);
      String header = content.substring(0, content.length() - Rig.BODY.length());
      assertThat(header.replace("\r\n\t", " "))
          .matches(
              "Received: from client\\.example \\(host\\.example \\[192\\.0\\.2\\.7]\\) by"
                  + " mx\\.example \\(listener submission\\) with ESMTPSA \\(TLSv1\\.3"
                  + " TLS_AES_128_GCM_SHA256\\) id 000000000000000001\\.001 for"
                  + " <rcpt@to\\.example>; \\w{3}, \\d+ \\w{3} \\d{4} [\\d:]{8} \\+0000\r\n");
    }
  }

  @Test
  void takes_all_recipients_of_a_message_in_one_transaction_up_to_the_limit() throws Exception {
    try (SmtpSink sink = sink(SinkScript.OBEDIENT);
        Rig rig = Rig.to(sink.port()).recipientsMax(2).start()) {
      List<Outcome> outcomes =
          rig.deliver(rig.message("a@x.example", "b@y.example", "c@z.example"));
      assertThat(outcomes).allMatch(Outcome.Delivered.class::isInstance);
      assertThat(received).extracting(one -> one.recipients().size()).containsExactly(2, 1);
      assertThat(new String(received.getFirst().content(), StandardCharsets.UTF_8))
          .doesNotContain("for <")
          .contains("id 000000000000000001;");
      assertThat(sink.connections()).isEqualTo(1);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"452 4.5.3 Too many recipients", "552 5.5.3 Too many recipients", "452 Enough"})
  void recipients_beyond_those_that_a_host_takes_at_a_time_go_in_the_next_transactions(String reply)
      throws Exception {
    AtomicInteger taken = new AtomicInteger();
    SinkScript script =
        point -> {
          if (point.stage() == SessionStage.MAIL) {
            taken.set(0);
          }
          return point.stage() == SessionStage.RCPT && taken.getAndIncrement() >= 10
              ? SinkAction.reply(reply)
              : SinkAction.PROCEED;
        };
    String[] all = new String[35];
    Arrays.setAll(all, i -> "r" + i + "@to.example");
    try (SmtpSink sink = sink(script);
        Rig rig = Rig.to(sink.port()).start()) {
      assertThat(rig.deliver(rig.message(all))).allMatch(Outcome.Delivered.class::isInstance);
      assertThat(received)
          .extracting(one -> one.recipients().size())
          .containsExactly(10, 10, 10, 5);
      assertThat(received).flatExtracting(Received::recipients).containsExactly(all);
      assertThat(sink.connections()).isEqualTo(1);
    }
  }

  @Test
  void a_host_that_takes_nobody_for_too_many_recipients_defers_and_one_that_is_full_bounces()
      throws Exception {
    SinkScript script =
        point ->
            switch (point.stage() == SessionStage.RCPT ? point.argument() : "") {
              case "a@to.example" -> SinkAction.reply("552 5.5.3 Too many recipients");
              case "b@to.example" -> SinkAction.reply("552 5.2.2 Mailbox full");
              case "c@to.example" -> SinkAction.reply("452 4.2.2 Mailbox full");
              default -> SinkAction.PROCEED;
            };
    try (SmtpSink sink = sink(script);
        Rig rig = Rig.to(sink.port()).start()) {
      List<Outcome> outcomes =
          rig.deliver(rig.message("a@to.example", "b@to.example", "c@to.example", "d@to.example"));
      assertThat(outcomes.get(0)).isInstanceOf(Outcome.Deferred.class);
      assertThat(outcomes.get(1)).isInstanceOf(Outcome.Bounced.class);
      assertThat(outcomes.get(2)).isInstanceOf(Outcome.Deferred.class);
      assertThat(outcomes.get(3)).isInstanceOf(Outcome.Delivered.class);
      assertThat(received).hasSize(1);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void gives_each_recipient_its_own_outcome(boolean pipelining) throws Exception {
    SinkScript refusing =
        point -> {
          if (point.stage() != SessionStage.RCPT) {
            return SinkAction.PROCEED;
          }
          return switch (point.argument()) {
            case "b@to.example" -> SinkAction.reply("550-5.1.1 Nobody\n550 5.1.1 of that name");
            case "c@to.example" -> SinkAction.reply("450 4.2.1 Later");
            default -> SinkAction.PROCEED;
          };
        };
    try (SmtpSink sink = sink(pipelining ? refusing : plain(refusing));
        Rig rig = Rig.to(sink.port()).start()) {
      List<Outcome> outcomes =
          rig.deliver(rig.message("a@to.example", "b@to.example", "c@to.example", "d@to.example"));
      assertThat(outcomes.get(0)).isInstanceOf(Outcome.Delivered.class);
      assertThat(outcomes.get(1)).isInstanceOf(Outcome.Bounced.class);
      assertThat(outcomes.get(1).reply()).isEqualTo("550 5.1.1 Nobody 5.1.1 of that name");
      assertThat(outcomes.get(2)).isInstanceOf(Outcome.Deferred.class);
      assertThat(((Outcome.Deferred) outcomes.get(2)).delay())
          .isBetween(Duration.ofMinutes(5), Duration.ofMinutes(6));
      assertThat(outcomes.get(3)).isInstanceOf(Outcome.Delivered.class);
      assertThat(received.getFirst().recipients()).containsExactly("a@to.example", "d@to.example");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"pipelining", "plain", "pipelining with 354"})
  void goes_on_with_the_same_connection_after_all_recipients_were_refused(String how)
      throws Exception {
    SinkScript refusing =
        point -> {
          if (point.transaction() == 1 && point.stage() == SessionStage.RCPT) {
            return SinkAction.reply("550 5.1.1 Nobody");
          }
          return point.transaction() == 1
                  && point.stage() == SessionStage.DATA
                  && how.equals("pipelining with 354")
              ? SinkAction.reply("354 Go on")
              : SinkAction.PROCEED;
        };
    try (SmtpSink sink = sink(how.equals("plain") ? plain(refusing) : refusing);
        Rig rig = Rig.to(sink.port()).start()) {
      assertThat(rig.deliver(rig.message("a@to.example", "b@to.example")))
          .allMatch(Outcome.Bounced.class::isInstance);
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Delivered.class);
      assertThat(sink.connections()).isEqualTo(1);
      assertThat(points.stream().anyMatch(point -> point.stage() == SessionStage.RSET))
          .isEqualTo(!how.equals("pipelining with 354"));
    }
  }

  @ParameterizedTest
  @EnumSource(
      value = SessionStage.class,
      names = {"MAIL", "RCPT", "DATA", "DOT"})
  void defers_on_4yz_and_bounces_on_5yz_at_every_stage(SessionStage stage) throws Exception {
    for (boolean permanent : new boolean[] {false, true}) {
      String reply = permanent ? "554 5.7.0 Never" : "451 4.7.0 Not yet";
      try (SmtpSink sink = sink(SinkScript.at(stage, SinkAction.reply(reply)));
          Rig rig = Rig.to(sink.port()).start()) {
        Outcome outcome = rig.deliverOne();
        assertThat(outcome)
            .isInstanceOf(permanent ? Outcome.Bounced.class : Outcome.Deferred.class);
        assertThat(outcome.reply()).isEqualTo(reply);
      }
    }
    assertThat(received).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(
      value = SessionStage.class,
      names = {"CONNECT", "EHLO", "MAIL", "RCPT", "DATA", "CONTENT", "DOT"})
  void defers_when_the_host_closes_or_says_421_at_any_stage(SessionStage stage) throws Exception {
    for (SinkAction action :
        List.of(SinkAction.CLOSE, SinkAction.replyThenClose("421 4.3.2 Closing"))) {
      try (SmtpSink sink = sink(SinkScript.at(stage, action));
          Rig rig = Rig.to(sink.port()).start()) {
        Outcome outcome = rig.deliverOne();
        assertThat(outcome).isInstanceOf(Outcome.Deferred.class);
        assertThat(outcome.reply())
            .startsWith(action.equals(SinkAction.CLOSE) ? "451 4.4.2 " : "421 4.3.2 Closing");
      }
    }
  }

  @InTier(Tier.STRESS)
  @ParameterizedTest
  @EnumSource(
      value = SessionStage.class,
      names = {"CONNECT", "EHLO", "MAIL", "RCPT", "DATA", "DOT"})
  void defers_when_a_reply_hangs_trickles_never_ends_or_is_no_reply(SessionStage stage)
      throws Exception {
    for (SinkAction action :
        List.of(
            SinkAction.HANG,
            SinkAction.trickle("250 " + "slow".repeat(500), Duration.ofMillis(50)),
            SinkAction.ENDLESS_REPLY,
            SinkAction.overlongReply(250, 100_000),
            SinkAction.reply("hello there"),
            SinkAction.reply("999 what"))) {
      try (SmtpSink sink = sink(SinkScript.at(stage, action));
          Rig rig = Rig.to(sink.port()).timeout(Duration.ofMillis(300)).start()) {
        Outcome outcome = rig.deliverOne();
        assertThat(outcome).as("%s", action).isInstanceOf(Outcome.Deferred.class);
        assertThat(outcome.reply()).as("%s", action).startsWith("451 4.");
      }
    }
  }

  @Test
  void lines_without_a_code_are_a_part_of_a_reply() throws Exception {
    try (SmtpSink sink =
            sink(
                SinkScript.at(
                    SessionStage.RCPT,
                    SinkAction.reply("550-5.1.1 Unknown\nuser\n550 5.1.1 End")));
        Rig rig = Rig.to(sink.port()).start()) {
      Outcome outcome = rig.deliverOne();
      assertThat(outcome).isInstanceOf(Outcome.Bounced.class);
      assertThat(outcome.reply()).isEqualTo("550 5.1.1 Unknown user 5.1.1 End");
    }
  }

  @Test
  void i6_a_final_dot_without_an_answer_is_in_doubt() throws Exception {
    try (SmtpSink sink = sink(SinkScript.at(SessionStage.DOT, SinkAction.TAKE_THEN_CLOSE));
        Rig rig = Rig.to(sink.port()).start()) {
      Outcome outcome = rig.deliverOne();
      assertThat(outcome).isInstanceOf(Outcome.Deferred.class);
      assertThat(outcome.reply()).startsWith("451 4.4.2 In doubt");
      assertThat(received).hasSize(1);
    }
  }

  @Test
  void speaks_helo_to_a_host_that_knows_no_ehlo() throws Exception {
    try (SmtpSink sink =
            sink(SinkScript.at(SessionStage.EHLO, SinkAction.reply("502 5.5.1 What?")));
        Rig rig = Rig.to(sink.port()).start()) {
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Delivered.class);
      assertThat(received.getFirst().mailParameters()).isEmpty();
    }
  }

  @Test
  void takes_a_bare_code_for_a_reply() throws Exception {
    try (SmtpSink sink = sink(SinkScript.at(SessionStage.DOT, SinkAction.reply("250")));
        Rig rig = Rig.to(sink.port()).start()) {
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Delivered.class);
    }
  }

  @Test
  void keeps_a_reply_as_printable_text_of_at_most_2_kib() throws Exception {
    String line = "550-5.7.1 \u0007\u00e9" + "x".repeat(1000);
    SinkScript script =
        SinkScript.at(
            SessionStage.RCPT,
            SinkAction.reply((line + "\n").repeat(5) + line.replaceFirst("-", " ")));
    try (SmtpSink sink = sink(script);
        Rig rig = Rig.to(sink.port()).start()) {
      assertThat(rig.deliverOne().reply())
          .hasSizeLessThanOrEqualTo(2048)
          .matches("[ -~]*")
          .startsWith("550 5.7.1 ?");
    }
  }

  @Test
  void bounces_what_the_host_cannot_take_without_sending_it() throws Exception {
    try (SmtpSink sink =
            sink(SinkScript.at(SessionStage.EHLO, SinkAction.reply("250-sink\n250 SIZE 10")));
        Rig rig = Rig.to(sink.port()).start()) {
      assertThat(rig.deliverOne().reply()).startsWith("552 5.3.4 ");
      MessageMetadata metadata = rig.metadata("\r\n");
      MessageMetadata utf8 =
          new MessageMetadata(
              metadata.sender(),
              2,
              true,
              true,
              false,
              "h",
              "::1",
              "",
              "ESMTP",
              "",
              "",
              metadata.bornNanos());
      Outcome outcome = rig.deliver(rig.message(utf8, "\r\n", "j\u00f6rg@to.example")).getFirst();
      assertThat(outcome).isInstanceOf(Outcome.Bounced.class);
      assertThat(outcome.reply()).startsWith("553 5.6.7 ");
      assertThat(points).noneMatch(point -> point.stage() == SessionStage.MAIL);
    }
  }

  @Test
  void the_received_header_omits_a_hidden_client() throws Exception {
    try (SmtpSink sink = sink(SinkScript.OBEDIENT);
        Rig rig = Rig.to(sink.port()).start()) {
      MessageMetadata hidden =
          new MessageMetadata(
              "a@from.example",
              2,
              false,
              false,
              false,
              "client.example",
              "",
              "host.example",
              "ESMTPA",
              "submission",
              "",
              rig.metadata("\r\n").bornNanos());
      rig.deliver(rig.message(hidden, "\r\n", "rcpt@to.example"));
      assertThat(new String(received.getFirst().content(), StandardCharsets.UTF_8))
          .startsWith("Received: by mx.example (listener submission)\r\n\twith ESMTPA id ")
          .doesNotContain("client.example")
          .doesNotContain("host.example");
    }
  }

  @Test
  void sends_utf8_addresses_as_they_are() throws Exception {
    try (SmtpSink sink = sink(SinkScript.OBEDIENT);
        Rig rig = Rig.to(sink.port()).start()) {
      MessageMetadata metadata = rig.metadata("\r\n");
      MessageMetadata utf8 =
          new MessageMetadata(
              "\u00fc@from.example",
              2,
              true,
              true,
              false,
              "h",
              "::1",
              "",
              "UTF8SMTP",
              "",
              "",
              metadata.bornNanos());
      assertThat(rig.deliver(rig.message(utf8, "\r\n", "j\u00f6rg@to.example")).getFirst())
          .isInstanceOf(Outcome.Delivered.class);
      Received message = received.getFirst();
      assertThat(message.mailFrom()).isEqualTo("\u00fc@from.example");
      assertThat(message.recipients()).containsExactly("j\u00f6rg@to.example");
      assertThat(message.mailParameters()).isEqualTo("SIZE=2 BODY=8BITMIME SMTPUTF8");
      assertThat(new String(message.content(), StandardCharsets.UTF_8))
          .startsWith("Received: from h ([IPv6:::1])\r\n")
          .contains("for <j\u00f6rg@to.example>");
    }
  }

  @Test
  void asks_for_smtputf8_only_where_the_transaction_needs_it() throws Exception {
    SinkScript noUtf8 =
        SinkScript.at(
            SessionStage.EHLO, SinkAction.reply("250-sink\n250-PIPELINING\n250 8BITMIME"));
    String[] recipients = {"j\u00f6rg@to.example", "plain@to.example"};
    for (boolean utf8Header : new boolean[] {false, true}) {
      received.clear();
      try (SmtpSink without = sink(noUtf8);
          Rig rig = Rig.to(without.port()).start()) {
        List<Outcome> outcomes =
            rig.deliver(rig.message(utf8(rig, utf8Header), "\r\n", recipients));
        assertThat(outcomes.getFirst().reply()).startsWith("553 5.6.7 ");
        assertThat(outcomes.getLast())
            .isInstanceOf(utf8Header ? Outcome.Bounced.class : Outcome.Delivered.class);
        assertThat(received).hasSize(utf8Header ? 0 : 1);
      }
      received.clear();
      try (SmtpSink with = sink(SinkScript.OBEDIENT);
          Rig rig = Rig.to(with.port()).start()) {
        rig.deliver(rig.message(utf8(rig, utf8Header), "\r\n", "plain@to.example"));
        assertThat(received.getFirst().mailParameters())
            .isEqualTo("SIZE=2 BODY=8BITMIME" + (utf8Header ? " SMTPUTF8" : ""));
      }
    }
  }

  private static MessageMetadata utf8(Rig rig, boolean utf8Header) {
    long born = rig.metadata("").bornNanos();
    return new MessageMetadata(
        "a@x.example", 2, true, true, utf8Header, "h", "::1", "", "ESMTP", "", "", born);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void passes_parameters_for_notifications_to_hosts_that_offer_dsn(boolean offered)
      throws Exception {
    SinkScript script =
        SinkScript.at(
            SessionStage.EHLO, SinkAction.reply(offered ? "250-sink\n250 DSN" : "250 sink"));
    try (SmtpSink sink = sink(script);
        Rig rig = Rig.to(sink.port()).start()) {
      Claim plain = rig.message("ann@to.example").getFirst();
      Claim claim =
          new Claim(
              plain.messageId(),
              plain.seq(),
              plain.epoch(),
              plain.zone(),
              plain.domain(),
              plain.recipient(),
              plain.message(),
              plain.attempts(),
              plain.lastSource(),
              plain.others(),
              0,
              false,
              new DsnParameters("HDRS", "QQ314", "SUCCESS,DELAY", "rfc822;bob@to.example"),
              Claim.Incidents.NONE,
              plain.flow(),
              1,
              plain.uncounted(),
              plain.lastReply());
      Outcome outcome = rig.deliver(List.of(claim)).getFirst();
      assertThat(outcome.details().orElseThrow().notifies()).isEqualTo(offered);
      assertThat(received.getFirst().mailParameters())
          .isEqualTo(offered ? "RET=HDRS ENVID=QQ314" : "");
      assertThat(received.getFirst().recipientParameters())
          .containsExactly(offered ? "NOTIFY=SUCCESS,DELAY ORCPT=rfc822;bob@to.example" : "");
    }
  }

  @Test
  void refuses_paths_that_would_become_commands() throws Exception {
    try (SmtpSink sink = sink(SinkScript.OBEDIENT);
        Rig rig = Rig.to(sink.port()).start()) {
      assertThat(rig.deliver(rig.message("a@x.example>\r\nRSET")).getFirst().reply())
          .startsWith("553 5.1.3 ");
      assertThat(sink.connections()).isZero();
    }
  }

  @Test
  void expires_what_is_too_old_instead_of_deferring_it() throws Exception {
    try (SmtpSink sink =
            sink(SinkScript.at(SessionStage.RCPT, SinkAction.reply("450 4.2.0 Later")));
        Rig rig = Rig.to(sink.port()).start()) {
      MessageMetadata metadata =
          rig.metadata(Rig.BODY.length(), System.nanoTime() - Duration.ofDays(3).toNanos());
      Outcome outcome = rig.deliver(rig.message(metadata, Rig.BODY, "a@to.example")).getFirst();
      assertThat(outcome).isInstanceOf(Outcome.Expired.class);
      assertThat(outcome.reply()).isEqualTo("450 4.2.0 Later");
    }
  }

  @Test
  void the_last_wait_of_the_schedule_repeats() throws Exception {
    try (SmtpSink sink =
            sink(SinkScript.at(SessionStage.RCPT, SinkAction.reply("450 4.2.0 Later")));
        Rig rig = Rig.to(sink.port()).start()) {
      Claim first = rig.message("a@to.example").getFirst();
      for (int attempts : new int[] {0, 1, 2, 40}) {
        Claim claim =
            Claims.fresh(
                first.messageId(),
                1,
                7,
                "default",
                "to.example",
                "a@to.example",
                first.message(),
                attempts,
                Optional.empty());
        assertThat(((Outcome.Deferred) rig.deliver(List.of(claim)).getFirst()).delay())
            .isBetween(
                Duration.ofMinutes(attempts == 0 ? 5 : 7),
                Duration.ofSeconds(attempts == 0 ? 360 : 504));
      }
    }
  }

  @Test
  void encrypts_where_starttls_is_offered() throws Exception {
    SmtpSink.Options options =
        SmtpSink.Options.of(received::add).withTls(TestCertificate.selfSigned("sink.example"));
    try (SmtpSink sink = SmtpSink.start(options);
        Rig rig = Rig.to(sink.port()).start()) {
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Delivered.class);
      assertThat(received.getFirst().secure()).isTrue();
    }
  }

  @ParameterizedTest
  @CsvSource({"421 4.3.0 Closing", "552 5.3.4 Message too big", "250 2.0.0 Ok"})
  void a_reply_in_the_middle_of_the_content_is_no_delivery(String reply) throws Exception {
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        Rig rig = Rig.to(server.getLocalPort()).start()) {
      String body = "\r\n" + ("x".repeat(98) + "\r\n").repeat(400_000);
      CompletableFuture<Void> host =
          CompletableFuture.runAsync(() -> answerEarly(server, reply), Thread::startVirtualThread);
      assertThat(rig.deliver(rig.message(rig.metadata(body), body, "bob@to.example")).getFirst())
          .isNotInstanceOf(Outcome.Delivered.class);
      host.join();
    }
  }

  private static void answerEarly(ServerSocket server, String reply) {
    try (Socket client = server.accept()) {
      BufferedReader in = new BufferedReader(new InputStreamReader(client.getInputStream(), UTF_8));
      for (String line :
          List.of("220 mx.example", "250 mx.example", "250 Ok", "250 Ok", "354 Go on", reply)) {
        client.getOutputStream().write((line + "\r\n").getBytes(UTF_8));
        for (int i = 0; i < (line.startsWith("354") || line.equals(reply) ? 1_000 : 1); i++) {
          in.readLine();
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
