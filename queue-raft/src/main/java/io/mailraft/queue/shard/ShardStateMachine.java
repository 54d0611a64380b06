package io.mailraft.queue.shard;

import com.google.protobuf.ByteString;
import io.mailraft.api.link.RecentResults;
import io.mailraft.api.link.Refused.Reason;
import io.mailraft.api.log.AddReport;
import io.mailraft.api.log.ClaimDeliveries;
import io.mailraft.api.log.DelayCheck;
import io.mailraft.api.log.DeliveryOperation;
import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.Entry;
import io.mailraft.api.log.ExpireDeliveries;
import io.mailraft.api.log.FenceNode;
import io.mailraft.api.log.IdempotencyKey;
import io.mailraft.api.log.LaterCheck;
import io.mailraft.api.log.NotificationKind;
import io.mailraft.api.log.NotificationRef;
import io.mailraft.api.log.OperationKind;
import io.mailraft.api.log.Outcome;
import io.mailraft.api.log.Outcomes;
import io.mailraft.api.log.OverdueDelivery;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.RescheduleDeliveries;
import io.mailraft.api.log.ReturnClaims;
import io.mailraft.api.log.SkippedRecord;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredEvent;
import io.mailraft.api.stored.StoredFence;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.claim.ClaimOwner;
import io.mailraft.queue.shard.claim.OutageRecovery;
import io.mailraft.queue.shard.claim.ShardEvents;
import io.mailraft.queue.shard.row.CountJournal;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.ExpiryClock;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.ScheduledCopies;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.queue.shard.row.SkippedRecords;
import io.mailraft.queue.traffic.TrafficHistory;
import io.mailraft.queue.traffic.TrafficRecorder;
import io.mailraft.replication.raft.ApplyException;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.ReplicatedState;
import io.mailraft.replication.raft.Rows;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.Store;
import io.mailraft.replication.store.Table;
import io.mailraft.runtime.flow.Flow;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;

/**
 * State machine of a queue shard. {@link DeliveryTable} describes the states of a delivery, and
 * {@link ShardKeys} the rows.
 *
 * <p>Memory holds counters, claims and fences, and nothing that grows with the depth of the queue.
 * The lock is held from the first record of an entry until its last event is dispatched. A leader
 * that attaches therefore never sees half of an entry.
 */
final class ShardStateMachine implements ReplicatedState {
  /** Key after those of all node numbers, which have four bytes. */
  private static final byte[] END = {-1, -1, -1, -1, 0};

  private static final Optional<NotificationKind> FAILURE = Optional.of(NotificationKind.FAILED);

  /** Longest wait for the entry that is being applied. The caller can retry after a timeout. */
  private static final Duration ATTACH_WAIT = Duration.ofSeconds(1);

  /**
   * Fair lock. The apply thread releases and acquires it in quick succession and would otherwise
   * starve other threads.
   */
  private final ReentrantLock lock = new ReentrantLock(true);

  private final Counters counters = new Counters();
  private final TimelineTable timelines = new TimelineTable();
  private final CountJournal counts = new CountJournal();
  private final ExpiryClock expiryClock = new ExpiryClock();
  private final SkippedRecords skipped = new SkippedRecords();
  private final DeliveryTable deliveries;
  private final MessageTable messages;
  private final IncidentTable incidents;
  private final TrafficRecorder traffic;
  private final Map<Integer, Fence> fences = new HashMap<>();
  private volatile Optional<ShardEvents> listener = Optional.empty();

  /**
   * Lease state of a node, as known to the shard.
   *
   * @param epoch newest epoch
   * @param live whether the node can claim deliveries under this epoch
   */
  record Fence(long epoch, boolean live) {}

  /** Creates a state machine whose results nobody reads. */
  ShardStateMachine(int shard) {
    this(shard, new TrafficHistory());
  }

  /**
   * @param traffic counts the results; not a part of the state
   */
  ShardStateMachine(int shard, TrafficHistory traffic) {
    this.deliveries =
        new DeliveryTable(counters, timelines, counts, new OldestDeliveryTracker(shard));
    this.incidents = new IncidentTable(deliveries);
    this.traffic = traffic.recorder(shard);
    this.messages = new MessageTable(shard, deliveries, timelines, counts, this.traffic);
  }

