package io.mailraft.delivery.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.delivery.Claim;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.delivery.status.ClaimProgress;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.SmtpSink.Received;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** A disk that does not accept outcomes. */
class SlowJournalTest {
  @Test
  void i6_a_connection_begins_no_message_before_the_outcome_of_the_last_one_is_written()
      throws Exception {
    List<Received> received = new CopyOnWriteArrayList<>();
    AtomicInteger begun = new AtomicInteger();
    SinkScript counting =
        point -> {
          if (point.stage() == SessionStage.MAIL) {
            begun.incrementAndGet();
          }
          return SinkScript.OBEDIENT.at(point);
        };
    try (SmtpSink sink = SmtpSink.start(SmtpSink.Options.of(received::add).withScript(counting));
        Rig rig = Rig.to(sink.port()).start()) {
      CompletableFuture<Void> written = new CompletableFuture<>();
      rig.written = written;
      List<Claim> claims = new ArrayList<>(rig.message("a@to.example"));
      claims.addAll(rig.message("b@to.example"));
      rig.engine.offer(claims);
      assertThat(rig.outcomes.poll(Rig.TIMEOUT.toSeconds(), TimeUnit.SECONDS))
          .isInstanceOf(Outcome.Delivered.class);
      // The event loop is not blocked, so it can return the progress of a claim.
      assertThat(rig.engine.progress(claims.getLast().messageId(), claims.getLast().seq()).get())
          .get()
          .extracting(ClaimProgress::step)
          .isEqualTo(ClaimProgress.Step.WAITING);
      assertThat(begun).hasValue(1);

      written.complete(null);
      assertThat(rig.outcomes.poll(Rig.TIMEOUT.toSeconds(), TimeUnit.SECONDS))
          .isInstanceOf(Outcome.Delivered.class);
      assertThat(sink.connections()).isEqualTo(1);
    }
  }
}
