package io.mailraft.replication.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.replication.raft.SimulatedLeaders;
import io.mailraft.replication.raft.TestCluster;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Test of a follower whose leader, simulated by the test, fails during a snapshot transfer. */
@InTier(Tier.CLUSTER)
class StuckFollowerTest {
  @TempDir Path directory;

  @Test
  void a_follower_that_rejected_a_snapshot_chunk_still_starts_elections() throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 3).asMembers()) {
      cluster.start("n1");
      try (SimulatedLeaders leader = new SimulatedLeaders(cluster)) {
        assertThat(leader.append("n3", 1000, -1, leader.entry(1000, 0)).getResult())
            .isEqualTo(AppendResult.SUCCESS);
        // The earlier chunks are missing.
        assertThat(leader.chunk("n3", 1000, 5))
            .failsWithin(20, TimeUnit.SECONDS)
            .withThrowableThat()
            .withMessageContaining("chunk index 5");
      }
      // n2 does not have the entry of n1, so only n1 can become leader.
      cluster.start("n2");
      assertThat(cluster.leader()).isEqualTo("n1");
      cluster.propose(TestCluster.token(1));
      cluster.settle();
    }
  }
}
