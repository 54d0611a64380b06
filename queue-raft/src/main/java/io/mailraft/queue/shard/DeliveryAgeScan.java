package io.mailraft.queue.shard;

import io.mailraft.api.stored.StoredClaim;
import io.mailraft.queue.shard.row.AgeHistogram;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.raft.ApplyException;
import io.mailraft.replication.store.ReadView;
import io.mailraft.replication.store.Table;
import java.util.HexFormat;
import java.util.Optional;

/**
 * Scan of the keys of all queued, claimed and deferred deliveries in a frozen state, for {@link
 * OldestDeliveryTracker}.
 *
 * <p>The rows are read in pages, because the database cannot be closed during a scan. A thread that
 * closes it, and any thread that writes meanwhile, waits for the scan.
 */
final class DeliveryAgeScan {
  /** Number of rows in one page, which takes some milliseconds. */
  static final int PAGE_ROWS = 4096;

  private final ReadView state;
  private final AgeHistogram counted = new AgeHistogram();
  private volatile boolean cancelled;

  DeliveryAgeScan(ReadView state) {
    this.state = state;
  }

  /** Makes {@link #read} return soon, without a result. */
  void cancel() {
    cancelled = true;
  }

  /**
   * Reads all deliveries. Call this method only once.
   *
   * @return number of waiting deliveries by zone and time; empty after {@link #cancel}
   * @throws ApplyException if a row is invalid
   */
  Optional<AgeHistogram> read() {
    boolean complete =
        read(
                ShardKeys.READY,
                (key, value) ->
                    count(ShardKeys.readyLane(key).zone(), key, ShardKeys.readySince(value)))
            && read(
                ShardKeys.CLAIM,
                (key, value) -> {
                  StoredClaim claim = ShardReader.claimOf(value);
                  count(claim.getZone(), key, claim.getSinceMillis());
                })
            && read(
                ShardKeys.DUE,
                (key, value) ->
                    count(ShardKeys.dueLane(value).zone(), key, ShardKeys.dueSince(value)));
    return complete ? Optional.of(counted) : Optional.empty();
  }

  private void count(String zone, byte[] key, long sinceMillis) {
    if (sinceMillis != DeliveryTable.NOT_YET) {
      counted.add(zone, DeliveryTable.since(ShardKeys.lastDelivery(key), sinceMillis), 1);
    }
  }

  /** Adds a row to the count. */
  @FunctionalInterface
  private interface Counting {
    void count(byte[] key, byte[] value);
  }

  private boolean read(Table table, Counting counting) {
    Page page = new Page(table, counting);
    byte[] from = ShardKeys.FIRST;
    do {
      if (cancelled) {
        return false;
      }
      page.rows = 0;
      state.scan(table, from, ShardKeys.end(), page);
      from = ShardKeys.after(page.last);
    } while (page.rows == PAGE_ROWS);
    return true;
  }

  private static final class Page implements ReadView.Visitor {
    private final Table table;
    private final Counting counting;
    private int rows;
    private byte[] last = ShardKeys.FIRST;

    Page(Table table, Counting counting) {
      this.table = table;
      this.counting = counting;
    }

    @Override
    public boolean visit(byte[] key, byte[] value) {
      try {
        counting.count(key, value);
      } catch (RuntimeException e) {
        throw new ApplyException(
            "invalid row in table " + table.name() + ", key " + HexFormat.of().formatHex(key), e);
      }
      rows++;
      last = key;
      return rows < PAGE_ROWS;
    }
  }
}
