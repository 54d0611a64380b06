package io.mailraft.queue.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.raft.auth.RaftPortFilter;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests of a member whose log is empty, because no leader has sent an entry yet. */
@InTier(Tier.CLUSTER)
class EmptyVoterTest {
  @TempDir Path directory;

  @Test
  void a_member_with_an_empty_log_elects_the_node_with_all_entries() throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 3).asMembers()) {
      cluster.start("n1");
      cluster.start("n2");
      for (int i = 0; i < 5; i++) {
        cluster.propose(TestCluster.token(i));
      }
      cluster.settle();
      // The third node opens its group only now, and the only leader that could send it entries is
      // down.
      cluster.stop(cluster.leader());
      String remaining = cluster.running().getFirst();
      cluster.start("n3");

      cluster.propose(TestCluster.token(5));
      assertThat(cluster.leader()).isEqualTo(remaining);
      cluster.settle();
      assertThat(LedgerStateMachine.tokens(cluster.group("n3").view())).hasSize(6);
    }
  }

  @Test
  void only_the_last_entry_of_an_empty_log_is_removed_from_a_vote() {
    RequestVoteReplyProto bare = RequestVoteReplyProto.newBuilder().setTerm(7).build();
    assertThat(RaftPortFilter.withoutEmptyLog(bare)).isSameAs(bare);
    assertThat(RaftPortFilter.withoutEmptyLog(bare.toBuilder().setLastEntry(last(0, -1)).build()))
        .isEqualTo(bare);
    RequestVoteReplyProto some = bare.toBuilder().setLastEntry(last(1, 0)).build();
    assertThat(RaftPortFilter.withoutEmptyLog(some)).isSameAs(some);
  }

  private static TermIndexProto last(long term, long index) {
    return TermIndexProto.newBuilder().setTerm(term).setIndex(index).build();
  }
}
