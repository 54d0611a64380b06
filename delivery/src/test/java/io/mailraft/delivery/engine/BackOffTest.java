package io.mailraft.delivery.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.mailraft.delivery.MessageMetadata;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.rig.Feeder;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.delivery.status.SiteStatus;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.SmtpSink.Received;
import io.mailraft.demo.cluster.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Adaptation of the number of connections to a site's replies, and pauses after failures. */
class BackOffTest {
  private static final String A = "127.0.0.11";
  private static final String B = "127.0.0.12";

  private final List<Received> received = new CopyOnWriteArrayList<>();

  private SmtpSink sink(SinkScript script) throws Exception {
    return SmtpSink.start(SmtpSink.Options.of(received::add).withScript(script));
  }

  /** Waits for a pause of the only site. */
  private static SiteStatus.BackingOff awaitPause(Rig rig) throws Exception {
    List<SiteStatus.BackingOff> pauses = new ArrayList<>();
    Await.until(
        Rig.TIMEOUT,
        "pause of the site",
        () ->
            rig.engine.sites("default").stream()
                .anyMatch(site ->
                    site.phase() instanceof SiteStatus.BackingOff pause && pauses.add(pause)));
    return pauses.getFirst();
  }

  /** Ends the deliveries, and returns those that were deferred. */
  private static List<Outcome.Deferred> stop(Rig rig, int offered) throws Exception {
    rig.engine.stop(Rig.TIMEOUT).join();
    return rig.await(offered).stream()
        .filter(outcome -> !(outcome instanceof Outcome.Returned))
        .map(Outcome.Deferred.class::cast)
        .toList();
  }

  @Test
  void each_deferral_at_a_dead_site_has_a_connection_and_they_are_spaced() throws Exception {
    try (SmtpSink sink =
            sink(SinkScript.at(SessionStage.CONNECT, SinkAction.replyThenClose("421 4.3.2 Down")));
        Rig rig = Rig.to(sink.port()).connections(8).start()) {
      long start = System.nanoTime();
      for (int i = 1; i <= 3; i++) {
        assertThat(rig.deliverOne()).isInstanceOf(Outcome.Deferred.class);
        assertThat(sink.connections()).isEqualTo(i);
        // A claim counts against the limit of its domain until just after its outcome.
        Await.until(
            Duration.ofMinutes(1),
            "the claim is released",
            () -> rig.engine.openClaims("default") == 0);
      }
      assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThan(Duration.ofSeconds(2));
    }
  }

  @Test
  void one_failed_connection_defers_one_message() throws Exception {
    SinkScript script =
        point ->
            point.connection() == 1
                ? SinkAction.replyThenClose("421 4.3.2 Restarting")
                : SinkAction.PROCEED;
    try (SmtpSink sink = sink(script);
        Rig rig = Rig.to(sink.port()).start()) {
      offer(rig, "a@from.example", 11);
      assertThat(rig.await(11)).filteredOn(Outcome.Delivered.class::isInstance).hasSize(10);
    }
  }

  @Test
  void a_window_comes_down_to_what_a_site_takes() throws Exception {
    int taken = 3;
    AtomicInteger refused = new AtomicInteger();
    SinkScript script =
        point -> {
          if (point.stage() == SessionStage.CONNECT && point.openConnections() > taken) {
            refused.incrementAndGet();
            return SinkAction.replyThenClose("421 4.7.0 Too many connections");
          }
          return SinkAction.PROCEED;
        };
    try (SmtpSink sink = sink(script);
        Feeder feeder = new Feeder();
        Rig rig = Rig.to(sink.port()).connections(20).feeder(feeder).start()) {
      for (int i = 0; i < 3000; i++) {
        feeder.queue(rig.message("a@to.example"));
      }
      feeder.awaitEnds(3000);
      assertThat(sink.messages()).isEqualTo(3000);
      assertThat(refused.get()).isBetween(1, 12);
      assertThat(rig.engine.sites("default"))
          .singleElement()
          .satisfies(state -> assertThat(state.window()).isBetween(1, 5));
    }
  }

  @Test
  void a_site_that_says_4yz_to_every_mail_is_left_alone_after_some() throws Exception {
    AtomicInteger mails = new AtomicInteger();
    SinkScript script =
        point -> {
          if (point.stage() != SessionStage.MAIL) {
            return SinkAction.PROCEED;
          }
          mails.incrementAndGet();
          return SinkAction.reply("450 4.7.1 Slow down");
        };
    try (SmtpSink sink = sink(script);
        Rig rig = Rig.to(sink.port()).connections(8).start()) {
      for (int i = 0; i < 60; i++) {
        rig.engine.offer(rig.message("a@to.example"));
      }
      assertThat(awaitPause(rig).reply()).isEqualTo("450 4.7.1 Slow down");
      assertThat(stop(rig, 60))
          .hasSize(mails.get())
          .allMatch(outcome -> outcome.reply().equals("450 4.7.1 Slow down"));
      assertThat(mails.get()).isBetween(3, 12);
    }
  }

  @ParameterizedTest
  @CsvSource({"CONNECT, true", "CONNECT, false", "MAIL, true", "MAIL, false"})
  void deliveries_without_a_connection_have_the_source_and_host_of_the_refusal(
      SessionStage stage, boolean pool) throws Exception {
    String reply = "421 4.7.0 Try again later";
    try (SmtpSink sink = sink(SinkScript.at(stage, SinkAction.replyThenClose(reply)));
        Rig rig = (pool ? Rig.to(sink.port()).pool(A) : Rig.to(sink.port())).start()) {
      for (int i = 0; i < 60; i++) {
        rig.engine.offer(rig.message("a@to.example"));
      }
      Await.until(Rig.TIMEOUT, "deferrals", () -> rig.outcomes.size() > 3);
      assertThat(stop(rig, 60))
          .allSatisfy(deferred -> {
            assertThat(deferred.source()).isEqualTo(pool ? A : "127.0.0.1");
            assertThat(deferred.host()).contains("[127.0.0.1]");
          });
      assertThat(sink.connections()).isLessThan(60);
    }
  }

