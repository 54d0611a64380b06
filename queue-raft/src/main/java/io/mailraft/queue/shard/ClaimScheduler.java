package io.mailraft.queue.shard;

import io.mailraft.api.link.DomainLimit;
import io.mailraft.api.log.ClaimDeliveries;
import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.queue.control.Assignments;
import io.mailraft.queue.control.SuspendedTargets;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.claim.ClaimOutbox;
import io.mailraft.queue.shard.claim.ClaimOwner;
import io.mailraft.queue.shard.claim.ClaimSession;
import io.mailraft.queue.shard.claim.LaneCursors;
import io.mailraft.queue.shard.claim.LaneRotation;
import io.mailraft.queue.shard.claim.LimitScope;
import io.mailraft.queue.shard.claim.NodeClaims;
import io.mailraft.queue.shard.claim.OutageRecovery;
import io.mailraft.queue.shard.claim.ReassignmentStatus;
import io.mailraft.queue.shard.claim.Reassignments;
import io.mailraft.queue.shard.claim.ShardEvents;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.replication.store.ReadView;
import io.mailraft.runtime.flow.FairQueue;
import io.mailraft.runtime.flow.Flow;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/**
 * Scheduler that assigns queued deliveries to nodes.
 *
 * <p>Priorities and tenants take turns as {@link LaneRotation} describes (I15), and so do the lanes
 * of a tenant. A lane with a million queued deliveries therefore does not starve one with ten.
 * Within a lane, the oldest delivery goes first. For each zone, a node requests a number of claims;
 * this number includes the claims that it holds. The scheduler only proposes claims. Apply verifies
 * each of them against the state (I4), and events report the result.
 *
 * <p>A node gets no claims of a zone in which it is sick, if another node serves it (I14). A retry
 * goes to another node than the last attempt if one has room.
 *
 * <p><b>Cost.</b> Each lane has a cursor. Every queued delivery before the cursor is already
 * proposed, so a scan starts where the previous one ended and skips the tombstones of claimed rows.
 * A delivery that returns to the queue is looked up by its key. A new leader has no cursors and
 * needs one seek for each lane, when it is the turn of the lane. Memory use is constant for each
 * lane with queued deliveries and for each claim.
 *
 * <p>Events arrive on the apply thread, and {@link #plan} runs on a thread of the leader. The lock
 * is not held while the database is read.
 */
final class ClaimScheduler implements ShardEvents {
  /** Maximum number of deliveries of a lane in one turn. */
  static final int QUANTUM = 32;

  /**
   * Deliveries in one turn for each unit of weight, while several tenants wait and a node has
   * limits. Longer turns make the shares of a limited domain inexact for minutes, also those on a
   * node that has not limited it yet.
   */
  private static final int SHARED_QUANTUM = 4;

  /** Maximum number of deliveries in one plan. */
  static final int PLAN_MAX = 1024;

  /** Maximum number of lanes in a row for which no node has room. */
  private static final int MISSES_MAX = 16;

  /** Maximum number of queued retries whose last node is known. */
  private static final int RETRIES_MAX = 20_000;

  private final ReentrantLock lock = new ReentrantLock();
  private final Runnable wake;
  private final NodeClaimsTable nodes;
  private final LaneRotation rotation;
  private final LaneCursors cursors;
  private final Map<DeliveryId, ClaimOwner> proposed = new HashMap<>();
  private final Reassignments reassignments;
  private final Function<String, OptionalInt> owners;
  private final ClaimOutbox outbox = new ClaimOutbox();
  private final OutageRecovery outages = new OutageRecovery();
  private final SuspensionFilter suspensions;

  /** Claims in zones with weights that have ended in the entry that is being applied. */
  private final Map<DeliveryId, ClaimOwner> unclaimed = new HashMap<>();

  /** Node of the last attempt of queued retries, the oldest entry first. */
  private final SequencedMap<DeliveryId, Integer> lastNodes = new LinkedHashMap<>();

