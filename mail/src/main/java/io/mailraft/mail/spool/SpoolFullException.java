package io.mailraft.mail.spool;

import java.io.IOException;

/** Thrown if the free disk space is too small for spooling. */
public final class SpoolFullException extends IOException {
  private static final long serialVersionUID = 1L;

  SpoolFullException(String message) {
    super(message);
  }
}
