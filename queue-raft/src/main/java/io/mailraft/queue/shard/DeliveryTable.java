package io.mailraft.queue.shard;

import io.mailraft.api.log.AddReport;
import io.mailraft.api.log.DeliveryOperation;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.NotificationKind;
import io.mailraft.api.log.OperationKind;
import io.mailraft.api.log.Outcome;
import io.mailraft.api.log.QueuePriority;
import io.mailraft.api.log.ReplyCategory;
import io.mailraft.api.log.ReportKind;
import io.mailraft.api.log.RequeueDue;
import io.mailraft.api.log.RerouteDeliveries;
import io.mailraft.api.log.RescheduleDeliveries;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.EventKind;
import io.mailraft.api.stored.StoredClaim;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredEvent;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.api.stored.StoredReport;
import io.mailraft.queue.model.Flows;
import io.mailraft.queue.model.Operation;
import io.mailraft.queue.shard.Counters.State;
import io.mailraft.queue.shard.claim.ClaimOwner;
import io.mailraft.queue.shard.claim.DeliveryAge;
import io.mailraft.queue.shard.claim.OutageRecovery;
import io.mailraft.queue.shard.row.CountJournal;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.raft.ApplyException;
import io.mailraft.replication.raft.Rows;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.Store;
import io.mailraft.runtime.flow.Flow;
import io.mailraft.runtime.flow.Priority;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Deliveries of a shard and the transitions between their states.
 *
 * <pre>
 * from               event                              to
 * -                  message stored                     queued; deferred if it is to be sent later
 * queued             claim                              claimed
 * claimed            returned, lease expired, lost      queued
 * claimed            deferred                           deferred
 * claimed            delivered, bounced, expired        the same final state
 * claimed            suppressed                         the same final state
 * deferred           due, retry                         queued
 * queued, deferred   hold                               held
 * held               release                            queued
 * queued, deferred,
 * held               cancel                             cancelled
 * queued, deferred,
 * held               bounce                             bounced
 * queued, deferred   move to another zone               queued; deferred if it is to be sent later
 * queued             overdue                            expired
 * queued, deferred,
 * held               deadline                           expired
 * any open state     delivered, reported by any node    delivered
 * </pre>
 *
 * <p>The table that holds the row determines the state: {@code ready} is queued, {@code claim} is
 * claimed, {@code due} is deferred. The row in {@code delivery} says "queued" for queued and for
 * claimed deliveries, which saves a write for each claim.
 *
 * <p>Claims are also kept in memory. Their number is bounded by the capacity of the nodes, not by
 * the depth of the queue (I9). A delivery has at most one owner, because a claim requires the
 * {@code ready} row and removes it (I4).
 *
 * <p>An operation that holds, moves or ends a claimed delivery is pending until the end of the
 * claim. It then applies in the same entry, so that no other claim comes first. A release withdraws
 * a pending hold.
 */
final class DeliveryTable {

  /**
   * Value of {@code sinceMillis} for a delivery that is to be sent later and does not wait for an
   * attempt yet.
   */
  static final long NOT_YET = Long.MAX_VALUE;

  private static final String DNS_FAILURE = "451 4.4.3 ";

  /** Time after which repeated temporary errors in transactions count as an outage. */
  private static final long OUT_OF_ORDER_MILLIS = 4 * 60_000;

  private final Counters counters;
  private final TimelineTable timelines;
  private final CountJournal counts;
  private final OldestDeliveryTracker oldestDeliveryTracker;
  private final Map<DeliveryId, ClaimOwner> claims = new HashMap<>();

  /** Operations that apply at the end of a claim. Any thread can read them. */
  private final Map<DeliveryId, ClaimWithOperation> claimsWithOperation = new ConcurrentHashMap<>();

  private final List<Event> events = new ArrayList<>();

  DeliveryTable(
      Counters counters,
      TimelineTable timelines,
      CountJournal counts,
      OldestDeliveryTracker oldestDeliveryTracker) {
    this.counts = counts;
    this.counters = counters;
    this.timelines = timelines;
    this.oldestDeliveryTracker = oldestDeliveryTracker;
  }

  /**
   * Claim with an operation that applies at its end.
   *
   * @param node number of the node that has the claim
   * @param operation operation without its deliveries
   */
  record ClaimWithOperation(int node, DeliveryOperation operation) {}

  /** Change of state that is dispatched to the leader after the entry was written. */
  sealed interface Event {
    record Queued(Lane lane, DeliveryId delivery) implements Event {}

    record Redirected(DeliveryId delivery, String source) implements Event {}

    record Unfit(DeliveryId delivery) implements Event {}

    record HandedOver(DeliveryId delivery, int nextNode) implements Event {}

    record Retried(DeliveryId delivery, int lastNode) implements Event {}

    record Attempted(StoredDelivery row, OutageRecovery.Result result) implements Event {}

    record Claimed(DeliveryId delivery, ClaimOwner owner) implements Event {}

    record Unclaimed(DeliveryId delivery, ClaimOwner owner) implements Event {}

    record Fenced(int node, long epoch, boolean live) implements Event {}
  }

