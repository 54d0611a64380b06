package io.mailraft.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.nio.file.Path;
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
}
