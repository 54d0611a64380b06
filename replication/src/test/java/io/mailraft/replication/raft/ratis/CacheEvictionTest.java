package io.mailraft.replication.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.replication.raft.TestCluster;
import io.mailraft.replication.raft.group.GroupReplica;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.util.AutoCloseableLock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated // The test looks at all threads of the process.
@InTier(Tier.CLUSTER)
class CacheEvictionTest {
  @TempDir Path directory;

  private static boolean isLogBeingClosed() {
    return Thread.getAllStackTraces().values().stream()
        .flatMap(Arrays::stream)
        .anyMatch(frame -> frame.toString().contains("SegmentedRaftLog.close("));
  }

  @Test
  void the_eviction_ends_before_the_close_of_its_log_gets_the_lock() throws Exception {
    try (TestCluster cluster = TestCluster.of(directory, 1).startAll()) {
      cluster.propose(TestCluster.token(1));
      cluster.settle();
      RaftServer.Division replica = ((GroupReplica) cluster.group("n1")).division().orElseThrow();
      List<Thread> evictions =
          Thread.getAllStackTraces().keySet().stream()
              .filter(
                  thread -> thread.getName().startsWith(replica.getMemberId() + "-cacheEviction"))
              .toList();
      assertThat(evictions).isNotEmpty();
      CompletableFuture<Void> stopped;
      try (AutoCloseableLock _ = ((RaftLogBase) replica.getRaftLog()).readLock()) {
        stopped = CompletableFuture.runAsync(cluster::close, Thread.ofVirtual()::start);
        TestCluster.await("close of the log", CacheEvictionTest::isLogBeingClosed);
        assertThat(evictions).anyMatch(thread -> !thread.isAlive());
      }
      stopped.join();
    }
  }
}
