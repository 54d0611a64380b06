package io.mailraft.system.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.cluster.LoadClient;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import org.junit.jupiter.api.Test;

/** A leader is frozen for longer than its lease and then continues. */
@InTier(Tier.FAULT)
class FrozenLeaderTest {
  private static final int MESSAGES = 300;

  @Test
  void i5_a_frozen_leader_loses_its_lease_and_no_message_is_lost_or_duplicated() throws Exception {
    try (ClusterRun run = ClusterRun.start("frozen-leader", 3)) {
      NodeProcess leader = run.leader();
      try (LoadClient load = run.load(MESSAGES, 5)) {
        run.deliveryLedger.awaitAccepted(50, ClusterRun.TIMEOUT);
        run.deliveryLedger.pathFault(leader.id());
        leader.pause();
        NodeProcess successor = run.leader();
        assertThat(successor).isNotSameAs(leader);
        run.awaitLeaseExpiry(successor, leader);
        run.deliveryLedger.pathFault(leader.id());
        leader.resume();
        run.cluster.awaitReady(leader, ClusterRun.TIMEOUT);
        assertThat(load.await(ClusterRun.TIMEOUT)).as("failed messages").isZero();
      }
      run.settle();
      run.assertReplicasEqual();
      try (SmtpClientSession session = run.session(leader)) {
        session.quit();
      }
    }
  }
}
