package io.mailraft.system.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.system.cluster.RecordingSink;
import io.mailraft.system.cluster.ZoneRun;
import io.mailraft.torture.faults.CleanupStack;
import java.time.InstantSource;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Selection of the source address, with three nodes that own different addresses. */
@InTier(Tier.ZONES)
class ZoneSourcesTest {
  /** Address of all nodes, like ::1. */
  private static final String SHARED = "127.0.0.20";

  private static final String IPV6_LOOPBACK = "0:0:0:0:0:0:0:1";
  private static final int WARM_UP = 12;

  private static RecordingSink sink;

  /** Separate site, because a blocklisting of a source applies to all zones. */
  private static RecordingSink blocklistSink;

  private static final CleanupStack cleanupStack = new CleanupStack();
  private static ZoneRun run;

  @BeforeAll
  static void start() throws Exception {
    sink = RecordingSink.on("::", SinkScript.OBEDIENT);
    cleanupStack.push(sink::close);
    blocklistSink = RecordingSink.start(SinkScript.OBEDIENT);
    cleanupStack.push(blocklistSink::close);
    run =
        ZoneRun.start(
            3, document(""), ClusterRun.QUICK_RETRY, ", " + SHARED + ", 127.0.0.21, \"::1\"");
    cleanupStack.push(run::close);
  }

  @AfterAll
  static void stop() throws Exception {
    cleanupStack.close();
  }

  /** One source of each node, with different HELO names. */
  private static final String POOL =
      "pool: [ { address: 127.0.0.11, name: s11.example }, { address: 127.0.0.14, name: s14.example"
          + " }, { address: 127.0.0.17, name: s17.example } ]";

  private static String document(String shrunk) {
    // The wall clock, because a warm-up counts calendar days.
    LocalDate today = LocalDate.ofInstant(InstantSource.system().instant(), ZoneOffset.UTC);
    String to = "host: 127.0.0.1, port: " + sink.port();
    String localhost = "host: localhost, port: " + sink.port();
    String both = "pool: [ { address: 127.0.0.21 }, { address: \"::1\" } ]";
    return """
    zones:
      default: { host: 127.0.0.1, port: ${port} }
      listed: { host: 127.0.0.1, port: %10$d, %2$s }
      grey: { %1$s, %2$s }
      from: { %1$s, %2$s, poolHash: sender }
      narrow: { %1$s, %2$s, poolHash: sender, connections: 3 }
      domain: { %1$s, %2$s, poolHash: recipient_domain }
      six: { host: "::1", port: %4$d, pool: [ { address: "::1" } ] }
      auto: { %3$s, %5$s, ipv6: auto, connections: 9 }
      prefer: { %3$s, %5$s, ipv6: prefer, connections: 9 }
      never: { %3$s, %5$s, ipv6: never, connections: 9 }
      warm: { %1$s, pool: [ { address: %6$s, warmup: { start: %7$s, perDay: [%8$d, %8$d] } }, { address: 127.0.0.16 } ] }
      cold: { %1$s, pool: [ { address: 127.0.0.18, warmup: { start: %7$s, perDay: [3, 3] } } ] }
      node: { %1$s, pool: [ { node: n3, name: n3.example } ] }
      shrinks: { %1$s, pool: [ { address: 127.0.0.12 }%9$s ] }
      weighted: { %1$s, pool: [ { address: 127.0.0.11, weight: 2 }, { address: 127.0.0.12, weight: 2 }, { address: 127.0.0.14, weight: 1 }, { address: 127.0.0.17, weight: 1 } ] }
    receivers:
      limited.example: { rate: 20/second }
    """
        .formatted(
            to,
            POOL,
            localhost,
            sink.port(),
            both,
            SHARED,
            today,
            WARM_UP,
            shrunk,
            blocklistSink.port());
  }

  private static String zone(String name) {
    return "X-Sending-Zone: " + name;
  }

  private static void awaitArrived(String domain, int number) throws Exception {
    Await.until(
        ClusterRun.TIMEOUT,
        number + " arrived for " + domain,
        () -> sink.arrived(domain) >= number);
    assertThat(sink.arrived(domain)).isEqualTo(number);
  }

