package io.mailraft.delivery.schedule;

import java.net.InetAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Connections whose host has not answered the final dot of a message for a long time. Guarded by
 * the zone's lock.
 *
 * <p>Such a connection cannot be closed before its timeout, because the host may have accepted the
 * message (I6). While other sites wait for a connection, it therefore stops counting towards the
 * zone's limit, so that the zone can open another one in its place. If there are many such
 * connections, their hosts get no further connection, and all other sites get further connections
 * one at a time.
 */
final class StalledConnections {
  /** Maximum number of connections that do not count, if the zone's limit is smaller. */
  private static final int UNCOUNTED_MAX = 256;

  private final Map<PooledConnection, InetAddress> addresses = new HashMap<>();

  int count() {
    return addresses.size();
  }

  /** Adds a connection. Returns false if there are too many, or if it was added before. */
  boolean add(PooledConnection pooled, int zoneConnectionsMax) {
    return addresses.size() < Math.max(UNCOUNTED_MAX, zoneConnectionsMax)
        && addresses.putIfAbsent(pooled, pooled.connection().remote().getAddress()) == null;
  }

  /** Removes a connection, because its host has answered or the connection is closed. */
  void remove(PooledConnection pooled) {
    addresses.remove(pooled);
  }

  /**
   * Returns whether more than an eighth of the zone's connections is stalled. Few can have harmless
   * causes, such as a lost reply.
   */
  boolean areMany(int zoneConnectionsMax) {
    return addresses.size() > Math.max(1, zoneConnectionsMax / 8);
  }

  /** Returns the addresses to which no further connection may be opened. */
  Set<InetAddress> avoided(int zoneConnectionsMax) {
    return areMany(zoneConnectionsMax) ? Set.copyOf(addresses.values()) : Set.of();
  }
}
