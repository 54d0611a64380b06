package io.mailraft.feedback.report;

import io.mailraft.security.auth.ClientNetwork;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Limit of the mail that the postmaster gets from clients without a valid return path. The listener
 * for reports is open to everyone, so anybody could otherwise fill the queue and that mailbox.
 * Thread-safe.
 */
final class PostmasterLimiter {
  static final int PER_CLIENT_MAX = 100;
  static final int TOTAL_MAX = 1_000;
  private static final long WINDOW_NANOS = Duration.ofHours(1).toNanos();

  private final LongSupplier nanoTime;

  /** Messages by client in the current hour; at most {@link #TOTAL_MAX} entries. */
  private final Map<String, Integer> byClient = new HashMap<>();

  private int total;
  private long startNanos;

  /**
   * @param nanoTime monotonic clock
   */
  PostmasterLimiter(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.startNanos = nanoTime.getAsLong();
  }

  /** Counts a message. Returns false if this node has accepted too many in the current hour. */
  synchronized boolean admit(InetAddress client) {
    long now = nanoTime.getAsLong();
    if (now - startNanos >= WINDOW_NANOS) {
      startNanos = now;
      total = 0;
      byClient.clear();
    }
    String network = ClientNetwork.of(client);
    if (total >= TOTAL_MAX || byClient.getOrDefault(network, 0) >= PER_CLIENT_MAX) {
      return false;
    }
    total++;
    byClient.merge(network, 1, Integer::sum);
    return true;
  }
}
