package io.mailraft.delivery.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.mailraft.config.zone.PoolSource;
import io.mailraft.config.zone.WarmUp;
import io.mailraft.config.zone.ZoneConfig;
import io.mailraft.config.zone.ZonePool.Ipv6;
import io.mailraft.config.zone.ZonePool.PoolHash;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.MessageMetadata;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.SendPermits;
import io.mailraft.delivery.ZoneAssignment;
import io.mailraft.delivery.engine.rig.Claims;
import io.mailraft.delivery.engine.rig.Rig;
import io.mailraft.delivery.status.SiteStatus;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.SmtpSink.Received;
import io.mailraft.demo.cluster.Await;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Selection of the source of a connection, and removal of sources. */
class PoolTest {
  private static final String A = "127.0.0.11";
  private static final String B = "127.0.0.12";
  private static final String C = "127.0.0.13";

  private final List<Received> received = new CopyOnWriteArrayList<>();

  private SmtpSink sink(SinkScript script) throws Exception {
    return SmtpSink.start(SmtpSink.Options.of(received::add).withScript(script));
  }

  private SmtpSink sinkAt(String address, int port) throws Exception {
    return SmtpSink.start(
        SmtpSink.Options.of(received::add)
            .withListen(new InetSocketAddress(InetAddress.ofLiteral(address), port)));
  }

  /** Returns a script under which each connection waits at its first final dot for the gate. */
  private static SinkScript holdFirstTransactions(CountDownLatch waiting, CountDownLatch gate) {
    return point -> {
      if (point.stage() == SessionStage.DOT && point.transaction() == 1) {
        waiting.countDown();
        await(gate);
      }
      return SinkAction.PROCEED;
    };
  }

  private static String peer(Received message) {
    return message.peer().getAddress().getHostAddress();
  }

  private Map<String, Integer> bySource() {
    Map<String, Integer> counts = new HashMap<>();
    received.forEach(message -> counts.merge(peer(message), 1, Integer::sum));
    return counts;
  }

  @Test
  void a_connection_starts_from_a_source_and_says_its_name_and_received_keeps_the_nodes()
      throws Exception {
    try (SmtpSink sink = sink(SinkScript.OBEDIENT);
        Rig rig = Rig.to(sink.port()).pool(A).start()) {
      Outcome.Delivered delivered = (Outcome.Delivered) rig.deliverOne();
      assertThat(delivered.source()).isEqualTo(A);
      Received message = received.getFirst();
      assertThat(peer(message)).isEqualTo(A);
      assertThat(message.helo()).isEqualTo("s127-0-0-11.example");
      assertThat(new String(message.content(), StandardCharsets.UTF_8))
          .contains("by mx.example (listener submission)");
    }
  }

