package io.mailraft.replication.raft.group;

import io.mailraft.api.link.FailedRecord;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.SkippedRecord;
import io.mailraft.replication.raft.AppliedIndex;
import io.mailraft.replication.raft.FailedRecordException;
import io.mailraft.replication.raft.GroupSpec;
import io.mailraft.replication.raft.ratis.LogVerifier;
import io.mailraft.replication.raft.ratis.RatisProperties;
import io.mailraft.replication.raft.ratis.VoteFile;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.CorruptStoreException;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.RocksMemory;
import io.mailraft.replication.store.Store;
import io.mailraft.replication.store.StoreException;
import io.mailraft.replication.store.StoreMemory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * State machine of Ratis for one group: applies committed entries to the replica's database, one
 * after the other, on Ratis' updater thread.
 *
 * <p>After a restart, Ratis assumes the state of the newest snapshot and applies the log from
 * there. The database is usually newer, so entries that it already contains are skipped.
 *
 * <p>An entry that cannot be applied stops the replica. The exception ends the updater thread of
 * Ratis. This object records the failure and takes no more snapshots, so the log from that entry on
 * is kept.
 *
 * <p>The updater thread may wait for RocksDB. Otherwise it waits for the disk only to store a
 * change of the members, or to complete or install a snapshot.
 */
public final class GroupStateMachine extends BaseStateMachine {
  private static final Logger LOG = LoggerFactory.getLogger(GroupStateMachine.class);
  private static final CompletableFuture<Message> DONE =
      CompletableFuture.completedFuture(Message.EMPTY);

  /** Approximate overhead of an entry in the log. */
  private static final int ENTRY_OVERHEAD_BYTES = 64;

  /** Listener for events of the replica. */
  interface Events {
    /** Called when the leader may have changed. */
    void leadershipChanged();

    /** Called when this node is no longer the leader. Waiting records cannot be proposed. */
    void leadershipLost();

    /**
     * Called when the log is long enough for a snapshot. Not called again until that snapshot is
     * taken or postponed.
     *
     * @param logBytes bytes of log since the last snapshot
     * @return false to postpone the snapshot
     */
    boolean snapshotDue(long logBytes);

    /**
     * Called after a checksum record was applied, with the state at its entry. The listener must
     * close the state.
     */
    void checksum(long token, Store.Frozen state);

    /** Called once when the replica has failed. */
    void onFailed(Throwable reason);

    /** Called when Ratis has closed the replica. */
    void closed();
  }

  private final GroupSpec spec;
  private final EntryApplier applier;
  private final RocksMemory memory;
  private final SnapshotSchedule snapshots;
  private final Events events;
  private final GroupStorage storage = new GroupStorage();
  private final AppliedIndex appliedIndex = new AppliedIndex();
  private final LogMetrics counts = new LogMetrics();
  private final AtomicReference<@Nullable Throwable> failureReason = new AtomicReference<>();
  private final AtomicBoolean isClosing = new AtomicBoolean();
  private volatile @Nullable ReplicaDatabase database;
  private volatile @Nullable CommittedIndexFile committedIndexFile;
  private volatile long committedAtStart = -1;

  GroupStateMachine(GroupSpec spec, RocksMemory memory, long snapshotLogBytes, Events events) {
    this.spec = spec;
    this.applier = new EntryApplier(spec);
    this.memory = memory;
    this.snapshots = new SnapshotSchedule(snapshotLogBytes);
    this.events = events;
  }

  /** Returns the applied position, on which callers can wait. */
  AppliedIndex appliedIndex() {
    return appliedIndex;
  }

  /** Returns the applied state. */
  ReadView view() {
    return database();
  }

  /** Returns the applied state at this moment. */
  Store.Frozen freeze() {
    return database().freeze();
  }

  /** Returns the counters of the log. */
  LogMetrics counts() {
    return counts;
  }

