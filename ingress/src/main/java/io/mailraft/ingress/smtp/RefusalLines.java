package io.mailraft.ingress.smtp;

import io.mailraft.runtime.limit.WindowCounter;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limit of the log lines about refusals that clients without an account cause at a listener (I13).
 * They could otherwise fill the disk of the log, and displace other lines. Thread-safe.
 */
final class RefusalLines {
  static final int PER_MINUTE_MAX = 600;

  private static final Logger LOG = LoggerFactory.getLogger(RefusalLines.class);

  private final String listener;
  private final WindowCounter<String> counter =
      new WindowCounter<>(Duration.ofMinutes(1), System::nanoTime);

  RefusalLines(String listener) {
    this.listener = listener;
  }

  /** Counts a line. Returns false if it must not be logged. */
  boolean admit() {
    long lines = counter.add(listener);
    if (lines == PER_MINUTE_MAX + 1) {
      LOG.warn("too many refusals, not logged for up to a minute listener={}", listener);
    }
    return lines <= PER_MINUTE_MAX;
  }
}
