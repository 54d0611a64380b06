package io.mailraft.queue.shard;

import io.mailraft.api.log.ForgetKeys;
import io.mailraft.api.log.TrimHistory;
import io.mailraft.api.log.TrimTimelines;
import io.mailraft.api.stored.StoredAccountHistory;
import io.mailraft.api.stored.StoredHistory;
import io.mailraft.queue.shard.row.EventRow;
import io.mailraft.queue.shard.row.HistoryTotals;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.Table;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Selection of the data of ended messages that the leader of a shard removes: timelines that are
 * too old, further timelines if the history is too large, ids of ended messages, and idempotency
 * keys. Belongs to one term of a leader and to one thread.
 *
 * <p>If the history is too large, only accounts above their {@linkplain FairShare fair share} lose
 * timelines, the oldest first (I15). Their newest timelines are never removed for their size (I13).
 * Open messages can fill a share alone, and all other messages of that account would lose their
 * last events before anyone has read them.
 *
 * <p>Events that a reader of the event stream has not received are kept with their timelines, up to
 * a size of their own, which the accounts share in the same way.
 *
 * <p>Each kind of data has a cursor, which skips the tombstones of removed rows. No row can appear
 * before a cursor: a message ends at the timestamp of its entry, and timestamps never decrease. The
 * timestamp that limits a cursor is read before the scan, so rows that the scan misses are not
 * older.
 */
final class HistoryRetention {
  /** Time for which repeated requests are recognized. */
  static final Duration KEYS_REMEMBERED = Duration.ofHours(24);

  /**
   * Maximum number of rows of a kind that one record removes. Each recipient and each event of a
   * message counts.
   */
  private static final int ROWS_MAX = 1_000;

  /** Maximum number of ranges of timelines in one record. */
  private static final int TRIMS_MAX = 100;

  /** Limit of the average rate at which the rows of all accounts are read. */
  private static final int ACCOUNTS_PER_MILLI = 5;

  /** One of the newest deliveries is kept for each of these parts of the size limit. */
  private static final int BYTES_PER_NEWEST = 16 << 10;

  /** Limit of these deliveries, because a scan finds them. */
  private static final int NEWEST_MAX = 100_000;

  private static final Duration NEWEST_SCAN_INTERVAL = Duration.ofSeconds(10);

  private final ReadView view;
  private final LongSupplier bytes;
  private final ShardSettings settings;

  /** Selected timelines that may still exist. */
  private final List<TrimTimelines> selected = new ArrayList<>();

  /** Results of {@link #newestFrom} for accounts above their share. */
  private final Map<String, Long> newestFrom = new HashMap<>();

  private long idsFrom;
  private long idsAfter;
  private long feedFrom;
  private long feedAfter;
  private long keysFrom;
  private long keysAfter;
  private long nextSelectionMillis;
  private long nextNewestScanMillis;

  /**
   * Size of the history that each account can keep, by max-min fairness: small accounts keep all,
   * and the large ones get equal parts of the rest.
   *
   * @param bytes size of the share; the largest number if the history is within its limit
   * @param fraction the share as a part of the limit, 0 to 1
   */
  private record FairShare(long bytes, double fraction) {
    /**
     * @param sizes bytes of each account
     * @param totalBytes their sum and the event stream, which counts for the accounts in proportion
     */
    static FairShare of(long[] sizes, long totalBytes, long bytesMax) {
      if (totalBytes > bytesMax) {
        long[] sorted = Arrays.stream(sizes).sorted().toArray();
        long limit = (long) ((double) bytesMax / totalBytes * Arrays.stream(sorted).sum());
        long left = limit;
        for (int i = 0; i < sorted.length; i++) {
          long share = left / (sorted.length - i);
          if (sorted[i] > share) {
            return new FairShare(share, (double) share / Math.max(1, limit));
          }
          left -= sorted[i];
        }
      }
      return new FairShare(Long.MAX_VALUE, 1);
    }
  }

  /**
   * Range of rows by time or by log index.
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
    Optional<UnreadEvents> unread = settings.unread().get();
    long firstUnread =
        unread.map(events -> millisAt(events.after().index())).orElse(Long.MAX_VALUE);
    long old = Math.min(nowMillis - settings.keepTimeline().toMillis(), firstUnread);
    List<TrimTimelines> timelines = nextSelected();
    if (timelines.isEmpty() && nowMillis >= nextSelectionMillis) {
      select(nowMillis, old, firstUnread, unread.map(UnreadEvents::bytesMax).orElse(0L));
      timelines = nextSelected();
    }
    long idsBefore = nowMillis - settings.keepCompletedIds().toMillis();
    Range ids = rows(ShardKeys.ENDED_EXPIRY, idsFrom, idsBefore, stampMillis);
    idsAfter = ids.next();
    Range feed = feed(old);
    feedAfter = feed.next();
    if (timelines.isEmpty() && !ids.any() && !feed.any()) {
      done();
      return Optional.empty();
    }
    return Optional.of(
        TrimHistory.newBuilder()
            .addAllTimelines(timelines)
            .setIdsFromMillis(idsFrom)
            .setIdsBeforeMillis(Math.max(0, idsBefore))
            .setFeedFromIndex(feedFrom)
            .setFeedBeforeIndex(feed.before())
            .setLimit(ROWS_MAX)
            .build());
  }

  /** Returns the first selected timelines that still exist. */
  private List<TrimTimelines> nextSelected() {
    List<TrimTimelines> next = new ArrayList<>();
    StoredHistory total = HistoryTotals.read(view);
    for (var trims = selected.iterator(); trims.hasNext() && next.size() < TRIMS_MAX; ) {
      TrimTimelines trim = trims.next();
      if (changes(trim, HistoryTotals.read(view, trim.getAccount()), total)) {
        next.add(trim);
      } else {
        trims.remove();
      }
    }
    return next;
  }

