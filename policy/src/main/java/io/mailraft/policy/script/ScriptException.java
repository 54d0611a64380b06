package io.mailraft.policy.script;

import java.io.Serial;

/** Thrown if a script is invalid, fails or exceeds a limit. The message says what to change. */
public final class ScriptException extends Exception {
  @Serial private static final long serialVersionUID = 1L;

  ScriptException(String message) {
    super(message);
  }

  ScriptException(String message, Throwable cause) {
    super(message, cause);
  }
}