  void load(Store store) {
    claims.clear();
    claimsWithOperation.clear();
    events.clear();
    oldestDeliveryTracker.load(store);
    store.scan(
        ShardKeys.CLAIM,
        ShardKeys.FIRST,
        ShardKeys.end(),
        (key, value) -> {
          StoredClaim row =
              Rows.parse(
                  StoredClaim.parser(),
                  value,
                  "claim row of delivery",
                  ShardKeys.lastDelivery(key));
          claims.put(
              ShardKeys.lastDelivery(key),
              new ClaimOwner(
                  row.getNode(),
                  row.getEpoch(),
                  new Lane(row.getZone(), row.getDomain(), Flow.parse(row.getFlow())),
                  row.getIndex()));
          return true;
        });
    new ShardReader(store).pendingOperations().forEach(this::loadOperation);
  }

  private void loadOperation(DeliveryId delivery, DeliveryOperation operation) {
    ClaimOwner owner = claims.get(delivery);
    if (owner == null) {
      throw new ApplyException(
          "an operation waits for a claim of " + delivery + ", which has none");
    }
    claimsWithOperation.put(delivery, new ClaimWithOperation(owner.node(), operation));
  }

  /** Returns the claims of all nodes. The map is live and belongs to the apply thread. */
  Map<DeliveryId, ClaimOwner> claims() {
    return claims;
  }

  /** Returns the tracker of the oldest waiting deliveries. Any thread can read it. */
  OldestDeliveryTracker oldestDeliveryTracker() {
    return oldestDeliveryTracker;
  }

  /** Returns and clears the events since the last call. */
  List<Event> takeEvents() {
    List<Event> taken = List.copyOf(events);
    events.clear();
    return taken;
  }

  void fenced(int node, long epoch, boolean live) {
    events.add(new Event.Fenced(node, epoch, live));
  }

  void create(DeliveryId delivery, StoredDelivery row, Batch batch) {
    batch.put(ShardKeys.DELIVERY, ShardKeys.delivery(delivery), row.toByteArray());
    trackAge(delivery, row, 1);
    queue(delivery, row, batch);
  }

  /** Creates a deferred delivery. Its first attempt is due at the time in the row. */
  void createDeferred(DeliveryId delivery, StoredDelivery row, Batch batch) {
    StoredDelivery later = row.toBuilder().setSinceMillis(NOT_YET).build();
    batch.put(ShardKeys.DELIVERY, ShardKeys.delivery(delivery), later.toByteArray());
    putDue(delivery, later, batch);
  }

  /** Updates the age statistics, unless the delivery is to be sent later. */
  private void trackAge(DeliveryId delivery, StoredDelivery row, long change) {
    if (row.getSinceMillis() != NOT_YET) {
      oldestDeliveryTracker.add(row.getZone(), since(delivery, row.getSinceMillis()), change);
    }
  }

  /**
   * Returns the time since which a delivery waits. By default, that is the time in the message id.
   */
  static long since(DeliveryId delivery, long sinceMillis) {
    return sinceMillis == 0 ? delivery.message().millis() : sinceMillis;
  }

  private void putDue(DeliveryId delivery, StoredDelivery row, Batch batch) {
    batch.put(
        ShardKeys.DUE,
        ShardKeys.due(row.getNextMillis(), delivery),
        ShardKeys.dueValue(Lane.of(row), row.getSinceMillis()));
    counters.add(Lane.of(row), State.DEFERRED, 1);
  }

  /** Claims a queued delivery. Returns false if the delivery is not queued in that lane. */
  boolean claim(DeliveryId delivery, ClaimOwner owner, long stampMillis, Batch batch) {
    byte[] ready = ShardKeys.ready(owner.lane(), delivery);
    Optional<byte[]> since = batch.get(ShardKeys.READY, ready);
    if (since.isEmpty()) {
      return false;
    }
    batch.delete(ShardKeys.READY, ready);
    batch.put(
        ShardKeys.CLAIM,
        ShardKeys.delivery(delivery),
        StoredClaim.newBuilder()
            .setNode(owner.node())
            .setEpoch(owner.epoch())
            .setZone(owner.lane().zone())
            .setDomain(owner.lane().domain())
            .setFlow(owner.lane().flow().text())
            .setIndex(owner.index())
            .setStampMillis(stampMillis)
            .setSinceMillis(ShardKeys.readySince(since.get()))
            .build()
            .toByteArray());
    claims.put(delivery, owner);
    counters.add(owner.lane(), State.QUEUED, -1);
    counters.add(owner.lane(), State.CLAIMED, 1);
    events.add(new Event.Claimed(delivery, owner));
    return true;
  }

  /** Ends the claim of a delivery and queues the delivery. */
  void returnClaim(DeliveryId delivery, Batch batch) {
    unclaim(delivery, batch);
    queue(delivery, row(delivery, batch), batch);
  }

  /**
   * Ends a claim that its node returned, and queues the delivery. The outcome can ask for another
   * node.
   */
  void returnClaim(DeliveryId delivery, Outcome outcome, Batch batch) {
    if (outcome.hasNextNode()) {
      events.add(new Event.HandedOver(delivery, outcome.getNextNode()));
    } else if (outcome.getUnfit()) {
      events.add(new Event.Unfit(delivery));
    } else if (!outcome.getSource().isEmpty()) {
      events.add(new Event.Redirected(delivery, outcome.getSource()));
    }
    unclaim(delivery, batch);
    StoredDelivery row = row(delivery, batch);
    if (changesZone(row, outcome)) {
      StoredDelivery counted = row.toBuilder().setZoneChanges(row.getZoneChanges() + 1).build();
      StoredEvent.Builder event = StoredEvent.newBuilder().setReply(outcome.getReply());
      queueInZone(delivery, counted, outcome.getNextZone(), event, batch);
    } else {
      queue(delivery, row, batch);
    }
  }

