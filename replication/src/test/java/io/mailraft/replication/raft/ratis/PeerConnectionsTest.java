package io.mailraft.replication.raft.ratis;

import io.mailraft.config.value.HostPort;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.replication.raft.SilentLinks;
import io.mailraft.replication.raft.TestCluster;
import io.mailraft.replication.raft.member.StorageMembership;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests of calls to nodes that do not respond, until they are back. */
@InTier(Tier.CLUSTER)
class PeerConnectionsTest {
  /**
   * More calls than gRPC makes by itself during a test. It waits a second after the first call,
   * then each time 1.6 times as long, so the eleventh call comes after three minutes.
   */
  private static final int CALLS = 15;

  @TempDir Path directory;

  @Test
  void a_candidate_calls_the_other_nodes_without_increasing_delays() throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 3).startAll()) {
      TestCluster.await(
          "registration of n1 with all nodes, after which it stops these calls",
          () -> hasRegistered(cluster, "n2", "n1") && hasRegistered(cluster, "n3", "n1"));
      cluster.stop("n2");
      cluster.stop("n3");
      TestCluster.await("n1 as a candidate", () -> !cluster.group("n1").leading());
      assertCalls(cluster);
    }
  }

  @Test
  void a_new_node_repeats_its_registration_without_increasing_delays() throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 3)) {
      cluster.start("n1");
      assertCalls(cluster);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void i1_nodes_elect_a_leader_over_new_connections_after_a_long_network_failure(
      boolean haveUnusedAddresses) throws Exception {
    Map<String, HostPort> peers = TestCluster.freePeers(3);
    try (SilentLinks links = new SilentLinks(peers);
        TestCluster cluster =
            new TestCluster(
                    directory,
                    "silent-" + haveUnusedAddresses,
                    peers,
                    1L << 40,
                    _ -> Optional.empty())
                .withLinks(links)
                .startAll()) {
      cluster.propose(TestCluster.token(1));
      cluster.settle();
      if (haveUnusedAddresses) {
        TestCluster.freePeers(3).forEach(cluster::announceAddress);
      }
      links.cut();
      TestCluster.await(
          "cluster without a leader",
          () -> cluster.running().stream().noneMatch(node -> cluster.group(node).leading()));
      links.restore();
      cluster.propose(TestCluster.token(2));
      cluster.settle();
    }
  }

  private static boolean hasRegistered(TestCluster cluster, String node, String other) {
    try {
      return StorageMembership.open(cluster.data(node)).peers().containsKey(other);
    } catch (IOException e) {
      return false; // The file is being replaced.
    }
  }

  private static void assertCalls(TestCluster cluster) throws IOException {
    try (HangUpServer n2 = new HangUpServer(cluster.settings("n2").address());
        HangUpServer n3 = new HangUpServer(cluster.settings("n3").address())) {
      TestCluster.await(CALLS + " calls", () -> n2.calls.get() >= CALLS && n3.calls.get() >= CALLS);
    }
  }

  /** Server that counts connections and closes them. */
  private static final class HangUpServer implements AutoCloseable {
    final AtomicInteger calls = new AtomicInteger();
    private final ServerSocket listener;

    HangUpServer(HostPort address) throws IOException {
      listener = new ServerSocket(address.port(), 50, InetAddress.getByName(address.host()));
      Thread.ofVirtual().start(this::hangUp);
    }

    private void hangUp() {
      while (!listener.isClosed()) {
        try (Socket _ = listener.accept()) {
          calls.incrementAndGet();
        } catch (IOException e) {
          return; // The test has ended.
        }
      }
    }

    @Override
    public void close() throws IOException {
      listener.close();
    }
  }
}
