package io.mailraft.runtime.limit;

import java.net.SocketAddress;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Limit of connections to a port whose clients have not authenticated yet. A new connection
 * replaces the oldest one. Idle connections can therefore neither use up the file descriptors nor
 * keep authorized clients out. Thread-safe.
 */
public final class UnauthenticatedConnections {
  private final int max;

  /** Actions that close a connection, by the address of its client; the oldest first. */
  private final Map<SocketAddress, Runnable> closers = new LinkedHashMap<>();

  /**
   * @param max maximum number of connections
   */
  public UnauthenticatedConnections(int max) {
    this.max = max;
  }

  /**
   * Adds a connection.
   *
   * @param close closes the connection
   */
  public void add(SocketAddress client, Runnable close) {
    Runnable oldest = null;
    synchronized (closers) {
      if (closers.size() >= max) {
        Iterator<Runnable> all = closers.values().iterator();
        oldest = all.next();
        all.remove();
      }
      closers.put(client, close);
    }
    if (oldest != null) {
      oldest.run();
    }
  }

  /** Removes a connection that was closed. */
  public void onClosed(SocketAddress client, Runnable close) {
    synchronized (closers) {
      closers.remove(client, close);
    }
  }

  /** Removes the connection of a client that has authenticated, so that it stays open. */
  public void onAuthenticated(SocketAddress client) {
    synchronized (closers) {
      closers.remove(client);
    }
  }
}
