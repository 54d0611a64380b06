package io.mailraft.policy.hook;

import java.io.Serial;

/** Thrown if a call of a hook has no usable result. */
final class HookFailedException extends Exception {
  @Serial private static final long serialVersionUID = 1L;

  private final Kind kind;

  /** Why there is no result. */
  enum Kind {
    /** The hook has thrown an exception or returned an invalid result. */
    ERROR,
    /** The hook has exceeded its deadline. */
    TIMEOUT,
    /** All calls of the hook were in use. */
    BUSY
  }

  HookFailedException(Kind kind, String message, Throwable cause) {
    super(message, cause);
    this.kind = kind;
  }

  /** Creates the exception for a hook that has thrown something. */
  static HookFailedException of(Throwable thrown) {
    return new HookFailedException(Kind.ERROR, thrown.toString(), thrown);
  }

  Kind kind() {
    return kind;
  }
}
