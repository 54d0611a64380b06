package io.mailraft.http.server;

import java.io.IOException;

/** The client disconnected or stalled during the request, so no response can be sent. */
public final class ClientDisconnectedException extends IOException {
  private static final long serialVersionUID = 1L;

  ClientDisconnectedException(String message, Throwable cause) {
    super(message, cause);
  }
}
