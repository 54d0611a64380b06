package io.mailraft.replication.raft.group;

import io.mailraft.api.log.Record;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.BusyException;
import io.mailraft.replication.raft.GroupMembers;
import io.mailraft.replication.raft.GroupMetrics;
import io.mailraft.replication.raft.GroupSpec;
import io.mailraft.replication.raft.NotLeaderException;
import io.mailraft.replication.raft.OlderNodeException;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.replication.raft.RaftHostSettings;
import io.mailraft.replication.raft.member.Member;
import io.mailraft.replication.raft.ratis.PeerConnections;
import io.mailraft.replication.raft.ratis.RatisProperties;
import io.mailraft.replication.raft.ratis.UnappliedBacklog;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.RocksMemory;
import io.mailraft.replication.store.Store;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.SnapshotManagementRequest;
import org.apache.ratis.protocol.exceptions.ResourceUnavailableException;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replica of one group on this node: connects its state machine, its proposer and its listeners to
 * Ratis.
 */
public final class GroupReplica
    implements RaftGroupHandle, Proposer.Raft, GroupStateMachine.Events, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(GroupReplica.class);

  /** Timeout of a snapshot request, which includes the wait for the apply thread. */
  private static final Duration SNAPSHOT_TIMEOUT = Duration.ofMinutes(10);

  /**
   * A snapshot is postponed for followers until the log has this many times its usual size, plus
   * the size of the state.
   */
  private static final int POSTPONE_FACTOR = 4;

  private final String name;
  private final RaftGroupId id;
  private final Consumer<Throwable> onBroken;
  private final Consumer<GroupReplica> onClosed;
  private final long snapshotLogBytes;
  private final GroupStateMachine machine;
  private final Proposer proposer;
  private final LeadershipNotifier leadership;
  private final DiskReclaimer reclaimer;
  private final UnappliedBacklog backlog;
  private final ClientId client = ClientId.randomId();
  private final AtomicLong calls = new AtomicLong();
  private volatile @Nullable RaftServer server;
  private volatile RaftServer.@Nullable Division division;
  private volatile Optional<BiConsumer<Long, Store.Frozen>> checksumHandler = Optional.empty();
  private volatile ObjLongConsumer<String> commitObserver = (group, nanos) -> {};
  private final AtomicLong leaderChanges = new AtomicLong();
  private final AtomicReference<LeadershipNotifier.State> lastLeader;
  private volatile RecordFilter gate = (record, level) -> record;
  private volatile boolean closing;

  public GroupReplica(
      GroupSpec spec,
      RaftGroupId id,
      RaftHostSettings settings,
      RocksMemory memory,
      UnappliedBacklog.Room room,
      Consumer<Throwable> onBroken,
      Consumer<GroupReplica> onClosed) {
    this.name = spec.name();
    this.id = id;
    this.onBroken = onBroken;
    this.onClosed = onClosed;
    this.lastLeader =
        new AtomicReference<>(new LeadershipNotifier.State(false, 0, Optional.empty()));
    this.leadership =
        new LeadershipNotifier(
            name, () -> LeadershipNotifier.State.read(this::leading, this::term, this::leader));
    this.proposer =
        new Proposer(name, this, new GroupClock(settings.clock(), () -> applied().stampMillis()));
    this.snapshotLogBytes = settings.snapshotLogBytes();
    this.machine = new GroupStateMachine(spec, memory, settings.snapshotLogBytes(), this);
    this.reclaimer = new DiskReclaimer(name, machine, this::requestSnapshotForSpace);
    this.backlog = new UnappliedBacklog(name, machine.appliedIndex(), room);
  }

  /** Called when the group runs on the server. */
  public void started(RaftServer raftServer) throws IOException {
    server = raftServer;
    division = raftServer.getDivision(id);
    proposer.start();
    leadership.changed();
  }

  public RaftGroupId id() {
    return id;
  }

  public GroupStateMachine machine() {
    return machine;
  }

  public UnappliedBacklog backlog() {
    return backlog;
  }

  public Optional<RaftServer.Division> division() {
    return Optional.ofNullable(division);
  }

  /**
   * Sets the observer of commits. It gets the group and the duration of each entry that this node
   * proposed, in nanoseconds.
   */
  public void onCommitted(ObjLongConsumer<String> watch) {
    commitObserver = watch;
  }

  /** Returns the metrics of this replica. */
  public GroupMetrics metrics() {
    RaftServer.Division opened = division;
    GroupStorage storage = machine.getStateMachineStorage();
    return new GroupMetrics(
        name,
        leading(),
        term(),
        leaderChanges.get(),
        lag(),
        machine.counts().entries(),
        machine.counts().bytes(),
        opened == null ? 0 : LogMetrics.length(opened),
        storage.logBytes(),
        opened == null ? 0 : LogMetrics.fsyncs(opened.getMemberId()),
        storage.snapshotStatus(),
        machine.storeMemory());
  }

  /**
   * Returns the number of entries that are known to be committed and that this replica has not
   * applied.
   */
  private long lag() {
    RaftServer.Division opened = division;
    if (opened == null) {
      return 0;
    }
    long committed = opened.getRaftLog().getLastCommittedIndex();
    for (CommitInfoProto info : opened.getCommitInfos()) {
      committed = Math.max(committed, info.getCommitIndex());
    }
    return Math.max(0, committed - applied().index());
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public CompletableFuture<ApplyResult> propose(Record record) {
    try {
      return proposer.propose(supported(record));
    } catch (OlderNodeException | BusyException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  @Override
  public Record supported(Record record) throws OlderNodeException, BusyException {
    return gate.admit(record, applied().level());
  }

  /** Sets the gate that checks each record before this node proposes it. */
  public void onPropose(RecordFilter next) {
    gate = next;
  }

  @Override
  public boolean leading() {
    RaftServer.Division opened = division;
    return opened != null
        && !closing
        && !machine.hasFailed()
        && opened.getInfo().isLeader()
        && opened.getInfo().isLeaderReady();
  }

  @Override
  public Optional<GroupMembers> members() {
    return division()
        .map(opened -> {
          long index = applied().index();
          RaftConfiguration current = opened.getRaftConf();
          return new GroupMembers(
              names(current.getCurrentPeers()),
              current.getPreviousPeers().isEmpty()
                  && current.getLogEntryIndex() <= opened.getRaftLog().getLastCommittedIndex(),
              index);
        });
  }

  private static Set<String> names(Collection<RaftPeer> peers) {
    return peers.stream()
        .map(peer -> peer.getId().toString())
        .collect(Collectors.toUnmodifiableSet());
  }

  /**
   * Changes the members of the group, which this node must lead. Returns after a majority of the
   * old members and one of the new ones have committed the change. New members first copy the state
   * of the group, and do not vote meanwhile.
   *
   * @param current members that the group must have
   * @throws IOException if the change failed, or another one is in progress; it can be repeated
   */
  public void changeMembers(Set<String> current, List<Member> next) throws IOException {
    RaftServer raftServer = server;
    if (raftServer == null) {
      throw new IOException("group " + name + " is not open");
    }
    RaftClientReply reply =
        raftServer.setConfiguration(
            new SetConfigurationRequest(
                client,
                raftServer.getId(),
                id,
                calls.incrementAndGet(),
                SetConfigurationRequest.Arguments.newBuilder()
                    .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
                    .setServersInCurrentConf(
                        current.stream()
                            .map(node -> RaftPeer.newBuilder().setId(node).build())
                            .toList())
                    .setServersInNewConf(PeerConnections.peers(next))
                    .build()));
    if (!reply.isSuccess()) {
      throw new IOException(
          "cannot change the members of group " + name + ": " + reply.getException(),
          reply.getException());
    }
  }

  @Override
  public Optional<String> leader() {
    return division().map(opened -> opened.getInfo().getLeaderId()).map(Object::toString);
  }

  @Override
  public long term() {
    return division().map(opened -> opened.getInfo().getCurrentTerm()).orElse(0L);
  }

  @Override
  public AppliedPosition applied() {
    return machine.appliedIndex().applied();
  }

  @Override
  public AppliedPosition logEnd() {
    AppliedPosition applied = applied();
    return division()
        .map(opened -> opened.getRaftLog().getLastEntryTermIndex())
        .filter(last -> last.getIndex() > applied.index())
        .map(last ->
            new AppliedPosition(
                last.getTerm(), last.getIndex(), applied.stampMillis(), applied.format()))
        .orElse(applied);
  }

  @Override
  public long committedIndex() {
    return division().map(opened -> opened.getRaftLog().getLastCommittedIndex()).orElse(-1L);
  }

  @Override
  public CompletableFuture<AppliedPosition> awaitApplied(long index) {
    return machine.appliedIndex().await(index);
  }

  @Override
  public ReadView view() {
    return machine.view();
  }

  @Override
  public Store.Frozen freeze() {
    return machine.freeze();
  }

  @Override
  public void stop(Throwable reason) {
    machine.fail(reason);
  }

  /** Returns whether proposed records have no result yet. */
  public boolean hasOpenRecords() {
    return proposer.hasOpen();
  }

  /** Returns whether records wait for the next entry, which follows without a delay. */
  public boolean hasWaitingRecords() {
    return proposer.hasWaiting();
  }

  /**
   * Saves the committed index that the log has reached on disk.
   *
   * @throws IOException if the file cannot be written
   */
  public void saveCommittedIndex() throws IOException {
    RaftServer.Division opened = division;
    if (opened != null) {
      long durable = opened.getRaftLog().getFlushIndex();
      long committed = opened.getRaftLog().getLastCommittedIndex();
      // While a snapshot is installed, these two advance before the snapshot is on disk.
      machine.saveCommittedIndex(Math.min(applied().index(), Math.min(durable, committed)));
    }
  }

  @Override
  public void onLeadership(Listener listener) {
    leadership.register(listener);
  }

  @Override
  public void setEntryContributor(EntryContributor contributor) {
    proposer.setContributor(records -> supported(contributor.join(records)));
  }

  private List<Added> supported(List<Added> added) {
    List<Added> admitted = new ArrayList<>(added.size());
    for (Added one : added) {
      try {
        admitted.add(new Added(supported(one.record()), one.result()));
      } catch (OlderNodeException | BusyException e) {
        one.result().completeExceptionally(e);
      }
    }
    return admitted;
  }

  @Override
  public void onChecksum(BiConsumer<Long, Store.Frozen> handler) {
    checksumHandler = Optional.of(handler);
  }

  @Override
  public void checksum(long token, Store.Frozen state) {
    checksumHandler.ifPresentOrElse(handler -> handler.accept(token, state), state::close);
  }

  @Override
  public NotLeaderException notLeader() {
    return new NotLeaderException(name, leading() ? Optional.empty() : leader());
  }

  @Override
  public CompletableFuture<@Nullable Void> submit(ProposedEntry entry) {
    RaftServer raftServer = server;
    if (raftServer == null) {
      return CompletableFuture.failedFuture(notLeader());
    }
    long startNanos = System.nanoTime();
    try {
      return raftServer
          .submitClientRequestAsync(
              RaftClientRequest.newBuilder()
                  .setClientId(client)
                  .setServerId(raftServer.getId())
                  .setGroupId(id)
                  .setCallId(calls.incrementAndGet())
                  .setMessage(entry)
                  .setType(RaftClientRequest.writeRequestType())
                  .build())
          .handle((reply, thrown) -> checkReply(reply, thrown, startNanos));
    } catch (IOException e) {
      return CompletableFuture.failedFuture(toProposalError(e));
    }
  }

  private @Nullable Void checkReply(
      @Nullable RaftClientReply reply, @Nullable Throwable thrown, long startNanos) {
    if (thrown != null) {
      throw new CompletionException(toProposalError(thrown));
    }
    if (reply != null && !reply.isSuccess()) {
      throw new CompletionException(toProposalError(reply.getException()));
    }
    commitObserver.accept(name, System.nanoTime() - startNanos);
    return null;
  }

  /**
   * Converts an error of Ratis. It rejects entries if this node is not the leader, is about to step
   * down, or is closing. All of these mean the same to the caller.
   */
  private Exception toProposalError(@Nullable Throwable reason) {
    LOG.debug("entry rejected group={}", name, reason);
    if (reason instanceof ResourceUnavailableException) {
      return new BusyException(
          "group " + name + " is overloaded: its log has too many pending entries");
    }
    return notLeader();
  }

  @Override
  public void leadershipChanged() {
    LeadershipNotifier.State seen = new LeadershipNotifier.State(false, term(), leader());
    if (seen.leader().isPresent() && !lastLeader.getAndSet(seen).equals(seen)) {
      leaderChanges.incrementAndGet();
    }
    leadership.changed();
  }

  @Override
  public void leadershipLost() {
    proposer.leadershipLost();
    leadership.changed();
  }

  @Override
  public boolean snapshotDue(long logBytes) {
    RaftServer.Division opened = division;
    if (opened != null && isNeededByFollowers(opened) && logBytes < postponedSnapshotBytes()) {
      return false;
    }
    startSnapshot();
    return true;
  }

  /**
   * Returns the log size from which on a snapshot is not postponed. A new snapshot is then cheaper
   * for a follower than the log. Reads file sizes from disk.
   */
  private long postponedSnapshotBytes() {
    return POSTPONE_FACTOR * snapshotLogBytes + machine.getStateMachineStorage().snapshotBytes();
  }

  /** Writes all applied entries to the files of the database. Waits for the disk. */
  public void flush() {
    machine.database().flush();
  }

  /** Called once a minute. */
  public void everyMinute() {
    reclaimer.everyMinute();
  }

  /** See {@link DiskReclaimer#onDiskNearlyFull}. */
  public void reclaimDiskSpace() {
    reclaimer.onDiskNearlyFull();
  }

  /** Commit of an entry without an effect. */
  @FunctionalInterface
  public interface EmptyCommit {
    /** Returns after this replica has applied the entry. */
    void run() throws IOException;
  }

  /**
   * Removes all data that was deleted so far from the files of the database, of the snapshot and of
   * the log. Blocks until that is done.
   *
   * @param commit is called repeatedly, because the log always keeps its last entries
   * @throws IOException if some of the data remains; the message names the reason
   */
  public void eraseDeleted(EmptyCommit commit) throws IOException, InterruptedException {
    SegmentedRaftLog log = (SegmentedRaftLog) division().orElseThrow().getRaftLog();
    commit.run();
    long firstKept = applied().index() + 1;
    log.closeSegmentsBefore(firstKept);
    boolean rewritten;
    try {
      rewritten = reclaimer.eraseDeleted().get();
    } catch (ExecutionException e) {
      throw new IOException(String.valueOf(e.getMessage()), e);
    }
    long snapshotIndex = log.getNextIndex() + RatisProperties.KEPT_ENTRIES + 1;
    long deadlineNanos = System.nanoTime() + SNAPSHOT_TIMEOUT.toNanos();
    while (machine.snapshotPosition().getIndex() < snapshotIndex
        || log.getStartIndex() < firstKept) {
      if (closing || machine.hasFailed() || System.nanoTime() - deadlineNanos > 0) {
        throw new IOException("no snapshot could replace its log");
      }
      commit.run();
      if (applied().index() >= snapshotIndex) {
        requestSnapshotForSpace();
        // A request can be postponed for a follower, and no event reports the end of that.
        Thread.sleep(Duration.ofSeconds(1));
      }
    }
    if (!rewritten) {
      throw new IOException("the disk has too little space to rewrite the database");
    }
  }

  /** Requests a snapshot to free disk space, unless followers need the current one. */
  private void requestSnapshotForSpace() {
    RaftServer.Division opened = division;
    if (opened != null && !isNeededByFollowers(opened) && machine.snapshots().tryRequest()) {
      startSnapshot();
    }
  }

  /**
   * Starts a thread for a snapshot request. The copy of the database takes time, in which entries
   * are applied, and the request takes a lock of the server. A virtual thread would block its
   * carrier during the copy.
   */
  private void startSnapshot() {
    Thread.ofPlatform().daemon().name("snapshot-" + name).start(this::requestSnapshot);
  }

  /** Returns whether a follower is reading the newest snapshot, or needs the log after it. */
  private boolean isNeededByFollowers(RaftServer.Division opened) {
    return machine.getStateMachineStorage().isBeingRead()
        || LaggingFollowers.exist(
            opened.getInfo().getRoleInfoProto(),
            opened.getCommitInfos(),
            applied().index() - RatisProperties.KEPT_ENTRIES);
  }

  private void requestSnapshot() {
    RaftServer raftServer = server;
    if (raftServer == null) {
      machine.snapshots().requestDone();
      return;
    }
    try {
      if (!machine.prepareSnapshot()) {
        machine.snapshots().requestDone();
        return;
      }
    } catch (RuntimeException e) {
      LOG.error("snapshot failed with an internal error group={}", name, e);
      machine.snapshots().requestDone();
      return;
    }
    CompletableFuture<RaftClientReply> taken =
        raftServer.snapshotManagementAsync(
            SnapshotManagementRequest.newCreate(
                client,
                raftServer.getId(),
                id,
                calls.incrementAndGet(),
                SNAPSHOT_TIMEOUT.toMillis(),
                1));
    CompletableFuture<RaftClientReply> _ =
        taken.whenComplete((_, _) -> {
          machine.getStateMachineStorage().discardPrepared();
          machine.snapshots().requestDone();
        });
  }

  @Override
  public void onFailed(Throwable reason) {
    proposer.end(notLeader());
    leadership.changed();
    onBroken.accept(reason);
  }

  @Override
  public void closed() {
    if (!closing && machine.failedRecord().isEmpty()) {
      proposer.end(notLeader());
      leadership.changed();
      onClosed.accept(this);
    }
  }

  /**
   * Rejects new proposals, and fails the waiting ones. Call this method before Ratis closes the
   * group.
   */
  public void prepareClose() {
    closing = true;
    proposer.close();
  }

  @Override
  public void close() {
    prepareClose();
    machine.close();
    machine.appliedIndex().end(notLeader());
    leadership.changed();
    leadership.close();
  }
}
