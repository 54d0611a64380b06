package io.mailraft.runtime.task;

import java.util.concurrent.CompletionException;

/** Failures of futures. */
public final class Failures {
  private Failures() {}

  /** Returns a failure without the wrappers that the stages of a future add. */
  public static Throwable unwrap(Throwable failure) {
    Throwable cause = failure.getCause();
    return failure instanceof CompletionException && cause != null ? unwrap(cause) : failure;
  }
}
