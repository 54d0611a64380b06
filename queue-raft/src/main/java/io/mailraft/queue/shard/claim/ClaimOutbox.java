package io.mailraft.queue.shard.claim;

import io.mailraft.api.log.ClaimDeliveries;
import io.mailraft.api.log.Others;
import io.mailraft.queue.shard.row.DeliveryId;
import java.util.HashMap;
import java.util.Map;

/**
 * Claims of the current entry, collected until all of its events are dispatched. Guarded by the
 * lock of the {@code ClaimScheduler}.
 */
public final class ClaimOutbox {
  private final Map<Integer, ClaimDeliveries.Builder> claims = new HashMap<>();
  private long index;

  public void add(DeliveryId delivery, ClaimOwner owner, Others others) {
    claims
        .computeIfAbsent(
            owner.node(),
            node -> ClaimDeliveries.newBuilder().setNode(node).setEpoch(owner.epoch()))
        .addDeliveries(owner.ref(delivery, others));
    index = owner.index();
  }

  /**
   * Sends the claims to their nodes. Claims of a node that is not attached under the same epoch are
   * skipped.
   */
  public void handOut(Map<Integer, NodeClaims> nodeClaims) {
    claims.forEach((node, batch) -> {
      NodeClaims holder = nodeClaims.get(node);
      if (holder != null && holder.epoch == batch.getEpoch()) {
        holder.session.ifPresent(session -> session.handOut(batch.build(), index));
      }
    });
    claims.clear();
  }
}
