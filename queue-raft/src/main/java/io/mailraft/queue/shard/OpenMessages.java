package io.mailraft.queue.shard;

import io.mailraft.api.log.DeliveryOperation;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Others;
import io.mailraft.api.log.QueuePriority;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.Record;
import io.mailraft.api.log.StoreChunk;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.queue.model.Chunk;
import io.mailraft.queue.model.ClaimedDelivery;
import io.mailraft.queue.model.Flows;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.claim.DeliveryAge;
import io.mailraft.queue.shard.row.ContentRow;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.StoreException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Reader of the open messages of a shard as log records that store them again. Deliveries that have
 * ended keep their numbers, because return paths and applications refer to them.
 *
 * @param damaged returns the error for a description of damaged content
 * @param view state that does not change between reads
 */
public record OpenMessages(Function<String, StoreException> damaged, ReadView view) {

  /** Returns the next messages in the order of their ids. */
  public List<MessageId> list(Optional<MessageId> after, int limit) {
    byte[] from = after.map(ShardKeys::message).map(ShardKeys::after).orElse(new byte[0]);
    List<MessageId> ids = new ArrayList<>();
    view.scan(
        ShardKeys.MESSAGE,
        from,
        ShardKeys.end(),
        (key, value) -> {
          ids.add(ShardKeys.lastMessage(key));
          return ids.size() < limit;
        });
    return ids;
  }

  /**
   * Returns the record that makes a message visible. A message with one chunk has its content in
   * the record. Empty if all deliveries have ended.
   *
   * @param countedBefore log index before which the statistics contain the events of the shard
   */
  public Optional<Record> message(MessageId id, long countedBefore) {
    StoredMessage message = MessageTable.find(id, view).orElseThrow();
    StoreMessage.Builder record =
        StoreMessage.newBuilder()
            .setId(id.toByteString())
            .setEnvelope(envelope(message, countedBefore))
            .setBodyBytes(message.getBodyBytes());
    Map<DeliveryId, DeliveryOperation> pending =
        new ShardReader(view).pendingOperations(id, 1, message.getRecipients());
    for (int seq = 1; seq <= message.getRecipients(); seq++) {
      DeliveryId delivery = new DeliveryId(id, seq);
      StoredDelivery row = DeliveryTable.find(delivery, view).orElseThrow();
      DeliveryOperation operation =
          pending.getOrDefault(delivery, DeliveryOperation.getDefaultInstance());
      record.addRecipients(recipient(seq, message.getEnvelope(), withOperation(operation, row)));
    }
    if (record.getRecipientsList().stream().allMatch(recipient -> recipient.getEnded() != 0)) {
      return Optional.empty();
    }
    if (message.getChunks() == 1) {
      Chunk chunk = content(id, 0);
      record.setBody(chunk.bytes()).setCompressed(chunk.compressed());
    } else {
      record.setChunks(message.getChunks());
    }
    return Optional.of(Record.newBuilder().setStoreMessage(record).build());
  }

  /** Returns the open deliveries of a result of {@link #message}, as if they were claimed now. */
  public static List<ClaimedDelivery> deliveries(StoreMessage record, long nowMillis) {
    Envelope envelope = record.getEnvelope();
    AppliedPosition accepted = new AppliedPosition(0, 0, envelope.getAcceptedMillis());
    StoredMessage message =
        StoredMessage.newBuilder()
            .setEnvelope(envelope)
            .setBodyBytes(record.getBodyBytes())
            .setRecipients(record.getRecipientsCount())
            .setStampMillis(accepted.stampMillis())
            .build();
    return record.getRecipientsList().stream()
        .filter(recipient -> recipient.getEnded() == 0)
        .map(recipient ->
            new ClaimedDelivery(
                MessageId.of(record.getId()),
                recipient.getSeq(),
                0,
                message,
                MessageTable.row(recipient, envelope, accepted),
                nowMillis - DeliveryAge.startMillis(message),
                0,
                Others.NO_OTHERS))
        .toList();
  }

  /** Returns a record with a chunk of a large message. */
  public Record chunk(MessageId id, int number) {
    Chunk chunk = content(id, number);
    return Record.newBuilder()
        .setStoreChunk(
            StoreChunk.newBuilder()
                .setId(id.toByteString())
                .setNumber(number)
                .setBody(chunk.bytes())
                .setCompressed(chunk.compressed()))
        .build();
  }

  private Chunk content(MessageId id, int number) {
    byte[] row = view.get(ShardKeys.BODY, ShardKeys.body(id, number)).orElseThrow();
    return ContentRow.chunk(id, number, row)
        .orElseThrow(
            () -> damaged.apply("wrong checksum of chunk " + number + " of message " + id));
  }

  /** The notification that a message contains is closed. Each recipient has its time of sending. */
  private static Envelope envelope(StoredMessage message, long countedBefore) {
    Envelope envelope = message.getEnvelope();
    return envelope.toBuilder()
        .clearNotification()
        .clearSendAtMillis()
        .setCounted(envelope.getCounted() || message.getIndex() < countedBefore)
        .build();
  }

  /** Returns the row of a claimed delivery with its pending operation applied (I10). */
  private static StoredDelivery withOperation(DeliveryOperation operation, StoredDelivery row) {
    return switch (operation.getKind()) {
      case CANCEL -> row.toBuilder().setState(DeliveryState.END_CANCELLED).build();
      case BOUNCE -> row.toBuilder().setState(DeliveryState.END_BOUNCED).build();
      case HOLD ->
          row.toBuilder().setState(DeliveryState.HELD).setHeldReason(operation.getReason()).build();
      case MOVE -> row.toBuilder().setZone(operation.getZone()).build();
      default -> row;
    };
  }

  private static Recipient recipient(int seq, Envelope envelope, StoredDelivery row) {
    boolean isOpen = DeliveryTable.isOpen(row.getState());
    boolean later = isOpen && row.getSinceMillis() == DeliveryTable.NOT_YET;
    return Recipient.newBuilder()
        .setSeq(seq)
        .setEnded(isOpen ? 0 : row.getStateValue())
        .setAddress(row.getAddress())
        .setZone(row.getZone())
        .setDomain(row.getDomain())
        .setNotify(row.getNotify())
        .setOriginal(row.getOriginal())
        .setCopy(row.getCopy())
        .setPriority(
            Flows.priority(row.getPriority()) == Flows.priority(envelope.getPriority())
                ? QueuePriority.QUEUE_PRIORITY_UNSPECIFIED
                : Flows.stored(Flows.priority(row.getPriority())))
        .setSendAtMillis(later ? DeliveryAge.sendAtMillis(row, envelope) : 0)
        .setHeld(row.getState() == DeliveryState.HELD ? "held: " + row.getHeldReason() : "")
        .build();
  }
}