  /** Offers messages of one sender. */
  private static void offer(Rig rig, String sender, int messages) {
    MessageMetadata metadata = rig.metadata(sender, Rig.BODY.length(), System.nanoTime());
    for (int i = 0; i < messages; i++) {
      rig.engine.offer(rig.message(metadata, Rig.BODY, "a@to.example"));
    }
  }

  @Test
  void refusals_of_one_sender_do_not_stop_the_mail_of_others() throws Exception {
    AtomicInteger refused = new AtomicInteger();
    AtomicInteger refusedBefore = new AtomicInteger();
    CountDownLatch offered = new CountDownLatch(1);
    SinkScript script =
        point -> {
          // Otherwise the site can count as dead before mail of another sender waits.
          Uninterruptibles.awaitUninterruptibly(offered);
          if (point.stage() != SessionStage.MAIL) {
            return SinkAction.PROCEED;
          }
          if (point.argument().startsWith("bad@")) {
            refused.incrementAndGet();
            return SinkAction.reply("450 4.7.1 Too much mail from this sender");
          }
          refusedBefore.compareAndSet(0, refused.get());
          return SinkAction.PROCEED;
        };
    try (SmtpSink sink = sink(script);
        Rig rig = Rig.to(sink.port()).connections(1).start()) {
      offer(rig, "bad@from.example", 50);
      offer(rig, "good@from.example", 5);
      offered.countDown();
      Await.until(Rig.TIMEOUT, "mail of the other sender", () -> sink.messages() == 5);
      rig.engine.stop(Rig.TIMEOUT).join();
      List<Outcome> outcomes = rig.await(55);
      assertThat(outcomes)
          .filteredOn(outcome -> outcome.claim().message().sender().startsWith("good@"))
          .hasSize(5)
          .allMatch(Outcome.Delivered.class::isInstance);
      assertThat(refusedBefore.get()).as("refusals before the first other sender").isLessThan(10);
      assertThat(refused.get()).as("attempts for the refused sender").isLessThan(40);
    }
  }

  @Test
  void a_site_that_refuses_several_senders_is_dead() throws Exception {
    AtomicInteger mails = new AtomicInteger();
    SinkScript script =
        point -> {
          if (point.stage() != SessionStage.MAIL) {
            return SinkAction.PROCEED;
          }
          mails.incrementAndGet();
          return SinkAction.reply("450 4.3.2 Busy");
        };
    try (SmtpSink sink = sink(script);
        Rig rig = Rig.to(sink.port()).connections(1).start()) {
      for (int i = 0; i < 30; i++) {
        offer(rig, "s" + i + "@from.example", 1);
      }
      assertThat(awaitPause(rig).reply()).isEqualTo("450 4.3.2 Busy");
      assertThat(stop(rig, 30)).hasSize(mails.get());
      assertThat(mails.get()).isBetween(3, 8);
    }
  }

  @Test
  void what_a_site_says_of_senders_or_recipients_does_not_slow_it() throws Exception {
    for (SessionStage stage : List.of(SessionStage.MAIL, SessionStage.RCPT)) {
      AtomicInteger asked = new AtomicInteger();
      SinkScript script =
          point -> {
            if (point.stage() != stage) {
              return SinkAction.PROCEED;
            }
            asked.incrementAndGet();
            return SinkAction.reply(
                stage == SessionStage.MAIL
                    ? "450 4.1.8 Sender's domain not found"
                    : "450 4.2.2 Full");
          };
      try (SmtpSink sink = sink(script);
          Rig rig = Rig.to(sink.port()).connections(4).start()) {
        for (int i = 0; i < 30; i++) {
          rig.engine.offer(rig.message("a@to.example"));
        }
        rig.await(30);
        assertThat(asked.get()).as("%s", stage).isEqualTo(30);
      }
    }
  }

  @Test
  void where_one_source_finds_a_site_dead_another_is_tried_before_anything_is_deferred()
      throws Exception {
    SinkScript script =
        point ->
            point.stage() == SessionStage.CONNECT && point.connection() == 1
                ? SinkAction.replyThenClose("421 4.3.2 Not you")
                : SinkAction.PROCEED;
    try (SmtpSink sink = sink(script);
        Rig rig = Rig.to(sink.port()).pool(A, B).start()) {
      for (int i = 0; i < 5; i++) {
        assertThat(rig.deliverOne()).isInstanceOf(Outcome.Delivered.class);
      }
      assertThat(received.stream().map(Received::helo).distinct()).hasSize(1);
      assertThat(rig.engine.sites("default"))
          .extracting(state -> state.phase().getClass().getSimpleName())
          .containsExactlyInAnyOrder("BackingOff", "Ready");
    }
  }

  @Test
  void a_dead_site_is_tried_from_two_sources_not_from_all() throws Exception {
    try (SmtpSink sink =
            sink(
                SinkScript.at(
                    SessionStage.CONNECT, SinkAction.replyThenClose("421 4.3.2 Closed today")));
        Rig rig =
            Rig.to(sink.port())
                .pool(A, B, "127.0.0.13", "127.0.0.14", "127.0.0.15", "127.0.0.16")
                .start()) {
      Outcome outcome = rig.deliverOne();
      assertThat(outcome).isInstanceOf(Outcome.Deferred.class);
      assertThat(outcome.reply()).isEqualTo("421 4.3.2 Closed today");
      assertThat(sink.connections()).isEqualTo(2);
    }
  }
}