  /** Returns the schedule of snapshots. */
  SnapshotSchedule snapshots() {
    return snapshots;
  }

  /** Returns the native memory of the database. */
  StoreMemory storeMemory() {
    ReplicaDatabase opened = database;
    return opened == null ? StoreMemory.NONE : opened.memory();
  }

  /** Returns whether the replica has failed permanently. */
  boolean hasFailed() {
    return failureReason.get() != null;
  }

  /** Returns the record that has stopped this replica; empty if none has. */
  public Optional<FailedRecord> failedRecord() {
    return failureReason.get() instanceof FailedRecordException failed
        ? Optional.of(failed.record())
        : Optional.empty();
  }

  /** See {@link EntryApplier#skip}. */
  public void skip(Supplier<List<SkippedRecord>> records) {
    applier.skip(records);
  }

  @Override
  public void initialize(RaftServer server, RaftGroupId group, RaftStorage raftStorage)
      throws IOException {
    super.initialize(server, group, raftStorage);
    getLifeCycle().transition(LifeCycle.State.STARTING);
    try {
      open(raftStorage);
    } catch (IOException | RuntimeException e) {
      // Otherwise Ratis would keep its lock of the directory, and this process could not try again.
      raftStorage.close();
      throw e;
    }
    getLifeCycle().transition(LifeCycle.State.RUNNING);
  }

  private void open(RaftStorage raftStorage) throws IOException {
    VoteFile.install(raftStorage, this::fail);
    storage.init(raftStorage);
    CommittedIndexFile indexFile = new CommittedIndexFile(storage.root());
    LogVerifier.check(
        raftStorage.getStorageDir().getCurrentDir().toPath(),
        indexFile.index(),
        snapshotPosition().getIndex(),
        RatisProperties.APPEND_BYTES_MAX);
    committedIndexFile = indexFile;
    committedAtStart = indexFile.index();
    ReplicaDatabase opened =
        new ReplicaDatabase(storage.root(), spec.replicatedState().tables(), memory, this::fail);
    database = opened;
    opened.open();
    Optional<Path> snapshot = storage.directory();
    if (snapshot.isPresent() && opened.applied().index() < snapshotPosition().getIndex()) {
      // A crash interrupted the installation of a received snapshot.
      opened.replaceBy(snapshot.get());
    } else {
      replaceMissingSnapshot(opened);
    }
    loadState();
  }

  /**
   * Takes a new snapshot if the log no longer reaches back to the newest one. A crash can lose an
   * installed snapshot while Ratis moves it into place. The database is at least as new as the lost
   * snapshot.
   */
  private void replaceMissingSnapshot(ReplicaDatabase opened) throws IOException {
    long logStart = storage.logStart().orElse(0L);
    if (logStart <= snapshotPosition().getIndex() + 1) {
      return;
    }
    AppliedPosition applied = opened.applied();
    if (applied.index() + 1 < logStart) {
      throw new CorruptStoreException(
          storage.root(),
          "the log starts at entry "
              + logStart
              + ", the database ends at entry "
              + applied.index()
              + ", and there is no snapshot");
    }
    LOG.warn("snapshot missing, creating one from the database group={}", spec.name());
    storage.take(opened.store());
  }

  /** Returns the position of the newest snapshot; that before the first entry if there is none. */
  TermIndex snapshotPosition() {
    SnapshotInfo latest = storage.getLatestSnapshot();
    return latest == null ? TermIndex.INITIAL_VALUE : latest.getTermIndex();
  }

  private void loadState() {
    ReplicaDatabase opened = database();
    AppliedPosition applied = opened.applied();
    applier.load(opened.store(), storage.root());
    snapshots.reset();
    TermIndex snapshot = snapshotPosition();
    setLastAppliedTermIndex(snapshot);
    appliedIndex.advance(
        applied.index() >= snapshot.getIndex()
            ? applied
            : applier.position(snapshot.getTerm(), snapshot.getIndex()));
    appliedIndex.completeWaiters();
  }

