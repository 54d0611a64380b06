package io.mailraft.queue.shard.row;

import io.mailraft.api.stored.StoredAccountHistory;
import io.mailraft.api.stored.StoredAccountHistoryOrBuilder;
import io.mailraft.api.stored.StoredEventMark;
import io.mailraft.api.stored.StoredHistory;
import io.mailraft.api.stored.StoredHistoryOrBuilder;
import io.mailraft.replication.raft.ApplyException;
import io.mailraft.replication.raft.Rows;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.ReadView;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * Size of the history of a shard, and its newest deleted event: in total, and for each account. The
 * empty id stands for mail and cluster events without an account. The apply thread owns this
 * object; any thread can call {@link #bytes} and the static methods.
 */
public final class HistoryTotals {
  static final Comparator<StoredEventMark> LOG_ORDER =
      Comparator.comparingLong(StoredEventMark::getIndex)
          .thenComparingInt(StoredEventMark::getOrdinal);

  /** Rows that the current entry has changed. */
  private final Map<String, StoredAccountHistory.Builder> accounts = new LinkedHashMap<>();

  private StoredHistory.Builder total = StoredHistory.newBuilder();
  private boolean changed;
  private volatile long bytes;

  public void load(ReadView view) {
    accounts.clear();
    changed = false;
    total = read(view).toBuilder();
    bytes = total.getBytes();
  }

  /** Returns the size of all rows of timelines, search index and event stream. */
  public long bytes() {
    return bytes;
  }

  /** Returns the row of an account, which is written at the end of the entry. */
  public StoredAccountHistory.Builder account(String account, Batch batch) {
    return accounts.computeIfAbsent(account, _ -> read(batch, account).toBuilder());
  }

  /** Changes the size of the history of an account. */
  public void count(String account, long change, Batch batch) {
    StoredAccountHistory.Builder row = account(account, batch);
    row.setBytes(checked(row.getBytes() + change));
    count(change);
  }

  /** Changes the size of the rows that all accounts share. */
  void count(long change) {
    total.setBytes(checked(total.getBytes() + change));
    changed = true;
  }

  private static long checked(long bytes) {
    if (bytes < 0) {
      throw new ApplyException("the size of the message history would be negative: " + bytes);
    }
    return bytes;
  }

  /** Returns the lowest log index with events in the event stream. */
  long feedStart() {
    return total.getFeedStart();
  }

  void raiseFeedStart(long index) {
    if (index > total.getFeedStart()) {
      total.setFeedStart(index);
      changed = true;
    }
  }

  /** Called when an event of an account is deleted. */
  void onDeleted(String account, StoredEventMark event, Batch batch) {
    StoredAccountHistory.Builder row = account(account, batch);
    row.setDeleted(later(row.getDeleted(), event));
    total.setDeleted(later(total.getDeleted(), event));
    changed = true;
  }

  /** Called when the events of all accounts up to this one are removed from the event stream. */
  void onFeedDeleted(StoredEventMark event) {
    total.setFeedDeleted(later(total.getFeedDeleted(), event));
    total.setDeleted(later(total.getDeleted(), event));
    changed = true;
  }

  /** Writes the changed rows at the end of an entry. */
  public void write(Batch batch) {
    accounts.forEach((account, row) -> {
      if (isUnused(row, total)) {
        batch.delete(ShardKeys.ACCOUNT_HISTORY, ShardKeys.account(account));
      } else {
        batch.put(ShardKeys.ACCOUNT_HISTORY, ShardKeys.account(account), row.build().toByteArray());
      }
    });
    accounts.clear();
    if (changed) {
      changed = false;
      bytes = total.getBytes();
      batch.put(ShardKeys.SHARD_STATE, ShardKeys.HISTORY_TOTALS, total.build().toByteArray());
    }
  }

  /** Returns whether an account has no history, and its readers find their gap without its row. */
  public static boolean isUnused(
      StoredAccountHistoryOrBuilder account, StoredHistoryOrBuilder total) {
    return account.getBytes() == 0
        && LOG_ORDER.compare(account.getDeleted(), total.getFeedDeleted()) <= 0;
  }

  public static StoredEventMark later(StoredEventMark one, StoredEventMark other) {
    return LOG_ORDER.compare(one, other) < 0 ? other : one;
  }

  public static StoredHistory read(ReadView view) {
    return view.get(ShardKeys.SHARD_STATE, ShardKeys.HISTORY_TOTALS)
        .map(row ->
            Rows.parse(
                StoredHistory.parser(), row, "the row with the totals of the message history"))
        .orElseGet(StoredHistory::getDefaultInstance);
  }

  public static StoredAccountHistory read(ReadView view, String account) {
    return view.get(ShardKeys.ACCOUNT_HISTORY, ShardKeys.account(account))
        .map(row -> parse(account, row))
        .orElseGet(StoredAccountHistory::getDefaultInstance);
  }

  /** Visits the rows of all accounts. */
  public static void scan(ReadView view, BiConsumer<String, StoredAccountHistory> visitor) {
    view.scan(
        ShardKeys.ACCOUNT_HISTORY,
        ShardKeys.FIRST,
        ShardKeys.end(),
        (key, value) -> {
          String account = ShardKeys.account(key);
          visitor.accept(account, parse(account, value));
          return true;
        });
  }

  private static StoredAccountHistory parse(String account, byte[] row) {
    return Rows.parse(StoredAccountHistory.parser(), row, "the history of account", account);
  }
}
