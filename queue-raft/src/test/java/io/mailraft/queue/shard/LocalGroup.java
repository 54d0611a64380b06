package io.mailraft.queue.shard;

import io.mailraft.api.log.Entry;
import io.mailraft.api.log.Record;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.raft.AppliedIndex;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.GroupMembers;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.MemoryStore;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.Store;
import io.mailraft.replication.store.Table;
import io.mailraft.testkit.FatalErrors;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BiConsumer;

/** Group of one replica without a log. Applies proposals in order on one thread. */
final class LocalGroup implements RaftGroupHandle, AutoCloseable {
  private final MemoryStore store = new MemoryStore(ShardKeys.ALL);
  private final ShardStateMachine stateMachine;
  private final ExecutorService applying =
      Executors.newSingleThreadExecutor(Thread.ofVirtual().factory());
  private final FatalErrors fatalErrors = new FatalErrors();
  private final AppliedIndex appliedIndex = new AppliedIndex();
  private long index;
  private volatile EntryContributor contributor = EntryContributor.NONE;

  LocalGroup(ShardStateMachine stateMachine) {
    this.stateMachine = stateMachine;
    stateMachine.load(store);
  }

  @Override
  public Record supported(Record record) {
    return record;
  }

  @Override
  public CompletableFuture<ApplyResult> propose(Record record) {
    return CompletableFuture.supplyAsync(() -> apply(record), applying);
  }

  private ApplyResult apply(Record record) {
    AppliedPosition at = new AppliedPosition(1, ++index, index);
    List<Added> added = contributor.join(List.of(record));
    Entry.Builder entry = Entry.newBuilder().addRecords(record);
    added.forEach(one -> entry.addRecords(one.record()));
    Batch batch = store.begin();
    List<ApplyResult> results = stateMachine.apply(entry.build(), at, batch);
    store.commit(batch, at);
    stateMachine.applied(at);
    appliedIndex.advance(at);
    appliedIndex.completeWaiters();
    for (int i = 0; i < added.size(); i++) {
      added.get(i).result().complete(results.get(i + 1));
    }
    return results.getFirst();
  }

  @Override
  public void setEntryContributor(EntryContributor next) {
    contributor = next;
  }

  /** Changes a row without the state machine. */
  void overwrite(Table table, byte[] key, byte[] value) {
    Batch batch = store.begin();
    // A row that is written only once must be removed first.
    batch.delete(table, key);
    store.commit(batch, new AppliedPosition(1, ++index, index));
    Batch again = store.begin();
    again.put(table, key, value);
    store.commit(again, new AppliedPosition(1, ++index, index));
  }

  /** Removes a row without the state machine. */
  void remove(Table table, byte[] key) {
    Batch batch = store.begin();
    batch.delete(table, key);
    store.commit(batch, new AppliedPosition(1, ++index, index));
  }

  int rows(Table table) {
    int[] rows = {0};
    store.scan(
        table,
        ShardKeys.FIRST,
        new byte[] {-1},
        (key, value) -> {
          rows[0]++;
          return true;
        });
    return rows[0];
  }

  @Override
  public String name() {
    return "shard-0";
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
    return store.applied().index();
  }

  @Override
  public CompletableFuture<AppliedPosition> awaitApplied(long upTo) {
    return appliedIndex.await(upTo);
  }

  @Override
  public ReadView view() {
    return store;
  }

  @Override
  public Store.Frozen freeze() {
    return store.freeze();
  }

  /**
   * Takes the reason for which the replica was stopped, if any. A reason that is not taken fails
   * {@link #close}.
   */
  Optional<Throwable> takeStopReason() {
    return fatalErrors.takeAll().stream().findFirst();
  }

  @Override
  public void stop(Throwable reason) {
    fatalErrors.accept(reason);
  }

  @Override
  public void onLeadership(Listener listener) {
    // This replica always leads.
  }

  @Override
  public void onChecksum(BiConsumer<Long, Store.Frozen> taker) {
    // This group computes no checksums.
  }

  @Override
  public void close() {
    applying.shutdownNow();
    fatalErrors.assertNone();
  }
}
