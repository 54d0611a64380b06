package io.mailraft.queue.raft.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.value.HostPort;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.raft.SilentLinks;
import io.mailraft.queue.raft.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@InTier(Tier.CLUSTER)
class ReplicationWatchTest {
  private static final int ENTRY_BYTES = 500_000;

  @Test
  void i14_silent_connections_for_entries_are_replaced_without_an_election(@TempDir Path directory)
      throws Exception {
    Map<String, HostPort> peers = TestCluster.freePeers(3);
    try (SilentLinks links = new SilentLinks(peers);
        TestCluster cluster =
            new TestCluster(directory, "silent-entries", peers, 1L << 40, _ -> Optional.empty())
                .electionTimeout(Duration.ofSeconds(2))
                .withLinks(links)
                .startAll()) {
      cluster.propose(TestCluster.chunk(1, new byte[ENTRY_BYTES]));
      cluster.settle();
      long term = cluster.group(cluster.leader()).term();
      links.silenceBusyConnections(ENTRY_BYTES);

      cluster.propose(TestCluster.token(1));

      cluster.settle();
      assertThat(cluster.group(cluster.leader()).term()).isEqualTo(term);
    }
  }
}
