package io.mailraft.replication.raft;

/** Thrown if a node of the cluster has an older version, which cannot apply the record. */
public final class OlderNodeException extends Exception {
  private static final long serialVersionUID = 1L;

  /**
   * @param message text for operators: the feature that is not available yet, and the nodes to
   *     upgrade
   */
  public OlderNodeException(String message) {
    super(message);
  }
}
