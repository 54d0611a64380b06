package io.mailraft.queue.shard;

import com.google.protobuf.ByteString;
import io.mailraft.api.link.Refused.Reason;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.NotificationKind;
import io.mailraft.api.log.NotificationRef;
import io.mailraft.api.log.Recipient;
import io.mailraft.api.log.StoreChunk;
import io.mailraft.api.log.StoreMessage;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.api.stored.StoredUpload;
import io.mailraft.queue.model.Chunk;
import io.mailraft.queue.model.Flows;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.OwnerFilter;
import io.mailraft.queue.shard.row.ContentRow;
import io.mailraft.queue.shard.row.CountJournal;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.EndedRow;
import io.mailraft.queue.shard.row.ForwardedBytes;
import io.mailraft.queue.shard.row.ScheduledCopies;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.queue.traffic.TrafficRecorder;
import io.mailraft.replication.raft.ApplyException;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.Rows;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.Table;
import io.mailraft.runtime.flow.Sender;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;

/**
 * Messages of a shard: uploads in progress, open messages, and the ids of ended messages.
 *
 * <p>A message becomes visible when its {@code StoreMessage} record is applied. That record is
 * rejected unless every chunk is stored (I3). The id of a message stays known for some time after
 * the message ended, so a repeated submission changes nothing. Another message with that id is
 * refused: a node can repeat ids if its disk was set back.
 */
final class MessageTable {
  /** Maximum number of recipients of a message, independent of the limits of the listeners. */
  static final int RECIPIENTS_MAX = 1_000_000;

  /** Maximum number of chunks of a message: 64 GiB if all chunks are full. */
  static final int CHUNKS_MAX = 65_536;

  private static final Set<Integer> FINAL_STATES =
      Set.of(
          DeliveryState.END_DELIVERED_VALUE,
          DeliveryState.END_BOUNCED_VALUE,
          DeliveryState.END_EXPIRED_VALUE,
          DeliveryState.END_CANCELLED_VALUE,
          DeliveryState.END_SUPPRESSED_VALUE);

  private final int shard;
  private final DeliveryTable deliveries;
  private final TimelineTable timelines;
  private final CountJournal counts;
  private final TrafficRecorder traffic;

  MessageTable(
      int shard,
      DeliveryTable deliveries,
      TimelineTable timelines,
      CountJournal counts,
      TrafficRecorder traffic) {
    this.counts = counts;
    this.traffic = traffic;
    this.shard = shard;
    this.deliveries = deliveries;
    this.timelines = timelines;
  }

