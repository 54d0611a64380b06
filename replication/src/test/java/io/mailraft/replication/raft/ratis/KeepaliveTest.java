package io.mailraft.replication.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.value.HostPort;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.replication.raft.SilentLinks;
import io.mailraft.replication.raft.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A firewall forgets connections that are idle for 30 s. */
@InTier(Tier.SICK_NODES)
class KeepaliveTest {
  @Test
  void i14_no_connection_of_an_idle_group_is_silent_for_30_s(@TempDir Path directory)
      throws Exception {
    Map<String, HostPort> peers = TestCluster.freePeers(3);
    try (SilentLinks links = new SilentLinks(peers);
        TestCluster cluster =
            new TestCluster(directory, "keepalive", peers, 1L << 40, _ -> Optional.empty())
                .electionTimeout(Duration.ofSeconds(2))
                .withLinks(links)
                .startAll()) {
      cluster.propose(TestCluster.token(1));

      Thread.sleep(Duration.ofSeconds(35)); // The quiet time is the subject of the test.

      // The server sends its own ping after 30 s, which is too late and must not pass.
      assertThat(links.longestSilence()).isLessThan(Duration.ofSeconds(25));
    }
  }
}
