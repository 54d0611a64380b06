package io.mailraft.queue.shard;

import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.api.log.NotificationKind;
import io.mailraft.api.log.Outcome;
import io.mailraft.api.log.ReportKind;
import io.mailraft.api.log.TrimHistory;
import io.mailraft.api.log.TrimTimelines;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.EventKind;
import io.mailraft.api.stored.StoredAccountHistory;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredEvent;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.MessageOwner;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.EndedRow;
import io.mailraft.queue.shard.row.EventStreamTable;
import io.mailraft.queue.shard.row.HistoryTotals;
import io.mailraft.queue.shard.row.SearchRow;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.raft.ApplyException;
import io.mailraft.replication.raft.Rows;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.ReadView;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Timelines of the messages of a shard, the event stream, and the search index.
 *
 * <p>An event is one row. Its key is the message id and the log position of the event. The timeline
 * of a message is therefore a contiguous range of rows, and writes only append. The acceptance of a
 * message has no event row, because the row of the message contains its data.
 *
 * <p>The {@linkplain EventStreamTable event stream} lists the events in the order of the log. The
 * search index maps the hash of a sender, recipient or tag to messages.
 *
 * <p>The size of all these rows is {@linkplain HistoryTotals counted} exactly, for each account.
 * They are removed together with their message when the leader proposes it, in the order in which
 * the messages of an account ended. The apply thread owns this object; any thread can call {@link
 * #bytes}.
 */
final class TimelineTable {
  /**
   * Maximum number of events of a delivery, not counting its final event. The limit bounds the cost
   * of repeated operator commands.
   */
  static final int EVENTS_MAX = 1_000;

  /**
   * Number of events of a delivery from which a new time of its first attempt adds no event.
   * Accounts can repeat this change at will (I13).
   */
  static final int RESCHEDULED_EVENTS_MAX = 20;

  private final HistoryTotals totals = new HistoryTotals();
  private final EventStreamTable stream = new EventStreamTable(totals);

  /** Accounts of the messages whose history the current entry has changed. */
  private final Map<MessageId, String> accounts = new HashMap<>();

  private AppliedPosition at = AppliedPosition.START;

  /** Key of the last removed event, while the events of a message are being removed. */
  private Optional<byte[]> lastDropped = Optional.empty();

  void load(ReadView view) {
    lastDropped = Optional.empty();
    totals.load(view);
  }

  /** Returns the size of all rows of timelines, search index and event stream. */
  long bytes() {
    return totals.bytes();
  }

  /** Starts a log entry. */
  void begin(AppliedPosition entry) {
    at = entry;
    accounts.clear();
    stream.begin();
  }

  /** Writes the rows of the event stream and the totals at the end of an entry. */
  void write(Batch batch) {
    stream.write(at, batch);
    totals.write(batch);
  }

  /** Returns the id of the account for which a message counts; empty if there is none. */
  static String account(StoredMessage message) {
    return MessageOwner.of(message.getEnvelope()).orElse("");
  }

  private String account(MessageId id, Batch batch) {
    return accounts.computeIfAbsent(
        id,
        _ ->
            account(
                MessageTable.find(id, batch)
                    .or(() -> findEnded(id, batch))
                    .orElseThrow(() -> new ApplyException("missing row of message " + id))));
  }

  /**
   * Adds a new message to the event stream and the search index. Returns its row with the position
   * and time of the acceptance.
   */
  StoredMessage accepted(
      MessageId id, StoredMessage message, List<StoredDelivery> deliveries, Batch batch) {
    String account = account(message);
    accounts.put(id, account);
    StoredMessage positioned =
        message.toBuilder()
            .setIndex(at.index())
            .setOrdinal(stream.add(id, account))
            .setStampMillis(at.stampMillis())
            .build();
    for (byte[] key : SearchRow.keys(id, message, deliveries)) {
      batch.put(ShardKeys.SEARCH_INDEX, key, ShardKeys.NONE);
      totals.count(account, key.length, batch);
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
    event.setSeq(delivery.seq()).setCut(event.getCut() || before >= EVENTS_MAX);
    append(delivery.message(), event, batch);
    return before + 1;
  }

  private void append(MessageId id, StoredEvent.Builder event, Batch batch) {
    var _ = append(id, account(id, batch), event, batch);
  }

  /** Writes the row of an event, and returns its key. */
  private byte[] append(MessageId id, String account, StoredEvent.Builder event, Batch batch) {
    byte[] key = ShardKeys.event(id, at.index(), stream.add(id, account));
    byte[] value = event.setStampMillis(at.stampMillis()).build().toByteArray();
    batch.put(ShardKeys.EVENT, key, value);
    totals.count(account, (long) key.length + value.length, batch);
    return key;
  }

  /** Adds an event without a message. It is kept like the timeline of a message that ends now. */
  void addClusterEvent(AddClusterEvent added, Batch batch) {
    StoredEvent.Builder event =
        StoredEvent.newBuilder().setKind(EventKind.EVENT_CLUSTER).setCluster(added);
    byte[] key = append(MessageId.CLUSTER, added.getAccountId(), event, batch);
    addExpiry(added.getAccountId(), at.stampMillis(), key, 1, batch);
  }

  /** Adds the event that a notification about a message was queued. */
  void notified(MessageId id, MessageId notification, NotificationKind kind, Batch batch) {
    append(
        id,
        StoredEvent.newBuilder()
            .setKind(EventKind.EVENT_NOTIFIED)
            .setNotification(notification.toByteString())
            .setNotificationKind(kind),
        batch);
  }

  /** Adds the row of an ended delivery to the size of the history. */
  void ended(byte[] key, byte[] row, Batch batch) {
    endedChanged(ShardKeys.lastDelivery(key).message(), 0, (long) key.length + row.length, batch);
  }

  /** Adjusts the size of the history after a change of the row of an ended delivery. */
  void endedChanged(MessageId id, long bytesBefore, long bytesAfter, Batch batch) {
    totals.count(account(id, batch), bytesAfter - bytesBefore, batch);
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
    String account = account(message);
    totals.count(account, (long) key.length + row.length, batch);
    addExpiry(account, stampMillis, key, message.getRecipients(), batch);
  }

  private void addExpiry(String account, long millis, byte[] row, int recipients, Batch batch) {
    byte[] key = ShardKeys.expiry(account, millis, row);
    batch.put(ShardKeys.TIMELINE_EXPIRY, key, ShardKeys.number(recipients));
    totals.count(account, (long) key.length + Integer.BYTES, batch);
    StoredAccountHistory.Builder history = totals.account(account, batch);
    if (history.getEnded() == 0) {
      history.setOldestMillis(millis);
    }
    history.setEnded(history.getEnded() + 1);
  }

  /** Removes the history that the leader selected. Returns the number of removed rows. */
  int trim(TrimHistory record, Batch batch) {
    // The stream is first, so that the rows that it removes are not rewritten for their events.
    int rows = stream.trim(record, batch);
    Budget budget = new Budget(record.getLimit());
    for (TrimTimelines timelines : record.getTimelinesList()) {
      dropTimelines(timelines, record.getIdsBeforeMillis(), budget, batch);
    }
    return rows
        + budget.rows()
        + forgetIds(
            record.getIdsFromMillis(), record.getIdsBeforeMillis(), record.getLimit(), batch);
  }

  /** Rows of timelines that one record has removed, and their limit. */
  private static final class Budget {
    private final int limit;
    private int events;
    private int recipients;

    Budget(int limit) {
      this.limit = limit;
    }

    boolean isUsedUp() {
      return events >= limit || recipients >= limit;
    }

    int rows() {
      return events + recipients;
    }
  }

  private void dropTimelines(TrimTimelines trim, long idsBeforeMillis, Budget budget, Batch batch) {
    String account = trim.getAccount();
    StoredAccountHistory.Builder history = totals.account(account, batch);
    if (history.getEnded() == 0 || budget.isUsedUp()) {
      return;
    }
    byte[] from = ShardKeys.expiry(account, history.getOldestMillis(), ShardKeys.NONE);
    // Scans do not see the changes of this entry. If the scan removes all rows, only those remain.
    history.setOldestMillis(at.stampMillis());
    batch.scan(
        ShardKeys.TIMELINE_EXPIRY,
        from,
        ShardKeys.expiry(account, -1, ShardKeys.NONE),
        (key, recipients) -> {
          if (batch.get(ShardKeys.TIMELINE_EXPIRY, key).isEmpty()) {
            return true;
          }
          long millis = ShardKeys.expiryMillis(key);
          if (millis >= trim.getBeforeMillis()
              || history.getBytes() <= trim.getKeptBytes()
              || budget.isUsedUp()
              || !drop(account, ShardKeys.expiryRow(key), idsBeforeMillis, budget, batch)) {
            history.setOldestMillis(millis);
            return false;
          }
          batch.delete(ShardKeys.TIMELINE_EXPIRY, key);
          totals.count(account, -((long) key.length + recipients.length), batch);
          history.setEnded(history.getEnded() - 1);
          budget.recipients += ShardKeys.number(recipients);
          return history.getEnded() > 0;
        });
  }

  /**
   * Removes a timeline or a cluster event. Returns false if a later record must continue with it.
   *
   * @param key key of the message or of the cluster event
   */
  private boolean drop(
      String account, byte[] key, long idsBeforeMillis, Budget budget, Batch batch) {
    if (key.length > MessageId.BYTES) {
      budget.events += dropEvent(account, MessageId.CLUSTER, key, batch);
      return true;
    }
    MessageId id = ShardKeys.lastMessage(key);
    if (accounts.containsKey(id)) {
      return false; // A scan would miss the report that this entry has added.
    }
    budget.events += dropEvents(account, id, budget.limit - budget.events, batch);
    if (budget.isUsedUp()) {
      return false; // A message with many recipients and many attempts can have millions of events.
    }
    dropMessage(account, id, idsBeforeMillis, batch);
    return true;
  }

  /** Removes an event, unless an earlier record of this entry has. Returns 1 or 0. */
  private int dropEvent(String account, MessageId id, byte[] key, Batch batch) {
    Optional<byte[]> row = batch.get(ShardKeys.EVENT, key);
    if (row.isEmpty()) {
      return 0;
    }
    batch.delete(ShardKeys.EVENT, key);
    totals.count(account, -((long) key.length + row.get().length), batch);
    stream.remove(
        account,
        ShardKeys.eventIndex(key),
        ShardKeys.eventOrdinal(key),
        parse(id, row.get()).getStampMillis(),
        batch);
    return 1;
  }

  /**
   * Removes up to {@code limit} events of a message, oldest first, and returns their number. The
   * next call continues at the last removed key. Otherwise each record would scan the tombstones of
   * the records before it.
   */
  private int dropEvents(String account, MessageId id, int limit, Batch batch) {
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
        (event, _) -> {
          lastDropped = Optional.of(event);
          dropped[0] += dropEvent(account, id, event, batch);
          return dropped[0] < limit;
        });
    return dropped[0];
  }

  /** Removes all rows of an ended message except its events. */
  private void dropMessage(String account, MessageId id, long idsBeforeMillis, Batch batch) {
    byte[] key = ShardKeys.message(id);
    byte[] row =
        batch
            .get(ShardKeys.ENDED_MESSAGE, key)
            .orElseThrow(() -> new ApplyException("missing row of ended message " + id));
    StoredMessage message = EndedRow.parse(id, row);
    long bytes = (long) key.length + row.length;
    List<StoredDelivery> deliveries = new ArrayList<>();
    for (int seq = 1; seq <= message.getRecipients(); seq++) {
      DeliveryId delivery = new DeliveryId(id, seq);
      byte[] deliveryKey = ShardKeys.delivery(delivery);
      StoredDelivery found =
          DeliveryTable.find(delivery, batch)
              .orElseThrow(() -> new ApplyException("missing row of delivery " + delivery));
      deliveries.add(found);
      batch.delete(ShardKeys.DELIVERY, deliveryKey);
      bytes += (long) deliveryKey.length + found.getSerializedSize();
    }
    for (byte[] searchKey : SearchRow.keys(id, message, deliveries)) {
      batch.delete(ShardKeys.SEARCH_INDEX, searchKey);
      bytes += searchKey.length;
    }
    batch.delete(ShardKeys.ENDED_MESSAGE, key);
    totals.count(account, -bytes, batch);
    stream.remove(
        account, message.getIndex(), message.getOrdinal(), message.getStampMillis(), batch);
    long ended = message.getEndedMillis();
    if (ended >= idsBeforeMillis) {
      batch.put(ShardKeys.ENDED_MESSAGE, key, EndedRow.bare(message, at.level()).toByteArray());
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

  static StoredEvent parse(MessageId id, byte[] row) {
    return Rows.parse(StoredEvent.parser(), row, "an event of message", id);
  }

  /**
   * Returns the row of an ended message; empty if none is stored. After the timeline was removed,
   * the row is {@linkplain EndedRow#bare bare}.
   */
  static Optional<StoredMessage> findEnded(MessageId id, ReadView view) {
    return view.get(ShardKeys.ENDED_MESSAGE, ShardKeys.message(id))
        .map(row -> EndedRow.parse(id, row));
  }
}
