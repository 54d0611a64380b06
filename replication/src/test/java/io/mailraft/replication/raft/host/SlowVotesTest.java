package io.mailraft.replication.raft.host;

import com.google.common.util.concurrent.Uninterruptibles;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.replication.raft.TestCluster;
import io.mailraft.replication.raft.group.GroupReplica;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.ratis.server.storage.RaftStorageImpl;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.server.storage.RaftStorageMetadataFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Elections while disks are slow. */
@InTier(Tier.CLUSTER)
class SlowVotesTest {
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(1);

  /** Exceeds two election timeouts, and the deadline that Ratis gives to a request. */
  private static final Duration WRITE = Duration.ofMillis(3_200);

  @Test
  void a_group_with_slow_disks_commits_after_a_transfer_and_after_the_loss_of_its_leader(
      @TempDir Path directory) throws IOException {
    try (ScheduledCluster cluster = new ScheduledCluster(directory, 3, ELECTION_TIMEOUT)) {
      cluster.found();
      cluster.makeLeader(cluster.node(1));
      cluster.verify();
      for (int number = 1; number <= 3; number++) {
        slowDown(cluster, cluster.node(number));
      }

      cluster.makeLeader(cluster.node(2));
      cluster.verify();

      cluster.stop(cluster.node(2));
      cluster.verify();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 5})
  void a_candidate_with_a_fast_disk_gets_the_deciding_vote_from_a_slow_one(
      int size, @TempDir Path directory) throws IOException {
    try (ScheduledCluster cluster = new ScheduledCluster(directory, size, ELECTION_TIMEOUT)) {
      String slow = cluster.node(size);
      cluster.found();
      cluster.makeLeader(cluster.node(1));
      cluster.verify();
      slowDown(cluster, slow);
      // With a shorter log, the slow node cannot win an election itself.
      cluster.filter(message -> !message.involves(slow));
      cluster.commit();

      for (int number = size / 2; number >= 1; number--) {
        cluster.stop(cluster.node(number));
      }
      cluster.filter(_ -> true);

      cluster.verify();
    }
  }

  @Test
  void a_leader_with_a_slow_disk_hands_over_to_the_only_other_node(@TempDir Path directory)
      throws IOException {
    try (ScheduledCluster cluster = new ScheduledCluster(directory, 3, ELECTION_TIMEOUT)) {
      cluster.found();
      cluster.makeLeader(cluster.node(1));
      cluster.verify();
      slowDown(cluster, cluster.node(1));
      cluster.stop(cluster.node(3));
      GroupReplica leader = (GroupReplica) cluster.group(cluster.node(1)).orElseThrow();

      // This election has no pre-votes.
      LeadershipTransfer.giveUp(leader, leader.division().orElseThrow(), List.of(cluster.node(2)));

      TestCluster.await("successor", () -> cluster.leads(cluster.node(2)));
      cluster.verify();
    }
  }

  private static void slowDown(ScheduledCluster cluster, String node) {
    GroupReplica replica = (GroupReplica) cluster.group(node).orElseThrow();
    var storage = (RaftStorageImpl) replica.division().orElseThrow().getRaftStorage();
    storage.setMetadataFile(new SlowFile(storage.getMetadataFile()));
  }

  private record SlowFile(RaftStorageMetadataFile file) implements RaftStorageMetadataFile {
    @Override
    public RaftStorageMetadata getMetadata() throws IOException {
      return file.getMetadata();
    }

    @Override
    public void persist(RaftStorageMetadata next) throws IOException {
      if (!next.equals(file.getMetadata())) {
        file.persist(next);
        Uninterruptibles.sleepUninterruptibly(WRITE);
      }
    }
  }
}
