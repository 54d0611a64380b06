package io.mailraft.feedback.report;

import io.mailraft.runtime.limit.ClientNetwork;
import io.mailraft.runtime.limit.WindowCounter;
import java.net.InetAddress;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Limit of the mail that the postmaster gets from clients without a valid return path. The listener
 * for reports is open to everyone, so anybody could otherwise fill the queue and that mailbox.
 * Thread-safe.
 */
final class PostmasterLimiter {
  static final int PER_CLIENT_MAX = 100;
  static final int TOTAL_MAX = 1_000;

  private final WindowCounter<String> messages;

  PostmasterLimiter(LongSupplier nanoTime) {
    this.messages = new WindowCounter<>(Duration.ofHours(1), nanoTime);
  }

  /** Counts a message. Returns false if this node has accepted too many in the current hour. */
  boolean admit(InetAddress client) {
    return messages.tryAdd(ClientNetwork.of(client), PER_CLIENT_MAX, TOTAL_MAX);
  }
}