  @Override
  public TransactionContext startTransaction(RaftClientRequest request) {
    TransactionContext.Builder context =
        TransactionContext.newBuilder().setStateMachine(this).setClientRequest(request);
    if (request.getMessage() instanceof ProposedEntry entry) {
      return context.setStateMachineContext(entry).build();
    }
    return context.build().setException(new IOException("clients cannot propose entries"));
  }

  /**
   * Applies an entry. Ratis never gets an exception: in version 3.3.1, one that is thrown during a
   * stop makes its updater thread run forever, and the stop never ends.
   */
  @Override
  public CompletableFuture<Message> applyTransaction(TransactionContext context) {
    if (!hasFailed()) {
      try {
        apply(context.getLogEntry(), context.getStateMachineContext());
        return DONE;
      } catch (RuntimeException | Error e) {
        fail(e);
      }
    }
    // After a failed record, the node continues, and closes the replica itself.
    if (failedRecord().isEmpty() && isClosing.compareAndSet(false, true)) {
      Thread.ofVirtual().name("close-" + spec.name()).start(this::closeReplica);
    }
    return DONE;
  }

  private void closeReplica() {
    try {
      getServer().join().getDivision(getGroupId()).close();
    } catch (IOException e) {
      LOG.warn("cannot close the failed replica group={}", spec.name(), e);
    }
  }

  private void apply(LogEntryProto logged, @Nullable Object requestContext) {
    ReplicaDatabase into = database();
    int logBytes = logged.getStateMachineLogEntry().getLogData().size() + ENTRY_OVERHEAD_BYTES;
    if (logged.getIndex() > into.store().applied().index()) {
      EntryApplier.Written written = applier.write(logged, into.store());
      counts.onApplied(logBytes);
      updateLastAppliedTermIndex(logged.getTerm(), logged.getIndex());
      appliedIndex.advance(into.store().applied());
      spec.replicatedState().applied(written.at());
      for (Record record : written.entry().getRecordsList()) {
        if (record.hasChecksum()) {
          events.checksum(record.getChecksum().getToken(), into.store().freeze());
        }
      }
      // Last, so that callers find all other effects of the entry complete.
      if (requestContext instanceof ProposedEntry proposed) {
        proposed.complete(written.results());
      }
      appliedIndex.completeWaiters();
    } else {
      updateLastAppliedTermIndex(logged.getTerm(), logged.getIndex());
    }
    snapshots.onApplied(logBytes, events::snapshotDue);
  }

  @Override
  public void notifyTermIndexUpdated(long term, long index) {
    if (hasFailed()) {
      return;
    }
    super.notifyTermIndexUpdated(term, index);
    appliedIndex.advance(applier.position(term, index));
    appliedIndex.completeWaiters();
  }

  /**
   * Copies the database for the next {@link #takeSnapshot}, while entries are applied. An error
   * stops the replica.
   *
   * @return whether there is a copy
   */
  boolean prepareSnapshot() {
    database()
        .keepOpenFor(store -> {
          try {
            storage.prepare(store);
          } catch (IOException | StoreException e) {
            onSnapshotError(e);
          }
        });
    return storage.isPrepared();
  }

  /** Publishes the copy of {@link #prepareSnapshot}. Nothing is applied meanwhile. */
  @Override
  public long takeSnapshot() throws IOException {
    if (hasFailed()) {
      throw new IOException("group " + spec.name() + " has failed and takes no snapshots");
    }
    try {
      // After a restart, the database can be ahead of Ratis, which accepts no such snapshot.
      OptionalLong index = storage.publish(getLastAppliedTermIndex().getIndex());
      index.ifPresent(_ -> snapshots.onTaken());
      return index.orElse(RaftLog.INVALID_LOG_INDEX);
    } catch (IOException e) {
      onSnapshotError(e);
      throw e;
    }
  }

