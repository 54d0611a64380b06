package io.mailraft.security.secrets;

/** Thrown if secrets cannot be stored now. The message says why and what to do. */
public final class SecretsUnavailableException extends Exception {
  private static final long serialVersionUID = 1;

  public SecretsUnavailableException(String message) {
    super(message);
  }

  public SecretsUnavailableException(String message, Throwable cause) {
    super(message, cause);
  }
}
