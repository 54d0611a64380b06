package io.mailraft.replication.store;

/**
 * Thrown if this node has no replica of a group, and no other node has answered in time. The caller
 * can repeat the read later.
 */
public final class ReplicaUnavailableException extends StoreException {
  private static final long serialVersionUID = 1L;

  public ReplicaUnavailableException(String message, Throwable cause) {
    super(message, cause);
  }
}
