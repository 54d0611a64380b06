package io.mailraft.api.client;

/** Thrown if a call of the admin API fails. */
public abstract sealed class AdminException extends Exception
    permits AdminRefusedException, UnreachableException {
  private static final long serialVersionUID = 1L;

  AdminException(String message, Throwable cause) {
    super(message, cause);
  }
}
