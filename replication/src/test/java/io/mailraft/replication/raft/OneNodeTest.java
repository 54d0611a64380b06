package io.mailraft.replication.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.mailraft.api.log.Record;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.replication.raft.ratis.RatisProperties;
import io.mailraft.replication.store.AppliedPosition;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests of a group on one node. */
@InTier(Tier.CLUSTER)
class OneNodeTest {
  @TempDir Path directory;
  private TestCluster cluster;

  @BeforeEach
  void startNode() throws Exception {
    cluster = TestCluster.of(directory, 1).startAll();
  }

  @AfterEach
  void stopNode() {
    cluster.close();
  }

  @Test
  void a_proposal_completes_after_its_record_is_applied() throws Exception {
    cluster.leader();
    RaftGroupHandle group = cluster.group("n1");

    ApplyResult result = group.propose(TestCluster.token(7)).get(60, TimeUnit.SECONDS);

    assertThat(result).isInstanceOf(ApplyResult.Accepted.class);
    assertThat(LedgerStateMachine.tokens(group.view())).containsExactly(7L);
    assertThat(group.applied().index()).isGreaterThanOrEqualTo(result.index());
    assertThat(group.committedIndex()).isGreaterThanOrEqualTo(result.index());
    assertThat(group.applied().stampMillis()).isPositive();
    assertThat(group.leader()).contains("n1");
    assertThat(group.awaitApplied(result.index()).get(60, TimeUnit.SECONDS).index())
        .isGreaterThanOrEqualTo(result.index());
  }

  @Test
  void a_stop_ends_although_its_thread_is_paused_for_seconds() throws Exception {
    cluster.leader();
    CompletableFuture<Boolean> applying = new CompletableFuture<>();
    CompletableFuture<Boolean> rejected = new CompletableFuture<>();
    cluster
        .stateMachine("n1")
        .reject(_ -> {
          applying.complete(true);
          return rejected.join();
        });
    // The stop fails the proposal, so this callback pauses it. An event loop of Netty ends 2 s
    // after its shutdown.
    CompletableFuture<Thread> paused =
        cluster
            .group("n1")
            .propose(TestCluster.token(7))
            .handle((_, _) -> {
              var _ = rejected.completeOnTimeout(false, 4, TimeUnit.SECONDS).join();
              return Thread.currentThread();
            });
    applying.get(60, TimeUnit.SECONDS);

    assertTimeoutPreemptively(
        Duration.ofSeconds(60),
        () -> {
          cluster.stop("n1");
          assertThat(paused).isCompletedWithValue(Thread.currentThread());
        });
  }

  @Test
  void concurrent_records_share_entries() throws Exception {
    cluster.leader();
    RaftGroupHandle group = cluster.group("n1");
    List<CompletableFuture<ApplyResult>> results = new ArrayList<>();
    for (int i = 0; i < 2000; i++) {
      results.add(group.propose(TestCluster.token(i)));
    }
    CompletableFuture.allOf(results.toArray(CompletableFuture[]::new)).get(60, TimeUnit.SECONDS);

    assertThat(cluster.stateMachine("n1").count()).isEqualTo(2000);
    assertThat(cluster.stateMachine("n1").entries()).isLessThan(500);
  }

