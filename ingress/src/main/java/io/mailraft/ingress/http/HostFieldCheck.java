package io.mailraft.ingress.http;

import io.mailraft.config.value.HostPort;
import io.mailraft.runtime.text.AsciiCase;
import java.util.Optional;
import java.util.Set;

/** Check whether a Host field names this machine. */
final class HostFieldCheck {
  private HostFieldCheck() {}

  /**
   * Returns whether a Host field names this machine: it is an IP address, localhost, or one of the
   * given names. A missing Host is accepted because browsers always send one.
   *
   * @param names further names of this machine, in lower case
   */
  static boolean isLocal(Optional<String> authority, Set<String> names) {
    if (authority.isEmpty()) {
      return true;
    }
    String text = AsciiCase.lower(authority.get());
    String host;
    try {
      boolean hasPort = text.lastIndexOf(':') > text.lastIndexOf(']');
      host = HostPort.parse(hasPort ? text : text + ":80").host();
    } catch (IllegalArgumentException e) {
      return false; // Not a valid host.
    }
    return host.equals("localhost")
        || host.endsWith(".localhost")
        || names.contains(host)
        || new HostPort(host, 80).isLiteral();
  }
}
