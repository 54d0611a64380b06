package io.mailraft.queue.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.Queue;
import io.mailraft.queue.QueueCluster;
import io.mailraft.queue.control.NodeDrain;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.health.FaultCause;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.replication.TestTimeout;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@InTier(Tier.CLUSTER)
class DrainsTest {
  @TempDir private Path directory;

  private static boolean serves(QueueCluster cluster) {
    return cluster
        .sink("n1")
        .assignment()
        .filter(assignment -> assignment.assignments().share(QueueCluster.ZONE, "n1").isPresent())
        .isPresent();
  }

  @Test
  void i10_a_drain_survives_restarts_unless_it_ends_with_the_process() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 1, 1)) {
      cluster.startAll();
      TestTimeout.await("the first assignment", () -> serves(cluster));
      Drains drains = cluster.queue("n1").drains();
      assertThatThrownBy(() -> drains.drain("n2", "ann", "test", false, true))
          .hasMessage("unknown node n2; the nodes are n1");
      assertThatThrownBy(() -> drains.drain("n1", "ann", "test", false, false))
          .isInstanceOfSatisfying(
              QueueException.class,
              refused -> assertThat(refused.reason()).isEqualTo(Reason.INVALID))
          .hasMessageContaining("no other live node delivers for zone default");
      assertThat(cluster.queue("n1").cluster().drains()).isEmpty();
      assertThat(drains.drain("n1", "ann", "new disk", false, true)).isTrue();
      assertThat(drains.drain("n1", "bob", "again", false, true)).isFalse();
      TestTimeout.await("an assignment without the zone", () -> !serves(cluster));

      cluster.stop("n1");
      cluster.startAll();
      Queue restarted = cluster.queue("n1");
      assertThat(restarted.cluster().drains().values())
          .extracting(NodeDrain::reason)
          .containsExactly("new disk");
      assertThat(restarted.drains().end("n1")).isTrue();
      assertThat(restarted.drains().end("n1")).isFalse();
      TestTimeout.await("an assignment with the zone", () -> serves(cluster));

      assertThat(restarted.drains().drain("n1", "ann", "upgrade", true, true)).isTrue();
      assertThat(restarted.cluster().drains()).containsOnlyKeys("n1");
      cluster.stop("n1");
      cluster.startAll();
      assertThat(cluster.queue("n1").cluster().drains()).isEmpty();
    }
  }

  @Test
  void i14_the_last_healthy_node_of_a_zone_is_drained_only_by_force() throws Exception {
    try (QueueCluster cluster = new QueueCluster(directory, 2, 1).startAll()) {
      Queue healthy = cluster.queue("n1");
      cluster.queue("n2").health().faults().watch(FaultCause.NO_DNS, () -> Optional.of("silent"));
      TestTimeout.await(
          "report of n2",
          () ->
              serves(cluster)
                  && healthy.health().reports().has("n2", FaultCause.NO_DNS)
                  && healthy.cluster().node("n2").filter(NodeRecord::live).isPresent());

      assertThatThrownBy(() -> healthy.drains().drain("n1", "ann", "test", false, false))
          .hasMessageContaining("the other nodes that deliver for zone default are sick");
      assertThat(healthy.drains().drain("n2", "ann", "test", false, false)).isTrue();
    }
  }
}
