package io.mailraft.queue.shard;

import com.google.re2j.Pattern;
import io.mailraft.api.log.OverdueDelivery;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.config.receiver.RetrySchedule;
import io.mailraft.queue.control.SuspendedTargets;
import io.mailraft.queue.control.SuspensionTarget.Kind;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.claim.DeliveryAge;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.ShardKeys;
import io.mailraft.replication.store.ReadView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Search for queued deliveries that waited too long for an attempt.
 *
 * <p>The queue of a lane is sorted by message id, and ids begin with the time of acceptance. A
 * search therefore reads the overdue deliveries and one more, at any queue depth. It reads only
 * lanes of zones whose oldest delivery is old enough. The time in an id comes from the clock of the
 * node that accepted the message. Whether a delivery has expired depends only on the time of the
 * log. A wrong clock can therefore delay an expiry, but not cause one.
 */
final class ExpiredDeliverySearch {
  private static final Pattern REPLY_CODE = Pattern.compile("[245]\\d\\d ");

  /** Maximum number of rows in one scan. The database cannot be closed during a scan. */
  private static final int PAGE_ROWS = 1_000;

  /**
   * Maximum number of deliveries in a lane that a search reads without a match. They occur if the
   * waiting time started later than the time in the id.
   */
  static final int MISSES_MAX = 10_000;

  private final ReadView view;
  private final ShardStateMachine stateMachine;
  private final ExpirySettings settings;
  private final SuspendedTargets targets;
  private final long graceMillis;
  private Optional<MessageId> lastId = Optional.empty();
  private Optional<StoredMessage> lastMessage = Optional.empty();

  /**
   * @param targets suspended domains and accounts, whose deliveries do not expire
   * @param grace minimum time in the queue after a retry became due
   */
  ExpiredDeliverySearch(
      ReadView view,
      ShardStateMachine stateMachine,
      ExpirySettings settings,
      SuspendedTargets targets,
      Duration grace) {
    this.targets = targets;
    this.view = view;
    this.stateMachine = stateMachine;
    this.settings = settings;
    this.graceMillis = grace.toMillis();
  }

  /**
   * Returns the lanes that may have overdue deliveries.
   *
   * @param suspended zones to leave out
   */
  List<Lane> lanes(Set<String> suspended, long nowMillis) {
    Optional<Map<String, Long>> oldest = stateMachine.oldestDeliveryTracker().oldest();
    List<Lane> lanes = new ArrayList<>();
    stateMachine
        .counters()
        .lanes()
        .forEach((lane, counts) -> {
          if (counts.queued() > 0
              && !suspended.contains(lane.zone())
              && targets.find(Kind.DOMAIN, lane.domain()).isEmpty()
              && mayBeOverdue(lane, oldest, nowMillis)) {
            lanes.add(lane);
          }
        });
    return lanes;
  }

  /**
   * @param oldest time of the oldest delivery of each zone. The times are not known until they were
   *     read after a start. Until then, every zone is searched
   */
  private boolean mayBeOverdue(Lane lane, Optional<Map<String, Long>> oldest, long nowMillis) {
    return oldest.isEmpty()
        || oldest.get().getOrDefault(lane.zone(), Long.MAX_VALUE) <= latestStart(lane, nowMillis);
  }

  private long latestStart(Lane lane, long nowMillis) {
    return nowMillis - settings.expireAfter(lane).toMillis();
  }

  /**
   * A delivery that waited too long.
   *
   * @param attempts number of earlier attempts
   * @param lastReply reply to the last attempt; empty if there is none
   */
  record Overdue(OverdueDelivery delivery, int attempts, Optional<String> lastReply) {}

  /** Search of one lane in batches. */
  final class LaneSearch {
    private final Lane lane;
    private final long nowMillis;
    private final long latestStartMillis;
    private final long expireAfterMillis;
    private final RetrySchedule retry;
    private byte[] from;
    private int misses;
    private boolean ended;

    private LaneSearch(Lane lane, long nowMillis) {
      this.lane = lane;
      this.nowMillis = nowMillis;
      this.latestStartMillis = latestStart(lane, nowMillis);
      this.expireAfterMillis = settings.expireAfter(lane).toMillis();
      this.retry = settings.retry(lane);
      this.from = ShardKeys.readyFirst(lane);
    }

    /** Returns the next overdue deliveries; an empty list at the end of the search. */
    List<Overdue> next(int limit) {
      List<Overdue> overdue = new ArrayList<>();
      while (!ended && overdue.size() < limit) {
        for (DeliveryId delivery : page(Math.min(PAGE_ROWS, limit - overdue.size()))) {
          Optional<StoredDelivery> row = DeliveryTable.find(delivery, view);
          if (row.isPresent() && expiresAt(delivery, row.get()) <= nowMillis) {
            OverdueDelivery found =
                OverdueDelivery.newBuilder()
                    .setId(delivery.message().toByteString())
                    .setSeq(delivery.seq())
                    .setZone(lane.zone())
                    .setDomain(lane.domain())
                    .setFlow(lane.flow().text())
                    .setEvents(row.get().getEvents())
                    .build();
            // After a hold, the field contains the operator's reason.
            Optional<String> reply =
                Optional.of(row.get().getReply())
                    .filter(text -> REPLY_CODE.matcher(text).lookingAt());
            overdue.add(new Overdue(found, row.get().getAttempts(), reply));
          } else {
            ended |= ++misses >= MISSES_MAX;
          }
        }
      }
      return overdue;
    }

    private List<DeliveryId> page(int rows) {
      List<DeliveryId> page = new ArrayList<>(rows);
      ended = true;
      view.scan(
          ShardKeys.READY,
          from,
          ShardKeys.readyEnd(lane),
          (key, value) -> {
            DeliveryId delivery = ShardKeys.lastDelivery(key);
            if (delivery.message().millis() > latestStartMillis) {
              return false;
            }
            page.add(delivery);
            from = ShardKeys.after(key);
            ended = page.size() < rows;
            return page.size() < rows;
          });
      return page;
    }

    /** Returns the log time at which a queued delivery expires if it is not attempted before. */
    private long expiresAt(DeliveryId delivery, StoredDelivery row) {
      Optional<StoredMessage> message = message(delivery.message());
      if (message.isEmpty()) {
        // The message has ended since the row was read.
        return Long.MAX_VALUE;
      }
      String account = lane.flow().sender().userName();
      if (targets.find(Kind.ACCOUNT, account).isPresent()) {
        return Long.MAX_VALUE;
      }
      long start =
          DeliveryAge.startMillis(message.get())
              + new DeliveryAge(stateMachine.expiryClock(), targets, nowMillis)
                  .uncountedMillis(message.get(), row);
      long expires = start + expireAfterMillis;
      return row.getAttempts() == 0
          ? expires
          : Math.max(
              expires,
              row.getLastMillis() + retry.longest(row.getAttempts()).toMillis() + graceMillis);
    }
  }

  LaneSearch in(Lane lane, long nowMillis) {
    return new LaneSearch(lane, nowMillis);
  }

  /**
   * Returns the message of a delivery. Caches the last message, because consecutive deliveries
   * often share it.
   */
  private Optional<StoredMessage> message(MessageId id) {
    if (!lastId.equals(Optional.of(id))) {
      lastMessage = MessageTable.find(id, view);
      lastId = Optional.of(id);
    }
    return lastMessage;
  }
}