  @Test
  void records_of_one_caller_are_applied_in_their_order() throws Exception {
    cluster.leader();
    RaftGroupHandle group = cluster.group("n1");
    int callers = 8;
    int each = 400;
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<?>> done = new ArrayList<>();
      for (int caller = 0; caller < callers; caller++) {
        long base = caller * 1_000_000L;
        done.add(
            threads.submit(() -> {
              CompletableFuture<ApplyResult> last = null;
              for (int i = 0; i < each; i++) {
                last = group.propose(TestCluster.token(base + i));
              }
              return last == null ? null : last.get(60, TimeUnit.SECONDS);
            }));
      }
      for (Future<?> caller : done) {
        caller.get(60, TimeUnit.SECONDS);
      }
    }
    List<Long> tokens = LedgerStateMachine.tokens(group.view());
    assertThat(tokens).hasSize(callers * each);
    for (int caller = 0; caller < callers; caller++) {
      long base = caller * 1_000_000L;
      assertThat(tokens.stream().filter(token -> token / 1_000_000 * 1_000_000 == base))
          .containsExactlyElementsOf(LongStream.range(base, base + each).boxed().toList());
    }
  }

  @Test
  void a_restart_replays_the_log_and_timestamps_never_decrease() throws Exception {
    for (int i = 0; i < 50; i++) {
      cluster.propose(TestCluster.token(i));
    }
    AppliedPosition before = cluster.group("n1").applied();
    cluster.stop("n1");
    cluster.start("n1");
    cluster.leader();

    assertThat(cluster.group("n1").applied().index()).isGreaterThanOrEqualTo(before.index());
    assertThat(cluster.group("n1").applied().stampMillis()).isEqualTo(before.stampMillis());
    assertThat(LedgerStateMachine.tokens(cluster.group("n1").view()))
        .containsExactlyElementsOf(LongStream.range(0, 50).boxed().toList());
    cluster.propose(TestCluster.token(50));
    assertThat(cluster.stateMachine("n1").count()).isEqualTo(51);
  }

  @Test
  void a_waiter_for_a_later_index_completes_when_that_index_is_applied() throws Exception {
    // A new leader may not have published the entry of its own election as applied yet.
    cluster.propose(TestCluster.token(0));
    RaftGroupHandle group = cluster.group("n1");
    long index = group.applied().index() + 2;
    CompletableFuture<AppliedPosition> waiter = group.awaitApplied(index);
    cluster.propose(TestCluster.token(1));
    assertThat(waiter).isNotDone();
    cluster.propose(TestCluster.token(2));

    assertThat(waiter.get(60, TimeUnit.SECONDS).index()).isEqualTo(index);
  }

  @Test
  void waiters_and_proposals_fail_when_the_host_closes() throws Exception {
    cluster.leader();
    RaftGroupHandle group = cluster.group("n1");
    CompletableFuture<AppliedPosition> waiter = group.awaitApplied(1_000_000);
    cluster.stop("n1");

    assertThatThrownBy(() -> waiter.get(60, TimeUnit.SECONDS))
        .hasCauseInstanceOf(NotLeaderException.class);
    assertThatThrownBy(() -> group.propose(TestCluster.token(1)).get(60, TimeUnit.SECONDS))
        .hasCauseInstanceOf(NotLeaderException.class);
  }

  @Test
  void a_late_listener_is_notified_of_the_current_leadership() throws Exception {
    cluster.leader();
    BlockingQueue<String> notifications = new LinkedBlockingQueue<>();
    cluster
        .group("n1")
        .onLeadership(
            new RaftGroupHandle.Listener() {
              @Override
              public void leading(long term) {
                notifications.add("leading");
              }

              @Override
              public void following(Optional<String> leader) {
                notifications.add("following");
              }
            });
    assertThat(notifications.poll(60, TimeUnit.SECONDS)).isEqualTo("leading");
    cluster.stop("n1");
    assertThat(notifications.poll(60, TimeUnit.SECONDS)).isEqualTo("following");
  }

  @Test
  void a_record_over_the_size_limit_is_rejected_immediately() {
    cluster.leader();
    byte[] body = new byte[RatisProperties.RECORD_BYTES_MAX + 1];
    assertThatThrownBy(() -> cluster.group("n1").propose(TestCluster.chunk(1, body)))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void a_record_of_the_maximum_size_is_accepted() {
    byte[] body = new byte[RatisProperties.RECORD_BYTES_MAX - 100];
    assertThat(cluster.propose(TestCluster.chunk(1, body)))
        .isInstanceOf(ApplyResult.Accepted.class);
  }

  @Test
  void records_over_the_limit_of_pending_bytes_are_rejected_as_busy() {
    cluster.leader();
    Record large = TestCluster.chunk(1, new byte[4 << 20]);
    List<CompletableFuture<ApplyResult>> results = new ArrayList<>();
    for (int i = 0; i < 64; i++) {
      results.add(cluster.group("n1").propose(large));
    }
    List<Throwable> failures = new ArrayList<>();
    for (CompletableFuture<ApplyResult> result : results) {
      try {
        result.get(60, TimeUnit.SECONDS);
      } catch (Exception e) {
        failures.add(e.getCause());
      }
    }
    assertThat(failures).isNotEmpty().allMatch(BusyException.class::isInstance);
    assertThat(failures.size()).isLessThan(64);
  }
}
