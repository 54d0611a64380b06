package io.mailraft.security.account;

/**
 * Thrown if an account, or its keys, webhooks or domains, cannot be changed as requested. The
 * message names the problem.
 */
public final class AccountException extends Exception {
  private static final long serialVersionUID = 1L;

  /** Kind of problem. */
  public enum Reason {
    /** A value of the request is invalid. */
    INVALID,
    /** The account or key does not exist. */
    UNKNOWN,
    /** The request exceeds the rights of the caller. */
    FORBIDDEN,
    /** The account exists already. */
    EXISTS,
    /** The object has changed since the caller has read it. */
    CHANGED,
    /** The cluster or account has as many accounts, keys or sessions as possible. */
    LIMIT
  }

  private final Reason reason;

  public AccountException(Reason reason, String message) {
    super(message);
    this.reason = reason;
  }

  /** Returns the kind of problem. */
  public Reason reason() {
    return reason;
  }
}