  private static boolean changesZone(StoredDelivery row, Outcome outcome) {
    return !outcome.getNextZone().isEmpty() && !outcome.getNextZone().equals(row.getZone());
  }

  /** Defers a claimed delivery. Returns the zone of the attempt. */
  String defer(DeliveryId delivery, Outcome outcome, int node, AppliedPosition at, Batch batch) {
    long stampMillis = at.stampMillis();
    unclaim(delivery, batch);
    StoredDelivery before = row(delivery, batch);
    long next = stampMillis + outcome.getDelayMillis();
    boolean moves = changesZone(before, outcome);
    StoredEvent.Builder event =
        TimelineTable.attempt(outcome, node)
            .setNextMillis(next)
            .setNextZone(moves ? outcome.getNextZone() : "")
            .setNumber(before.getAttempts() + 1);
    StoredDelivery after =
        before.toBuilder()
            .setZone(moves ? outcome.getNextZone() : before.getZone())
            .setZoneChanges(moves ? before.getZoneChanges() + 1 : 0)
            .setState(DeliveryState.DELIVERY_DEFERRED)
            .setAttempts(before.getAttempts() + 1)
            .setFirstMillis(before.getFirstMillis() == 0 ? stampMillis : before.getFirstMillis())
            .setLastMillis(stampMillis)
            .setNextMillis(next)
            .setDeferredBy(node)
            .setUncountedMillis(outcome.getUncountedMillis())
            .setOutage(outage(before, outcome, stampMillis))
            .clearEarly()
            .setReply(outcome.getReply())
            .setCategoryValue(outcome.getCategoryValue())
            // The next zone has sources of its own.
            .setSource(moves ? "" : outcome.getSource())
            .setHost(outcome.getHost())
            .setReceiver(receiver(before, event))
            .setEvents(addEvent(delivery, before, EventKind.EVENT_DEFERRED, event, batch))
            .build();
    batch.put(ShardKeys.DELIVERY, ShardKeys.delivery(delivery), after.toByteArray());
    trackZoneChange(delivery, before, after);
    putDue(delivery, after, batch);
    count(delivery, after, event, batch);
    if (!after.getOutage().isEmpty()) {
      events.add(
          new Event.Attempted(
              after,
              outcome.hasAttempt()
                  ? OutageRecovery.Result.REFUSED
                  : OutageRecovery.Result.UNREACHED));
    }
    return before.getZone();
  }

  /**
   * Returns the receiver that was unreachable or out of order; empty for any other obstacle. An
   * early attempt is not followed by another one, because only a part of a receiver may work.
   */
  private static String outage(StoredDelivery before, Outcome outcome, long stampMillis) {
    // A single 4yz often concerns only its recipient, and the first retry follows within minutes.
    boolean isOutOfOrder =
        outcome.getCategory() == ReplyCategory.TEMPORARY_SYSTEM
            && before.getFirstMillis() > 0
            && stampMillis - before.getFirstMillis() >= OUT_OF_ORDER_MILLIS;
    boolean isOutage =
        !before.getEarly()
            && (!outcome.hasAttempt() || isOutOfOrder)
            && outcome.getCategory() != ReplyCategory.GREYLISTED
            && outcome.getCategory() != ReplyCategory.IP_BLOCKLISTED
            && (!outcome.getHost().isEmpty() || outcome.getReply().startsWith(DNS_FAILURE));
    if (!isOutage) {
      return "";
    }
    return outcome.getReceiver().isEmpty() ? before.getDomain() : outcome.getReceiver();
  }

  private static String receiver(StoredDelivery before, StoredEvent.Builder event) {
    return event.getReceiver().isEmpty() ? before.getReceiver() : event.getReceiver();
  }

  /** Counts an event of a delivery whose message is open, or has its timeline. */
  private void count(
      DeliveryId delivery, StoredDelivery row, StoredEvent.Builder event, Batch batch) {
    counts.add(countedMessage(delivery, batch), row, event, batch);
  }

  private static StoredMessage countedMessage(DeliveryId delivery, Batch batch) {
    return MessageTable.find(delivery.message(), batch)
        .or(() -> TimelineTable.findEnded(delivery.message(), batch))
        .orElseThrow(() -> new ApplyException("missing row of message " + delivery.message()));
  }

  private void trackZoneChange(DeliveryId delivery, StoredDelivery before, StoredDelivery after) {
    if (!after.getZone().equals(before.getZone())) {
      trackAge(delivery, before, -1);
      trackAge(delivery, after, 1);
    }
  }

  /** Queues a deferred delivery. Returns false if the delivery is not deferred, or not due. */
  boolean requeueDue(DeliveryId delivery, RequeueDue record, Batch batch) {
    long dueMillis = record.getDueMillis();
    Optional<StoredDelivery> row = find(delivery, batch);
    if (row.isEmpty()
        || row.get().getState() != DeliveryState.DELIVERY_DEFERRED
        || (record.getAfterOutage() && row.get().getOutage().isEmpty())
        || (dueMillis > 0 && row.get().getNextMillis() > dueMillis)) {
      return false;
    }
    removeWaiting(delivery, row.get(), batch);
    StoredDelivery due = row.get().toBuilder().setEarly(record.getAfterOutage()).build();
    requeue(delivery, withWaitStarted(delivery, due, due.getNextMillis()), batch);
    return true;
  }

