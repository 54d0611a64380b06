package io.mailraft.queue.shard;

import io.mailraft.api.stored.StoredCounter;
import io.mailraft.queue.shard.row.DeliveryCounts;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.Pace;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.raft.ApplyException;
import io.mailraft.replication.raft.Rows;
import io.mailraft.replication.store.Batch;
import io.mailraft.replication.store.ReadView;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Exact number of open deliveries by lane and state. The apply thread writes; any thread can read.
 *
 * <p>A change is an addition in memory. The rows of changed lanes are written once, with the batch
 * of the entry. Only active lanes, those with queued or claimed deliveries, stay in memory, and
 * {@link LaneMemory} limits them (I9).
 */
final class Counters {

  /** States that are counted. */
  enum State {
    QUEUED,
    CLAIMED,
    DEFERRED,
    HELD
  }

  private final Map<Lane, DeliveryCounts> lanes = new ConcurrentHashMap<>();
  private final Map<String, DeliveryCounts> zones = new ConcurrentHashMap<>();

  /** Changes of the current entry. */
  private final Map<Lane, DeliveryCounts> changed = new HashMap<>();

  /** Changes of the current entry by zone, between {@link #write} and {@link #applied}. */
  private final Map<String, DeliveryCounts> changedZones = new HashMap<>();

  private final AtomicLong bytes = new AtomicLong();

  /** Heap of the active lanes by the id of their account. */
  private final Map<String, Long> accountBytes = new ConcurrentHashMap<>();

  /** Pace of the lanes with queued deliveries, as in their rows. */
  private final Map<Lane, Pace> paces = new HashMap<>();

  /** Attempts that the current entry ends. */
  private final Map<Lane, Integer> attempts = new HashMap<>();

  private long stampMillis;

  void load(ReadView view) {
    lanes.clear();
    bytes.set(0);
    accountBytes.clear();
    paces.clear();
    attempts.clear();
    zones.clear();
    changed.clear();
    changedZones.clear();
    view.scan(
        ShardKeys.COUNTER,
        ShardKeys.FIRST,
        ShardKeys.end(),
        (key, value) -> {
          StoredCounter row =
              Rows.parse(StoredCounter.parser(), value, "counter row of", ShardKeys.lane(key));
          DeliveryCounts counts =
              new DeliveryCounts(
                  row.getQueued(), row.getClaimed(), row.getDeferred(), row.getHeld());
          Lane lane = ShardKeys.lane(key);
          remember(lane, counts);
          zones.merge(lane.zone(), counts, DeliveryCounts::plus);
          if (counts.queued() > 0) {
            paces.put(lane, new Pace(row.getPaceMillis(), row.getAttempts()));
          }
          return true;
        });
  }

  void add(Lane lane, State state, long change) {
    DeliveryCounts one =
        switch (state) {
          case QUEUED -> new DeliveryCounts(change, 0, 0, 0);
          case CLAIMED -> new DeliveryCounts(0, change, 0, 0);
          case DEFERRED -> new DeliveryCounts(0, 0, change, 0);
          case HELD -> new DeliveryCounts(0, 0, 0, change);
        };
    changed.merge(lane, one, DeliveryCounts::plus);
  }

  /** Starts an entry. */
  void begin(long entryMillis) {
    stampMillis = entryMillis;
  }

  /** Counts an attempt for the {@link Pace} of a lane. Its claim ends in the same entry. */
  void onAttempt(Lane lane) {
    if (paces.containsKey(lane)) {
      attempts.merge(lane, 1, Integer::sum);
    }
  }

  private Pace pace(Lane lane, DeliveryCounts counts) {
    if (counts.queued() == 0) {
      paces.remove(lane);
      return new Pace(0, 0);
    }
    Pace pace =
        paces
            .getOrDefault(lane, Pace.start(stampMillis))
            .plus(attempts.getOrDefault(lane, 0), stampMillis);
    paces.put(lane, pace);
    return pace;
  }

  private void addBytes(Lane lane, long change) {
    bytes.addAndGet(change);
    String account = lane.flow().sender().owner();
    if (!account.isEmpty()) {
      accountBytes.merge(
          account, change, (before, more) -> before + more == 0 ? null : before + more);
    }
  }

  private void remember(Lane lane, DeliveryCounts counts) {
    if (counts.queued() > 0 || counts.claimed() > 0) {
      if (lanes.put(lane, counts) == null) {
        addBytes(lane, LaneMemory.bytes(lane));
      }
    } else if (lanes.remove(lane) != null) {
      addBytes(lane, -LaneMemory.bytes(lane));
    }
  }

  /** Writes the rows that changed since the last call. */
  void write(Batch batch) {
    for (Map.Entry<Lane, DeliveryCounts> change : changed.entrySet()) {
      Lane lane = change.getKey();
      DeliveryCounts counts = lane(lane, batch).plus(change.getValue());
      if (counts.queued() < 0
          || counts.claimed() < 0
          || counts.deferred() < 0
          || counts.held() < 0) {
        throw new ApplyException("a counter of " + lane + " would be negative: " + counts);
      }
      remember(lane, counts);
      changedZones.merge(lane.zone(), change.getValue(), DeliveryCounts::plus);
      Pace pace = pace(lane, counts);
      if (counts.equals(DeliveryCounts.ZERO)) {
        batch.delete(ShardKeys.COUNTER, ShardKeys.lane(lane));
      } else {
        batch.put(
            ShardKeys.COUNTER,
            ShardKeys.lane(lane),
            StoredCounter.newBuilder()
                .setQueued(counts.queued())
                .setClaimed(counts.claimed())
                .setDeferred(counts.deferred())
                .setHeld(counts.held())
                .setPaceMillis(pace.sinceMillis())
                .setAttempts(pace.attempts())
                .build()
                .toByteArray());
      }
    }
    changed.clear();
    attempts.clear();
  }

  /**
   * Updates the zones after the batch is committed, so that a reader of a count finds its rows.
   *
   * <p>Changes each zone once per entry. Otherwise, a reader could miss a delivery that has left
   * one state, and has not entered the next one yet.
   */
  void applied() {
    changedZones.forEach((zone, sum) ->
        zones.compute(
            zone,
            (_, before) -> {
              DeliveryCounts after = before == null ? sum : before.plus(sum);
              return after.equals(DeliveryCounts.ZERO) ? null : after;
            }));
    changedZones.clear();
  }

  /** Returns the numbers of a lane. Reads its row unless the lane is active. */
  DeliveryCounts lane(Lane lane, ReadView view) {
    DeliveryCounts active = lanes.get(lane);
    if (active != null) {
      return active;
    }
    // Most new mail has a lane without a row, for which a read is slow.
    return view.contains(ShardKeys.COUNTER, ShardKeys.lane(lane))
        ? new ShardReader(view).lane(lane)
        : DeliveryCounts.ZERO;
  }

  /** Returns the estimated heap that the active lanes use. */
  long bytes() {
    return bytes.get();
  }

  /** Returns the estimated heap that the active lanes of an account use. */
  long bytes(String account) {
    return accountBytes.getOrDefault(account, 0L);
  }

  /** Returns a live view of the active lanes. */
  Map<Lane, DeliveryCounts> lanes() {
    return lanes;
  }

  /** Returns a live view of all zones with open deliveries. */
  Map<String, DeliveryCounts> zones() {
    return zones;
  }
}
