package io.mailraft.delivery.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.SmtpSink.Received;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Hosts that limit the recipients of a transaction or the messages of a connection. */
class HostLimitTest {
  private static final int LIMIT = 10;
  private static final String TAKEN = "250 2.0.0 Taken";

  private final List<Received> received = new CopyOnWriteArrayList<>();
  private final Map<Long, Integer> recipients = new ConcurrentHashMap<>();

  private SmtpSink sink(SinkScript script) throws Exception {
    return SmtpSink.start(SmtpSink.Options.of(received::add).withScript(script));
  }

  private static String[] recipients(int count) {
    String[] all = new String[count];
    Arrays.setAll(all, i -> "r" + i + "@to.example");
    return all;
  }

  /** Counts RCPT commands, and runs an action if the transaction has too many. */
  private SinkScript limitingRecipients(SessionStage stage, SinkAction action) {
    return point -> {
      if (point.stage() == SessionStage.MAIL) {
        recipients.put(point.connection(), 0);
      }
      int count =
          recipients.merge(
              point.connection(), point.stage() == SessionStage.RCPT ? 1 : 0, Integer::sum);
      return point.stage() == stage && count > LIMIT ? action : SinkAction.PROCEED;
    };
  }

  private void deliversAll(SinkScript script) throws Exception {
    String[] all = recipients(35);
    try (SmtpSink sink = sink(script);
        Rig rig = Rig.to(sink.port()).start()) {
      assertThat(rig.deliver(rig.message(all))).extracting(Outcome::reply).containsOnly(TAKEN);
      assertThat(received).flatExtracting(Received::recipients).containsExactlyInAnyOrder(all);
      received.clear();
      long connections = sink.connections();
      assertThat(rig.deliver(rig.message(all))).extracting(Outcome::reply).containsOnly(TAKEN);
      assertThat(received).as("the limit is remembered").hasSizeBetween(4, 7);
      assertThat(sink.connections() - connections).isLessThanOrEqualTo(1);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "452 4.5.3 Too many recipients",
        "452 #4.5.3 Too many recipients.",
        "452-4.5.3 Your message has too many\n452 4.5.3 recipients. For more information, see",
        "452 Too many recipients received this transaction",
        "450 4.5.3 Error: too many recipients",
        "455 4.5.3 Too many recipients.",
        "451 4.3.0 Multiple destination domains per transaction is unsupported. Please try again.",
        "452 4.5.3 Domain policy size per transaction exceeded, please try this recipient in a"
            + " separate transaction.",
        "452 4.5.3 Service unavailable, recipients per message limit reached",
        "452 Enough",
        "550 5.5.3 Too many recipients",
        "550 Maximum number of recipients exceeded",
        "552 5.5.3 Maximum limit of 10 recipients reached",
        "553 sorry, too many recipients (#5.5.3)",
        "554 5.7.1 Too many RCPT TO commands",
        "550 5.7.1 Enough for now",
        "554 Come back later"
      })
  void recipients_beyond_the_limit_follow_in_the_next_transaction(String reply) throws Exception {
    deliversAll(limitingRecipients(SessionStage.RCPT, SinkAction.reply(reply)));
  }

  @ParameterizedTest
  @CsvSource({
    "RCPT,421 4.5.3 Too many recipients,true",
    "DATA,421 4.5.3 Too many recipients,true",
    "DATA,452 4.5.3 Too many recipients,false",
    "DATA,554 Too many recipients,false",
    "DOT,452 4.5.3 Too many recipients,false",
    "DOT,552 Too many recipients,false",
    "DOT,421 Too many recipients,true"
  })
  void all_recipients_get_mail_if_a_limit_is_reported_late_or_ends_the_connection(
      SessionStage stage, String reply, boolean closes) throws Exception {
    deliversAll(
        limitingRecipients(
            stage, closes ? SinkAction.replyThenClose(reply) : SinkAction.reply(reply)));
  }

  @Test
  void all_recipients_get_mail_after_too_many_recipients_and_errors() throws Exception {
    SinkScript script =
        point -> {
          if (point.stage() == SessionStage.MAIL) {
            recipients.put(point.connection(), 0);
          }
          int count =
              recipients.merge(
                  point.connection(), point.stage() == SessionStage.RCPT ? 1 : 0, Integer::sum);
          if (point.stage() != SessionStage.RCPT || count <= LIMIT) {
            return SinkAction.PROCEED;
          }
          return count <= LIMIT + 20
              ? SinkAction.reply("452 4.5.3 Error: too many recipients")
              : SinkAction.replyThenClose("421 4.7.0 Error: too many errors");
        };
    deliversAll(script);
  }

