package io.mailraft.replication.raft;

import java.util.Optional;

/**
 * Thrown if this node is not the leader of a group, or stopped leading before a proposal was
 * applied.
 */
public final class NotLeaderException extends Exception {
  private static final long serialVersionUID = 1L;

  private final transient Optional<String> leader;

  public NotLeaderException(String group, Optional<String> leader) {
    super("not the leader of " + group + leader.map(name -> "; the leader is " + name).orElse(""));
    this.leader = leader;
  }

  /** Returns the node id of the leader, if known. */
  public Optional<String> leader() {
    return leader;
  }
}
