package io.mailraft.torture;

import java.time.Duration;

/**
 * Timeouts after which missing progress is a finding.
 *
 * @param recovery for a node to become ready or to rejoin, and to accept a message
 * @param ended for the completion of all deliveries after the last fault
 * @param stall for the next completed delivery: nodes pause a host that hung for a minute, and a
 *     few retries come before and after
 * @param settled for an empty queue, and for the answers of all replicas
 */
public record Timeouts(Duration recovery, Duration ended, Duration stall, Duration settled) {
  /**
   * Long enough for five nodes on a machine with two busy cores. Only a hanging cluster exceeds
   * them.
   */
  public static final Timeouts LONG =
      new Timeouts(
          Duration.ofMinutes(3),
          Duration.ofMinutes(4),
          Duration.ofSeconds(80),
          Duration.ofSeconds(60));

  /** For runs that are expected to find an error. */
  public static final Timeouts SHORT =
      new Timeouts(
          Duration.ofMinutes(2),
          Duration.ofMinutes(2),
          Duration.ofSeconds(80),
          Duration.ofSeconds(20));
}
