package io.mailraft.config.receiver;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Waits between the attempts of a delivery. Each wait is longer than the configured one by a random
 * part, so that deliveries which were deferred together do not all return together. The wait is
 * never shorter, because a host that greylists rejects an attempt that comes too early.
 *
 * @param waits waits before attempt 2, 3 and so on; the last one repeats
 */
public record RetrySchedule(List<Duration> waits) {
  /** Maximum random part of a wait, relative to the configured wait. */
  static final double JITTER = 0.2;

  public RetrySchedule {
    waits = List.copyOf(waits);
    if (waits.isEmpty()) {
      throw new IllegalArgumentException("a retry schedule needs at least one wait");
    }
  }

  /**
   * Draws the wait for the next attempt.
   *
   * @param attempts attempts so far, at least 1
   */
  public Duration next(int attempts, RandomGenerator random) {
    return wait(attempts, random.nextDouble(JITTER));
  }

  /**
   * Returns the longest wait that {@link #next} can draw.
   *
   * @param attempts attempts so far, at least 1
   */
  public Duration longest(int attempts) {
    return wait(attempts, JITTER);
  }

  /** Returns a schedule that has the longer wait of two schedules before each attempt. */
  public RetrySchedule longer(RetrySchedule other) {
    List<Duration> longest = new ArrayList<>();
    for (int i = 0; i < Math.max(waits.size(), other.waits.size()); i++) {
      Duration own = waits.get(Math.min(i, waits.size() - 1));
      Duration others = other.waits.get(Math.min(i, other.waits.size() - 1));
      longest.add(own.compareTo(others) >= 0 ? own : others);
    }
    return new RetrySchedule(longest);
  }

  private Duration wait(int attempts, double part) {
    long millis = waits.get(Math.clamp(attempts, 1, waits.size()) - 1).toMillis();
    return Duration.ofMillis(millis + (long) (millis * part));
  }
}