  /** Stores a message. Returns the reason if the record is rejected. */
  Optional<ApplyResult> store(StoreMessage record, AppliedPosition at, Batch batch) {
    long stampMillis = at.stampMillis();
    MessageId id = MessageId.of(record.getId());
    Optional<StoredMessage> known = find(id, batch).or(() -> TimelineTable.findEnded(id, batch));
    if (known.isPresent()) {
      return isRepetition(record, known.get()) ? Optional.empty() : idTaken(id, at);
    }
    Optional<String> problem = check(id, record);
    if (problem.isPresent()) {
      return Optional.of(new ApplyResult.Refused(at.index(), problem.get()));
    }
    int chunks = record.getChunks();
    byte[] uploadKey = ShardKeys.message(id);
    if (chunks == 0) {
      chunks = 1;
      if (batch.contains(ShardKeys.UPLOAD, uploadKey)) {
        return idTaken(id, at);
      }
      batch.put(
          ShardKeys.BODY,
          ShardKeys.body(id, 0),
          ContentRow.of(id, 0, new Chunk(record.getBody(), record.getCompressed())));
    } else {
      BitSet stored = upload(id, batch).map(MessageTable::chunksOf).orElseGet(BitSet::new);
      if (chunks > 0 && stored.length() > chunks) {
        return idTaken(id, at);
      }
      if (stored.cardinality() != chunks || stored.length() != chunks) {
        // If chunks are missing, they were removed because the upload was idle for too long, and
        // the client can start again.
        return Optional.of(
            new ApplyResult.Refused(
                at.index(),
                stored.cardinality() < chunks ? Reason.CHUNKS_GONE : Reason.INVALID,
                "message " + id + " needs " + chunks + " chunks, stored: " + stored.cardinality()));
      }
      batch.delete(ShardKeys.UPLOAD, uploadKey);
    }
    // Compared with the timestamp of the entry, which is the same on every replica. Apply must not
    // read a clock.
    List<StoredDelivery> rows =
        record.getRecipientsList().stream()
            .map(recipient -> row(recipient, record.getEnvelope(), at))
            .toList();
    // In a restored message, only copies may be open.
    boolean hasOpenOwn =
        rows.stream().anyMatch(row -> !row.getCopy() && DeliveryTable.isOpen(row.getState()));
    StoredMessage message =
        StoredMessage.newBuilder()
            .setEnvelope(record.getEnvelope())
            .setChunks(chunks)
            .setBodyBytes(record.getBodyBytes())
            .setRecipients(rows.size())
            .setCopies((int) rows.stream().filter(StoredDelivery::getCopy).count())
            .setOwnEndedMillis(hasOpenOwn ? 0 : stampMillis)
            .build();
    StoredMessage positioned = timelines.accepted(id, message, rows, batch);
    batch.put(ShardKeys.MESSAGE, uploadKey, positioned.toByteArray());
    ForwardedBytes.onStored(message, batch);
    if (!record.getEnvelope().getNotify().isEmpty()
        && stampMillis - id.millis() > DelayCheckTask.UPLOAD_MILLIS_MAX) {
      batch.put(ShardKeys.DELAY_CHECK, ShardKeys.timed(stampMillis, id), ShardKeys.NONE);
    }
    long deliverBy = record.getEnvelope().getDeliverByMillis();
    if (deliverBy > 0 && hasOpenOwn) {
      batch.put(ShardKeys.DEADLINE, ShardKeys.timed(deliverBy, id), ShardKeys.NONE);
    }
    if (rows.size() > 1) {
      batch.put(ShardKeys.OPEN_COUNT, uploadKey, ShardKeys.number(openRecipients(record)));
    }
    for (int i = 0; i < rows.size(); i++) {
      DeliveryId delivery = new DeliveryId(id, i + 1);
      if (record.getRecipients(i).getEnded() != 0) {
        deliveries.createEnded(delivery, rows.get(i), batch);
        continue;
      }
      if (!record.getEnvelope().getCounted() || at.level() < 2) {
        traffic.accepted(rows.get(i).getZone());
        counts.accepted(record.getEnvelope(), rows.get(i), batch);
      }
      if (rows.get(i).getState() == DeliveryState.DELIVERY_DEFERRED) {
        deliveries.createDeferred(delivery, rows.get(i), batch);
      } else {
        deliveries.create(delivery, rows.get(i), batch);
      }
      String held = record.getRecipients(i).getHeld();
      if (!held.isEmpty()) {
        deliveries.hold(delivery, held, at, batch);
      }
    }
    return Optional.empty();
  }

  /** Returns whether the record is the one that has stored the message with its id. */
  private static boolean isRepetition(StoreMessage record, StoredMessage known) {
    Envelope envelope = record.getEnvelope();
    if (known.hasFingerprint()) {
      return known.getFingerprint() == EndedRow.fingerprint(envelope, record.getBodyBytes());
    }
    if (known.getEndedMillis() != 0 && EndedRow.isBare(known)) {
      // Below format level 2, the row has only the time of the end. A repeated record was accepted
      // before that time.
      return record.getRecipientsCount() > 0
          && envelope.getAcceptedMillis() <= known.getEndedMillis();
    }
    return envelope.getAcceptedMillis() == known.getEnvelope().getAcceptedMillis()
        && record.getBodyBytes() == known.getBodyBytes()
        && envelope.getNotification().equals(known.getEnvelope().getNotification());
  }

