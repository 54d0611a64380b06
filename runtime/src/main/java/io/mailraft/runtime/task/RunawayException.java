package io.mailraft.runtime.task;

import java.io.Serial;

/** Thrown if a computation does not end, so that its thread was given up. */
public final class RunawayException extends RuntimeException {
  @Serial private static final long serialVersionUID = 1L;

  /** Creates the exception with the stack of the thread, which shows the faulty code. */
  RunawayException(String message, StackTraceElement[] stack) {
    super(message);
    setStackTrace(stack);
  }
}
