package io.mailraft.queue.grants;

import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.receiver.Throttle;
import io.mailraft.config.value.Rate;
import io.mailraft.config.zone.WarmUpKey;
import io.mailraft.config.zone.ZoneConfig;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Representation of a rate as send slots.
 *
 * @param spacingNanos time between two slots, at least 1
 * @param latenessNanos how long after its time a slot may be used
 * @param budget number of slots of a day, which may be used at any time of the day; empty for a
 *     rate
 */
public record SlotSpacing(long spacingNanos, long latenessNanos, OptionalLong budget) {
  /** Budget of a day without a limit. */
  static final long UNLIMITED = Long.MAX_VALUE / 2;

  /** Creates the slots of a rate. */
  public SlotSpacing(long spacingNanos, long latenessNanos) {
    this(spacingNanos, latenessNanos, OptionalLong.empty());
  }

  /**
   * Minimum lateness with which nodes can use their slots: it covers the duration of a request and
   * short delays of threads.
   */
  private static final double LATENESS_MIN_NANOS = 100_000_000;

  /**
   * Minimum lateness for widely spaced slots, as a fraction of the spacing. At most {@link
   * #LATENESS_PART_MAX_NANOS}.
   */
  private static final double LATENESS_PART = 0.05;

  private static final Duration MIDNIGHT_TOLERANCE = Duration.ofMinutes(10);
  private static final double LATENESS_PART_MAX_NANOS = 1_000_000_000;

  /** Maximum lateness. */
  private static final long LATENESS_MAX_NANOS = Duration.ofDays(365).toNanos();

  /** Prefix of zone counters. */
  private static final String ZONE = Throttle.zoneCounter("");

  /**
   * Returns the slots of a rate with a burst of at least 1. If the burst lasts less than 100 ms, or
   * less than 1/20 of a long spacing, the lateness is raised to that minimum and the spacing is
   * widened by the same amount. The limit for any time window (I7) therefore still holds.
   */
  public static SlotSpacing of(Rate rate, int burst) {
    double lateness = (burst - 1) * rate.spacingNanos();
    double minLateness =
        Math.clamp(
            rate.spacingNanos() * LATENESS_PART, LATENESS_MIN_NANOS, LATENESS_PART_MAX_NANOS);
    double widening = Math.max(0, minLateness - lateness);
    return new SlotSpacing(
        (long) Math.ceil(rate.spacingNanos() + widening),
        (long) Math.min((double) LATENESS_MAX_NANOS, Math.floor(lateness + widening)));
  }

  /** Returns the slots of a limit; empty if it has no rate. */
  public static Optional<SlotSpacing> of(Throttle limit) {
    return limit.rate().map(rate -> of(rate, limit.burst()));
  }

  /**
   * Returns the slots of a counter by the cluster document. The result is empty if the counter has
   * no rate, or if it belongs to another day. A warm-up that is no longer in the document has a
   * budget of 0.
   *
   * @param now wall clock, which determines the day. Within ten minutes of midnight, both days are
   *     valid
   */
  public static Optional<SlotSpacing> of(
      ClusterDocumentSettings settings, WarmUpSteps steps, String counter, Instant now) {
    String entry = Throttle.entryOf(counter);
    if (Throttle.isDaily(entry)) {
      return daily(settings, steps, counter, now);
    }
    if (entry.startsWith(ZONE)) {
      return Optional.ofNullable(settings.zones().get(entry.substring(ZONE.length())))
          .flatMap(zone -> zone.rate())
          .map(rate -> of(rate, Throttle.defaultBurst(rate)));
    }
    return settings.rate(counter).flatMap(SlotSpacing::of);
  }

  /** Separator between the name of a daily counter and the day. */
  private static final String DAY = " day=";

  /** Returns the name of a daily counter for the UTC day of a time. */
  public static String dated(String counter, Instant now) {
    return counter + DAY + LocalDate.ofInstant(now, ZoneOffset.UTC).toEpochDay();
  }

  private static Optional<SlotSpacing> daily(
      ClusterDocumentSettings settings, WarmUpSteps steps, String counter, Instant now) {
    boolean today =
        counter.endsWith(dated("", now.minus(MIDNIGHT_TOLERANCE)))
            || counter.endsWith(dated("", now.plus(MIDNIGHT_TOLERANCE)));
    if (!today) {
      return Optional.empty();
    }
    String name = counter.substring(0, counter.lastIndexOf(DAY));
    if (name.startsWith(Throttle.DAILY)) {
      ZoneConfig zone = settings.zones().get(name.substring(Throttle.DAILY.length()));
      return Optional.of(ofBudget(zone == null ? 0 : zone.dailyLimit().orElse(0)));
    }
    long day = Long.parseLong(counter.substring(name.length() + DAY.length()));
    return WarmUpKey.ofCounter(name).map(key -> ofBudget(steps.budget(settings, key, day)));
  }

  private static SlotSpacing ofBudget(long sends) {
    return new SlotSpacing(1, LATENESS_MAX_NANOS, OptionalLong.of(sends));
  }
}