  /** Returns the results after a log index, for a node without a replica. */
  RecentResults results(long after) {
    return traffic.after(after);
  }

  @Override
  public List<Table> tables() {
    return ShardKeys.ALL;
  }

  @Override
  public boolean canSkipRecords() {
    return true;
  }

  long skippedRecords(long index) {
    return skipped.count(index);
  }

  @Override
  public void load(Store store) {
    lock.lock();
    try {
      counters.load(store);
      deliveries.load(store);
      timelines.load(store);
      expiryClock.load(store);
      skipped.load(store);
      traffic.load(store.applied());
      fences.clear();
      store.scan(
          ShardKeys.FENCE,
          ShardKeys.FIRST,
          END,
          (key, value) -> {
            StoredFence row =
                Rows.parse(StoredFence.parser(), value, "fence row of node", ShardKeys.number(key));
            fences.put(ShardKeys.number(key), new Fence(row.getEpoch(), row.getLive()));
            return true;
          });
    } finally {
      lock.unlock();
    }
  }

  @Override
  public List<ApplyResult> apply(Entry entry, AppliedPosition at, Batch batch) {
    lock.lock();
    boolean complete = false;
    try {
      timelines.begin(at);
      counts.begin(at);
      counters.begin(at.stampMillis());
      traffic.begin(at);
      List<ApplyResult> results = new ArrayList<>(entry.getRecordsCount());
      for (Record record : entry.getRecordsList()) {
        results.add(apply(record, at, batch));
      }
      entry.getSkippedList().forEach(record -> onSkipped(record, at, batch));
      counters.write(batch);
      timelines.write(batch);
      counts.write(batch);
      complete = true;
      return results;
    } finally {
      if (!complete) {
        lock.unlock();
      }
    }
  }

