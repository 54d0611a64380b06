package io.mailraft.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Test of a leader with nothing to send to a follower that is down. */
@InTier(Tier.CLUSTER)
class AbsentFollowerTest {
  private static final Duration OBSERVED = Duration.ofSeconds(3);

  /**
   * Without a delay, the threads use nearly all of the time at first, and more than half of it
   * later.
   */
  private static final Duration CPU_MAX = OBSERVED.dividedBy(10);

  @TempDir Path directory;

  @Test
  void leader_does_not_spin_while_a_follower_is_down_and_sends_after_its_return() throws Exception {
    // Heartbeats are due at a quarter of this interval.
    Duration timeout = Duration.ofSeconds(2);
    try (TestCluster cluster =
        TestCluster.of(directory, 3).asMembers().electionTimeout(timeout).startAll()) {
      cluster.propose(TestCluster.token(1));
      cluster.settle();
      String absent = cluster.follower();
      cluster.stop(absent);

      // Group ids distinguish the clusters of this process.
      String group = SnapshotsTest.groupDirectory(cluster, absent).getFileName().toString();
      String appender = group.substring(group.lastIndexOf('-') + 1).toUpperCase(Locale.ROOT);
      String threads = "group-" + appender + "->" + absent + "-";
      long cpu = appenderNanos(threads);
      long end = System.nanoTime() + OBSERVED.toNanos();
      TestCluster.await("time over", () -> System.nanoTime() - end > 0);
      assertThat(Duration.ofNanos(appenderNanos(threads) - cpu)).isLessThan(CPU_MAX);

      cluster.propose(TestCluster.token(2));
      cluster.start(absent);
      cluster.settle();
      assertThat(LedgerStateMachine.tokens(cluster.group(absent).view())).contains(1L, 2L);
    }
  }

  /** Returns the CPU time of the threads whose name contains a text. */
  private static long appenderNanos(String name) {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    long[] senders =
        Arrays.stream(threads.getThreadInfo(threads.getAllThreadIds()))
            .filter(thread -> thread != null)
            .filter(thread -> thread.getThreadName().contains(name))
            .mapToLong(thread -> thread.getThreadId())
            .toArray();
    assertThat(senders).as("threads with %s in their name", name).isNotEmpty();
    return Arrays.stream(senders).map(threads::getThreadCpuTime).sum();
  }
}
