package io.mailraft.queue.shard;

import com.google.protobuf.ByteString;
import io.mailraft.api.link.DomainLimit;
import io.mailraft.api.link.Reason;
import io.mailraft.api.link.RecentResults;
import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.FenceNode;
import io.mailraft.api.log.IdempotencyKey;
import io.mailraft.api.log.NotificationRef;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.TrimHistory;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.model.Chunk;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.claim.ClaimSession;
import io.mailraft.queue.shard.claim.DeliveryAge;
import io.mailraft.queue.shard.claim.OutageRecovery;
import io.mailraft.queue.shard.row.ContentRow;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.ExpiryClock;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.OpenNotification;
import io.mailraft.queue.shard.row.RecordValidator;
import io.mailraft.queue.shard.row.RequestedTimes;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.queue.shard.row.ShardTotals;
import io.mailraft.queue.traffic.TrafficHistory;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.BusyException;
import io.mailraft.replication.raft.NotLeaderException;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.replication.raft.ReplicatedState;
import io.mailraft.replication.raft.group.GroupClock;
import io.mailraft.replication.store.CorruptStoreException;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.StoreException;
import io.mailraft.replication.store.Table;
import io.mailraft.runtime.task.PeriodicTasks;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Queue shard. Runs the leader tasks while this node leads the group. If this node has no replica
 * of the shard, all reads go to another node.
 *
 * <p>A starting leader and an attaching node wait until the current entry is applied, and hold the
 * monitor of this object meanwhile. A stalled disk makes that wait long. Therefore only the thread
 * that reports leadership and the thread of the shard acquire the monitor. Threads that apply the
 * log of another group, read the stream of another node, or run timers must not acquire it, because
 * they renew leases.
 */
