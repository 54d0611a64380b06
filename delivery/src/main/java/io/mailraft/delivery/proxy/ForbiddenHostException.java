package io.mailraft.delivery.proxy;

import java.net.ConnectException;

/** Refusal of a proxy to connect to one host. The proxy may still connect to other hosts. */
public final class ForbiddenHostException extends ConnectException {
  private static final long serialVersionUID = 1;

  ForbiddenHostException(String message) {
    super(message);
  }
}
