package io.mailraft.queue.shard;

import com.google.common.collect.Lists;
import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.RequeueDue;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.runtime.flow.Priority;
import io.mailraft.runtime.limit.LogThrottle;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Search of the leader for deferred and scheduled deliveries whose time has come. Not thread-safe.
 *
 * <p>The oldest go first. If they cannot all be queued at once, a second cursor looks ahead and
 * takes a limited number of each tenant (I15). Reading a row is much cheaper than applying its
 * record, so a retry does not wait for a campaign that was scheduled a moment before it.
 *
 * <p>The first cursor skips the tombstones of rows that were queued before. No row can appear
 * before it: a delivery is deferred until the timestamp of its entry or later, and timestamps never
 * decrease. The timestamp is read before the scan, so entries that the scan misses are not older.
 */
final class DueSearch {
  private static final Logger LOG = LoggerFactory.getLogger(DueSearch.class);

  /**
   * Limit of the deliveries in a record, and of those of one tenant and priority in a look ahead.
   */
  static final int BATCH_MAX = 1000;

  /** Rows that one look ahead reads. */
  static final int AHEAD_ROWS_MAX = 50_000;

  /** Time after which a look ahead returns to the rows that it has left out for lack of memory. */
  static final long AGAIN_MILLIS = 30_000;

  /** Writes deliveries to the log. */
  interface Requeuer {
    /** Queues at most {@link #BATCH_MAX} deliveries. Returns whether the record was applied. */
    boolean requeue(RequeueDue due) throws InterruptedException;
  }

  private record Turn(String tenant, Priority priority) implements Comparable<Turn> {
    /** Keeps hash tables fast if a sender chooses names with the same hash. */
    @Override
    public int compareTo(Turn other) {
      return tenant.compareTo(other.tenant);
    }
  }

  private final RaftGroupHandle group;
  private final Counters counters;
  private final LaneMemory memory;
  private final Requeuer requeuer;
  private byte[] oldest = ShardKeys.FIRST;
  private byte[] ahead = ShardKeys.FIRST;
  private long againMillis;
  private final LogThrottle warnings = new LogThrottle(Duration.ofMinutes(1));

  DueSearch(RaftGroupHandle group, Counters counters, LaneMemory memory, Requeuer requeuer) {
    this.group = group;
    this.counters = counters;
    this.memory = memory;
    this.requeuer = requeuer;
  }

  /**
   * Queues some of the deliveries that are due at a time. Returns whether another call can queue
   * more at once.
   */
  boolean requeueSome(long nowMillis) throws InterruptedException {
    if (!memory.hasRoomForDue()) {
      warn();
      boolean more = lookAhead(nowMillis);
      if (more) {
        againMillis = nowMillis + AGAIN_MILLIS;
      } else if (nowMillis >= againMillis) {
        againMillis = nowMillis + AGAIN_MILLIS;
        ahead = ShardKeys.FIRST;
      }
      return more;
    }
    boolean more = requeueOldest(nowMillis);
    if (more) {
      var _ = lookAhead(nowMillis);
    }
    return more;
  }

  /** Returns whether a full batch was queued. */
  private boolean requeueOldest(long nowMillis) throws InterruptedException {
    byte[] end = ShardKeys.millis(nowMillis + 1);
    byte[] stamp = ShardKeys.millis(group.applied().stampMillis());
    List<DeliveryRef> due = new ArrayList<>();
    byte[][] next = {end};
    group
        .view()
        .scan(
            ShardKeys.DUE,
            oldest,
            end,
            (key, value) -> {
              due.add(ShardKeys.dueLane(value).ref(ShardKeys.lastDelivery(key)).build());
              if (due.size() == BATCH_MAX) {
                next[0] = ShardKeys.after(key);
              }
              return due.size() < BATCH_MAX;
            });
    if (!due.isEmpty() && !requeue(due, nowMillis)) {
      return false;
    }
    oldest = Arrays.compareUnsigned(next[0], stamp) < 0 ? next[0] : stamp;
    return due.size() == BATCH_MAX;
  }

  /**
   * Rows that it leaves out are found by the first cursor. Returns whether there are rows left to
   * read.
   */
  private boolean lookAhead(long nowMillis) throws InterruptedException {
    byte[] end = ShardKeys.millis(nowMillis + 1);
    Predicate<Lane> fits = memory.roomForDue();
    List<DeliveryRef> due = new ArrayList<>();
    Map<Turn, Integer> taken = new HashMap<>();
    int[] rows = {0};
    byte[][] next = {end};
    byte[] start = Arrays.compareUnsigned(ahead, oldest) > 0 ? ahead : oldest;
    group
        .view()
        .scan(
            ShardKeys.DUE,
            start,
            end,
            (key, value) -> {
              Lane lane = ShardKeys.dueLane(value);
              Turn turn = new Turn(lane.flow().sender().tenant(), lane.flow().priority());
              if (taken.merge(turn, 1, Integer::sum) <= BATCH_MAX && fits.test(lane)) {
                due.add(lane.ref(ShardKeys.lastDelivery(key)).build());
              }
              if (++rows[0] == AHEAD_ROWS_MAX) {
                next[0] = ShardKeys.after(key);
              }
              return rows[0] < AHEAD_ROWS_MAX;
            });
    for (List<DeliveryRef> batch : Lists.partition(due, BATCH_MAX)) {
      if (!requeue(batch, nowMillis)) {
        return false;
      }
    }
    ahead = next[0];
    return rows[0] == AHEAD_ROWS_MAX;
  }

  private boolean requeue(List<DeliveryRef> due, long nowMillis) throws InterruptedException {
    return requeuer.requeue(
        RequeueDue.newBuilder().addAllDeliveries(due).setDueMillis(nowMillis).build());
  }

  private void warn() {
    if (warnings.admit()) {
      LOG.warn(
          "due deliveries wait, because queued mail has too many recipient domains; cancel mail or"
              + " increase the heap group={} domains={}",
          group.name(),
          counters.lanes().size());
    }
  }
}
