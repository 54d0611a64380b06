package io.mailraft.queue.shard.claim;

import io.mailraft.api.log.ClaimDeliveries;

/**
 * Receiver of the claims of one node. The leader of a shard uses a session until the node attaches
 * again or the leader changes.
 */
public interface ClaimSession {

  /**
   * Delivers committed claims. Called on the apply thread; must not block.
   *
   * @param index log index of the claims; the replica of the node has the rows of the deliveries
   *     once it has applied this index
   */
  void handOut(ClaimDeliveries claims, long index);

  /**
   * Called once when the leader loses its leadership, unless the session was closed before. Must
   * not block.
   */
  void lost();
}