  /**
   * @param cursorBytesMax returns the memory for the cursors of lanes
   * @param weights returns the weight of the tenant of a flow; must not block
   */
  ClaimScheduler(
      ReadView view,
      int self,
      Function<String, OptionalInt> owners,
      Supplier<SuspendedTargets> suspended,
      LongSupplier cursorBytesMax,
      ToIntFunction<Flow> weights,
      Runnable wake) {
    this.suspensions = new SuspensionFilter(suspended);
    this.cursors = new LaneCursors(view, LaneCursors.REQUEUED_MAX, cursorBytesMax);
    this.owners = owners;
    this.nodes = new NodeClaimsTable(self);
    this.rotation = new LaneRotation(nodes::limitOf, weights);
    this.reassignments = new Reassignments(nodes, System::nanoTime);
    this.wake = wake;
  }

  /** Makes the deliveries of resumed domains and accounts available. Called periodically. */
  void followSuspensions() {
    if (suspensions.hasChanged()) {
      lock.lock();
      try {
        rotation.resumeAll();
      } finally {
        lock.unlock();
      }
      wake.run();
    }
  }

  /** Frees the memory of suspended lanes that have no mail left. Called periodically. */
  void dropEmptyLanes(Counters counters) {
    lock.lock();
    try {
      // The event about a queued delivery follows the update of the counters.
      rotation.dropSuspended(lane -> !counters.lanes().containsKey(lane));
    } finally {
      lock.unlock();
    }
  }

  /** Sets for each node the zones whose receivers it does not reach. Called periodically. */
  void followSickNodes(Map<Integer, Set<String>> unreachedZones) {
    lock.lock();
    try {
      if (nodes.setUnreachedZones(unreachedZones)) {
        rotation.unparkAll();
      }
      updateAvoidedNodes();
    } finally {
      lock.unlock();
    }
    wakeForWork();
  }

  /** Sets the nodes that get claims first while they have free connections. Called periodically. */
  void preferNodes(Set<Integer> preferred) {
    lock.lock();
    try {
      nodes.setPreferred(preferred);
    } finally {
      lock.unlock();
    }
  }

  /** Sets the weights of the nodes by zone and node number. Called periodically. */
  void followWeights(Map<String, Map<Integer, Assignments.NodeWeight>> weights) {
    lock.lock();
    try {
      if (nodes.setWeights(weights)) {
        rotation.unparkAll();
      }
    } finally {
      lock.unlock();
    }
  }

  private void updateAvoidedNodes() {
    if (nodes.setOverflowingZones(reassignments.overflowingZones())) {
      rotation.unparkAll();
    }
  }

  /** Loads the current state. Called once, before any event. */
  void start(ShardStateMachine stateMachine) {
    lock.lock();
    try {
      stateMachine
          .counters()
          .lanes()
          .forEach((lane, counts) -> {
            if (counts.queued() > 0) {
              rotation.enter(lane);
            }
          });
      stateMachine
          .claims()
          .values()
          .forEach(owner -> nodes.of(owner.node()).addClaims(owner.lane(), 1));
      nodes.fences().putAll(stateMachine.fences());
    } finally {
      lock.unlock();
    }
  }

  /**
   * Opens the session of a node and replaces its previous one.
   *
   * @param wanted maximum number of claims by zone
   * @param limits all limits of the node
   * @return ticket that closes the session
   */
  long attach(
      int node,
      long epoch,
      Map<String, Integer> wanted,
      List<DomainLimit> limits,
      ClaimSession session) {
    long ticket;
    lock.lock();
    try {
      NodeClaims nodeClaims = nodes.of(node);
      ticket = ++nodeClaims.ticket;
      nodeClaims.session = Optional.of(session);
      nodeClaims.epoch = epoch;
      nodeClaims.setWanted(wanted);
      nodeClaims.clearLimits();
      nodeClaims.updateLimits(limits);
      rotation.unparkAll();
    } finally {
      lock.unlock();
    }
    wake.run();
    return ticket;
  }

