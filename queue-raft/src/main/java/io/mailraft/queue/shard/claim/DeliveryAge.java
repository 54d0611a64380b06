package io.mailraft.queue.shard.claim;

import io.mailraft.api.log.Envelope;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.queue.control.SuspendedTargets;
import io.mailraft.queue.control.SuspensionTarget.Kind;
import io.mailraft.queue.model.Flows;
import io.mailraft.queue.shard.row.ExpiryClock;
import java.time.Duration;
import java.util.stream.LongStream;

/**
 * Age of deliveries for their expiry. It counts from the time at which a delivery is first due.
 *
 * <p>If an outage of the cluster, a hold or a suspension follows an attempt, the time from the
 * attempt to its end does not count. The next deferral stores this time.
 *
 * @param nowMillis present time of the log
 */
public record DeliveryAge(ExpiryClock clock, SuspendedTargets targets, long nowMillis) {
  /** Time without a check for expired deliveries that is an outage with any settings. */
  public static final Duration OUTAGE_MAX = Duration.ofMinutes(30);

  /** Without a limit, mail whose site is suspended after each attempt would never expire. */
  private static final Duration PAUSES_MAX = Duration.ofDays(30);

  /** Returns the log time at which a message was stored or was to be sent, whichever is later. */
  public static long startMillis(StoredMessage message) {
    return Math.max(message.getStampMillis(), message.getEnvelope().getSendAtMillis());
  }

  /** Returns the time of the first attempt of a delivery, Unix milliseconds; 0 if it has none. */
  public static long sendAtMillis(StoredDelivery row, Envelope envelope) {
    return row.getSendAtMillis() > 0 ? row.getSendAtMillis() : envelope.getSendAtMillis();
  }

  /** Returns the part of the time since {@link #startMillis} that does not count. */
  public long uncountedMillis(StoredMessage message, StoredDelivery row) {
    long start = startMillis(message);
    // Directly after an outage, the leader has not recorded it yet.
    boolean isAfterOutage =
        nowMillis - Math.max(clock.checkMillis(), start) > OUTAGE_MAX.toMillis();
    long resumed =
        LongStream.of(
                isAfterOutage ? nowMillis : clock.startMillis(row.getZone()),
                row.getReleasedMillis(),
                targets.endedMillis(Kind.DOMAIN, row.getDomain()),
                targets.endedMillis(Kind.ACCOUNT, Flows.of(row).sender().userName()))
            .max()
            .orElseThrow();
    // Before the start if the delivery was rescheduled to an earlier time.
    long due = Math.max(message.getStampMillis(), sendAtMillis(row, message.getEnvelope()));
    if (row.getAttempts() == 0) {
      return Math.max(due, resumed) - start;
    }
    // The last pause is left out in full, so that an attempt follows it.
    long earlier = Math.min(row.getUncountedMillis(), due - start + PAUSES_MAX.toMillis());
    return earlier + Math.max(0, resumed - row.getLastMillis());
  }
}
