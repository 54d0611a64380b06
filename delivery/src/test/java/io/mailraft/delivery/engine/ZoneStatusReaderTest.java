package io.mailraft.delivery.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.mailraft.config.node.DnsConfig;
import io.mailraft.config.receiver.Throttle.Scope;
import io.mailraft.config.value.HostPort;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.delivery.engine.rig.TokenCounter;
import io.mailraft.delivery.status.ClaimProgress;
import io.mailraft.delivery.status.ConnectionUsage;
import io.mailraft.delivery.status.DomainStatus;
import io.mailraft.delivery.status.SiteStatus;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.runtime.flow.Sender;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Status of claims and sites. */
class ZoneStatusReaderTest {

  private static SmtpSink sink(SinkScript script) throws IOException {
    return SmtpSink.start(SmtpSink.Options.of(message -> {}).withScript(script));
  }

  /** A script that stops at a stage until the test opens the gate. */
  private static final class Stop implements SinkScript {
    private final SessionStage stage;
    private final CountDownLatch there = new CountDownLatch(1);
    private final CountDownLatch gate = new CountDownLatch(1);

    private Stop(SessionStage stage) {
      this.stage = stage;
    }

    @Override
    public SinkAction at(io.mailraft.demo.SessionPoint point) {
      if (point.stage() == stage) {
        there.countDown();
        try {
          gate.await();
        } catch (InterruptedException e) {
          throw new IllegalStateException(e);
        }
      }
      return SinkAction.PROCEED;
    }
  }

  private static Optional<ClaimProgress> phase(Rig rig, Claim claim) {
    return rig.engine.progress(claim.messageId(), claim.seq()).join();
  }

