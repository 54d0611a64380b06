package io.mailraft.queue.query;

import io.mailraft.api.stored.StoredCounter;
import io.mailraft.queue.shard.ShardReader;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.Pace;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.store.ReadView;
import io.mailraft.runtime.flow.FairQueue;
import io.mailraft.runtime.flow.Flow;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToIntFunction;

/**
 * Estimates of how long queued deliveries of one shard wait. It reads the counters of each domain
 * once. Not thread-safe.
 *
 * <p>The deliveries ahead are those of the same lane, and as many of the domain's other lanes as
 * {@link FairQueue} puts in between. They leave at the {@link Pace} that the domain had in the last
 * minutes. Mail that arrives later is not foreseen.
 */
final class WaitEstimator {
  /**
   * Rows that are counted from each end of a lane. A position in between is interpolated by the
   * time of acceptance.
   */
  private static final int COUNTED_MAX = 2_000;

  /** Lanes of a domain that are considered, which bounds the memory. */
  private static final int LANES_MAX = 20_000;

  private final ReadView view;
  private final ToIntFunction<String> weights;
  private final long nowMillis;
  private final Map<Lane, Map<Lane, StoredCounter>> domains = new HashMap<>();

  /**
   * Estimate for one delivery.
   *
   * @param ahead deliveries to the same domain that go first
   * @param time time until the attempt; empty if the pace of the domain is not known yet
   */
  record Estimate(long ahead, Optional<Duration> time) {}

  /**
   * @param weights returns the weight of the account with an id
   * @param nowMillis present time of the queue
   */
  WaitEstimator(ReadView view, ToIntFunction<String> weights, long nowMillis) {
    this.view = view;
    this.weights = weights;
    this.nowMillis = nowMillis;
  }

  /** Returns the estimate for a queued delivery. */
  Estimate of(Lane lane, DeliveryId delivery) {
    Map<Lane, StoredCounter> lanes =
        domains.computeIfAbsent(new Lane(lane.zone(), lane.domain()), this::queuedLanes);
    long position =
        position(
            lane,
            delivery,
            lanes.getOrDefault(lane, StoredCounter.getDefaultInstance()).getQueued());
    long ahead = ahead(lane, position, lanes);
    double perSecond = 0;
    long claimed = 0;
    for (StoredCounter row : lanes.values()) {
      perSecond += new Pace(row.getPaceMillis(), row.getAttempts()).perSecond(nowMillis);
      claimed += row.getClaimed();
    }
    // Nodes also let flows take turns, so only the claims of the own lane are certainly ahead.
    long before = ahead + Math.min(claimed, ahead);
    return new Estimate(
        before,
        perSecond == 0
            ? Optional.empty()
            : Optional.of(Duration.ofMillis((long) ((before + 1) * 1000 / perSecond))));
  }

  private Map<Lane, StoredCounter> queuedLanes(Lane of) {
    Map<Lane, StoredCounter> lanes = new HashMap<>();
    new ShardReader(view)
        .forEachLane(
            ShardKeys.domainFirst(of.zone(), of.domain()),
            ShardKeys.domainEnd(of.zone(), of.domain()),
            (lane, row) -> {
              if (row.getQueued() > 0 && lanes.size() < LANES_MAX) {
                lanes.put(lane, row);
              }
            });
    return lanes;
  }

  private long ahead(Lane own, long position, Map<Lane, StoredCounter> lanes) {
    Flow flow = own.flow();
    long ofTenant = position;
    long higher = 0;
    long lower = 0;
    Map<String, Long> others = new HashMap<>();
    for (Map.Entry<Lane, StoredCounter> lane : lanes.entrySet()) {
      Flow other = lane.getKey().flow();
      long queued = lane.getValue().getQueued();
      int order = other.priority().compareTo(flow.priority());
      if (order != 0) {
        higher += order < 0 ? queued : 0;
        lower += order > 0 ? queued : 0;
      } else if (!other.sender().tenant().equals(flow.sender().tenant())) {
        others.merge(other.sender().tenant(), queued, Long::sum);
      } else if (!other.equals(flow)) {
        ofTenant += Math.min(queued, position + 1);
      }
    }
    double turns = (ofTenant + 1.0) / weights.applyAsInt(flow.sender().account());
    long ofPriority = ofTenant;
    for (Map.Entry<String, Long> other : others.entrySet()) {
      ofPriority += Math.min(other.getValue(), (long) (turns * weights.applyAsInt(other.getKey())));
    }
    long withHigher =
        ofPriority + Math.min(higher, FairQueue.SENDS_PER_LOWER_SEND * (ofPriority + 1));
    return withHigher + Math.min(lower, withHigher / FairQueue.SENDS_PER_LOWER_SEND);
  }

  /** Returns the number of older deliveries in a lane. */
  private long position(Lane lane, DeliveryId delivery, long queued) {
    byte[] key = ShardKeys.ready(lane, delivery);
    End young = new End();
    view.scanDown(ShardKeys.READY, key, ShardKeys.readyEnd(lane), young);
    if (young.rows < COUNTED_MAX) {
      return Math.max(0, queued - Math.max(1, young.rows));
    }
    End old = new End();
    view.scan(ShardKeys.READY, ShardKeys.readyFirst(lane), key, old);
    if (old.rows < COUNTED_MAX) {
      return old.rows;
    }
    double part =
        (delivery.message().millis() - old.lastMillis)
            / (double) Math.max(1, young.lastMillis - old.lastMillis);
    return COUNTED_MAX + (long) (Math.clamp(part, 0, 1) * Math.max(0, queued - 2L * COUNTED_MAX));
  }

  /** Rows at one end of a lane. */
  private static final class End implements ReadView.Visitor {
    private int rows;
    private long lastMillis;

    @Override
    public boolean visit(byte[] key, byte[] value) {
      lastMillis = ShardKeys.lastDelivery(key).message().millis();
      return ++rows < COUNTED_MAX;
    }
  }
}
