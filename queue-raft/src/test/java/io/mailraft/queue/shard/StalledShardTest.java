package io.mailraft.queue.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.ClaimDeliveries;
import io.mailraft.api.log.Entry;
import io.mailraft.api.log.JoinNode;
import io.mailraft.api.log.Record;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.shard.claim.ClaimSession;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.queue.traffic.TrafficHistory;
import io.mailraft.replication.TestTimeout;
import io.mailraft.replication.raft.NotLeaderException;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.MemoryStore;
import io.mailraft.runtime.task.PeriodicTasks;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Replica of a shard whose disk stalls within an entry, next to a control group that continues. */
@InTier(Tier.STRESS)
class StalledShardTest {
  private final ControlStateMachine control = new ControlStateMachine();
  private final MemoryStore controlStore = new MemoryStore(control.tables());
  private final Shard shard =
      new Shard(
          0,
          "n1",
          TestShardSettings.of(
              Duration.ZERO, Duration.ofMinutes(1), Duration.ZERO, 1 << 20, Optional::empty),
          InstantSource.system(),
          control,
          new TrafficHistory(),
          new PeriodicTasks());
  private final ShardStateMachine stateMachine = (ShardStateMachine) shard.replicatedState();
  private final LocalGroup group = new LocalGroup(stateMachine);
  private final CountDownLatch resume = new CountDownLatch(1);
  private final ClaimSession session =
      new ClaimSession() {
        @Override
        public void handOut(ClaimDeliveries claims, long index) {}

        @Override
        public void lost() {}
      };
  private long index;

  @AfterEach
  void stop() {
    resume.countDown();
    shard.close();
    group.close();
  }

  /**
   * Starts an apply thread that holds the lock of the state machine until {@link #resume} is
   * counted down.
   */
  private Thread stall() throws InterruptedException {
    CountDownLatch within = new CountDownLatch(1);
    Thread applying =
        Thread.ofVirtual()
            .start(() -> {
              AppliedPosition at = new AppliedPosition(1, 1, 1);
              stateMachine.apply(
                  Entry.getDefaultInstance(), at, new MemoryStore(ShardKeys.ALL).begin());
              within.countDown();
              try {
                resume.await();
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
              stateMachine.applied(at);
            });
    assertThat(within.await(TestTimeout.MAX.toSeconds(), TimeUnit.SECONDS)).isTrue();
    return applying;
  }

  private CompletableFuture<Shard.Subscriber> attach() {
    return shard.attach(0, 1, Map.of("default", 1), List.of(), List.of(), session);
  }

  private static Throwable failure(CompletableFuture<Shard.Subscriber> attached) throws Exception {
    return attached
        .handle((open, failure) -> failure)
        .get(TestTimeout.MAX.toSeconds(), TimeUnit.SECONDS);
  }

  private void join(String node) {
    AppliedPosition at = new AppliedPosition(1, ++index, index);
    control.apply(
        Entry.newBuilder()
            .addRecords(
                Record.newBuilder()
                    .setJoinNode(JoinNode.newBuilder().setName(node).setIncarnation(index)))
            .build(),
        at,
        controlStore.begin());
    control.applied(at);
  }

  @Test
  void a_shard_that_waits_for_its_entry_blocks_neither_the_control_group_nor_an_attach_request()
      throws InterruptedException {
    shard.bind(group);
    shard.leading(1);
    CompletableFuture<Shard.Subscriber> waiting;
    Thread leases;
    // Simulates a shard that waits for its entry.
    synchronized (shard) {
      waiting = attach();
      assertThat(waiting).isNotDone();
      leases = Thread.ofPlatform().start(() -> join("n2"));
      assertThat(leases.join(TestTimeout.MAX)).as("applied").isTrue();
    }
    assertThat(control.current().node("n2")).isPresent();
    waiting.join().close();
  }

  @Test
  void an_attach_request_to_a_stalled_shard_fails_soon_and_can_be_repeated() throws Exception {
    shard.bind(group);
    shard.leading(1);
    Thread applying = stall();
    CompletableFuture<Shard.Subscriber> waiting = attach();
    assertThat(failure(waiting)).hasMessageContaining("was not applied within PT1S");
    resume.countDown();
    assertThat(applying.join(TestTimeout.MAX)).isTrue();
    attach().get(TestTimeout.MAX.toSeconds(), TimeUnit.SECONDS).close();
  }

  @Test
  void a_leader_that_could_not_start_is_started_again_while_this_node_leads() throws Exception {
    shard.bind(group);
    Thread applying = stall();
    shard.leading(1);
    assertThat(failure(attach())).isInstanceOf(NotLeaderException.class);
    resume.countDown();
    assertThat(applying.join(TestTimeout.MAX)).isTrue();
    long end = System.nanoTime() + TestTimeout.MAX.toNanos();
    CompletableFuture<Boolean> open = CompletableFuture.completedFuture(false);
    while (!open.get(TestTimeout.MAX.toSeconds(), TimeUnit.SECONDS)) {
      assertThat(System.nanoTime() - end).as("time left").isNegative();
      open = attach().handle((attached, failure) -> failure == null);
    }
  }
}
