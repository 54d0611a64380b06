package io.mailraft.queue.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.Entry;
import io.mailraft.api.log.JoinNode;
import io.mailraft.api.log.LeaseRef;
import io.mailraft.api.log.NodeAddresses;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.RenewLeases;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.GroupMembers;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.Store;
import io.mailraft.runtime.task.PeriodicTasks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Expiry of leases, with a clock that the test moves. */
class LeaseExpirerTest {
  private static final Duration TERM = Duration.ofMillis(400);
  private static final Record JOIN =
      Record.newBuilder()
          .setJoinNode(
              JoinNode.newBuilder().setName("n1").setIncarnation(1).setAddresses(withTerm(TERM)))
          .build();

  private final ControlStateMachine stateMachine = new ControlStateMachine();
  private final LocalGroup group = new LocalGroup();
  private final AtomicLong nanos = new AtomicLong();
  @AutoClose private final PeriodicTasks tasks = new PeriodicTasks();

  /**
   * Group of one replica. Applies proposals at once, or when the test calls {@link #applyWaiting}.
   */
  private final class LocalGroup implements RaftGroupHandle {
    private final MemoryStore store = new MemoryStore(stateMachine.tables());
    private final List<Record> pending = new ArrayList<>();
    private long index;
    private boolean broken;
    private boolean paused;

    LocalGroup() {
      stateMachine.load(store);
    }

    @Override
    public Record supported(Record record) {
      return record;
    }

    @Override
    public synchronized CompletableFuture<ApplyResult> propose(Record record) {
      if (broken) {
        broken = false;
        throw new IllegalStateException("not proposed");
      }
      if (paused) {
        pending.add(record);
        return new CompletableFuture<>();
      }
      return CompletableFuture.completedFuture(apply(record));
    }

    /** Applies the pending proposals in order. */
    synchronized void applyWaiting() {
      paused = false;
      pending.forEach(this::apply);
      pending.clear();
    }

    private ApplyResult apply(Record record) {
      AppliedPosition at = new AppliedPosition(1, ++index, index);
      Batch batch = store.begin();
      ApplyResult result =
          stateMachine.apply(Entry.newBuilder().addRecords(record).build(), at, batch).getFirst();
      store.commit(batch, at);
      stateMachine.applied(at);
      return result;
    }

    @Override
    public String name() {
      return "control";
    }

    @Override
    public boolean leading() {
      return true;
    }

    @Override
    public Optional<String> leader() {
      return Optional.of("n1");
    }

    @Override
    public Optional<GroupMembers> members() {
      return Optional.empty();
    }

    @Override
    public long term() {
      return 1;
    }

    @Override
    public AppliedPosition applied() {
      return store.applied();
    }

    @Override
    public long committedIndex() {
      return index;
    }

    @Override
    public CompletableFuture<AppliedPosition> awaitApplied(long upTo) {
      return CompletableFuture.completedFuture(applied());
    }

    @Override
    public ReadView view() {
      return store;
    }

    @Override
    public Store.Frozen freeze() {
      return store.freeze();
    }

    @Override
    public void stop(Throwable reason) {
      throw new AssertionError("there is nothing to stop", reason);
    }

    @Override
    public void onLeadership(Listener listener) {
      // The test calls the expirer itself.
    }

    @Override
    public void setEntryContributor(EntryContributor companion) {
      // The expirer adds no records.
    }

    @Override
    public void onChecksum(BiConsumer<Long, Store.Frozen> taker) {
      // The expirer needs no checksums.
    }
  }

  private static NodeAddresses withTerm(Duration term) {
    return NodeAddresses.newBuilder().setLeaseTermMillis(term.toMillis()).build();
  }

  private long join() {
    return ((ApplyResult.Accepted) group.propose(JOIN).join()).value();
  }

  private boolean live() {
    return stateMachine.current().node("n1").orElseThrow().live();
  }

  private void advance(Duration by) {
    nanos.addAndGet(by.toNanos());
  }

  private static void await(BooleanSupplier condition) throws InterruptedException {
    long end = System.nanoTime() + Duration.ofSeconds(60).toNanos();
    while (!condition.getAsBoolean() && System.nanoTime() < end) {
      Thread.onSpinWait();
    }
    assertThat(condition.getAsBoolean()).isTrue();
  }

  @Test
  void i5_a_lease_expires_a_full_term_after_its_last_renewal_and_not_before()
      throws InterruptedException {
    LeaseExpirer expirer = new LeaseExpirer(group, stateMachine, nanos::get);
    expirer.start(tasks);
    expirer.leading(1);
    long epoch = join();
    advance(TERM.minusMillis(1));
    group.propose(renewal(epoch)).join();
    advance(TERM.minusMillis(1));
    expirer.expireLeases();
    assertThat(live()).isTrue();
    advance(Duration.ofMillis(1));
    await(() -> !live());
  }