  /**
   * Updates the number of claims that a node requests. Ignored if the node has attached under
   * another epoch.
   *
   * @param limits limits that have changed
   */
  void credit(int node, long epoch, Map<String, Integer> wanted, List<DomainLimit> limits) {
    lock.lock();
    try {
      NodeClaims nodeClaims = nodes.of(node);
      if (nodeClaims.epoch == epoch) {
        if (nodeClaims.setWanted(wanted)) {
          rotation.unparkAll();
        }
        nodeClaims.updateLimits(limits);
        for (DomainLimit limit : limits) {
          reassignments.moveToFront(node, LimitScope.of(limit));
          rotation.unpark(LimitScope.of(limit));
        }
      }
    } finally {
      lock.unlock();
    }
    wake.run();
  }

  /** Closes a session, unless the node has opened another one. */
  void detach(int node, long ticket) {
    lock.lock();
    try {
      NodeClaims nodeClaims = nodes.of(node);
      if (nodeClaims.ticket == ticket) {
        nodeClaims.session = Optional.empty();
        nodeClaims.setWanted(Map.of());
        nodeClaims.clearLimits();
        rotation.unparkAll();
      }
    } finally {
      lock.unlock();
    }
  }

  /** Closes all sessions, because this node is no longer the leader. */
  void close() {
    Collection<ClaimSession> open;
    lock.lock();
    try {
      open = nodes.clear();
      reassignments.clear();
    } finally {
      lock.unlock();
    }
    open.forEach(ClaimSession::lost);
  }

  /** Returns the lease state of all nodes. */
  Map<Integer, ShardStateMachine.Fence> fences() {
    lock.lock();
    try {
      return Map.copyOf(nodes.fences());
    } finally {
      lock.unlock();
    }
  }

  /** Returns why no node takes the queued deliveries of a lane. */
  String waitCause(Lane lane) {
    lock.lock();
    try {
      return nodes.waitCause(lane);
    } finally {
      lock.unlock();
    }
  }

  /**
   * Returns the status of a delivery that a node returned for another node; empty if the delivery
   * does not wait for a particular node.
   */
  Optional<ReassignmentStatus> reassignmentStatus(DeliveryId delivery) {
    lock.lock();
    try {
      return reassignments.find(delivery);
    } finally {
      lock.unlock();
    }
  }

  /**
   * Selects claims to propose, one record for each node. The result is empty if there are no queued
   * deliveries or no node has room.
   *
   * @throws io.mailraft.replication.store.StoreException if the database cannot be read; no claim
   *     is selected then
   */
  List<ClaimDeliveries> plan() {
    lock.lock();
    try {
      Map<Integer, ClaimDeliveries.Builder> plans = new LinkedHashMap<>();
      try {
        for (Reassignments.Reassignment expired : reassignments.takeExpired()) {
          requeue(expired.lane(), expired.delivery());
        }
        int left = PLAN_MAX - planReassignments(rotation::isOwedTurn, PLAN_MAX, plans);
        updateAvoidedNodes();
        for (LaneRotation.Zone zone : List.copyOf(rotation.zones().values())) {
          left -= planLimited(zone, left, plans);
          left -= planOpen(zone, left, plans);
          // Open lanes may have moved to limited groups.
          left -= planLimited(zone, left, plans);
        }
        // Room that the rotation has not used.
        var _ = planReassignments(_ -> false, left, plans);
      } catch (RuntimeException e) {
        plans.values().forEach(plan -> releaseProposals(plan.build()));
        throw e;
      }
      return plans.values().stream().map(ClaimDeliveries.Builder::build).toList();
    } finally {
      lock.unlock();
    }
  }

  private int planReassignments(
      Predicate<Lane> yields, int limit, Map<Integer, ClaimDeliveries.Builder> plans) {
    if (limit <= 0 || !reassignments.any()) {
      return 0;
    }
    List<Lane> planned = new ArrayList<>();
    reassignments.assign(
        yields,
        one -> {
          propose(plans, one.node(), nodes.of(one.node()), one.lane(), one.delivery());
          planned.add(one.lane());
          return planned.size() < limit;
        });
    planned.forEach(rotation::onReassigned);
    return planned.size();
  }

