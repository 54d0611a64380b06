package io.mailraft.queue.operation;

import io.mailraft.api.log.DeliveryOperation;
import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.OperationKind;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.RescheduleDeliveries;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.config.node.LogConfig;
import io.mailraft.queue.model.Flows;
import io.mailraft.queue.model.ListedDelivery;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.Operation;
import io.mailraft.queue.model.OperationRequest;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.query.QueueBrowser;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.queue.replica.NodeReplicas;
import io.mailraft.queue.shard.PageBuilder;
import io.mailraft.queue.shard.Shard;
import io.mailraft.queue.shard.ShardReader;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.runtime.flow.Flow;
import io.mailraft.runtime.flow.Priority;
import io.mailraft.runtime.memory.HeapPermits;
import io.mailraft.runtime.memory.HeapShare;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Operations on the deliveries of one message. A claimed delivery changes at the end of its claim,
 * as for a selection. Thread-safe. Calls block until the operation is committed and this node has
 * applied it.
 */
public final class MessageOperations {
  private static final Logger MESSAGES = LoggerFactory.getLogger(LogConfig.MESSAGES);

  /** Maximum number of deliveries in one log record. */
  private static final int PAGE = 1000;

  /** Number of deliveries up to which a message needs no turn. */
  private static final int SMALL = 4;

  /** Turns for the pages of larger messages. A turn is held until its page is applied. */
  private static final HeapPermits TURNS = new HeapPermits(HeapShare.LARGE_OPERATIONS, 8 << 20);

  private final NodeReplicas replicas;
  private final QueueBrowser browser;
  private final Duration timeout;
  private final Optional<KeyValueStore> signals;

  /**
   * @param browser the messages that the caller may access
   * @param signals store for {@link RetryRequests}; empty if the caller must not affect other mail
   */
  public MessageOperations(
      NodeReplicas replicas,
      QueueBrowser browser,
      Optional<KeyValueStore> signals,
      Duration timeout) {
    this.signals = signals;
    this.replicas = replicas;
    this.browser = browser;
    this.timeout = timeout;
  }

  /** Result of an operation for one delivery. */
  public enum Result {
    /** The delivery is in the requested state. */
    DONE,
    /**
     * The operation applies at the end of the delivery's claim, unless the attempt ends the
     * delivery.
     */
    PENDING,
    /** Another operation is pending for the delivery and has precedence. */
    SUPERSEDED,
    /** A node has claimed the delivery, so it was not retried, released or rescheduled. */
    ACTIVE,
    /** The delivery had already ended. */
    ENDED,
    /** The delivery is held, so it was not retried. */
    HELD,
    /** The delivery waits for the time that its sender has set, so it was not retried. */
    SCHEDULED,
    /** The operation does not apply to the state of the delivery. */
    OTHER,
    /** No open delivery has this id. */
    UNKNOWN
  }

  /**
   * A delivery after an operation.
   *
   * @param row the delivery with its new state
   * @param result never {@link Result#UNKNOWN}
   */
  public record Changed(ListedDelivery row, Result result) {}

  /**
   * Cancels an open delivery.
   *
   * @param reason author and reason, at most 1,000 characters; stored as the delivery's last reply
   * @throws QueueException if no majority committed the operation before the timeout
   */
  public Result cancel(MessageId id, int seq, String reason) throws QueueException {
    return single(new OperationRequest(Operation.CANCEL, reason), id, seq);
  }

  /**
   * Queues a delivery that waits for its next attempt. A queued delivery does not change.
   *
   * @param reason author and reason, at most 1,000 characters
   * @throws QueueException if no majority committed the operation before the timeout
   */
  public Result retry(MessageId id, int seq, String reason) throws QueueException {
    return single(new OperationRequest(Operation.RETRY, reason), id, seq);
  }

  private Result single(OperationRequest request, MessageId id, int seq) throws QueueException {
    boolean open =
        seq > 0
            && browser.awaitExists(id)
            && replicas.shards().get(id.shard()).delivery(id, seq).stream()
                .anyMatch(ShardReader::isOpen);
    if (!open) {
      return Result.UNKNOWN;
    }
    List<Changed> changes = apply(request, id, seq);
    Result result = changes.isEmpty() ? Result.UNKNOWN : changes.getFirst().result();
    return result == Result.ENDED || result == Result.OTHER ? Result.UNKNOWN : result;
  }

  /**
   * Applies an operation to all deliveries of a message, or to one of them.
   *
   * @param seq sequence number of one delivery; 0 for all
   * @return the result for each delivery, by sequence number; empty if there is no such message or
   *     delivery
   * @throws QueueException if no majority committed the operation before the timeout; some of the
   *     deliveries may have changed
   */
  public List<Changed> apply(OperationRequest request, MessageId id, int seq)
      throws QueueException {
    List<Changed> changes = new ArrayList<>();
    apply(request, id, seq, changes::add);
    return changes;
  }

