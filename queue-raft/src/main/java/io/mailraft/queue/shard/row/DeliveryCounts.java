package io.mailraft.queue.shard.row;

/**
 * Number of open deliveries by state. Exact at a log position.
 *
 * @param queued deliveries that wait for a claim
 * @param claimed deliveries that are assigned to a node
 * @param deferred deliveries that wait for their next attempt
 * @param held deliveries that an operator put on hold
 */
public record DeliveryCounts(long queued, long claimed, long deferred, long held) {
  /** No deliveries. */
  public static final DeliveryCounts ZERO = new DeliveryCounts(0, 0, 0, 0);

  /** Returns the number of deliveries in all of these states. */
  public long total() {
    return queued + claimed + deferred + held;
  }

  /** Returns the sum by state. */
  public DeliveryCounts plus(DeliveryCounts other) {
    return new DeliveryCounts(
        queued + other.queued,
        claimed + other.claimed,
        deferred + other.deferred,
        held + other.held);
  }
}