  @ParameterizedTest
  @CsvSource({
    "452 4.2.2 The email account that you tried to reach is over quota,false",
    "452 4.1.1 <user@to.example> user over quota,false",
    "452 4.3.1 Insufficient system storage,false",
    "452 Requested action not taken: insufficient system storage,false",
    "450 4.2.1 The recipient has exceeded message rate limit. Try again later.,false",
    "552 5.2.2 Mailbox size limit exceeded,true",
    "552 5.1.1 Boite du destinataire pleine. Recipient overquota. OFR_417 [417],true",
    "550 Sender frequency limited,false",
    "554 5.2.121 The sender has exceeded the limit for the number of messages they can send to this"
        + " recipient per hour.,false"
  })
  void a_full_mailbox_is_not_too_many_recipients(String reply, boolean permanent) throws Exception {
    try (SmtpSink sink = sink(SinkScript.atRecipient("r1@to.example", SinkAction.reply(reply)));
        Rig rig = Rig.to(sink.port()).start()) {
      List<Outcome> outcomes = rig.deliver(rig.message(recipients(3)));
      assertThat(outcomes.get(1))
          .isInstanceOf(permanent ? Outcome.Bounced.class : Outcome.Deferred.class);
      assertThat(outcomes.get(2)).isInstanceOf(Outcome.Delivered.class);
      assertThat(received).hasSize(1);
    }
  }

  /** Runs an action at one stage, from the eleventh message of each connection on. */
  private static SinkScript limitingMessages(SessionStage stage, SinkAction action) {
    return point ->
        point.stage() == stage && point.transaction() > LIMIT ? action : SinkAction.PROCEED;
  }

  @ParameterizedTest
  @CsvSource({
    "MAIL,452 4.3.2 Enough for now,false",
    "MAIL,421 too many messages in this connection,true",
    "MAIL,421 4.7.0 Try again later closing connection,true",
    "MAIL,451 too many messages in this connection,false",
    "MAIL,503 5.5.1 Sender already specified,false",
    "MAIL,550 5.7.0 Too many messages per session,false",
    "RCPT,451 4.7.0 Too many messages in this session,false",
    "DATA,452 4.4.5 Maximum number of messages per session exceeded.,false",
    "DATA,421 Max message per connection reached; closing transmission channel,true",
    "DATA,503 5.5.1 Bad sequence of commands,false",
    "DOT,452 4.4.5 Maximum number of messages per session exceeded.,false",
    "MAIL,,true",
    "DATA,,true"
  })
  void the_rest_of_a_burst_goes_over_new_connections(
      SessionStage stage, String reply, boolean closes) throws Exception {
    SinkAction action =
        reply == null
            ? SinkAction.CLOSE
            : closes ? SinkAction.replyThenClose(reply) : SinkAction.reply(reply);
    burst(limitingMessages(stage, action));
  }

  @Test
  void a_host_that_closes_after_its_last_message_gets_the_rest_over_new_connections()
      throws Exception {
    for (SinkAction action :
        List.of(
            SinkAction.replyThenClose("250 2.0.0 Taken"),
            SinkAction.replyThenClose("250 2.0.0 Taken\n421 4.4.2 Closing"))) {
      received.clear();
      burst(point ->
          point.stage() == SessionStage.DOT && point.transaction() == LIMIT
              ? action
              : SinkAction.PROCEED);
    }
  }

  private void burst(SinkScript script) throws Exception {
    int messages = 65;
    try (SmtpSink sink = sink(script);
        Rig rig = Rig.to(sink.port()).connections(4).start()) {
      for (int round = 0; round < 2; round++) {
        for (int i = 0; i < messages; i++) {
          rig.engine.offer(rig.message("r" + i + "@to.example"));
        }
        assertThat(rig.await(messages)).extracting(Outcome::reply).containsOnly(TAKEN);
      }
      assertThat(received).hasSize(2 * messages);
      assertThat(sink.connections()).isLessThanOrEqualTo(2 * messages / LIMIT + 8);
    }
  }

  @Test
  void a_new_connection_whose_first_message_is_refused_defers() throws Exception {
    try (SmtpSink sink =
            sink(
                SinkScript.at(
                    SessionStage.MAIL,
                    SinkAction.reply("452 4.3.2 Too many messages per session")));
        Rig rig = Rig.to(sink.port()).start()) {
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Deferred.class);
      assertThat(sink.connections()).isEqualTo(1);
    }
  }
}
