package io.mailraft.admin.check;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Source addresses that the system uses for connections to the Internet. */
final class DefaultRoutes {
  /** Addresses for documentation (RFC 5737, RFC 3849). Routes treat them like any other address. */
  private static final List<String> DESTINATIONS = List.of("198.51.100.1", "2001:db8::1");

  private static final int PORT = 25;

  private static final Logger LOG = LoggerFactory.getLogger(DefaultRoutes.class);

  private DefaultRoutes() {}

  /** Returns the addresses. Sends nothing: connecting a UDP socket only selects a route. */
  static List<InetAddress> sources() {
    List<InetAddress> sources = new ArrayList<>();
    for (String destination : DESTINATIONS) {
      try (DatagramSocket socket = new DatagramSocket()) {
        socket.connect(new InetSocketAddress(InetAddress.ofLiteral(destination), PORT));
        if (!socket.getLocalAddress().isAnyLocalAddress()) {
          sources.add(socket.getLocalAddress());
        }
      } catch (IOException | RuntimeException e) {
        LOG.debug("no route for an address family destination={}", destination, e);
      }
    }
    return sources;
  }
}
