package io.mailraft.queue;

import static io.mailraft.queue.QueueCluster.body;
import static io.mailraft.replication.TestTimeout.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.cluster.ClusterMembers;
import io.mailraft.queue.model.QueueSettings;
import io.mailraft.queue.recovery.Rejoin;
import io.mailraft.replication.TestTimeout;
import io.mailraft.replication.raft.member.Member;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clusters with more nodes than replicas of a shard. */
@InTier(Tier.MEMBERS)
final class ReplicaPlacementChangeTest {
  @TempDir Path directory;
  private int messages;

  /** Submits messages through all nodes until each shard has one. */
  private void submitToAllShards(QueueCluster cluster, int shards) throws Exception {
    Set<Integer> used = new HashSet<>();
    while (used.size() < shards) {
      for (String node : cluster.running()) {
        used.add(QueueCluster.submit(cluster.queue(node), body(300_000), 1).shard());
        messages++;
      }
    }
  }

  private static List<String> replicas(QueueCluster cluster, String shard) {
    return cluster.queue("n4").members().replicas(shard);
  }

  private static void awaitReplicas(QueueCluster cluster, String shard, String... nodes) {
    await(
        shard + " on " + List.of(nodes) + ", but " + replicas(cluster, shard),
        () ->
            cluster.running().stream()
                .map(node -> cluster.queue(node).members())
                .allMatch(members ->
                    members.replicas(shard).equals(List.of(nodes))
                        && members.copying(shard).isEmpty()));
  }

  private void awaitDelivered(QueueCluster cluster) {
    cluster.awaitEmpty();
    assertThat(cluster.delivered()).isEqualTo(messages);
  }

  private static void awaitOpenGroups(QueueCluster cluster, String node, int groups) {
    await(
        groups + " groups on " + node,
        () -> cluster.queue(node).health().groups().size() == groups);
  }

  @Test
  @InTier(Tier.CLUSTER)
  void i14_replicas_move_to_the_racks_that_are_named_later_or_join() throws Exception {
    try (QueueCluster cluster =
        new QueueCluster(directory, 4, 1)
            .replicas(3)
            .leaseTerm(Duration.ofSeconds(10))
            .startAll()) {
      cluster.rack("a", "n1", "n2", "n3").rack("c", "n5");
      for (String node : List.of("n1", "n2", "n3")) {
        cluster.stop(node);
        cluster.start(node);
      }
      cluster.running().forEach(node -> cluster.sink(node).manner(Sink.Manner.DELIVER));
      submitToAllShards(cluster, 1);
      cluster.join("n5", Optional.empty());
      cluster.sink("n5").manner(Sink.Manner.DELIVER);
      cluster.awaitState("n5", Member.State.ACTIVE);
      submitToAllShards(cluster, 1);

      await(
          "one replica in each rack",
          () ->
              replicas(cluster, "shard-0").indexOf("n4") == 1
                  && replicas(cluster, "shard-0").size() == 3);
      await(
          "deletion of the other two",
          () ->
              cluster.running().stream()
                      .mapToInt(node ->
                          cluster
                              .data(node)
                              .resolve("raft")
                              .toFile()
                              .list((parent, name) -> new File(parent, name + "/db").exists())
                              .length)
                      .sum()
                  == 5 + 3);
      submitToAllShards(cluster, 1);
      awaitDelivered(cluster);
    }
  }