  /** Returns a script that sends this reply to RCPT commands of some sources. */
  private static SinkScript replyToSources(Set<String> names, String domain, String reply) {
    return point ->
        point.stage() == SessionStage.RCPT
                && point.argument().endsWith("@" + domain)
                && names.contains(blocklistSink.name(point))
            ? SinkAction.reply(reply)
            : SinkAction.PROCEED;
  }

  @Test
  void a_blocklisted_source_is_paused_and_the_others_are_used() throws Exception {
    String listed = "554 5.7.1 Service unavailable; client host blocked using zen.spamhaus.org";
    blocklistSink.script(
        replyToSources(Set.of("s11.example", "s14.example"), "listed.example", listed));
    for (int n = 0; n < 3; n++) {
      run.queue("listed.example", 30, zone("listed"));
    }
    Await.until(
        ClusterRun.TIMEOUT, "all arrived", () -> blocklistSink.arrived("listed.example") == 90);
    assertThat(blocklistSink.sources("listed.example")).containsOnlyKeys("127.0.0.17");
    blocklistSink.script(
        replyToSources(
            Set.of("s11.example", "s14.example", "s17.example"), "listed.example", listed));
    run.queue("listed.example", 6, zone("listed"));
    String id = run.lastId;
    Await.until(
        ClusterRun.TIMEOUT,
        "all sources are paused",
        () ->
            run.why(id)
                    .lines()
                    .filter(
                        line -> line.contains("last reply: 451 4.7.1 All sources are blocklisted"))
                    .count()
                == 6);
    assertThat(blocklistSink.arrived("listed.example")).isEqualTo(90);
  }

  private static void assertShares(String domain, long messages) {
    Map<String, Long> sources = sink.sources(domain);
    Map.of("127.0.0.11", 2, "127.0.0.12", 2, "127.0.0.14", 1, "127.0.0.17", 1)
        .forEach((source, weight) ->
            assertThat(sources.getOrDefault(source, 0L))
                .as("%s of %s", source, sources)
                .isCloseTo(messages * weight / 6, withinPercentage(10)));
  }

  @Test
  void light_traffic_is_shared_by_weight_between_all_nodes() throws Exception {
    sink.script(SinkScript.OBEDIENT);
    for (int sent = 1; sent <= 120; sent++) {
      run.queue("light.example", 1, zone("weighted"));
      awaitArrived("light.example", sent);
    }
    assertShares("light.example", 120);
  }

  @Test
  void a_backlog_under_a_rate_limit_is_shared_by_weight_between_all_nodes() throws Exception {
    sink.script(SinkScript.OBEDIENT);
    NodeProcess first = run.cluster.nodes().getFirst();
    CommandResult.expect(0, first, "suspend", "--zone", "weighted", "--reason", "test");
    // The first node that resumes claims about 44 messages at once, and 20 more each second until
    // the others ask. The shares hold only if its share of the backlog is well above that.
    int backlog = 600;
    for (int n = 0; n < backlog; n++) {
      run.queue("limited.example", 1, zone("weighted"));
    }
    CommandResult.expect(0, first, "resume", "--zone", "weighted", "--reason", "test");
    awaitArrived("limited.example", backlog);
    assertShares("limited.example", backlog);
  }

  @Test
  void a_node_in_a_pool_sends_from_its_own_address() throws Exception {
    sink.script(SinkScript.OBEDIENT);
    run.queue("node.example", 20, zone("node"));
    awaitArrived("node.example", 20);
    // The other addresses of n3 are in pools.
    assertThat(sink.sources("node.example")).containsOnlyKeys("127.0.0.19");
    NodeProcess node = run.cluster.nodes().getFirst();
    Await.until(
        ClusterRun.TIMEOUT,
        "the delivery is listed with its source",
        () ->
            run.command(node, "message", "list", "--state", "delivered", "--source", "n3")
                .text()
                .contains(run.lastId));
  }

