package io.mailraft.queue.control;

import io.mailraft.api.stored.StoredDrain;

/**
 * Drain of a node by an operator: the node gets no new claims and leads no group.
 *
 * @param author who drains the node
 * @param reason reason of the operator
 * @param sinceMillis time of the drain in Unix milliseconds
 * @param incarnation process of the node with which the drain ends; 0 if it lasts until it is ended
 */
public record NodeDrain(String author, String reason, long sinceMillis, long incarnation) {

  /** Returns whether the drain applies to the present process of a node. */
  boolean appliesTo(NodeRecord node) {
    return incarnation == 0 || incarnation == node.incarnation();
  }

  static NodeDrain of(StoredDrain stored) {
    return new NodeDrain(
        stored.getAuthor(), stored.getReason(), stored.getStampMillis(), stored.getIncarnation());
  }

  StoredDrain stored() {
    return StoredDrain.newBuilder()
        .setAuthor(author)
        .setReason(reason)
        .setStampMillis(sinceMillis)
        .setIncarnation(incarnation)
        .build();
  }
}
