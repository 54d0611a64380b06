package io.mailraft.queue.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.raft.auth.RaftPortFilter;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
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

  @Test
  void commit_index_is_limited_to_the_last_entry_of_the_request() {
    AppendEntriesRequestProto none =
        AppendEntriesRequestProto.newBuilder().setLeaderCommit(7).build();
    assertThat(RaftPortFilter.limitCommitIndex(none).getLeaderCommit()).isEqualTo(NONE);
    AppendEntriesRequestProto two =
        none.toBuilder()
            .addEntries(LogEntryProto.newBuilder().setIndex(0))
            .addEntries(LogEntryProto.newBuilder().setIndex(1))
            .build();
    assertThat(RaftPortFilter.limitCommitIndex(two).getLeaderCommit()).isEqualTo(1);
    AppendEntriesRequestProto behind = two.toBuilder().setLeaderCommit(0).build();
    assertThat(RaftPortFilter.limitCommitIndex(behind)).isEqualTo(behind);
    AppendEntriesRequestProto after =
        two.toBuilder()
            .setPreviousLog(org.apache.ratis.proto.RaftProtos.TermIndexProto.getDefaultInstance())
            .build();
    assertThat(RaftPortFilter.limitCommitIndex(after)).isSameAs(after);
  }
}
