package io.mailraft.delivery.reach;

import java.util.List;

/** View of the other nodes. Called under the engine's locks, so it must not block. */
@FunctionalInterface
public interface OtherNodes {

  /**
   * Another node.
   *
   * @param contacts its recent results in the zone
   */
  record Peer(int number, String name, List<Contact> contacts) {}

  /** Returns the other nodes that serve a zone, except those that reach no receivers. */
  List<Peer> serving(String zone);

  /**
   * Returns the nodes whose results can show that a receiver of a zone works. If no other node can
   * serve the zone, their contacts include other zones with the same next hop.
   */
  default List<Peer> witnesses(String zone) {
    return serving(zone);
  }

  /**
   * Returns the nodes to which this node can lend its connections of a zone. Only a zone with too
   * few connections for all of its nodes has any.
   */
  default List<Peer> spare(String zone) {
    return List.of();
  }
}