  /** Plans the lanes that all nodes have limited. A group is parked if no node has room for it. */
  private int planLimited(
      LaneRotation.Zone zone, int limit, Map<Integer, ClaimDeliveries.Builder> plans) {
    int planned = 0;
    while (planned < limit && !zone.limited.isEmpty()) {
      LaneRotation.Group group = zone.limited.getFirst();
      Lane lane = group.lanes().first();
      if (leaves(group, lane)) {
        continue;
      }
      Optional<Map.Entry<Integer, NodeClaims>> candidate = nodes.nextNode(lane);
      if (candidate.isEmpty()) {
        rotation.park(group);
      } else {
        zone.limited.addLast(group);
        planned += selectFrom(group, lane, candidate.get(), limit - planned, plans);
      }
    }
    return planned;
  }

  /**
   * Takes a lane out of its group if it is suspended, or its limits have changed. Returns whether
   * it has left.
   */
  private boolean leaves(LaneRotation.Group group, Lane lane) {
    if (suspensions.isSuspended(lane)) {
      rotation.suspend(lane);
      return true;
    }
    return rotation.regroup(group, lane);
  }

  /**
   * Plans the other lanes. If only some nodes have limited a lane, it can lack room while others
   * have some. Its tenant then keeps the turn.
   */
  private int planOpen(
      LaneRotation.Zone zone, int limit, Map<Integer, ClaimDeliveries.Builder> plans) {
    FairQueue<Lane> lanes = zone.open.lanes();
    int planned = 0;
    int misses = 0;
    while (planned < limit && misses < Math.min(MISSES_MAX, lanes.size())) {
      Lane lane = lanes.heads(misses % lanes.lines() + 1).getLast();
      if (leaves(zone.open, lane)) {
        continue;
      }
      Optional<Map.Entry<Integer, NodeClaims>> candidate = nodes.nextNode(lane);
      if (candidate.isPresent()) {
        planned += selectFrom(zone.open, lane, candidate.get(), limit - planned, plans);
        misses = 0;
      } else if (nodes.noLimits() && !nodes.hasWeights(lane)) {
        // No node has room for the zone, so none of its lanes can continue.
        break;
      } else {
        misses++;
        lanes.moveLast(lane);
      }
    }
    return planned;
  }

  /** Selects deliveries of a lane, and ends its turn. Returns their number. */
  private int selectFrom(
      LaneRotation.Group group,
      Lane lane,
      Map.Entry<Integer, NodeClaims> to,
      int limit,
      Map<Integer, ClaimDeliveries.Builder> plans) {
    NodeClaims nodeClaims = to.getValue();
    int quantum =
        group.lanes().lines() > 1 && !nodes.noLimits()
            ? Math.min(QUANTUM, SHARED_QUANTUM * rotation.weight(lane))
            : QUANTUM;
    int rows =
        Math.min(
            Math.min(quantum, nodeClaims.room(lane)),
            Math.min(limit, group.lanes().allowance(lane.flow().priority())));
    LaneCursors.Reading reading = cursors.begin(lane, rows);
    read(reading);
    List<DeliveryId> read = cursors.end(reading, delivery -> !isProposedOrReassigned(delivery));
    // The room of the node may have shrunk during the read.
    int room = nodes.mayClaim(to.getKey()) ? Math.max(0, nodeClaims.room(lane)) : 0;
    int picked = 0;
    for (DeliveryId delivery : read.subList(0, Math.min(room, read.size()))) {
      Optional<Map.Entry<Integer, NodeClaims>> next =
          nodes.hasWeights(lane) ? nodes.nextNode(lane) : Optional.of(to);
      if (next.isEmpty()) {
        break;
      }
      Map.Entry<Integer, NodeClaims> node = next.get();
      Set<Integer> failed = failedNodes(delivery);
      if (failed.contains(node.getKey())) {
        node = nodes.nextNode(lane, failed).orElse(node);
      }
      propose(plans, node.getKey(), node.getValue(), lane, delivery);
      picked++;
    }
    read.subList(picked, read.size()).forEach(delivery -> cursors.requeue(lane, delivery));
    rotation.onTurn(group, lane, picked);
    if (!reading.more() && picked == read.size()) {
      rotation.leave(lane);
    }
    return picked;
  }

