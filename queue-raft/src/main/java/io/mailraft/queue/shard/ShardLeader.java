package io.mailraft.queue.shard;

import com.google.common.collect.Comparators;
import com.google.protobuf.ByteString;
import io.mailraft.api.link.DomainLimit;
import io.mailraft.api.link.Reason;
import io.mailraft.api.log.ClaimDeliveries;
import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.DropUploads;
import io.mailraft.api.log.FenceNode;
import io.mailraft.api.log.ForgetKeys;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.RequeueDue;
import io.mailraft.api.log.RerouteDeliveries;
import io.mailraft.api.log.ReturnClaims;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.api.log.TrimHistory;
import io.mailraft.config.receiver.ReceiverAction;
import io.mailraft.queue.control.Assignments;
import io.mailraft.queue.control.ClusterState;
import io.mailraft.queue.control.NodeRecord;
import io.mailraft.queue.model.AccountDirectory;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.claim.ClaimSession;
import io.mailraft.queue.shard.claim.OutageRecovery;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.BusyException;
import io.mailraft.replication.raft.GroupMembers;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.replication.raft.group.GroupClock;
import io.mailraft.replication.store.StoreException;
import io.mailraft.runtime.task.PeriodicTasks;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tasks of the leader of a shard during one term: assigns claims, requeues due deliveries, removes
 * old data, and fences nodes whose lease expired. The leader only proposes records; it never
 * changes the state directly.
 */
