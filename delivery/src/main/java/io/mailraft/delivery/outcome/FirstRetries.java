package io.mailraft.delivery.outcome;

import com.google.common.collect.Comparators;
import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.runtime.flow.Priority;
import java.time.Duration;

/** Exceptions to the retry schedule. They concern only the first three retries. */
final class FirstRetries {
  private static final int EARLY_RETRIES = 3;
  private static final Pattern NAMED_WAIT =
      Pattern.compile("(?i)[ (](\\d{1,5}) ?(?:(min|minute)s?|secs?|seconds?|s)\\b");

  /** Hosts round the wait that they name. */
  private static final Duration MARGIN = Duration.ofSeconds(5);

  private static final int SCHEDULED_WAITS_MAX = 3;

  private FirstRetries() {}

  /**
   * Returns the wait that a greylisting host names, up to three times the scheduled one. Otherwise,
   * mail with the priority high waits an eighth, a quarter and half of the scheduled time.
   *
   * @param attempts attempts before the one that has failed
   */
  static Duration delay(
      Duration scheduled, int attempts, Priority priority, ReplyCategory category, String reply) {
    if (attempts >= EARLY_RETRIES) {
      return scheduled;
    }
    Matcher named = NAMED_WAIT.matcher(reply);
    if (category == ReplyCategory.GREYLISTED && named.find()) {
      long number = Long.parseLong(named.group(1));
      Duration wait =
          named.group(2) == null ? Duration.ofSeconds(number) : Duration.ofMinutes(number);
      return Comparators.min(wait.plus(MARGIN), scheduled.multipliedBy(SCHEDULED_WAITS_MAX));
    }
    return priority == Priority.HIGH
        ? scheduled.dividedBy(1L << (EARLY_RETRIES - attempts))
        : scheduled;
  }
}
