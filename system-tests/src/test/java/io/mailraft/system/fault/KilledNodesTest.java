package io.mailraft.system.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LoadClient;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.PauseAtFinalDot;
import io.mailraft.system.cluster.UsesThreeNodes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Nodes of a cluster of three are killed with SIGKILL: one or all. */
@UsesThreeNodes
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class KilledNodesTest {
  private static final int MESSAGES_PER_ROUND = 300;

  private enum Target {
    LEADER,
    FOLLOWER,
    DELIVERING,
    ALL
  }

  private final PauseAtFinalDot script = new PauseAtFinalDot();
  private final ClusterRun run;

  KilledNodesTest() throws Exception {
    run = ClusterRun.reuse("killed-nodes", 3, script);
  }

  @AfterAll
  void stop() throws Exception {
    run.close();
  }

  @BeforeEach
  void startNodes() throws Exception {
    run.cluster.startAll(ClusterRun.TIMEOUT);
  }

  @Test
  void a_submission_during_an_election_gets_250_from_the_new_leader() throws Exception {
    NodeProcess leader = run.leader();
    NodeProcess follower = run.follower();
    TestMessage testMessage = TestMessage.of(11, 1, 2000, 3);
    run.deliveryLedger.planned(testMessage);
    try (SmtpClientSession session = run.session(follower)) {
      assertThat(session.command("MAIL FROM:<" + testMessage.mailFrom() + ">").code())
          .isEqualTo(250);
      for (String recipient : testMessage.recipients()) {
        assertThat(session.command("RCPT TO:<" + recipient + ">").code()).isEqualTo(250);
      }
      assertThat(session.command("DATA").code()).isEqualTo(354);
      session.content(testMessage.content());
      session.flush();

      leader.kill();
      SmtpClientSession.Reply reply = session.command(".");
      assertThat(reply.code()).as("%s", reply).isEqualTo(250);
      assertThat(reply.text()).containsPattern("[0-9a-f]{18}");
      run.deliveryLedger.accepted(testMessage, follower.id(), Duration.ZERO);
      assertThat(session.command("NOOP").code()).isEqualTo(250);
      session.quit();
    }
    run.settle();
  }

  @Test
  void an_election_is_not_reported_as_a_lost_majority() throws Exception {
    NodeProcess leader = run.leader();
    NodeProcess follower = run.follower();
    Set<String> kinds = new HashSet<>();
    leader.kill();
    Await.until(
        ClusterRun.TIMEOUT,
        "the killed node is reported",
        () -> {
          ClusterRun.problems(follower).forEach(problem -> kinds.add(problem.getKind()));
          return kinds.contains("node-down");
        });
    assertThat(kinds).doesNotContain("no-majority");
  }

  @Test
  @InTier(Tier.VOLUME)
  void i2_no_message_is_lost_if_nodes_are_killed() throws Exception {
    long seed = Long.getLong("mailraft.seed", new Random().nextInt(1_000_000));
    int rounds = Integer.getInteger("mailraft.rounds", Target.values().length);
    System.err.println("seed " + seed + " (repeat with -Dmailraft.seed=" + seed + ")");
    Random random = new Random(seed);
    int before = run.deliveryLedger.acceptedMessages();
    List<Target> order = new ArrayList<>();
    for (int round = 0; round < rounds; round++) {
      if (order.isEmpty()) {
        order.addAll(Arrays.asList(Target.values()));
        Collections.shuffle(order, random);
      }
      round(order.removeFirst(), seed * 1000 + round, random);
    }
    run.settle();
    assertThat(run.deliveryLedger.acceptedMessages() - before)
        .isEqualTo(rounds * MESSAGES_PER_ROUND);
    run.assertReplicasEqual();
  }

  private void round(Target target, long loadSeed, Random random) throws Exception {
    int before = run.deliveryLedger.acceptedMessages();
    int killAt = before + 20 + random.nextInt(MESSAGES_PER_ROUND / 2);
    // Before the load, because a fast cluster delivers all messages within a moment.
    Optional<PauseAtFinalDot.Pause> pause =
        target == Target.DELIVERING ? Optional.of(script.pauseNext()) : Optional.empty();
    try (LoadClient load = run.load(MESSAGES_PER_ROUND, loadSeed)) {
      run.deliveryLedger.awaitAccepted(killAt, ClusterRun.TIMEOUT);
      List<NodeProcess> killed =
          switch (target) {
            case LEADER -> kill(List.of(run.leader()));
            case FOLLOWER -> kill(List.of(run.follower()));
            case DELIVERING -> killBeforeReply(pause.orElseThrow());
            case ALL -> kill(run.cluster.nodes());
          };
      System.err.println(
          target
              + " killed after "
              + killAt
              + " messages: "
              + killed.stream().map(NodeProcess::id).toList());
      if (target != Target.ALL) {
        // The other nodes accept mail before the killed one restarts.
        run.deliveryLedger.awaitAccepted(
            Math.min(before + MESSAGES_PER_ROUND, run.deliveryLedger.acceptedMessages() + 50),
            ClusterRun.TIMEOUT);
      }
      run.cluster.startAll(ClusterRun.TIMEOUT);
      assertThat(load.await(ClusterRun.TIMEOUT)).as("failed messages").isZero();
    }
  }

  private List<NodeProcess> kill(List<NodeProcess> targets) throws Exception {
    NodeProcess leader = run.leader();
    for (NodeProcess node : targets) {
      recordFault(node, leader);
    }
    for (NodeProcess node : targets) {
      node.kill();
    }
    return targets;
  }

  private List<NodeProcess> killBeforeReply(PauseAtFinalDot.Pause pause) throws Exception {
    NodeProcess leader = run.leader();
    NodeProcess node = run.cluster.node(pause.awaitNode());
    recordFault(node, leader);
    node.kill();
    pause.release();
    return List.of(node);
  }

  private void recordFault(NodeProcess node, NodeProcess leader) {
    if (node == leader) {
      run.deliveryLedger.pathFault(node.id());
    } else {
      run.deliveryLedger.nodeFault(node.id());
    }
  }
}
