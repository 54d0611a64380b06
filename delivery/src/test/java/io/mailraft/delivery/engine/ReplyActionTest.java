package io.mailraft.delivery.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.document.ClusterDocumentYaml;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.delivery.reply.RefusalListener;
import io.mailraft.delivery.reply.ShippedRules;
import io.mailraft.delivery.status.SiteStatus;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.SmtpSink.Received;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Each action of a rule has its effect, whatever the reply code is. */
class ReplyActionTest {
  private static final String A = "127.0.1.11";
  private static final String B = "127.0.1.12";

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

  /** Refuses mail from source A. */
  private SinkScript refusesA(SessionStage stage, String reply) {
    return point ->
        point.stage() == stage && names.getOrDefault(point.connection(), "").equals(name(A))
            ? SinkAction.reply(reply)
            : SinkAction.PROCEED;
  }

  private static String name(String address) {
    return "s" + address.replace('.', '-') + ".example";
  }

  private static void use(Rig rig, String rule) throws Exception {
    rig.classifier.use(
        ClusterDocumentYaml.parse("zones: { default: {} }\nreplies: [" + rule + "]", "test")
            .replies(),
        ShippedRules.NEWEST);
  }

  @Test
  void a_rule_can_bounce_a_temporary_refusal_and_defer_a_permanent_one() throws Exception {
    SinkScript script =
        point ->
            switch (point.argument()) {
              case "gone@to.example" -> SinkAction.reply("450 4.2.1 Out of paper");
              case "later@to.example" -> SinkAction.reply("550 5.2.1 Out of ink");
              default -> SinkAction.PROCEED;
            };
    try (SmtpSink sink = sink(script);
        Rig rig = Rig.to(sink.port()).start()) {
      use(rig, "{ match: paper, action: bounce }, { match: ink, action: defer }");
      List<Outcome> outcomes =
          rig.deliver(rig.message("gone@to.example", "later@to.example", "a@to.example"));
      assertThat(outcomes.get(0)).isInstanceOf(Outcome.Bounced.class);
      assertThat(outcomes.get(1)).isInstanceOf(Outcome.Deferred.class);
      assertThat(outcomes.get(2)).isInstanceOf(Outcome.Delivered.class);
    }
  }

  @ParameterizedTest
  @EnumSource(
      value = SessionStage.class,
      names = {"MAIL", "RCPT", "DATA", "DOT"})
  void another_source_retries_at_once_while_the_first_one_stays_in_use(SessionStage stage)
      throws Exception {
    try (SmtpSink sink = sink(refusesA(stage, "550 5.7.1 Not from there"));
        Rig rig = Rig.to(sink.port()).pool(Rig.preferred(A), B).start()) {
      use(rig, "{ match: not from there, action: switch_source }");
      assertThat(rig.deliver(rig.message("a@to.example", "b@to.example")))
          .allMatch(Outcome.Delivered.class::isInstance);
      assertThat(received).allMatch(message -> message.helo().equals(name(B)));
      assertThat(rig.engine.sites("default"))
          .allMatch(site -> site.phase() instanceof SiteStatus.Ready);
    }
  }

  @Test
  void without_another_source_the_reply_code_decides() throws Exception {
    for (String reply : List.of("550 5.7.1 Not from there", "450 4.7.1 Not from there")) {
      try (SmtpSink sink = sink(SinkScript.at(SessionStage.RCPT, SinkAction.reply(reply)));
          Rig rig = Rig.to(sink.port()).pool(A, B).start()) {
        use(rig, "{ match: not from there, action: switch_source }");
        assertThat(rig.deliverOne())
            .isInstanceOf(reply.startsWith("5") ? Outcome.Bounced.class : Outcome.Deferred.class);
        assertThat(sink.connections()).isEqualTo(2);
      }
    }
  }

  @Test
  void a_rule_can_pause_a_source_after_a_refusal_of_the_content() throws Exception {
    try (SmtpSink sink = sink(refusesA(SessionStage.DOT, "550 5.7.1 Not today"));
        Rig rig = Rig.to(sink.port()).pool(A).start()) {
      use(rig, "{ match: not today, action: pause_source }");
      for (String local : List.of("a", "b", "c")) {
        assertThat(rig.deliver(rig.message(local + "@to.example")))
            .allMatch(Outcome.Deferred.class::isInstance);
      }
      assertThat(rig.refusals)
          .filteredOn(refusal -> refusal.rule().endsByTest())
          .extracting(RefusalListener.Refusal::source)
          .containsExactly(A);
    }
  }

  @Test
  void a_permanent_refusal_because_of_a_rate_is_deferred_and_reduces_the_connections()
      throws Exception {
    try (SmtpSink sink =
            sink(point ->
                point.argument().startsWith("last")
                    ? SinkAction.reply("550 Sender frequency limited")
                    : SinkAction.PROCEED);
        Rig rig = Rig.to(sink.port()).connections(8).start()) {
      for (int i = 0; i < 50; i++) {
        rig.engine.offer(rig.message("a" + i + "@to.example"));
      }
      assertThat(rig.await(50)).allMatch(Outcome.Delivered.class::isInstance);
      int window = rig.engine.sites("default").getFirst().window();
      for (int i = 0; i < 3; i++) {
        assertThat(rig.engine.sites("default").getFirst().window()).isGreaterThanOrEqualTo(window);
        assertThat(rig.deliver(rig.message("last" + i + "@to.example")).getFirst())
            .isInstanceOf(Outcome.Deferred.class);
      }
      assertThat(rig.engine.sites("default").getFirst().window()).isLessThan(window);
    }
  }
}
