package io.mailraft.queue.shard.claim;

import io.mailraft.api.log.DeliveryRef;
import io.mailraft.api.log.Others;
import io.mailraft.queue.shard.row.DeliveryId;
import io.mailraft.queue.shard.row.Lane;

/**
 * Owner of a claim, and the lane of the delivery.
 *
 * @param node node number
 * @param epoch lease epoch of the node
 * @param lane lane of the delivery when it was claimed
 * @param index log index of the claim, which distinguishes it from an earlier claim of the same
 *     node under the same epoch; 0 while the claim is only proposed
 */
public record ClaimOwner(int node, long epoch, Lane lane, long index) {

  /**
   * Returns whether a record refers to this claim. Index 0 matches any claim of the node under the
   * epoch.
   */
  public boolean is(int ofNode, long ofEpoch, long ofIndex) {
    return node == ofNode && epoch == ofEpoch && (ofIndex == 0 || index == ofIndex);
  }

  /** Returns a reference to the claimed delivery. */
  public DeliveryRef ref(DeliveryId delivery) {
    return ref(delivery, Others.NO_OTHERS);
  }

  /**
   * Returns a reference to the claimed delivery for its node.
   *
   * @param others whether other nodes are left for the delivery
   */
  DeliveryRef ref(DeliveryId delivery, Others others) {
    return lane.ref(delivery).setClaim(index).setOthers(others).build();
  }
}
