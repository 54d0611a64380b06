package io.mailraft.queue.shard;

import io.mailraft.api.log.ForgetKeys;
import io.mailraft.api.log.TrimHistory;
import io.mailraft.queue.shard.row.EventRow;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.queue.store.ReadView;
import io.mailraft.queue.store.Table;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Selection of the data of ended messages that the leader of a shard removes: timelines that are
 * too old, the oldest timelines if the history is too large, ids of ended messages, and idempotency
 * keys. Belongs to one term of a leader and to one thread.
 *
 * <p>Each kind of data has a cursor, which skips the tombstones of removed rows. No row can appear
 * before a cursor: a message ends at the timestamp of its entry, and timestamps never decrease. The
 * timestamp that limits a cursor is read before the scan, so rows that the scan misses are not
 * older.
 *
 * <p>Events that a reader of the event stream has not received are kept with their timelines, up to
 * a size of their own.
 *
 * <p>The newest timelines are never removed for their size (I13). Open messages can fill the
 * history alone, and all other messages would lose their last events before anyone has read them.
 */
final class HistoryRetention {
  /** Time for which repeated requests are recognized. */
  static final Duration KEYS_REMEMBERED = Duration.ofHours(24);

  /**
   * Maximum number of rows of a kind that one record removes. Each recipient and each event of a
   * message counts.
   */
  private static final int ROWS_MAX = 1_000;

  /**
   * Maximum number of rows if the history is too large. A larger number would remove more than
   * necessary.
   */
  private static final int OVERSIZE_ROWS_MAX = 100;

  /** One of the newest deliveries is kept for each of these parts of the size limit. */
  private static final int BYTES_PER_NEWEST = 16 << 10;

  /** Limit of these deliveries, because a scan finds them. */
  private static final int NEWEST_MAX = 100_000;

  private static final Duration NEWEST_SCAN_INTERVAL = Duration.ofSeconds(10);

  private final ReadView view;
  private final LongSupplier bytes;
  private final ShardSettings settings;
  private long timelinesFrom;
  private long idsFrom;
  private long feedFrom;
  private long keysFrom;
  private long keysAfter;
  private long newestFrom;
  private long nextNewestScanMillis;
  private Cursors after = new Cursors(0, 0, 0);

  /** Start of the next scans after the record is applied. */
  private record Cursors(long timelines, long ids, long feed) {}

  /**
   * Range of rows by time.
   *
   * @param before end of the range, exclusive
   * @param next start of the next scan after the range is removed
   * @param any whether the range contains a row
   */
  private record Range(long before, long next, boolean any) {}

  /**
   * @param bytes current size of the history in bytes
   */
  HistoryRetention(ReadView view, LongSupplier bytes, ShardSettings settings) {
    this.view = view;
    this.bytes = bytes;
    this.settings = settings;
  }

  /** Returns the next record; empty if there is nothing to remove. */
  Optional<TrimHistory> next(long nowMillis, long stampMillis) {
    boolean oversize = bytes.getAsLong() > settings.timelineBytesMax().getAsLong();
    Optional<UnreadEvents> unread = settings.unread().get();
    long firstUnread =
        unread.map(events -> millisAt(events.after().index())).orElse(Long.MAX_VALUE);
    long unreadBytesMax = unread.map(UnreadEvents::bytesMax).orElse(0L);
    long old = Math.min(nowMillis - settings.keepTimeline().toMillis(), firstUnread);
    Range timelines =
        !oversize
            ? timelines(old, stampMillis, ROWS_MAX)
            : timelines(
                Math.max(
                    old,
                    Math.min(
                        newestFrom(nowMillis),
                        bytes.getAsLong() > unreadBytesMax ? Long.MAX_VALUE : firstUnread)),
                stampMillis,
                OVERSIZE_ROWS_MAX);
    long idsBefore = nowMillis - settings.rememberEnded().toMillis();
    Range ids = rows(ShardKeys.ENDED_EXPIRY, idsFrom, idsBefore, stampMillis);
    // A message has several rows in the event stream. The stream must be trimmed at the same pace
    // as the timelines.
    long feedOld = oversize && timelines.any() ? Math.max(old, timelines.before()) : old;
    long feedBefore = feedBefore(feedOld);
    after = new Cursors(timelines.next(), ids.next(), feedBefore);
    if (!timelines.any() && !ids.any() && feedBefore == feedFrom) {
      done();
      return Optional.empty();
    }
    return Optional.of(
        TrimHistory.newBuilder()
            .setTimelinesFromMillis(timelinesFrom)
            .setTimelinesBeforeMillis(timelines.before())
            .setIdsFromMillis(idsFrom)
            .setIdsBeforeMillis(Math.max(0, idsBefore))
            .setFeedFromIndex(feedFrom)
            .setFeedBeforeIndex(feedBefore)
            .setLimit(ROWS_MAX)
            .build());
  }

