package io.mailraft.system.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.client.UnreachableException;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LoadClient;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.PauseAtFinalDot;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A node whose process is stopped, while its sockets stay open. */
@InTier(Tier.FAULT)
class FrozenNodeTest {
  private static final int MESSAGES = 300;

  /**
   * The node is frozen between the final dot of a delivery and the 250 of the remote host. Its
   * claims move to other nodes while the 250 is in its socket buffer.
   */
  @Test
  void i4_i6_after_its_lease_expired_a_node_duplicates_only_its_claimed_deliveries()
      throws Exception {
    PauseAtFinalDot script = new PauseAtFinalDot();
    try (ClusterRun run = ClusterRun.start("frozen-node", 3, script, options -> options)) {
      NodeProcess leader = run.leader();
      NodeProcess frozen;
      try (LoadClient load = run.load(MESSAGES, 71)) {
        run.deliveryLedger.awaitAccepted(50, ClusterRun.TIMEOUT);
        PauseAtFinalDot.Pause paused = script.pauseNext();
        frozen = run.cluster.node(paused.awaitNode());
        run.noteFault(frozen, leader);
        frozen.pause();
        paused.release();
        NodeProcess observer = run.leader();
        assertThat(observer).isNotSameAs(frozen);
        run.awaitLeaseExpiry(observer, frozen);
        run.noteFault(frozen, leader);
        frozen.resume();
        run.cluster.awaitReady(frozen, ClusterRun.TIMEOUT);
        assertThat(load.await(ClusterRun.TIMEOUT)).as("failed messages").isZero();
      }
      // A duplicate is possible, but not certain. The ledger allows only explained ones.
      run.settle();
      run.assertReplicasEqual();
    }
  }

  /**
   * The start waits for the frozen node, and reads the answer of the other node only afterwards.
   * Health reports have brought newer marks of its storage by then.
   */
  @Test
  @InTier(Tier.SICK_NODES)
  void i14_a_former_leader_with_uncommitted_entries_starts_while_a_node_is_frozen()
      throws Exception {
    try (ClusterRun run = ClusterRun.start("start-with-frozen-node", 3)) {
      NodeProcess former = run.cluster.awaitLeader("control", ClusterRun.TIMEOUT);
      List<NodeProcess> others =
          run.cluster.nodes().stream().filter(node -> !node.equals(former)).toList();
      for (NodeProcess node : others) {
        node.kill();
      }
      // Until it steps down, the leader appends renewals of its lease.
      Await.until(ClusterRun.TIMEOUT, "the leader steps down", () -> leadsNoGroup(run, former));
      former.kill();
      for (NodeProcess node : others) {
        node.start();
      }
      for (NodeProcess node : others) {
        run.cluster.awaitReady(node, ClusterRun.TIMEOUT);
      }
      others.getFirst().pause();

      former.start();

      run.cluster.awaitReady(former, ClusterRun.TIMEOUT);
      others.getFirst().resume();
      run.assertReplicasEqual();
    }
  }

  private static boolean leadsNoGroup(ClusterRun run, NodeProcess node) {
    try {
      return run.cluster.status(node).getGroupsList().stream()
          .noneMatch(group -> group.getLeader().equals(node.id()));
    } catch (UnreachableException e) {
      return false; // The caller asks again.
    }
  }
}