  /** Returns the nodes that got no answer in this attempt, or else the node of the last attempt. */
  private Set<Integer> failedNodes(DeliveryId delivery) {
    Set<Integer> unanswered = reassignments.unanswered(delivery);
    if (!unanswered.isEmpty()) {
      return unanswered;
    }
    Integer last = lastNodes.get(delivery);
    return last == null ? Set.of() : Set.of(last);
  }

  /**
   * Reads the database without the lock, because the apply thread and submissions need it. Other
   * threads can add lanes to the rotation meanwhile, but only the planning thread removes them.
   */
  private void read(LaneCursors.Reading reading) {
    boolean done = false;
    lock.unlock();
    try {
      reading.read();
      done = true;
    } finally {
      lock.lock();
      if (!done) {
        cursors.cancel(reading);
      }
    }
  }

  /** Returns whether a queued delivery is already proposed or waits for a particular node. */
  private boolean isProposedOrReassigned(DeliveryId delivery) {
    return proposed.containsKey(delivery) || reassignments.contains(delivery);
  }

  /**
   * Plans claims for messages of the log entry that is being built. The claims join the same entry,
   * which saves a second entry for a message that does not have to wait. If other deliveries of the
   * zone wait, or no node has room, the message is queued as usual.
   */
  List<ClaimDeliveries> planForNewMessages(List<StoreMessage> messages) {
    lock.lock();
    try {
      Map<Integer, ClaimDeliveries.Builder> plans = new LinkedHashMap<>();
      int left = PLAN_MAX;
      for (StoreMessage message : messages) {
        if (message.getEnvelope().getSendAtMillis() > 0) {
          // The message may have to wait for its time. Otherwise it is queued and claimed as usual.
          continue;
        }
        for (Recipient recipient : message.getRecipientsList()) {
          if (left > 0 && planForRecipient(message, recipient, plans)) {
            left--;
          }
        }
      }
      return plans.values().stream().map(ClaimDeliveries.Builder::build).toList();
    } finally {
      lock.unlock();
    }
  }

  private boolean planForRecipient(
      StoreMessage message, Recipient recipient, Map<Integer, ClaimDeliveries.Builder> plans) {
    Lane lane = Lane.of(message.getEnvelope(), recipient);
    DeliveryId delivery = new DeliveryId(MessageId.of(message.getId()), recipient.getSeq());
    if (!recipient.getHeld().isEmpty()
        || !recipient.getDiscarded().isEmpty()
        || recipient.getSendAtMillis() > 0
        || rotation.waits(lane)
        || proposed.containsKey(delivery)
        || suspensions.isSuspended(lane)) {
      return false;
    }
    Optional<Map.Entry<Integer, NodeClaims>> candidate = nodes.nextNode(lane);
    candidate.ifPresent(entry -> {
      propose(plans, entry.getKey(), entry.getValue(), lane, delivery);
      // The lane is not in the rotation. Every earlier delivery of the lane is therefore
      // proposed, or in an entry that is not applied yet; in that case an event queues it
      // later.
      cursors.advance(lane, delivery);
    });
    return candidate.isPresent();
  }

  private void propose(
      Map<Integer, ClaimDeliveries.Builder> plans,
      int node,
      NodeClaims nodeClaims,
      Lane lane,
      DeliveryId delivery) {
    ClaimOwner owner = new ClaimOwner(node, nodeClaims.epoch, lane, 0);
    proposed.put(delivery, owner);
    plans
        .computeIfAbsent(
            node, n -> ClaimDeliveries.newBuilder().setNode(n).setEpoch(nodeClaims.epoch))
        .addDeliveries(owner.ref(delivery));
    nodeClaims.addClaims(lane, 1);
    nodes.countShare(node, lane);
  }

