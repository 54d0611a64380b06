package io.mailraft.delivery.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.receiver.AutomationRule;
import io.mailraft.config.receiver.ReceiverAction;
import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.delivery.status.SiteStatus;
import io.mailraft.demo.SessionPoint;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.SmtpSink.Received;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A source that a site has blocklisted is paused for that site, and other sources are used. */
class BlocklistedSourceTest {
  private static final String A = "127.0.0.11";
  private static final String B = "127.0.0.12";
  private static final String LISTED =
      "554 5.7.1 Service unavailable; Client host [" + A + "] blocked using zen.spamhaus.org";

  private final List<Received> received = new CopyOnWriteArrayList<>();
  private final Map<Long, String> names = new ConcurrentHashMap<>();

  private SmtpSink sink(SinkScript script) throws Exception {
    return SmtpSink.start(
        SmtpSink.Options.of(received::add)
            .withScript(point -> {
              if (point.stage() == SessionStage.EHLO) {
                names.put(point.connection(), point.argument());
              }
              return script.at(point);
            }));
  }

  /**
   * Sends a reply to source A only. At the greeting the source is unknown, so the first connection
   * gets it.
   */
  private SinkScript toA(SessionStage stage, String reply) {
    return point -> {
      if (point.stage() != stage) {
        return SinkAction.PROCEED;
      }
      boolean fromA =
          stage == SessionStage.CONNECT
              ? point.connection() == 1
              : names.getOrDefault(point.connection(), "").equals(name(A));
      return fromA ? SinkAction.reply(reply) : SinkAction.PROCEED;
    };
  }

  private static String name(String address) {
    return "s" + address.replace('.', '-') + ".example";
  }

  @ParameterizedTest
  @EnumSource(
      value = SessionStage.class,
      names = {"EHLO", "MAIL", "RCPT", "DATA", "DOT"})
  void another_source_takes_the_claim_at_once_and_all_that_follow(SessionStage stage)
      throws Exception {
    try (SmtpSink sink = sink(toA(stage, LISTED));
        Rig rig = Rig.to(sink.port()).connections(2).pool(Rig.preferred(A), B).start()) {
      List<Claim> claims = new ArrayList<>();
      for (int i = 0; i < 20; i++) {
        claims.addAll(rig.message("a@to" + i + ".example", "b@to" + i + ".example"));
      }
      rig.engine.offer(claims);
      assertThat(rig.await(40)).allMatch(Outcome.Delivered.class::isInstance);
      assertThat(received).allMatch(message -> message.helo().equals(name(B)));
      assertThat(state(rig, A).phase()).isInstanceOf(SiteStatus.Blocklisted.class);
      assertThat(state(rig, B).phase()).isInstanceOf(SiteStatus.Ready.class);
      assertThat(
              rig.registry
                  .get("mailraft.delivery.blocklistings")
                  .tag("zone", "default")
                  .counter()
                  .count())
          .isPositive();
    }
  }

