package io.mailraft.system.command;

import static org.assertj.core.api.Assertions.assertThat;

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
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Commands of operators on three nodes: suspended zones, held deliveries and removed zones. */
@InTier(Tier.VOLUME)
class OperatorCommandsTest {
  private static final String BULK = "X-Sending-Zone: bulk";
  private static RecordingSink owned;
  private static RecordingSink stuck;
  private static final CleanupStack cleanupStack = new CleanupStack();
  private static ZoneRun run;

  @BeforeAll
  static void start() throws Exception {
    owned = RecordingSink.start(SinkScript.OBEDIENT);
    cleanupStack.push(owned::close);
    stuck = RecordingSink.start(SinkScript.OBEDIENT);
    cleanupStack.push(stuck::close);
    run = ZoneRun.start(3, document());
    cleanupStack.push(run::close);
  }

  @AfterAll
  static void stop() throws Exception {
    cleanupStack.close();
  }

  private static String document() {
    return """
    zones:
      default: { host: 127.0.0.1, port: ${port} }
      bulk: { host: 127.0.0.1, port: ${port} }
      owned: { host: 127.0.0.1, port: %d, pool: [ { address: 127.0.0.11 }, { address: 127.0.0.14 } ] }
      stuck: { host: 127.0.0.1, port: %d }
    """
        .formatted(owned.port(), stuck.port());
  }

  private static String status(NodeProcess node) {
    return run.command(node, "status").text();
  }

  @Test
  void a_node_shows_all_nodes_that_cannot_load_a_file() throws Exception {
    // The nodes share this directory.
    Path keys = Files.createDirectories(run.cluster.node("n3").configFile().resolveSibling("keys"));
    Path file = Files.writeString(keys.resolve("example.com.s1.pem"), "no key");
    try {
      Await.until(
          ClusterRun.TIMEOUT,
          "the problem of all nodes",
          () ->
              status(run.cluster.node("n1")).contains(file.getFileName() + " (nodes n1, n2, n3)"));
    } finally {
      Files.delete(file);
    }
  }

  private static double metric(NodeProcess node, String name) throws Exception {
    URI address = URI.create("http://127.0.0.1:" + node.http().getPort() + "/metrics");
    try (HttpClient client = HttpClient.newHttpClient()) {
      String text =
          client
              .send(HttpRequest.newBuilder(address).build(), HttpResponse.BodyHandlers.ofString())
              .body();
      Matcher line = Pattern.compile("(?m)^" + name + " (.*)$").matcher(text);
      assertThat(line.find()).as("%s in %s", name, text).isTrue();
      return Double.parseDouble(line.group(1));
    }
  }