  /**
   * Applies an operation like {@link #apply(OperationRequest, MessageId, int)}, but keeps only one
   * page of deliveries in memory.
   *
   * @param results receives the result for each delivery; may block only for a moment
   */
  public void apply(OperationRequest request, MessageId id, int seq, Consumer<Changed> results)
      throws QueueException {
    if (seq < 0 || !browser.awaitExists(id)) {
      return;
    }
    if (request.operation() == Operation.RETRY && signals.isPresent()) {
      RetryRequests.send(signals.get());
    }
    Shard shard = replicas.shards().get(id.shard());
    RaftGroupHandle group = replicas.groups().get(shard.number() + 1);
    forPages(shard, id, seq, from -> applyToPage(request, id, shard, group, from, seq), results);
  }

  /** Operation for the page of deliveries that begins at a sequence number. */
  private interface PageOperation {
    List<Changed> apply(int from) throws QueueException;
  }

  private void forPages(
      Shard shard, MessageId id, int seq, PageOperation operation, Consumer<Changed> results)
      throws QueueException {
    if (seq > 0 || shard.delivery(id, SMALL + 1).isEmpty()) {
      operation.apply(Math.max(1, seq)).forEach(results);
      return;
    }
    for (int from = 1; shard.delivery(id, from).isPresent(); from += PAGE) {
      awaitTurn();
      try {
        operation.apply(from).forEach(results);
      } finally {
        TURNS.release();
      }
    }
  }

  private void awaitTurn() throws QueueException {
    try {
      if (!TURNS.tryAcquire(timeout)) {
        throw new QueueException(
            Reason.BUSY, "too many messages with many recipients are being changed; try again");
      }
    } catch (InterruptedException e) {
      throw QueueException.interrupted(e);
    }
  }

  /**
   * Changes the time of the first attempt of the deliveries of a message that wait for it.
   *
   * @param seq sequence number of one delivery; 0 for all
   * @param reason author of the change, at most 1,000 characters
   * @param results receives the result for each delivery, {@link Result#OTHER} if it is held or was
   *     attempted; may block only for a moment
   * @throws QueueException if no majority committed the change before the timeout, or a node has an
   *     older version; some of the deliveries may have changed
   */
  public void reschedule(
      MessageId id, int seq, Instant sendAt, String reason, Consumer<Changed> results)
      throws QueueException {
    if (browser.awaitExists(id)) {
      Shard shard = replicas.shards().get(id.shard());
      forPages(
          shard, id, seq, from -> reschedulePage(shard, id, from, seq, sendAt, reason), results);
    }
  }

  private List<Changed> reschedulePage(
      Shard shard, MessageId id, int from, int seq, Instant sendAt, String reason)
      throws QueueException {
    RaftGroupHandle group = replicas.groups().get(shard.number() + 1);
    RescheduleDeliveries.Builder change =
        RescheduleDeliveries.newBuilder().setSendAtMillis(sendAt.toEpochMilli()).setReason(reason);
    rows(group, id, from, seq).stream()
        .filter(row -> ShardReader.isReschedulable(row.delivery()))
        .forEach(row -> change.addDeliveries(ref(id, row.id().seq())));
    if (sendAt.isAfter(replicas.clock().instant())) {
      endHighPriority(shard, rows(group, id, from, seq), reason);
    }
    Set<Integer> done = new HashSet<>();
    if (change.getDeliveriesCount() > 0
        && decide(shard, Record.newBuilder().setReschedule(change).build())
            == change.getDeliveriesCount()) {
      // The rows do not show this if the leader has converted the time, because its log is ahead.
      change.getDeliveriesList().forEach(ref -> done.add(ref.getSeq()));
    }
    List<Changed> results =
        rows(group, id, from, seq).stream()
            .map(row ->
                new Changed(
                    row.listed(),
                    done.contains(row.id().seq())
                        ? Result.DONE
                        : rescheduled(row, sendAt.toEpochMilli())))
            .toList();
    results.forEach(changed -> log("reschedule", changed, reason));
    return results;
  }

  /** Otherwise an account could save up the quota of many days for one moment. */
  private void endHighPriority(Shard shard, List<PageBuilder.Row> rows, String reason)
      throws QueueException {
    DeliveryOperation.Builder lowering =
        new OperationRequest(
                Operation.PRIORITIZE, reason, "", "", false, Optional.of(Priority.NORMAL))
            .toRecord();
    for (PageBuilder.Row row : rows) {
      Flow flow = Flows.of(row.delivery());
      if (ShardReader.isReschedulable(row.delivery())
          && flow.priority() == Priority.HIGH
          && !flow.sender().owner().isEmpty()) {
        lowering.addDeliveries(ref(row.id().message(), row.id().seq()));
      }
    }
    if (lowering.getDeliveriesCount() > 0) {
      decide(shard, Record.newBuilder().setOperation(lowering).build());
    }
  }

  /** Returns the result of a change by the state after it. */
  private static Result rescheduled(PageBuilder.Row row, long sendAtMillis) {
    if (row.delivery().getSendAtMillis() == sendAtMillis) {
      return Result.DONE;
    }
    if (!ShardReader.isOpen(row.delivery())) {
      return Result.ENDED;
    }
    // If the record did not change a waiting delivery, it was claimed when the record was applied.
    return row.claimed() || ShardReader.isReschedulable(row.delivery())
        ? Result.ACTIVE
        : Result.OTHER;
  }

