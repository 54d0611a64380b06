package io.mailraft.events.webhook;

import java.time.Duration;
import java.util.List;

/** Waits between the attempts to send a batch. */
final class RetryDelay {
  private static final List<Duration> DELAYS =
      List.of(
          Duration.ofSeconds(5),
          Duration.ofSeconds(15),
          Duration.ofMinutes(1),
          Duration.ofMinutes(5),
          Duration.ofMinutes(15),
          Duration.ofMinutes(30),
          Duration.ofHours(1));

  /** Limit of the time that an endpoint can request. */
  private static final Duration REQUESTED_MAX = Duration.ofDays(1);

  private RetryDelay() {}

  /**
   * Returns the time until the next attempt.
   *
   * @param failures number of failed attempts, at least 1
   */
  static Duration after(int failures, WebhookResponse response) {
    Duration delay = DELAYS.get(Math.min(failures, DELAYS.size()) - 1);
    Duration requested = response.retryAfter().orElse(Duration.ZERO);
    Duration limited = requested.compareTo(REQUESTED_MAX) > 0 ? REQUESTED_MAX : requested;
    return limited.compareTo(delay) > 0 ? limited : delay;
  }
}