  @Test
  void connections_that_are_open_together_are_shared_by_weight() throws Exception {
    int connections = 16;
    CountDownLatch gate = new CountDownLatch(1);
    CountDownLatch all = new CountDownLatch(connections);
    SinkScript script = holdFirstTransactions(all, gate);
    try (SmtpSink sink = sink(script);
        Rig rig = Rig.to(sink.port()).connections(connections).pool(A + "*3", B).start()) {
      for (int i = 0; i < 60; i++) {
        rig.engine.offer(rig.message("a@to.example"));
      }
      assertThat(all.await(Rig.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
      Map<String, Integer> open =
          rig.engine.sites("default").stream()
              .collect(Collectors.toMap(SiteStatus::source, SiteStatus::connections));
      // The weights give 12 and 4. But both windows start at one and grow alike, so B can have up
      // to half of the connections, or more, before A's window is large enough.
      assertThat(open.getOrDefault(A, 0)).isBetween(5, 14);
      assertThat(open.getOrDefault(A, 0) + open.getOrDefault(B, 0)).isEqualTo(connections);
      gate.countDown();
      rig.await(60);
    }
  }

  private void assertShares(int messages) {
    Map<String, Integer> sent = bySource();
    Map.of(A, 3, B, 2, C, 1)
        .forEach((source, weight) ->
            assertThat(sent.getOrDefault(source, 0))
                .as("%s of %s", source, sent)
                .isCloseTo(messages * weight / 6, withinPercentage(10)));
  }

  /** Returns a script under which each final dot is answered after a time. */
  private static SinkScript taking(Duration time) {
    return point -> {
      if (point.stage() == SessionStage.DOT) {
        LockSupport.parkNanos(time.toNanos());
      }
      return SinkAction.PROCEED;
    };
  }

  @ParameterizedTest
  @CsvSource({"20,1000,6", "1,1000,60", "20,1,300"})
  void light_traffic_is_shared_by_weight(int connections, int perConnection, int openedMax)
      throws Exception {
    try (SmtpSink sink = sink(SinkScript.OBEDIENT);
        Rig rig =
            Rig.to(sink.port())
                .connections(connections)
                .messagesMax(perConnection)
                .pool(A + "*3", B + "*2", C)
                .start()) {
      for (int i = 0; i < 300; i++) {
        assertThat(rig.deliverOne()).isInstanceOf(Outcome.Delivered.class);
      }
      assertShares(300);
      assertThat(sink.connections()).isLessThanOrEqualTo(openedMax);
    }
  }

  @ParameterizedTest
  @CsvSource({"2,true", "20,true", "20,false"})
  void a_burst_is_shared_by_weight(int connections, boolean nextHop) throws Exception {
    // A faster source sends more. So the receiver must set the pace, and not the load of the CPU.
    try (SmtpSink sink = sink(taking(Duration.ofMillis(3L * connections)));
        Rig rig =
            (nextHop
                    ? Rig.to(sink.port())
                    : new Rig.Setup(Rig.zone(Optional.empty(), sink.port(), 1)))
                .connections(connections)
                .pool(A + "*3", B + "*2", C)
                .start()) {
      // Mail that has waited for seconds returns, and the queue offers it again.
      int open = 300;
      while (open > 0) {
        for (int i = 0; i < open; i++) {
          rig.engine.offer(rig.message("a@[127.0.0.1]"));
        }
        var unsent =
            rig.await(open).stream().filter(each -> !(each instanceof Outcome.Delivered)).toList();
        assertThat(unsent).allMatch(Outcome.Returned.class::isInstance);
        open = unsent.size();
      }
      assertShares(300);
      assertThat(sink.connections()).isLessThan(60);
    }
  }

  @ParameterizedTest
  @EnumSource(
      value = SessionStage.class,
      names = {"EHLO", "DOT"})
  void the_others_take_over_from_a_source_that_hangs(SessionStage stage) throws Exception {
    CountDownLatch gate = new CountDownLatch(1);
    Set<Long> fromB = ConcurrentHashMap.newKeySet();
    SinkScript script =
        point -> {
          if (point.stage() == SessionStage.EHLO && point.argument().contains("-12.")) {
            fromB.add(point.connection());
          }
          if (point.stage() == stage && fromB.contains(point.connection())) {
            await(gate);
          }
          return SinkAction.PROCEED;
        };
    try (SmtpSink sink = sink(script);
        Rig rig =
            Rig.to(sink.port()).connections(6).timeout(Duration.ofHours(1)).pool(A, B).start()) {
      for (int i = 0; i < 200; i++) {
        rig.engine.offer(rig.message("a@to.example"));
      }
      assertThat(rig.await(195)).allMatch(Outcome.Delivered.class::isInstance);
      assertThat(fromB).isNotEmpty();
      gate.countDown();
      assertThat(rig.await(5)).allMatch(Outcome.Delivered.class::isInstance);
    }
  }

  /** Permits of a warm-up, which come two at a time, and only after a request. */
  private static final class PermitsOnDemand implements SendPermits {
    private final AtomicInteger left = new AtomicInteger();

    @Override
    public int take(List<String> counters, int most) {
      return Math.min(most, left.getAndUpdate(before -> Math.max(0, before - most)));
    }

    @Override
    public boolean ready(List<String> counters) {
      return left.get() > 0;
    }

    @Override
    public void await(List<String> counters, int sends, Runnable room) {
      CompletableFuture.delayedExecutor(30, TimeUnit.MILLISECONDS)
          .execute(() -> {
            left.set(2);
            room.run();
          });
    }

    @Override
    public boolean spent(String warmUpCounter) {
      return false;
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 60})
  void a_source_in_its_warm_up_gets_its_share(int atOnce) throws Exception {
    WarmUp warmUp = new WarmUp(Optional.empty(), List.of(100), false, Optional.empty());
    PoolSource warm =
        new PoolSource(
            A, Optional.empty(), 1, Optional.empty(), Optional.empty(), Optional.empty());
    PoolSource cold =
        new PoolSource(
            B, Optional.empty(), 1, Optional.of(warmUp), Optional.empty(), Optional.empty());
    try (SmtpSink sink = sink(SinkScript.OBEDIENT);
        Rig rig =
            Rig.to(sink.port())
                .connections(4)
                .throttling(new PermitsOnDemand())
                .pool(warm, cold)
                .start()) {
      for (int sent = 0; sent < 60; sent += atOnce) {
        for (int i = 0; i < atOnce; i++) {
          rig.engine.offer(rig.message("a@to.example"));
        }
        assertThat(rig.await(atOnce)).allMatch(Outcome.Delivered.class::isInstance);
      }
      assertThat(bySource().getOrDefault(B, 0)).isBetween(24, 36);
    }
  }

  @Test
  void a_message_sticks_to_a_source_by_its_sender() throws Exception {
    Map<String, Set<String>> sources = new HashMap<>();
    try (SmtpSink sink = sink(SinkScript.OBEDIENT);
        Rig rig =
            Rig.to(sink.port())
                .connections(4)
                .pool(Ipv6.AUTO, PoolHash.SENDER, A, B, "127.0.0.13")
                .start()) {
      List<Claim> claims = new ArrayList<>();
      for (int round = 0; round < 3; round++) {
        for (int i = 0; i < 30; i++) {
          MessageMetadata metadata = from(rig, "sender" + i + "@From.example");
          claims.addAll(rig.message(metadata, Rig.BODY, "a" + round + "@to.example"));
        }
      }
      rig.engine.offer(claims);
      rig.await(claims.size());
      received.forEach(message ->
          sources
              .computeIfAbsent(message.mailFrom(), sender -> new HashSet<>())
              .add(peer(message)));
      assertThat(sources).hasSize(30).allSatisfy((sender, used) -> assertThat(used).hasSize(1));
      assertThat(bySource()).hasSize(3);
      // When a source is removed, only its own keys move to other sources.
      received.clear();
      rig.plan(Rig.plan(Rig.pooled(rig.plan().config(), Ipv6.AUTO, PoolHash.SENDER, A, B)));
      for (int i = 0; i < 30; i++) {
        MessageMetadata metadata = from(rig, "sender" + i + "@From.example");
        rig.deliver(rig.message(metadata, Rig.BODY, "b@to.example"));
      }
      for (Received message : received) {
        String before = sources.getOrDefault(message.mailFrom(), Set.of()).iterator().next();
        if (!before.equals("127.0.0.13")) {
          assertThat(peer(message)).isEqualTo(before);
        }
      }
      assertThat(bySource()).hasSize(2);
    }
  }

  @Test
  void a_message_sticks_to_a_source_by_its_recipients_domain() throws Exception {
    try (SmtpSink sink = sink(SinkScript.OBEDIENT);
        Rig rig =
            Rig.to(sink.port())
                .connections(4)
                .pool(Ipv6.AUTO, PoolHash.RECIPIENT_DOMAIN, A, B)
                .start()) {
      int count = 0;
      for (int i = 0; i < 20; i++) {
        rig.engine.offer(rig.message("a@d" + i + ".example", "b@d" + i + ".example"));
        rig.engine.offer(rig.message("c@d" + i + ".example"));
        count += 3;
      }
      rig.await(count);
      Map<String, Set<String>> sources = new HashMap<>();
      for (Received message : received) {
        for (String recipient : message.recipients()) {
          sources
              .computeIfAbsent(
                  recipient.substring(recipient.indexOf('@')), domain -> new HashSet<>())
              .add(peer(message));
        }
      }
      assertThat(sources).hasSize(20).allSatisfy((domain, used) -> assertThat(used).hasSize(1));
      assertThat(bySource()).hasSize(2);
    }
  }

  @Test
  void a_greylisted_delivery_keeps_its_source_if_it_is_there() throws Exception {
    try (SmtpSink sink = sink(SinkScript.OBEDIENT);
        Rig rig = Rig.to(sink.port()).pool(Rig.preferred(A), B).start()) {
      for (int i = 0; i < 20; i++) {
        Claim claim = rig.message("a@to.example").getFirst();
        assertThat(source(rig.deliver(List.of(last(claim, B))))).isEqualTo(B);
      }
      Claim gone = rig.message("a@to.example").getFirst();
      assertThat(source(rig.deliver(List.of(last(gone, "192.0.2.99"))))).isNotEmpty();
    }
  }

  @Test
  void a_message_that_sticks_to_one_source_waits_for_no_idle_connection_of_another()
      throws Exception {
    AtomicInteger connections = new AtomicInteger();
    CountDownLatch second = new CountDownLatch(1);
    CountDownLatch late = new CountDownLatch(1);
    SinkScript script =
        point -> {
          if (point.stage() == SessionStage.CONNECT && connections.incrementAndGet() == 2) {
            second.countDown();
            await(late);
          } else if (point.stage() == SessionStage.DOT && point.transaction() == 2) {
            // Waits until a second connection is being opened, which will find no work.
            await(second);
          }
          return SinkAction.PROCEED;
        };
    try (SmtpSink sink = sink(script);
        Rig rig = Rig.to(sink.port()).connections(4).idle(Duration.ofHours(1)).pool(A, B).start()) {
      rig.deliver(List.of(last(rig.message("a@to.example").getFirst(), A)));
      for (int i = 0; i < 2; i++) {
        rig.engine.offer(List.of(last(rig.message("a@to.example").getFirst(), A)));
      }
      rig.await(2);
      late.countDown();
      Claim other = last(rig.message("a@to.example").getFirst(), B);
      assertThat(source(rig.deliver(List.of(other)))).isEqualTo(B);
    }
  }

  private static String source(List<Outcome> outcomes) {
    return ((Outcome.Delivered) outcomes.getFirst()).source();
  }

  private static Claim last(Claim claim, String source) {
    return Claims.fresh(
        claim.messageId(),
        claim.seq(),
        claim.epoch(),
        claim.zone(),
        claim.domain(),
        claim.recipient(),
        claim.message(),
        1,
        Optional.of(source));
  }

  private static MessageMetadata from(Rig rig, String sender) {
    MessageMetadata metadata = rig.metadata(Rig.BODY);
    return new MessageMetadata(
        sender,
        metadata.bodyBytes(),
        metadata.eightBit(),
        metadata.smtpUtf8(),
        metadata.utf8Header(),
        metadata.helo(),
        metadata.origin(),
        metadata.originHost(),
        metadata.protocol(),
        metadata.listener(),
        metadata.tls(),
        metadata.bornNanos());
  }

  @Test
  void a_source_that_goes_ends_its_transactions_and_its_idle_connections_leave() throws Exception {
    CountDownLatch gate = new CountDownLatch(1);
    CountDownLatch atDot = new CountDownLatch(1);
    CountDownLatch idleQuits = new CountDownLatch(1);
    CountDownLatch quits = new CountDownLatch(2);
    SinkScript script =
        point -> {
          if (point.stage() == SessionStage.DOT && point.argument().startsWith("slow")) {
            atDot.countDown();
            await(gate);
          }
          if (point.stage() == SessionStage.QUIT) {
            idleQuits.countDown();
            quits.countDown();
          }
          return SinkAction.PROCEED;
        };
    try (SmtpSink sink = sink(script);
        Rig rig = Rig.to(sink.port()).connections(4).pool(A).start()) {
      rig.engine.offer(rig.message(from(rig, "slow@from.example"), Rig.BODY, "a@to.example"));
      assertThat(atDot.await(Rig.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Delivered.class);
      assertThat(sink.openConnections()).isEqualTo(2);
      rig.plan(Rig.plan(Rig.pooled(rig.plan().config(), Ipv6.AUTO, PoolHash.NONE, B)));
      assertThat(source(List.of(rig.deliverOne()))).isEqualTo(B);
      assertThat(idleQuits.await(Rig.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
      gate.countDown();
      assertThat(source(rig.await(1))).isEqualTo(A);
      assertThat(quits.await(Rig.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    }
  }

  @Test
  void a_source_that_stays_keeps_its_connections() throws Exception {
    try (SmtpSink sink = sink(SinkScript.OBEDIENT);
        Rig rig = Rig.to(sink.port()).pool(A, B).start()) {
      rig.deliverOne();
      for (int i = 1; i < 10; i++) {
        rig.plan(
            Rig.plan(
                Rig.pooled(
                    rig.plan().config(), Ipv6.AUTO, PoolHash.NONE, A + "*" + i, B + "*" + i)));
        rig.deliverOne();
      }
      assertThat(sink.connections()).isEqualTo(1);
    }
  }

  @Test
  void a_zone_of_which_the_node_has_no_part_gives_everything_back_and_ends_what_it_began()
      throws Exception {
    CountDownLatch gate = new CountDownLatch(1);
    CountDownLatch atDot = new CountDownLatch(1);
    CountDownLatch quits = new CountDownLatch(1);
    SinkScript script =
        point -> {
          if (point.stage() == SessionStage.DOT) {
            atDot.countDown();
            await(gate);
          }
          if (point.stage() == SessionStage.QUIT) {
            quits.countDown();
          }
          return SinkAction.PROCEED;
        };
    try (SmtpSink sink = sink(script);
        Rig rig = Rig.to(sink.port()).pool(A).start()) {
      ZoneAssignment served = rig.plan();
      for (int i = 0; i < 5; i++) {
        rig.engine.offer(rig.message("a@to.example"));
      }
      assertThat(atDot.await(Rig.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
      rig.plan(
          new ZoneAssignment(
              served.config(),
              0,
              List.of(),
              List.of(),
              served.receivers(),
              served.shares(),
              served.blocklistPause(),
              Map.of()));
      assertThat(rig.await(4)).allMatch(Outcome.Returned.class::isInstance);
      assertThat(rig.recordedDemand.wants("default")).isZero();
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Returned.class);
      gate.countDown();
      assertThat(rig.await(1).getFirst()).isInstanceOf(Outcome.Delivered.class);
      assertThat(quits.await(Rig.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
      rig.plan(served);
      assertThat(rig.recordedDemand.wants("default")).isEqualTo(64);
      assertThat(rig.deliverOne()).isInstanceOf(Outcome.Delivered.class);
    }
  }

  @Test
  void fewer_connections_take_effect_after_the_transactions_under_way() throws Exception {
    try (SmtpSink sink = sink(SinkScript.OBEDIENT);
        Rig rig = Rig.to(sink.port()).connections(8).start()) {
      for (int i = 0; i < 300; i++) {
        rig.engine.offer(rig.message("a@to.example"));
      }
      rig.await(100);
      ZoneConfig zone = rig.plan().config();
      rig.plan(
          new ZoneAssignment(
              zone,
              2,
              List.of(),
              List.of(),
              rig.plan().receivers(),
              rig.plan().shares(),
              rig.plan().blocklistPause(),
              Map.of()));
      rig.await(200);
      Await.until(Rig.TIMEOUT, "two connections are left", () -> sink.openConnections() <= 2);
    }
  }

  @Test
  void sources_of_a_family_that_the_site_has_not_leave_it_to_the_others() throws Exception {
    for (Ipv6 ipv6 : Ipv6.values()) {
      try (FakeDnsServer dns = FakeDnsServer.start();
          SmtpSink four = sinkAt("127.0.0.21", 0);
          Rig rig =
              Rig.byMx(four.port(), dns.port())
                  .messagesMax(1)
                  .pool(ipv6, PoolHash.NONE, "::1*100", A)
                  .start()) {
        dns.mx("to.example", 10, "mx.to.example").address("mx.to.example", "127.0.0.21");
        for (int i = 0; i < 5; i++) {
          Outcome outcome = rig.deliverOne();
          assertThat(outcome).as("%s", ipv6).isInstanceOf(Outcome.Delivered.class);
          assertThat(source(List.of(outcome))).isEqualTo(A);
        }
      }
    }
  }

  @Test
  void ipv6_goes_first_beside_or_never() throws Exception {
    Map<Ipv6, Integer> six = new HashMap<>();
    for (Ipv6 ipv6 : Ipv6.values()) {
      received.clear();
      try (FakeDnsServer dns = FakeDnsServer.start();
          SmtpSink four = sinkAt("127.0.0.21", 0);
          SmtpSink other = sinkAt("::1", four.port());
          Rig rig =
              Rig.byMx(four.port(), dns.port())
                  .messagesMax(1)
                  .pool(ipv6, PoolHash.NONE, "::1", A)
                  .start()) {
        dns.mx("to.example", 10, "mx.to.example");
        dns.address("mx.to.example", "127.0.0.21").address("mx.to.example", "::1");
        for (int i = 0; i < 40; i++) {
          rig.deliverOne();
        }
        six.put(ipv6, (int) other.messages());
      }
    }
    assertThat(six.getOrDefault(Ipv6.PREFER, 0)).isEqualTo(40);
    assertThat(six.getOrDefault(Ipv6.NEVER, 0)).isZero();
    assertThat(six.getOrDefault(Ipv6.AUTO, 0)).isBetween(5, 35);
  }

  @Test
  void a_site_that_no_source_reaches_is_deferred() throws Exception {
    try (FakeDnsServer dns = FakeDnsServer.start();
        Rig rig = Rig.byMx(1, dns.port()).pool("::1").start()) {
      dns.mx("to.example", 10, "mx.to.example").address("mx.to.example", "127.0.0.21");
      for (int i = 0; i < 2; i++) {
        Outcome outcome = rig.deliverOne();
        assertThat(outcome).isInstanceOf(Outcome.Deferred.class);
        assertThat(outcome.reply()).startsWith("451 4.4.4 No local address of the address family");
      }
    }
  }

  @Test
  void an_address_that_is_not_this_machines_leaves_it_to_the_others() throws Exception {
    try (SmtpSink sink = sink(SinkScript.OBEDIENT);
        Rig rig = Rig.to(sink.port()).messagesMax(1).pool("192.0.2.77*100", A).start()) {
      for (int i = 0; i < 5; i++) {
        assertThat(source(List.of(rig.deliverOne()))).isEqualTo(A);
      }
    }
    try (SmtpSink sink = sink(SinkScript.OBEDIENT);
        Rig rig = Rig.to(sink.port()).pool("192.0.2.77").start()) {
      Outcome outcome = rig.deliverOne();
      assertThat(outcome).isInstanceOf(Outcome.Deferred.class);
      assertThat(outcome.reply()).startsWith("451 4.4.1 ");
      assertThat(sink.connections()).isZero();
    }
  }

  private static void await(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  @Test
  void bursts_that_the_idle_connections_can_take_open_no_connection() throws Exception {
    int connections = 8;
    CountDownLatch gate = new CountDownLatch(1);
    CountDownLatch all = new CountDownLatch(connections);
    SinkScript script = holdFirstTransactions(all, gate);
    try (SmtpSink sink = sink(script);
        Rig rig = Rig.to(sink.port()).connections(connections).idle(Rig.TIMEOUT).start()) {
      for (int i = 0; i < 40; i++) {
        rig.engine.offer(rig.message("a@to.example"));
      }
      assertThat(all.await(Rig.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
      gate.countDown();
      rig.await(40);
      for (int burst = 0; burst < 50; burst++) {
        for (int i = 0; i < 3; i++) {
          rig.engine.offer(rig.message("a@to.example"));
        }
        rig.await(3);
      }
      assertThat(sink.connections()).isEqualTo(connections);
    }
  }
}
