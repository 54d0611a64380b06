package io.mailraft.feedback.report;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.time.Duration;

/**
 * Limit of the mail to one return path. A host that knows a return path could otherwise send any
 * amount of mail to the original sender, from the addresses of this cluster and past all quotas.
 *
 * @param <K> return path
 */
final class ReportLimiter<K> {
  /** A delivery can have many reports if its recipient is a group of people who are absent. */
  static final int REPORTS_PER_DAY_MAX = 100;

  /** All mail of a sender that is forwarded on one day has the same return path. */
  static final int FORWARDED_PER_DAY_MAX = 1_000;

  private static final int PATHS_MAX = 100_000;

  private final int perDayMax;

  private final Cache<K, Integer> reports =
      Caffeine.newBuilder().maximumSize(PATHS_MAX).expireAfterWrite(Duration.ofDays(1)).build();

  /**
   * @param perDayMax messages to one return path that a node accepts within a day
   */
  ReportLimiter(int perDayMax) {
    this.perDayMax = perDayMax;
  }

  /** Counts a message. Returns false if this node has accepted too many to the return path. */
  boolean admit(K path) {
    // Refused reports are not written, because a write starts the day again.
    if (reports.asMap().getOrDefault(path, 0) >= perDayMax) {
      return false;
    }
    reports.asMap().merge(path, 1, Integer::sum);
    return true;
  }
}
