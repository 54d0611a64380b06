package io.mailraft.feedback.notification;

import io.mailraft.api.log.NotificationRef;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

/** Notifications that could not be written because of an error of this program. Thread-safe. */
final class FailedNotifications {
  /** Delay before the next attempt. */
  static final Duration RETRY = Duration.ofMinutes(1);

  /** Attempts for one notification. Without a limit, its message would stay in the queue. */
  static final int ATTEMPTS_MAX = 60;

  private static final int FAILED_MAX = 10_000;

  private record Failure(int attempts, long retryNanos) {}

  private final Map<NotificationRef, Failure> failures =
      new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<NotificationRef, Failure> eldest) {
          return size() > FAILED_MAX;
        }
      };

  private static NotificationRef key(NotificationRef ref) {
    return ref.toBuilder().clearDeliveries().build();
  }

  /** Returns whether a notification waits for its next attempt. */
  synchronized boolean waits(NotificationRef ref, long nowNanos) {
    Failure failure = failures.get(key(ref));
    return failure != null && nowNanos - failure.retryNanos() < 0;
  }

  /** Adds a failed attempt. Returns whether there is another one. */
  synchronized boolean add(NotificationRef ref, long nowNanos) {
    Failure before = failures.get(key(ref));
    int attempts = before == null ? 1 : before.attempts() + 1;
    failures.put(key(ref), new Failure(attempts, nowNanos + RETRY.toNanos()));
    return attempts < ATTEMPTS_MAX;
  }

  /** Removes a notification that was stored or closed. */
  synchronized void remove(NotificationRef ref) {
    failures.remove(key(ref));
  }
}