  /**
   * Moves a queued delivery to another zone. Returns false if the delivery is not queued in that
   * lane.
   */
  boolean reroute(DeliveryId delivery, Lane from, RerouteDeliveries reroute, Batch batch) {
    String zone = reroute.getZone();
    byte[] ready = ShardKeys.ready(from, delivery);
    if (from.zone().equals(zone) || batch.get(ShardKeys.READY, ready).isEmpty()) {
      return false;
    }
    batch.delete(ShardKeys.READY, ready);
    counters.add(from, State.QUEUED, -1);
    queueInZone(
        delivery,
        row(delivery, batch),
        zone,
        StoredEvent.newBuilder().setReply(reroute.getReason()),
        batch);
    return true;
  }

  /** Queues a delivery, which is in no other state, in another zone. */
  private void queueInZone(
      DeliveryId delivery,
      StoredDelivery before,
      String zone,
      StoredEvent.Builder event,
      Batch batch) {
    StoredDelivery moved = before.toBuilder().setZone(zone).build();
    int events = addEvent(delivery, moved, EventKind.EVENT_REROUTED, event, batch);
    StoredDelivery after = moved.toBuilder().setEvents(events).build();
    trackZoneChange(delivery, before, after);
    batch.put(ShardKeys.DELIVERY, ShardKeys.delivery(delivery), after.toByteArray());
    queue(delivery, after, batch);
  }

  /**
   * Makes an operation apply at the end of a claim. It replaces an earlier one, unless that one
   * stops the mail more firmly (I10). Returns false if the delivery is not claimed, or the
   * operation is of a kind that does not wait.
   */
  boolean applyAfterClaim(DeliveryId delivery, DeliveryOperation operation, Batch batch) {
    ClaimOwner owner = claims.get(delivery);
    if (owner == null || precedence(operation) == 0) {
      return false;
    }
    if (operationAfterClaim(delivery)
        .filter(earlier -> precedence(earlier) > precedence(operation))
        .isPresent()) {
      return true;
    }
    DeliveryOperation waiting = operation.toBuilder().clearDeliveries().build();
    batch.put(ShardKeys.CLAIM_OPERATION, ShardKeys.delivery(delivery), waiting.toByteArray());
    claimsWithOperation.put(delivery, new ClaimWithOperation(owner.node(), waiting));
    return true;
  }

  /** Returns the rank among pending operations; 0 if the operation is never pending. */
  private static int precedence(DeliveryOperation operation) {
    return switch (operation.getKind()) {
      case CANCEL, BOUNCE -> 3;
      case HOLD -> 2;
      case MOVE -> 1;
      default -> 0;
    };
  }

  /** Returns the operation that applies at the end of the claim of a delivery. */
  Optional<DeliveryOperation> operationAfterClaim(DeliveryId delivery) {
    return Optional.ofNullable(claimsWithOperation.get(delivery))
        .map(ClaimWithOperation::operation);
  }

  /** Returns a live view of the claims with an operation that applies at their end. */
  Map<DeliveryId, ClaimWithOperation> claimsWithOperation() {
    return claimsWithOperation;
  }

  /**
   * Moves a queued, deferred or held delivery to another zone. A deferred one is queued, because
   * its waiting time belongs to the old zone, unless it is to be sent later. Returns false if the
   * delivery is in another state or already in the zone.
   */
  boolean move(DeliveryId delivery, String zone, String reason, Batch batch) {
    Optional<StoredDelivery> row =
        findWaiting(delivery, batch).filter(found -> !found.getZone().equals(zone));
    if (row.isEmpty()) {
      return false;
    }
    StoredDelivery before = row.get();
    boolean scheduled =
        before.getState() == DeliveryState.DELIVERY_DEFERRED && before.getSinceMillis() == NOT_YET;
    removeWaiting(delivery, before, batch);
    // The new zone has sources of its own.
    StoredDelivery.Builder moved = before.toBuilder().setZone(zone).clearSource();
    StoredEvent.Builder event =
        StoredEvent.newBuilder()
            .setReply(reason)
            .setNextMillis(scheduled ? before.getNextMillis() : 0);
    StoredDelivery after =
        moved
            .setEvents(addEvent(delivery, moved.build(), EventKind.EVENT_REROUTED, event, batch))
            .build();
    if (before.getState() == DeliveryState.HELD) {
      batch.put(ShardKeys.DELIVERY, ShardKeys.delivery(delivery), after.toByteArray());
      counters.add(Lane.of(after), State.HELD, 1);
    } else if (scheduled) {
      createDeferred(delivery, after, batch);
    } else {
      trackZoneChange(delivery, before, after);
      requeue(delivery, after, batch);
    }
    return true;
  }

