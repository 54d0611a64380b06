package io.mailraft.queue.operation;

import io.mailraft.api.log.DeliveryOperation;
import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.OperationKind;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.RescheduleDeliveries;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.config.node.LogConfig;
import io.mailraft.queue.model.ListedDelivery;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.queue.query.QueueBrowser;
import io.mailraft.queue.raft.ApplyResult;
import io.mailraft.queue.raft.RaftGroupHandle;
import io.mailraft.queue.replica.NodeReplicas;
import io.mailraft.queue.shard.PageBuilder;
import io.mailraft.queue.shard.Shard;
import io.mailraft.queue.shard.ShardReader;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Operations that hold, resume, cancel, reschedule or immediately retry deliveries. Thread-safe.
 * Calls block until the operation is committed and this node has applied it.
 */
public final class MessageOperations {
  private static final Logger MESSAGES = LoggerFactory.getLogger(LogConfig.MESSAGES);

  /** Maximum number of deliveries in one log record. */
  private static final int PAGE = 1000;

  /** Number of deliveries up to which a message needs no turn. */
  private static final int SMALL = 4;

  /** Turns for the pages of larger messages: one for each 128 MiB of heap. A page needs 10 MB. */
  private static final Semaphore TURNS =
      new Semaphore(Math.clamp(Runtime.getRuntime().maxMemory() >> 27, 1, 16), true);

  private final NodeReplicas replicas;
  private final QueueBrowser browser;
  private final Duration timeout;

  /**
   * @param browser the messages that the caller may access
   */
  public MessageOperations(NodeReplicas replicas, QueueBrowser browser, Duration timeout) {
    this.replicas = replicas;
    this.browser = browser;
    this.timeout = timeout;
  }

  /** Kind of an operation. */
  public enum Action {
    /** Holds queued and deferred deliveries: they are not attempted until they are resumed. */
    HOLD(OperationKind.HOLD),
    /** Queues held deliveries immediately. */
    RESUME(OperationKind.RELEASE),
    /** Ends queued, deferred and held deliveries as cancelled. */
    CANCEL(OperationKind.CANCEL),
    /** Cancels like {@link #CANCEL}, and notifies the sender. */
    CANCEL_AND_NOTIFY(OperationKind.CANCEL),
    /** Queues deferred and held deliveries immediately. */
    SEND_NOW(OperationKind.RELEASE);

    private final OperationKind kind;

    Action(OperationKind kind) {
      this.kind = kind;
    }

    /** Returns whether the operation changes a delivery in that state, which needs a log record. */
    private boolean changes(DeliveryState state) {
      return switch (this) {
        case HOLD -> state == DeliveryState.QUEUED || state == DeliveryState.DELIVERY_DEFERRED;
        case RESUME -> state == DeliveryState.HELD;
        case SEND_NOW -> state == DeliveryState.HELD || state == DeliveryState.DELIVERY_DEFERRED;
        case CANCEL, CANCEL_AND_NOTIFY ->
            state == DeliveryState.QUEUED
                || state == DeliveryState.DELIVERY_DEFERRED
                || state == DeliveryState.HELD;
      };
    }

    /** Returns the result for a delivery whose state the operation did not change. */
    private Result unchangedResult(PageBuilder.Row row) {
      if (!ShardReader.isOpen(row.delivery())) {
        return kind == OperationKind.CANCEL && ShardReader.isCancelled(row.delivery())
            ? Result.DONE
            : Result.ENDED;
      }
      if (row.claimed()) {
        return Result.CLAIMED;
      }
      return switch (this) {
        // If the record did not hold the delivery, it was claimed when the record was applied.
        case HOLD -> row.delivery().getState() == DeliveryState.HELD ? Result.DONE : Result.CLAIMED;
        case CANCEL, CANCEL_AND_NOTIFY -> Result.CLAIMED;
        case RESUME -> Result.OTHER;
        case SEND_NOW -> Result.DONE;
      };
    }
  }

  /** Result of an operation for one delivery. */
  public enum Result {
    /** The delivery is in the requested state. */
    DONE,
    /** A node has claimed the delivery, so the operation had no effect. */
    CLAIMED,
    /** The delivery had already ended. */
    ENDED,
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
   * Cancels a delivery that is queued, deferred or held.
   *
   * @param reason author and reason, at most 1,000 characters; stored as the delivery's last reply
   * @throws QueueException if no majority committed the operation before the timeout
   */
  public Result cancel(MessageId id, int seq, String reason) throws QueueException {
    return single(Action.CANCEL, id, seq, reason);
  }