public final class Shard implements RaftGroupHandle.Listener, ShardTotals, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Shard.class);

  /** Time for which a shard keeps an idempotency key. */
  public static final Duration KEYS_REMEMBERED = HistoryRetention.KEYS_REMEMBERED;

  /** Delay before the leader start is retried. */
  private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

  /**
   * Maximum number of pending attach requests. There are fewer nodes, but each can send several
   * requests.
   */
  private static final int PENDING_MAX = 1024;

  private final int number;
  private final String self;
  private final ShardStateMachine stateMachine;
  private final LaneMemory laneMemory;
  private final ShardSettings settings;
  private final InstantSource clock;
  private final PeriodicTasks tasks;
  private final ControlStateMachine control;
  private Optional<RaftGroupHandle> group = Optional.empty();

  /** Numbers of a replica on another node, which are used while this node has none. */
  private Optional<ShardTotals> otherTotals = Optional.empty();

  private volatile Optional<ShardLeader> leader = Optional.empty();

  /** Term in which this node leads the group, even if the leader tasks have not started yet. */
  private OptionalLong leaderTerm = OptionalLong.empty();

  private final ThreadPoolExecutor thread;

  /**
   * @param number number of the shard, 0 to 255
   * @param self id of this node
   * @param clock determines which deliveries are due
   * @param traffic counts the results of deliveries
   * @param tasks runs the tasks of the leader
   */
  public Shard(
      int number,
      String self,
      ShardSettings settings,
      InstantSource clock,
      ControlStateMachine control,
      TrafficHistory traffic,
      PeriodicTasks tasks) {
    this.tasks = tasks;
    this.number = number;
    this.self = self;
    this.stateMachine = new ShardStateMachine(number, traffic);
    this.laneMemory = new LaneMemory(stateMachine.counters(), settings.laneBytesMax());
    this.settings = settings;
    this.clock = clock;
    this.control = control;
    this.thread =
        new ThreadPoolExecutor(
            1,
            1,
            0,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(PENDING_MAX),
            Thread.ofVirtual().name("shard-" + number).factory());
  }

  public int number() {
    return number;
  }

  /** Returns the state machine for the Raft group. */
  public ReplicatedState replicatedState() {
    return stateMachine;
  }

  /** Connects the replica to its Raft group. Call before the group starts. */
  public synchronized void bind(RaftGroupHandle group) {
    this.group = Optional.of(group);
    group.onLeadership(this);
    control.onChange(view -> leader.ifPresent(ShardLeader::leasesChanged));
  }

  /**
   * Connects the shard to a group of which this node may have no replica. Call before the group
   * starts.
   *
   * @param totals numbers of the replica of another node, which are used while this node has none
   */
  public synchronized void bind(RaftGroupHandle group, ShardTotals totals) {
    this.otherTotals = Optional.of(totals);
    bind(group);
  }

  /** Returns the numbers of a replica on another node; empty if this node has a replica. */
  private Optional<ShardTotals> remoteTotals() {
    return group.filter(RaftGroupHandle::isRemote).isPresent() ? otherTotals : Optional.empty();
  }

  private RaftGroupHandle group() {
    return group.orElseThrow(
        () -> new IllegalStateException("shard " + number + " is not bound to a Raft group"));
  }

  @Override
  public synchronized void leading(long term) {
    leaderTerm = OptionalLong.of(term);
    startLeader();
  }

  /**
   * Starts the leader tasks. A partly started leader would accept mail but assign no claims, so
   * after a failure everything is closed and the start is retried.
   */
  private void startLeader() {
    stopLeader();
    int selfNumber = control.current().node(self).map(node -> node.number()).orElse(-1);
    ShardLeader next =
        new ShardLeader(
            group(),
            stateMachine,
            settings,
            clock,
            selfNumber,
            control::appliedIndex,
            control::current,
            tasks);
    try {
      next.start();
      leader = Optional.of(next);
    } catch (RuntimeException e) {
      LOG.error("leader start failed, retrying shard={}", number, e);
      next.close();
      long term = leaderTerm.orElseThrow();
      CompletableFuture.delayedExecutor(RETRY_DELAY.toMillis(), TimeUnit.MILLISECONDS, thread)
          .execute(() -> retryStart(term));
    }
  }

  private synchronized void retryStart(long term) {
    if (leaderTerm.equals(OptionalLong.of(term))) {
      startLeader();
    }
  }

  @Override
  public synchronized void following(Optional<String> leaderName) {
    leaderTerm = OptionalLong.empty();
    stopLeader();
  }

  private void stopLeader() {
    leader.ifPresent(ShardLeader::close);
    leader = Optional.empty();
  }

  /** Returns the outages of receivers; empty unless this node leads the shard. */
  public Optional<OutageRecovery> outages() {
    return leader.map(ShardLeader::outages);
  }

  /**
   * Opens the claim session of a node.
   *
   * @param wanted maximum number of claims by zone
   * @param limits domains with a lower maximum
   * @param holding claims that the node holds
   * @return handle that closes the session and changes the maximum. The future completes on the
   *     thread of the shard, one request after the other. It fails with {@link NotLeaderException}
   *     if this node does not lead the shard, and with {@link BusyException} if too many requests
   *     wait.
   */
  public CompletableFuture<Subscriber> attach(
      int node,
      long epoch,
      Map<String, Integer> wanted,
      List<DomainLimit> limits,
      List<DeliveryRef> holding,
      ClaimSession session) {
    CompletableFuture<Subscriber> attached = new CompletableFuture<>();
    try {
      thread.execute(() -> {
        try {
          attached.complete(open(node, epoch, wanted, limits, holding, session));
        } catch (NotLeaderException | RuntimeException e) {
          attached.completeExceptionally(e);
        }
      });
    } catch (RejectedExecutionException e) {
      attached.completeExceptionally(
          thread.isShutdown()
              ? new NotLeaderException(group().name(), Optional.empty())
              : new BusyException(
                  "too many pending attach requests of " + group().name() + ": " + PENDING_MAX));
    }
    return attached;
  }

  private synchronized Subscriber open(
      int node,
      long epoch,
      Map<String, Integer> wanted,
      List<DomainLimit> limits,
      List<DeliveryRef> holding,
      ClaimSession session)
      throws NotLeaderException {
    if (leader.isEmpty()) {
      throw new NotLeaderException(group().name(), group().leader());
    }
    ShardLeader current = leader.get();
    long ticket = current.attach(node, epoch, wanted, limits, holding, session);
    return new Subscriber() {
      @Override
      public void credit(Map<String, Integer> wantedClaims, List<DomainLimit> changed) {
        current.credit(node, epoch, wantedClaims, changed);
      }

      @Override
      public void close() {
        current.detach(node, ticket);
      }
    };
  }

  /**
   * Returns why a queued delivery waits for another node. Empty if it only waits for its turn, or
   * if this node does not lead the shard.
   */
  public Optional<Reason> explain(MessageId id, int seq) {
    return leader.flatMap(current -> current.explain(new DeliveryId(id, seq)));
  }

  /**
   * Returns the number of the run of the claim scheduler that is due or in progress; empty if the
   * scheduler has no work. The first run is due as long as the leader tasks have not started. Does
   * not block.
   */
  public OptionalLong openPlan() {
    return leader.map(ShardLeader::openPlan).orElse(OptionalLong.of(0));
  }

  /** Claim session of a node. */
  public interface Subscriber extends AutoCloseable {
    /** Replaces the maximum number of claims by zone and updates the limits that changed. */
    void credit(Map<String, Integer> wantedClaims, List<DomainLimit> changed);

    @Override
    void close();
  }

  /**
   * Message that is stored under an idempotency key.
   *
   * @param id id of the message
   * @param fingerprint fingerprint of the request that submitted the message
   */
  public record KeyedMessage(MessageId id, ByteString fingerprint) {}

  /** Returns the message that is stored under an idempotency key, according to this replica. */
  public Optional<KeyedMessage> keyed(IdempotencyKey key) {
    return IdempotencyKeys.find(key, group().view())
        .map(known -> new KeyedMessage(new MessageId(known.stem(), number), known.fingerprint()));
  }

  /** Returns whether this replica has a message, or the history of one. */
  public boolean hasMessages() {
    return MessageTable.hasRows(group().view());
  }

  /** Returns the number of records that this replica has skipped in a log entry. */
  public long skippedRecords(long index) {
    return stateMachine.skippedRecords(index);
  }

  /** Returns the number of deliveries that are held as poison; 0 if this node has no replica. */
  public int heldAsPoison() {
    return group().isRemote() ? 0 : IncidentTable.held(group().view());
  }

  /** Returns an open message, according to this replica; empty after the message ended. */
  public Optional<StoredMessage> message(MessageId id) {
    return MessageTable.find(id, group().view());
  }

  /**
   * Returns the log time from which the age of a message counts, in Unix milliseconds: the time at
   * which it was stored or the time at which it was to be sent, whichever is later.
   */
  public static long startMillis(StoredMessage message) {
    return DeliveryAge.startMillis(message);
  }

  /** Returns the present ages of deliveries. Reads one row. */
  public DeliveryAge ages(ReadView view, long nowMillis) {
    ExpiryClock stored = new ExpiryClock();
    stored.load(view);
    return new DeliveryAge(stored, control.current().targets(), nowMillis);
  }

  /** Returns a delivery that is open or whose timeline is kept, according to this replica. */
  public Optional<StoredDelivery> delivery(MessageId id, int seq) {
    return DeliveryTable.find(new DeliveryId(id, seq), group().view());
  }

  /**
   * Returns a chunk of the content of an open message.
   *
   * @param chunk number of the chunk, from 0
   * @throws CorruptStoreException if the chunk is damaged; the replica stops
   */
  public Optional<Chunk> body(MessageId id, int chunk) {
    return group()
        .view()
        .get(ShardKeys.BODY, ShardKeys.body(id, chunk))
        .map(row ->
            ContentRow.chunk(id, chunk, row)
                .orElseThrow(
                    () -> damaged("wrong checksum of chunk " + chunk + " of message " + id)));
  }

  /**
   * Checks a row before it is sent to another node. That node cannot stop this replica.
   *
   * @param value value of the row, if it exists
   * @param state state that contains the row
   * @throws CorruptStoreException if the row is damaged or missing content; the replica stops
   */
  public void checkContent(Table table, byte[] key, Optional<byte[]> value, ReadView state) {
    if (!table.equals(ShardKeys.BODY)) {
      return;
    }
    DeliveryId chunk = ShardKeys.lastDelivery(key);
    MessageId id = chunk.message();
    if (value.isPresent()) {
      if (ContentRow.chunk(id, chunk.seq(), value.get()).isEmpty()) {
        throw damaged("wrong checksum of chunk " + chunk.seq() + " of message " + id);
      }
    } else if (MessageTable.find(id, state)
        .filter(message -> chunk.seq() < message.getChunks())
        .isPresent()) {
      throw damaged("chunk " + chunk.seq() + " of message " + id + " is missing");
    }
  }

  /**
   * Stops the replica because stored data is damaged.
   *
   * @param detail names the damaged data
   * @return exception for the caller to throw; {@link CorruptStoreException} if this node has the
   *     replica
   */
  public StoreException damaged(String detail) {
    String name = group().name();
    StoreException exception =
        group().isRemote()
            ? new StoreException("another node sent damaged data of " + name + ": " + detail)
            : new CorruptStoreException("the replica of " + name, detail);
    group().stop(exception);
    return exception;
  }

  /**
   * Returns open notifications that are due.
   *
   * @param fromMillis no notification is due earlier
   * @param nowMillis current log time
   * @param skip notifications to leave out
   * @param limit maximum number
   */
  public List<OpenNotification> notifications(
      long fromMillis, long nowMillis, Predicate<NotificationRef> skip, int limit) {
    List<OpenNotification> due = new ArrayList<>();
    group()
        .view()
        .scan(
            ShardKeys.NOTIFICATION,
            ShardKeys.millis(fromMillis),
            ShardKeys.millis(nowMillis + 1),
            (key, value) -> {
              NotificationRef ref = ShardKeys.notification(key);
              if (!skip.test(ref)) {
                List<Integer> seqs =
                    NotificationTable.parse(MessageId.of(ref.getId()), value).getSeqsList();
                due.add(
                    new OpenNotification(ref.toBuilder().setDeliveries(seqs.size()).build(), seqs));
              }
              return due.size() < limit;
            });
    return due;
  }

  /**
   * Returns the records that return the claims of lost nodes, for the last entry of a recovery. The
   * control group may not know all of these nodes.
   *
   * @param kept number of the node whose claims are kept
   */
  public List<Record> endLeases(int kept) {
    List<Record> ends = new ArrayList<>();
    new TreeMap<>(stateMachine.fences())
        .forEach((node, fence) -> {
          if (node != kept && fence.live()) {
            ends.add(
                Record.newBuilder()
                    .setFence(FenceNode.newBuilder().setNode(node).setEpoch(fence.epoch()))
                    .build());
          }
        });
    return ends;
  }

  /**
   * Returns the first record of a shard whose data is lost. Readers of the event stream then get a
   * gap.
   */
  public static Record eventsLostBefore(long index) {
    return Record.newBuilder()
        .setTrimHistory(
            TrimHistory.newBuilder().setFeedBeforeIndex(index).setFeedLost(true).setLimit(1))
        .build();
  }

  /**
   * Returns the results of deliveries after a log index, according to this replica, for a node
   * without one.
   */
  public RecentResults results(long after) {
    return stateMachine.results(after);
  }

  @Override
  public Map<String, DeliveryCounts> zones() {
    return remoteTotals()
        .map(ShardTotals::zones)
        .orElseGet(() -> new TreeMap<>(stateMachine.counters().zones()));
  }

  @Override
  public Optional<Map<String, Long>> oldest() {
    Optional<ShardTotals> remote = remoteTotals();
    return remote.isPresent()
        ? remote.get().oldest()
        : stateMachine.oldestDeliveryTracker().oldest();
  }

  /**
   * Returns the exact number of open deliveries from a zone to a domain, according to this replica.
   */
  public DeliveryCounts domain(String zone, String domain) {
    return new ShardReader(group().view()).domain(zone, domain);
  }

  /**
   * Visits each domain of each zone with open deliveries, as one of its lanes, and the exact
   * numbers. Reads the database.
   */
  public void forEachDomain(BiConsumer<Lane, DeliveryCounts> visitor) {
    new ShardReader(group().view()).forEachDomain(visitor);
  }

  /**
   * Proposes a record that a node has submitted. Fails with {@link BusyException} if it may queue
   * mail for further domains, and their memory is used up.
   */
  public CompletableFuture<ApplyResult> propose(Record record) {
    if (!group().leading()) {
      return group().propose(record);
    }
    // The leader tasks can start a moment later. Their clock then starts like this one.
    GroupClock time =
        leader
            .map(ShardLeader::time)
            .orElseGet(() -> new GroupClock(clock, () -> group().applied().stampMillis()));
    return laneMemory.propose(
        time.isAhead() ? RequestedTimes.converted(record, time::readingAt) : record,
        group()::propose);
  }

  @Override
  public Set<DeliveryId> claimsWithOperation(int node) {
    Optional<ShardTotals> remote = remoteTotals();
    if (remote.isPresent()) {
      return remote.get().claimsWithOperation(node);
    }
    Map<DeliveryId, DeliveryTable.ClaimWithOperation> all = stateMachine.claimsWithOperation();
    return all.isEmpty()
        ? Set.of()
        : all.entrySet().stream()
            .filter(claim -> claim.getValue().node() == node)
            .map(Map.Entry::getKey)
            .collect(Collectors.toUnmodifiableSet());
  }

  @Override
  public synchronized void close() {
    leaderTerm = OptionalLong.empty();
    stopLeader();
    thread.shutdownNow();
  }

  /**
   * Checks the fields of a record that a listener or a delivering node submits.
   *
   * @throws IllegalArgumentException if the record must not enter the log
   */
  public static void check(Record record) {
    RecordValidator.check(record);
  }
}
