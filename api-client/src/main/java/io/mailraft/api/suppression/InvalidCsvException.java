package io.mailraft.api.suppression;

import java.io.IOException;

/** Input that is neither CSV with an address column nor a list of addresses. */
public final class InvalidCsvException extends IOException {
  private static final long serialVersionUID = 1L;

  InvalidCsvException(String message) {
    super(message);
  }

  InvalidCsvException(String message, Throwable cause) {
    super(message, cause);
  }
}
