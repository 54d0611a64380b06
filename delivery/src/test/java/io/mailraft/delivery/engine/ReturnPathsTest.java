package io.mailraft.delivery.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.delivery.Claim;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.ReturnPaths;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.demo.SmtpSink;
import io.mailraft.mail.smtp.SmtpReply;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** Envelope senders that identify deliveries. */
final class ReturnPathsTest {
  @Test
  void recipients_with_their_own_return_path_have_their_own_transaction() throws Exception {
    List<SmtpSink.Received> messages = new CopyOnWriteArrayList<>();
    ReturnPaths paths =
        claim ->
            claim.domain().equals("a.example")
                ? Optional.of("b-" + claim.seq() + "@bounces.example")
                : Optional.empty();
    try (SmtpSink sink = SmtpSink.start(SmtpSink.Options.of(messages::add));
        Rig rig = Rig.to(sink.port()).returnPaths(paths).start()) {
      assertThat(rig.deliver(rig.message("x@a.example", "y@a.example")))
          .hasSize(2)
          .allMatch(outcome -> outcome instanceof Outcome.Delivered);
      rig.deliver(rig.message("x@b.example", "y@b.example"));
    }
    assertThat(messages)
        .extracting(SmtpSink.Received::mailFrom)
        .contains("b-1@bounces.example", "b-2@bounces.example")
        .hasSize(3);
  }

  @Test
  void recipients_with_an_identifier_have_their_own_transaction_and_the_same_sender()
      throws Exception {
    List<SmtpSink.Received> messages = new CopyOnWriteArrayList<>();
    ReturnPaths paths =
        new ReturnPaths() {
          @Override
          public Optional<String> of(Claim claim) {
            return Optional.empty();
          }

          @Override
          public Optional<String> identifier(Claim claim) {
            return Optional.of("id-" + claim.recipient().charAt(0));
          }
        };
    try (SmtpSink sink = SmtpSink.start(SmtpSink.Options.of(messages::add));
        Rig rig = Rig.to(sink.port()).returnPaths(paths).start()) {
      rig.deliver(rig.message("x@a.example", "y@a.example"));
    }
    assertThat(messages)
        .hasSize(2)
        .allSatisfy(message ->
            assertThat(new String(message.content(), StandardCharsets.UTF_8))
                .containsOnlyOnce(
                    "X-Mailraft-Delivery: id-" + message.recipients().getFirst().charAt(0)));
    assertThat(messages.getFirst().mailFrom()).isEqualTo(messages.getLast().mailFrom());
  }

  @Test
  void forwarded_mail_has_one_sender_for_all_recipients() throws Exception {
    List<SmtpSink.Received> messages = new CopyOnWriteArrayList<>();
    ReturnPaths paths =
        new ReturnPaths() {
          @Override
          public Optional<String> of(Claim claim) {
            return Optional.empty();
          }

          @Override
          public Optional<String> replacement(Claim claim) {
            return Optional.of("SRS0=x@srs.example");
          }

          @Override
          public Optional<SmtpReply> problem(Claim claim) {
            return claim.domain().equals("b.example")
                ? Optional.of(SmtpReply.of(451, "4.3.0", "no key"))
                : Optional.empty();
          }
        };
    try (SmtpSink sink = SmtpSink.start(SmtpSink.Options.of(messages::add));
        Rig rig = Rig.to(sink.port()).returnPaths(paths).start()) {
      assertThat(rig.deliver(rig.message("x@a.example", "y@a.example")))
          .hasSize(2)
          .allMatch(outcome -> outcome instanceof Outcome.Delivered);
      assertThat(rig.deliver(rig.message("x@b.example")))
          .singleElement()
          .isInstanceOf(Outcome.Deferred.class);
    }
    assertThat(messages).hasSize(1);
    assertThat(messages.getFirst().mailFrom()).isEqualTo("SRS0=x@srs.example");
    assertThat(new String(messages.getFirst().content(), StandardCharsets.UTF_8))
        .doesNotContain("X-Mailraft-Delivery");
  }
}