  /** Dispatches the events of the entry and releases the lock that {@link #apply} acquired. */
  @Override
  public void applied(AppliedPosition at) {
    try {
      counters.applied();
      traffic.applied(at);
      List<DeliveryTable.Event> events = deliveries.takeEvents();
      Optional<ShardEvents> to = listener;
      if (to.isPresent() && !events.isEmpty()) {
        events.forEach(event -> dispatch(to.get(), event));
        to.get().onEntryApplied();
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Releases the lock that {@link #apply} acquired, because stopping the replica requires the lock.
   */
  @Override
  public void abandoned() {
    deliveries.takeEvents();
    lock.unlock();
  }

  private static void dispatch(ShardEvents to, DeliveryTable.Event event) {
    switch (event) {
      case DeliveryTable.Event.Queued(Lane lane, DeliveryId delivery) ->
          to.onQueued(lane, delivery);
      case DeliveryTable.Event.Redirected(DeliveryId delivery, String source) ->
          to.onRedirected(delivery, source);
      case DeliveryTable.Event.Unfit(DeliveryId delivery) -> to.onUnfit(delivery);
      case DeliveryTable.Event.HandedOver(DeliveryId delivery, int nextNode) ->
          to.onHandedOver(delivery, nextNode);
      case DeliveryTable.Event.Retried(DeliveryId delivery, int lastNode) ->
          to.onRetried(delivery, lastNode);
      case DeliveryTable.Event.Attempted(StoredDelivery row, OutageRecovery.Result result) ->
          to.onAttempted(row, result);
      case DeliveryTable.Event.Claimed(DeliveryId delivery, ClaimOwner owner) ->
          to.onClaimed(delivery, owner);
      case DeliveryTable.Event.Unclaimed(DeliveryId delivery, ClaimOwner owner) ->
          to.onUnclaimed(delivery, owner);
      case DeliveryTable.Event.Fenced(int node, long epoch, boolean live) ->
          to.onFenced(node, epoch, live);
    }
  }

  /**
   * Registers the listener of a leader. No entry is applied between the run of {@code initialize}
   * and the registration, so the leader misses no change.
   *
   * @param initialize reads the current state
   * @throws IllegalStateException if the current entry is not applied in time
   */
  void attach(ShardEvents events, Runnable initialize) {
    try {
      if (!lock.tryLock(ATTACH_WAIT.toMillis(), TimeUnit.MILLISECONDS)) {
        throw new IllegalStateException(
            "state machine is busy: the current entry was not applied within "
                + ATTACH_WAIT
                + "; try again");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while waiting for the state machine", e);
    }
    try {
      initialize.run();
      listener = Optional.of(events);
    } finally {
      lock.unlock();
    }
  }

  /**
   * Removes the listener. Does not acquire the lock: if the database failed within an entry, the
   * lock is never released, and the replica must still be able to stop.
   */
  void detach() {
    listener = Optional.empty();
  }

  /** Returns the counters. Any thread can read them. */
  Counters counters() {
    return counters;
  }

  /** Returns the size of the message history in bytes. Any thread can call this method. */
  long historyBytes() {
    return timelines.bytes();
  }

  /** Returns the tracker of the oldest waiting deliveries. Any thread can read it. */
  OldestDeliveryTracker oldestDeliveryTracker() {
    return deliveries.oldestDeliveryTracker();
  }

  /** Returns the expiry clock. Any thread can read it. */
  ExpiryClock expiryClock() {
    return expiryClock;
  }

  /**
   * Returns a live view of the claims with an operation that applies at their end. Any thread can
   * read it.
   */
  Map<DeliveryId, DeliveryTable.ClaimWithOperation> claimsWithOperation() {
    return deliveries.claimsWithOperation();
  }

  /** Returns the claims. Call only within {@link #attach} or on the apply thread. */
  Map<DeliveryId, ClaimOwner> claims() {
    return deliveries.claims();
  }

  /** Returns the fences by node number. Call only within {@link #attach} or on the apply thread. */
  Map<Integer, Fence> fences() {
    return fences;
  }

  /** Holds the message of a skipped record, because the leader would write that record again. */
  private void onSkipped(SkippedRecord record, AppliedPosition at, Batch batch) {
    skipped.add(record, batch);
    if (record.getId().size() != MessageId.BYTES) {
      return;
    }
    MessageId id = MessageId.of(record.getId());
    int recipients = MessageTable.find(id, batch).map(StoredMessage::getRecipients).orElse(0);
    for (int seq = 1; seq <= recipients; seq++) {
      DeliveryId delivery = new DeliveryId(id, seq);
      if (deliveries.claims().containsKey(delivery)) {
        returnClaim(delivery, at, batch);
      }
      deliveries.hold(delivery, "a record of this message was skipped", at, batch);
    }
  }

  private ApplyResult apply(Record record, AppliedPosition at, Batch batch) {
    if (skipped.concern(record.getStoreMessage().getId(), 0)
        || skipped.concern(record.getStoreChunk().getId(), 0)) {
      return new ApplyResult.Refused(
          at.index(), Reason.BUSY, "an operator has skipped this message");
    }
    return switch (record.getKindCase()) {
      case STORE_MESSAGE -> store(record.getStoreMessage(), at, batch);
      case STORE_CHUNK -> result(at, messages.storeChunk(record.getStoreChunk(), at, batch));
      case DROP_UPLOADS -> {
        int dropped = 0;
        for (ByteString id : record.getDropUploads().getIdsList()) {
          dropped += messages.dropUpload(MessageId.of(id), batch) ? 1 : 0;
        }
        yield new ApplyResult.Accepted(at.index(), dropped);
      }
      case CLAIM -> claim(record.getClaim(), at, batch);
      case OUTCOMES -> outcomes(record.getOutcomes(), at, batch);
      case RETURN_CLAIMS -> returnClaims(record.getReturnClaims(), at, batch);
      case REQUEUE -> {
        int requeued = 0;
        for (DeliveryRef ref : record.getRequeue().getDeliveriesList()) {
          requeued += deliveries.requeueDue(idOf(ref), record.getRequeue(), batch) ? 1 : 0;
        }
        yield new ApplyResult.Accepted(at.index(), requeued);
      }
      case FENCE -> fence(record.getFence(), at, batch);
      case FORGET_KEYS ->
          new ApplyResult.Accepted(
              at.index(),
              IdempotencyKeys.forget(
                  record.getForgetKeys().getFromMillis(),
                  record.getForgetKeys().getBeforeMillis(),
                  record.getForgetKeys().getLimit(),
                  batch));
      case FENCE_KEYS -> {
        IdempotencyKeys.fence(record.getFenceKeys().getShards(), batch);
        yield new ApplyResult.Accepted(at.index(), 0);
      }
      case TRIM_HISTORY ->
          new ApplyResult.Accepted(at.index(), timelines.trim(record.getTrimHistory(), batch));
      case TRIM_COUNTS ->
          new ApplyResult.Accepted(at.index(), CountJournal.trim(record.getTrimCounts(), batch));
      case CLOSE_NOTIFICATION -> {
        boolean closed =
            messages.closeNotification(
                record.getCloseNotification().getNotification(),
                Optional.empty(),
                at.stampMillis(),
                batch);
        yield new ApplyResult.Accepted(at.index(), closed ? 1 : 0);
      }
      case DELAY_CHECK ->
          new ApplyResult.Accepted(
              at.index(), delayCheck(record.getDelayCheck(), at.stampMillis(), batch));
      case CLUSTER_EVENT -> {
        timelines.addClusterEvent(record.getClusterEvent(), batch);
        counts.add(record.getClusterEvent(), batch);
        yield new ApplyResult.Accepted(at.index(), 0);
      }
      case REPORT -> {
        AddReport report = record.getReport();
        DeliveryId delivery = new DeliveryId(MessageId.of(report.getId()), report.getSeq());
        yield deliveries.report(delivery, report, batch)
            ? new ApplyResult.Accepted(at.index(), 1)
            : new ApplyResult.Refused(at.index(), "no timeline of delivery " + delivery);
      }
      case OPERATION -> apply(record.getOperation(), at, batch);
      case RESCHEDULE -> reschedule(record.getReschedule(), at, batch);
      case REROUTE -> {
        int moved = 0;
        for (DeliveryRef ref : record.getReroute().getDeliveriesList()) {
          Lane from = Lane.of(ref);
          moved += deliveries.reroute(idOf(ref), from, record.getReroute(), batch) ? 1 : 0;
        }
        yield new ApplyResult.Accepted(at.index(), moved);
      }
      case EXPIRE -> expire(record.getExpire(), at, batch);
      case EXPIRY_CHECK -> {
        expiryClock.check(record.getExpiryCheck(), at.stampMillis(), batch);
        yield new ApplyResult.Accepted(at.index(), 0);
      }
      case CHECKSUM, PROBE, RAISE_LEVEL -> new ApplyResult.Accepted(at.index(), 0);
      case JOIN_NODE, RENEW, EXPIRE_LEASE, SET_DOCUMENT, GRANT_SLOTS, GRANT_QUOTA, WRITE_ENTRIES ->
          throw new ApplyException(
              "unexpected control group record in the log of a shard: " + record.getKindCase());
      case KIND_NOT_SET ->
          throw new ApplyException(
              "unknown record kind: a newer version of mailraft wrote this log; start that"
                  + " version");
    };
  }

  private static ApplyResult result(AppliedPosition at, Optional<ApplyResult> refusal) {
    return refusal.orElseGet(() -> new ApplyResult.Accepted(at.index(), 0));
  }

  /**
   * Stores a message. If the record has an idempotency key, the value of the result is the stem of
   * the message id that is stored under the key.
   */
  private ApplyResult store(StoreMessage record, AppliedPosition at, Batch batch) {
    if (record.getEnvelope().hasNotification()) {
      return result(at, storeNotification(record, at, batch));
    }
    if (!record.hasIdempotency()) {
      return result(at, storeMessage(record, at, batch));
    }
    IdempotencyKey key = record.getIdempotency();
    MessageId id = MessageId.of(record.getId());
    Optional<IdempotencyKeys.Entry> known = IdempotencyKeys.find(key, batch);
    if (known.isPresent()) {
      // A repeated request. Its chunks are removed at once, unless this record is the one that
      // stored the message.
      messages.dropUpload(id, batch);
      return known.get().fingerprint().equals(key.getFingerprint())
          ? new ApplyResult.Accepted(at.index(), known.get().stem())
          : new ApplyResult.Refused(
              at.index(), Reason.KEY_USED, "the idempotency key was used for another request");
    }
    if (record.getKeyShards() < IdempotencyKeys.fencedShards(batch)) {
      return new ApplyResult.Refused(
          at.index(), Reason.BUSY, "shards were just added; repeat the request");
    }
    Optional<ApplyResult> refusal = storeMessage(record, at, batch);
    if (refusal.isPresent()) {
      return result(at, refusal);
    }
    IdempotencyKeys.remember(key, id, at.stampMillis(), batch);
    return new ApplyResult.Accepted(at.index(), id.stem());
  }

  /** Stores a message, and ends the deliveries that hooks have discarded. */
  private Optional<ApplyResult> storeMessage(StoreMessage record, AppliedPosition at, Batch batch) {
    Optional<ApplyResult> refusal = messages.store(record, at, batch);
    if (refusal.isEmpty()) {
      for (Recipient recipient : record.getRecipientsList()) {
        if (!recipient.getDiscarded().isEmpty()) {
          DeliveryOperation operation =
              DeliveryOperation.newBuilder()
                  .setKind(OperationKind.CANCEL)
                  .setReason(recipient.getDiscarded())
                  .build();
          endWaiting(
              new DeliveryId(MessageId.of(record.getId()), recipient.getSeq()),
              operation,
              at,
              batch);
        }
      }
    }
    return refusal;
  }

  /**
   * Stores a notification and closes it, so that it is sent exactly once. A repeated record is
   * rejected, like that of another leader.
   */
  private Optional<ApplyResult> storeNotification(
      StoreMessage record, AppliedPosition at, Batch batch) {
    MessageId id = MessageId.of(record.getId());
    NotificationRef ref = record.getEnvelope().getNotification();
    if (!NotificationTable.isOpen(ref, batch)) {
      messages.dropUpload(id, batch);
      return Optional.of(
          new ApplyResult.Refused(
              at.index(), "the notification is closed, or has more deliveries by now"));
    }
    Optional<ApplyResult> refusal = storeMessage(record, at, batch);
    if (refusal.isEmpty()) {
      var _ = messages.closeNotification(ref, Optional.of(id), at.stampMillis(), batch);
    }
    return refusal;
  }

  /** Adds delayed deliveries to notifications. Returns their number. */
  private static int delayCheck(DelayCheck record, long stampMillis, Batch batch) {
    int delayed = 0;
    for (DeliveryRef ref : record.getDelayedList()) {
      DeliveryId delivery = idOf(ref);
      Optional<StoredMessage> message = MessageTable.find(delivery.message(), batch);
      if (message.isPresent()
          && DeliveryTable.markDelayed(delivery, message.get().getEnvelope(), batch)) {
        NotificationTable.add(delivery, NotificationKind.DELAYED, stampMillis, batch);
        delayed++;
      }
    }
    record.getCheckedList().forEach(done -> batch.delete(ShardKeys.DELAY_CHECK, key(done)));
    for (LaterCheck later : record.getLaterList()) {
      batch.put(ShardKeys.DELAY_CHECK, key(later), ShardKeys.NONE);
    }
    if (!record.getNextId().isEmpty()) {
      batch.put(ShardKeys.SHARD_STATE, ShardKeys.DELAY_CURSOR, record.getNextId().toByteArray());
    }
    return delayed;
  }

  private static byte[] key(LaterCheck check) {
    return ShardKeys.timed(check.getStartMillis(), MessageId.of(check.getId()));
  }

  private ApplyResult claim(ClaimDeliveries record, AppliedPosition at, Batch batch) {
    Fence fence = fences.get(record.getNode());
    if (fence == null || !fence.live() || fence.epoch() != record.getEpoch()) {
      return new ApplyResult.Refused(
          at.index(),
          "node " + record.getNode() + " has no live lease with epoch " + record.getEpoch());
    }
    int claimed = 0;
    for (DeliveryRef ref : record.getDeliveriesList()) {
      ClaimOwner owner =
          new ClaimOwner(record.getNode(), record.getEpoch(), Lane.of(ref), at.index());
      claimed += deliveries.claim(idOf(ref), owner, at.stampMillis(), batch) ? 1 : 0;
    }
    return new ApplyResult.Accepted(at.index(), claimed);
  }

  private ApplyResult outcomes(Outcomes record, AppliedPosition at, Batch batch) {
    int accepted = 0;
    for (Outcome outcome : record.getOutcomesList()) {
      if (skipped.concern(outcome.getId(), outcome.getClaim())) {
        continue;
      }
      DeliveryId delivery = new DeliveryId(MessageId.of(outcome.getId()), outcome.getSeq());
      if (outcome.hasIncident()) {
        accepted += incidents.add(delivery, outcome.getIncident(), at, batch) ? 1 : 0;
      } else if (isOwner(delivery, record.getNode(), record.getEpoch(), outcome.getClaim())) {
        accepted++;
        Optional<DeliveryOperation> operation = deliveries.operationAfterClaim(delivery);
        if (outcome.getKind() != io.mailraft.api.log.OutcomeKind.RETURNED) {
          counters.onAttempt(Objects.requireNonNull(deliveries.claims().get(delivery)).lane());
        }
        outcome(delivery, outcome, record.getNode(), at, batch);
        applyAfterClaim(delivery, operation, at, batch);
      } else if (outcome.getKind() == io.mailraft.api.log.OutcomeKind.DELIVERED
          && deliveries.removeDelivered(delivery, batch)) {
        // The remote host accepted the message, so another attempt would send a duplicate (I6). The
        // outcome counts even if the node lost the claim.
        accepted++;
        StoredEvent.Builder event = TimelineTable.attempt(outcome, record.getNode());
        end(delivery, DeliveryState.END_DELIVERED, event, relayed(outcome), at, 1, batch);
      }
    }
    return new ApplyResult.Accepted(at.index(), accepted);
  }

  private boolean isOwner(DeliveryId delivery, int node, long epoch, long claim) {
    ClaimOwner owner = deliveries.claims().get(delivery);
    return owner != null && owner.is(node, epoch, claim);
  }

  private void outcome(
      DeliveryId delivery, Outcome outcome, int node, AppliedPosition at, Batch batch) {
    switch (outcome.getKind()) {
      case DELIVERED -> endClaimed(delivery, DeliveryState.END_DELIVERED, outcome, node, at, batch);
      case BOUNCED -> endClaimed(delivery, DeliveryState.END_BOUNCED, outcome, node, at, batch);
      case EXPIRED -> endClaimed(delivery, DeliveryState.END_EXPIRED, outcome, node, at, batch);
      case SUPPRESSED -> {
        deliveries.unclaim(delivery, batch);
        StoredEvent.Builder event = StoredEvent.newBuilder().setReply(outcome.getReply());
        Optional<NotificationKind> kind = outcome.getOptedOut() ? Optional.empty() : FAILURE;
        end(delivery, DeliveryState.END_SUPPRESSED, event, kind, at, 0, batch);
      }
      case DEFERRED -> {
        String zone = deliveries.defer(delivery, outcome, node, at, batch);
        traffic.ended(
            zone,
            TrafficHistory.Result.DEFERRED,
            outcome.getHost(),
            outcome.getSource(),
            outcome.getCategoryValue(),
            outcome.getReply());
      }
      case RETURNED -> deliveries.returnClaim(delivery, outcome, batch);
      case OUTCOME_KIND_UNSPECIFIED, UNRECOGNIZED ->
          throw new ApplyException(
              "unknown kind of outcome "
                  + outcome.getKindValue()
                  + ": a newer version of mailraft wrote this log; start that version");
    }
  }

  private void endClaimed(
      DeliveryId delivery,
      DeliveryState end,
      Outcome outcome,
      int node,
      AppliedPosition at,
      Batch batch) {
    deliveries.unclaim(delivery, batch);
    Optional<NotificationKind> kind =
        end == DeliveryState.END_DELIVERED ? relayed(outcome) : FAILURE;
    end(delivery, end, TimelineTable.attempt(outcome, node), kind, at, 1, batch);
  }

  /** A host that offers DSN sends the notifications itself (RFC 3461 5.2.2). */
  private static Optional<NotificationKind> relayed(Outcome outcome) {
    return outcome.getAttempt().getNotifies()
        ? Optional.empty()
        : Optional.of(NotificationKind.RELAYED);
  }

  /**
   * Ends a delivery.
   *
   * @param kind what the sender is notified of, if notifications were requested
   */
  private void end(
      DeliveryId delivery,
      DeliveryState end,
      StoredEvent.Builder event,
      Optional<NotificationKind> kind,
      AppliedPosition at,
      int attempts,
      Batch batch) {
    StoredDelivery row = deliveries.end(delivery, end, event, at, attempts, batch);
    if (end != DeliveryState.END_CANCELLED && end != DeliveryState.END_SUPPRESSED) {
      traffic.ended(
          row.getZone(),
          end == DeliveryState.END_DELIVERED
              ? TrafficHistory.Result.DELIVERED
              : TrafficHistory.Result.BOUNCED,
          event.getHost(),
          event.getSource(),
          event.getCategoryValue(),
          event.getReply());
    }
    StoredMessage message = messages.deliveryEnded(delivery, row, kind, at.stampMillis(), batch);
    counts.add(message, row, event, batch);
    if (end == DeliveryState.END_CANCELLED
        && message.getCopies() > 0
        && !row.getCopy()
        && at.level() >= ScheduledCopies.LEVEL) {
      cancelCopies(delivery.message(), at, batch);
    }
  }

  /** Returns some blind copies of a message; none if the message has ended. */
  private static List<DeliveryId> copies(
      MessageId id, Batch batch, Function<ScheduledCopies, List<DeliveryId>> choice) {
    return MessageTable.find(id, batch)
        .map(message ->
            new ScheduledCopies(
                id,
                message,
                delivery -> DeliveryTable.find(delivery, batch),
                row ->
                    DeliveryTable.isOpen(row.getState())
                        && row.getSinceMillis() == DeliveryTable.NOT_YET))
        .map(choice)
        .orElse(List.of());
  }

  private void cancelCopies(MessageId id, AppliedPosition at, Batch batch) {
    for (DeliveryId copy : copies(id, batch, ScheduledCopies::toCancel)) {
      if (deliveries.removeCancelled(copy, batch)) {
        StoredEvent.Builder event = StoredEvent.newBuilder().setReply("cancelled with its message");
        end(copy, DeliveryState.END_CANCELLED, event, Optional.empty(), at, 0, batch);
      }
    }
  }

  private ApplyResult reschedule(RescheduleDeliveries change, AppliedPosition at, Batch batch) {
    int changed = 0;
    Set<MessageId> followed = new LinkedHashSet<>();
    for (DeliveryRef ref : change.getDeliveriesList()) {
      DeliveryId delivery = idOf(ref);
      if (deliveries.reschedule(delivery, change, at.stampMillis(), batch)) {
        changed++;
        if (at.level() >= ScheduledCopies.LEVEL
            && !DeliveryTable.find(delivery, batch).orElseThrow().getCopy()) {
          followed.add(delivery.message());
        }
      }
    }
    for (MessageId id : followed) {
      for (DeliveryId copy : copies(id, batch, all -> all.toReschedule(change.getSendAtMillis()))) {
        deliveries.reschedule(copy, change, at.stampMillis(), batch);
      }
    }
    return new ApplyResult.Accepted(at.index(), changed);
  }

  private ApplyResult returnClaims(ReturnClaims record, AppliedPosition at, Batch batch) {
    int returned = 0;
    for (DeliveryRef ref : record.getDeliveriesList()) {
      if (isOwner(idOf(ref), record.getNode(), record.getEpoch(), ref.getClaim())) {
        returnClaim(idOf(ref), at, batch);
        returned++;
      }
    }
    return new ApplyResult.Accepted(at.index(), returned);
  }

  private void returnClaim(DeliveryId delivery, AppliedPosition at, Batch batch) {
    Optional<DeliveryOperation> operation = deliveries.operationAfterClaim(delivery);
    deliveries.returnClaim(delivery, batch);
    applyAfterClaim(delivery, operation, at, batch);
  }

  /**
   * Applies an operation that waited for the end of a claim, unless the delivery has ended, too.
   */
  private void applyAfterClaim(
      DeliveryId delivery, Optional<DeliveryOperation> operation, AppliedPosition at, Batch batch) {
    if (operation.isPresent()) {
      var _ = apply(delivery, operation.get(), at, batch);
    }
  }

  /**
   * Updates the lease state of a node. Epochs only grow and an expired lease stays expired, so a
   * late or repeated record changes nothing.
   */
  private ApplyResult fence(FenceNode record, AppliedPosition at, Batch batch) {
    int node = record.getNode();
    Fence before = fences.getOrDefault(node, new Fence(0, false));
    boolean older = record.getEpoch() < before.epoch();
    boolean revives = record.getEpoch() == before.epoch() && record.getLive() && !before.live();
    if (older || revives) {
      return new ApplyResult.Refused(
          at.index(),
          "outdated fence record for node "
              + node
              + ": the current epoch is "
              + before.epoch()
              + (before.live() ? " (live)" : " (expired)"));
    }
    fences.put(node, new Fence(record.getEpoch(), record.getLive()));
    batch.put(
        ShardKeys.FENCE,
        ShardKeys.number(node),
        StoredFence.newBuilder()
            .setEpoch(record.getEpoch())
            .setLive(record.getLive())
            .build()
            .toByteArray());
    deliveries.fenced(node, record.getEpoch(), record.getLive());
    List<DeliveryId> stale = new ArrayList<>();
    deliveries
        .claims()
        .forEach((delivery, owner) -> {
          boolean current = owner.epoch() == record.getEpoch() && record.getLive();
          if (owner.node() == node && !current) {
            stale.add(delivery);
          }
        });
    // Sorted by id, because the order of a hash map can differ between replicas.
    stale.sort(null);
    stale.forEach(delivery -> returnClaim(delivery, at, batch));
    return new ApplyResult.Accepted(at.index(), stale.size());
  }

  private ApplyResult apply(DeliveryOperation record, AppliedPosition at, Batch batch) {
    int changed = 0;
    for (DeliveryRef ref : record.getDeliveriesList()) {
      DeliveryId delivery = idOf(ref);
      boolean waits = deliveries.applyAfterClaim(delivery, record, batch);
      changed += !waits && apply(delivery, record, at, batch) ? 1 : 0;
    }
    return new ApplyResult.Accepted(at.index(), changed);
  }

  /** Applies an operation to a delivery. Returns whether the delivery has changed. */
  private boolean apply(
      DeliveryId delivery, DeliveryOperation record, AppliedPosition at, Batch batch) {
    return switch (record.getKind()) {
      case HOLD -> deliveries.hold(delivery, record, at, batch);
      case RELEASE -> deliveries.release(delivery, record.getReason(), at.stampMillis(), batch);
      case RETRY -> deliveries.retry(delivery, record.getReason(), at.stampMillis(), batch);
      case MOVE -> deliveries.move(delivery, record.getZone(), record.getReason(), batch);
      case PRIORITIZE -> deliveries.prioritize(delivery, record, batch);
      case CANCEL, EXPIRE_AT_DEADLINE, BOUNCE -> endWaiting(delivery, record, at, batch);
      case OPERATION_KIND_UNSPECIFIED, UNRECOGNIZED ->
          throw new ApplyException(
              "unknown kind of operation "
                  + record.getKindValue()
                  + ": a newer version of mailraft wrote this log; start that version");
    };
  }

  private boolean endWaiting(
      DeliveryId delivery, DeliveryOperation record, AppliedPosition at, Batch batch) {
    if (!deliveries.removeCancelled(delivery, batch)) {
      return false;
    }
    StoredEvent.Builder event = StoredEvent.newBuilder();
    if (record.getKind() == OperationKind.BOUNCE) {
      event.setReply(record.getText()).setOperation(record.getReason());
    } else {
      event.setReply(record.getReason());
    }
    end(
        delivery,
        switch (record.getKind()) {
          case BOUNCE -> DeliveryState.END_BOUNCED;
          case EXPIRE_AT_DEADLINE -> DeliveryState.END_EXPIRED;
          default -> DeliveryState.END_CANCELLED;
        },
        event,
        record.getKind() != OperationKind.CANCEL || record.getNotify() ? FAILURE : Optional.empty(),
        at,
        0,
        batch);
    return true;
  }

  private ApplyResult expire(ExpireDeliveries record, AppliedPosition at, Batch batch) {
    int expired = 0;
    for (OverdueDelivery overdue : record.getDeliveriesList()) {
      DeliveryId delivery = new DeliveryId(MessageId.of(overdue.getId()), overdue.getSeq());
      Lane lane = new Lane(overdue.getZone(), overdue.getDomain(), Flow.parse(overdue.getFlow()));
      if (deliveries.removeExpired(delivery, lane, overdue.getEvents(), batch)) {
        StoredEvent.Builder event = StoredEvent.newBuilder().setReply(record.getReason());
        end(delivery, DeliveryState.END_EXPIRED, event, FAILURE, at, 0, batch);
        expired++;
      }
    }
    return new ApplyResult.Accepted(at.index(), expired);
  }

  static DeliveryId idOf(DeliveryRef ref) {
    return new DeliveryId(MessageId.of(ref.getId()), ref.getSeq());
  }
}