  /** Returns the number of deliveries that the record has changed. */
  private long decide(Shard shard, Record record) throws QueueException {
    return switch (replicas.shardClient(shard.number()).decide(record, timeout)) {
      case ApplyResult.Accepted(_, long changed) -> changed;
      case ApplyResult.Refused(long index, _, String detail) ->
          throw new QueueException(Reason.INVALID, detail + " (log index " + index + ")");
    };
  }

  private List<PageBuilder.Row> rows(RaftGroupHandle group, MessageId id, int from, int only) {
    return new ShardReader(group.view())
        .deliveries(id, from, only == 0 ? PAGE : 1).stream()
            .filter(row -> (only == 0 || row.id().seq() == only) && browser.includes(row))
            .toList();
  }

  /** Deliveries of a page, with the operations that were pending just before they were read. */
  private record Page(Map<DeliveryId, DeliveryOperation> pending, List<PageBuilder.Row> rows) {
    Optional<OperationKind> pendingFor(PageBuilder.Row row) {
      return Optional.ofNullable(pending.get(row.id())).map(DeliveryOperation::getKind);
    }
  }

  private Page page(RaftGroupHandle group, MessageId id, int from, int only) {
    return new Page(
        new ShardReader(group.view()).pendingOperations(id, from, only == 0 ? PAGE : 1),
        rows(group, id, from, only));
  }

  private List<Changed> applyToPage(
      OperationRequest request, MessageId id, Shard shard, RaftGroupHandle group, int from, int seq)
      throws QueueException {
    Page before = page(group, id, from, seq);
    DeliveryOperation.Builder operation = request.toRecord();
    Set<DeliveryId> recorded = new HashSet<>();
    for (PageBuilder.Row row : before.rows()) {
      if (request.changes(row.delivery(), before.pendingFor(row))) {
        operation.addDeliveries(ref(id, row.id().seq()));
        recorded.add(row.id());
      }
    }
    if (recorded.isEmpty()) {
      // Without a change no log entry is written.
      return results(request, recorded, before);
    }
    decide(shard, Record.newBuilder().setOperation(operation).build());
    List<Changed> changes = results(request, recorded, page(group, id, from, seq));
    changes.forEach(changed -> log(request.operation().text(), changed, request.reason()));
    return changes;
  }

  private static List<Changed> results(
      OperationRequest request, Set<DeliveryId> recorded, Page after) {
    return after.rows().stream()
        .map(row ->
            new Changed(
                row.listed(),
                result(request, recorded.contains(row.id()), row, after.pendingFor(row))))
        .toList();
  }

  private static void log(String operation, Changed changed, String reason) {
    ListedDelivery delivery = changed.row();
    MESSAGES
        .atInfo()
        .addKeyValue("id", delivery.id().toString())
        .addKeyValue("seq", delivery.seq())
        .addKeyValue("zone", delivery.delivery().getZone())
        .addKeyValue("domain", delivery.delivery().getDomain())
        .addKeyValue("operation", operation)
        .addKeyValue("result", changed.result().name().toLowerCase(Locale.ROOT))
        .addKeyValue("by", reason)
        .log(
            operation.equals("cancel") && changed.result() == Result.DONE
                ? "cancelled"
                : "operation");
  }

  /**
   * Returns the result of an operation by the state after it. A delivery that the operation has
   * queued may have been claimed, or may have ended, since.
   *
   * @param recorded whether the log record names the delivery
   */
  private static Result result(
      OperationRequest request,
      boolean recorded,
      PageBuilder.Row after,
      Optional<OperationKind> pending) {
    StoredDelivery delivery = after.delivery();
    boolean held = delivery.getState() == DeliveryState.HELD;
    boolean open = ShardReader.isOpen(delivery);
    boolean done =
        switch (request.operation()) {
          case RELEASE, RETRY -> recorded && !held;
          case MOVE, PRIORITIZE -> (recorded || open) && request.isFulfilledBy(delivery);
          case HOLD, BOUNCE, CANCEL -> request.isFulfilledBy(delivery);
        };
    if (done || !open) {
      return done ? Result.DONE : Result.ENDED;
    }
    if (after.claimed() && request.operation().queues()) {
      return Result.ACTIVE;
    }
    return switch (request.operation()) {
      case HOLD, MOVE, BOUNCE, CANCEL ->
          pending
              .map(kind -> kind == request.operation().kind() ? Result.PENDING : Result.SUPERSEDED)
              .orElse(Result.OTHER);
      case RELEASE, PRIORITIZE -> Result.OTHER;
      case RETRY ->
          held
              ? Result.HELD
              : delivery.getState() == DeliveryState.QUEUED ? Result.DONE : Result.SCHEDULED;
    };
  }

  private static DeliveryRef ref(MessageId id, int seq) {
    return DeliveryRef.newBuilder().setId(id.toByteString()).setSeq(seq).build();
  }
}
