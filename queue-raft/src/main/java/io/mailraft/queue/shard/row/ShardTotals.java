package io.mailraft.queue.shard.row;

import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** What a replica of a shard knows without reading its database. Methods do not block. */
public interface ShardTotals {

  /** Returns the exact number of open deliveries by zone and state. */
  Map<String, DeliveryCounts> zones();

  /**
   * Returns the age of the oldest queued, claimed or deferred delivery of each zone: the time at
   * which its upload began or at which it was to be sent, in Unix milliseconds, rounded down. Zones
   * without such deliveries are left out. The result is empty after a start or an installed
   * snapshot, until the deliveries are counted.
   */
  Optional<Map<String, Long>> oldest();

  /**
   * Returns the claims of a node for which an operation waits. The node should return them unless
   * an attempt has begun.
   *
   * @param node number of the node
   */
  Set<DeliveryId> claimsWithOperation(int node);
}
