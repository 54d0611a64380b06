package io.mailraft.security.auth;

import io.mailraft.security.account.Account;
import java.time.Duration;

/** Result of a login. */
public sealed interface AuthResult {
  /** The credentials are valid. */
  record Accepted(Account account) implements AuthResult {}

  /** The credentials are invalid. */
  record Denied() implements AuthResult {}

  /**
   * The credentials are valid, but the account cannot be used.
   *
   * @param text reason for the client
   */
  record Refused(String text) implements AuthResult {}

  /**
   * The credentials were not checked, because too many earlier logins failed.
   *
   * @param retryAfter time after which the next login is checked
   */
  record Throttled(Duration retryAfter) implements AuthResult {
    /** Returns the time in whole seconds, rounded up. */
    public long retryAfterSeconds() {
      return Math.max(1, retryAfter.plusMillis(999).toSeconds());
    }

    /** Returns the error message for the client. */
    public String text() {
      return "too many failed logins for this account or from your address; try again in "
          + retryAfterSeconds()
          + " s";
    }
  }

  /** The credentials cannot be checked at the moment. */
  record Unavailable() implements AuthResult {
    /** Error message for the client. */
    public static final String TEXT = "authentication is temporarily unavailable; try again later";
  }
}
