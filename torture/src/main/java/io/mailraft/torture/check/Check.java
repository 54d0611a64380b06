package io.mailraft.torture.check;

import java.util.Locale;

/** Checks during a run and at its end. */
public enum Check {
  /** I2: every accepted delivery has a final outcome. */
  LOST,
  /** I6: a delivery has a second outcome only if a disruption or a lost reply explains it. */
  DUPLICATED,
  /** I3: a message is delivered to all of its recipients or to none. */
  PARTIAL,
  /** Content and envelope sender are those of the submitted message. */
  ALTERED,
  /** The sink receives only messages that a client submitted and that no node rejected. */
  UNEXPECTED,
  /** I2: the sender gets exactly one notification about each failed delivery. */
  NOTIFIED,
  /** The queue is empty after the last delivery has a final outcome. */
  DRAINED,
  /** I8: all replicas have the same state. */
  EQUAL,
  /** After each round, every node becomes ready and accepts mail before a timeout. */
  PROGRESS,
  /**
   * A node process exits only because of an injected fault, and with an exit code that the fault
   * allows.
   */
  EXITED,
  /**
   * A node refuses to start on empty or damaged data. The command that its error message names
   * repairs the node.
   */
  DAMAGE,
  /**
   * Joins, removals and drains are completed. A removed node stops, refuses to start, and delivers
   * nothing.
   */
  MEMBERS,
  /** A group has at most one leader per term, and one content for each term and index. */
  LEADERS,
  /** No node logs an internal error. */
  LOG,
  /** Open files, threads and memory of a node stay below their limits. */
  LEAKS,
  /** I14: while a minority is sick, the other nodes accept mail again within 15 s. */
  ACCEPTING,
  /** After a quiet time, each node accepts its first message within 2 s. */
  RESUMING,
  /** I14: while a minority is sick, accepted mail leaves within 30 s, or 90 s. */
  LEAVING,
  /** I14: a sick node that accepts no mail fails {@code /readyz}. */
  READINESS,
  /** I14: the status of the other nodes names a sick node and the cause. */
  NAMED,
  /** No node without a fault is reported as sick. After a fault, reports and lags end. */
  HEALTHY,
  /** All requests with the same idempotency key create one message. */
  IDEMPOTENT,
  /** No attempt starts before {@code sendAt}. */
  SCHEDULED,
  /** No attempt starts after {@code deliverBy}. */
  DEADLINE,
  /** I10: held, cancelled and bounced mail does not leave. */
  OPERATIONS,
  /** I5: a node sends no final dot after another node has taken over the delivery. */
  FENCED,
  /** I7: a throttled receiver sees at most rate x W + burst sends in any window of W seconds. */
  THROTTLED,
  /** I14: a throttle keeps 80 % of its rate if the nodes are far apart. */
  RATE,
  /** I15: mail of another sender, or with a higher priority, does not wait for a campaign. */
  FAIR,

  /** The addresses of a pool carry all mail of its zone and no other mail, each with its name. */
  SOURCES,
  /** A webhook gets each acceptance and one true final event, and no id has two meanings. */
  WEBHOOKS,
  /** New shards, new cluster documents, restores and recoveries take effect. */
  MAINTENANCE,
  /** The requested seeded bug is active on at least one node. */
  SEEDED;

  /** Returns the name for reports. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
