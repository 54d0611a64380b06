package io.mailraft.replication.store;

/**
 * Thrown if a database or a frozen state is read after it was closed. The exception does not
 * indicate a database error.
 */
public final class StoreClosedException extends StoreException {
  private static final long serialVersionUID = 1L;

  public StoreClosedException(String message) {
    super(message);
  }
}
