package io.mailraft.queue.replica;

import static io.mailraft.replication.TestTimeout.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.link.Attach;
import io.mailraft.api.log.ClaimDeliveries;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.Queue;
import io.mailraft.queue.QueueCluster;
import io.mailraft.queue.Sink;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.health.FaultCause;
import io.mailraft.queue.health.HealthReports;
import io.mailraft.queue.peer.PeerClient;
import io.mailraft.queue.peer.PeerService;
import io.mailraft.replication.TestTimeout;
import io.mailraft.replication.raft.RatisHooks;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Heartbeats and small entries pass, but large entries do not. No detector knows this cause. */
@InTier(Tier.CLUSTER)
@Isolated // The hook sees all nodes of this process.
class ProgressWatchTest {
  private static final String SHARD = "shard-0";
  private static final int MESSAGE_BYTES = 20_000;
  private static final int PROBE_BYTES_MIN = 3000;

  @TempDir Path directory;

  private QueueCluster start() throws Exception {
    return start(1);
  }

  private QueueCluster start(int shards) throws Exception {
    QueueCluster cluster =
        new QueueCluster(directory, 3, shards)
            .leaseTerm(Duration.ofSeconds(5))
            .submitTimeout(TestTimeout.MAX)
            .startAll();
    cluster.running().forEach(node -> cluster.sink(node).manner(Sink.Manner.DELIVER));
    return cluster;
  }

  private static RatisHooks dropEntries(int bytesMin, BiPredicate<String, String> onLink) {
    return dropEntries(
        bytesMin,
        append ->
            onLink.test(
                append.getServerRequest().getRequestorId().toStringUtf8(),
                append.getServerRequest().getReplyId().toStringUtf8()));
  }

  private static RatisHooks dropEntries(
      int bytesMin, Predicate<AppendEntriesRequestProto> isAffected) {
    return new RatisHooks(
        RatisHooks.SEND,
        request -> {
          if (request instanceof AppendEntriesRequestProto append
              && append.getSerializedSize() >= bytesMin
              && isAffected.test(append)) {
            throw new IllegalStateException("injected fault");
          }
        });
  }

  private static void awaitHealthy(QueueCluster cluster) {
    for (String node : cluster.running()) {
      Queue queue = cluster.queue(node);
      await(
          "healthy " + node,
          () ->
              queue.notReadyReason().isEmpty() && queue.health().reports().faults(node).isEmpty());
    }
  }

  @Test
  void i14_a_follower_without_entries_returns_its_mail_and_is_reported() throws Exception {
    try (QueueCluster cluster = start()) {
      Queue leader = cluster.queue(cluster.leader(SHARD));
      String behind = cluster.notLeading(SHARD);
      try (RatisHooks _ = dropEntries(MESSAGE_BYTES, (_, to) -> to.equals(behind))) {
        for (int message = 0; message < 10; message++) {
          QueueCluster.submit(leader, QueueCluster.body(MESSAGE_BYTES), 6);
        }

        await("deliveries by the other nodes", () -> cluster.delivered() >= 60);
        await("stall", () -> cluster.queue(behind).health().stall().isPresent());
        await("fault", () -> leader.health().reports().has(behind, FaultCause.REPLICA_BEHIND));
        assertThat(cluster.queue(behind).notReadyReason().orElseThrow()).contains(SHARD);
        assertThat(cluster.queue(behind).health().stallAge(SHARD))
            .isGreaterThanOrEqualTo(Duration.ofSeconds(10));

        cluster.stop(behind);
        Queue restarted = cluster.start(behind);
        await(
            "reason", () -> restarted.notReadyReason().orElseThrow().contains("behind its leader"));
      }

      awaitHealthy(cluster);
      cluster.awaitEmpty();
      assertThat(cluster.delivered()).isEqualTo(60);
    }
  }

  @Test
  void i14_a_leader_whose_entries_do_not_arrive_gives_up_its_group() throws Exception {
    try (QueueCluster cluster = start()) {
      String leader = cluster.leader(SHARD);
      try (RatisHooks _ = dropEntries(MESSAGE_BYTES, (from, _) -> from.equals(leader))) {
        QueueCluster.submit(cluster.queue(leader), QueueCluster.body(MESSAGE_BYTES), 1);

        await("delivery", () -> cluster.delivered() == 1);
      }
      awaitAvoided(cluster, leader);
    }
  }

  private static void awaitAvoided(QueueCluster cluster, String node) {
    HealthReports reports = cluster.queue(cluster.leader(SHARD)).health().reports();
    await(
        "report of the stall",
        () -> reports.of(node).filter(report -> report.getHasStalledAsLeader()).isPresent());
  }

