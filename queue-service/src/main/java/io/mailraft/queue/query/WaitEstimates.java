package io.mailraft.queue.query;

import io.mailraft.api.stored.DeliveryState;
import io.mailraft.queue.model.ListedDelivery;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.Lane;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToIntFunction;

/**
 * Estimates of when queued deliveries are attempted, for one request. Not thread-safe. Calls read
 * the disk.
 *
 * @see WaitEstimator
 */
public final class WaitEstimates {
  /** Lanes for which one request gets estimates. Each can cost some thousand rows. */
  private static final int LANES_MAX = 50;

  /** Newest messages of a tag that are examined. */
  private static final int MESSAGES_MAX = 500;

  private final QueueBrowser browser;
  private final MessageHistory history;
  private final ToIntFunction<String> weights;
  private final Instant now;
  private final Map<Integer, WaitEstimator> estimators = new HashMap<>();
  private final Map<ShardLane, Estimate> known = new HashMap<>();

  private record ShardLane(int shard, Lane lane) {}

  /**
   * Estimate for one delivery.
   *
   * @param ahead deliveries of all accounts to the same domain that go first
   * @param time time of the attempt; empty if the pace of the domain is not known yet
   */
  public record Estimate(long ahead, Optional<Instant> time) {}

  /**
   * Estimate for the messages with a tag.
   *
   * @param queued whether deliveries with the tag wait for their turn
   * @param end time of the attempt of the last one; empty if there is none, or its pace is unknown
   */
  public record TagEstimate(boolean queued, Optional<Instant> end) {}

  /**
   * @param weights returns the weight of the account with an id
   */
  public WaitEstimates(
      QueueBrowser browser, MessageHistory history, ToIntFunction<String> weights, Instant now) {
    this.browser = browser;
    this.history = history;
    this.weights = weights;
    this.now = now;
  }

  /**
   * Returns the estimate for a delivery. Further deliveries of the same lane get the estimate of
   * the first one.
   *
   * @return empty if the delivery is not queued, or the request has had estimates for too many
   *     lanes
   */
  public Optional<Estimate> of(ListedDelivery row) {
    if (row.delivery().getState() != DeliveryState.QUEUED || row.claimed()) {
      return Optional.empty();
    }
    ShardLane key = new ShardLane(row.id().shard(), Lane.of(row.delivery()));
    if (known.size() == LANES_MAX && !known.containsKey(key)) {
      return Optional.empty();
    }
    return Optional.of(
        known.computeIfAbsent(key, _ -> estimate(key, new DeliveryId(row.id(), row.seq()))));
  }

  private Estimate estimate(ShardLane key, DeliveryId delivery) {
    WaitEstimator.Estimate inShard =
        estimators
            .computeIfAbsent(
                key.shard(),
                shard -> new WaitEstimator(browser.view(shard), weights, now.toEpochMilli()))
            .of(key.lane(), delivery);
    // The other shards send to the same domain meanwhile.
    return new Estimate(
        Math.round(inShard.ahead() / browser.shareOfShard(key.shard(), key.lane())),
        inShard.time().map(now::plus));
  }

  /**
   * Returns when the last queued delivery with a tag is attempted. The newest messages decide.
   * Deferred and held deliveries do not count.
   */
  public TagEstimate ofTag(String tag) {
    MessageQuery query =
        new MessageQuery(
            Optional.empty(),
            Optional.empty(),
            Optional.of(tag),
            List.of(),
            Optional.empty(),
            Optional.of(MessageQuery.State.QUEUED),
            0,
            MessageQuery.MILLIS_END);
    List<Estimate> estimates =
        history.search(query, Optional.empty(), MESSAGES_MAX).messages().stream()
            .flatMap(match -> match.deliveries().reversed().stream())
            .flatMap(row -> of(row).stream())
            .toList();
    return new TagEstimate(
        !estimates.isEmpty(),
        estimates.stream()
            .flatMap(estimate -> estimate.time().stream())
            .max(Comparator.naturalOrder()));
  }
}
