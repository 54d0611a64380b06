package io.mailraft.security.dkim;

/** A change of DKIM keys is not possible. The message says why, and contains nothing of a key. */
public final class DkimKeyException extends Exception {
  private static final long serialVersionUID = 1;

  /** Reason of the failure. */
  public enum Reason {
    /** The input is invalid. */
    INVALID,
    /** There is no such key. */
    UNKNOWN,
    /** The change conflicts with an existing key. */
    EXISTS
  }

  private final Reason reason;

  DkimKeyException(Reason reason, String message) {
    super(message);
    this.reason = reason;
  }

  public Reason reason() {
    return reason;
  }
}
