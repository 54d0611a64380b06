package io.mailraft.delivery;

import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Addresses at which this cluster accepts SMTP. Mail that an MX record sends there would loop.
 *
 * <p>The port counts too, because a node can share its machine with another mail server.
 *
 * @param all listeners of every node, and public addresses that lead to them
 */
public record ClusterListeners(List<Listener> all) {

  /** No listeners. */
  public static final ClusterListeners NONE = new ClusterListeners(List.of());

  /**
   * An address that leads to an SMTP listener.
   *
   * @param port empty for every port
   * @param origin the setting that contains the address, and its node
   */
  public record Listener(InetAddress address, OptionalInt port, String origin) {}

  public ClusterListeners {
    all = List.copyOf(all);
  }

  /** Returns the listener that a connection to an address would reach; empty if there is none. */
  public Optional<Listener> at(InetAddress address, int port) {
    return all.stream()
        .filter(listener -> listener.address().equals(address))
        .filter(listener -> listener.port().isEmpty() || listener.port().getAsInt() == port)
        .findFirst();
  }
}
