package io.mailraft.queue.shard;

import io.mailraft.queue.shard.row.AgeHistogram;
import io.mailraft.replication.store.Store;
import io.mailraft.replication.store.StoreClosedException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Age of the oldest waiting delivery of each zone. Queued, claimed and deferred deliveries are
 * waiting. Held deliveries are not counted, because an operator wants them to wait. Deliveries that
 * are to be sent later count from that time.
 *
 * <p>The deliveries that exist at the start are counted in a frozen state on a separate thread, so
 * a deep queue does not delay the start. Changes since then are collected as differences, which can
 * be negative. The ages are available once both are added. Only metrics depend on them, so a failed
 * count is logged and the replica continues.
 *
 * <p>The apply thread and the counting thread write; any thread can read. The counting thread ends
 * when the count is complete, when another count starts, or when the database is closed, which
 * closes the frozen state as well.
 */
final class OldestDeliveryTracker {
  private static final Logger LOG = LoggerFactory.getLogger(OldestDeliveryTracker.class);

  private final String name;
  private final Executor executor;
  private AgeHistogram waiting = new AgeHistogram();
  private @Nullable DeliveryAgeScan activeScan;
  private boolean complete;

  OldestDeliveryTracker(int shard) {
    this(shard, work -> start("ages-shard-" + shard, work));
  }

  /**
   * Creates a tracker that uses the given executor.
   *
   * @param executor runs a count on another thread
   */
  OldestDeliveryTracker(int shard, Executor executor) {
    this.name = "shard-" + shard;
    this.executor = executor;
  }

  private static void start(String name, Runnable work) {
    Thread.ofPlatform().daemon().name(name).start(work);
  }

  /** Resets the ages and starts to count the current state of a store. */
  void load(Store store) {
    Store.Frozen state = store.freeze();
    DeliveryAgeScan count = new DeliveryAgeScan(state);
    begin(count);
    executor.execute(() -> count(count, state));
  }

  private synchronized void begin(DeliveryAgeScan count) {
    if (activeScan != null) {
      activeScan.cancel();
    }
    activeScan = count;
    complete = false;
    waiting = new AgeHistogram();
  }

  private void count(DeliveryAgeScan count, Store.Frozen state) {
    try (state) {
      count.read().ifPresent(counted -> end(count, counted));
    } catch (StoreClosedException e) {
      LOG.debug("database closed during the age count group={}", name, e);
    } catch (RuntimeException e) {
      LOG.error(
          "age count of deliveries failed; the age of the oldest delivery is not reported until the"
              + " next start group={}",
          name,
          e);
    }
  }

  private synchronized void end(DeliveryAgeScan count, AgeHistogram counted) {
    if (count == activeScan) {
      counted.addAll(waiting);
      waiting = counted;
      activeScan = null;
      complete = true;
    }
  }

  /** Changes the number of deliveries that wait since a time. */
  synchronized void add(String zone, long sinceMillis, long change) {
    waiting.add(zone, sinceMillis, change);
  }

  /**
   * Returns the time since which the oldest delivery of each zone waits, in Unix milliseconds;
   * empty until the deliveries are counted.
   */
  synchronized Optional<Map<String, Long>> oldest() {
    return complete ? Optional.of(waiting.oldest()) : Optional.empty();
  }
}