final class ShardLeader implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ShardLeader.class);
  private static final Duration TIME_RECORD_INTERVAL = Duration.ofSeconds(2);
  private static final Duration INTERVAL = Duration.ofMillis(200);
  private static final Duration CLEANUP_INTERVAL_MAX = Duration.ofSeconds(10);
  private static final Duration RETRY_DELAY = Duration.ofMillis(50);
  private static final int REFS_MAX = 1000;

  /** The cursors of lanes get this part of the memory for lanes, in addition. */
  private static final int CURSOR_MEMORY_DIVISOR = 8;

  private final RaftGroupHandle group;
  private final ShardStateMachine stateMachine;
  private final ShardSettings settings;
  private final GroupClock time;
  private long nextTimeRecord = System.nanoTime();
  private final ClaimScheduler scheduler;
  private final HistoryRetention retention;
  private final UnattemptedExpiryTask expiry;
  private final DelayCheckTask delays;
  private final DeadlineTask deadlines;
  private final Semaphore planRequests = new Semaphore(0);
  private final AtomicLong completedPlans = new AtomicLong();
  private final AtomicBoolean isPlanSkipped = new AtomicBoolean();
  private volatile boolean isPlanning;
  private final LongSupplier controlIndex;
  private final Supplier<ClusterState> control;
  private final Semaphore leaseChanges = new Semaphore(0);
  private final Thread schedulerThread;
  private final PeriodicTasks tasks;
  private volatile boolean open = true;
  private final Duration cleanupInterval;
  private final DueSearch due;

  ShardLeader(
      RaftGroupHandle group,
      ShardStateMachine stateMachine,
      ShardSettings settings,
      InstantSource clock,
      int self,
      LongSupplier controlIndex,
      Supplier<ClusterState> control,
      PeriodicTasks parentTasks) {
    this.tasks = parentTasks.group();
    this.due =
        new DueSearch(
            group,
            stateMachine.counters(),
            new LaneMemory(stateMachine.counters(), settings.laneBytesMax()),
            this::proposeDue);
    this.schedulerThread =
        Thread.ofPlatform()
            .daemon()
            .name(group.name() + "-scheduler")
            .unstarted(this::scheduleClaims);
    this.group = group;
    this.stateMachine = stateMachine;
    this.settings = settings;
    this.time = new GroupClock(clock, () -> group.applied().stampMillis());
    this.scheduler =
        new ClaimScheduler(
            group.view(),
            self,
            this::ownerOf,
            () -> control.get().targets(),
            () -> settings.laneBytesMax().getAsLong() / CURSOR_MEMORY_DIVISOR,
            flow -> settings.weights().applyAsInt(flow.sender().account()),
            planRequests::release);
    this.retention = new HistoryRetention(group.view(), stateMachine::historyBytes, settings);
    this.expiry =
        new UnattemptedExpiryTask(
            group.view(),
            stateMachine,
            settings.expiry(),
            this::nowMillis,
            control,
            scheduler::waitCause,
            record -> open && await(record).isPresent());
    this.deadlines =
        new DeadlineTask(
            group.view(), this::nowMillis, record -> open && await(record).isPresent());
    this.delays =
        new DelayCheckTask(
            group.view(),
            () -> settings.expiry().get().map(ExpirySettings::delayAfter),
            this::nowMillis,
            record -> open && await(record).isPresent());
    this.controlIndex = controlIndex;
    this.control = control;
    this.cleanupInterval = Comparators.min(settings.uploadTimeout(), CLEANUP_INTERVAL_MAX);
  }

  void start() {
    stateMachine.attach(scheduler, () -> scheduler.start(stateMachine));
    group.setEntryContributor(this::addClaims);
    schedulerThread.start();
    leasesChanged();
    // Separate tasks, because each of them can take long: a million deliveries can be due, expire
    // or be delayed at once. A node with a new lease must not wait for that.
    String name = group.name();
    tasks.every(name + "-requeueing", INTERVAL, this::requeue);
    tasks.every(name + "-fences", Duration.ofNanos(1), this::followLeases);
    tasks.every(name + "-cleanup", cleanupInterval, this::cleanUp);
    tasks.every(name + "-expiry", INTERVAL, unlessRestoring(expiry::runIfDue));
    tasks.every(name + "-deadlines", INTERVAL, unlessRestoring(deadlines::run));
    tasks.every(name + "-outages", OutageRecovery.INTERVAL, this::requeueAfterOutages);
    tasks.every(name + "-delays", INTERVAL, unlessRestoring(delays::runIfDue));
    planRequests.release();
  }

  /** Returns a task that does nothing while a restore is incomplete (I18). */
  private PeriodicTasks.Task unlessRestoring(PeriodicTasks.Task task) {
    return () -> {
      if (!control.get().isRestoring()) {
        task.run();
      }
    };
  }

  /**
   * Returns the live node that owns a source. If several nodes own it, returns the one with the
   * lowest number.
   */
  private OptionalInt ownerOf(String source) {
    return control.get().nodes().values().stream()
        .filter(NodeRecord::live)
        .filter(node ->
            node.name().equals(source) || node.addresses().getSourcesList().contains(source))
        .mapToInt(NodeRecord::number)
        .min();
  }

  /** Called when leases or other state of the control group changed. Never blocks. */
  void leasesChanged() {
    leaseChanges.release();
  }

  /** Waits for a change of the leases, at most for {@link #INTERVAL}, and applies it. */
  private void followLeases() throws InterruptedException {
    var _ = leaseChanges.tryAcquire(INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    leaseChanges.drainPermits();
    fence();
    if (!control.get().isRestoring() && isPlanSkipped.getAndSet(false)) {
      planRequests.release();
    }
  }

  /**
   * Opens the claim session of a node. Claims that the node holds according to the state, but does
   * not report, were lost in transit and are returned to the queue.
   *
   * @param holding claims that the node reports
   * @return ticket that closes the session
   */
  long attach(
      int node,
      long epoch,
      Map<String, Integer> wanted,
      List<DomainLimit> limits,
      List<DeliveryRef> holding,
      ClaimSession session) {
    Map<DeliveryId, Long> reported = new HashMap<>();
    holding.forEach(ref -> reported.put(ShardStateMachine.idOf(ref), ref.getClaim()));
    List<DeliveryRef> lost = new ArrayList<>();
    long[] ticket = new long[1];
    // The lock of the state machine prevents that a claim is applied between the comparison and the
    // start of the session. Each return names its claim by log index, so a late return cannot
    // remove a newer claim.
    stateMachine.attach(
        scheduler,
        () -> {
          stateMachine
              .claims()
              .forEach((delivery, owner) -> {
                Long claim = reported.get(delivery);
                boolean holds = claim != null && owner.is(node, epoch, claim);
                if (owner.is(node, epoch, 0) && !holds) {
                  lost.add(ref(delivery, owner.lane(), owner.index()));
                }
              });
          ticket[0] = scheduler.attach(node, epoch, wanted, limits, session);
        });
    if (!lost.isEmpty()) {
      LOG.info(
          "claims did not reach their node, requeueing group={} node={} claims={}",
          group.name(),
          node,
          lost.size());
      for (int from = 0; from < lost.size(); from += REFS_MAX) {
        returnClaims(
            ReturnClaims.newBuilder()
                .setNode(node)
                .setEpoch(epoch)
                .addAllDeliveries(lost.subList(from, Math.min(from + REFS_MAX, lost.size())))
                .build());
      }
    }
    leasesChanged();
    return ticket[0];
  }

  /**
   * Proposes the return of claims. Nothing else returns them, so the proposal is repeated if the
   * group is overloaded.
   */
  private void returnClaims(ReturnClaims claims) {
    var _ =
        group
            .propose(Record.newBuilder().setReturnClaims(claims).build())
            .whenComplete((result, failure) -> {
              if (failure instanceof BusyException && open) {
                CompletableFuture.delayedExecutor(RETRY_DELAY.toMillis(), TimeUnit.MILLISECONDS)
                    .execute(() -> returnClaims(claims));
              }
            });
  }

  /** Returns why a queued delivery waits for another node; empty if it only waits for its turn. */
  Optional<Reason> explain(DeliveryId delivery) {
    return scheduler.reassignmentStatus(delivery).map(status -> status.reason(this::nameOf));
  }

  private String nameOf(int node) {
    return control
        .get()
        .numbered()
        .filter(entry -> entry.number() == node)
        .map(NodeRecord::lastName)
        .findFirst()
        .orElse("node " + node);
  }

  void credit(int node, long epoch, Map<String, Integer> wanted, List<DomainLimit> limits) {
    scheduler.credit(node, epoch, wanted, limits);
  }

  void detach(int node, long ticket) {
    scheduler.detach(node, ticket);
  }

  @Override
  public void close() {
    open = false;
    group.setEntryContributor(RaftGroupHandle.EntryContributor.NONE);
    stateMachine.detach();
    scheduler.close();
    schedulerThread.interrupt();
    tasks.stop();
  }

  private void scheduleClaims() {
    try {
      while (open) {
        planRequests.acquire();
        isPlanning = true;
        planRequests.drainPermits();
        try {
          List<ClaimDeliveries> plans = plan();
          while (open && !plans.isEmpty()) {
            plans.forEach(this::claim);
            plans = plan();
          }
          isPlanning = false;
        } catch (RuntimeException e) {
          // The database is being closed or replaced. This thread must go on, because without it
          // nothing is claimed.
          logFailure(e);
          // Avoids a busy loop during a lasting failure.
          TimeUnit.NANOSECONDS.sleep(INTERVAL.toNanos());
          planRequests.release();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private List<ClaimDeliveries> plan() {
    List<ClaimDeliveries> plans = planUnlessRestoring(scheduler::plan);
    completedPlans.incrementAndGet();
    return plans;
  }

  /** Mail that was accepted while a restore began waits for its end (I18). */
  private List<ClaimDeliveries> planUnlessRestoring(Supplier<List<ClaimDeliveries>> plan) {
    if (control.get().isRestoring()) {
      isPlanSkipped.set(true);
      return List.of();
    }
    return plan.get();
  }

  /** See {@link Shard#openPlan}. */
  OptionalLong openPlan() {
    return isPlanning || planRequests.availablePermits() > 0
        ? OptionalLong.of(completedPlans.get())
        : OptionalLong.empty();
  }

  private void claim(ClaimDeliveries plan) {
    settle(plan, group.propose(Record.newBuilder().setClaim(plan).build()));
  }

  private void settle(ClaimDeliveries plan, CompletableFuture<ApplyResult> claimed) {
    var _ =
        claimed.whenComplete((result, failure) -> {
          if (failure == null) {
            scheduler.settle(plan);
          } else {
            // The leadership was lost or the group is overloaded. Planning again at once would
            // cause a busy loop.
            CompletableFuture.delayedExecutor(RETRY_DELAY.toMillis(), TimeUnit.MILLISECONDS)
                .execute(() -> scheduler.settle(plan));
          }
        });
  }

  /** Adds claims for new messages to the entry that stores these messages. */
  private List<RaftGroupHandle.Added> addClaims(List<Record> records) {
    List<StoreMessage> messages =
        records.stream().filter(Record::hasStoreMessage).map(Record::getStoreMessage).toList();
    return planUnlessRestoring(() -> scheduler.planForNewMessages(messages)).stream()
        .map(this::added)
        .toList();
  }

  private RaftGroupHandle.Added added(ClaimDeliveries plan) {
    CompletableFuture<ApplyResult> claimed = new CompletableFuture<>();
    settle(plan, claimed);
    return new RaftGroupHandle.Added(Record.newBuilder().setClaim(plan).build(), claimed);
  }

  private void logFailure(RuntimeException e) {
    if (open && e instanceof StoreException) {
      // The replica is about to stop and logs the cause.
      LOG.warn("leader cannot read its database group={} error={}", group.name(), e.getMessage());
    } else if (open) {
      LOG.error("claim scheduler failed, retrying group={}", group.name(), e);
    }
  }

  /**
   * Updates the lease state of the shard from the control group.
   *
   * <p>The end of a lease is final. The epoch of a lease is the log index of its join. If the local
   * replica of the control group has not applied that index yet, it does not know the lease, and
   * must not be used to end it.
   */
  private void fence() {
    if (!open) {
      return;
    }
    // Read the index before the state, so that the state is at least as new as the index.
    long controlApplied = controlIndex.getAsLong();
    Map<Integer, ShardStateMachine.Fence> fences = scheduler.fences();
    for (NodeRecord node : control.get().numbered().toList()) {
      ShardStateMachine.Fence fence =
          fences.getOrDefault(node.number(), new ShardStateMachine.Fence(0, false));
      if (node.live() && node.epoch() > fence.epoch()) {
        propose(fenceRecord(node.number(), node.epoch(), true));
      } else if (!node.live() && fence.live() && fence.epoch() <= controlApplied) {
        propose(fenceRecord(node.number(), fence.epoch(), false));
      }
    }
  }

  private static Record.Builder fenceRecord(int node, long epoch, boolean live) {
    return Record.newBuilder()
        .setFence(FenceNode.newBuilder().setNode(node).setEpoch(epoch).setLive(live));
  }

  private void requeue() throws InterruptedException {
    recordTimeIfAhead();
    scheduler.followSuspensions();
    scheduler.dropEmptyLanes(stateMachine.counters());
    scheduler.followSickNodes(
        control.get().nodes().values().stream()
            .collect(
                Collectors.toMap(
                    NodeRecord::number,
                    node -> settings.unreachedZones().apply(node.name()),
                    (one, _) -> one)));
    scheduler.preferNodes(preferredNodes());
    scheduler.followWeights(nodeWeights());
    releaseDue();
    reroute();
  }

  /** Returns the weights of the nodes by zone and node number. */
  private Map<String, Map<Integer, Assignments.NodeWeight>> nodeWeights() {
    Map<String, Map<Integer, Assignments.NodeWeight>> all = new HashMap<>();
    ClusterState state = control.get();
    for (var zone :
        settings.assignments().get().map(Assignments::nodeWeights).orElse(Map.of()).entrySet()) {
      Map<Integer, Assignments.NodeWeight> byNumber = new HashMap<>();
      zone.getValue()
          .forEach((name, weight) ->
              state.node(name).ifPresent(node -> byNumber.put(node.number(), weight)));
      all.put(zone.getKey(), byNumber);
    }
    return all;
  }

  /**
   * Returns the nodes that can read the content from their own disk. With fewer shards than nodes,
   * none is preferred, because the sources of nodes without any replica would be idle.
   */
  private Set<Integer> preferredNodes() {
    List<NodeRecord> live =
        control.get().nodes().values().stream().filter(NodeRecord::live).toList();
    if (settings.shards().getAsInt() < live.size()) {
      return Set.of();
    }
    Set<String> replicas = group.members().map(GroupMembers::nodes).orElse(Set.of());
    return live.stream()
        .filter(node -> replicas.contains(node.name()))
        .map(NodeRecord::number)
        .collect(Collectors.toUnmodifiableSet());
  }

  private void cleanUp() throws InterruptedException {
    trim();
    forgetKeys();
    dropUploads();
  }

  private void releaseDue() throws InterruptedException {
    boolean more = true;
    while (open && more) {
      more = due.requeueSome(nowMillis());
    }
  }

  private void requeueAfterOutages() throws InterruptedException {
    if (new LaneMemory(stateMachine.counters(), settings.laneBytesMax()).hasRoomForDue()) {
      RequeueDue next =
          outages().next(group.view(), delivery -> DeliveryTable.find(delivery, group.view()));
      if (next.getDeliveriesCount() > 0) {
        var _ = proposeDue(next); // After a failure, these deliveries keep their regular time.
      }
    }
  }

  OutageRecovery outages() {
    return scheduler.outages();
  }

  private boolean proposeDue(RequeueDue due) throws InterruptedException {
    return await(Record.newBuilder().setRequeue(due)).isPresent();
  }

  /**
   * Moves queued deliveries out of removed zones, to the zones that the cluster document names, and
   * out of unserved zones with an automatic action. Claimed, deferred and held deliveries are moved
   * when they are queued again. Mail in the own zone of its account stays.
   */
  private void reroute() throws InterruptedException {
    for (Map.Entry<String, String> reroute : control.get().document().reroutes().entrySet()) {
      reroute(reroute.getKey(), reroute.getValue(), "", () -> true);
    }
    for (ReceiverAction action : control.get().effectiveActions().ofUnservedZones().values()) {
      reroute(
          action.zone(),
          action.rule().zone().orElseThrow(),
          "Automatic action: " + action.reply(),
          () ->
              action.equals(control.get().effectiveActions().ofUnservedZones().get(action.zone())));
    }
  }

  /**
   * Each scan starts after the last row of the previous one, to skip the tombstones of deliveries
   * that were moved.
   *
   * @param continues checked before each batch
   */
  private void reroute(String from, String to, String reason, BooleanSupplier continues)
      throws InterruptedException {
    if (stateMachine.counters().zones().getOrDefault(from, DeliveryCounts.ZERO).queued() == 0) {
      return;
    }
    List<DeliveryRef> batch = new ArrayList<>();
    byte[][] next = {ShardKeys.zoneFirst(from)};
    AccountDirectory accounts = settings.accounts().get();
    byte[] start;
    do {
      if (!continues.getAsBoolean()) {
        return;
      }
      batch.clear();
      start = next[0];
      group
          .view()
          .scan(
              ShardKeys.READY,
              start,
              ShardKeys.zoneEnd(from),
              (key, value) -> {
                Lane lane = ShardKeys.readyLane(key);
                if (accounts.keepsZone(lane.flow().sender().submitter(), from)) {
                  next[0] = ShardKeys.readyEnd(lane);
                  return false;
                }
                batch.add(ref(ShardKeys.lastDelivery(key), lane, 0));
                next[0] = ShardKeys.after(key);
                return batch.size() < REFS_MAX;
              });
      if (!batch.isEmpty()
          && await(
                  Record.newBuilder()
                      .setReroute(
                          RerouteDeliveries.newBuilder()
                              .setZone(to)
                              .setReason(reason)
                              .addAllDeliveries(batch)))
              .isEmpty()) {
        return;
      }
    } while (open && !Arrays.equals(start, next[0]));
  }

  /**
   * Removes all old history, in records of a bounded size. One run removes everything that is due,
   * so it keeps up with any rate of mail.
   */
  private void trim() throws InterruptedException {
    Optional<TrimHistory> next = retention.next(nowMillis(), group.applied().stampMillis());
    while (open && next.isPresent()) {
      if (await(Record.newBuilder().setTrimHistory(next.get())).isEmpty()) {
        return;
      }
      retention.done();
      next = retention.next(nowMillis(), group.applied().stampMillis());
    }
  }

  /** Removes old idempotency keys in the same way. */
  private void forgetKeys() throws InterruptedException {
    Optional<ForgetKeys> next = retention.nextKeys(nowMillis(), group.applied().stampMillis());
    while (open && next.isPresent()) {
      if (await(Record.newBuilder().setForgetKeys(next.get())).isEmpty()) {
        return;
      }
      retention.keysDone();
      next = retention.nextKeys(nowMillis(), group.applied().stampMillis());
    }
  }

  private void dropUploads() throws InterruptedException {
    long before = nowMillis() - settings.uploadTimeout().toMillis();
    List<ByteString> idle = new ArrayList<>();
    group
        .view()
        .scan(
            ShardKeys.UPLOAD,
            ShardKeys.FIRST,
            new byte[] {(byte) 0xff},
            (key, value) -> {
              MessageId id = ShardKeys.lastMessage(key);
              if (MessageTable.parseUpload(id, value).getLastMillis() < before) {
                idle.add(id.toByteString());
              }
              return idle.size() < REFS_MAX;
            });
    if (!idle.isEmpty()) {
      LOG.info("deleting abandoned uploads group={} uploads={}", group.name(), idle.size());
      await(Record.newBuilder().setDropUploads(DropUploads.newBuilder().addAllIds(idle)));
    }
  }

  /**
   * Writes an empty record now and then while the log is ahead. Otherwise the next leader of an
   * idle shard would continue from an old timestamp, and scheduled mail would be late.
   */
  private void recordTimeIfAhead() {
    if (System.nanoTime() - nextTimeRecord >= 0 && time.isAhead()) {
      nextTimeRecord = System.nanoTime() + TIME_RECORD_INTERVAL.toNanos();
      propose(Record.newBuilder().setRequeue(RequeueDue.getDefaultInstance()));
    }
  }

  GroupClock time() {
    return time;
  }

  private long nowMillis() {
    return time.millis();
  }

  private void propose(Record.Builder record) {
    var _ =
        group
            .propose(record.build())
            .whenComplete((result, failure) -> {
              if (failure != null) {
                LOG.debug("proposal failed group={} error={}", group.name(), failure.toString());
              }
            });
  }

  /**
   * Proposes a record and waits until it is applied. Returns an empty result if the proposal
   * failed.
   */
  private Optional<ApplyResult> await(Record.Builder record) throws InterruptedException {
    CompletableFuture<ApplyResult> result = group.propose(record.build());
    try {
      return Optional.of(result.get());
    } catch (ExecutionException e) {
      LOG.debug("proposal failed group={} error={}", group.name(), String.valueOf(e.getCause()));
      return Optional.empty();
    }
  }

  private static DeliveryRef ref(DeliveryId delivery, Lane lane, long claim) {
    return lane.ref(delivery).setClaim(claim).build();
  }
}
