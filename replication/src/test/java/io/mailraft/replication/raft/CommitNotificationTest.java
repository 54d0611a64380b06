package io.mailraft.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A follower learns of a commit from a notification, before the next heartbeat. */
@InTier(Tier.CLUSTER)
class CommitNotificationTest {
  private static final int ENTRIES = 40;

  /** Heartbeats are sent at half of this interval. */
  private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(6);

  /** Waiting for half a heartbeat interval per entry would take twice as long. */
  private static final int BOUND_SECONDS = 30;

  @TempDir Path directory;

  @Test
  void a_notified_follower_applies_a_single_entry_before_the_next_heartbeat() throws Exception {
    try (TestCluster cluster =
        TestCluster.of(directory, 3).electionTimeout(ELECTION_TIMEOUT).startAll()) {
      String leader = cluster.leader();
      String follower = cluster.follower();
      cluster.settle();
      long end = System.nanoTime() + Duration.ofSeconds(BOUND_SECONDS).toNanos();
      for (int i = 0; i < ENTRIES; i++) {
        long index = cluster.propose(TestCluster.token(i)).index();
        cluster.host(leader).notifyCommit(follower, TestCluster.GROUP, index);
        assertThat(
                cluster
                    .group(follower)
                    .awaitApplied(index)
                    .get(end - System.nanoTime(), TimeUnit.NANOSECONDS)
                    .index())
            .isGreaterThanOrEqualTo(index);
      }
    }
  }
}