  @Test
  void a_greeting_of_that_kind_makes_another_source_try_at_once() throws Exception {
    try (SmtpSink sink = sink(toA(SessionStage.CONNECT, LISTED));
        Rig rig = Rig.to(sink.port()).pool(A, B).start()) {
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Delivered.class);
      assertThat(sink.connections()).isEqualTo(2);
      assertThat(rig.engine.sites("default"))
          .filteredOn(state -> state.phase() instanceof SiteStatus.Blocklisted)
          .hasSize(1);
    }
  }

  @Test
  void where_all_sources_are_listed_the_claims_are_deferred_with_that_reason() throws Exception {
    for (SessionStage stage : List.of(SessionStage.CONNECT, SessionStage.MAIL)) {
      try (SmtpSink sink = sink(SinkScript.at(stage, SinkAction.reply(LISTED)));
          Rig rig = Rig.to(sink.port()).pool(A, B).start()) {
        Outcome first = rig.deliverOne();
        assertThat(first).as("%s", stage).isInstanceOf(Outcome.Deferred.class);
        assertThat(first.reply()).isEqualTo(LISTED);
        long connections = sink.connections();
        assertThat(connections).isEqualTo(2);
        Outcome next = rig.deliverOne();
        assertThat(next).isInstanceOf(Outcome.Deferred.class);
        assertThat(next.reply()).isEqualTo("451 4.7.1 All sources are blocklisted: " + LISTED);
        assertThat(sink.connections()).isEqualTo(connections);
      }
    }
  }

  @Test
  void a_zone_without_a_pool_defers_such_replies_too() throws Exception {
    try (SmtpSink sink = sink(SinkScript.at(SessionStage.RCPT, SinkAction.reply(LISTED)));
        Rig rig = Rig.to(sink.port()).start()) {
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Deferred.class);
    }
  }

  @Test
  void a_recipients_own_refusal_bounces_and_says_nothing_of_the_source() throws Exception {
    try (SmtpSink sink =
            sink(
                SinkScript.at(
                    SessionStage.RCPT, SinkAction.reply("550 5.7.1 Blacklisted by recipient")));
        Rig rig = Rig.to(sink.port()).pool(A, B).start()) {
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Bounced.class);
      assertThat(rig.engine.sites("default"))
          .allMatch(state -> state.phase() instanceof SiteStatus.Ready);
    }
  }

  @Test
  void a_reply_to_the_content_counts_only_if_it_names_the_source() throws Exception {
    try (SmtpSink sink =
            sink(
                SinkScript.at(
                    SessionStage.DOT,
                    SinkAction.reply("554 5.7.1 Listed by spamhaus, see our page")));
        Rig rig = Rig.to(sink.port()).pool(A, B).start()) {
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Bounced.class);
    }
  }

  @Test
  void a_paused_source_has_a_reason_and_is_tested_after_minutes() throws Exception {
    Duration pause = AutomationRule.FIRST_PAUSE;
    try (SmtpSink sink = sink(SinkScript.at(SessionStage.MAIL, SinkAction.reply(LISTED)));
        Rig rig = Rig.to(sink.port()).pool(A).start()) {
      Instant start = Instant.now().minusMillis(100);
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Deferred.class);
      SiteStatus.Blocklisted off = (SiteStatus.Blocklisted) state(rig, A).phase();
      Instant end = Instant.now().plusMillis(100);
      assertThat(off.reply()).isEqualTo(LISTED);
      assertThat(off.since()).isBetween(start, end);
      assertThat(off.until()).isBetween(start.plus(pause), end.plus(pause));
    }
  }

  @Test
  void the_source_is_tried_again_when_the_pause_is_over() throws Exception {
    AtomicBoolean listed = new AtomicBoolean(true);
    SinkScript script =
        point ->
            listed.get() && point.stage() == SessionStage.MAIL
                ? SinkAction.reply(LISTED)
                : SinkAction.PROCEED;
    try (SmtpSink sink = sink(script);
        Rig rig = Rig.to(sink.port()).pool(A).blocklistPause(Duration.ofMillis(300)).start()) {
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Deferred.class);
      listed.set(false);
      Outcome outcome = rig.deliverOne();
      long end = System.nanoTime() + Rig.TIMEOUT.toNanos();
      while (!(outcome instanceof Outcome.Delivered)) {
        assertThat(System.nanoTime() - end).isNegative();
        outcome = rig.deliverOne();
      }
    }
  }

  @Test
  void another_site_does_not_care() throws Exception {
    try (SmtpSink sink = sink(toA(SessionStage.MAIL, LISTED));
        Rig rig = new Rig.Setup(Rig.zone(Optional.empty(), sink.port(), 4)).pool(A).start()) {
      assertThat(rig.deliver(rig.message("a@[127.0.0.1]")).getFirst())
          .isInstanceOf(Outcome.Deferred.class);
      try (SmtpSink other =
          SmtpSink.start(
              SmtpSink.Options.of(received::add)
                  .withListen(
                      new java.net.InetSocketAddress(
                          java.net.InetAddress.ofLiteral("127.0.0.2"), sink.port())))) {
        assertThat(rig.deliver(rig.message("a@[127.0.0.2]")).getFirst())
            .isInstanceOf(Outcome.Delivered.class);
        assertThat(other.messages()).isEqualTo(1);
      }
    }
  }

  @Test
  void accepted_recipients_are_delivered_and_the_others_go_elsewhere() throws Exception {
    SinkScript script =
        point ->
            point.stage() == SessionStage.RCPT && point.argument().startsWith("b") && fromA(point)
                ? SinkAction.reply(LISTED)
                : SinkAction.PROCEED;
    try (SmtpSink sink = sink(script);
        Rig rig = Rig.to(sink.port()).pool(Rig.preferred(A), B).start()) {
      List<Outcome> outcomes =
          rig.deliver(rig.message("a@to.example", "b@to.example", "c@to.example"));
      assertThat(outcomes).allMatch(Outcome.Delivered.class::isInstance);
      assertThat(received).hasSizeBetween(1, 2);
      assertThat(received.stream().flatMap(message -> message.recipients().stream()))
          .containsExactlyInAnyOrder("a@to.example", "b@to.example", "c@to.example");
    }
  }

  private static ReceiverAction pause(SmtpSink sink, Optional<String> domain, Duration left) {
    AutomationRule rule =
        new AutomationRule(
            ReplyCategory.IP_BLOCKLISTED,
            1,
            Duration.ofMinutes(1),
            AutomationRule.Action.PAUSE_SOURCE,
            Optional.of(Duration.ofHours(6)),
            Optional.empty());
    return new ReceiverAction(
        "key",
        rule,
        "",
        "127.0.0.1:" + sink.port(),
        A,
        Optional.empty(),
        LISTED,
        0,
        Instant.now().plus(left).toEpochMilli(),
        Optional.empty(),
        domain);
  }

  @Test
  void the_pause_for_one_domain_leaves_the_other_domains_of_the_site_alone() throws Exception {
    try (SmtpSink sink = sink(SinkScript.OBEDIENT);
        Rig rig = Rig.to(sink.port()).pool(A).start()) {
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Delivered.class);
      rig.actions(pause(sink, Optional.of("to.example"), Duration.ofHours(1)));
      List<Outcome> outcomes = rig.deliver(rig.message("a@to.example", "a@other.example"));
      assertThat(outcomes.get(0).reply()).contains("All sources are blocklisted");
      assertThat(outcomes.get(1)).isInstanceOf(Outcome.Delivered.class);
      assertThat(rig.engine.sites("default"))
          .anyMatch(
              site -> site.phase().text().startsWith("blocklisted for to.example, next test at"));
      assertThat(rig.passedTests).isEmpty();
      rig.actions();
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Delivered.class);
    }
  }

  @ParameterizedTest
  @CsvSource({"RCPT,554 5.7.1 Connection refused", "DOT,554 5.7.1 Listed by spamhaus"})
  void a_failed_test_bounces_no_mail_and_a_passed_one_is_reported(SessionStage stage, String reply)
      throws Exception {
    AtomicBoolean listed = new AtomicBoolean(true);
    SinkScript script =
        point ->
            listed.get() && point.stage() == stage ? SinkAction.reply(reply) : SinkAction.PROCEED;
    try (SmtpSink sink = sink(script);
        Rig rig = Rig.to(sink.port()).pool(A).start()) {
      ReceiverAction due = pause(sink, Optional.empty(), Duration.ofSeconds(-1));
      rig.actions(due);
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Deferred.class);
      assertThat(rig.passedTests).isEmpty();
      listed.set(false);
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Delivered.class);
      assertThat(rig.passedTests).containsExactly(due);
    }
  }

  private boolean fromA(SessionPoint point) {
    return names.getOrDefault(point.connection(), "").equals(name(A));
  }

  private static SiteStatus state(Rig rig, String source) {
    return rig.engine.sites("default").stream()
        .filter(state -> state.source().equals(source))
        .findFirst()
        .orElseThrow();
  }
}