  /** Returns the time from which ended messages are kept, however large the history is. */
  private long newestFrom(long nowMillis) {
    if (nowMillis >= nextNewestScanMillis) {
      nextNewestScanMillis = nowMillis + NEWEST_SCAN_INTERVAL.toMillis();
      long[] left = {
        Math.min(settings.timelineBytesMax().getAsLong() / BYTES_PER_NEWEST, NEWEST_MAX)
      };
      view.scanDown(
          ShardKeys.TIMELINE_EXPIRY,
          ShardKeys.millis(timelinesFrom),
          ShardKeys.millis(-1),
          (key, value) -> {
            left[0] -= Math.max(1, ShardKeys.number(value));
            if (left[0] < 0) {
              newestFrom = ShardKeys.firstMillis(key) + 1;
            }
            return left[0] >= 0;
          });
    }
    return newestFrom;
  }

  /** Called after the record of the last {@link #next} was applied. */
  void done() {
    // A message with more events than one record can remove still exists.
    timelinesFrom = firstTimeline(timelinesFrom, after.timelines());
    idsFrom = after.ids();
    feedFrom = after.feed();
  }

  /** Returns the time of the first event at or after a log index; the largest number if none. */
  private long millisAt(long index) {
    long[] millis = {Long.MAX_VALUE};
    view.scan(
        ShardKeys.EVENT_STREAM,
        ShardKeys.millis(index),
        ShardKeys.millis(-1),
        (key, value) -> {
          millis[0] = EventRow.stampMillis(value);
          return false;
        });
    return millis[0];
  }

  private Range timelines(long beforeMillis, long stampMillis, int rowsMax) {
    long end = Math.max(timelinesFrom, beforeMillis);
    long[] last = {-1};
    int[] rows = {0};
    view.scan(
        ShardKeys.TIMELINE_EXPIRY,
        ShardKeys.millis(timelinesFrom),
        ShardKeys.millis(end),
        (key, value) -> {
          last[0] = ShardKeys.firstMillis(key);
          rows[0] += Math.max(1, ShardKeys.number(value));
          return rows[0] < rowsMax;
        });
    return range(timelinesFrom, end, last[0], rows[0] >= rowsMax, stampMillis);
  }

  /**
   * Returns the time at which the first message with a timeline ended, or {@code before} if there
   * is none before that time.
   */
  private long firstTimeline(long from, long before) {
    long[] first = {before};
    view.scan(
        ShardKeys.TIMELINE_EXPIRY,
        ShardKeys.millis(from),
        ShardKeys.millis(before),
        (key, value) -> {
          first[0] = ShardKeys.firstMillis(key);
          return false;
        });
    return first[0];
  }

  /** Returns the next record for idempotency keys; empty if there is nothing to remove. */
  Optional<ForgetKeys> nextKeys(long nowMillis, long stampMillis) {
    long old = nowMillis - KEYS_REMEMBERED.toMillis();
    Range keys = rows(ShardKeys.IDEMPOTENCY_EXPIRY, keysFrom, old, stampMillis);
    keysAfter = keys.next();
    if (!keys.any()) {
      keysDone();
      return Optional.empty();
    }
    return Optional.of(
        ForgetKeys.newBuilder()
            .setFromMillis(keysFrom)
            .setBeforeMillis(keys.before())
            .setLimit(ROWS_MAX)
            .build());
  }

  /** Called after the record of the last {@link #nextKeys} was applied. */
  void keysDone() {
    keysFrom = keysAfter;
  }

  private Range rows(Table table, long from, long beforeMillis, long stampMillis) {
    long end = Math.max(from, beforeMillis);
    long[] last = {-1};
    int[] rows = {0};
    view.scan(
        table,
        ShardKeys.millis(from),
        ShardKeys.millis(end),
        (key, value) -> {
          last[0] = ShardKeys.firstMillis(key);
          rows[0]++;
          return rows[0] < ROWS_MAX;
        });
    return range(from, end, last[0], rows[0] >= ROWS_MAX, stampMillis);
  }

  /**
   * Computes the range to remove. If the scan reached its limit, more rows with the time of the
   * last row may exist.
   */
  private static Range range(long from, long end, long last, boolean full, long stampMillis) {
    if (last < 0) {
      return new Range(from, Math.max(from, Math.min(end, stampMillis)), false);
    }
    long before = full ? last + 1 : Math.min(end, Math.max(last + 1, stampMillis));
    long removedUntil = full ? last : before;
    return new Range(before, Math.max(from, Math.min(removedUntil, stampMillis)), true);
  }

  private long feedBefore(long beforeMillis) {
    long[] before = {feedFrom};
    int[] rows = {0};
    view.scan(
        ShardKeys.EVENT_STREAM,
        ShardKeys.millis(feedFrom),
        ShardKeys.millis(-1),
        (key, value) -> {
          if (EventRow.stampMillis(value) >= beforeMillis) {
            return false;
          }
          before[0] = ByteBuffer.wrap(key).getLong() + 1;
          return ++rows[0] < ROWS_MAX;
        });
    return before[0];
  }
}
