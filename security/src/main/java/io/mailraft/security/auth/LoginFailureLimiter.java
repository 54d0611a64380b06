package io.mailraft.security.auth;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Counts of failed logins by key, for a bounded number of keys. A key that has reached its limit
 * within the window gets one check per interval. Not thread-safe.
 *
 * @param <K> type of the key, such as a client or an account
 */
final class LoginFailureLimiter<K> {
  private static final int KEYS_MAX = 50_000;

  private final int failuresMax;
  private final long intervalNanos;
  private final LongSupplier nanoTime;
  private final Cache<K, Counter> counters;

  /** Failures of one key. The window begins with the first of them. */
  private static final class Counter {
    private int failures;
    private long nextCheckNanos;
  }

  LoginFailureLimiter(int failuresMax, Duration window, Duration interval, LongSupplier nanoTime) {
    this.failuresMax = failuresMax;
    this.intervalNanos = interval.toNanos();
    this.nanoTime = nanoTime;
    this.counters =
        Caffeine.newBuilder()
            .maximumSize(KEYS_MAX)
            .expireAfterWrite(window)
            .ticker(nanoTime::getAsLong)
            .executor(Runnable::run)
            .build();
  }

  /** Returns the number of failures of the key within the window. */
  int failures(K key) {
    Counter counter = counters.getIfPresent(key);
    return counter == null ? 0 : counter.failures;
  }

  boolean isLimited(K key) {
    return failures(key) >= failuresMax;
  }

  /**
   * Returns the time until the next check of the key, in nanoseconds; 0 if a check can start now.
   */
  long waitNanos(K key) {
    Counter counter = counters.getIfPresent(key);
    return counter == null || counter.failures < failuresMax
        ? 0
        : Math.max(0, counter.nextCheckNanos - nanoTime.getAsLong());
  }

  /**
   * Counts a failure. The next check of a limited key must wait for the interval.
   *
   * @return whether the key has reached its limit with this failure
   */
  boolean add(K key) {
    Counter counter = counters.get(key, _ -> new Counter());
    counter.failures++;
    counter.nextCheckNanos = nanoTime.getAsLong() + intervalNanos;
    return counter.failures == failuresMax;
  }

  /** Delays the next check of a limited key by the interval, without counting a failure. */
  void delay(K key) {
    Counter counter = counters.getIfPresent(key);
    if (counter != null) {
      counter.nextCheckNanos = nanoTime.getAsLong() + intervalNanos;
    }
  }

  /** Ends the delay of a key, because the check did not fail. */
  void endDelay(K key) {
    Counter counter = counters.getIfPresent(key);
    if (counter != null) {
      counter.nextCheckNanos = nanoTime.getAsLong();
    }
  }

  /** Removes a failure that was counted in advance. */
  void remove(K key) {
    Counter counter = counters.getIfPresent(key);
    if (counter != null && counter.failures > 1) {
      counter.failures--;
      endDelay(key);
    } else if (counter != null) {
      counters.invalidate(key);
    }
  }
}
