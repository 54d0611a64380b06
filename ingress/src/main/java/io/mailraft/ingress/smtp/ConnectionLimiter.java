package io.mailraft.ingress.smtp;

import io.mailraft.config.node.SmtpConfig;
import io.mailraft.config.value.Cidr;
import io.mailraft.ingress.smtp.SmtpEvents.Refusal;
import io.mailraft.runtime.limit.ClientNetwork;
import io.mailraft.runtime.limit.KeyedPermits;
import io.mailraft.runtime.memory.HeapShare;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;

/**
 * Connection limits of a listener: the allow list, the number of open connections in total, and the
 * number per client (an IPv4 address or an IPv6 /64).
 */
final class ConnectionLimiter {
  private static final HeapShare HEAP = HeapShare.SMTP_SESSIONS;

  private final SmtpConfig config;
  private final int connectionsMax;
  private final KeyedPermits byNetwork = new KeyedPermits(Integer.MAX_VALUE);
  private volatile List<Cidr> allow;
  private int connectionsPerAddressMax;
  private int open;
  private boolean stopping;

  /**
   * @param connectionsMax limit of open connections in total
   */
  ConnectionLimiter(SmtpConfig config, int connectionsMax) {
    this.config = config;
    this.connectionsMax = connectionsMax;
    this.allow = config.allow();
    this.connectionsPerAddressMax = config.maxConnectionsPerAddress();
  }

  /** Replaces the allow list. Open connections stay open. */
  void changeAllow(List<Cidr> networks) {
    allow = networks;
  }

  /** Replaces the maximum number of connections of one client. Open connections stay open. */
  synchronized void changeConnectionsPerAddress(int connections) {
    connectionsPerAddressMax = connections;
  }

  /** Returns a new connection, which is not counted before {@link Connection#enter}. */
  Connection connection(InetAddress peer) {
    return new Connection(peer);
  }

  /**
   * Connection and its client. The client of a proxy's connection is known only after the proxy has
   * named it. Until then, the connection counts only in total.
   */
  final class Connection {
    private volatile InetAddress client;
    private volatile boolean allowed;
    private Optional<KeyedPermits.Permit> ofNetwork = Optional.empty();
    private boolean entered;

    private Connection(InetAddress peer) {
      this.client = peer;
      this.allowed = ConnectionLimiter.this.allowed(peer);
    }

    /** Adds the connection to the counts, or returns why it is refused. */
    Optional<Refusal> enter() {
      synchronized (ConnectionLimiter.this) {
        boolean proxy =
            Cidr.anyContains(config.proxies(), client)
                || Cidr.anyContains(config.xclient(), client);
        if (!allowed && !proxy) {
          return Optional.of(Refusal.NOT_ALLOWED);
        }
        if (stopping) {
          return Optional.of(Refusal.STOPPING);
        }
        if (open >= connectionsMax) {
          HEAP.admits(connectionsMax == config.maxConnections());
          return Optional.of(Refusal.TOO_MANY_CONNECTIONS);
        }
        if (!proxy && !count()) {
          return Optional.of(Refusal.TOO_MANY_OF_ADDRESS);
        }
        if (!HEAP.admits(HEAP.tryReserve(SessionLimit.bytes(config)))) {
          uncount();
          return Optional.of(Refusal.TOO_MANY_CONNECTIONS);
        }
        entered = true;
        open++;
        return Optional.empty();
      }
    }

    /**
     * Replaces the client by the one that a proxy has named. Returns why it is refused; the caller
     * must then end the session.
     */
    Optional<Refusal> replaceClient(InetAddress named) {
      synchronized (ConnectionLimiter.this) {
        uncount();
        client = named;
        allowed = ConnectionLimiter.this.allowed(named);
        if (!allowed) {
          return Optional.of(Refusal.NOT_ALLOWED);
        }
        return !entered || count() ? Optional.empty() : Optional.of(Refusal.TOO_MANY_OF_ADDRESS);
      }
    }

    private boolean count() {
      ofNetwork = byNetwork.acquire(ClientNetwork.of(client), connectionsPerAddressMax);
      return ofNetwork.isPresent();
    }

    private void uncount() {
      ofNetwork.ifPresent(KeyedPermits.Permit::release);
      ofNetwork = Optional.empty();
    }

    /** Removes the connection from the counts. */
    void leave() {
      synchronized (ConnectionLimiter.this) {
        uncount();
        entered = false;
        open--;
        HEAP.release(SessionLimit.bytes(config));
        ConnectionLimiter.this.notifyAll();
      }
    }

    /** Returns the address of the client. */
    InetAddress client() {
      return client;
    }

    /** Returns whether the client may send mail. False for a proxy that has named no client. */
    boolean allowed() {
      return allowed;
    }
  }

  /** Refuses all further connections. */
  synchronized void stop() {
    stopping = true;
  }

  /** Waits until no connection is open or the deadline has passed. Returns whether none is open. */
  synchronized boolean awaitNone(long deadlineNanoTime) throws InterruptedException {
    while (open > 0) {
      long leftNanos = deadlineNanoTime - System.nanoTime();
      if (leftNanos <= 0) {
        return false;
      }
      wait(leftNanos / 1_000_000, (int) (leftNanos % 1_000_000));
    }
    return true;
  }

  private boolean allowed(InetAddress client) {
    List<Cidr> networks = allow; // Read once.
    return networks.isEmpty() || Cidr.anyContains(networks, client);
  }
}
