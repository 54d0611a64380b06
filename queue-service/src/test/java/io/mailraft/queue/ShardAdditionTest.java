package io.mailraft.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.value.HostPort;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.cluster.ClusterMembers;
import io.mailraft.queue.model.QueueSettings;
import io.mailraft.queue.recovery.Rejoin;
import io.mailraft.replication.TestTimeout;
import io.mailraft.replication.raft.member.Member;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Shards that are added while the nodes run. */
@InTier(Tier.CLUSTER)
final class ShardAdditionTest {
  @TempDir Path directory;

  @Test
  void all_nodes_store_and_deliver_the_mail_of_added_shards() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 1).startAll()) {
      cluster.running().forEach(node -> cluster.sink(node).manner(Sink.Manner.DELIVER));
      cluster.stop("n3");
      ClusterMembers members = cluster.queue("n1").members();
      assertThat(members.addShards(3)).isTrue();
      cluster.awaitShards(3);
      assertThat(members.addShards(3)).isFalse();
      assertThatThrownBy(() -> members.addShards(2)).hasMessageContaining("cannot be reduced");
      assertThatThrownBy(() -> members.addShards(17)).hasMessageContaining("at most 16");

      // A node that was down, and one with an empty storage. Their settings still say one shard.
      cluster.start("n3");
      cluster.awaitShards(3);
      int messages = submitToAllShards(cluster);
      // Otherwise n2 could lose outcomes with its journal, and cause duplicates.
      cluster.awaitEmpty();
      cluster.stop("n2");
      QueueSettings emptied = cluster.settings("n2");
      assertThat(Rejoin.moveAside(emptied)).isPresent();
      Rejoin.catchUp(emptied, InstantSource.system(), progress -> {});
      cluster.start("n2");
      cluster.awaitShards(3);
      cluster.stop("n1"); // The two others are the majority of each shard.
      messages += submitToAllShards(cluster);
      cluster.start("n1");
      cluster.awaitEmpty();
      assertThat(cluster.delivered()).isEqualTo(messages);
      assertThat(cluster.queue("n1").health().verifyState(TestTimeout.MAX))
          .hasSize(12)
          .allMatch(replica -> replica.error().isEmpty());
    }
  }

  /** Submits messages with one recipient until each shard has one. Returns their number. */
  private static int submitToAllShards(QueueCluster cluster) throws Exception {
    Set<Integer> shards = new HashSet<>();
    int messages = 0;
    while (shards.size() < 3) {
      for (String node : cluster.running()) {
        shards.add(QueueCluster.submit(cluster.queue(node), QueueCluster.body(100), 1).shard());
        messages++;
      }
    }
    return messages;
  }

  @Test
  void shards_and_members_do_not_change_at_the_same_time() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 1).startAll()) {
      ClusterMembers members = cluster.queue("n1").members();
      members.add("n9", HostPort.parse("127.0.0.1:9"), "", Optional.empty(), Set.of());
      assertThatThrownBy(() -> members.addShards(2)).hasMessageContaining("node n9 joins");
      assertThat(members.remove("n9", false)).isTrue();
      cluster.awaitState("n9", Member.State.REMOVED);

      assertThat(members.addShards(2)).isTrue();
      cluster.join("n2", Optional.empty());
      cluster.awaitState("n2", Member.State.ACTIVE);
      cluster.awaitShards(2);
    }
  }
}
