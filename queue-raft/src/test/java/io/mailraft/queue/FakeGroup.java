package io.mailraft.queue;

import io.mailraft.api.log.Record;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.BusyException;
import io.mailraft.replication.raft.GroupMembers;
import io.mailraft.replication.raft.NotLeaderException;
import io.mailraft.replication.raft.OlderNodeException;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.replication.raft.group.RecordFilter;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.Store;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.LongFunction;

/** Fake Raft group that is always led by another node. */
public final class FakeGroup implements RaftGroupHandle {
  public static final String LEADER = "n2";

  private final LongFunction<CompletableFuture<AppliedPosition>> applied;
  private final RecordFilter gate;

  public FakeGroup() {
    this((record, level) -> record);
  }

  /**
   * @param gate check for proposed records
   */
  public FakeGroup(RecordFilter gate) {
    this.applied = index -> CompletableFuture.completedFuture(AppliedPosition.START);
    this.gate = gate;
  }

  /**
   * @param applied returns a future that completes when this replica has applied an index
   */
  public FakeGroup(LongFunction<CompletableFuture<AppliedPosition>> applied) {
    this.applied = applied;
    this.gate = (record, level) -> record;
  }

  @Override
  public String name() {
    return "shard-0";
  }

  @Override
  public Record supported(Record record) throws OlderNodeException, BusyException {
    return gate.admit(record, applied().level());
  }

  @Override
  public CompletableFuture<ApplyResult> propose(Record record) {
    return CompletableFuture.failedFuture(new NotLeaderException(name(), leader()));
  }

  @Override
  public boolean leading() {
    return false;
  }

  @Override
  public Optional<String> leader() {
    return Optional.of(LEADER);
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
    return AppliedPosition.START;
  }

  @Override
  public long committedIndex() {
    return AppliedPosition.START.index();
  }

  @Override
  public CompletableFuture<AppliedPosition> awaitApplied(long index) {
    return applied.apply(index);
  }

  @Override
  public ReadView view() {
    throw new IllegalStateException("the fake group has no state");
  }

  @Override
  public Store.Frozen freeze() {
    throw new IllegalStateException("the fake group has no state");
  }

  @Override
  public void stop(Throwable reason) {
    throw new AssertionError("unexpected stop", reason);
  }

  @Override
  public void onLeadership(Listener listener) {
    // The leader never changes.
  }

  @Override
  public void setEntryContributor(EntryContributor contributor) {
    // The fake group has no log entries.
  }

  @Override
  public void onChecksum(BiConsumer<Long, Store.Frozen> listener) {
    // The fake group computes no checksums.
  }
}
