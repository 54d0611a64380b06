package io.mailraft.queue.selection;

import io.mailraft.api.admin.Selection;
import io.mailraft.queue.raft.RaftGroupHandle;
import java.time.Duration;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;

/**
 * Scans that count the queue for the views, one for each selection. Only that of all mail and the
 * last few others are kept. Thread-safe.
 */
public final class QueueScans implements AutoCloseable {
  private static final int SCANS_MAX = 3;

  private final List<RaftGroupHandle> shards;
  private final InstantSource clock;
  private final BatchPace pace = new BatchPace();

  private final QueueScan all;

  /** Scans by selection; the last one was used last. */
  private final LinkedHashMap<Selection, QueueScan> scans = new LinkedHashMap<>();

  /**
   * @param shards groups of the shards on this node; can grow
   */
  public QueueScans(List<RaftGroupHandle> shards, InstantSource clock) {
    this.shards = shards;
    this.clock = clock;
    this.all = new QueueScan(Selection.getDefaultInstance(), shards, pace, clock);
  }

  /**
   * Returns the open deliveries of a selection, as counted some seconds ago. Starts another scan if
   * the last one is too old.
   *
   * @param timeout longest time to wait for a new result
   * @return empty if the first scan has not ended yet
   * @throws IllegalArgumentException if the selection is invalid
   */
  public Optional<QueueTally> tally(Selection selection, Duration timeout)
      throws InterruptedException {
    if (DeliverySelection.of(selection, clock.millis()).includesEnded()) {
      throw new IllegalArgumentException(
          "states: a view has only open deliveries: queued, active, deferred or held");
    }
    return (selection.equals(Selection.getDefaultInstance()) ? all : scan(selection))
        .tally(timeout);
  }

  /** Returns the last count of all open deliveries, even if it is many minutes old. */
  public Optional<QueueTally> previous() {
    return all.previous();
  }

  /** Returns the present time, to which the time of a result can be compared, Unix milliseconds. */
  public long nowMillis() {
    return clock.millis();
  }

  private synchronized QueueScan scan(Selection selection) {
    QueueScan scan = scans.remove(selection);
    if (scan == null) {
      scan = new QueueScan(selection, shards, pace, clock);
    }
    scans.putLast(selection, scan);
    if (scans.size() > SCANS_MAX) {
      scans.pollFirstEntry().getValue().close();
    }
    return scan;
  }

  @Override
  public synchronized void close() {
    all.close();
    scans.values().forEach(QueueScan::close);
  }
}