  @Test
  void a_greylisted_delivery_keeps_its_source() throws Exception {
    Map<String, String> first = new ConcurrentHashMap<>();
    Map<String, Set<String>> tried = new ConcurrentHashMap<>();
    sink.script(point -> {
      if (point.stage() != SessionStage.RCPT || !point.argument().endsWith("@grey.example")) {
        return SinkAction.PROCEED;
      }
      String to = point.argument() + " " + point.transaction();
      String name = sink.name(point);
      tried.computeIfAbsent(point.argument(), key -> ConcurrentHashMap.newKeySet()).add(name);
      boolean isFirstAttempt = first.putIfAbsent(point.argument(), name) == null;
      return isFirstAttempt
          ? SinkAction.reply("451 4.7.1 Greylisted, come back: " + to)
          : SinkAction.PROCEED;
    });
    run.queue("grey.example", 50, zone("grey"));
    awaitArrived("grey.example", 50);
    assertThat(tried).hasSize(50).allSatisfy((to, names) -> assertThat(names).hasSize(1));
  }

  @Test
  void a_pool_hash_always_selects_the_same_source() throws Exception {
    sink.script(SinkScript.OBEDIENT);
    for (int n = 0; n < 12; n++) {
      run.queue("from.example", 2, zone("from"));
      for (int domain = 0; domain < 12; domain++) {
        run.queue("d" + domain + ".example", 2, zone("domain"));
      }
    }
    awaitArrived("from.example", 24);
    assertThat(sink.sources("from.example")).hasSize(1);
    Set<String> used = new HashSet<>();
    Map<String, Set<String>> byDomain = new HashMap<>();
    for (int domain = 0; domain < 12; domain++) {
      String name = "d" + domain + ".example";
      awaitArrived(name, 24);
      byDomain.put(name, sink.sources(name).keySet());
      used.addAll(sink.sources(name).keySet());
    }
    assertThat(byDomain).allSatisfy((name, sources) -> assertThat(sources).hasSize(1));
    assertThat(used).hasSizeGreaterThan(1);
  }

  @Test
  void why_names_the_node_that_owns_the_source_on_every_node() throws Exception {
    CountDownLatch seen = new CountDownLatch(1);
    sink.script(point -> {
      if (point.stage() == SessionStage.DOT) {
        awaitSeen(seen);
      }
      return SinkAction.PROCEED;
    });
    // More deliveries than a node with one connection claims.
    run.queue("narrow.example", 300, zone("narrow"));
    String id = run.lastId;
    try {
      for (NodeProcess observer : run.cluster.nodes()) {
        Await.until(
            ClusterRun.TIMEOUT,
            "why names the awaited node",
            () -> {
              String why = run.command(observer, "why", id).text();
              Matcher awaited = AWAITED.matcher(why);
              return awaited.find()
                  && why.contains("  " + awaited.group(1) + ": ")
                  && !why.contains(" are queued in zone ");
            });
      }
    } finally {
      seen.countDown();
    }
    awaitArrived("narrow.example", 300);
    assertThat(sink.sources("narrow.example")).hasSize(1);
  }

  private static final Pattern AWAITED =
      Pattern.compile(
          "source: must be sent from 127\\.0\\.0\\.1[147], a source of node (n[123]);"
              + " waiting until \\1 can take another delivery");

