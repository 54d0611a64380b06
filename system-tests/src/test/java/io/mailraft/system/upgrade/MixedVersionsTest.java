package io.mailraft.system.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SessionPoint;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LoadClient;
import io.mailraft.demo.cluster.NodeEnvironment;
import io.mailraft.demo.cluster.NodeLauncher;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.torture.faults.FakeClock;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A TLS cluster of this version is upgraded node by node to a {@link NextRelease} while mail flows,
 * stops halfway for more than a day, returns to this version, and is then upgraded completely.
 * Nothing is lost, and at each step all replicas are equal (I8). The new field, record kind, table
 * and key are used only after the last node is upgraded. Takes minutes.
 */
@InTier(Tier.MEMBERS)
@Needs({Prerequisite.FAKETIME, Prerequisite.PROTOC})
class MixedVersionsTest {
  private static final int MESSAGES = 200;
  private static final Pattern SOME_ROWS = Pattern.compile(NextRelease.COUNTED + "[1-9]");

  /**
   * Time that passes halfway. The second step is longer than all periods of tasks and caches, but
   * shorter than the expiry of mail.
   */
  private static final List<Duration> HALFWAY = List.of(Duration.ofHours(1), Duration.ofHours(30));

  /** A node of the next release has no ahead-of-time cache, and starts while others are busy. */
  private static final Duration START_TIMEOUT = Duration.ofMinutes(5);

  /** Mail that is open while the clocks jump looks delayed, so its senders would be notified. */
  private static final String SETTINGS =
      """
      delivery: { helo: "${node}.example", retry: [10s] }
      notifications: { default: [failure] }
      """;

  private static NodeLauncher next;

  @TempDir private Path directory;

  /** Nodes that run the next release; the others run this version. */
  private final Set<String> upgraded = ConcurrentHashMap.newKeySet();

  private final List<FakeClock> clocks = new ArrayList<>();
  private volatile boolean defersMail;

  @BeforeAll
  static void build(@TempDir Path directory) throws Exception {
    next = NextRelease.launcher(NextRelease.build(directory));
  }

  @Test
  void i2_i8_the_leader_is_upgraded_first() throws Exception {
    upgrade("mixed-leader-first", false);
  }

  @Test
  void i2_i8_the_leader_is_upgraded_last() throws Exception {
    upgrade("mixed-leader-last", true);
  }

  private void upgrade(String name, boolean leaderLast) throws Exception {
    NodeLauncher current = NodeLauncher.script();
    NodeLauncher chosen =
        (config, options) ->
            upgraded.contains(config.getFileName().toString().replace(".yaml", ""))
                ? next.launch(config, options)
                : current.launch(config, options);
    Map<String, NodeEnvironment> environments = environments();
    try (ClusterRun run =
        ClusterRun.start(
            name,
            3,
            this::action,
            options ->
                options
                    .withLauncher(chosen)
                    .withEnvironments(environments)
                    .withShards(2)
                    .withSettings(SETTINGS))) {
      exchangeMail(run);
      NodeProcess leader = run.leader();
      List<NodeProcess> order = new ArrayList<>(run.cluster.nodes());
      order.remove(leader);
      order.addFirst(leader);
      if (leaderLast) {
        Collections.reverse(order);
      }
      upgrade(run, order.get(0));
      upgrade(run, order.get(1));
      letTimePass(run);
      rollBack(run, List.of(order.get(1), order.get(0)));
      upgrade(run, order.get(0));
      upgrade(run, order.get(1));
      assertNewFeaturesUnused(run, order.get(0), order.get(2));
      upgrade(run, order.get(2));
      useNewFeatures(run, order.get(0));
      assertThisVersionRefused(run, order.get(1));
      exchangeMail(run);
    } finally {
      for (FakeClock clock : clocks) {
        clock.close();
      }
    }
  }

  /** Returns environments with different addresses, so that the nodes use TLS. */
  private Map<String, NodeEnvironment> environments() throws IOException {
    Map<String, NodeEnvironment> environments = new HashMap<>();
    for (int number = 1; number <= 3; number++) {
      FakeClock clock = FakeClock.create(directory.resolve("clock-" + number));
      clocks.add(clock);
      environments.put(
          "n" + number,
          NodeEnvironment.DEFAULT
              .withNetwork(List.of(), "127.0.0." + (number + 1), "127.0.0.1")
              .withVariables(clock.environment()));
    }
    return environments;
  }

  private SinkAction action(SessionPoint point) {
    return defersMail && point.stage() == SessionStage.RCPT
        ? SinkAction.reply("451 4.3.2 Not now")
        : SinkAction.PROCEED;
  }

  /** Upgrades a node while mail flows. */
  private void upgrade(ClusterRun run, NodeProcess node) throws Exception {
    upgraded.add(node.id());
    restart(run, node);
    exchangeMail(run);
    assertNotices(run);
  }

