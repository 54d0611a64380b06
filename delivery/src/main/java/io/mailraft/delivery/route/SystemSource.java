package io.mailraft.delivery.route;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The source address that the system chooses for a connection without a configured one. */
public final class SystemSource {
  private static final Logger LOG = LoggerFactory.getLogger(SystemSource.class);
  private static final int DISCARD_PORT = 9;

  /** Addresses for documentation (RFC 5737, RFC 3849), which the system routes like most others. */
  private static final List<String> OUTSIDE = List.of("198.51.100.1", "2001:db8::1");

  private SystemSource() {}

  /** Returns the addresses for the Internet: at most one of each family; none without a network. */
  public static List<InetAddress> defaults() {
    return OUTSIDE.stream()
        .flatMap(target -> of(InetAddress.ofLiteral(target)).stream())
        .filter(local -> !local.isLoopbackAddress())
        .toList();
  }

  /** Returns the address for connections to a target; empty without a route. Sends nothing. */
  public static Optional<InetAddress> of(InetAddress target) {
    // Connecting a datagram socket only selects its source address.
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.connect(target, DISCARD_PORT);
      return Optional.of(socket.getLocalAddress()).filter(local -> !local.isAnyLocalAddress());
    } catch (IOException | UncheckedIOException e) {
      LOG.debug("no source address target={}", target, e);
      return Optional.empty();
    }
  }
}