  @Test
  void i10_a_suspension_applies_to_all_nodes_and_survives_restarts() throws Exception {
    NodeProcess one = run.cluster.node("n1");
    NodeProcess two = run.cluster.node("n2");
    CommandResult suspended =
        run.command(one, "suspend", "--zone", "bulk", "--reason", "complaints", "--author", "ann");
    assertThat(suspended.status()).as(suspended.text()).isZero();
    assertThat(suspended.text()).startsWith("Zone bulk suspended by ann since ");
    CommandResult again = run.command(two, "suspend", "--zone", "bulk", "--reason", "same");
    assertThat(again.status()).isZero();
    assertThat(again.text())
        .startsWith("Zone bulk was already suspended by ann since ")
        .endsWith(": complaints\n");
    for (NodeProcess node : run.cluster.nodes()) {
      Await.until(
          ClusterRun.TIMEOUT,
          node.id() + " shows the suspension",
          () -> status(node).matches("(?s).*zone +bulk +.* ann +complaints.*"));
    }
    run.queue("over.example", 3, BULK);
    String waiting = run.lastId;
    Await.until(
        ClusterRun.TIMEOUT,
        "new mail waits in the suspended zone",
        () -> run.why(waiting).contains("suspended: zone bulk, by ann: complaints"));
    assertThat(run.arrived("over.example")).isZero();

    run.command(one, "resume", "--zone", "bulk", "--reason", "test");
    Await.until(ClusterRun.TIMEOUT, "all arrived", () -> run.arrived("over.example") == 3);

    // The deliveries are deferred first, so that they are in the zone when it is suspended.
    stuck.script(SinkScript.at(SessionStage.MAIL, SinkAction.reply("451 4.3.0 later")));
    run.queue("waits.example", 5, "X-Sending-Zone: stuck");
    String id = run.lastId;
    Await.until(
        ClusterRun.TIMEOUT, "deferred", () -> run.why(id).contains("retry time: next attempt"));
    run.command(two, "suspend", "--zone", "stuck", "--reason", "their server", "--author", "bob");
    stuck.script(SinkScript.OBEDIENT);
    Await.until(
        ClusterRun.TIMEOUT,
        "why names the reason",
        () -> run.why(id).contains("suspended: zone stuck, by bob: their server, for "));

    for (NodeProcess node : run.cluster.nodes()) {
      node.kill();
    }
    run.cluster.startAll(ClusterRun.TIMEOUT);
    for (NodeProcess node : run.cluster.nodes()) {
      Await.until(
          ClusterRun.TIMEOUT,
          node.id() + " shows the suspension after the restart",
          () -> status(node).matches("(?s).*zone +stuck +.* bob +their server.*"));
    }
    Await.until(
        ClusterRun.TIMEOUT,
        "all deliveries wait for the zone",
        () ->
            run.why(id).lines().filter(line -> line.contains("suspended: zone stuck")).count()
                == 5);
    run.queue("behind.example", 3);
    Await.until(
        ClusterRun.TIMEOUT, "other zones deliver", () -> run.arrived("behind.example") == 3);
    assertThat(stuck.arrived("waits.example")).isZero();
    assertThat(metric(one, "mailraft_zones_suspended")).isEqualTo(1);
    assertThat(metric(one, "mailraft_zones_suspended_deliveries")).isEqualTo(5);
    assertThat(metric(one, "mailraft_zones_unserved")).isZero();

    CommandResult resumed = run.command(one, "resume", "--zone", "stuck", "--reason", "mended");
    assertThat(resumed.status()).as(resumed.text()).isZero();
    assertThat(resumed.text()).startsWith("Zone stuck resumed; it was suspended by bob");
    Await.until(ClusterRun.TIMEOUT, "all arrived", () -> stuck.arrived("waits.example") == 5);
    assertThat(run.command(one, "resume", "--zone", "stuck", "--reason", "again").text())
        .isEqualTo("Zone stuck was not suspended\n");
    CommandResult unknown = run.command(one, "suspend", "--zone", "nowhere", "--reason", "test");
    assertThat(unknown.status()).isEqualTo(1);
    assertThat(unknown.text()).startsWith("there is no zone nowhere; the zones are bulk, ");
  }

  @Test
  void i10_deliveries_can_be_held_released_cancelled_and_retried() throws Exception {
    CountDownLatch gate = new CountDownLatch(1);
    stuck.script(point -> {
      if (point.stage() == SessionStage.RCPT && point.argument().endsWith("@defers.example")) {
        return SinkAction.reply("451 4.3.0 later");
      }
      if (point.stage() == SessionStage.DOT) {
        try {
          gate.await();
        } catch (InterruptedException e) {
          throw new IllegalStateException(e);
        }
      }
      return SinkAction.PROCEED;
    });
    try {
      run.queue("claimed.example", 1, "X-Sending-Zone: stuck");
      String claimed = run.lastId;
      Await.until(
          ClusterRun.TIMEOUT,
          "the attempt is shown",
          () ->
              run.why(claimed)
                  .matches(
                      "(?s).*: active\n  active: on node n[1-3], for .*"
                          + "\n  n[1-3]: final dot: .* to 127\\.0\\.0\\.1 .*, for .*"));
      CommandResult held = run.command("message", "hold", claimed, "--reason", "too late");
      assertThat(held.status()).isEqualTo(1);
      assertThat(held.text())
          .contains("pending: applies unless the attempt ends the delivery")
          .endsWith(" changed, 1 pending\n");
      assertThat(run.command("message", "release", claimed, "--reason", "wrong id").text())
          .containsPattern("1 +r0@claimed.example +changed +active");

      run.queue("defers.example", 4, "X-Sending-Zone: stuck");
      String id = run.lastId;
      Await.until(
          ClusterRun.TIMEOUT,
          "all are held",
          () ->
              run.command("message", "hold", id, "--reason", "a test", "--author", "ann").status()
                  == 0);
      NodeProcess other = run.cluster.node("n3");
      Await.until(
          ClusterRun.TIMEOUT,
          "why names the reason",
          () ->
              run.command(other, "why", id)
                      .text()
                      .lines()
                      .filter(line -> line.startsWith("  held: held by ann: a test, for "))
                      .count()
                  == 4);
      assertThat(run.command("message", "cancel", id, "2", "--reason", "unwanted").text())
          .containsPattern("2 +r1@defers.example +changed +cancelled")
          .endsWith("1 of 1 deliveries of " + id + " changed\n");
      assertThat(run.command("message", "release", id, "2", "--reason", "no more").text())
          .contains("unchanged: the delivery has ended");
      CommandResult json =
          run.command("message", "release", id, "3", "--reason", "go", "--output", "json");
      assertThat(json.status()).as(json.text()).isZero();
      assertThat(json.text()).contains("\"result\": \"done\"");
      gate.countDown();
      stuck.script(SinkScript.OBEDIENT);
      Await.until(
          ClusterRun.TIMEOUT,
          "one delivery has arrived",
          () -> stuck.arrived("defers.example") == 1);
      CommandResult resumed = run.command("message", "release", id, "--reason", "enough");
      assertThat(resumed.status()).isEqualTo(1);
      Await.until(
          ClusterRun.TIMEOUT,
          "the other deliveries have arrived",
          () -> stuck.arrived("defers.example") == 3);
      assertThat(run.command("message", "hold", "00".repeat(9), "--reason", "x").status())
          .isEqualTo(1);
    } finally {
      gate.countDown();
    }
  }

