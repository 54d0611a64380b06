package io.mailraft.admin.watchdog;

import java.io.Serial;

/** Reason for the end of a process that has made no progress for a long time. */
public final class StallException extends Exception {
  @Serial private static final long serialVersionUID = 1L;

  StallException(String message) {
    super(message, null, false, false);
  }
}
