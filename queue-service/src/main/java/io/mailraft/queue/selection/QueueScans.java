package io.mailraft.queue.selection;

import io.mailraft.api.admin.Selection;
import io.mailraft.replication.raft.RaftGroupHandle;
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
  private static final int SCANS_MAX = 6;
  private static final QueueScan.Subject ALL =
      new QueueScan.Subject(Selection.getDefaultInstance(), false);

  private final List<RaftGroupHandle> shards;
  private final ExpectedReceivers receivers;
  private final InstantSource clock;
  private final BatchPace pace = new BatchPace();

  private final QueueScan all;

  /** Scans by selection; the last one was used last. */
  private final LinkedHashMap<QueueScan.Subject, QueueScan> scans = new LinkedHashMap<>();

  /**
   * @param shards groups of the shards on this node; can grow
   */
  public QueueScans(
      List<RaftGroupHandle> shards, ExpectedReceivers receivers, InstantSource clock) {
    this.shards = shards;
    this.receivers = receivers;
    this.clock = clock;
    this.all = new QueueScan(ALL, shards, receivers, pace, clock);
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
    return tally(new QueueScan.Subject(selection, false), timeout);
  }

  /**
   * Like {@link #tally}, but the view by receiver has the names of the statistics, and includes the
   * mail without an attempt. This costs a DNS lookup for each domain of that mail.
   */
  public Optional<QueueTally> tallyByReceiver(Selection selection, Duration timeout)
      throws InterruptedException {
    return tally(new QueueScan.Subject(selection, true), timeout);
  }

  private Optional<QueueTally> tally(QueueScan.Subject subject, Duration timeout)
      throws InterruptedException {
    if (DeliverySelection.of(subject.selection(), clock.millis()).includesEnded()) {
      throw new IllegalArgumentException(
          "states: a view has only open deliveries: queued, active, deferred or held");
    }
    return (subject.equals(ALL) ? all : scan(subject)).tally(timeout);
  }

  /** Returns the last count of all open deliveries, even if it is many minutes old. */
  public Optional<QueueTally> previous() {
    return all.previous();
  }

  /** Returns the present time, to which the time of a result can be compared, Unix milliseconds. */
  public long nowMillis() {
    return clock.millis();
  }

  private synchronized QueueScan scan(QueueScan.Subject subject) {
    QueueScan scan = scans.remove(subject);
    if (scan == null) {
      scan = new QueueScan(subject, shards, receivers, pace, clock);
    }
    scans.putLast(subject, scan);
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
