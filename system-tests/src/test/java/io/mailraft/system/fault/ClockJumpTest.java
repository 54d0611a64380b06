package io.mailraft.system.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.client.UnreachableException;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LoadClient;
import io.mailraft.demo.cluster.NodeEnvironment;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.RunsAlone;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.torture.faults.FakeClock;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The wall clock of a node jumps by a day under load. A fifth of the deliveries is deferred. */
@InTier(Tier.ZONES)
@Needs(Prerequisite.FAKETIME)
@RunsAlone
class ClockJumpTest {
  private static final int MESSAGES = 100;
  private static final int SUBMISSIONS = 5;
  private static final List<Duration> JUMPS =
      List.of(Duration.ofDays(1), Duration.ofDays(-1), Duration.ofDays(-1), Duration.ofDays(1));

  @TempDir Path directory;

  private final Map<String, FakeClock> clocks = new HashMap<>();
  private final List<String> ids = new ArrayList<>();

  private Map<String, NodeEnvironment> environments() throws IOException {
    Map<String, NodeEnvironment> environments = new HashMap<>();
    for (String node : List.of("n1", "n2", "n3")) {
      FakeClock clock = FakeClock.create(directory.resolve(node + ".clock"));
      clocks.put(node, clock);
      environments.put(node, NodeEnvironment.DEFAULT.withVariables(clock.environment()));
    }
    return environments;
  }

  private static SinkScript deferringEveryFifth() {
    AtomicInteger recipients = new AtomicInteger();
    return point ->
        point.stage() == SessionStage.RCPT && recipients.incrementAndGet() % 5 == 0
            ? SinkAction.reply("451 4.3.2 Not now")
            : SinkAction.PROCEED;
  }

  @Test
  void i2_i5_i14_leases_retries_and_ids_are_correct_after_clock_jumps_of_a_day() throws Exception {
    Map<String, NodeEnvironment> environments = environments();
    try (ClusterRun run =
        ClusterRun.start(
            "clock-jump",
            3,
            deferringEveryFifth(),
            options ->
                options.withEnvironments(environments).withSettings(ClusterRun.QUICK_RETRY))) {
      int seed = 41;
      for (NodeProcess target : List.of(run.leader(), run.follower())) {
        for (Duration jump : JUMPS) {
          round(run, target, jump, seed++);
        }
      }
      run.settle();
      assertThat(ids).doesNotHaveDuplicates();
      run.assertReplicasEqual();
    }
  }

  @Test
  void i2_no_message_expires_if_the_clocks_of_two_nodes_differ_by_two_days() throws Exception {
    Map<String, NodeEnvironment> environments = environments();
    try (ClusterRun run =
            ClusterRun.start(
                "clocks-apart",
                3,
                deferringEveryFifth(),
                options ->
                    options
                        .withEnvironments(environments)
                        .withSettings("delivery: { retry: [1s], expireAfter: 2d }\n"));
        LoadClient load = run.load(MESSAGES, 61)) {
      run.awaitProgress(20);
      // By their wall clocks, the age of a message that one node accepts and the other one defers
      // exceeds the default expiry.
      Objects.requireNonNull(clocks.get("n1")).jump(Duration.ofDays(-1));
      Objects.requireNonNull(clocks.get("n2")).jump(Duration.ofDays(1));
      assertThat(load.await(ClusterRun.TIMEOUT)).as("failed messages").isZero();
      try (LoadClient more = run.load(MESSAGES, 62)) {
        assertThat(more.await(ClusterRun.TIMEOUT)).as("failed messages").isZero();
      }
      run.settle();
      run.assertReplicasEqual();
    }
  }

  private void round(ClusterRun run, NodeProcess target, Duration jump, int seed) throws Exception {
    FakeClock clock = Objects.requireNonNull(clocks.get(target.id()));
    NodeProcess leader = run.leader();
    try (LoadClient load = run.load(MESSAGES, seed)) {
      run.awaitProgress(20);
      clock.jump(jump);
      Await.until(
          ClusterRun.TIMEOUT,
          target.id() + " has the new time",
          () -> isReported(run, leader, target) != clock.offset().isZero());
      System.err.println(
          target.id()
              + (target == leader ? " (leader)" : "")
              + " has the clock offset "
              + clock.offset());
      for (NodeProcess node : run.cluster.nodes()) {
        submit(run, node, seed);
      }
      assertThat(load.await(ClusterRun.TIMEOUT)).as("failed messages").isZero();
    }
    // Deferred deliveries arrive before the next jump, because retries do not depend on the wall
    // clock.
    run.deliveryLedger.awaitAllArrived(ClusterRun.TIMEOUT);
    assertThat(run.leader()).as("leader").isSameAs(leader);
    assertThat(run.cluster.status(leader).getNodesList())
        .as("leases")
        .allMatch(node -> node.getLive());
    assertThat(run.cluster.status(leader).getNoticesList())
        .noneMatch(notice -> notice.contains("time of the queue"));
  }

  private static boolean isReported(ClusterRun run, NodeProcess observer, NodeProcess node) {
    try {
      return run.cluster.status(observer).getNodesList().stream()
          .anyMatch(status ->
              status.getName().equals(node.id()) && status.getFaultsList().contains("wrong-clock"));
    } catch (UnreachableException e) {
      throw new AssertionError("no status from " + observer.id(), e);
    }
  }

  private void submit(ClusterRun run, NodeProcess node, int seed) throws Exception {
    int number = Integer.parseInt(node.id().substring(1)) * 1000;
    try (SmtpClientSession session = run.session(node)) {
      for (int i = 0; i < SUBMISSIONS; i++) {
        TestMessage message = TestMessage.of(seed + 1000, number + i, 500, 1);
        run.deliveryLedger.planned(message);
        assertThat(session.submit(message))
            .isInstanceOfSatisfying(
                SmtpClientSession.Submitted.Accepted.class,
                answer -> {
                  String text = answer.reply().text();
                  ids.add(text.substring(text.lastIndexOf(' ') + 1));
                });
        run.deliveryLedger.accepted(message, node.id(), Duration.ZERO);
      }
      session.quit();
    }
  }
}
