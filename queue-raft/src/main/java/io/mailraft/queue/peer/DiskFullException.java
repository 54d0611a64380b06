package io.mailraft.queue.peer;

/**
 * Thrown if a leader rejects a record because no majority of the replicas has enough disk space.
 */
public final class DiskFullException extends Exception {
  private static final long serialVersionUID = 1L;

  public DiskFullException(String message) {
    super(message);
  }
}
