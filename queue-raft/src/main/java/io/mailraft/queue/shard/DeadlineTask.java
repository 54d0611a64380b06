package io.mailraft.queue.shard;

import io.mailraft.api.log.DeliveryOperation;
import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.OperationKind;
import io.mailraft.api.log.Record;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.OwnerFilter;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.store.ReadView;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Periodic task of the leader of a shard. Expires the open deliveries of messages whose time is
 * over ({@code deliverBy}), whatever they wait for. Claimed deliveries end by the outcome of their
 * attempt.
 */
final class DeadlineTask {
  private static final int BATCH = 1_000;

  /**
   * Time before the last run from which deadlines are read again, because a message can be stored
   * after its deadline.
   */
  private static final long LATE_MILLIS = 600_000;

  private final ReadView view;
  private final LongSupplier nowMillis;
  private final UnattemptedExpiryTask.Proposer proposer;

  /** Skips the tombstones of ended messages. */
  private long fromMillis;

  /**
   * @param nowMillis current log time, as estimated by the leader
   */
  DeadlineTask(ReadView view, LongSupplier nowMillis, UnattemptedExpiryTask.Proposer proposer) {
    this.view = view;
    this.nowMillis = nowMillis;
    this.proposer = proposer;
  }

  void run() throws InterruptedException {
    long now = nowMillis.getAsLong();
    long[] first = {now - LATE_MILLIS};
    byte[][] from = {ShardKeys.millis(Math.max(0, fromMillis))};
    List<MessageId> late = new ArrayList<>();
    do {
      late.clear();
      view.scan(
          ShardKeys.DEADLINE,
          from[0],
          ShardKeys.millis(now + 1),
          (key, value) -> {
            late.add(ShardKeys.lastMessage(key));
            first[0] = Math.min(first[0], ShardKeys.firstMillis(key));
            from[0] = ShardKeys.after(key);
            return late.size() < BATCH;
          });
      for (MessageId id : late) {
        if (!expire(id)) {
          return;
        }
      }
    } while (late.size() == BATCH);
    fromMillis = first[0];
  }

  private boolean expire(MessageId id) throws InterruptedException {
    Optional<StoredMessage> message = MessageTable.find(id, view);
    if (message.isEmpty()) {
      return true;
    }
    DeliveryOperation.Builder operation = operation(message.get());
    for (int seq = 1; seq <= OwnerFilter.ownDeliveries(message.get()); seq++) {
      DeliveryId delivery = new DeliveryId(id, seq);
      if (DeliveryTable.find(delivery, view)
              .filter(row -> DeliveryTable.isOpen(row.getState()))
              .isPresent()
          && view.get(ShardKeys.CLAIM, ShardKeys.delivery(delivery)).isEmpty()) {
        operation.addDeliveries(DeliveryRef.newBuilder().setId(id.toByteString()).setSeq(seq));
      }
      if (operation.getDeliveriesCount() == BATCH) {
        if (!commit(operation)) {
          return false;
        }
        operation = operation(message.get());
      }
    }
    return operation.getDeliveriesCount() == 0 || commit(operation);
  }

  private boolean commit(DeliveryOperation.Builder operation) throws InterruptedException {
    boolean committed = proposer.commit(Record.newBuilder().setOperation(operation));
    if (committed) {
      operation
          .getDeliveriesList()
          .forEach(ref ->
              UnattemptedExpiryTask.log(ShardStateMachine.idOf(ref), operation.getReason(), view));
    }
    return committed;
  }

  private static DeliveryOperation.Builder operation(StoredMessage message) {
    return DeliveryOperation.newBuilder()
        .setKind(OperationKind.EXPIRE_AT_DEADLINE)
        .setReason(
            "451 4.4.7 Not delivered by "
                + Instant.ofEpochMilli(message.getEnvelope().getDeliverByMillis())
                + " (deliverBy)");
  }
}
