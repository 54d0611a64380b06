package io.mailraft.system.recovery;

import static io.mailraft.system.cluster.ClusterRun.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Stopwatch;
import io.mailraft.api.admin.StatusResponse;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LoadClient;
import io.mailraft.demo.cluster.NodeEnvironment;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.RunsAlone;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.torture.faults.NodeNetwork;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Six nodes in three racks, with a round trip of 20 ms. Each rack goes silent in turn, as after a
 * power failure.
 */
@InTier(Tier.SICK_NODES)
@Needs(Prerequisite.NETWORK_NAMESPACES)
@RunsAlone
class RackLossTest {
  private static final List<String> NODES = List.of("n1", "n2", "n3", "n4", "n5", "n6");

  @Test
  void i14_mail_flows_without_any_one_rack() throws Exception {
    try (NodeNetwork network = NodeNetwork.create(NODES)) {
      Map<String, NodeEnvironment> environments = new HashMap<>();
      for (String node : NODES) {
        environments.put(
            node,
            NodeEnvironment.DEFAULT
                .withNetwork(network.prefix(node), network.address(node), network.loopback(node))
                .withVariables(Map.of("MAILRAFT_CONFIG_NODE_RACK", "r" + NODES.indexOf(node) / 2)));
      }
      // Without racks, shard-0 would be on n1, n2 and n3, and shard-1 on the others.
      try (ClusterRun run =
          ClusterRun.start(
              "racks",
              6,
              SinkScript.OBEDIENT,
              network.address(),
              options -> options.withEnvironments(environments).withShards(2).withReplicas(3))) {
        for (int rack = 0; rack < 3; rack++) {
          network.delayAll(20);
          lose(run, network, rack);
          network.heal();
        }
        run.cluster.startAll(TIMEOUT);
        run.settle();
        assertThat(run.cluster.verifyState(TIMEOUT).getEqual()).isTrue();
      }
    }
  }

  private static void lose(ClusterRun run, NodeNetwork network, int rack) throws Exception {
    List<String> lost = NODES.subList(2 * rack, 2 * rack + 2);
    List<NodeProcess> others =
        run.cluster.nodes().stream().filter(node -> !lost.contains(node.id())).toList();
    run.cluster.startAll(TIMEOUT);
    awaitSummary(run, others.getFirst(), "Survives the loss of any one node or rack");
    try (LoadClient load = run.load(400, rack)) {
      run.awaitProgress(100);
      for (String node : lost) {
        run.deliveryLedger.pathFault(node);
        network.cut(node);
      }
      Stopwatch outage = Stopwatch.createStarted();
      for (String node : lost) {
        run.cluster.node(node).kill();
      }
      for (NodeProcess node : others) {
        run.accepted(node, TestMessage.of(10L + rack, others.indexOf(node), 1000, 1));
      }
      Duration accepting = outage.elapsed();
      run.deliveryLedger.awaitAllArrived(TIMEOUT);
      System.err.println(
          "without "
              + lost
              + ": all others accept after "
              + accepting
              + ", no mail waits after "
              + outage.elapsed());
      assertThat(accepting).isLessThan(Duration.ofSeconds(15));
      assertThat(outage.elapsed()).isLessThan(Duration.ofSeconds(90));
      assertThat(load.await(TIMEOUT)).isZero();
    }
    awaitSummary(run, others.getFirst(), "One more failure stops mail");
    run.deliveryLedger.awaitAllArrived(TIMEOUT);
  }

  private static void awaitSummary(ClusterRun run, NodeProcess node, String summary)
      throws Exception {
    Await.until(
        TIMEOUT,
        summary,
        () -> {
          try {
            StatusResponse status = run.cluster.status(node);
            return status.getTolerance().getSummary().equals(summary)
                && status.getGroupsList().stream()
                    .allMatch(group -> group.getCopyingCount() + group.getLeavingCount() == 0);
          } catch (UnreachableException e) {
            return false;
          }
        });
  }
}
