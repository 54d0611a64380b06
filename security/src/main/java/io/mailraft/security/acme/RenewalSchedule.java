package io.mailraft.security.acme;

import com.google.common.collect.Comparators;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;

/**
 * Times at which a certificate is replaced. They are fractions of its lifetime, which can be hours
 * or months.
 *
 * @param names names with which the certificate was ordered
 * @param directory directory of the authority that has issued it
 * @param issued time of the cluster when the certificate was stored
 */
record RenewalSchedule(
    Set<String> names, String directory, Instant notBefore, Instant notAfter, Instant issued) {
  /** With doubling, this stays within the five failed validations an hour of Let's Encrypt. */
  private static final Duration FIRST_DELAY = Duration.ofMinutes(2);

  /** Limit for about a day, during which an operator probably corrects the cause. */
  private static final Duration EARLY_DELAY_MAX = Duration.ofHours(1);

  private static final int EARLY_FAILURES = 24;

  /** Let's Encrypt pauses a name after about a thousand failures in a row. */
  private static final Duration DELAY_MAX = Duration.ofHours(6);

  private Duration lifetime() {
    return Duration.between(notBefore, notAfter);
  }

  /** Returns when a certificate with these names is needed; not after {@code now} if at once. */
  Instant due(Collection<String> wantedNames, String wantedDirectory, Instant now) {
    if (!names.containsAll(wantedNames) || !directory.equals(wantedDirectory)) {
      return now;
    }
    Instant usual = notAfter.minus(lifetime().dividedBy(3));
    // If the clock is months ahead, each new certificate looks old. That must not cause a series
    // of orders. After the correction of the clock, the time of issue is in the future.
    return issued.isAfter(now)
        ? usual
        : Comparators.max(usual, issued.plus(lifetime().dividedBy(10)));
  }

  /** Returns whether the last thirtieth of the lifetime has begun. */
  boolean isEnding(Instant now) {
    return now.isAfter(notAfter.minus(lifetime().dividedBy(30)));
  }

  /** Returns whether clients accept the certificate, also if their clocks are a little ahead. */
  boolean isUsable(Instant now) {
    return now.isBefore(notAfter.minus(lifetime().dividedBy(1000)));
  }

  /**
   * Returns the wait after a failed attempt.
   *
   * @param failures failed attempts in a row, at least 1
   */
  static Duration retryDelay(int failures, Optional<RenewalSchedule> current) {
    Duration delay =
        failures > EARLY_FAILURES
            ? DELAY_MAX
            : Comparators.min(FIRST_DELAY.multipliedBy(1L << (failures - 1)), EARLY_DELAY_MAX);
    // Several attempts fall into the last thirtieth of the lifetime.
    return current
        .map(schedule -> Comparators.min(delay, schedule.lifetime().dividedBy(100)))
        .orElse(delay);
  }
}