  @Test
  void each_step_of_an_attempt_is_told_with_source_and_host() throws Exception {
    Map<SessionStage, ClaimProgress.Step> steps = new EnumMap<>(SessionStage.class);
    steps.put(SessionStage.CONNECT, ClaimProgress.Step.GREETING);
    steps.put(SessionStage.MAIL, ClaimProgress.Step.MAIL);
    steps.put(SessionStage.RCPT, ClaimProgress.Step.RCPT);
    steps.put(SessionStage.DATA, ClaimProgress.Step.DATA);
    steps.put(SessionStage.DOT, ClaimProgress.Step.FINAL_DOT);
    for (Map.Entry<SessionStage, ClaimProgress.Step> each : steps.entrySet()) {
      Stop stop = new Stop(each.getKey());
      // Without PIPELINING, so that the engine waits for each reply separately.
      SinkScript script =
          point ->
              point.stage() == SessionStage.EHLO
                  ? SinkAction.reply("250-sink\n250 SIZE 0")
                  : stop.at(point);
      try (SmtpSink sink = sink(script);
          Rig rig = Rig.to(sink.port()).pool("127.0.0.11").start()) {
        Instant before = Instant.now();
        Claim claim = rig.message("a@to.example").getFirst();
        rig.engine.offer(List.of(claim));
        assertThat(stop.there.await(Rig.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
        // The sink can see the connection before the engine does.
        long end = System.nanoTime() + Rig.TIMEOUT.toNanos();
        while (phase(rig, claim).orElseThrow().step() != each.getValue()) {
          assertThat(System.nanoTime() - end).isNegative();
          Thread.onSpinWait();
        }
        ClaimProgress phase = phase(rig, claim).orElseThrow();
        assertThat(phase.step()).isEqualTo(each.getValue());
        assertThat(phase.source()).isEqualTo("127.0.0.11");
        assertThat(phase.host()).isEqualTo("127.0.0.1 [127.0.0.1]");
        assertThat(phase.detail()).isNotEmpty();
        assertThat(phase.since()).isBetween(before.minusMillis(50), Instant.now().plusMillis(50));
        assertThat(phase(rig, rig.message("b@to.example").getFirst())).isEmpty();
        stop.gate.countDown();
        assertThat(rig.await(1).getFirst()).isInstanceOf(Outcome.Delivered.class);
        assertThat(phase(rig, claim)).isEmpty();
      }
    }
  }

  @Test
  void an_attempt_under_way_in_a_zone_that_is_removed_still_says_where_it_stands()
      throws Exception {
    Stop stop = new Stop(SessionStage.DOT);
    try (SmtpSink sink = sink(stop);
        Rig rig = Rig.to(sink.port()).start()) {
      Claim claim = rig.message("a@to.example").getFirst();
      rig.engine.offer(List.of(claim));
      assertThat(stop.there.await(Rig.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
      rig.engine.zones(Map.of());
      assertThat(phase(rig, claim)).isPresent();
      stop.gate.countDown();
      assertThat(rig.await(1).getFirst()).isInstanceOf(Outcome.Delivered.class);
    }
  }

  @Test
  void a_claim_that_waits_says_for_what() throws Exception {
    Stop stop = new Stop(SessionStage.DOT);
    try (FakeDnsServer dns = FakeDnsServer.start();
        TokenCounter tokens = new TokenCounter().counter("slow.example", 0.01, 1);
        SmtpSink sink = sink(stop);
        Rig rig =
            Rig.byMx(sink.port(), dns.port())
                .dns(
                    new DnsConfig(
                        List.of(new HostPort("127.0.0.1", dns.port())), Duration.ofMinutes(1)))
                .connections(1)
                .throttling(tokens)
                .throttles(Rig.rate("slow.example", "1/minute", 1, Scope.CLUSTER))
                .start()) {
      dns.mx("to.example", 10, "mx.to.example").address("mx.to.example", "127.0.0.1");
      dns.mx("other.example", 10, "mx.other.example").address("mx.other.example", "127.0.0.1");
      dns.silent("mute.example");
      rig.engine.offer(rig.message("a@to.example"));
      assertThat(stop.there.await(Rig.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
      Claim behind = rig.message("b@to.example").getFirst();
      Claim other = rig.message("a@other.example").getFirst();
      Claim mute = rig.message("a@mute.example").getFirst();
      rig.engine.offer(List.of(behind, other, mute));
      ClaimProgress routing = phase(rig, mute).orElseThrow();
      assertThat(routing.step()).isEqualTo(ClaimProgress.Step.ROUTING);
      assertThat(routing.detail()).isEqualTo("DNS lookup for mute.example");
      long end = System.nanoTime() + Rig.TIMEOUT.toNanos();
      while (phase(rig, other).orElseThrow().step() == ClaimProgress.Step.ROUTING) {
        assertThat(System.nanoTime() - end).isNegative();
        Thread.onSpinWait();
      }
      ClaimProgress full = phase(rig, other).orElseThrow();
      assertThat(full.step()).isEqualTo(ClaimProgress.Step.WAITING);
      assertThat(full.detail()).isEqualTo("connection limit zone:default reached");
      assertThat(phase(rig, behind).orElseThrow().detail())
          .contains("waiting for a connection to mx.to.example:" + sink.port())
          .contains("1 of the zone's 1 connections");
      String site = "mx.to.example:" + sink.port();
      List<ConnectionUsage> users = rig.engine.connectionUsage("zone:default");
      assertThat(users)
          .extracting(ConnectionUsage::zone, ConnectionUsage::site, ConnectionUsage::connections)
          .containsExactly(tuple("default", site, 1));
      DomainStatus status =
          rig.engine.domainStatus("default", "to.example", Sender.NONE).orElseThrow();
      assertThat(status.sites()).extracting(SiteStatus::site).containsExactly(site);
      assertThat(status.limit()).isEmpty();
      assertThat(status.held()).isEqualTo(2);
      assertThat(status.connections()).isEqualTo(1);
      assertThat(status.connectionsMax()).isEqualTo(1);
      assertThat(
              rig.engine
                  .domainStatus("default", "nobody.example", Sender.NONE)
                  .orElseThrow()
                  .sites())
          .isEmpty();
      stop.gate.countDown();
      rig.await(3);
      rig.engine.close();
      rig.outcomes.clear(); // The claim whose DNS lookup has not ended.
    }
  }

  @Test
  void a_throttled_claim_names_the_counter_and_since_when() throws Exception {
    try (TokenCounter tokens = new TokenCounter().counter("slow.example", 0.01, 1);
        SmtpSink sink = sink(SinkScript.OBEDIENT);
        Rig rig =
            Rig.to(sink.port())
                .throttling(tokens)
                .throttles(Rig.rate("slow.example", "1/minute", 1, Scope.CLUSTER))
                .start()) {
      rig.deliver(rig.message("a@slow.example"));
      Instant before = Instant.now();
      Claim claim = rig.message("b@slow.example").getFirst();
      rig.engine.offer(List.of(claim));
      long end = System.nanoTime() + Rig.TIMEOUT.toNanos();
      while (!phase(rig, claim).map(ClaimProgress::detail).orElse("").startsWith("throttled")) {
        assertThat(System.nanoTime() - end).isNegative();
        Thread.onSpinWait();
      }
      ClaimProgress phase = phase(rig, claim).orElseThrow();
      assertThat(phase.step()).isEqualTo(ClaimProgress.Step.WAITING);
      assertThat(phase.detail()).isEqualTo("throttled by slow.example");
      assertThat(phase.cause()).get().isInstanceOf(SiteStatus.Throttled.class);
      assertThat(phase.since()).isBetween(before.minusMillis(50), Instant.now().plusMillis(50));
      rig.engine.stop(Rig.TIMEOUT).join();
      rig.await(1);
    }
  }

  @Test
  void an_unknown_zone_has_no_sites_and_an_unknown_claim_no_phase() throws Exception {
    try (SmtpSink sink = sink(SinkScript.OBEDIENT);
        Rig rig = Rig.to(sink.port()).start()) {
      assertThat(rig.engine.sites("none")).isEmpty();
      assertThat(rig.engine.domainStatus("none", "to.example", Sender.NONE)).isEmpty();
      assertThat(rig.engine.progress("000000000000000000", 1).join()).isEmpty();
      rig.engine.stop(Rig.TIMEOUT).join();
      assertThat(rig.engine.progress("000000000000000000", 1).join()).isEmpty();
    }
  }
}