  /**
   * Called when a proposal was applied or failed. Deliveries that were not claimed return to the
   * queue.
   */
  void settle(ClaimDeliveries plan) {
    lock.lock();
    try {
      releaseProposals(plan);
    } finally {
      lock.unlock();
    }
    wakeForWork();
  }

  /** Wakes the planning thread if deliveries wait, because a reassignment may have timed out. */
  void wakeForWork() {
    if (rotation.any() || reassignments.any()) {
      wake.run();
    }
  }

  private void releaseProposals(ClaimDeliveries plan) {
    for (DeliveryRef ref : plan.getDeliveriesList()) {
      DeliveryId delivery = ShardStateMachine.idOf(ref);
      ClaimOwner owner = proposed.remove(delivery);
      if (owner != null) {
        nodes.of(owner.node()).addClaims(owner.lane(), -1);
        requeue(owner.lane(), delivery);
      }
    }
  }

  @Override
  public void onQueued(Lane lane, DeliveryId delivery) {
    lock.lock();
    try {
      ClaimOwner owner = proposed.get(delivery);
      if (owner != null && owner.lane().equals(lane)) {
        return;
      }
      if (owner != null) {
        // The delivery moved to another lane before the claim was applied. Apply will reject the
        // claim.
        proposed.remove(delivery);
        nodes.of(owner.node()).addClaims(owner.lane(), -1);
      }
      if (!reassignments.queued(lane, delivery)) {
        ClaimOwner returnedBy = unclaimed.remove(delivery);
        if (returnedBy != null) {
          nodes.refundShare(returnedBy.node(), returnedBy.lane());
        }
        requeue(lane, delivery);
      }
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void onRedirected(DeliveryId delivery, String source) {
    lock.lock();
    try {
      reassignments.announce(delivery, source, owners.apply(source));
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void onUnfit(DeliveryId delivery) {
    lock.lock();
    try {
      reassignments.announceUnfit(delivery);
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void onHandedOver(DeliveryId delivery, int nextNode) {
    lock.lock();
    try {
      reassignments.announceHandover(delivery, nextNode);
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void onRetried(DeliveryId delivery, int lastNode) {
    lock.lock();
    try {
      lastNodes.putLast(delivery, lastNode);
      if (lastNodes.size() > RETRIES_MAX) {
        lastNodes.pollFirstEntry();
      }
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void onAttempted(StoredDelivery row, OutageRecovery.Result result) {
    outages.onAttempted(row, result);
  }

  OutageRecovery outages() {
    return outages;
  }

  @Override
  public void onClaimed(DeliveryId delivery, ClaimOwner owner) {
    lock.lock();
    try {
      lastNodes.remove(delivery);
      reassignments.remove(delivery);
      if (proposed.remove(delivery) == null) {
        // Proposed by an earlier leader, or by this one before its proposal failed.
        nodes.of(owner.node()).addClaims(owner.lane(), 1);
      }
      outbox.add(delivery, owner, reassignments.others(delivery, owner.lane(), owner.node()));
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void onUnclaimed(DeliveryId delivery, ClaimOwner owner) {
    lock.lock();
    try {
      nodes.of(owner.node()).addClaims(owner.lane(), -1);
      reassignments.unclaimed(delivery, owner.node());
      if (nodes.hasWeights(owner.lane())) {
        unclaimed.put(delivery, owner);
      }
      LimitScope scope = LimitScope.ofSender(owner.lane());
      reassignments.moveToFront(owner.node(), scope);
      rotation.unpark(scope);
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void onFenced(int node, long epoch, boolean live) {
    lock.lock();
    try {
      nodes.fences().put(node, new ShardStateMachine.Fence(epoch, live));
      rotation.unparkAll();
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void onEntryApplied() {
    lock.lock();
    try {
      unclaimed.clear();
      outbox.handOut(nodes.all());
    } finally {
      lock.unlock();
    }
    wakeForWork();
  }

  private void requeue(Lane lane, DeliveryId delivery) {
    cursors.requeue(lane, delivery);
    rotation.enter(lane);
  }
}
