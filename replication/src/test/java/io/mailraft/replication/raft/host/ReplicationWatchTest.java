package io.mailraft.replication.raft.host;

import static io.mailraft.replication.raft.TestCluster.GROUP;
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
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@InTier(Tier.CLUSTER)
class ReplicationWatchTest {
  private static final int ENTRY_BYTES = 500_000;
  private static final Duration ENTRY_DELAY = Duration.ofMillis(500);

  @Test
  void i14_a_stalled_leader_is_a_candidate_only_if_the_others_elect_nobody(@TempDir Path directory)
      throws Exception {
    Duration timeout = Duration.ofSeconds(1);
    try (ScheduledCluster cluster = new ScheduledCluster(directory, 3, timeout)) {
      cluster.found();
      String stalled = cluster.node(1);
      cluster.makeLeader(stalled);
      CompletableFuture<Long> request = new CompletableFuture<>();
      CompletableFuture<Long> candidacy = new CompletableFuture<>();
      cluster.filter(message ->
          switch (message.kind()) {
            case ELECTION_REQUEST -> {
              request.complete(System.nanoTime());
              yield false;
            }
            case PRE_VOTE -> {
              if (request.isDone() && message.from().equals(stalled)) {
                candidacy.complete(System.nanoTime());
              }
              yield message.from().equals(stalled);
            }
            case ENTRY -> candidacy.isDone();
            default -> true;
          });

      var _ = cluster.propose(stalled);

      TestCluster.await("request for an election", request::isDone);
      TestCluster.await("candidacy", candidacy::isDone);
      assertThat(Duration.ofNanos(candidacy.get() - request.get()))
          .isGreaterThan(timeout.multipliedBy(LeadershipTransfer.CANDIDACY_DELAY_TIMEOUTS - 2));
      cluster.verify();
    }
  }

  @Test
  void i14_a_group_does_not_wait_until_a_new_leader_has_applied_its_backlog(@TempDir Path directory)
      throws Exception {
    int backlog = 150;
    try (TestCluster cluster =
        TestCluster.of(directory, 3).electionTimeout(Duration.ofSeconds(1)).startAll()) {
      String slow = cluster.follower();
      cluster.stateMachine(slow).delayEntries(ENTRY_DELAY);
      for (int token = 0; token < backlog; token++) {
        cluster.propose(TestCluster.token(token));
      }

      // The wait must not grow if the same node is elected again.
      for (int election = 0; election < 3; election++) {
        elect(cluster, slow);
        long before = cluster.stateMachine(slow).count();

        cluster.propose(TestCluster.token(backlog + election));

        long after = cluster.stateMachine(slow).count();
        assertThat(after).isLessThan(backlog);
        assertThat(ENTRY_DELAY.multipliedBy(after - before)).isLessThan(Duration.ofSeconds(15));
      }
      cluster.stateMachine(slow).delayEntries(Duration.ZERO);
      cluster.settle();
    }
  }

  private static void elect(TestCluster cluster, String leader) {
    TestCluster.await(
        "election of " + leader,
        () -> {
          for (String node : cluster.running()) {
            var _ = cluster.host(node).transferLeadership(GROUP, leader, Duration.ofSeconds(1));
          }
          return cluster.group(leader).leader().equals(Optional.of(leader));
        });
  }

  @Test
  void i14_a_group_commits_again_if_all_replicas_have_a_backlog(@TempDir Path directory)
      throws Exception {
    int backlog = 40;
    try (TestCluster cluster =
        TestCluster.of(directory, 3).electionTimeout(Duration.ofSeconds(1)).startAll()) {
      String first = cluster.leader();
      cluster.running().stream()
          .filter(node -> !node.equals(first))
          .forEach(node -> cluster.stateMachine(node).delayEntries(ENTRY_DELAY));
      for (int token = 0; token < backlog; token++) {
        cluster.propose(TestCluster.token(token));
      }
      long term = cluster.group(first).term();
      cluster.stop(first);

      cluster.propose(TestCluster.token(backlog));

      // Three elections are expected, and votes can be split.
      assertThat(cluster.group(cluster.leader()).term() - term).isLessThan(8);
    }
  }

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
