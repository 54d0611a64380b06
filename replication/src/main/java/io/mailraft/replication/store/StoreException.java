package io.mailraft.replication.store;

import io.mailraft.runtime.task.TemporaryFailure;

/** Thrown if a database cannot be read or written. The replica stops and keeps its files. */
public class StoreException extends RuntimeException implements TemporaryFailure {
  private static final long serialVersionUID = 1L;

  public StoreException(String message, Throwable cause) {
    super(message, cause);
  }

  public StoreException(String message) {
    super(message);
  }
}