  /**
   * Changes the priority of an open delivery. A claimed one has it when it is queued again. Returns
   * false if the delivery has ended, or has the priority already.
   */
  boolean prioritize(DeliveryId delivery, DeliveryOperation operation, Batch batch) {
    Priority priority = Flows.priority(operation.getPriority());
    Optional<StoredDelivery> row =
        find(delivery, batch)
            .filter(found ->
                isOpen(found.getState()) && Flows.priority(found.getPriority()) != priority);
    if (row.isEmpty()) {
      return false;
    }
    StoredDelivery changed = row.get().toBuilder().setPriority(stored(priority)).build();
    StoredEvent.Builder event = StoredEvent.newBuilder().setReply(operation.getReason());
    StoredDelivery after =
        changed.toBuilder()
            .setEvents(addEvent(delivery, changed, EventKind.EVENT_PRIORITIZED, event, batch))
            .build();
    batch.put(ShardKeys.DELIVERY, ShardKeys.delivery(delivery), after.toByteArray());
    if (!claims.containsKey(delivery)) {
      removeWaiting(delivery, row.get(), batch);
      switch (after.getState()) {
        case QUEUED -> queue(delivery, after, batch);
        case DELIVERY_DEFERRED -> putDue(delivery, after, batch);
        default -> counters.add(Lane.of(after), State.HELD, 1);
      }
    }
    return true;
  }

  /** Returns a priority for rows and events, in which the usual one takes no space. */
  static QueuePriority stored(Priority priority) {
    return priority == Priority.NORMAL
        ? QueuePriority.QUEUE_PRIORITY_UNSPECIFIED
        : Flows.stored(priority);
  }

  /** Queues a deferred delivery that was attempted. Returns false in any other state. */
  boolean retry(DeliveryId delivery, String reason, long stampMillis, Batch batch) {
    return requeueEarly(delivery, Operation.RETRY, reason, stampMillis, batch);
  }

  /**
   * Queues a held delivery, or withdraws the pending hold of a claimed one. A delivery that is to
   * be sent later waits for its time. Returns false in any other state.
   */
  boolean release(DeliveryId delivery, String reason, long stampMillis, Batch batch) {
    Optional<DeliveryOperation> hold =
        operationAfterClaim(delivery).filter(pending -> pending.getKind() == OperationKind.HOLD);
    if (hold.isPresent()) {
      removeOperation(delivery, batch);
      if (hold.get().getPoison()) {
        IncidentTable.forgive(delivery.message(), batch);
      }
      return true;
    }
    return requeueEarly(delivery, Operation.RELEASE, reason, stampMillis, batch);
  }

  /** Adds an incident to the timeline of a delivery, unless the delivery has ended. */
  void suspected(DeliveryId delivery, String text, Batch batch) {
    Optional<StoredDelivery> row = find(delivery, batch).filter(found -> isOpen(found.getState()));
    if (row.isPresent()) {
      StoredEvent.Builder event = StoredEvent.newBuilder().setReply(text);
      int count = addEvent(delivery, row.get(), EventKind.EVENT_INCIDENT, event, batch);
      batch.put(
          ShardKeys.DELIVERY,
          ShardKeys.delivery(delivery),
          row.get().toBuilder().setEvents(count).build().toByteArray());
    }
  }

  /** Applies an operation to hold a delivery. Returns false unless it is queued or deferred. */
  boolean hold(DeliveryId delivery, DeliveryOperation operation, AppliedPosition at, Batch batch) {
    boolean held = hold(delivery, operation.getReason(), at, batch);
    if (held && operation.getPoison()) {
      batch.put(ShardKeys.POISON, ShardKeys.delivery(delivery), ShardKeys.NONE);
    }
    return held;
  }

  /** Removes the mark of a delivery that is held as poison. Returns false if there is none. */
  private static boolean unmarkPoison(DeliveryId delivery, StoredDelivery row, Batch batch) {
    byte[] key = ShardKeys.delivery(delivery);
    boolean marked = row.getState() == DeliveryState.HELD && batch.contains(ShardKeys.POISON, key);
    if (marked) {
      batch.delete(ShardKeys.POISON, key);
    }
    return marked;
  }

  /** Holds a queued or deferred delivery. Returns false in any other state. */
  boolean hold(DeliveryId delivery, String reason, AppliedPosition at, Batch batch) {
    Optional<StoredDelivery> row = findWaiting(delivery, batch).filter(Operation.HOLD::changes);
    if (row.isEmpty()) {
      return false;
    }
    removeWaiting(delivery, row.get(), batch);
    StoredEvent.Builder event = StoredEvent.newBuilder().setReply(reason);
    StoredDelivery after =
        row.get().toBuilder()
            .setState(DeliveryState.HELD)
            .setHeldMillis(at.stampMillis())
            .setHeldReason(reason)
            .clearNextMillis()
            .setEvents(addEvent(delivery, row.get(), EventKind.EVENT_HELD, event, batch))
            .build();
    batch.put(ShardKeys.DELIVERY, ShardKeys.delivery(delivery), after.toByteArray());
    counters.add(Lane.of(after), State.HELD, 1);
    trackAge(delivery, after, -1);
    return true;
  }