  /** The refusal is temporary, because the next submission gets another id. */
  private static Optional<ApplyResult> idTaken(MessageId id, AppliedPosition at) {
    return Optional.of(
        new ApplyResult.Refused(
            at.index(), Reason.BUSY, "the id " + id + " belongs to another message; try again"));
  }

  private static int openRecipients(StoreMessage record) {
    return (int)
        record.getRecipientsList().stream().filter(recipient -> recipient.getEnded() == 0).count();
  }

  /** Creates the row of a new delivery. */
  static StoredDelivery row(Recipient recipient, Envelope envelope, AppliedPosition at) {
    long stampMillis = at.stampMillis();
    long messageMillis = envelope.getSendAtMillis();
    boolean leavesAtOnce = recipient.getCopy() && at.level() < ScheduledCopies.LEVEL;
    long earliest = leavesAtOnce ? Math.min(messageMillis, stampMillis) : messageMillis;
    long later = Math.max(earliest, recipient.getSendAtMillis());
    boolean isOpen = recipient.getEnded() == 0;
    long sendAtMillis = isOpen && later > stampMillis ? later : 0;
    DeliveryState state =
        sendAtMillis == 0 ? DeliveryState.QUEUED : DeliveryState.DELIVERY_DEFERRED;
    return StoredDelivery.newBuilder()
        .setAddress(recipient.getAddress())
        .setZone(recipient.getZone())
        .setDomain(recipient.getDomain())
        .setStateValue(isOpen ? state.getNumber() : recipient.getEnded())
        .setNextMillis(sendAtMillis)
        .setSendAtMillis(later != messageMillis ? later : 0)
        .setNotify(recipient.getNotify())
        .setOriginal(recipient.getOriginal())
        .setSender(isOpen ? Flows.sender(envelope, recipient).text() : "")
        .setCopy(recipient.getCopy())
        .setPriority(DeliveryTable.stored(Flows.priority(envelope, recipient)))
        .build();
  }

  private Optional<String> check(MessageId id, StoreMessage record) {
    int recipients = record.getRecipientsCount();
    if (id.shard() != shard) {
      return Optional.of("message " + id + " belongs to shard " + id.shard() + ", not " + shard);
    }
    if (recipients == 0 || recipients > RECIPIENTS_MAX) {
      return Optional.of(
          "message " + id + " has " + recipients + " recipients; allowed: 1 to " + RECIPIENTS_MAX);
    }
    Sender sender = Flows.sender(record.getEnvelope());
    if (sender.text().indexOf('\0') >= 0 || sender.domain().indexOf(' ') >= 0) {
      return Optional.of(
          "the account or sender domain of message " + id + " has an invalid character");
    }
    if (record.getChunks() < 0 || record.getChunks() > CHUNKS_MAX) {
      return Optional.of("message " + id + " has more than " + CHUNKS_MAX + " chunks");
    }
    for (int i = 0; i < recipients; i++) {
      Recipient recipient = record.getRecipients(i);
      if (recipient.getSeq() != i + 1) {
        return Optional.of("the recipients of message " + id + " are not numbered 1, 2, 3, ...");
      }
      if (recipient.getZone().indexOf('\0') >= 0 || recipient.getDomain().indexOf('\0') >= 0) {
        return Optional.of("a zone or domain of message " + id + " contains NUL");
      }
      if (i > 0 && record.getRecipients(i - 1).getCopy() && !recipient.getCopy()) {
        return Optional.of("the copies of message " + id + " are not its last recipients");
      }
      if (recipient.getEnded() != 0 && !FINAL_STATES.contains(recipient.getEnded())) {
        return Optional.of("a recipient of message " + id + " has an unknown final state");
      }
    }
    return openRecipients(record) == 0
        ? Optional.of("message " + id + " has no open delivery")
        : Optional.empty();
  }