  /** After a failed fsync, a later one can succeed although data is missing on disk. */
  private void onSnapshotError(Exception error) {
    if (getLifeCycleState() == LifeCycle.State.RUNNING) {
      fail(error);
    } else {
      LOG.warn("snapshot failed group={} error=\"{}\"", spec.name(), error.getMessage());
    }
  }

  @Override
  public GroupStorage getStateMachineStorage() {
    return storage;
  }

  /** Called before Ratis moves an installed snapshot into place. */
  @Override
  public void pause() {
    try {
      storage.syncReceived();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot sync the received snapshot", e);
    }
    if (getLifeCycleState() != LifeCycle.State.PAUSED) {
      getLifeCycle().transition(LifeCycle.State.PAUSING);
      getLifeCycle().transition(LifeCycle.State.PAUSED);
    }
  }

  /** Called on the updater thread when an installed snapshot is in place. */
  @Override
  public void reinitialize() throws IOException {
    getLifeCycle().transition(LifeCycle.State.STARTING);
    try {
      storage.load();
      Path snapshot =
          storage
              .directory()
              .orElseThrow(() -> new IOException("the installed snapshot is incomplete"));
      database().replaceBy(snapshot);
      loadState();
    } catch (IOException | RuntimeException e) {
      fail(e);
      throw e;
    }
    getLifeCycle().transition(LifeCycle.State.RUNNING);
  }

  @Override
  public void notifyLeaderChanged(RaftGroupMemberId member, RaftPeerId leader) {
    events.leadershipChanged();
  }

  @Override
  public void notifyLeaderReady() {
    events.leadershipChanged();
  }

  @Override
  public void notifyNotLeader(Collection<TransactionContext> pending) {
    events.leadershipLost();
  }

  @Override
  public void notifyLogFailed(Throwable cause, @Nullable LogEntryProto entry) {
    fail(
        new StoreException(
            "cannot write the log of group "
                + spec.name()
                + " in "
                + storage.root()
                + ": "
                + rootCauseMessage(cause)
                + "; check the disk",
            cause));
  }

  /** Returns the message of the operating system. Ratis wraps it several times. */
  private static String rootCauseMessage(Throwable error) {
    Throwable last = error;
    while (last.getCause() != null) {
      last = last.getCause();
    }
    return String.valueOf(last.getMessage());
  }

  @Override
  public void close() {
    getLifeCycle().transitionIfValid(LifeCycle.State.CLOSING);
    getLifeCycle().transitionIfValid(LifeCycle.State.CLOSED);
    ReplicaDatabase opened = database;
    if (opened != null) {
      opened.close();
    }
    storage.discardPrepared();
    events.closed();
  }

  /** Saves a committed index that the log has reached on disk. */
  void saveCommittedIndex(long index) throws IOException {
    CommittedIndexFile file = committedIndexFile;
    if (file != null && !hasFailed()) {
      file.advance(index);
    }
  }

  /** Returns the index up to which entries of earlier processes count as committed; -1: none. */
  long committedAtStart() {
    return committedAtStart;
  }

  /** Raises {@link #committedAtStart}. Only {@link LogConflict} uses it. */
  public void assumeCommitted(long index) {
    committedAtStart = Math.max(index, committedAtStart());
  }

  /** Stops the replica permanently. Only the first reason is recorded. */
  void fail(Throwable reason) {
    if (failureReason.compareAndSet(null, reason)) {
      LOG.error(
          "replica failed and is shutting down group={} reason=\"{}\"",
          spec.name(),
          reason.getMessage(),
          reason);
      appliedIndex.end(reason);
      events.onFailed(reason);
    }
  }

  /**
   * Returns the database.
   *
   * @throws StoreException if it is not open yet
   */
  ReplicaDatabase database() {
    ReplicaDatabase opened = database;
    if (opened == null) {
      throw new StoreException("group " + spec.name() + " has not started");
    }
    return opened;
  }
}