  @Test
  void i2_mail_flows_while_nodes_fail_join_and_leave() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 4, 2).replicas(3).startAll()) {
      cluster.running().forEach(node -> cluster.sink(node).manner(Sink.Manner.DELIVER));
      awaitReplicas(cluster, "shard-0", "n1", "n2", "n3");
      awaitReplicas(cluster, "shard-1", "n1", "n2", "n4");
      submitToAllShards(cluster, 2);
      awaitDelivered(cluster);

      // The others are a majority of both shards.
      cluster.stop("n2");
      submitToAllShards(cluster, 2);
      awaitDelivered(cluster);
      assertThatThrownBy(() -> cluster.queue("n4").members().remove("n1", false))
          .hasMessageContaining("without node n1, shard-0 would have no majority")
          .hasMessageContaining("n2");
      cluster.start("n2");

      // A new node gets no replicas of existing shards, but one of the next shard.
      cluster.join("n5", Optional.empty());
      cluster.sink("n5").manner(Sink.Manner.DELIVER);
      cluster.awaitState("n5", Member.State.ACTIVE);
      awaitReplicas(cluster, "shard-0", "n1", "n2", "n3");
      assertThat(cluster.queue("n3").members().addShards(3)).isTrue();
      cluster.awaitShards(3);
      awaitReplicas(cluster, "shard-2", "n3", "n4", "n5");
      submitToAllShards(cluster, 3);

      // Running nodes copy the shards of a node that leaves, while they deliver their mail.
      assertThat(cluster.queue("n5").members().remove("n1", false)).isTrue();
      submitToAllShards(cluster, 3);
      cluster.awaitState("n1", Member.State.REMOVED);
      cluster.stopRemoved("n1");
      awaitReplicas(cluster, "shard-0", "n2", "n3", "n5");
      awaitReplicas(cluster, "shard-1", "n2", "n3", "n4");
      submitToAllShards(cluster, 3);
      awaitDelivered(cluster);

      // The storage of a node with some of the shards is lost.
      cluster.stop("n5");
      QueueSettings emptied = cluster.settings("n5");
      assertThat(Rejoin.moveAside(emptied)).isPresent();
      Rejoin.catchUp(emptied, InstantSource.system(), progress -> {});
      cluster.start("n5");
      cluster.awaitShards(3);
      cluster.stop("n3"); // The new storage is needed for the majority of two shards.
      submitToAllShards(cluster, 3);
      awaitDelivered(cluster);
      cluster.start("n3");
      cluster.awaitShards(3);
      assertThat(cluster.queue("n2").health().verifyState(TestTimeout.MAX))
          .hasSize(4 + 3 * 3)
          .allMatch(replica -> replica.error().isEmpty());
    }
  }

  @Test
  void a_new_cluster_waits_until_all_nodes_have_the_same_setting() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 1).replicas(2)) {
      cluster.open("n1");
      cluster.replicas(3);
      cluster.open("n2");
      cluster.open("n3");
      // Each of them needs the answers of both others.
      assertThat(cluster.running()).noneMatch(node -> cluster.queue(node).joined().isDone());
      cluster.stop("n1");
      cluster.start("n1");
      assertThat(cluster.queue("n1").members().replicas("shard-0")).hasSize(3);
    }
  }

  @Test
  void more_replicas_are_copied_by_running_nodes() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 4, 1).replicas(3).startAll()) {
      submitToAllShards(cluster, 1);
      ClusterMembers members = cluster.queue("n4").members();
      assertThatThrownBy(() -> members.setReplicas(2)).hasMessageContaining("3 to 9");
      assertThat(members.setReplicas(5)).isTrue();
      awaitReplicas(cluster, "shard-0", "n1", "n2", "n3", "n4");
      assertThat(members.setReplicas(5)).isFalse();

      // A node can get a shard again that it has deleted.
      assertThat(members.setReplicas(3)).isTrue();
      awaitReplicas(cluster, "shard-0", "n1", "n2", "n3");
      awaitOpenGroups(cluster, "n4", 1);
      assertThat(members.setReplicas(5)).isTrue();
      awaitReplicas(cluster, "shard-0", "n1", "n2", "n3", "n4");

      // The copy of the last node is used.
      cluster.stop("n1");
      cluster.running().forEach(node -> cluster.sink(node).manner(Sink.Manner.DELIVER));
      submitToAllShards(cluster, 1);
      awaitDelivered(cluster);
    }
  }
}