  /** Stores a chunk of an upload. Returns the reason if the record is rejected. */
  Optional<ApplyResult> storeChunk(StoreChunk record, AppliedPosition at, Batch batch) {
    MessageId id = MessageId.of(record.getId());
    if (isKnown(id, batch)) {
      return Optional.empty();
    }
    int number = record.getNumber();
    if (number < 0 || number >= CHUNKS_MAX) {
      return Optional.of(
          new ApplyResult.Refused(
              at.index(), "message " + id + " has more than " + CHUNKS_MAX + " chunks"));
    }
    byte[] key = ShardKeys.body(id, number);
    byte[] row = ContentRow.of(id, number, new Chunk(record.getBody(), record.getCompressed()));
    BitSet stored = upload(id, batch).map(MessageTable::chunksOf).orElseGet(BitSet::new);
    if (stored.get(number)) {
      boolean isSame =
          batch.get(ShardKeys.BODY, key).filter(known -> Arrays.equals(known, row)).isPresent();
      return isSame ? Optional.empty() : idTaken(id, at);
    }
    stored.set(number);
    batch.put(ShardKeys.BODY, key, row);
    batch.put(
        ShardKeys.UPLOAD,
        ShardKeys.message(id),
        StoredUpload.newBuilder()
            .setChunks(ByteString.copyFrom(stored.toByteArray()))
            .setLastMillis(at.stampMillis())
            .build()
            .toByteArray());
    return Optional.empty();
  }

  /** Removes all chunks of an upload. Returns false if there are none. */
  boolean dropUpload(MessageId id, Batch batch) {
    Optional<StoredUpload> upload = upload(id, batch);
    if (upload.isEmpty()) {
      return false;
    }
    chunksOf(upload.get()).stream()
        .forEach(number -> batch.delete(ShardKeys.BODY, ShardKeys.body(id, number)));
    batch.delete(ShardKeys.UPLOAD, ShardKeys.message(id));
    return true;
  }

  /**
   * Counts an ended delivery. The message ends with its last delivery, or with the last open
   * notification after it, because notifications contain a part of the message.
   *
   * @param row row of the delivery
   * @param kind what the sender is notified of, if notifications were requested
   * @return row of the message before this change
   */
  StoredMessage deliveryEnded(
      DeliveryId delivery,
      StoredDelivery row,
      Optional<NotificationKind> kind,
      long stampMillis,
      Batch batch) {
    MessageId id = delivery.message();
    StoredMessage message = row(id, batch);
    boolean added =
        kind.isPresent() && NotificationTable.isRequested(kind.get(), message.getEnvelope(), row);
    if (added) {
      NotificationTable.add(delivery, kind.get(), stampMillis, batch);
    }
    byte[] key = ShardKeys.message(id);
    if (message.getRecipients() > 1) {
      byte[] count =
          batch
              .get(ShardKeys.OPEN_COUNT, key)
              .orElseThrow(
                  () -> new ApplyException("missing count of open deliveries of message " + id));
      int open = ShardKeys.number(count) - 1;
      if (open > 0) {
        batch.put(ShardKeys.OPEN_COUNT, key, ShardKeys.number(open));
        if (!row.getCopy()
            && open <= message.getCopies()
            && open == openCopies(id, message, batch)) {
          replace(id, message.toBuilder().setOwnEndedMillis(stampMillis).build(), batch);
          removeDeadline(id, message, batch);
        }
        return message;
      }
      batch.delete(ShardKeys.OPEN_COUNT, key);
    }
    // Most messages have one recipient and no notification. They need no read.
    boolean mayBeNotified = added || row.getDelayNotified() || message.getRecipients() > 1;
    if (!mayBeNotified || !NotificationTable.stopCollecting(id, stampMillis, batch)) {
      end(id, message, stampMillis, batch);
    }
    return message;
  }