  private static boolean changes(
      TrimTimelines trim, StoredAccountHistory account, StoredHistory total) {
    return account.getEnded() > 0
        ? account.getOldestMillis() < trim.getBeforeMillis()
            && account.getBytes() > trim.getKeptBytes()
        : account.hasDeleted() && HistoryTotals.isUnused(account, total);
  }

  /**
   * Selects the timelines that are too old, or above the share of their account.
   *
   * @param old time before which all timelines are removed
   * @param firstUnread time from which timelines are kept up to {@code unreadBytesMax}
   */
  private void select(long nowMillis, long old, long firstUnread, long unreadBytesMax) {
    if (nowMillis >= nextNewestScanMillis) {
      nextNewestScanMillis = nowMillis + NEWEST_SCAN_INTERVAL.toMillis();
      newestFrom.clear();
    }
    Map<String, StoredAccountHistory> accounts = new LinkedHashMap<>();
    long totalBytes = bytes.getAsLong();
    HistoryTotals.scan(view, accounts::put);
    nextSelectionMillis = nowMillis + accounts.size() / ACCOUNTS_PER_MILLI;
    StoredHistory total = HistoryTotals.read(view);
    long[] sizes = accounts.values().stream().mapToLong(StoredAccountHistory::getBytes).toArray();
    long bytesMax = settings.timelineBytesMax().getAsLong();
    FairShare share = FairShare.of(sizes, totalBytes, bytesMax);
    FairShare unreadShare = FairShare.of(sizes, totalBytes, Math.max(bytesMax, unreadBytesMax));
    long newest =
        Math.round(
            share.fraction() * Math.min(Math.floorDiv(bytesMax, BYTES_PER_NEWEST), NEWEST_MAX));
    accounts.forEach((account, history) -> {
      List<TrimTimelines> trims = new ArrayList<>(List.of(trim(account, old, 0)));
      if (history.getBytes() > share.bytes()) {
        long before =
            newestFrom.computeIfAbsent(account, _ -> newestFrom(account, history, newest));
        trims.add(trim(account, Math.min(before, firstUnread), share.bytes()));
        if (before > firstUnread) {
          trims.add(trim(account, before, unreadShare.bytes()));
        }
      }
      trims.stream().filter(trim -> changes(trim, history, total)).forEach(selected::add);
    });
  }

  private static TrimTimelines trim(String account, long beforeMillis, long keptBytes) {
    return TrimTimelines.newBuilder()
        .setAccount(account)
        .setBeforeMillis(Math.max(0, beforeMillis))
        .setKeptBytes(keptBytes)
        .build();
  }

  /** Returns the time from which an account has at most a number of ended deliveries. */
  private long newestFrom(String account, StoredAccountHistory history, long deliveries) {
    long[] left = {deliveries};
    long[] from = {0};
    if (history.getEnded() > 0) {
      view.scanDown(
          ShardKeys.TIMELINE_EXPIRY,
          ShardKeys.expiry(account, history.getOldestMillis(), ShardKeys.NONE),
          ShardKeys.expiry(account, -1, ShardKeys.NONE),
          (key, value) -> {
            left[0] -= ShardKeys.number(value);
            if (left[0] < 0) {
              from[0] = ShardKeys.expiryMillis(key) + 1;
            }
            return left[0] >= 0;
          });
    }
    return from[0];
  }

  /** Called after the record of the last {@link #next} was applied. */
  void done() {
    idsFrom = idsAfter;
    feedFrom = feedAfter;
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

  /** Returns the log indexes of the rows of the event stream before a time. */
  private Range feed(long beforeMillis) {
    long[] before = {feedFrom};
    int[] rows = {0};
    view.scan(
        ShardKeys.EVENT_STREAM,
        ShardKeys.millis(feedFrom),
        ShardKeys.millis(-1),
        (key, value) -> {
          boolean isOld = EventRow.stampMillis(value) < beforeMillis;
          before[0] = ShardKeys.firstMillis(key) + (isOld ? 1 : 0);
          return isOld && ++rows[0] < ROWS_MAX;
        });
    return new Range(before[0], before[0], rows[0] > 0);
  }
}
