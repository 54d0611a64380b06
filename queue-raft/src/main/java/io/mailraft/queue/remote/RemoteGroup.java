package io.mailraft.queue.remote;

import io.mailraft.api.link.ReplicaStatus;
import io.mailraft.api.link.ZoneDeliveries;
import io.mailraft.api.log.Record;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.peer.ReplicaService;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.ShardTotals;
import io.mailraft.queue.traffic.TrafficHistory;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.BusyException;
import io.mailraft.replication.raft.GroupMembers;
import io.mailraft.replication.raft.NotLeaderException;
import io.mailraft.replication.raft.OlderNodeException;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.replication.raft.group.LeadershipNotifier;
import io.mailraft.replication.raft.group.RecordFilter;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.ReplicaUnavailableException;
import io.mailraft.replication.store.Store;
import io.mailraft.runtime.task.PeriodicTasks;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Shard of which this node has no replica. Reads go to a node that has one. Leader, position and
 * numbers are those of a replica some hundred milliseconds ago.
 */
public final class RemoteGroup implements RaftGroupHandle, ShardTotals, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RemoteGroup.class);
  private static final Duration STATUS_INTERVAL = Duration.ofMillis(300);
  private static final Duration RETRY = Duration.ofSeconds(1);

  /** Number of answers after which no election is expected any more: those of ten seconds. */
  private static final int OUTDATED_ANSWERS_MAX = 33;

  private final String name;
  private final int shard;
  private final RecordFilter filter;
  private final TrafficHistory traffic;
  private final ReplicaClient replicas;
  private final LeadershipNotifier leadership;
  private final Semaphore awaited = new Semaphore(0);
  private final PeriodicTasks tasks;
  private volatile PeriodicTasks statusTask;
  private final Thread entryThread;

  /** Status of a replica; empty until one has answered, and if none answers any more. */
  private volatile Optional<ReplicaStatus> status = Optional.empty();

  /** Number of this node in the cluster; empty until it is known. */
  private volatile OptionalInt self = OptionalInt.empty();

  /** Whether no replica has answered the last request for its status. */
  private volatile boolean isSilent;

  /** Number of consecutive answers of replicas that lack entries and have no leader. */
  private volatile int outdatedAnswers;

  private volatile boolean closed;

  /**
   * @param group number of the group: n for shard n - 1
   * @param name name of the group
   * @param replicas returns the nodes that have a replica, best first
   * @param peers returns the service of a node
   * @param filter check for proposed records
   * @param traffic counts the results of deliveries
   */
  public RemoteGroup(
      int group,
      String name,
      Supplier<List<String>> replicas,
      Function<String, ? extends ReplicaService> peers,
      RecordFilter filter,
      TrafficHistory traffic,
      PeriodicTasks tasks) {
    this.shard = group - 1;
    this.traffic = traffic;
    this.name = name;
    this.filter = filter;
    this.replicas = new ReplicaClient(group, name, replicas, peers);
    this.leadership =
        new LeadershipNotifier(name, () -> new LeadershipNotifier.State(false, term(), leader()));
    this.tasks = tasks;
    this.statusTask = tasks.group();
    this.entryThread = Thread.ofVirtual().name("entries-" + name).unstarted(this::followEntries);
  }

  /** Starts to follow the replicas, for the first time or after {@link #retire}. */
  public void start() {
    status = Optional.empty();
    statusTask.every(name + "-status", STATUS_INTERVAL, this::followStatus);
    if (entryThread.getState() == Thread.State.NEW) {
      entryThread.start();
    }
  }

  /**
   * Stops following the status, because this node has a replica from now on. Futures and states
   * that were requested before still work.
   */
  void retire() {
    statusTask.stop();
    statusTask = tasks.group();
  }

  private void followStatus() throws InterruptedException {
    try {
      ReplicaStatus next = replicas.status(self, traffic.countedIndex(shard));
      traffic.add(shard, next.getResults());
      status = Optional.of(next);
      isSilent = false;
      // Reads never go back in time, so such a replica cannot answer them.
      boolean isOutdated =
          next.getLeader().isEmpty() && next.getPosition().getIndex() < applied().index();
      outdatedAnswers = isOutdated ? Math.min(outdatedAnswers + 1, OUTDATED_ANSWERS_MAX) : 0;
    } catch (ReplicaUnavailableException e) {
      if (status.isPresent()) {
        LOG.warn("no replica answers group={} error=\"{}\"", name, e.getMessage());
      }
      status = Optional.empty();
      isSilent = true;
    }
    leadership.changed();
  }

  /** Completes the futures of {@link #awaitApplied}. */
  private void awaitEntry() throws InterruptedException {
    if (replicas.seen().waiting() == 0) {
      awaited.acquire();
      awaited.drainPermits();
    } else {
      replicas.awaitNext();
    }
  }

  private void followEntries() {
    try {
      while (!closed) {
        try {
          awaitEntry();
        } catch (ReplicaUnavailableException e) {
          LOG.debug("no replica answers, retrying group={}", name, e);
        } catch (RuntimeException e) {
          LOG.error("following the replicas failed, retrying group={}", name, e);
          TimeUnit.MILLISECONDS.sleep(RETRY.toMillis()); // Limits the rate.
        }
      }
    } catch (InterruptedException e) {
      LOG.trace("closed group={}", name, e);
    }
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public boolean isRemote() {
    return true;
  }

  @Override
  public boolean isReadable() {
    return !isSilent && outdatedAnswers < OUTDATED_ANSWERS_MAX;
  }

  @Override
  public CompletableFuture<ApplyResult> propose(Record record) {
    return CompletableFuture.failedFuture(new NotLeaderException(name, leader()));
  }

  @Override
  public Record supported(Record record) throws OlderNodeException, BusyException {
    if (status.isEmpty()) {
      throw new BusyException("the format level of " + name + " is unknown: no replica answers");
    }
    return filter.admit(record, applied().level());
  }

  @Override
  public boolean leading() {
    return false;
  }

  @Override
  public Optional<String> leader() {
    return status.map(ReplicaStatus::getLeader).filter(leader -> !leader.isEmpty());
  }

  @Override
  public Optional<GroupMembers> members() {
    return status
        .filter(known -> known.getMembersCount() > 0)
        .map(known ->
            new GroupMembers(
                Set.copyOf(known.getMembersList()),
                !known.getChanging(),
                known.getPosition().getIndex()));
  }

  @Override
  public long term() {
    return status.map(ReplicaStatus::getTerm).orElse(0L);
  }

  @Override
  public AppliedPosition applied() {
    return replicas.seen().applied();
  }

  @Override
  public long committedIndex() {
    return status.map(ReplicaStatus::getCommitted).orElse(-1L);
  }

  @Override
  public CompletableFuture<AppliedPosition> awaitApplied(long index) {
    CompletableFuture<AppliedPosition> applied = replicas.seen().await(index);
    if (!applied.isDone()) {
      awaited.release();
    }
    return applied;
  }

  @Override
  public ReadView view() {
    return new RemoteView(replicas::read);
  }

  /**
   * {@inheritDoc}
   *
   * <p>The state also ends if its replica fails, or if nothing is read for {@link
   * FrozenStates#KEPT}.
   */
  @Override
  public Store.Frozen freeze() {
    return RemoteFrozen.open(replicas);
  }

  @Override
  public void stop(Throwable reason) {
    // The replica has checked its data before it was sent.
    LOG.error("received damaged data group={}", name, reason);
  }

  @Override
  public void onLeadership(Listener listener) {
    leadership.register(listener);
  }

  @Override
  public void setEntryContributor(EntryContributor contributor) {
    // This node creates no entries.
  }

  @Override
  public void onChecksum(BiConsumer<Long, Store.Frozen> handler) {
    // This node has no state of which it could compute a checksum.
  }

  @Override
  public Map<String, DeliveryCounts> zones() {
    Map<String, DeliveryCounts> zones = new TreeMap<>();
    for (ZoneDeliveries zone : zoneRows()) {
      DeliveryCounts counts =
          new DeliveryCounts(
              zone.getQueued(), zone.getClaimed(), zone.getDeferred(), zone.getHeld());
      if (!counts.equals(DeliveryCounts.ZERO)) {
        zones.put(zone.getZone(), counts);
      }
    }
    return zones;
  }

  private List<ZoneDeliveries> zoneRows() {
    return status.map(ReplicaStatus::getZonesList).orElse(List.of());
  }

  @Override
  public Optional<Map<String, Long>> oldest() {
    return status
        .filter(known -> !known.getCounting())
        .map(known ->
            known.getZonesList().stream()
                .filter(zone -> zone.getOldestMillis() > 0)
                .collect(
                    Collectors.toMap(ZoneDeliveries::getZone, ZoneDeliveries::getOldestMillis)));
  }

  @Override
  public Set<DeliveryId> claimsWithOperation(int node) {
    self = OptionalInt.of(node);
    return status.map(ReplicaStatus::getWithOperationList).orElse(List.of()).stream()
        .map(claim -> new DeliveryId(MessageId.of(claim.getId()), claim.getSeq()))
        .collect(Collectors.toUnmodifiableSet());
  }

  @Override
  public void close() {
    closed = true;
    statusTask.stop();
    entryThread.interrupt();
    replicas.seen().end(new NotLeaderException(name, Optional.empty()));
    leadership.close();
  }
}