  /** Replaces the row of an open message. */
  static void replace(MessageId id, StoredMessage message, Batch batch) {
    byte[] key = ShardKeys.message(id);
    // The table allows only one value of a key between two removals.
    batch.delete(ShardKeys.MESSAGE, key);
    batch.put(ShardKeys.MESSAGE, key, message.toByteArray());
  }

  private static long openCopies(MessageId id, StoredMessage message, ReadView view) {
    return IntStream.rangeClosed(OwnerFilter.ownDeliveries(message) + 1, message.getRecipients())
        .mapToObj(seq -> DeliveryTable.find(new DeliveryId(id, seq), view))
        .flatMap(Optional::stream)
        .filter(copy -> DeliveryTable.isOpen(copy.getState()))
        .count();
  }

  private static void removeDeadline(MessageId id, StoredMessage message, Batch batch) {
    long deliverBy = message.getEnvelope().getDeliverByMillis();
    if (deliverBy > 0) {
      batch.delete(ShardKeys.DEADLINE, ShardKeys.timed(deliverBy, id));
    }
  }

  private static StoredMessage row(MessageId id, ReadView view) {
    return find(id, view).orElseThrow(() -> new ApplyException("missing row of message " + id));
  }

  /**
   * Closes a notification.
   *
   * @param notification message with the notification; empty if there is none
   * @return whether the notification was open
   */
  boolean closeNotification(
      NotificationRef ref, Optional<MessageId> notification, long stampMillis, Batch batch) {
    MessageId id = MessageId.of(ref.getId());
    NotificationTable.Closed closed = NotificationTable.close(ref, batch);
    if (closed != NotificationTable.Closed.REJECTED) {
      notification.ifPresent(stored -> timelines.notified(id, stored, ref.getKind(), batch));
    }
    if (closed == NotificationTable.Closed.MESSAGE_ENDS) {
      end(id, row(id, batch), stampMillis, batch);
    }
    return closed != NotificationTable.Closed.REJECTED;
  }

  private void end(MessageId id, StoredMessage message, long stampMillis, Batch batch) {
    batch.delete(ShardKeys.MESSAGE, ShardKeys.message(id));
    ForwardedBytes.onEnded(message, batch);
    removeDeadline(id, message, batch);
    for (int chunk = 0; chunk < message.getChunks(); chunk++) {
      batch.delete(ShardKeys.BODY, ShardKeys.body(id, chunk));
    }
    timelines.messageEnded(id, message, stampMillis, batch);
  }

  private static boolean isKnown(MessageId id, ReadView view) {
    byte[] key = ShardKeys.message(id);
    return view.contains(ShardKeys.MESSAGE, key) || view.contains(ShardKeys.ENDED_MESSAGE, key);
  }

  /** Returns whether there is any message, open or ended. */
  static boolean hasRows(ReadView view) {
    AtomicBoolean found = new AtomicBoolean();
    for (Table table : List.of(ShardKeys.MESSAGE, ShardKeys.ENDED_MESSAGE)) {
      view.scan(
          table,
          new byte[0],
          new byte[] {(byte) 0xff},
          (key, value) -> {
            found.set(true);
            return false;
          });
    }
    return found.get();
  }

  static Optional<StoredMessage> find(MessageId id, ReadView view) {
    return view.get(ShardKeys.MESSAGE, ShardKeys.message(id))
        .map(bytes -> Rows.parse(StoredMessage.parser(), bytes, "row of message", id));
  }

  private static Optional<StoredUpload> upload(MessageId id, ReadView view) {
    return view.get(ShardKeys.UPLOAD, ShardKeys.message(id)).map(bytes -> parseUpload(id, bytes));
  }

  static StoredUpload parseUpload(MessageId id, byte[] bytes) {
    return Rows.parse(StoredUpload.parser(), bytes, "row of upload", id);
  }

  private static BitSet chunksOf(StoredUpload upload) {
    return BitSet.valueOf(ByteBuffer.wrap(upload.getChunks().toByteArray()));
  }
}