  @Test
  void i5_the_lease_of_a_restarted_node_expires_by_the_term_of_the_new_process() {
    LeaseExpirer expirer = new LeaseExpirer(group, stateMachine, nanos::get);
    join();
    Duration longer = TERM.multipliedBy(10);
    JoinNode.Builder restarted =
        JOIN.getJoinNode().toBuilder().setIncarnation(2).setAddresses(withTerm(longer));
    group.propose(Record.newBuilder().setJoinNode(restarted).build()).join();
    expirer.leading(1);
    advance(longer.minusMillis(1));
    expirer.expireLeases();
    assertThat(live()).isTrue();
    advance(Duration.ofMillis(1));
    expirer.expireLeases();
    assertThat(live()).isFalse();
  }

  /** The expirer is not started, so it first sees the lease in the state. */
  @Test
  void i5_an_unknown_lease_gets_a_full_term() {
    LeaseExpirer expirer = new LeaseExpirer(group, stateMachine, nanos::get);
    expirer.leading(1);
    advance(TERM.multipliedBy(10));
    join();
    expirer.expireLeases();
    advance(TERM.minusMillis(1));
    expirer.expireLeases();
    assertThat(live()).isTrue();
  }

  private static Record renewal(long epoch) {
    return Record.newBuilder()
        .setRenew(
            RenewLeases.newBuilder().addLeases(LeaseRef.newBuilder().setNode(0).setEpoch(epoch)))
        .build();
  }

  @Test
  void i5_a_lease_does_not_expire_after_a_pending_renewal() {
    assertLeaseStaysLive(LeaseExpirerTest::renewal);
  }

  @Test
  void i5_a_lease_does_not_expire_after_a_pending_repeated_join() {
    assertLeaseStaysLive(_ -> JOIN);
  }

  /** The expirer is not started, so it only knows the record from the call before the proposal. */
  private void assertLeaseStaysLive(LongFunction<Record> again) {
    LeaseExpirer expirer = new LeaseExpirer(group, stateMachine, nanos::get);
    expirer.leading(1);
    Record record = again.apply(join());
    expirer.expireLeases();
    group.paused = true;
    advance(TERM.minusMillis(1));
    expirer.proposing(record);
    var _ = group.propose(record);
    // The disk is slow: the record is applied after the term has ended.
    advance(Duration.ofMillis(1));
    expirer.expireLeases();
    group.applyWaiting();
    assertThat(live()).isTrue();
    advance(TERM.minusMillis(1));
    expirer.expireLeases();
    assertThat(live()).isFalse();
  }

  @Test
  void i5_a_new_leader_waits_a_full_term_because_it_does_not_know_the_last_renewal()
      throws InterruptedException {
    join();
    advance(TERM.multipliedBy(10));
    LeaseExpirer expirer = new LeaseExpirer(group, stateMachine, nanos::get);
    expirer.start(tasks);
    expirer.leading(2);
    expirer.expireLeases();
    assertThat(live()).isTrue();
    advance(TERM.minusMillis(1));
    expirer.expireLeases();
    assertThat(live()).isTrue();
    advance(Duration.ofMillis(1));
    await(() -> !live());
  }

  @Test
  void a_follower_expires_no_lease() {
    join();
    LeaseExpirer expirer = new LeaseExpirer(group, stateMachine, nanos::get);
    expirer.leading(1);
    expirer.following(Optional.empty());
    advance(TERM.multipliedBy(2));
    expirer.expireLeases();
    assertThat(live()).isTrue();
  }

  @Test
  void i5_a_lease_without_an_event_expires_after_a_full_term() throws Exception {
    LeaseExpirer expirer = new LeaseExpirer(group, stateMachine, nanos::get);
    // Not started, so it gets no event for the new lease, as if the join was applied while this
    // node became the leader.
    expirer.leading(1);
    join();
    expirer.expireLeases();
    advance(TERM.minusMillis(1));
    expirer.expireLeases();
    assertThat(live()).isTrue();
    advance(Duration.ofMillis(1));
    expirer.expireLeases();
    await(() -> !live());
  }

  @Test
  void a_failed_run_is_repeated() throws Exception {
    LeaseExpirer expirer = new LeaseExpirer(group, stateMachine, nanos::get);
    expirer.start(tasks);
    expirer.leading(1);
    join();
    synchronized (group) {
      group.broken = true;
      advance(TERM);
    }
    await(() -> {
      synchronized (group) {
        return !group.broken;
      }
    });
    assertThat(live()).as("the expiry was not proposed").isTrue();
    advance(TERM);
    await(() -> !live());
  }
}
