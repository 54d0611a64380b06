package io.mailraft.queue.shard.row;

import io.mailraft.api.log.TrimHistory;
import io.mailraft.api.stored.StoredEventMark;
import io.mailraft.queue.model.MessageId;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.Batch;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Event stream of a shard: for each log entry, the references to its events in their order. A
 * reference is removed with its event, or when the leader trims the start of the stream. The apply
 * thread owns this object.
 *
 * <p>All accounts share the stream, because a stream for each would need a second one for the
 * operator. References are removed singly, because a cut at one position would delete the unread
 * events of small accounts.
 */
public final class EventStreamTable {
  private final HistoryTotals totals;
  private final List<EventRow.Reference> added = new ArrayList<>();
  private final NavigableSet<StoredEventMark> removed = new TreeSet<>(HistoryTotals.LOG_ORDER);

  public EventStreamTable(HistoryTotals totals) {
    this.totals = totals;
  }

  /** Starts a log entry. */
  public void begin() {
    added.clear();
    removed.clear();
  }

  /** Appends an event of the current entry, and returns its ordinal. */
  public int add(MessageId id, String account) {
    added.add(new EventRow.Reference(added.size(), id, EventRow.hash(account)));
    return added.size() - 1;
  }

  /** Removes an event of an earlier entry. */
  public void remove(String account, long index, int ordinal, long stampMillis, Batch batch) {
    StoredEventMark event = mark(index, ordinal, stampMillis);
    totals.onDeleted(account, event, batch);
    if (index >= totals.feedStart()) {
      removed.add(event);
    }
  }

  /** Writes the changes at the end of an entry, each row once. */
  public void write(AppliedPosition at, Batch batch) {
    for (int from = 0; from < added.size(); from += EventRow.EVENTS_MAX) {
      int to = Math.min(added.size(), from + EventRow.EVENTS_MAX);
      put(new EventRow(at.index(), at.stampMillis(), added.subList(from, to)), batch);
    }
    while (!removed.isEmpty()) {
      StoredEventMark first = removed.getFirst();
      byte[] key = EventRow.key(first.getIndex(), first.getOrdinal());
      batch.get(ShardKeys.EVENT_STREAM, key).ifPresent(value -> rewrite(key, value, batch));
      removed.remove(first);
    }
  }

  private void put(EventRow row, Batch batch) {
    byte[] key = row.key();
    byte[] value = row.value();
    batch.put(ShardKeys.EVENT_STREAM, key, value);
    totals.count((long) key.length + value.length);
  }

  private void rewrite(byte[] key, byte[] value, Batch batch) {
    EventRow row = EventRow.parse(key, value);
    List<EventRow.Reference> kept = new ArrayList<>();
    for (EventRow.Reference reference : row.references()) {
      if (!removed.remove(mark(row.index(), reference.ordinal(), row.stampMillis()))) {
        kept.add(reference);
      }
    }
    totals.count(-((long) key.length + value.length));
    if (kept.isEmpty()) {
      batch.delete(ShardKeys.EVENT_STREAM, key);
    } else {
      put(new EventRow(row.index(), row.stampMillis(), kept), batch);
    }
  }

  /** Removes whole entries from the start of the stream. Returns the number of removed rows. */
  public int trim(TrimHistory record, Batch batch) {
    List<EventRow> rows = new ArrayList<>();
    long[] start = {record.getFeedBeforeIndex()};
    batch.scan(
        ShardKeys.EVENT_STREAM,
        ShardKeys.millis(record.getFeedFromIndex()),
        ShardKeys.millis(record.getFeedBeforeIndex()),
        (key, _) -> {
          if (rows.size() >= record.getLimit()
              && (rows.isEmpty() || rows.getLast().index() < ShardKeys.firstMillis(key))) {
            start[0] = ShardKeys.firstMillis(key);
            return false;
          }
          // Scans do not see the changes of earlier records in the same entry.
          Optional<byte[]> value = batch.get(ShardKeys.EVENT_STREAM, key);
          if (value.isPresent()) {
            batch.delete(ShardKeys.EVENT_STREAM, key);
            totals.count(-((long) key.length + value.get().length));
            rows.add(EventRow.parse(key, value.get()));
          }
          return true;
        });
    totals.raiseFeedStart(start[0]);
    if (!rows.isEmpty()) {
      EventRow last = rows.getLast();
      totals.onFeedDeleted(
          mark(last.index(), last.references().getLast().ordinal(), last.stampMillis()));
    }
    if (record.getFeedLost()) {
      totals.onFeedDeleted(mark(record.getFeedBeforeIndex(), -1, 0));
    }
    return rows.size();
  }

  private static StoredEventMark mark(long index, int ordinal, long stampMillis) {
    return StoredEventMark.newBuilder()
        .setIndex(index)
        .setOrdinal(ordinal)
        .setMillis(stampMillis)
        .build();
  }
}
