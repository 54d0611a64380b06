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
}
