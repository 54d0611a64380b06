package io.mailraft.queue.shard;

import com.google.common.collect.Comparators;
import io.mailraft.api.log.ExpireDeliveries;
import io.mailraft.api.log.ExpiryCheck;
import io.mailraft.api.log.OverdueDelivery;
import io.mailraft.api.log.Record;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.config.node.LogConfig;
import io.mailraft.config.value.Durations;
import io.mailraft.queue.control.ClusterState;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.shard.claim.DeliveryAge;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.ExpiryClock;
import io.mailraft.queue.shard.row.Lane;
import io.mailraft.queue.shard.row.StoredTexts;
import io.mailraft.replication.store.ReadView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodic task of the leader of a shard. Expires queued deliveries that could not be attempted for
 * {@code expireAfter}: no node serves their zone, their site is throttled, or no connection is
 * free. Claimed deliveries are not affected; they end by the outcome of their attempt.
 *
 * <p>Each check is recorded in the log, because the next leader must know which waiting time does
 * not count ({@link ExpiryClock}). Deliveries expire in records of a bounded size. Each record is
 * applied before the next one is proposed, so claims and submissions can go in between.
 */
final class UnattemptedExpiryTask {
  private static final Logger MESSAGES = LoggerFactory.getLogger(LogConfig.MESSAGES);

  /** Maximum number of deliveries in one record. */
  static final int BATCH = 200;

  /** Maximum length of an earlier reply in the reason. */
  private static final int REPLY_CHARS_MAX = 1_000;

  private static final int CHECKS_IN_LIMIT = 20;
  private static final Duration INTERVAL_MIN = Duration.ofMillis(100);
  private static final Duration INTERVAL_MAX =
      DeliveryAge.OUTAGE_MAX.dividedBy(UnattemptedExpiryTask.MISSED_MAX);

  /** If no check ran for this many intervals, the time in between counts as an outage. */
  private static final int MISSED_MAX = 3;

  /** Minimum duration of an outage. On a busy machine, a check can take seconds. */
  private static final Duration OUTAGE_MIN = Duration.ofSeconds(5);

  private final ReadView view;
  private final ShardStateMachine stateMachine;
  private final Supplier<Optional<ExpirySettings>> settings;
  private final LongSupplier nowMillis;
  private final Supplier<ClusterState> control;
  private final Function<Lane, String> waitCause;
  private final Proposer proposer;
  private Duration interval = Duration.ZERO;
  private long lastEndMillis;
  private long startMillis;

  /** Proposes records. */
  @FunctionalInterface
  interface Proposer {
    /** Proposes a record and waits until it is applied. Returns false if the proposal failed. */
    boolean commit(Record.Builder record) throws InterruptedException;
  }

  /**
   * @param settings returns the current limits; empty if they are not known yet
   * @param nowMillis current log time, as estimated by the leader
   * @param waitCause returns why no node takes the deliveries of a lane
   */
  UnattemptedExpiryTask(
      ReadView view,
      ShardStateMachine stateMachine,
      Supplier<Optional<ExpirySettings>> settings,
      LongSupplier nowMillis,
      Supplier<ClusterState> control,
      Function<Lane, String> waitCause,
      Proposer proposer) {
    this.view = view;
    this.stateMachine = stateMachine;
    this.settings = settings;
    this.nowMillis = nowMillis;
    this.control = control;
    this.waitCause = waitCause;
    this.proposer = proposer;
  }

  private static Duration interval(Duration expireAfter) {
    Duration part = expireAfter.dividedBy(CHECKS_IN_LIMIT);
    return Comparators.min(Comparators.max(part, INTERVAL_MIN), INTERVAL_MAX);
  }

  /** Runs a check if one is due. */
  void runIfDue() throws InterruptedException {
    Optional<ExpirySettings> current = settings.get();
    if (current.isPresent()
        && nowMillis.getAsLong() - startMillis >= interval(current.get()).toMillis()) {
      startMillis = nowMillis.getAsLong();
      run(current.get());
    }
  }

