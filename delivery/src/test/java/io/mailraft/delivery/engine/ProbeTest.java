package io.mailraft.delivery.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.delivery.Claim;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SmtpSink;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Deliveries without a message. */
class ProbeTest {
  @ParameterizedTest
  @CsvSource({
    "250 2.1.5 Welcome, Delivered",
    "450 4.2.1 Try again later, Deferred",
    "550 5.1.1 No such user, Bounced",
  })
  void a_probe_ends_with_the_reply_to_rcpt(String reply, String outcome) throws Exception {
    Set<SessionStage> stages = ConcurrentHashMap.newKeySet();
    try (SmtpSink sink =
            SmtpSink.start(
                SmtpSink.Options.of(received -> {})
                    .withScript(point -> {
                      stages.add(point.stage());
                      return point.stage() == SessionStage.RCPT
                          ? SinkAction.reply(reply)
                          : SinkAction.PROCEED;
                    }));
        Rig rig = Rig.to(sink.port()).start()) {
      Claim probe = Claim.probe(1, 7, "default", "to.example", "rcpt@to.example", rig.metadata(""));
      Outcome result = rig.deliver(List.of(probe)).getFirst();
      assertThat(result.getClass().getSimpleName()).isEqualTo(outcome);
      assertThat(result.reply()).isEqualTo(reply);
      assertThat(stages)
          .contains(SessionStage.MAIL, SessionStage.RCPT)
          .doesNotContain(SessionStage.DATA);
      rig.deliverOne();
      assertThat(sink.connections()).as("the connection is used again").isEqualTo(1);
    }
  }
}
