package io.mailraft.system.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.cluster.LoadClient;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.RunsAlone;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import io.mailraft.system.cluster.UsesThreeNodes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * SIGTERM under load: for one node after another, for all nodes at once, and while other nodes are
 * frozen.
 */
@UsesThreeNodes
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@RunsAlone
class GracefulStopTest {
  private static final int MESSAGES = 400;

  private static final Duration STOP_TIME_MAX = Duration.ofSeconds(10);

  private final ClusterRun run = ClusterRun.reuse("graceful-stop", 3);

  GracefulStopTest() throws Exception {}

  @AfterAll
  void close() throws Exception {
    run.close();
  }

  @BeforeEach
  void startNodes() throws Exception {
    run.cluster.startAll(ClusterRun.TIMEOUT);
  }

  @Test
  void i2_a_rolling_restart_loses_and_duplicates_no_messages() throws Exception {
    int before = run.deliveryLedger.acceptedMessages();
    try (LoadClient load = run.load(MESSAGES, 31)) {
      int accepted = before + 50;
      for (NodeProcess node : run.cluster.nodes()) {
        run.deliveryLedger.awaitAccepted(accepted, ClusterRun.TIMEOUT);
        assertThat(node.stop(STOP_TIME_MAX)).as("exit code of %s", node.id()).isZero();
        run.cluster.startAll(ClusterRun.TIMEOUT);
        accepted = Math.min(before + MESSAGES, run.deliveryLedger.acceptedMessages() + 50);
      }
      assertThat(load.await(ClusterRun.TIMEOUT)).as("failed messages").isZero();
    }
    run.settle();
    run.assertReplicasEqual();
  }

  @Test
  void i2_i10_all_nodes_stop_in_time_and_no_message_or_document_is_lost() throws Exception {
    run.apply(run.document() + "blocklistPause: 5h\n");
    String history = CommandResult.expect(0, run.cluster.node("n1"), "config", "history");
    try (LoadClient load = run.load(MESSAGES, 32)) {
      run.awaitProgress(50);
      run.cluster.nodes().forEach(node -> run.deliveryLedger.pathFault(node.id()));
      stop(run.cluster.nodes());
      run.cluster.nodes().forEach(node -> run.deliveryLedger.pathFault(node.id()));
      run.cluster.startAll(ClusterRun.TIMEOUT);
      assertThat(load.await(ClusterRun.TIMEOUT)).as("failed messages").isZero();
    }
    for (NodeProcess node : run.cluster.nodes()) {
      assertThat(CommandResult.expect(0, node, "config", "history")).isEqualTo(history);
      assertThat(CommandResult.expect(0, node, "config", "get")).contains("blocklistPause: 5h");
    }
    run.settle();
    run.assertReplicasEqual();
  }

  @Test
  @InTier(Tier.SICK_NODES)
  void i2_a_node_stops_in_time_while_the_other_nodes_are_frozen() throws Exception {
    try (LoadClient load = run.load(MESSAGES, 33)) {
      run.awaitProgress(50);
      NodeProcess leader = run.leader();
      run.cluster.nodes().forEach(node -> run.deliveryLedger.pathFault(node.id()));
      for (NodeProcess node : run.cluster.nodes()) {
        if (node != leader) {
          node.pause();
        }
      }
      stop(List.of(leader));
      for (NodeProcess node : run.cluster.nodes()) {
        if (node != leader) {
          node.resume();
        }
      }
      run.cluster.nodes().forEach(node -> run.deliveryLedger.pathFault(node.id()));
      run.cluster.startAll(ClusterRun.TIMEOUT);
      assertThat(load.await(ClusterRun.TIMEOUT)).as("failed messages").isZero();
    }
    run.settle();
    run.assertReplicasEqual();
  }

  /** Stops all nodes at the same time, and checks that each exits with status 0. */
  private static void stop(List<NodeProcess> nodes) throws Exception {
    List<Future<Integer>> codes = new ArrayList<>();
    try (ExecutorService each = Executors.newVirtualThreadPerTaskExecutor()) {
      for (NodeProcess node : nodes) {
        codes.add(each.submit(() -> node.stop(STOP_TIME_MAX)));
      }
      for (Future<Integer> code : codes) {
        assertThat(code.get()).as("exit code").isZero();
      }
    }
  }
}
