package io.mailraft.ingress.smtp;

import io.mailraft.runtime.task.PeriodicTasks;
import java.time.Duration;
import java.util.Set;

/**
 * Task that ends connections of a listener after their deadline. It checks all connections
 * periodically, so reads need no timer. It also bounds writes, for which sockets have no timeout.
 */
final class ReadDeadlines {
  private static final Duration TICK_MIN = Duration.ofMillis(10);
  private static final Duration TICK_MAX = Duration.ofMillis(250);

  /** The check interval is the shortest timeout divided by this number, within the limits above. */
  private static final int PRECISION = 8;

  private final Set<ClientSocket> sockets;
  private final Duration tick;

  ReadDeadlines(Set<ClientSocket> sockets, Duration shortestTimeout) {
    this.sockets = sockets;
    Duration tick = shortestTimeout.dividedBy(PRECISION);
    if (tick.compareTo(TICK_MIN) < 0) {
      tick = TICK_MIN;
    } else if (tick.compareTo(TICK_MAX) > 0) {
      tick = TICK_MAX;
    }
    this.tick = tick;
  }

  void start(String listener, PeriodicTasks tasks) {
    tasks.every("smtp-deadlines-" + listener, tick, this::expire);
  }

  private void expire() {
    long nowNanos = System.nanoTime();
    for (ClientSocket socket : sockets) {
      socket.smtpSession().channel().expire(nowNanos);
    }
  }
}
