package io.mailraft.queue.health;

import static io.mailraft.replication.TestTimeout.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.RunsAlone;
import io.mailraft.harness.Tier;
import io.mailraft.queue.Queue;
import io.mailraft.queue.QueueCluster;
import io.mailraft.queue.control.NodeRecord;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Running nodes with different settings, as during a rolling change. */
@InTier(Tier.ZONES)
@RunsAlone
class UnequalSettingsTest {
  @TempDir private Path directory;

  @Test
  void i5_i14_a_lease_ends_by_the_term_of_its_holder() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 1)) {
      cluster.startAll();
      cluster.stop("n3");
      Queue holder = cluster.leaseTerm(Duration.ofSeconds(8)).start("n3");
      Queue other = cluster.queue("n1");
      long epoch = holder.cluster().node("n3").orElseThrow().epoch();
      await(
          "new lease on n1",
          () -> other.cluster().node("n3").filter(node -> node.epoch() == epoch).isPresent());

      holder.health().faults().watch(FaultCause.STALLED, () -> Optional.of("test"));
      await(
          "end of the lease", () -> other.cluster().node("n3").filter(NodeRecord::live).isEmpty());
      assertThat(holder.leaseAlive(epoch)).as("the holder still uses its lease").isFalse();

      await("difference", () -> !other.health().unequalSettings().isEmpty());
      assertThat(other.health().unequalSettings())
          .singleElement()
          .asString()
          .startsWith("cluster.leaseTerm is 1s on n1, n2 and 8s on n3;");
      cluster.stop("n3");
      cluster.leaseTerm(Duration.ofSeconds(1)).start("n3");
      await(
          "equal settings",
          () ->
              other.health().reports().of("n3").isPresent()
                  && other.health().unequalSettings().isEmpty());
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void i14_a_different_number_of_shards_at_the_first_start_is_reported_and_can_be_repaired(
      int nodesWithMore) throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 3, 1)) {
      for (int node = 1; node <= 3; node++) {
        cluster.shards(node <= nodesWithMore ? 2 : 1).open("n" + node);
      }
      Queue queue = cluster.queue("n3");
      QueueCluster.awaitStart(queue);
      await("difference", () -> !queue.health().unequalSettings().isEmpty());
      assertThat(queue.health().unequalSettings())
          .singleElement()
          .asString()
          .startsWith("cluster.shards is 1 on ")
          .contains("mailraft shard increase --to");

      assertThat(queue.members().addShards(2)).isTrue();

      cluster.awaitShards(2);
      await("equal settings", () -> queue.health().unequalSettings().isEmpty());
    }
  }
}
