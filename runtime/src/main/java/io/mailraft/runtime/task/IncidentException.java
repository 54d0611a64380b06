package io.mailraft.runtime.task;

import java.io.IOException;
import java.io.Serial;

/**
 * Thrown if the work for a claim has no result because of an incident. The claim must return to the
 * queue, so that its next attempt knows the new number of incidents.
 */
public final class IncidentException extends IOException {
  @Serial private static final long serialVersionUID = 1L;

  public IncidentException(String message) {
    super(message);
  }

  public IncidentException(String message, Throwable cause) {
    super(message, cause);
  }
}
