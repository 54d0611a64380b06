package io.mailraft.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests of a follower with successive leaders, which the test simulates. */
@InTier(Tier.CLUSTER)
class AppendTest {
  private static final long NONE = -1;

  @TempDir Path directory;

  @Test
  void i1_i8_heartbeat_of_another_leader_does_not_commit_an_entry_that_only_this_node_has()
      throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 3).asMembers()) {
      cluster.start("n1");
      try (SimulatedLeaders leader = new SimulatedLeaders(cluster)) {
        assertThat(leader.append("n2", 1000, NONE, leader.entry(1000, 0)))
            .satisfies(reply -> assertThat(reply.getResult()).isEqualTo(AppendResult.SUCCESS));

        // Another leader has committed five entries, which this node does not have yet.
        AppendEntriesReplyProto alive = leader.append("n3", 2000, 5);
        assertThat(alive.getFollowerCommit()).isEqualTo(NONE);
        assertThat(cluster.group("n1").applied().index()).isEqualTo(NONE);

        AppendEntriesReplyProto accepted = leader.append("n3", 2000, 5, leader.entry(2000, 0));
        assertThat(accepted.getResult()).isEqualTo(AppendResult.SUCCESS);
        assertThat(accepted.getNextIndex()).isEqualTo(1);
        TestCluster.await("entry 0", () -> cluster.group("n1").applied().index() == 0);
        assertThat(cluster.group("n1").applied().term()).isEqualTo(2000);
      }
    }
  }
}