  private boolean requeueEarly(
      DeliveryId delivery, Operation operation, String reason, long stampMillis, Batch batch) {
    Optional<StoredDelivery> row = findWaiting(delivery, batch).filter(operation::changes);
    if (row.isEmpty()) {
      return false;
    }
    removeWaiting(delivery, row.get(), batch);
    if (unmarkPoison(delivery, row.get(), batch)) {
      IncidentTable.forgive(delivery.message(), batch);
    }
    StoredEvent.Builder event = StoredEvent.newBuilder().setReply(reason);
    EventKind kind =
        operation == Operation.RETRY ? EventKind.EVENT_RETRIED : EventKind.EVENT_RELEASED;
    int events = addEvent(delivery, row.get(), kind, event, batch);
    long sendAtMillis =
        row.get().getSinceMillis() == NOT_YET
            ? DeliveryAge.sendAtMillis(
                row.get(), MessageTable.find(delivery.message(), batch).orElseThrow().getEnvelope())
            : 0;
    if (sendAtMillis > stampMillis) {
      StoredDelivery later =
          row.get().toBuilder()
              .setState(DeliveryState.DELIVERY_DEFERRED)
              .setNextMillis(sendAtMillis)
              .clearHeldMillis()
              .clearHeldReason()
              .setEvents(events)
              .build();
      createDeferred(delivery, later, batch);
      return true;
    }
    if (row.get().getState() == DeliveryState.HELD) {
      trackAge(delivery, row.get(), 1);
    }
    StoredDelivery started = withWaitStarted(delivery, row.get(), stampMillis);
    long releasedMillis =
        operation == Operation.RELEASE ? stampMillis : started.getReleasedMillis();
    requeue(
        delivery,
        started.toBuilder().setEvents(events).setReleasedMillis(releasedMillis).build(),
        batch);
    return true;
  }

  /**
   * Changes the time of the first attempt. Returns false if the delivery was attempted, is claimed
   * or held, or has ended.
   */
  boolean reschedule(
      DeliveryId delivery, RescheduleDeliveries change, long stampMillis, Batch batch) {
    Optional<StoredDelivery> row =
        findWaiting(delivery, batch).filter(DeliveryTable::isReschedulable);
    if (row.isEmpty()) {
      return false;
    }
    long sendAtMillis = change.getSendAtMillis();
    StoredEvent.Builder event =
        StoredEvent.newBuilder().setReply(change.getReason()).setNextMillis(sendAtMillis);
    StoredDelivery.Builder rescheduled = row.get().toBuilder().setSendAtMillis(sendAtMillis);
    if (rescheduled.getEvents() < TimelineTable.RESCHEDULED_EVENTS_MAX) {
      rescheduled.setEvents(
          addEvent(delivery, row.get(), EventKind.EVENT_RESCHEDULED, event, batch));
    } else {
      rescheduled.setEventsCut(true);
    }
    StoredDelivery changed = rescheduled.build();
    if (sendAtMillis > stampMillis) {
      removeWaiting(delivery, row.get(), batch);
      trackAge(delivery, row.get(), -1);
      StoredDelivery later =
          changed.toBuilder()
              .setState(DeliveryState.DELIVERY_DEFERRED)
              .setNextMillis(sendAtMillis)
              .build();
      createDeferred(delivery, later, batch);
    } else if (changed.getState() == DeliveryState.QUEUED) {
      batch.put(ShardKeys.DELIVERY, ShardKeys.delivery(delivery), changed.toByteArray());
    } else {
      removeWaiting(delivery, row.get(), batch);
      requeue(delivery, withWaitStarted(delivery, changed, stampMillis), batch);
    }
    return true;
  }

  /** Returns whether a delivery that is not claimed still waits for its first attempt. */
  static boolean isReschedulable(StoredDelivery row) {
    return row.getAttempts() == 0
        && (row.getState() == DeliveryState.QUEUED
            || row.getState() == DeliveryState.DELIVERY_DEFERRED);
  }

  /**
   * Removes a queued, deferred or held delivery from its state. Returns false in any other state.
   */
  boolean removeCancelled(DeliveryId delivery, Batch batch) {
    Optional<StoredDelivery> row = findWaiting(delivery, batch);
    row.ifPresent(waiting -> removeWaiting(delivery, waiting, batch));
    return row.isPresent();
  }

  /**
   * Removes a delivery from the queue because it expires. Returns false if the delivery is not
   * queued in that lane, or if the number of its events has changed since the leader read it.
   */
  boolean removeExpired(DeliveryId delivery, Lane lane, int events, Batch batch) {
    byte[] ready = ShardKeys.ready(lane, delivery);
    if (batch.get(ShardKeys.READY, ready).isEmpty() || row(delivery, batch).getEvents() != events) {
      return false;
    }
    batch.delete(ShardKeys.READY, ready);
    counters.add(lane, State.QUEUED, -1);
    return true;
  }

  /**
   * Removes an open delivery from its state. Returns false if the delivery has ended or is unknown.
   */
  boolean removeDelivered(DeliveryId delivery, Batch batch) {
    if (claims.containsKey(delivery)) {
      unclaim(delivery, batch);
      return true;
    }
    return removeCancelled(delivery, batch);
  }

