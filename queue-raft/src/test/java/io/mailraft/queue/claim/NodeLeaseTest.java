package io.mailraft.queue.claim;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.Entry;
import io.mailraft.api.log.JoinNode;
import io.mailraft.api.log.NodeAddresses;
import io.mailraft.api.log.Record;
import io.mailraft.queue.FakeGroup;
import io.mailraft.queue.FakePeerService;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.replica.LeaderClient;
import io.mailraft.replication.TestTimeout;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Validity of a node's lease, with a leader that grants every request and a replica that lags. */
class NodeLeaseTest {
  private static final long EPOCH = 5;
  private static final long JOINED = 10;
  private static final Duration TERM = Duration.ofMillis(200);

  private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1);
  private final AtomicLong now = new AtomicLong(1);
  private final AtomicLong committed = new AtomicLong(JOINED);
  private final ControlStateMachine stateMachine = new ControlStateMachine();

  /** Futures that wait until this replica has applied entries after the join. */
  private final List<CompletableFuture<AppliedPosition>> applying = new CopyOnWriteArrayList<>();

  private final FakePeerService leader =
      new FakePeerService(
          record ->
              CompletableFuture.completedFuture(
                  new ApplyResult.Accepted(
                      record.hasRenew() ? committed.incrementAndGet() : JOINED, EPOCH)),
          (peer, credit) -> {});

  @AfterEach
  void stop() {
    timer.shutdownNow();
  }

  private void applyJoin() {
    MemoryStore store = new MemoryStore(stateMachine.tables());
    stateMachine.load(store);
    AppliedPosition at = new AppliedPosition(1, JOINED, JOINED);
    Batch batch = store.begin();
    Record join =
        Record.newBuilder()
            .setJoinNode(JoinNode.newBuilder().setName("n1").setIncarnation(1))
            .build();
    stateMachine.apply(Entry.newBuilder().addRecords(join).build(), at, batch);
    store.commit(batch, at);
    stateMachine.applied(at);
  }

  private CompletableFuture<AppliedPosition> applied(long index) {
    CompletableFuture<AppliedPosition> done = new CompletableFuture<>();
    if (index > JOINED) {
      applying.add(done);
    } else {
      done.complete(AppliedPosition.START);
    }
    return done;
  }

  @Test
  void i10_a_renewal_takes_effect_only_after_this_node_has_applied_its_entry() throws Exception {
    applyJoin();
    FakePeerService own =
        new FakePeerService(record -> new CompletableFuture<>(), (peer, credit) -> {});
    LeaderClient control =
        new LeaderClient(
            0, new FakeGroup(this::applied), own, Map.of(FakeGroup.LEADER, leader), timer);
    try (NodeLease lease =
        new NodeLease(
            control, stateMachine, "n1", 1, NodeAddresses.getDefaultInstance(), TERM, now::get)) {
      lease.start(held -> {});
      lease.first().get(TestTimeout.MAX.toSeconds(), TimeUnit.SECONDS);
      assertThat(lease.alive(EPOCH)).isTrue();
      TestTimeout.await("a renewal that is not applied yet", () -> applying.size() == 1);
      now.addAndGet(TERM.toNanos());
      assertThat(lease.alive(EPOCH)).as("the term is over, and nothing was applied").isFalse();

      // Now applied. The term is counted from the request, so this renewal has already expired.
      applying.getFirst().complete(AppliedPosition.START);
      TestTimeout.await("the next renewal", () -> applying.size() == 2);
      assertThat(lease.alive(EPOCH)).isFalse();
      assertThat(leader.proposed).as("a join and two renewals").hasSize(3);
      applying.getLast().complete(AppliedPosition.START);
      TestTimeout.await("a lease that is alive", () -> lease.alive(EPOCH));
    }
    control.close();
  }

  @Test
  void i5_an_expired_lease_is_not_taken_for_valid_while_the_next_one_begins() throws Exception {
    applyJoin();
    AtomicLong epoch = new AtomicLong(EPOCH);
    FakePeerService granting =
        new FakePeerService(
            record ->
                CompletableFuture.completedFuture(
                    record.hasRenew() && now.get() > TERM.toNanos()
                        ? new ApplyResult.Refused(JOINED, "expired")
                        : new ApplyResult.Accepted(JOINED, epoch.get())),
            (peer, credit) -> {});
    FakePeerService own =
        new FakePeerService(record -> new CompletableFuture<>(), (peer, credit) -> {});
    LeaderClient control =
        new LeaderClient(
            0, new FakeGroup(this::applied), own, Map.of(FakeGroup.LEADER, granting), timer);
    Thread caller = Thread.currentThread();
    CompletableFuture<NodeLease.Lease> next = new CompletableFuture<>();
    AtomicBoolean armed = new AtomicBoolean();
    try (NodeLease lease =
        new NodeLease(
            control,
            stateMachine,
            "n1",
            1,
            NodeAddresses.getDefaultInstance(),
            TERM,
            () -> {
              // The calling thread has read the old epoch. It is suspended here until the lease has
              // expired and the next one has been granted.
              if (Thread.currentThread().equals(caller) && armed.getAndSet(false)) {
                epoch.set(EPOCH + 1);
                now.addAndGet(2 * TERM.toNanos());
                next.join();
              }
              return now.get();
            })) {
      lease.start(held -> {
        if (held.epoch() > EPOCH) {
          next.complete(held);
        }
      });
      lease.first().get(TestTimeout.MAX.toSeconds(), TimeUnit.SECONDS);
      assertThat(lease.alive(EPOCH)).isTrue();
      armed.set(true);
      assertThat(lease.alive(EPOCH)).as("the old epoch with the new deadline").isFalse();
      assertThat(lease.alive(EPOCH + 1)).isTrue();
    }
    control.close();
  }
}