  /** The clocks of all nodes jump, and mail flows after each jump. */
  private void letTimePass(ClusterRun run) throws Exception {
    for (Duration passed : HALFWAY) {
      for (FakeClock clock : clocks) {
        clock.jump(passed);
      }
      exchangeMail(run);
      assertNotices(run);
    }
  }

  /**
   * Returns nodes to this version. The mail that the mixed cluster has accepted is deferred until
   * all nodes run this version.
   */
  private void rollBack(ClusterRun run, List<NodeProcess> nodes) throws Exception {
    defersMail = true;
    try (LoadClient load = run.load(MESSAGES, run.deliveryLedger.acceptedMessages())) {
      assertThat(load.await(ClusterRun.TIMEOUT)).as("failed messages").isZero();
    }
    for (NodeProcess node : nodes) {
      upgraded.remove(node.id());
      restart(run, node);
    }
    assertThat(upgraded).isEmpty();
    defersMail = false;
    run.settle();
    run.assertReplicasEqual();
    exchangeMail(run);
  }

  /** Restarts a node with its present build while mail flows. */
  private static void restart(ClusterRun run, NodeProcess node) throws Exception {
    try (LoadClient load = run.load(MESSAGES, run.deliveryLedger.acceptedMessages())) {
      run.awaitProgress(20);
      assertThat(node.stop(ClusterRun.TIMEOUT)).as("exit code of %s", node.id()).isZero();
      run.cluster.startAll(START_TIMEOUT);
      assertThat(load.await(ClusterRun.TIMEOUT)).as("failed messages").isZero();
    }
  }

  /** Every upgraded node names the nodes that hold back new features. */
  private void assertNotices(ClusterRun run) throws Exception {
    for (NodeProcess observer : run.cluster.nodes()) {
      if (upgraded.contains(observer.id())) {
        String notices = String.join("\n", run.cluster.status(observer).getNoticesList());
        for (NodeProcess other : run.cluster.nodes()) {
          assertThat(notices.contains(other.id() + " (version"))
              .as("%s in \"%s\" of %s", other.id(), notices, observer.id())
              .isEqualTo(!upgraded.contains(other.id()));
        }
      }
    }
  }

  private void assertNewFeaturesUnused(ClusterRun run, NodeProcess node, NodeProcess older)
      throws Exception {
    CommandResult rejected = applyNewKey(run, node);
    assertThat(rejected.status()).isNotZero();
    assertThat(rejected.text())
        .contains("nextRelease (line", "upgrade " + older.id() + " (version");
    for (NodeProcess each : run.cluster.nodes()) {
      assertThat(log(each)).doesNotContain(NextRelease.COUNTED);
    }
  }

  private void useNewFeatures(ClusterRun run, NodeProcess node) throws Exception {
    for (NodeProcess each : run.cluster.nodes()) {
      Await.until(
          ClusterRun.TIMEOUT,
          each.id() + " has counted marked messages",
          () -> SOME_ROWS.matcher(log(each)).find());
    }
    CommandResult applied = applyNewKey(run, node);
    assertThat(applied.status()).as(applied.text()).isZero();
    exchangeMail(run);
    assertThat(run.document()).contains(NextRelease.KEY);
  }

  private static String log(NodeProcess node) {
    try {
      return Files.readString(node.errorLog());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private CommandResult applyNewKey(ClusterRun run, NodeProcess node) throws IOException {
    Path file =
        Files.writeString(directory.resolve("document.yaml"), run.document() + NextRelease.KEY);
    return CommandResult.of(node, "config", "apply", "-f", file.toString());
  }

  /** After the upgrade of the last node, there is no way back, and the data is not damaged. */
  private void assertThisVersionRefused(ClusterRun run, NodeProcess node) throws Exception {
    assertThat(node.stop(ClusterRun.TIMEOUT)).isZero();
    long logged = Files.size(node.errorLog());
    upgraded.remove(node.id());
    node.start();
    assertThat(node.awaitExit(ClusterRun.TIMEOUT)).isNotZero();
    assertThat(Files.readString(node.errorLog()).substring((int) logged))
        .contains("start version " + NextRelease.VERSION + " or newer");
    upgraded.add(node.id());
    run.cluster.startAll(START_TIMEOUT);
  }

  /** Sends mail through every node, then compares the replicas. */
  private static void exchangeMail(ClusterRun run) throws Exception {
    try (LoadClient load = run.load(MESSAGES, run.deliveryLedger.acceptedMessages())) {
      assertThat(load.await(ClusterRun.TIMEOUT)).as("failed messages").isZero();
    }
    run.settle();
    run.assertReplicasEqual();
  }
}
