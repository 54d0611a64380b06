package io.mailraft.replication.raft;

/**
 * Thrown for an entry that this version cannot apply. The replica stops before the entry, takes no
 * snapshot and keeps its files.
 */
public class ApplyException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public ApplyException(String message) {
    super(message);
  }

  public ApplyException(String message, Throwable cause) {
    super(message, cause);
  }
}
