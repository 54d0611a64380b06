package io.mailraft.config.hook;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.value.HostPort;
import java.net.SocketAddress;
import java.net.UnixDomainSocketAddress;
import java.util.Optional;

/**
 * Address of a milter: {@code host:port}, or {@code unix:/path} for a socket of this machine.
 *
 * @param hostPort host and port; empty for a Unix socket
 * @param path absolute path of the Unix socket; otherwise empty
 */
public record MilterAddress(Optional<HostPort> hostPort, String path) {
  private static final String UNIX = "unix:";

  /** Prefix that Postfix needs. */
  private static final String INET = "inet:";

  private static final int PATH_BYTES_MAX = 107;

  /**
   * Parses an address. Also accepts {@code inet:host:port}.
   *
   * @throws IllegalArgumentException if the text is no address; the message says what is expected
   */
  static MilterAddress parse(String text) {
    if (text.startsWith(UNIX)) {
      String path = text.substring(UNIX.length());
      if (!path.startsWith("/")
          || path.indexOf('\0') >= 0
          || path.getBytes(UTF_8).length > PATH_BYTES_MAX) {
        throw new IllegalArgumentException(
            ConfigProblems.quoted(text)
                + ": expected an absolute path of up to "
                + PATH_BYTES_MAX
                + " bytes after 'unix:'");
      }
      return new MilterAddress(Optional.empty(), path);
    }
    HostPort address = HostPort.parse(text.startsWith(INET) ? text.substring(INET.length()) : text);
    if (address.port() == 0) {
      throw new IllegalArgumentException(ConfigProblems.quoted(text) + ": the port cannot be 0");
    }
    return new MilterAddress(Optional.of(address), "");
  }

  /** Returns the address for a connection. Looks up a host name on each call. */
  public SocketAddress toSocketAddress() {
    return hostPort.isPresent()
        ? hostPort.get().toSocketAddress()
        : UnixDomainSocketAddress.of(path);
  }

  @Override
  public String toString() {
    return hostPort.map(HostPort::toString).orElse(UNIX + path);
  }
}