  /** Returns the time between two checks. */
  static Duration interval(ExpirySettings settings) {
    return interval(settings.shortest());
  }

  /** Runs one check and expires all overdue deliveries. */
  void run(ExpirySettings current) throws InterruptedException {
    // After a change of the settings, the last check can be as old as the previous interval.
    Duration previous = interval;
    interval = interval(current);
    long outageMillis =
        Math.max(
            MISSED_MAX * Math.max(previous.toMillis(), interval.toMillis()), OUTAGE_MIN.toMillis());
    boolean waiting =
        stateMachine.counters().zones().values().stream()
            .anyMatch(counts -> counts.queued() + counts.claimed() + counts.deferred() > 0);
    if (!waiting) {
      return;
    }
    Set<String> suspended = control.get().targets().zones();
    long now = nowMillis.getAsLong();
    long last = Math.max(stateMachine.expiryClock().checkMillis(), lastEndMillis);
    boolean outage = now - last > outageMillis;
    ExpiryCheck check =
        ExpiryCheck.newBuilder()
            .setAfterOutage(outage)
            .addAllSuspendedZones(suspended.stream().sorted().toList())
            .build();
    if (!proposer.commit(Record.newBuilder().setExpiryCheck(check))) {
      return;
    }
    ExpiredDeliverySearch search =
        new ExpiredDeliverySearch(view, stateMachine, current, control.get().targets(), interval);
    for (Lane lane : search.lanes(suspended, now)) {
      if (!expire(lane, search.in(lane, now), current.expireAfter(lane))) {
        return;
      }
    }
    lastEndMillis = nowMillis.getAsLong();
  }

  private boolean expire(
      Lane lane, ExpiredDeliverySearch.LaneSearch deliveries, Duration expireAfter)
      throws InterruptedException {
    List<ExpiredDeliverySearch.Overdue> batch = deliveries.next(BATCH);
    while (!batch.isEmpty()) {
      String cause = waitCause.apply(lane);
      Map<String, List<OverdueDelivery>> byReason = new LinkedHashMap<>();
      for (ExpiredDeliverySearch.Overdue overdue : batch) {
        byReason
            .computeIfAbsent(reason(overdue, expireAfter, cause), _ -> new ArrayList<>())
            .add(overdue.delivery());
      }
      for (Map.Entry<String, List<OverdueDelivery>> some : byReason.entrySet()) {
        ExpireDeliveries record =
            ExpireDeliveries.newBuilder()
                .setReason(some.getKey())
                .addAllDeliveries(some.getValue())
                .build();
        if (!proposer.commit(Record.newBuilder().setExpire(record))) {
          return false;
        }
        some.getValue()
            .forEach(overdue ->
                log(
                    new DeliveryId(MessageId.of(overdue.getId()), overdue.getSeq()),
                    some.getKey(),
                    view));
      }
      batch = deliveries.next(BATCH);
    }
    return true;
  }

  private static String reason(
      ExpiredDeliverySearch.Overdue overdue, Duration expireAfter, String cause) {
    String limit = Durations.format(expireAfter);
    if (overdue.attempts() == 0) {
      return "451 4.4.7 No attempt was possible within " + limit + " (expireAfter): " + cause;
    }
    return "451 4.4.7 No further attempt was possible (expireAfter is "
        + limit
        + "): "
        + cause
        + overdue
            .lastReply()
            .map(reply -> "; last reply: " + StoredTexts.shortened(reply, REPLY_CHARS_MAX))
            .orElse("");
  }

  /** Logs that a delivery has expired without an attempt, unless the record had no effect. */
  static void log(DeliveryId delivery, String reason, ReadView view) {
    DeliveryTable.find(delivery, view)
        .filter(row -> row.getState() == DeliveryState.END_EXPIRED)
        .ifPresent(row ->
            MESSAGES
                .atInfo()
                .addKeyValue("id", delivery.message().toString())
                .addKeyValue("seq", delivery.seq())
                .addKeyValue("zone", row.getZone())
                .addKeyValue("domain", row.getDomain())
                .addKeyValue("reply", reason)
                .log("expired"));
  }
}
