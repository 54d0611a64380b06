package io.mailraft.delivery.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.config.problem.ConfigException;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.ZoneAssignment;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Settings for receivers in the cluster document, with one next hop for all domains. */
class ReceiverSettingsTest {

  private static ZoneAssignment plan(Rig rig, String receivers) throws ConfigException {
    ZoneAssignment plan = rig.plan();
    ZoneConfig zone = plan.config();
    ClusterDocumentSettings document = ClusterDocumentYaml.parse(receivers, "document");
    return new ZoneAssignment(
        zone,
        plan.connections(),
        plan.sources(),
        List.of(),
        document.receivers(zone),
        plan.shares(),
        plan.blocklistPause(),
        Map.of());
  }

  private static Duration delay(Outcome outcome) {
    assertThat(outcome).isInstanceOf(Outcome.Deferred.class);
    return ((Outcome.Deferred) outcome).delay();
  }

  @Test
  void retries_and_expiry_follow_the_receiver_and_changes_of_the_document() throws Exception {
    SinkScript later = SinkScript.at(SessionStage.RCPT, SinkAction.reply("450 4.2.0 later"));
    try (SmtpSink sink = SmtpSink.start(SmtpSink.Options.of(message -> {}).withScript(later));
        Rig rig = Rig.to(sink.port()).start()) {
      rig.plan(
          plan(rig, "receivers: { a.example: { retry: [1h] }, b.example: { expireAfter: 1s } }"));
      assertThat(delay(rig.deliver(rig.message("x@a.example")).getFirst()))
          .isBetween(Duration.ofHours(1), Duration.ofMinutes(72));
      // The setting of the node.
      assertThat(delay(rig.deliver(rig.message("x@c.example")).getFirst()))
          .isBetween(Duration.ofMinutes(5), Duration.ofMinutes(6));
      long old = System.nanoTime() - Duration.ofSeconds(2).toNanos();
      assertThat(
              rig.deliver(
                  rig.message(rig.metadata(Rig.BODY.length(), old), Rig.BODY, "x@b.example")))
          .singleElement()
          .isInstanceOf(Outcome.Expired.class);
      rig.plan(plan(rig, "receivers: { a.example: { retry: [2h] } }"));
      assertThat(delay(rig.deliver(rig.message("x@a.example")).getFirst()))
          .isBetween(Duration.ofHours(2), Duration.ofMinutes(144));
    }
  }

  @Test
  void the_number_of_recipients_in_a_transaction_follows_the_receiver() throws Exception {
    List<Integer> transactions = Collections.synchronizedList(new ArrayList<>());
    try (SmtpSink sink =
            SmtpSink.start(
                SmtpSink.Options.of(message -> transactions.add(message.recipients().size())));
        Rig rig = Rig.to(sink.port()).start()) {
      rig.plan(plan(rig, "receivers: { a.example: { maxRecipientsPerTransaction: 1 } }"));
      rig.deliver(rig.message("x@a.example", "y@a.example", "x@b.example", "y@b.example"));
      assertThat(transactions).containsExactlyInAnyOrder(1, 1, 2);
    }
  }
}
