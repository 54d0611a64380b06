package io.mailraft.config.value;

import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.runtime.text.TextForm;
import java.net.InetSocketAddress;

/**
 * An address to listen on or to connect to, written {@code host:port} or {@code [v6]:port}.
 *
 * @param host name or address literal, without brackets
 * @param port 0 to 65535; a listener with port 0 gets a free port from the system
 */
public record HostPort(String host, int port) {

  private static final TextForm PORT = TextForm.digits(5);

  /**
   * Parses an address such as {@code localhost:2525}.
   *
   * @throws IllegalArgumentException if the text does not have that form; the message says what is
   *     expected
   */
  public static HostPort parse(String text) {
    String quoted = ConfigProblems.quoted(text);
    int colon = text.lastIndexOf(':');
    if (colon <= 0) {
      throw new IllegalArgumentException(quoted + " is not host:port, like 127.0.0.1:2525");
    }
    String host = text.substring(0, colon);
    if (host.startsWith("[") && host.endsWith("]")) {
      host = host.substring(1, host.length() - 1);
      if (host.indexOf(':') < 0) {
        throw new IllegalArgumentException(quoted + ": brackets are for an IPv6 address");
      }
    } else if (host.indexOf(':') >= 0) {
      throw new IllegalArgumentException(quoted + ": an IPv6 address is written [address]:port");
    }
    if (!HostNames.isHost(host)) {
      throw new IllegalArgumentException(quoted + ": the host is neither a name nor an address");
    }
    String port = text.substring(colon + 1);
    if (!PORT.matches(port) || Integer.parseInt(port) > 65535) {
      throw new IllegalArgumentException(quoted + ": the port is not a number in 0 to 65535");
    }
    return new HostPort(host, Integer.parseInt(port));
  }

  /** Returns the socket address. Looks up the name on each call. */
  public InetSocketAddress toSocketAddress() {
    return new InetSocketAddress(host, port);
  }

  /**
   * Returns whether the host is a loopback literal or {@code localhost}. Any other name returns
   * false, because its DNS records can change.
   */
  public boolean isLoopback() {
    return HostNames.isLoopback(host);
  }

  /** Returns whether the host is an address literal, which needs no DNS lookup. */
  public boolean isLiteral() {
    return HostNames.literal(host).isPresent();
  }

  @Override
  public String toString() {
    return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
  }
}