  /**
   * Writes the final state of a delivery that was removed from its previous state, and returns its
   * row.
   *
   * @param event details of the last event; its reply becomes the last reply of the delivery
   * @param attempts number of attempts that this event ends, 0 or 1
   */
  StoredDelivery end(
      DeliveryId delivery,
      DeliveryState end,
      StoredEvent.Builder event,
      AppliedPosition at,
      int attempts,
      Batch batch) {
    StoredDelivery before = row(delivery, batch);
    if (before.getState() != DeliveryState.HELD) {
      trackAge(delivery, before, -1);
    }
    var _ = unmarkPoison(delivery, before, batch);
    int number = before.getAttempts() + attempts;
    event
        .setKind(TimelineTable.kind(end))
        .setPriority(before.getPriority())
        .setZone(before.getZone())
        .setCut(before.getEventsCut())
        .setNumber(attempts * number);
    byte[] key = ShardKeys.delivery(delivery);
    StoredDelivery after =
        before.toBuilder()
            .setState(end)
            .clearSender()
            .setAttempts(number)
            .setLastMillis(at.stampMillis())
            .clearNextMillis()
            .clearHeldMillis()
            .clearHeldReason()
            .setReply(event.getReply())
            .setCategoryValue(event.getCategoryValue())
            .setSource(event.getSource().isEmpty() ? before.getSource() : event.getSource())
            .setHost(lastHost(before, end, event))
            .setReceiver(receiver(before, event))
            .setEvents(timelines.add(delivery, before.getEvents(), event, true, batch))
            .build();
    byte[] row = after.toByteArray();
    batch.put(ShardKeys.DELIVERY, key, row);
    timelines.ended(key, row, batch);
    if (end == DeliveryState.END_DELIVERED) {
      events.add(new Event.Attempted(after, OutageRecovery.Result.DELIVERED));
    }
    return after;
  }

  /** Stores a delivery that had ended before a backup. It gets no event, so none is sent twice. */
  void createEnded(DeliveryId delivery, StoredDelivery ended, Batch batch) {
    byte[] key = ShardKeys.delivery(delivery);
    byte[] row = ended.toByteArray();
    batch.put(ShardKeys.DELIVERY, key, row);
    timelines.ended(key, row, batch);
  }

  /** Returns the host to store with an ended delivery. Most rows do not need it. */
  private static String lastHost(
      StoredDelivery before, DeliveryState end, StoredEvent.Builder event) {
    boolean byOperator = !event.getOperation().isEmpty();
    if (byOperator
        || end == DeliveryState.END_SUPPRESSED
        || (end == DeliveryState.END_DELIVERED && before.getNotify().isEmpty())) {
      return "";
    }
    return event.getHost().isEmpty() ? before.getHost() : event.getHost();
  }

  /**
   * Marks an open delivery whose sender is notified of the delay. Returns false if the delivery has
   * ended or is already marked.
   */
  static boolean markDelayed(DeliveryId delivery, Envelope envelope, Batch batch) {
    Optional<StoredDelivery> row =
        find(delivery, batch)
            .filter(found -> isOpen(found.getState()) && !found.getDelayNotified())
            .filter(
                found -> NotificationTable.isRequested(NotificationKind.DELAYED, envelope, found));
    row.ifPresent(found ->
        batch.put(
            ShardKeys.DELIVERY,
            ShardKeys.delivery(delivery),
            found.toBuilder().setDelayNotified(true).build().toByteArray()));
    return row.isPresent();
  }

  /**
   * Adds a report to the timeline of a delivery, which can have ended.
   *
   * @return false if the delivery is unknown, or its timeline was deleted
   */
  boolean report(DeliveryId delivery, AddReport report, Batch batch) {
    Optional<StoredDelivery> found = find(delivery, batch);
    if (found.isEmpty()) {
      return false;
    }
    StoredDelivery before = found.get();
    if (isRepeated(before, report)) {
      return true; // The record or the report was repeated.
    }
    StoredEvent.Builder event =
        StoredEvent.newBuilder()
            .setReply(report.getText())
            .setHost(report.getHost())
            .setAddressUnknown(report.getAddressUnknown())
            .setCategoryValue(report.getCategoryValue());
    int kindBit = 1 << report.getKindValue();
    int trustedBit = report.getTrusted() ? kindBit << Short.SIZE : 0;
    byte[] key = ShardKeys.delivery(delivery);
    byte[] row =
        withFirstReport(before, report)
            .setReportToken(report.getToken())
            .setCountedReports(before.getCountedReports() | kindBit | trustedBit)
            .setEvents(
                addEvent(delivery, before, TimelineTable.kind(report.getKind()), event, batch))
            .build()
            .toByteArray();
    batch.put(ShardKeys.DELIVERY, key, row);
    // A delivery counts once, however many reports arrive.
    if ((before.getCountedReports() & kindBit) == 0) {
      count(delivery, before, event, batch);
    }
    if ((trustedBit & ~before.getCountedReports()) != 0) {
      counts.addTrusted(countedMessage(delivery, batch), before, event, batch);
    }
    if (!isOpen(before.getState())) {
      timelines.endedChanged(delivery.message(), before.getSerializedSize(), row.length, batch);
    }
    return true;
  }

  private static boolean isRepeated(StoredDelivery row, AddReport report) {
    long token = report.getToken();
    return row.getReportToken() == token
        || (row.hasReportedBounce() && row.getReportedBounce().getToken() == token)
        || (row.hasComplaint() && row.getComplaint().getToken() == token);
  }

