package io.mailraft.queue.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.Queue;
import io.mailraft.queue.QueueCluster;
import io.mailraft.queue.Sink;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.ReplicaChecksum;
import io.mailraft.replication.TestTimeout;
import io.mailraft.replication.raft.member.Member;
import io.mailraft.runtime.file.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two of three nodes are lost, and the third one continues alone. */
@InTier(Tier.CLUSTER)
final class RecoveryTest {
  private static final int MESSAGES = 20;

  @TempDir Path directory;

  @Test
  void remaining_node_delivers_its_mail_and_other_nodes_join_it_I2_I4() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 2).startAll()) {
      cluster.stop("n3"); // From now on, n2 has all mail that is confirmed.
      List<MessageId> ids = new ArrayList<>();
      for (int i = 0; i < MESSAGES; i++) {
        ids.add(QueueCluster.submit(cluster.queue(i % 2 == 0 ? "n1" : "n2"), new byte[500], 1));
      }
      TestTimeout.await("claims of both nodes", () -> cluster.held() == MESSAGES);
      int lostNumber = cluster.queue("n2").cluster().node("n1").orElseThrow().number();
      cluster.stop("n1");
      cluster.stop("n2");

      try (Recovery recovery = open(cluster, "n2")) {
        assertThat(recovery.others()).containsOnlyKeys("n1", "n3");
        assertThat(recovery.runningNodes()).isEmpty();
        assertThat(recovery.openDeliveries()).isEqualTo(MESSAGES);
        assertThat(recovery.newestEntries())
            .extracting(Recovery.NewestEntry::group)
            .containsExactly("control", "shard-0", "shard-1");
      } // Nothing was changed.
      assertThat(directory.resolve("n2")).isDirectoryNotContaining("glob:**/raft.*");
      recover(cluster, "n2");

      Queue alone = cluster.start("n2");
      assertThat(alone.members().present()).extracting(Member::name).containsExactly("n2");
      assertThatThrownBy(() -> cluster.start("n3")).hasMessageContaining("was removed");
      cluster.stopRemoved("n3");
      cluster.join("n4", Optional.empty());
      cluster.awaitState("n4", Member.State.ACTIVE);
      assertThat(cluster.queue("n4").cluster().numbered().toList())
          .extracting(node -> node.number())
          .doesNotHaveDuplicates()
          .contains(lostNumber);
      cluster.sink("n4").manner(Sink.Manner.DELIVER);
      cluster.sink("n2").manner(Sink.Manner.DELIVER);
      cluster.awaitEmpty();
      for (MessageId id : ids) {
        assertThat(cluster.deliveredTimes(id, 1)).as("deliveries of %s", id).isEqualTo(1);
      }
      assertThat(alone.health().verifyState(TestTimeout.MAX).stream().map(ReplicaChecksum::digest))
          .hasSize(6)
          .doesNotContain("");
    }
  }

  @Test
  void interrupted_recovery_is_completed_by_the_next_start() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 1).startAll()) {
      MessageId id = QueueCluster.submit(cluster.queue("n1"), new byte[500], 1);
      TestTimeout.await("message on n1", () -> !cluster.queue("n1").zones().isEmpty());
      for (String node : cluster.running()) {
        cluster.stop(node);
      }
      recover(cluster, "n1");
      // As after a crash between the last two steps.
      Files.move(cluster.data("n1").resolve("raft"), cluster.data("n1").resolve("raft.new"));

      cluster.start("n1");
      DurableFiles.remove(cluster.data("n3"));
      cluster.open("n3");
      assertThat(cluster.fatalErrors("n3").take()).hasMessageContaining("was removed");
      cluster.stop("n3");
      cluster.sink("n1").manner(Sink.Manner.DELIVER);
      cluster.awaitEmpty();
      assertThat(cluster.deliveredTimes(id, 1)).isEqualTo(1);
      cluster.stop("n1");
      try (Recovery again = open(cluster, "n1")) {
        assertThat(again.others()).isEmpty();
      }
    }
  }

  @Test
  void shards_without_a_replica_are_lost_and_start_empty() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 2).replicas(2).startAll()) {
      // Shard 0 is on n1 and n2, shard 1 on n1 and n3.
      int kept = 0;
      for (int i = 0; i < MESSAGES; i++) {
        kept += QueueCluster.submit(cluster.queue("n1"), new byte[500], 1).shard() == 0 ? 1 : 0;
      }
      int expected = kept;
      TestTimeout.await("mail", () -> cluster.held() == MESSAGES);
      for (String node : cluster.running()) {
        cluster.stop(node);
      }
      try (Recovery recovery = open(cluster, "n2")) {
        assertThat(recovery.lostShards()).containsExactly("shard-1");
        assertThat(recovery.newestEntries())
            .extracting(Recovery.NewestEntry::group)
            .containsExactly("control", "shard-0");
        assertThat(recovery.openDeliveries()).isEqualTo(expected);
      }
      recover(cluster, "n2");
      Queue alone = cluster.start("n2");
      cluster.awaitShards(2);
      int submitted = 0;
      for (boolean isNew = false; !isNew; submitted++) {
        isNew = QueueCluster.submit(alone, new byte[500], 1).shard() == 1;
      }
      cluster.sink("n2").manner(Sink.Manner.DELIVER);
      cluster.awaitEmpty();
      assertThat(cluster.sink("n2").delivered()).isEqualTo(expected + submitted);
    }
  }

  private static Recovery open(QueueCluster cluster, String node) throws IOException {
    return Recovery.open(cluster.settings(node), InstantSource.system());
  }

  private static void recover(QueueCluster cluster, String node) throws IOException {
    try (Recovery recovery = open(cluster, node)) {
      assertThat(recovery.complete(false, "ann")).isDirectory();
    }
  }
}
