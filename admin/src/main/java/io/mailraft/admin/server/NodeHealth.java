package io.mailraft.admin.server;

import java.util.Optional;

/** State of a node, as its health checks report it. */
@FunctionalInterface
public interface NodeHealth {
  /** Returns why the node cannot accept mail; empty if it can. May access the disk. */
  Optional<String> unready();

  /**
   * Returns why the disk keeps the node from being ready; empty if it does not. Called on event
   * loops, because a hung disk can block all other threads.
   */
  default Optional<String> diskFault() {
    return Optional.empty();
  }

  /** Returns whether a restore is incomplete. Called on event loops. */
  default boolean isRestoring() {
    return false;
  }

  /** Returns why the node makes no progress; empty if it does. Called on event loops. */
  default Optional<String> stall() {
    return Optional.empty();
  }
}
