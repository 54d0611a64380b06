package io.mailraft.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.replication.TestTimeout;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Hundreds of leader changes under load, while the threads of Ratis pause at random. */
@InTier(Tier.MEMBERS)
@Isolated // The injected code runs for all nodes of this process.
class ChangingLeadersTest {
  private static final int CHANGES = 400;
  private static final int POINTS_PER_PAUSE = 25;
  private static final Duration PAUSE_MAX = Duration.ofMillis(80);

  private static final List<String> POINTS =
      List.of(
          "RaftServerImpl.appendEntries",
          "RaftServerImpl.appendEntries.logComplete",
          "RaftServerImpl.appendTransaction",
          "RaftServerImpl.requestVote",
          "RaftServerImpl.startLeaderElection",
          "LeaderState.placeholder");

  private final Set<Long> acknowledged = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean isOver = new AtomicBoolean();

  @Test
  void i1_i8_no_replica_stalls_or_loses_an_acknowledged_record(@TempDir Path directory)
      throws Exception {
    POINTS.forEach(point -> CodeInjectionForTesting.put(point, (_, _, _) -> pauseSometimes()));
    try (RatisHooks _ = new RatisHooks(RatisHooks.SEND, _ -> pauseSometimes());
        TestCluster cluster = TestCluster.of(directory, 3).startAll();
        ExecutorService client = Executors.newVirtualThreadPerTaskExecutor()) {
      List<RaftGroupHandle> replicas = cluster.running().stream().map(cluster::group).toList();
      Future<?> load = client.submit(() -> propose(replicas));
      try {
        for (int change = 0; change < CHANGES; change++) {
          ForkJoinPool.commonPool().execute(ChangingLeadersTest::pause);
          String leader = cluster.leader();
          String next = cluster.running().get(change % replicas.size());
          if (change % 2 == 0) {
            cluster
                .host(leader)
                .requestElection(
                    TestCluster.GROUP, next.equals(leader) ? cluster.follower() : next);
          } else if (!next.equals(leader)) {
            var _ =
                cluster
                    .host(leader)
                    .transferLeadership(TestCluster.GROUP, next, Duration.ofSeconds(2));
          }
          var _ = cluster.propose(TestCluster.token(-1));
          var _ = cluster.settle();
        }
      } finally {
        isOver.set(true);
      }
      load.get();
      var _ = cluster.propose(TestCluster.token(-1));
      var _ = cluster.settle();

      List<Long> tokens = LedgerStateMachine.tokens(replicas.getFirst().view());
      assertThat(acknowledged).isNotEmpty();
      assertThat(Set.copyOf(tokens).containsAll(acknowledged)).isTrue();
      for (RaftGroupHandle replica : replicas) {
        assertThat(LedgerStateMachine.tokens(replica.view())).isEqualTo(tokens);
      }
    } finally {
      POINTS.forEach(CodeInjectionForTesting::remove);
    }
  }

  private long propose(List<RaftGroupHandle> replicas) throws Exception {
    long token = 0;
    while (!isOver.get()) {
      token++;
      try {
        var _ =
            replicas
                .get((int) (token % replicas.size()))
                .propose(TestCluster.token(token))
                .get(TestTimeout.MAX.toSeconds(), TimeUnit.SECONDS);
        acknowledged.add(token);
      } catch (ExecutionException e) {
        assertThat(e).hasCauseInstanceOf(NotLeaderException.class);
        LockSupport.parkNanos(Duration.ofMillis(1).toNanos());
      }
    }
    return token;
  }

  private static boolean pauseSometimes() {
    if (ThreadLocalRandom.current().nextInt(POINTS_PER_PAUSE) == 0) {
      pause();
    }
    return true;
  }

  private static void pause() {
    LockSupport.parkNanos(ThreadLocalRandom.current().nextLong(PAUSE_MAX.toNanos()));
  }
}
