package io.mailraft.delivery.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.ZoneAssignment;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** Claims that leave a connection after their zone has changed return to the queue. */
class ChangedZoneTest {
  private final CountDownLatch atMail = new CountDownLatch(1);
  private final CountDownLatch gate = new CountDownLatch(1);

  /** Runs an action for the second message of a connection when the gate is open. */
  private SinkScript second(SinkAction then) {
    return point -> {
      if (point.stage() != SessionStage.MAIL || point.transaction() != 2) {
        return SinkAction.PROCEED;
      }
      atMail.countDown();
      pass();
      return then;
    };
  }

  private Outcome changedAtMail(SmtpSink sink, ZonePlanChange change) throws Exception {
    try (Rig rig = Rig.to(sink.port()).pool("127.0.0.11").start()) {
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Delivered.class);
      rig.engine.offer(rig.message("rcpt@to.example"));
      assertThat(atMail.await(Rig.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
      rig.plan(change.of(rig.plan()));
      gate.countDown();
      return rig.await(1).getFirst();
    }
  }

  /** A change of the zone's assignment. */
  private interface ZonePlanChange {
    ZoneAssignment of(ZoneAssignment plan);
  }

  private static ZoneAssignment unserved(ZoneAssignment plan) {
    return new ZoneAssignment(
        plan.config(),
        0,
        List.of(),
        List.of(),
        plan.receivers(),
        plan.shares(),
        plan.blocklistPause(),
        Map.of());
  }

  private static ZoneAssignment to(ZoneAssignment plan, int port) {
    ZoneConfig zone = plan.config();
    return Rig.plan(
        new ZoneConfig(
            zone.name(),
            zone.connections(),
            Optional.of("127.0.0.1"),
            port,
            zone.routing(),
            zone.pool(),
            zone.rate()));
  }

  @Test
  void where_the_host_had_hung_up_and_the_node_serves_the_zone_no_more() throws Exception {
    try (SmtpSink sink =
        SmtpSink.start(SmtpSink.Options.of(message -> {}).withScript(second(SinkAction.CLOSE)))) {
      assertThat(changedAtMail(sink, ChangedZoneTest::unserved))
          .isInstanceOf(Outcome.Returned.class);
    }
  }

  @Test
  void where_the_source_is_blocklisted_and_the_node_serves_the_zone_no_more() throws Exception {
    try (SmtpSink sink =
        SmtpSink.start(
            SmtpSink.Options.of(message -> {})
                .withScript(
                    second(
                        SinkAction.reply(
                            "554 5.7.1 Service unavailable; Client host [127.0.0.11] blocked using"
                                + " zen.spamhaus.org"))))) {
      assertThat(changedAtMail(sink, ChangedZoneTest::unserved))
          .isInstanceOf(Outcome.Returned.class);
    }
  }

  @Test
  void a_zone_that_is_removed_and_added_again_leaves_the_old_ones_their_connections()
      throws Exception {
    AtomicInteger most = new AtomicInteger();
    CountDownLatch full = new CountDownLatch(2);
    SinkScript held =
        point -> {
          most.accumulateAndGet(point.openConnections(), Math::max);
          if (point.stage() == SessionStage.DOT) {
            full.countDown();
            pass();
          }
          return SinkAction.PROCEED;
        };
    try (SmtpSink sink = SmtpSink.start(SmtpSink.Options.of(message -> {}).withScript(held));
        Rig rig = Rig.to(sink.port()).connections(2).start()) {
      // A second connection is opened only after the first one has shown that the site works.
      for (int i = 0; i < 4; i++) {
        rig.engine.offer(rig.message("a@to.example"));
      }
      assertThat(full.await(Rig.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
      ZoneAssignment plan = rig.plan();
      rig.engine.zones(Map.of());
      rig.engine.zones(Map.of("default", plan));
      for (int i = 0; i < 4; i++) {
        rig.engine.offer(rig.message("b@to.example"));
      }
      assertThat(rig.engine.isWithinAssignments()).isFalse();
      gate.countDown();
      assertThat(rig.await(8)).hasSize(8);
      assertThat(sink.messages()).as("two claims waited and were returned").isEqualTo(6);
      assertThat(most).hasValueLessThanOrEqualTo(2);
    }
  }

  private void pass() {
    try {
      assertThat(gate.await(Rig.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  @Test
  void where_the_zone_has_another_next_hop_which_gets_it() throws Exception {
    try (SmtpSink sink =
            SmtpSink.start(
                SmtpSink.Options.of(message -> {}).withScript(second(SinkAction.CLOSE)));
        SmtpSink other = SmtpSink.start(SmtpSink.Options.of(message -> {}))) {
      Outcome outcome = changedAtMail(sink, plan -> to(plan, other.port()));
      assertThat(outcome).isInstanceOf(Outcome.Returned.class);
      assertThat(outcome.reply()).contains("The zone has changed");
      assertThat(sink.connections()).as("connections to the old one").isEqualTo(1);
    }
  }
}
