package io.mailraft.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.config.value.HostPort;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@InTier(Tier.CLUSTER)
class ChangedPeersTest {
  @TempDir private Path directory;

  private TestCluster cluster(Map<String, HostPort> peers) {
    return new TestCluster(directory, "changed-peers", peers, 1L << 40, _ -> Optional.empty());
  }

  @Test
  void i2_empty_nodes_cannot_outvote_the_node_with_the_mail() throws Exception {
    try (TestCluster cluster = cluster(TestCluster.freePeers(1))) {
      String _ = cluster.startAll().leader();
    }
    try (TestCluster cluster = cluster(TestCluster.freePeers(3))) {
      for (int attempt = 0; attempt < 2; attempt++) {
        assertThatThrownBy(() -> cluster.start("n1"))
            .isInstanceOf(IOException.class)
            .hasMessageContaining("cluster.peers has the nodes n1, n2, n3, but ")
            .hasMessageEndingWith(
                " belongs to a cluster of n1: restore cluster.peers; to change the nodes, use"
                    + " \"mailraft node join\" and \"mailraft node remove\"");
      }
    }
  }

  /** A new replica can be stopped before its first entry, and miss a change of the members. */
  @Test
  void a_replica_without_entries_starts_with_other_members() throws Exception {
    try (TestCluster cluster = cluster(TestCluster.freePeers(2)).asMembers()) {
      assertThat(cluster.start("n1").opened()).hasSize(1);
    }
    try (TestCluster cluster = cluster(TestCluster.freePeers(3)).asMembers()) {
      ApplyResult _ = cluster.startAll().propose(TestCluster.token(1));
      assertThat(cluster.settle()).isPositive();
    }
  }

  @Test
  void the_addresses_of_all_nodes_can_change() throws Exception {
    long index;
    try (TestCluster cluster = cluster(TestCluster.freePeers(3))) {
      ApplyResult _ = cluster.startAll().propose(TestCluster.token(1));
      index = cluster.settle();
    }
    // The log still contains the old addresses.
    try (TestCluster cluster = cluster(TestCluster.freePeers(3))) {
      ApplyResult _ = cluster.startAll().propose(TestCluster.token(2));
      assertThat(cluster.settle()).isGreaterThan(index);
    }
  }
}
