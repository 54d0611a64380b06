package io.mailraft.queue.shard.claim;

import io.mailraft.api.log.RequeueDue;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.queue.store.ReadView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.function.Function;

/**
 * Search of the leader for deliveries that the outage of a receiver has deferred, after the
 * receiver has accepted mail again.
 *
 * <p>One pass over the deferred deliveries serves all receivers. A new leader knows no outages; it
 * learns of one when the first of its deliveries succeeds. The apply thread reports attempts, and
 * one other thread searches.
 */
public final class OutageRecovery {
  /** Time between two calls of {@link #next}. */
  public static final Duration INTERVAL = Duration.ofSeconds(1);

  /** Steps from the end of an outage, or of a pass, to the next pass. */
  private static final int PAUSE_STEPS = 15;

  private static final int OUTAGES_MAX = 10_000;
  private static final int ROWS_PER_STEP = 5_000;
  private static final int FIRST_BATCH = 10;
  private static final int BATCH_MAX = 1000;

  /** Guarded by this object, like {@link #ended}. */
  private final SequencedSet<String> failing = new LinkedHashSet<>();

  /** Time of the last success, by outage. */
  private Map<String, Long> ended = new HashMap<>();

  private Map<String, Long> searched = Map.of();
  private byte[] from = ShardKeys.FIRST;
  private int batch;
  private int pausedSteps;

  private static String key(StoredDelivery row, String receiver) {
    return row.getZone() + ' ' + receiver;
  }

  /** See {@link ShardEvents#onAttempted}. */
  public synchronized void onAttempted(StoredDelivery row, boolean isDelivered) {
    if (!isDelivered) {
      failing.addLast(key(row, row.getOutage()));
      if (failing.size() > OUTAGES_MAX) {
        failing.removeFirst();
      }
      return;
    }
    for (String receiver : List.of(row.getReceiver(), row.getDomain())) {
      boolean hasFailed =
          !receiver.isEmpty() && receiver.equals(row.getOutage()) && !row.getEarly();
      if (ended.size() < OUTAGES_MAX && (failing.remove(key(row, receiver)) || hasFailed)) {
        ended.put(key(row, receiver), row.getLastMillis());
      }
    }
  }

  /** Returns the deliveries to queue now; usually none. Their number rises with each call. */
  public RequeueDue next(ReadView view, Function<DeliveryId, Optional<StoredDelivery>> rows) {
    RequeueDue.Builder found = RequeueDue.newBuilder().setAfterOutage(true);
    if (searched.isEmpty() && !startPass()) {
      return found.build();
    }
    List<byte[]> keys = new ArrayList<>();
    view.scan(
        ShardKeys.DUE,
        from,
        ShardKeys.millis(Long.MAX_VALUE),
        (key, _) -> keys.add(key) && keys.size() < ROWS_PER_STEP);
    for (byte[] key : keys) {
      from = ShardKeys.after(key);
      DeliveryId delivery = ShardKeys.lastDelivery(key);
      rows.apply(delivery)
          .filter(
              row -> row.getLastMillis() <= searched.getOrDefault(key(row, row.getOutage()), -1L))
          .ifPresent(row -> found.addDeliveries(Lane.of(row).ref(delivery)));
      if (found.getDeliveriesCount() == batch) {
        batch = Math.min(batch + batch / 4, BATCH_MAX);
        return found.build();
      }
    }
    if (keys.size() < ROWS_PER_STEP) {
      searched = Map.of();
    }
    return found.build();
  }

  private synchronized boolean startPass() {
    if (ended.isEmpty() || ++pausedSteps < PAUSE_STEPS) {
      return false;
    }
    searched = ended;
    ended = new HashMap<>();
    from = ShardKeys.FIRST;
    batch = FIRST_BATCH;
    pausedSteps = 0;
    return true;
  }
}
