package io.mailraft.replication.raft.host;

import java.util.function.Predicate;

/**
 * Callbacks for a leader that gives up a stalled group. They must not block.
 *
 * @param onGiveUp called before the leadership is given up
 * @param isGoodLeader returns whether a node is preferred among successors with equal logs
 */
public record StallHandler(Runnable onGiveUp, Predicate<String> isGoodLeader) {
  static final StallHandler NONE = new StallHandler(() -> {}, _ -> true);
}
