package io.mailraft.system.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.LoadClient;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.NodeDisks;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Power failures of one node, a majority or all nodes of a cluster of three, under load. Data that
 * was not synced to disk is lost.
 */
@InTier(Tier.FAULT)
@Needs(Prerequisite.LOOP_DEVICES)
class PowerCutTest {
  private static final int MESSAGES_PER_ROUND = 300;

  private enum Targets {
    ONE(1),
    MAJORITY(2),
    ALL(3);

    final int nodes;

    Targets(int nodes) {
      this.nodes = nodes;
    }
  }

  @TempDir Path directory;

  @Test
  void i1_i2_i3_accepted_messages_survive_a_power_failure() throws Exception {
    long seed = Long.getLong("mailraft.seed", new Random().nextInt(1_000_000));
    int rounds = Integer.getInteger("mailraft.rounds", Targets.values().length);
    System.err.println("seed " + seed + " (repeat with -Dmailraft.seed=" + seed + ")");
    Random random = new Random(seed);
    try (NodeDisks disks = NodeDisks.create(directory, 3);
        ClusterRun run =
            ClusterRun.start(
                "power-cut",
                3,
                SinkScript.OBEDIENT,
                options ->
                    options
                        .withEnvironments(disks.environments())
                        .withSettings(
                            ClusterRun.QUICK_RETRY + "queue: { minFreeBytes: 16MiB }\n"))) {
      List<Targets> order = new ArrayList<>();
      for (int round = 0; round < rounds; round++) {
        if (order.isEmpty()) {
          order.addAll(Arrays.asList(Targets.values()));
          Collections.shuffle(order, random);
        }
        round(run, disks, order.removeFirst(), seed * 1000 + round, random);
      }
      run.settle();
      assertThat(run.deliveryLedger.acceptedMessages()).isEqualTo(rounds * MESSAGES_PER_ROUND);
      run.assertReplicasEqual();
    }
  }

  private static void round(
      ClusterRun run, NodeDisks disks, Targets targets, long loadSeed, Random random)
      throws Exception {
    int before = run.deliveryLedger.acceptedMessages();
    int failAt = before + 20 + random.nextInt(MESSAGES_PER_ROUND / 2);
    List<NodeProcess> nodes = new ArrayList<>(run.cluster.nodes());
    Collections.shuffle(nodes, random);
    List<NodeProcess> failing = nodes.subList(0, targets.nodes);
    try (LoadClient load = run.load(MESSAGES_PER_ROUND, loadSeed)) {
      run.deliveryLedger.awaitAccepted(failAt, ClusterRun.TIMEOUT);
      NodeProcess leader = run.leader();
      for (NodeProcess node : failing) {
        if (targets == Targets.ONE) {
          run.noteFault(node, leader);
        } else {
          // Without a majority, no outcomes are committed.
          run.deliveryLedger.pathFault(node.id());
        }
      }
      disks.cutPower(failing);
      System.err.println(
          targets
              + " lost power after "
              + failAt
              + " messages: "
              + failing.stream().map(NodeProcess::id).toList());
      if (targets == Targets.ONE) {
        // The other nodes accept mail before the failed one restarts.
        run.deliveryLedger.awaitAccepted(
            Math.min(before + MESSAGES_PER_ROUND, run.deliveryLedger.acceptedMessages() + 50),
            ClusterRun.TIMEOUT);
      }
      run.cluster.startAll(ClusterRun.TIMEOUT);
      assertThat(load.await(ClusterRun.TIMEOUT)).as("failed messages").isZero();
    }
  }
}