  @Test
  void a_zone_with_mail_can_be_removed_only_with_a_target_zone() throws Exception {
    run.apply(document() + "  gone: { host: 127.0.0.1, port: 9, connections: 5 }\n");
    for (NodeProcess node : run.cluster.nodes()) {
      Await.until(
          ClusterRun.TIMEOUT, node.id() + " has the zone", () -> status(node).contains("\ngone "));
    }
    run.queue("checked.example", 1, "X-Sending-Zone: gone");
    String held = run.lastId;
    Await.until(
        ClusterRun.TIMEOUT,
        "the message is held",
        () -> run.command("message", "hold", held, "--reason", "check it").status() == 0);
    run.queue("moved.example", 7, "X-Sending-Zone: gone");
    // The node counts only deliveries that its own replica has applied.
    Await.until(
        ClusterRun.TIMEOUT,
        "the node has applied the message",
        () -> run.command("why", run.lastId).status() == 0);
    CommandResult refused = run.apply(document());
    assertThat(refused.status()).as(refused.text()).isEqualTo(1);
    assertThat(refused.text())
        .startsWith("the zone gone holds ")
        .contains("move them to another zone (--reroute-to ZONE)");
    CommandResult applied = run.apply(document(), "--reroute-to", "bulk");
    assertThat(applied.status()).as(applied.text()).isZero();
    Await.until(ClusterRun.TIMEOUT, "all arrived", () -> run.arrived("moved.example") == 7);
    Await.until(
        ClusterRun.TIMEOUT,
        "the held message has the new zone",
        () ->
            run.command("message", "list", "--zone", "bulk", "--state", "held")
                .text()
                .contains("checked.example"));
  }

  /** I5: a frozen node sends nothing after its lease has expired, and another node takes over. */
  @Test
  void i5_another_node_takes_over_the_zone_of_a_frozen_node() throws Exception {
    NodeProcess frozen = run.cluster.node("n1");
    NodeProcess other = run.cluster.node("n2");
    frozen.pause();
    try {
      // The list of problems waits some seconds for the frozen node.
      assertThat(status(other)).contains("ZONE").doesNotContain("Problems are not known");
      // The frozen node has claims for some of these deliveries until its lease expires.
      run.queueAt(other, "frozen.example", 200, "X-Sending-Zone: owned");
      Await.until(ClusterRun.TIMEOUT, "all arrived", () -> owned.arrived("frozen.example") == 200);
    } finally {
      frozen.resume();
    }
    run.cluster.awaitReady(frozen, ClusterRun.TIMEOUT);
    Await.until(
        ClusterRun.TIMEOUT,
        "the node serves the zone again",
        () ->
            run.command(other, "status")
                .text()
                .lines()
                .anyMatch(line -> line.matches("owned .* n1:10 n2:10")));
    assertThat(owned.sources("frozen.example")).isEqualTo(Map.of("127.0.0.14", 200L));
  }
}
