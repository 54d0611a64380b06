package io.mailraft.delivery.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.delivery.reply.RefusalListener.Refusal;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Refusals reach the listener and the metrics with their category. */
class RefusalListenerTest {
  private static final String LIMIT = "450 4.7.1 Too many messages from you";

  @ParameterizedTest
  @EnumSource(
      value = SessionStage.class,
      names = {"MAIL", "RCPT", "DATA", "DOT"})
  void a_refusal_is_reported_once_for_all_its_recipients(SessionStage stage) throws Exception {
    try (SmtpSink sink =
            SmtpSink.start(
                SmtpSink.Options.of(message -> {})
                    .withScript(SinkScript.at(stage, SinkAction.reply(LIMIT))));
        Rig rig = Rig.to(sink.port()).start()) {
      Outcome outcome = rig.deliverOne();
      assertThat(outcome)
          .isInstanceOfSatisfying(
              Outcome.Deferred.class,
              deferred -> assertThat(deferred.category()).isEqualTo(ReplyCategory.RATE_LIMITED));
      List<Refusal> refusals = List.copyOf(rig.refusals);
      assertThat(refusals).hasSize(1);
      Refusal refusal = refusals.getFirst();
      assertThat(refusal.zone()).isEqualTo("default");
      assertThat(refusal.site()).isEqualTo("127.0.0.1:" + sink.port());
      assertThat(refusal.host()).startsWith("127.0.0.1 ");
      assertThat(refusal.reply().text()).isEqualTo(LIMIT);
      assertThat(refusal.classification().category()).isEqualTo(ReplyCategory.RATE_LIMITED);
      assertThat(
              rig.registry
                  .get("mailraft.delivery.refusals")
                  .tags("zone", "default", "category", "rate_limited")
                  .counter()
                  .count())
          .isOne();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "MAIL,554 5.7.1 Client host blocked using zen.spamhaus.org,1",
    "RCPT,554 5.7.1 Client host blocked using zen.spamhaus.org,0",
    "RCPT,554 5.7.1 Connection refused,0",
    "DOT,554 5.7.1 Listed by spamhaus; see our page,0",
    "RCPT,450 4.7.1 Too many messages from you,1",
    "RCPT,450 4.2.1 The user is receiving mail too quickly,0"
  })
  void vague_refusals_and_limits_of_one_recipient_are_no_reason_for_automatic_actions(
      SessionStage stage, String reply, int reported) throws Exception {
    try (SmtpSink sink =
            SmtpSink.start(
                SmtpSink.Options.of(message -> {})
                    .withScript(SinkScript.at(stage, SinkAction.reply(reply))));
        Rig rig = Rig.to(sink.port()).start()) {
      assertThat(rig.deliverOne()).isNotInstanceOf(Outcome.Delivered.class);
      assertThat(rig.refusals).hasSize(reported);
    }
  }
}
