package io.mailraft.queue.shard;

import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.queue.model.ListedDelivery;
import io.mailraft.queue.model.OwnerFilter;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.replication.store.ReadView;
import java.util.ArrayList;
import java.util.List;

/**
 * Builder of one page of a list of deliveries. The page ends when it is full or when the maximum
 * number of rows was scanned. Not thread-safe.
 */
public final class PageBuilder {
  private static final int KEYS_FILTERED = 1_000;

  private final int limit;
  private final OwnerFilter filter;
  private final List<Row> rows = new ArrayList<>();
  private long skip;
  private int scanLimit;

  /**
   * Delivery on the page.
   *
   * @param id id of the delivery
   * @param delivery the stored row
   * @param claimed whether a node has claimed the delivery
   */
  public record Row(DeliveryId id, StoredDelivery delivery, boolean claimed) {
    /** Returns the delivery as lists show it. */
    public ListedDelivery listed() {
      return new ListedDelivery(id.message(), id.seq(), delivery, claimed);
    }
  }

  /**
   * Creates an empty page.
   *
   * @param skip number of rows to skip before the first one
   * @param limit maximum number of rows on the page, at least 1
   * @param scanLimit maximum number of rows to scan, at least 1
   * @param filter messages whose deliveries are listed
   */
  public PageBuilder(long skip, int limit, int scanLimit, OwnerFilter filter) {
    this.filter = filter;
    this.skip = skip;
    this.limit = limit;
    this.scanLimit = scanLimit;
  }

  /** Returns the rows that were added so far. */
  public List<Row> rows() {
    return rows;
  }

  /** Returns the number of rows that the next page still has to skip. */
  public long skip() {
    return skip;
  }

  /** Returns whether the page has reached its maximum number of rows. */
  boolean full() {
    return rows.size() >= limit;
  }

  /** Returns whether the page is complete. */
  boolean ended() {
    return full() || scanLimit <= 0;
  }

  /** Returns how many more rows can be scanned. */
  int scanLimit() {
    return scanLimit;
  }

  /** Counts scanned rows. */
  void addScanned(int count) {
    scanLimit -= count;
  }

  /** Returns whether to skip the next row, and counts it if so. */
  boolean skips() {
    if (skip == 0) {
      return false;
    }
    skip--;
    return true;
  }

  /** Returns how many keys to read before the rows behind them are read. */
  int keys() {
    // Many of the rows may belong to other owners.
    return filtered() ? KEYS_FILTERED : limit - rows.size();
  }

  /** Returns whether rows of some messages are left out. */
  boolean filtered() {
    return !filter.all();
  }

  /** Returns whether the filter includes a delivery. */
  boolean includes(DeliveryId delivery, ReadView view) {
    return MessageTable.find(delivery.message(), view)
        .filter(found -> filter.includes(found, delivery.seq()))
        .isPresent();
  }
}