  @Test
  @InTier(Tier.SICK_NODES)
  void i14_a_leader_that_commits_but_assigns_no_claims_is_replaced() throws Exception {
    try (QueueCluster cluster = start()) {
      String leader = cluster.leader(SHARD);
      QueueCluster.submit(cluster.queue(leader), QueueCluster.body(10), 1);
      cluster.awaitEmpty();
      for (Thread thread : Thread.getAllStackTraces().keySet()) {
        if (thread.getName().equals(SHARD + "-scheduler")) {
          thread.interrupt();
          thread.join();
        }
      }

      // More than the nodes take at once, because new mail is assigned without the scheduler.
      QueueCluster.submit(cluster.queue(leader), QueueCluster.body(10), 2000);

      await("deliveries", () -> cluster.delivered() == 2001);
      awaitAvoided(cluster, leader);
      awaitHealthy(cluster);
    }
  }

  @Test
  void i4_a_late_subscription_from_a_replaced_connection_is_rejected() throws Exception {
    try (QueueCluster cluster =
        new QueueCluster(directory, 2, 1).leaseTerm(Duration.ofMinutes(1)).startAll()) {
      String leader = cluster.leader(SHARD);
      String node = cluster.notLeading(SHARD);
      cluster.queue(leader).setZoneDemand(QueueCluster.ZONE, 0);
      QueueCluster.submit(cluster.queue(node), QueueCluster.body(10), 2000);
      await("claims", () -> !cluster.sink(node).held().isEmpty());
      NodeRecord lease = cluster.queue(node).cluster().node(node).orElseThrow();
      Attach late = Attach.newBuilder().setNode(lease.number()).setEpoch(lease.epoch()).build();
      PeerService.ClaimListener unused =
          new PeerService.ClaimListener() {
            @Override
            public void claims(ClaimDeliveries claims, long index) {}

            @Override
            public void lost() {}
          };

      try (PeerClient old =
          new PeerClient(
              node,
              cluster.settings(node).cluster().name(),
              leader,
              Objects.requireNonNull(cluster.peers().get(leader)),
              Optional.empty())) {
        assertThatThrownBy(() -> old.subscribe(1, late, unused).join())
            .hasMessageContaining("newer subscription");
      }
    }
  }

  @Test
  @InTier(Tier.SICK_NODES)
  void i14_an_idle_cluster_that_could_not_store_mail_is_not_ready() throws Exception {
    try (QueueCluster cluster = start()) {
      try (RatisHooks _ = dropEntries(PROBE_BYTES_MIN, (_, _) -> true)) {
        for (String node : cluster.running()) {
          Queue queue = cluster.queue(node);
          await(
              "fault of " + node,
              () ->
                  queue.health().faults().has(FaultCause.NO_COMMITS)
                      && queue.notReadyReason().isPresent());
        }
      }

      awaitHealthy(cluster);
    }
  }

  @Test
  @InTier(Tier.SICK_NODES)
  void i14_idle_shards_do_not_keep_a_node_ready_that_cannot_write_to_them() throws Exception {
    try (QueueCluster cluster = start(4)) {
      Queue queue = cluster.queue(cluster.notLeading(SHARD));
      try (RatisHooks _ = dropEntries(PROBE_BYTES_MIN, (_, _) -> true)) {
        startSubmission(queue);
        await("fault", () -> queue.health().faults().has(FaultCause.NO_COMMITS));

        assertThat(queue.notReadyReason()).isPresent();
      }

      awaitHealthy(cluster);
    }
  }

  @Test
  @InTier(Tier.SICK_NODES)
  void i14_one_shard_that_commits_keeps_a_node_ready() throws Exception {
    try (QueueCluster cluster = start(2)) {
      Queue queue = cluster.queue(cluster.notLeading(SHARD));
      try (RatisHooks _ = dropEntries(PROBE_BYTES_MIN, isForShardOfFirstMessage())) {
        startSubmission(queue);
        await(
            "readiness with a fault",
            () ->
                queue.health().faults().has(FaultCause.NO_COMMITS)
                    && queue.notReadyReason().isEmpty());
      }
    }
  }

  /** The result does not matter: the message only has to wait for its shard. */
  private static void startSubmission(Queue queue) {
    Thread.startVirtualThread(
        new FutureTask<>(() -> QueueCluster.submit(queue, QueueCluster.body(MESSAGE_BYTES), 1)));
  }

  private static Predicate<AppendEntriesRequestProto> isForShardOfFirstMessage() {
    AtomicReference<RaftGroupIdProto> shard = new AtomicReference<>();
    return append -> {
      RaftGroupIdProto group = append.getServerRequest().getRaftGroupId();
      if (append.getSerializedSize() >= MESSAGE_BYTES) {
        shard.compareAndSet(null, group);
      }
      return group.equals(shard.get());
    };
  }
}
