package io.mailraft.queue.selection;

import io.mailraft.api.log.ReplyCategory;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.traffic.TrafficHistory;
import java.time.Duration;
import java.util.Optional;
import java.util.PriorityQueue;

/**
 * Open deliveries of a zone, as far as they show whether its mail stands still, whatever the cause
 * is. Not thread-safe while deliveries are added.
 *
 * <p>Each queue has some mail for dead hosts, and a quiet zone delivers nothing else for days. So
 * only two things count: mail that became due after the last delivery of the zone, and older mail
 * that had not failed when the attempt of that delivery began. The older mail must be a
 * considerable part of the recent mail, because the dead hosts of each campaign are the last ones
 * to fail.
 */
public final class Backlog {
  /** Time without a delivery that is a standstill. With the age of a scan, it is below a minute. */
  private static final Duration STANDSTILL = Duration.ofSeconds(45);

  /**
   * Assumed duration of a slow attempt. Its success shows only that mail could leave when it began,
   * for example with cached DNS records.
   */
  private static final Duration SLOW_ATTEMPT = Duration.ofMinutes(2);

  /** Fewer deliveries can all have bad addresses. */
  public static final int DELIVERIES_MIN = 5;

  /** Number of older deliveries that is considerable at any volume. It bounds the memory. */
  private static final int OLDER_MAX = 1000;

  /** At most one of this many recipients is expected to have a dead host. */
  private static final int RECIPIENTS_PER_DEAD_HOST = 10;

  private final long nowMillis;

  /** The newest times at which deliveries became due. */
  private final PriorityQueue<Long> starts = new PriorityQueue<>();

  /** The newest times at which deliveries failed for the first time. */
  private final PriorityQueue<Long> failures = new PriorityQueue<>();

  private Optional<Waiting> untried = Optional.empty();
  private Optional<Waiting> lastFailed = Optional.empty();
  private long lastFailedMillis;
  private long untriedCount;
  private long dueCount;

  /** Of the deliveries that have failed, the one that became due last. */
  private Optional<Waiting> newestFailed = Optional.empty();

  private long newestFailedStartMillis;

  /**
   * An open delivery.
   *
   * @param reply last reply; empty without an attempt
   */
  public record Waiting(DeliveryId id, ReplyCategory category, String reply) {}

  /**
   * @param nowMillis time of the scan, Unix milliseconds like all times here
   */
  Backlog(long nowMillis) {
    this.nowMillis = nowMillis;
  }

  /**
   * Adds a delivery that is not held.
   *
   * @param dueMillis time of its acceptance, or the later one for which it is scheduled
   */
  void add(DeliveryId id, StoredDelivery delivery, long dueMillis) {
    if (dueMillis <= nowMillis) {
      dueCount++;
    }
    long startMillis = Math.max(dueMillis, delivery.getReleasedMillis());
    if (nowMillis - startMillis < STANDSTILL.toMillis()
        || TrafficHistory.isIndividual(delivery.getCategory())) {
      return;
    }
    keep(starts, startMillis, DELIVERIES_MIN);
    Waiting waiting = new Waiting(id, delivery.getCategory(), delivery.getReply());
    if (delivery.getAttempts() == 0) {
      untriedCount++;
      untried = untried.or(() -> Optional.of(waiting));
      return;
    }
    if (startMillis >= newestFailedStartMillis) {
      newestFailedStartMillis = startMillis;
      newestFailed = Optional.of(waiting);
    }
    keep(failures, delivery.getFirstMillis(), OLDER_MAX);
    if (delivery.getFirstMillis() >= lastFailedMillis) {
      lastFailedMillis = delivery.getFirstMillis();
      lastFailed = Optional.of(waiting);
    }
  }

  private static void keep(PriorityQueue<Long> newest, long millis, int limit) {
    newest.add(millis);
    if (newest.size() > limit) {
      newest.remove();
    }
  }

  private static long countAfter(PriorityQueue<Long> times, long millis) {
    return times.stream().filter(each -> each > millis).count();
  }

  /** Returns the number of deliveries, except those that are scheduled for a later time. */
  public long dueCount() {
    return dueCount;
  }

  /**
   * Returns a typical delivery if mail that is newer than the last delivery of the zone has failed.
   * Without a {@link #standstill}, this mail is too little to tell an outage from bad addresses.
   */
  public Optional<Waiting> newFailure(TrafficHistory.LastDelivery last) {
    return newestFailed.filter(_ -> newestFailedStartMillis > last.millis());
  }

  /** Returns a typical delivery if the mail stands still. */
  public Optional<Waiting> standstill(TrafficHistory.LastDelivery last) {
    long failed = countAfter(failures, last.millis() - SLOW_ATTEMPT.toMillis());
    long failedAfterLast = countAfter(failures, last.millis());
    long considerable = Math.max((long) last.recent() / RECIPIENTS_PER_DEAD_HOST, DELIVERIES_MIN);
    boolean isEnough =
        countAfter(starts, last.millis()) == DELIVERIES_MIN
            || untriedCount + failed >= considerable
            // In two minutes, the dead hosts of a large campaign alone can reach this number.
            || untriedCount + failedAfterLast >= OLDER_MAX;
    if (!isEnough || nowMillis - last.millis() < STANDSTILL.toMillis()) {
      return Optional.empty();
    }
    // A reply says more than the wait of a delivery without an attempt.
    return failed >= untriedCount || failedAfterLast >= DELIVERIES_MIN ? lastFailed : untried;
  }
}
