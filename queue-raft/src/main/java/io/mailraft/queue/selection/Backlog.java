package io.mailraft.queue.selection;

import io.mailraft.api.log.ReplyCategory;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.traffic.TrafficHistory;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.PriorityQueue;

/**
 * The few open deliveries of a zone that show whether its mail stands still, whatever the cause is.
 * Not thread-safe while deliveries are added.
 *
 * <p>Each queue has some mail for dead hosts, and a quiet zone delivers nothing else for days. So a
 * delivery is evidence only if no other one has overtaken it: it has had no attempt yet, or it
 * became due after the last delivery of the zone. A first attempt that has failed since then counts
 * until the second one, because an outage can begin in the middle of a campaign.
 */
public final class Backlog {
  /** Time without a delivery that is a standstill. With the age of a scan, it is below a minute. */
  static final Duration STANDSTILL = Duration.ofSeconds(45);

  /** Fewer deliveries can all have bad addresses. */
  static final int DELIVERIES_MIN = 5;

  private static final Comparator<Waiting> BY_TIME =
      Comparator.comparingLong(Waiting::evidenceUntilMillis);

  private final long nowMillis;
  private final PriorityQueue<Waiting> newest = new PriorityQueue<>(BY_TIME);
  private long dueCount;

  /**
   * An open delivery.
   *
   * @param reply last reply; empty without an attempt
   * @param evidenceUntilMillis it is evidence if the last delivery of its zone is before this time
   */
  public record Waiting(
      DeliveryId id, ReplyCategory category, String reply, long evidenceUntilMillis) {}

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
    long until =
        switch (delivery.getAttempts()) {
          case 0 -> Long.MAX_VALUE;
          case 1 -> delivery.getLastMillis();
          default -> startMillis;
        };
    newest.add(new Waiting(id, delivery.getCategory(), delivery.getReply(), until));
    if (newest.size() > DELIVERIES_MIN) {
      newest.remove();
    }
  }

  /** Returns the number of deliveries, except those that are scheduled for a later time. */
  public long dueCount() {
    return dueCount;
  }

  /**
   * Returns one of the deliveries if the mail stands still, with a reply if one of them has any.
   *
   * @param idleSinceMillis time since which the zone has delivered nothing
   */
  public Optional<Waiting> standstill(long idleSinceMillis) {
    boolean standsStill =
        nowMillis - idleSinceMillis >= STANDSTILL.toMillis()
            && newest.size() == DELIVERIES_MIN
            && newest.element().evidenceUntilMillis() > idleSinceMillis;
    return standsStill
        ? newest.stream().min(Comparator.comparing((Waiting each) -> each.reply().isEmpty()))
        : Optional.empty();
  }
}
