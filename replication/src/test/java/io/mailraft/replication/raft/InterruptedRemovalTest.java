package io.mailraft.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.value.HostPort;
import io.mailraft.demo.FreePorts;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.replication.TestTimeout;
import io.mailraft.replication.raft.host.RaftHost;
import io.mailraft.replication.raft.member.MemberList;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Failure of one of two nodes while the other one is removed. */
@InTier(Tier.CLUSTER)
final class InterruptedRemovalTest {
  private static final String APPENDED = "RaftServerImpl.appendEntries.logComplete";

  @TempDir Path directory;

  @Test
  void group_has_a_leader_again_if_the_leader_fails_while_the_other_node_is_removed()
      throws Exception {
    // Unique names, because the injected code runs for all nodes of this process.
    Map<String, HostPort> peers = new LinkedHashMap<>();
    for (int port : FreePorts.free(2)) {
      peers.put("voter-" + port, new HostPort("127.0.0.1", port));
    }
    CountDownLatch received = new CountDownLatch(1);
    CountDownLatch stopped = new CountDownLatch(1);
    try (TestCluster cluster =
        new TestCluster(directory, "leaving-voter", peers, 1L << 40, _ -> Optional.empty())) {
      String stays = cluster.startAll().leader();
      String leaves = cluster.follower();
      var _ = cluster.propose(TestCluster.token(1));
      RaftHost leavingHost = cluster.host(leaves);
      CodeInjectionForTesting.put(
          APPENDED,
          (local, remote, args) -> {
            if (local.toString().equals(leaves) && members(leavingHost).equals(Set.of(stays))) {
              received.countDown(); // The answer must not reach the leader.
              awaitUninterruptibly(stopped);
            }
            return true;
          });
      AtomicReference<Exception> failure = new AtomicReference<>();
      Thread change =
          Thread.ofVirtual()
              .start(() -> {
                try {
                  cluster
                      .host(stays)
                      .changeMembers(
                          TestCluster.GROUP,
                          peers.keySet(),
                          MemberList.of(peers).present().stream()
                              .filter(member -> member.name().equals(stays))
                              .toList());
                } catch (Exception e) {
                  failure.set(e);
                }
              });
      assertThat(received.await(TestTimeout.MAX.toSeconds(), TimeUnit.SECONDS)).isTrue();
      cluster.stop(stays);
      stopped.countDown();
      change.join();
      assertThat(failure.get()).as("the change was not committed").isNotNull();
      cluster.stop(leaves);

      cluster.start(stays);
      cluster.start(leaves);
      assertThat(cluster.leader()).isEqualTo(stays);
      TestCluster.await("change", () -> members(cluster.host(stays)).equals(Set.of(stays)));
      var _ = cluster.propose(TestCluster.token(2));
    } finally {
      stopped.countDown();
      CodeInjectionForTesting.remove(APPENDED);
    }
  }

  private static Set<String> members(RaftHost host) {
    return host.group(TestCluster.GROUP).members().map(GroupMembers::nodes).orElse(Set.of());
  }

  private static void awaitUninterruptibly(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
