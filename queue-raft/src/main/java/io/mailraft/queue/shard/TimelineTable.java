package io.mailraft.queue.shard;

import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.NotificationKind;
import io.mailraft.api.log.Outcome;
import io.mailraft.api.log.ReportKind;
import io.mailraft.api.log.TrimHistory;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.EventKind;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredEvent;
import io.mailraft.api.stored.StoredHistory;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.raft.ApplyException;
import io.mailraft.queue.raft.Rows;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.EndedRow;
import io.mailraft.queue.shard.row.EventRow;
import io.mailraft.queue.shard.row.SearchRow;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.queue.store.AppliedPosition;
import io.mailraft.queue.store.Batch;
import io.mailraft.queue.store.ReadView;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Timelines of the messages of a shard, the event stream, and the search index.
 *
 * <p>An event is one row. Its key is the message id and the log position of the event. The timeline
 * of a message is therefore a contiguous range of rows, and writes only append. The acceptance of a
 * message has no event row, because the row of the message contains its data.
 *
 * <p>Each log entry with events has one more row, which lists the messages of these events in
 * order. These rows are the event stream. The search index maps the hash of a sender, recipient or
 * tag to messages.
 *
 * <p>The size of all these rows is counted exactly. They are removed together with their message
 * when the leader proposes it, in the order in which messages ended. The apply thread owns this
 * object; any thread can call {@link #bytes}.
 */
final class TimelineTable {
  /**
   * Maximum number of events of a delivery, not counting its final event. The limit bounds the cost
   * of repeated operator commands.
   */
  static final int EVENTS_MAX = 1_000;

  private final List<MessageId> feed = new ArrayList<>();
  private AppliedPosition at = AppliedPosition.START;
  private boolean changed;
  private volatile long bytes;
  private long feedStart;

  /** Key of the last removed event, while the events of a message are being removed. */
  private Optional<byte[]> lastDropped = Optional.empty();

  void load(ReadView view) {
    feed.clear();
    changed = false;
    lastDropped = Optional.empty();
    StoredHistory row =
        view.get(ShardKeys.SHARD_STATE, ShardKeys.HISTORY_TOTALS)
            .map(TimelineTable::parseHistory)
            .orElseGet(StoredHistory::getDefaultInstance);
    bytes = row.getBytes();
    feedStart = row.getFeedStart();
  }

  /** Returns the size of all rows of timelines, search index and event stream. */
  long bytes() {
    return bytes;
  }

  /** Starts a log entry. */
  void begin(AppliedPosition entry) {
    at = entry;
    feed.clear();
  }

  /** Writes the row of the event stream and the totals at the end of an entry. */
  void write(Batch batch) {
    if (!feed.isEmpty()) {
      byte[] value = EventRow.of(at.stampMillis(), feed);
      batch.put(ShardKeys.EVENT_STREAM, ShardKeys.millis(at.index()), value);
      count(Long.BYTES + value.length);
      feed.clear();
    }
    if (changed) {
      changed = false;
      batch.put(
          ShardKeys.SHARD_STATE,
          ShardKeys.HISTORY_TOTALS,
          StoredHistory.newBuilder().setBytes(bytes).setFeedStart(feedStart).build().toByteArray());
    }
  }

  /**
   * Adds a new message to the event stream and the search index. Returns its row with the position
   * and time of the acceptance.
   */
  StoredMessage accepted(
      MessageId id, StoredMessage message, List<StoredDelivery> deliveries, Batch batch) {
    StoredMessage positioned =
        message.toBuilder()
            .setIndex(at.index())
            .setOrdinal(feed.size())
            .setStampMillis(at.stampMillis())
            .build();
    feed.add(id);
    for (byte[] key : SearchRow.keys(id, message, deliveries)) {
      batch.put(ShardKeys.SEARCH_INDEX, key, ShardKeys.NONE);
      count(key.length);
    }
    return positioned;
  }

  /**
   * Appends an event of a delivery, unless the delivery has reached the maximum.
   *
   * @param before number of events of the delivery so far
   * @param last whether this is the final event, which is always kept
   * @return new number of events of the delivery
   */
  int add(DeliveryId delivery, int before, StoredEvent.Builder event, boolean last, Batch batch) {
    if (before >= EVENTS_MAX && !last) {
      return before;
    }
    byte[] key = ShardKeys.event(delivery.message(), at.index(), feed.size());
    byte[] value =
        event
            .setSeq(delivery.seq())
            .setStampMillis(at.stampMillis())
            .setCut(before >= EVENTS_MAX)
            .build()
            .toByteArray();
    feed.add(delivery.message());
    batch.put(ShardKeys.EVENT, key, value);
    count((long) key.length + value.length);
    return before + 1;
  }

  /**
   * Adds an event without a message. Its row is deleted together with the row of the event stream.
   */
  void addClusterEvent(AddClusterEvent added, Batch batch) {
    byte[] key = ShardKeys.event(MessageId.CLUSTER, at.index(), feed.size());
    byte[] value =
        StoredEvent.newBuilder()
            .setKind(EventKind.EVENT_CLUSTER)
            .setStampMillis(at.stampMillis())
            .setCluster(added)
            .build()
            .toByteArray();
    feed.add(MessageId.CLUSTER);
    batch.put(ShardKeys.EVENT, key, value);
    count((long) key.length + value.length);
  }

  /** Adds the event that a notification about a message was queued. */
  void notified(MessageId id, MessageId notification, NotificationKind kind, Batch batch) {
    byte[] key = ShardKeys.event(id, at.index(), feed.size());
    byte[] value =
        StoredEvent.newBuilder()
            .setKind(EventKind.EVENT_NOTIFIED)
            .setStampMillis(at.stampMillis())
            .setNotification(notification.toByteString())
            .setNotificationKind(kind)
            .build()
            .toByteArray();
    feed.add(id);
    batch.put(ShardKeys.EVENT, key, value);
    count((long) key.length + value.length);
  }

  /** Deletes the events without a message that a row of the event stream contains. */
  private void dropClusterEvents(long index, byte[] row, Batch batch) {
    for (int i = 0; i < EventRow.size(row); i++) {
      if (EventRow.id(row, i).equals(MessageId.CLUSTER)) {
        byte[] key = ShardKeys.event(MessageId.CLUSTER, index, i);
        batch
            .get(ShardKeys.EVENT, key)
            .ifPresent(
                event -> {
                  batch.delete(ShardKeys.EVENT, key);
                  count(-((long) key.length + event.length));
                });
      }
    }
  }

  /** Adds the row of an ended delivery to the size of the history. */
  void ended(byte[] key, byte[] row) {
    count((long) key.length + row.length);
  }

  /** Adjusts the size of the history after a change of the row of an ended delivery. */
  void endedChanged(long bytesBefore, long bytesAfter) {
    count(bytesAfter - bytesBefore);
  }

  static EventKind kind(ReportKind report) {
    return switch (report) {
      case BOUNCE_REPORT -> EventKind.EVENT_BOUNCE_REPORTED;
      case COMPLAINT_REPORT -> EventKind.EVENT_COMPLAINED;
      case UNSUBSCRIBE_REPORT -> EventKind.EVENT_UNSUBSCRIBED;
      case OTHER_REPORT -> EventKind.EVENT_REPORT_RECEIVED;
      case REPORT_KIND_UNSPECIFIED, UNRECOGNIZED ->
          throw new ApplyException(
              "unknown kind of report: a newer version of mailraft wrote this log; start that"
                  + " version");
    };
  }

  /** Creates an event with the details of an attempt. */
  static StoredEvent.Builder attempt(Outcome outcome, int node) {
    StoredEvent.Builder event =
        StoredEvent.newBuilder()
            .setReply(outcome.getReply())
            .setSource(outcome.getSource())
            .setHost(outcome.getHost())
            .setReceiver(outcome.getReceiver())
            .setNode(node)
            .setAddressUnknown(outcome.getAddressUnknown())
            .setCategoryValue(outcome.getCategoryValue());
    if (outcome.hasAttempt()) {
      event.setAttempt(outcome.getAttempt());
    }
    return event;
  }

  static EventKind kind(DeliveryState end) {
    return switch (end) {
      case END_DELIVERED -> EventKind.EVENT_DELIVERED;
      case END_BOUNCED -> EventKind.EVENT_BOUNCED;
      case END_EXPIRED -> EventKind.EVENT_EXPIRED;
      case END_CANCELLED -> EventKind.EVENT_CANCELLED;
      case END_SUPPRESSED -> EventKind.EVENT_SUPPRESSED;
      case QUEUED, DELIVERY_DEFERRED, HELD, DELIVERY_STATE_UNSPECIFIED, UNRECOGNIZED ->
          throw new ApplyException("not a final state: " + end);
    };
  }

  /** Stores the row of an ended message. */
  void messageEnded(MessageId id, StoredMessage message, long stampMillis, Batch batch) {
    byte[] key = ShardKeys.message(id);
    byte[] row = EndedRow.of(message, stampMillis).toByteArray();
    batch.put(ShardKeys.ENDED_MESSAGE, key, row);
    byte[] expiry = ShardKeys.timed(stampMillis, id);
    byte[] recipients = ShardKeys.number(message.getRecipients());
    batch.put(ShardKeys.TIMELINE_EXPIRY, expiry, recipients);
    count((long) key.length + row.length + expiry.length + recipients.length);
  }

  /** Removes the history that the leader selected. Returns the number of removed rows. */
  int trim(TrimHistory record, Batch batch) {
    int limit = record.getLimit();
    return dropTimelines(
            record.getTimelinesFromMillis(),
            record.getTimelinesBeforeMillis(),
            record.getIdsBeforeMillis(),
            limit,
            batch)
        + forgetIds(record.getIdsFromMillis(), record.getIdsBeforeMillis(), limit, batch)
        + trimFeed(record.getFeedFromIndex(), record.getFeedBeforeIndex(), limit, batch);
  }

  private int dropTimelines(
      long fromMillis, long beforeMillis, long idsBeforeMillis, int limit, Batch batch) {
    List<byte[]> keys = new ArrayList<>();
    int[] weight = {0};
    batch.scan(
        ShardKeys.TIMELINE_EXPIRY,
        ShardKeys.millis(fromMillis),
        ShardKeys.millis(beforeMillis),
        (key, value) -> {
          keys.add(key);
          weight[0] += Math.max(1, ShardKeys.number(value));
          return weight[0] < limit;
        });
    int dropped = 0;
    int events = 0;
    for (byte[] key : keys) {
      // An earlier record in the same entry may have removed the row. Scans do not see changes of
      // the current batch.
      if (batch.get(ShardKeys.TIMELINE_EXPIRY, key).isEmpty()) {
        continue;
      }
      events += dropEvents(ShardKeys.lastMessage(key), limit - events, batch);
      if (events >= limit) {
        // A message with many recipients and many attempts can have millions of events. The next
        // record continues with it.
        break;
      }
      drop(key, ShardKeys.firstMillis(key) < idsBeforeMillis, batch);
      dropped++;
    }
    return dropped + events;
  }

  /**
   * Removes up to {@code limit} events of a message, oldest first, and returns their number. The
   * next call continues at the last removed key. Otherwise each record would scan the tombstones of
   * the records before it.
   */
  private int dropEvents(MessageId id, int limit, Batch batch) {
    byte[] first = ShardKeys.eventFirst(id);
    byte[] end = ShardKeys.eventEnd(id);
    byte[] from =
        lastDropped
            .filter(row -> Arrays.compareUnsigned(row, first) >= 0)
            .filter(row -> Arrays.compareUnsigned(row, end) < 0)
            .orElse(first);
    int[] dropped = {0};
    batch.scan(
        ShardKeys.EVENT,
        from,
        end,
        (event, value) -> {
          lastDropped = Optional.of(event);
          if (batch.get(ShardKeys.EVENT, event).isPresent()) {
            batch.delete(ShardKeys.EVENT, event);
            count(-((long) event.length + value.length));
            dropped[0]++;
          }
          return dropped[0] < limit;
        });
    return dropped[0];
  }

  /** Removes all rows of an ended message except its events. */
  private void drop(byte[] expiry, boolean dropId, Batch batch) {
    MessageId id = ShardKeys.lastMessage(expiry);
    byte[] key = ShardKeys.message(id);
    byte[] row =
        batch
            .get(ShardKeys.ENDED_MESSAGE, key)
            .orElseThrow(() -> new ApplyException("missing row of ended message " + id));
    StoredMessage message = EndedRow.parse(id, row);
    List<StoredDelivery> deliveries = new ArrayList<>();
    for (int seq = 1; seq <= message.getRecipients(); seq++) {
      DeliveryId delivery = new DeliveryId(id, seq);
      byte[] deliveryKey = ShardKeys.delivery(delivery);
      StoredDelivery found =
          DeliveryTable.find(delivery, batch)
              .orElseThrow(() -> new ApplyException("missing row of delivery " + delivery));
      deliveries.add(found);
      batch.delete(ShardKeys.DELIVERY, deliveryKey);
      count(-((long) deliveryKey.length + found.getSerializedSize()));
    }
    for (byte[] searchKey : SearchRow.keys(id, message, deliveries)) {
      batch.delete(ShardKeys.SEARCH_INDEX, searchKey);
      count(-searchKey.length);
    }
    batch.delete(ShardKeys.TIMELINE_EXPIRY, expiry);
    batch.delete(ShardKeys.ENDED_MESSAGE, key);
    count(-((long) expiry.length + Integer.BYTES + key.length + row.length));
    if (!dropId) {
      long ended = message.getEndedMillis();
      batch.put(
          ShardKeys.ENDED_MESSAGE,
          key,
          StoredMessage.newBuilder().setEndedMillis(ended).build().toByteArray());
      batch.put(ShardKeys.ENDED_EXPIRY, ShardKeys.timed(ended, id), ShardKeys.NONE);
    }
  }

  private static int forgetIds(long fromMillis, long beforeMillis, int limit, Batch batch) {
    List<byte[]> keys = new ArrayList<>();
    batch.scan(
        ShardKeys.ENDED_EXPIRY,
        ShardKeys.millis(fromMillis),
        ShardKeys.millis(beforeMillis),
        (key, value) -> {
          keys.add(key);
          return keys.size() < limit;
        });
    int forgotten = 0;
    for (byte[] key : keys) {
      if (batch.get(ShardKeys.ENDED_EXPIRY, key).isPresent()) {
        batch.delete(ShardKeys.ENDED_EXPIRY, key);
        batch.delete(ShardKeys.ENDED_MESSAGE, ShardKeys.message(ShardKeys.lastMessage(key)));
        forgotten++;
      }
    }
    return forgotten;
  }

  private int trimFeed(long fromIndex, long beforeIndex, int limit, Batch batch) {
    int[] trimmed = {0};
    long[] next = {beforeIndex};
    batch.scan(
        ShardKeys.EVENT_STREAM,
        ShardKeys.millis(fromIndex),
        ShardKeys.millis(beforeIndex),
        (key, value) -> {
          if (batch.get(ShardKeys.EVENT_STREAM, key).isPresent()) {
            batch.delete(ShardKeys.EVENT_STREAM, key);
            count(-((long) key.length + value.length));
            dropClusterEvents(ShardKeys.firstMillis(key), value, batch);
            trimmed[0]++;
          }
          if (trimmed[0] < limit) {
            return true;
          }
          next[0] = ByteBuffer.wrap(key).getLong() + 1;
          return false;
        });
    if (next[0] > feedStart) {
      feedStart = next[0];
      changed = true;
    }
    return trimmed[0];
  }

  private void count(long change) {
    long after = bytes + change;
    if (after < 0) {
      throw new ApplyException("the size of the message history would be negative: " + after);
    }
    bytes = after;
    changed = true;
  }

  static StoredHistory parseHistory(byte[] row) {
    return Rows.parse(
        StoredHistory.parser(), row, "the row with the totals of the message history");
  }

  static StoredEvent parse(MessageId id, byte[] row) {
    return Rows.parse(StoredEvent.parser(), row, "an event of message", id);
  }

  /**
   * Returns the row of an ended message; empty if none is stored. After the timeline was removed,
   * the row contains only the time at which the message ended.
   */
  static Optional<StoredMessage> findEnded(MessageId id, ReadView view) {
    return view.get(ShardKeys.ENDED_MESSAGE, ShardKeys.message(id))
        .map(row -> EndedRow.parse(id, row));
  }
}
