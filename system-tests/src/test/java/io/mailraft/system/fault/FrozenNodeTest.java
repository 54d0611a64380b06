package io.mailraft.system.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.PauseAtFinalDot;
import io.mailraft.testkit.cluster.LoadClient;
import io.mailraft.testkit.cluster.NodeProcess;
import org.junit.jupiter.api.Test;

/**
 * A node is frozen between the final dot of a delivery and the 250 of the remote host, for longer
 * than its lease. Its claims move to other nodes while the 250 is in its socket buffer.
 */
@InTier(Tier.FAULT)
class FrozenNodeTest {
  private static final int MESSAGES = 300;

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
}
