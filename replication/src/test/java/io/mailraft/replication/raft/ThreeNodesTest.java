package io.mailraft.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.value.HostPort;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.replication.raft.group.GroupReplica;
import io.mailraft.replication.store.AppliedPosition;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests of a group on three nodes. */
@InTier(Tier.CLUSTER)
class ThreeNodesTest {
  @TempDir Path directory;

  @Test
  void i1_acknowledged_records_survive_the_failure_of_the_leader() throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 3).startAll()) {
      cluster.leader();
      AtomicBoolean stop = new AtomicBoolean();
      AtomicLong next = new AtomicLong();
      Queue<Long> acknowledged = new ConcurrentLinkedQueue<>();
      try (ExecutorService threads = Executors.newFixedThreadPool(4)) {
        for (int i = 0; i < 4; i++) {
          threads.execute(() -> {
            while (!stop.get()) {
              long token = next.incrementAndGet();
              cluster.propose(TestCluster.token(token));
              acknowledged.add(token);
            }
          });
        }
        TestCluster.await("records", () -> acknowledged.size() > 200);
        String old = cluster.leader();
        cluster.stop(old);
        int countBefore = acknowledged.size();
        TestCluster.await(
            "records after the election", () -> acknowledged.size() > countBefore + 200);
        cluster.start(old);
        stop.set(true);
      }
      long index = cluster.settle();

      List<Long> tokens = LedgerStateMachine.tokens(cluster.group(cluster.leader()).view());
      assertThat(tokens).containsAll(acknowledged);
      assertThat(index).isPositive();
      i8_replicasAtOneIndexAreEqual(cluster);
    }
  }

  private static void i8_replicasAtOneIndexAreEqual(TestCluster cluster) {
    cluster.settle();
    Integer expected = null;
    for (String node : cluster.running()) {
      int digest = LedgerStateMachine.digest(cluster.group(node).view());
      assertThat(expected == null ? digest : expected).as(node).isEqualTo(digest);
      expected = digest;
    }
  }

  @Test
  void a_follower_rejects_proposals_with_the_name_of_the_leader_and_leadership_can_be_transferred()
      throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 3).startAll()) {
      String leader = cluster.leader();
      String follower = cluster.follower();
      TestCluster.await(
          "a known leader", () -> cluster.group(follower).leader().equals(Optional.of(leader)));

      assertThatThrownBy(
              () -> cluster.group(follower).propose(TestCluster.token(1)).get(60, TimeUnit.SECONDS))
          .cause()
          .isInstanceOfSatisfying(
              NotLeaderException.class, error -> assertThat(error.leader()).contains(leader));

      cluster.propose(TestCluster.token(1));
      cluster.host(leader).transferLeadership(Duration.ofSeconds(5), Set.of());
      TestCluster.await("another leader", () -> !cluster.leader().equals(leader));
      assertThat(cluster.group(leader).leading()).isFalse();
    }
  }

  @Test
  @InTier(Tier.SICK_NODES)
  void i14_a_leader_is_replaced_at_its_request_while_a_blocked_write_holds_its_lock()
      throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 3).startAll()) {
      cluster.propose(TestCluster.token(1));
      cluster.settle();
      String leader = cluster.leader();
      String follower = cluster.follower();
      synchronized (((GroupReplica) cluster.group(leader)).division().orElseThrow()) {
        cluster.host(leader).requestElection(TestCluster.GROUP, follower);
        TestCluster.await(
            "another leader",
            () ->
                cluster.running().stream()
                    .anyMatch(node -> !node.equals(leader) && cluster.group(node).leading()));
      }
      TestCluster.await("the old leader follows", () -> !cluster.group(leader).leading());
      cluster.propose(TestCluster.token(2));
      cluster.settle();
    }
  }

  @Test
  void without_a_majority_every_proposal_fails() throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 3).startAll()) {
      String leader = cluster.leader();
      cluster.running().stream().filter(node -> !node.equals(leader)).forEach(cluster::stop);

      assertThatThrownBy(
              () -> cluster.group(leader).propose(TestCluster.token(1)).get(60, TimeUnit.SECONDS))
          .hasCauseInstanceOf(NotLeaderException.class);
      assertThat(cluster.group(leader).leading()).isFalse();
    }
  }

  @Test
  void clusters_of_different_names_do_not_mix_even_on_each_others_ports() throws Exception {
    Map<String, HostPort> peers = TestCluster.freePeers(3);
    try (TestCluster ours =
            new TestCluster(
                directory.resolve("a"), "ours", peers, 1L << 40, _ -> Optional.empty());
        TestCluster theirs =
            new TestCluster(
                directory.resolve("b"), "theirs", peers, 1L << 40, _ -> Optional.empty())) {
      theirs.asMembers().start("n3");
      ours.asMembers();
      ours.start("n1");
      ours.start("n2");
      for (int i = 0; i < 100; i++) {
        ours.propose(TestCluster.token(i));
      }

      assertThat(theirs.group("n3").leader()).isEmpty();
      assertThat(theirs.group("n3").applied()).isEqualTo(AppliedPosition.START);
      assertThat(ours.group("n1").leader()).isIn(Optional.of("n1"), Optional.of("n2"));
    }
  }
}