  /**
   * Queues a deferred or held delivery immediately. A queued delivery does not change.
   *
   * @param reason author and reason, at most 1,000 characters
   * @throws QueueException if no majority committed the operation before the timeout
   */
  public Result sendNow(MessageId id, int seq, String reason) throws QueueException {
    return single(Action.SEND_NOW, id, seq, reason);
  }

  private Result single(Action action, MessageId id, int seq, String reason) throws QueueException {
    boolean open =
        seq > 0
            && browser.awaitExists(id)
            && replicas.shards().get(id.shard()).delivery(id, seq).stream()
                .anyMatch(ShardReader::isOpen);
    if (!open) {
      return Result.UNKNOWN;
    }
    List<Changed> changes = apply(action, id, seq, reason);
    Result result = changes.isEmpty() ? Result.UNKNOWN : changes.getFirst().result();
    return result == Result.ENDED || result == Result.OTHER ? Result.UNKNOWN : result;
  }

  /**
   * Applies an operation to all deliveries of a message, or to one of them.
   *
   * @param seq sequence number of one delivery; 0 for all
   * @param reason author and reason, at most 1,000 characters; stored with held deliveries, and as
   *     the last reply of cancelled ones
   * @return the result for each delivery, by sequence number; empty if there is no such message or
   *     delivery
   * @throws QueueException if no majority committed the operation before the timeout; some of the
   *     deliveries may have changed
   */
  public List<Changed> apply(Action action, MessageId id, int seq, String reason)
      throws QueueException {
    List<Changed> changes = new ArrayList<>();
    apply(action, id, seq, reason, changes::add);
    return changes;
  }

  /**
   * Applies an operation like {@link #apply(Action, MessageId, int, String)}, but keeps only one
   * page of deliveries in memory.
   *
   * @param results receives the result for each delivery; may block only for a moment
   */
  public void apply(Action action, MessageId id, int seq, String reason, Consumer<Changed> results)
      throws QueueException {
    if (seq < 0 || !browser.awaitExists(id)) {
      return;
    }
    Shard shard = replicas.shards().get(id.shard());
    RaftGroupHandle group = replicas.groups().get(shard.number() + 1);
    PageOperation operation =
        from -> operationPage(action, id, reason, shard, group, rows(group, id, from, seq));
    if (seq == 0) {
      operationPages(shard, id, operation, results);
    } else {
      operation.apply(seq).forEach(results);
    }
  }

  /** Operation for the page of deliveries that begins at a sequence number. */
  private interface PageOperation {
    List<Changed> apply(int from) throws QueueException;
  }

