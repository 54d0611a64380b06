package io.mailraft.queue.replica;

import static io.mailraft.queue.QueueCluster.ZONE;
import static io.mailraft.queue.QueueCluster.body;
import static io.mailraft.queue.QueueCluster.submit;
import static io.mailraft.replication.TestTimeout.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.Queue;
import io.mailraft.queue.QueueCluster;
import io.mailraft.queue.Sink.Manner;
import io.mailraft.queue.model.MessageId;
import io.mailraft.replication.raft.GroupMetrics;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Metrics and readiness of a node's replicas. */
@InTier(Tier.CLUSTER)
class ReplicaHealthTest {
  @TempDir private Path directory;

  private static GroupMetrics shard(ReplicaHealth health) {
    return health.groups().getLast();
  }

  @Test
  void metrics_count_entries_and_the_oldest_delivery_is_known_after_a_restart() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 1)) {
      Queue queue = cluster.startAll().queue("n1");
      ReplicaHealth health = queue.health();
      AtomicInteger commits = new AtomicInteger();
      health.onCommitted((group, nanos) -> commits.addAndGet(group.equals("shard-0") ? 1 : 0));
      GroupMetrics before = shard(health);
      MessageId first = submit(queue, body(5_000), 1);
      submit(queue, body(10), 2);
      GroupMetrics after = shard(health);
      assertThat(commits).hasPositiveValue();
      assertThat(after.appliedEntries() - before.appliedEntries()).isGreaterThanOrEqualTo(2);
      assertThat(after.appliedBytes() - before.appliedBytes()).isGreaterThan(5_000);
      assertThat(after.fsyncs()).isGreaterThan(before.fsyncs());
      assertThat(after.logEntries()).isGreaterThan(before.logEntries());
      assertThat(after.logBytes()).isGreaterThan(5_000);
      assertThat(after.leaderChanges()).isEqualTo(1);
      assertThat(after.leading()).isTrue();
      assertThat(after.memory().memtableBytes()).isPositive();
      assertThat(health.cacheBytes()).isPositive();
      await("the count", () -> health.oldest().isPresent());
      assertThat(health.oldest().orElseThrow().get(ZONE))
          .isBetween(first.millis() - 1024, first.millis());
      cluster.stop("n1");
      cluster.start("n1");
      Queue again = cluster.queue("n1");
      await("the oldest", () -> again.health().oldest().orElse(Map.of()).containsKey(ZONE));
      assertThat(again.health().oldest().orElseThrow().get(ZONE))
          .isBetween(first.millis() - 1024, first.millis());
      cluster.sink("n1").manner(Manner.DELIVER);
      cluster.awaitEmpty();
      // The counters of the last delivery change a moment before its age.
      await("no age", () -> again.health().oldest().equals(Optional.of(Map.of())));
    }
  }
}
