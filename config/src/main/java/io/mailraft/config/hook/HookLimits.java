package io.mailraft.config.hook;

import java.time.Duration;

/**
 * Limits of a hook, and what happens if it fails.
 *
 * @param timeout longest time for one call, including the wait for other calls
 * @param maxCalls calls at the same time on each node
 * @param onError what happens to mail if a call fails or takes too long
 */
public record HookLimits(Duration timeout, int maxCalls, OnError onError) {
  static final Duration TIMEOUT_MAX = Duration.ofMinutes(5);

  /**
   * Highest timeout of an HTTP request. Its connection is silent until the answer arrives, and a
   * firewall can forget it after this time.
   */
  static final Duration HTTP_TIMEOUT_MAX = Duration.ofSeconds(30);

  /** What happens to mail if a hook fails. */
  public enum OnError {
    /** The client gets a temporary error, or the attempt is repeated later. */
    DEFER,
    /** The mail passes as if the hook did not exist. */
    CONTINUE
  }
}