  /** Returns a row with a report, if this is its first bounce or its first complaint. */
  private static StoredDelivery.Builder withFirstReport(StoredDelivery row, AddReport report) {
    StoredDelivery.Builder changed = row.toBuilder();
    StoredReport.Builder first = StoredReport.newBuilder().setToken(report.getToken());
    if (report.getKind() == ReportKind.BOUNCE_REPORT && !row.hasReportedBounce()) {
      changed.setReportedBounce(
          first.setReply(report.getText()).setCategoryValue(report.getCategoryValue()));
    } else if (report.getKind() == ReportKind.COMPLAINT_REPORT && !row.hasComplaint()) {
      changed.setComplaint(first);
    }
    return changed;
  }

  /** Adds an event to the timeline. Returns the new number of events of the delivery. */
  private int addEvent(
      DeliveryId delivery,
      StoredDelivery row,
      EventKind kind,
      StoredEvent.Builder event,
      Batch batch) {
    event.setKind(kind).setZone(row.getZone()).setPriority(row.getPriority());
    return timelines.add(delivery, row.getEvents(), event, false, batch);
  }

  /** Removes a claim without queueing the delivery. */
  ClaimOwner unclaim(DeliveryId delivery, Batch batch) {
    ClaimOwner owner = claims.remove(delivery);
    if (owner == null) {
      throw new ApplyException("delivery " + delivery + " is not claimed");
    }
    batch.delete(ShardKeys.CLAIM, ShardKeys.delivery(delivery));
    removeOperation(delivery, batch);
    counters.add(owner.lane(), State.CLAIMED, -1);
    events.add(new Event.Unclaimed(delivery, owner));
    return owner;
  }

  private void removeOperation(DeliveryId delivery, Batch batch) {
    if (claimsWithOperation.remove(delivery) != null) {
      batch.delete(ShardKeys.CLAIM_OPERATION, ShardKeys.delivery(delivery));
    }
  }

  /**
   * Starts the waiting time of a delivery that was to be sent later. Other deliveries stay
   * unchanged.
   */
  private StoredDelivery withWaitStarted(
      DeliveryId delivery, StoredDelivery row, long sinceMillis) {
    if (row.getSinceMillis() != NOT_YET) {
      return row;
    }
    StoredDelivery started = row.toBuilder().setSinceMillis(sinceMillis).build();
    trackAge(delivery, started, 1);
    return started;
  }

  private void queue(DeliveryId delivery, StoredDelivery row, Batch batch) {
    Lane lane = Lane.of(row);
    batch.put(
        ShardKeys.READY,
        ShardKeys.ready(lane, delivery),
        ShardKeys.readyValue(row.getSinceMillis()));
    counters.add(lane, State.QUEUED, 1);
    events.add(new Event.Queued(lane, delivery));
  }

  private void requeue(DeliveryId delivery, StoredDelivery row, Batch batch) {
    // A greylisting host would defer an attempt from another address again.
    if (row.hasDeferredBy() && row.getCategory() != ReplyCategory.GREYLISTED) {
      events.add(new Event.Retried(delivery, row.getDeferredBy()));
    }
    StoredDelivery after =
        row.toBuilder()
            .setState(DeliveryState.QUEUED)
            .clearNextMillis()
            .clearHeldMillis()
            .clearHeldReason()
            .build();
    batch.put(ShardKeys.DELIVERY, ShardKeys.delivery(delivery), after.toByteArray());
    queue(delivery, after, batch);
  }

  /** Removes the row of a queued or deferred delivery from its table, and updates the counters. */
  private void removeWaiting(DeliveryId delivery, StoredDelivery row, Batch batch) {
    Lane lane = Lane.of(row);
    switch (row.getState()) {
      case QUEUED -> {
        batch.delete(ShardKeys.READY, ShardKeys.ready(lane, delivery));
        counters.add(lane, State.QUEUED, -1);
      }
      case DELIVERY_DEFERRED -> {
        batch.delete(ShardKeys.DUE, ShardKeys.due(row.getNextMillis(), delivery));
        counters.add(lane, State.DEFERRED, -1);
      }
      case HELD -> counters.add(lane, State.HELD, -1);
      case END_DELIVERED,
          END_BOUNCED,
          END_EXPIRED,
          END_CANCELLED,
          END_SUPPRESSED,
          DELIVERY_STATE_UNSPECIFIED,
          UNRECOGNIZED ->
          throw new ApplyException("delivery " + delivery + " is not open: " + row.getState());
    }
  }

  /** Returns the row of a queued, deferred or held delivery; empty in any other state. */
  private Optional<StoredDelivery> findWaiting(DeliveryId delivery, ReadView view) {
    if (claims.containsKey(delivery)) {
      return Optional.empty();
    }
    return find(delivery, view).filter(row -> isOpen(row.getState()));
  }

  private StoredDelivery row(DeliveryId delivery, ReadView view) {
    return find(delivery, view)
        .orElseThrow(() -> new ApplyException("missing row of delivery " + delivery));
  }

  static Optional<StoredDelivery> find(DeliveryId delivery, ReadView view) {
    return view.get(ShardKeys.DELIVERY, ShardKeys.delivery(delivery))
        .map(bytes -> Rows.parse(StoredDelivery.parser(), bytes, "row of delivery", delivery));
  }

  static boolean isOpen(DeliveryState state) {
    return state == DeliveryState.QUEUED
        || state == DeliveryState.DELIVERY_DEFERRED
        || state == DeliveryState.HELD;
  }
}