  private void operationPages(
      Shard shard, MessageId id, PageOperation operation, Consumer<Changed> results)
      throws QueueException {
    if (shard.delivery(id, SMALL + 1).isEmpty()) {
      operation.apply(1).forEach(results);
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
      if (!TURNS.tryAcquire(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
        throw new QueueException(
            Reason.BUSY, "too many messages with many recipients are being changed; try again");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new QueueException(Reason.STOPPING, "interrupted while an operation waited", e);
    }
  }

  /**
   * Changes the time of the first attempt of all deliveries of a message that wait for it.
   *
   * @param reason author of the change, at most 1,000 characters
   * @param results receives the result for each delivery, {@link Result#OTHER} if it is held or was
   *     attempted; may block only for a moment
   * @throws QueueException if no majority committed the change before the timeout, or a node has an
   *     older version; some of the deliveries may have changed
   */
  public void reschedule(MessageId id, Instant sendAt, String reason, Consumer<Changed> results)
      throws QueueException {
    if (browser.awaitExists(id)) {
      Shard shard = replicas.shards().get(id.shard());
      operationPages(shard, id, from -> reschedulePage(shard, id, from, sendAt, reason), results);
    }
  }

  private List<Changed> reschedulePage(
      Shard shard, MessageId id, int from, Instant sendAt, String reason) throws QueueException {
    RaftGroupHandle group = replicas.groups().get(shard.number() + 1);
    RescheduleDeliveries.Builder change =
        RescheduleDeliveries.newBuilder().setSendAtMillis(sendAt.toEpochMilli()).setReason(reason);
    rows(group, id, from, 0).stream()
        .filter(row -> ShardReader.isReschedulable(row.delivery()))
        .forEach(row -> change.addDeliveries(ref(id, row.id().seq())));
    if (change.getDeliveriesCount() > 0) {
      decide(shard, Record.newBuilder().setReschedule(change).build());
    }
    List<Changed> results =
        rows(group, id, from, 0).stream()
            .map(row -> new Changed(listed(row), rescheduled(row, sendAt.toEpochMilli())))
            .toList();
    results.forEach(changed -> log("reschedule", changed, reason));
    return results;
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
        ? Result.CLAIMED
        : Result.OTHER;
  }

  private void decide(Shard shard, Record record) throws QueueException {
    ApplyResult result = replicas.shardClient(shard.number()).decide(record, timeout);
    if (result instanceof ApplyResult.Refused(long index, String detail)) {
      throw new QueueException(Reason.INVALID, detail + " (log index " + index + ")");
    }
  }

  private static List<PageBuilder.Row> rows(
      RaftGroupHandle group, MessageId id, int from, int only) {
    return new ShardReader(group.view())
        .deliveries(id, from, only == 0 ? PAGE : 1).stream()
            .filter(row -> only == 0 || row.id().seq() == only)
            .toList();
  }

  /**
   * Holds or cancels a delivery that this node has claimed, as soon as the claim ends.
   *
   * @param action {@code HOLD} or {@code CANCEL}
   */
  public void applyAfterClaim(Action action, MessageId id, int seq, String reason)
      throws QueueException {
    DeliveryOperation operation =
        DeliveryOperation.newBuilder()
            .setKind(action.kind)
            .setReason(reason)
            .setAfterClaim(true)
            .addDeliveries(ref(id, seq))
            .build();
    decide(replicas.shards().get(id.shard()), Record.newBuilder().setOperation(operation).build());
  }

  private List<Changed> operationPage(
      Action action,
      MessageId id,
      String reason,
      Shard shard,
      RaftGroupHandle group,
      List<PageBuilder.Row> page)
      throws QueueException {
    DeliveryOperation.Builder operation =
        DeliveryOperation.newBuilder()
            .setKind(action.kind)
            .setReason(reason)
            .setNotify(action == Action.CANCEL_AND_NOTIFY);
    for (PageBuilder.Row row : page) {
      // Without a change no log entry is written. Claimed deliveries (state QUEUED) are included,
      // because the claim may have ended since this replica applied it.
      if (action.changes(row.delivery().getState())) {
        operation.addDeliveries(ref(id, row.id().seq()));
      }
    }
    if (operation.getDeliveriesCount() == 0) {
      return page.stream()
          .map(row -> new Changed(listed(row), action.unchangedResult(row)))
          .toList();
    }
    decide(shard, Record.newBuilder().setOperation(operation).build());
    List<Changed> changes = new ArrayList<>(page.size());
    ShardReader rows = new ShardReader(group.view());
    for (PageBuilder.Row before : page) {
      rows.deliveries(id, before.id().seq(), 1).stream()
          .filter(row -> row.id().equals(before.id()))
          .findFirst()
          .ifPresent(row -> changes.add(new Changed(listed(row), result(action, before, row))));
    }
    changes.forEach(changed -> log(action.name().toLowerCase(Locale.ROOT), changed, reason));
    return changes;
  }

  private static void log(String operation, Changed changes, String reason) {
    ListedDelivery delivery = changes.row();
    MESSAGES
        .atInfo()
        .addKeyValue("id", delivery.id().toString())
        .addKeyValue("seq", delivery.seq())
        .addKeyValue("zone", delivery.delivery().getZone())
        .addKeyValue("domain", delivery.delivery().getDomain())
        .addKeyValue("operation", operation)
        .addKeyValue("result", changes.result().name().toLowerCase(Locale.ROOT))
        .addKeyValue("by", reason)
        .log(
            operation.startsWith("cancel") && changes.result() == Result.DONE
                ? "cancelled"
                : "operation");
  }

  /**
   * Returns the result of an operation by the states before and after it. A resumed delivery may
   * have been claimed, or may have ended, since the operation was applied.
   */
  private static Result result(Action action, PageBuilder.Row before, PageBuilder.Row row) {
    boolean resumed =
        switch (action) {
          case RESUME, SEND_NOW ->
              action.changes(before.delivery().getState())
                  && row.delivery().getState() != before.delivery().getState();
          case HOLD, CANCEL, CANCEL_AND_NOTIFY -> false;
        };
    return resumed ? Result.DONE : action.unchangedResult(row);
  }

  private static ListedDelivery listed(PageBuilder.Row row) {
    return new ListedDelivery(row.id().message(), row.id().seq(), row.delivery(), row.claimed());
  }

  private static DeliveryRef ref(MessageId id, int seq) {
    return DeliveryRef.newBuilder().setId(id.toByteString()).setSeq(seq).build();
  }
}
