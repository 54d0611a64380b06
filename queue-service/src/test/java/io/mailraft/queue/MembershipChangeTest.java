package io.mailraft.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.value.HostPort;
import io.mailraft.demo.FreePorts;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.cluster.ClusterMembers;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.ReplicaChecksum;
import io.mailraft.replication.TestTimeout;
import io.mailraft.replication.raft.GroupMetrics;
import io.mailraft.replication.raft.RatisHooks;
import io.mailraft.replication.raft.member.Member;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes that join and leave a cluster while mail flows. */
@InTier(Tier.CLUSTER)
final class MembershipChangeTest {
  @TempDir Path directory;

  @Test
  void cluster_grows_from_one_node_to_three_and_back_while_mail_flows_I1_I4() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 1).startAll();
        Traffic traffic = new Traffic(cluster)) {
      cluster.sink("n1").manner(Sink.Manner.DELIVER);
      for (String node : List.of("n2", "n3")) {
        cluster.join(node, Optional.empty());
        cluster.sink(node).manner(Sink.Manner.DELIVER);
        cluster.awaitState(node, Member.State.ACTIVE);
      }
      for (String node : List.of("n2", "n1")) {
        remove(cluster, node, "n3");
      }
      traffic.checkAll();
    }
  }

  @Test
  void node_that_copies_a_group_is_not_reported_as_unreachable() throws Exception {
    Set<String> whileCopying = ConcurrentHashMap.newKeySet();
    try (QueueCluster cluster = new QueueCluster(directory, 1, 1).startAll()) {
      ClusterMembers members = cluster.queue("n1").members();
      cluster.admit("late", Optional.empty());
      TestTimeout.await("obstacle", () -> members.obstacle("late").contains("has not started"));
      try (var _ =
          new RatisHooks(
              RatisHooks.SEND,
              request -> {
                if (request instanceof AppendEntriesRequestProto append
                    && append.getServerRequest().getReplyId().toStringUtf8().equals("late")) {
                  whileCopying.add(members.obstacle("late"));
                }
              })) {
        cluster.start("late");
        cluster.awaitState("late", Member.State.ACTIVE);
      }
    }
    assertThat(whileCopying).isNotEmpty().noneMatch(text -> text.contains("has not started"));
  }

  @Test
  @InTier(Tier.MEMBERS)
  void cluster_grows_to_five_nodes_and_shrinks_to_one_while_mail_flows_I1_I4() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 3).startAll();
        Traffic traffic = new Traffic(cluster)) {
      cluster.sink("n1").manner(Sink.Manner.DELIVER);
      for (String node : List.of("n2", "n3", "n4", "n5")) {
        cluster.join(node, Optional.empty());
        cluster.sink(node).manner(Sink.Manner.DELIVER);
        cluster.awaitState(node, Member.State.ACTIVE);
      }
      assertThat(cluster.queue("n1").health().verifyState(TestTimeout.MAX))
          .hasSize(20)
          .allMatch(replica -> replica.error().isEmpty());
      for (String node : List.of("n1", "n4", "n2", "n5")) {
        remove(cluster, node, "n3");
      }
      traffic.checkAll();
    }
  }

  @Test
  @InTier(Tier.MEMBERS)
  void next_leader_completes_a_join_if_the_leader_is_killed() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 1).startAll()) {
      String leader = cluster.leader("control");
      cluster.join("n4", Optional.empty());
      cluster.stop(leader);
      cluster.awaitState("n4", Member.State.ACTIVE);
      cluster.start(leader);
      cluster.awaitState("n4", Member.State.ACTIVE);
      assertThat(cluster.queue(leader).members().present()).hasSize(4);
    }
  }

  @Test
  @InTier(Tier.MEMBERS)
  void removed_node_that_comes_back_does_not_start_and_can_join_again() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 1).startAll()) {
      cluster.stop("n3");
      TestTimeout.await(
          "expired lease", () -> !cluster.queue("n1").cluster().node("n3").orElseThrow().live());
      int number = cluster.queue("n1").cluster().node("n3").orElseThrow().number();
      assertThat(cluster.queue("n1").members().remove("n3", false)).isTrue();
      cluster.awaitState("n3", Member.State.REMOVED);

      assertThatThrownBy(() -> cluster.start("n3")).hasMessageContaining("was removed");
      cluster.stopRemoved("n3");

      Files.move(cluster.data("n3"), directory.resolve("old"));
      cluster.join("n3", Optional.empty());
      cluster.awaitState("n3", Member.State.ACTIVE);
      TestTimeout.await("lease", () -> cluster.queue("n1").cluster().node("n3").isPresent());
      assertThat(cluster.queue("n1").cluster().node("n3").orElseThrow().number())
          .isNotEqualTo(number);
    }
  }

  @Test
  @InTier(Tier.MEMBERS)
  void new_node_replaces_a_dead_one() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 1).startAll()) {
      MessageId id = QueueCluster.submit(cluster.queue("n1"), QueueCluster.body(1000), 1);
      cluster.stop("n2");
      cluster.join("n4", Optional.of("n2"));
      cluster.awaitState("n4", Member.State.ACTIVE);
      cluster.awaitState("n2", Member.State.REMOVED);
      cluster.stop("n1"); // The two others are a majority again.
      cluster.sink("n4").manner(Sink.Manner.DELIVER);
      cluster.sink("n3").manner(Sink.Manner.DELIVER);
      cluster.awaitEmpty();
      assertThat(cluster.deliveredTimes(id, 1)).isEqualTo(1);
    }
  }

  @Test
  @InTier(Tier.MEMBERS)
  void node_uses_its_new_address_after_a_restart() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 1).startAll()) {
      HostPort next = new HostPort("127.0.0.1", FreePorts.free(1).getFirst());
      cluster.queue("n1").members().changeAddress("n3", next);
      TestTimeout.await(
          "new address on n3",
          () ->
              cluster.queue("n3").members().present().stream()
                  .anyMatch(member -> member.address().equals(next)));
      QueueCluster.submit(cluster.queue("n3"), QueueCluster.body(1000), 1);
      cluster.stop("n3");
      cluster.start("n3");
      cluster.stop("n1"); // The group now needs the node at its new address.
      MessageId id = QueueCluster.submit(cluster.queue("n2"), QueueCluster.body(1000), 1);
      cluster.sink("n3").manner(Sink.Manner.DELIVER);
      cluster.sink("n2").manner(Sink.Manner.DELIVER);
      cluster.awaitEmpty();
      assertThat(cluster.deliveredTimes(id, 1)).isEqualTo(1);
    }
  }

  @Test
  void node_without_a_leader_requests_a_vote_at_the_new_address_of_a_member() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 1).startAll()) {
      // A leader would change to the new address because of its silent follower.
      List<String> leaders = List.of(cluster.leader("control"), cluster.leader("shard-0"));
      List<String> nodes =
          cluster.running().stream().sorted(Comparator.comparing(leaders::contains)).toList();
      Queue follower = cluster.queue(nodes.get(0));
      String moved = nodes.get(1);
      HostPort next = new HostPort("127.0.0.1", FreePorts.free(1).getFirst());
      follower.members().changeAddress(moved, next);
      TestTimeout.await(
          "new address on " + moved,
          () ->
              cluster.queue(moved).members().present().stream()
                  .anyMatch(member -> member.address().equals(next)));
      cluster.stop(moved);
      // The moved node lacks this message, so only the follower can win the election.
      MessageId id = QueueCluster.submit(follower, QueueCluster.body(1000), 1);
      cluster.stop(nodes.get(2));

      cluster.start(moved);

      cluster.running().forEach(node -> cluster.sink(node).manner(Sink.Manner.DELIVER));
      TestTimeout.await("delivery", () -> cluster.deliveredTimes(id, 1) > 0);
      cluster.awaitEmpty();
    }
  }

  @Test
  @InTier(Tier.MEMBERS)
  void new_node_gets_a_snapshot_if_the_log_does_not_reach_back_I2() throws Exception {
    try (QueueCluster cluster =
        new QueueCluster(directory, 1, 1).snapshotLogBytes(1 << 20).startAll()) {
      Queue first = cluster.queue("n1");
      int messages = 0;
      while (shard(first).logEntries() >= shard(first).appliedEntries() || messages < 100) {
        QueueCluster.submit(first, QueueCluster.body(100_000), 1);
        messages++;
      }
      cluster.join("n2", Optional.empty());
      cluster.awaitState("n2", Member.State.ACTIVE);
      assertThat(first.health().verifyState(TestTimeout.MAX).stream().map(ReplicaChecksum::digest))
          .hasSize(4)
          .doesNotContain("");
      cluster.sink("n2").manner(Sink.Manner.DELIVER);
      cluster.sink("n1").manner(Sink.Manner.DELIVER);
      cluster.awaitEmpty();
      assertThat(cluster.delivered()).isEqualTo(messages);
    }
  }

  private static GroupMetrics shard(Queue queue) {
    return queue.health().groups().getLast();
  }

  @Test
  void new_node_replaces_the_only_one() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 1).startAll()) {
      cluster.join("n2", Optional.of("n1"));
      cluster.awaitState("n2", Member.State.ACTIVE);
      assertThat(cluster.queue("n2").members().list().getFirst().state())
          .isIn(Member.State.REMOVING, Member.State.REMOVED);
      cluster.stopRemoved("n1");
    }
  }

  @Test
  void i14_node_without_the_data_of_the_cluster_marks_its_reads() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 1)) {
      assertThat(cluster.open("n1").freshness().outdatedReason()).contains("control has no leader");
    }
  }

  @Test
  void admission_of_a_node_that_never_starts_can_be_withdrawn() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 2, 1).startAll()) {
      ClusterMembers members = cluster.queue("n1").members();
      assertThatThrownBy(() -> members.changeAddress("n1", HostPort.parse("127.0.0.1:9")))
          .hasMessageContaining("add a third node first");
      HostPort address = new HostPort("127.0.0.1", FreePorts.free(1).getFirst());
      members.add("n3", address, "", Optional.empty(), Set.of());
      members.add(
          "n3", address, "", Optional.empty(), Set.of()); // The first reply may have been lost.
      assertThatThrownBy(() ->
              members.add("n3", HostPort.parse("127.0.0.1:9"), "", Optional.empty(), Set.of()))
          .hasMessageContaining("another machine joins as node n3");
      cluster.sink("n1").manner(Sink.Manner.DELIVER);
      cluster.sink("n2").manner(Sink.Manner.DELIVER);
      QueueCluster.submit(cluster.queue("n1"), QueueCluster.body(1000), 1);
      remove(cluster, "n2", "n1"); // Other changes do not wait for the missing node.
      assertThat(members.remove("n3", false)).isTrue();
      cluster.awaitState("n3", Member.State.REMOVED);
      assertThat(members.remove("n3", false)).isFalse();
      assertThatThrownBy(() -> members.remove("n1", true)).hasMessageContaining("last active");
    }
  }

  @Test
  @InTier(Tier.MEMBERS)
  void changes_without_a_majority_are_refused() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 1).startAll()) {
      cluster.stop("n3");
      TestTimeout.await(
          "expired lease", () -> !cluster.queue("n1").cluster().node("n3").orElseThrow().live());
      ClusterMembers members = cluster.queue("n1").members();
      assertThatThrownBy(() -> members.remove("n2", true))
          .hasMessageContaining("no majority")
          .hasMessageContaining("n3");
      assertThatThrownBy(() -> members.remove("n9", true)).hasMessageContaining("unknown node n9");
      assertThatThrownBy(() ->
              members.add("n1", HostPort.parse("127.0.0.1:9"), "", Optional.empty(), Set.of()))
          .hasMessageContaining("is a member already");
      assertThatThrownBy(() ->
              members.add(
                  "n4", members.list().getFirst().address(), "", Optional.empty(), Set.of()))
          .hasMessageContaining("already the address of node n1");
    }
  }

  private static void remove(QueueCluster cluster, String node, String by) throws Exception {
    assertThat(cluster.queue(by).members().remove(node, false)).isTrue();
    cluster.queue(node).setZoneDemand(QueueCluster.ZONE, 0); // As a delivery engine does.
    assertThat(cluster.fatalErrors(node).take())
        .hasMessageContaining("was removed from the cluster");
    cluster.stop(node);
    cluster.awaitState(node, Member.State.REMOVED);
  }

  /** Client that submits mail to all running nodes until it is closed. */
  private static final class Traffic implements AutoCloseable {
    private final QueueCluster cluster;
    private final List<MessageId> accepted = new CopyOnWriteArrayList<>();
    private final AtomicBoolean ended = new AtomicBoolean();
    private final Thread thread;

    Traffic(QueueCluster cluster) {
      this.cluster = cluster;
      this.thread = Thread.ofVirtual().start(this::run);
    }

    private void run() {
      for (int number = 0; !ended.get(); number++) {
        List<String> nodes = cluster.running();
        String node = nodes.get(number % nodes.size());
        try {
          accepted.add(QueueCluster.submit(cluster.queue(node), QueueCluster.body(1000), 2));
        } catch (QueueException | IllegalStateException e) {
          // The node joins or has left, so a client would try another one.
        }
        LockSupport.parkNanos(1_000_000);
      }
    }

    void checkAll() throws InterruptedException {
      ended.set(true);
      thread.join();
      assertThat(accepted).hasSizeGreaterThan(100);
      cluster.awaitEmpty();
      for (MessageId id : accepted) {
        assertThat(cluster.deliveredTimes(id, 1)).as("deliveries of %s", id).isEqualTo(1);
        assertThat(cluster.deliveredTimes(id, 2)).as("deliveries of %s", id).isEqualTo(1);
      }
    }

    @Override
    public void close() {
      ended.set(true);
    }
  }
}