  private static void awaitSeen(CountDownLatch seen) {
    try {
      assertThat(seen.await(ClusterRun.TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  @Test
  void the_setting_ipv6_of_a_zone_selects_the_address_families() throws Exception {
    // Each message is delayed, so that nodes open several connections.
    CountDownLatch unreleased = new CountDownLatch(1);
    sink.script(point -> {
      if (point.stage() == SessionStage.DOT) {
        try {
          boolean released = unreleased.await(100, TimeUnit.MILLISECONDS);
          assertThat(released).isFalse();
        } catch (InterruptedException e) {
          throw new IllegalStateException(e);
        }
      }
      return SinkAction.PROCEED;
    });
    List<String> zones = List.of("six", "auto", "prefer", "never");
    NodeProcess first = run.cluster.nodes().getFirst();
    // Otherwise, one connection keeps up with the submissions on a busy machine.
    for (String zone : zones) {
      CommandResult.expect(0, first, "suspend", "--zone", zone, "--reason", "test");
    }
    for (int n = 0; n < 40; n++) {
      for (String zone : zones) {
        run.queue(zone + ".example", 1, zone(zone));
      }
    }
    for (String zone : zones) {
      CommandResult.expect(0, first, "resume", "--zone", zone, "--reason", "test");
      awaitArrived(zone + ".example", 40);
    }
    assertThat(sink.sources("six.example")).containsOnlyKeys(IPV6_LOOPBACK);
    assertThat(sink.sources("auto.example")).containsOnlyKeys(IPV6_LOOPBACK, "127.0.0.21");
    assertThat(sink.sources("never.example")).containsOnlyKeys("127.0.0.21");
    assertThat(sink.sources("prefer.example")).containsOnlyKeys(IPV6_LOOPBACK);
  }

  @Test
  void a_warm_up_limit_holds_on_all_nodes_and_after_a_restart() throws Exception {
    sink.script(SinkScript.OBEDIENT);
    run.queue("cold.example", 2, zone("cold"));
    awaitArrived("cold.example", 2);
    // The other source delivers until the node has permits for the source with a warm-up.
    int queued = 0;
    while (!sink.sources("warm.example").containsKey(SHARED)) {
      queued += 100;
      assertThat(queued)
          .as("deliveries until the source with a warm-up is used")
          .isLessThan(10_000);
      for (int n = 0; n < 10; n++) {
        run.queue("warm.example", 10, zone("warm"));
      }
      awaitArrived("warm.example", queued);
    }
    long before = sink.sources("warm.example").getOrDefault(SHARED, 0L);
    assertThat(before).isBetween(1L, (long) WARM_UP);
    for (NodeProcess node : run.cluster.nodes()) {
      node.kill();
    }
    run.cluster.startAll(ClusterRun.TIMEOUT);
    for (int n = 0; n < 10; n++) {
      run.queue("warm.example", 10, zone("warm"));
    }
    run.queue("cold.example", 5, zone("cold"));
    String waiting = run.lastId;
    awaitArrived("warm.example", queued + 100);
    assertThat(sink.sources("warm.example").getOrDefault(SHARED, 0L))
        .isBetween(before, (long) WARM_UP);
    assertThat(sink.sources("warm.example").keySet()).containsOnly(SHARED, "127.0.0.16");
    Await.until(
        ClusterRun.TIMEOUT,
        "the daily limit of the warm-up is reached",
        () -> run.why(waiting).contains("warm-up of 127.0.0.18: 3 of today's 3 sends are used"));
    assertThat(sink.arrived("cold.example")).isBetween(2, 3);
  }

  @Test
  void a_source_that_was_removed_from_the_document_is_not_used() throws Exception {
    sink.script(SinkScript.OBEDIENT);
    run.apply(document(", { address: 127.0.0.15 }"));
    for (int n = 0; n < 4; n++) {
      run.queue("shrinks.example", 50, zone("shrinks"));
    }
    awaitArrived("shrinks.example", 200);
    assertThat(sink.sources("shrinks.example").keySet()).isSubsetOf("127.0.0.12", "127.0.0.15");
    run.apply(document(""));
    Await.until(
        ClusterRun.TIMEOUT,
        "every node has the new document",
        () ->
            run.cluster.nodes().stream()
                .allMatch(node ->
                    run.command(node, "status")
                        .text()
                        .lines()
                        .anyMatch(line -> line.matches("shrinks .* n1:20"))));
    for (int n = 0; n < 4; n++) {
      run.queue("shrunk.example", 50, zone("shrinks"));
    }
    awaitArrived("shrunk.example", 200);
    assertThat(sink.sources("shrunk.example").keySet().stream().collect(Collectors.toSet()))
        .containsOnly("127.0.0.12");
  }
}
