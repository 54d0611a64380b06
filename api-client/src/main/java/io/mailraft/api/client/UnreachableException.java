package io.mailraft.api.client;

/** Thrown if a node does not answer a call. The message is one line that names its address. */
public final class UnreachableException extends AdminException {
  private static final long serialVersionUID = 1L;

  UnreachableException(String message, Throwable cause) {
    super(message, cause);
  }
}
