package io.mailraft.ingress.smtp;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;

/**
 * Thread that ends connections of a listener after their deadline. It checks all connections
 * periodically, so reads need no timer. It also bounds writes, for which sockets have no timeout.
 */
final class ReadDeadlines implements AutoCloseable {
  private static final Duration TICK_MIN = Duration.ofMillis(10);
  private static final Duration TICK_MAX = Duration.ofMillis(250);

  /** The check interval is the shortest timeout divided by this number, within the limits above. */
  private static final int PRECISION = 8;

  private final Set<ClientSocket> sockets;
  private final long tickNanos;
  private volatile boolean closed;

  ReadDeadlines(Set<ClientSocket> sockets, Duration shortestTimeout) {
    this.sockets = sockets;
    Duration tick = shortestTimeout.dividedBy(PRECISION);
    if (tick.compareTo(TICK_MIN) < 0) {
      tick = TICK_MIN;
    } else if (tick.compareTo(TICK_MAX) > 0) {
      tick = TICK_MAX;
    }
    this.tickNanos = tick.toNanos();
  }

  void start(String listener) {
    Thread.ofVirtual().name("smtp-deadlines-" + listener).start(this::watch);
  }

  private void watch() {
    while (!closed) {
      LockSupport.parkNanos(tickNanos);
      long nowNanos = System.nanoTime();
      for (ClientSocket socket : sockets) {
        socket.smtpSession().channel().expire(nowNanos);
      }
    }
  }

  @Override
  public void close() {
    closed = true;
  }
}
