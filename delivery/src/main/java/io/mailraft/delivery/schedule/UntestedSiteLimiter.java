package io.mailraft.delivery.schedule;

import io.mailraft.config.flow.FairQueue;
import io.mailraft.delivery.schedule.limit.ConnectionCharge;
import io.mailraft.delivery.smtp.HostExchange;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Limiter for connections to sites that have not proved to work, so that silent hosts cannot take
 * all connections of a zone. Guarded by the zone's lock.
 *
 * <p>Sites that have not completed a transaction lately share half of the zone's connections. While
 * other sites wait for a connection, only an eighth may wait for longer than two seconds for a host
 * to answer, and none for longer than 30 seconds. Sites with a host that the operator named are
 * exempt.
 */
final class UntestedSiteLimiter {
  private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final FairQueue<Site> waiting = new FairQueue<>();
  private final LinkedHashSet<ConnectionCharge> unanswered = new LinkedHashSet<>();
  private int connections;

  /** Returns whether a connection to an untested site may be opened. */
  boolean hasRoom(int zoneConnectionsMax) {
    return connections < max(zoneConnectionsMax);
  }

  static int max(int zoneConnectionsMax) {
    return Math.max(1, zoneConnectionsMax / 2);
  }

  /** Returns the sites that wait for a connection of the share. */
  FairQueue<Site> waiting() {
    return waiting;
  }

  void add(ConnectionCharge charge) {
    charge.untested = true;
    connections++;
  }

  /** Removes a connection that has completed a transaction or is closed. */
  void remove(ConnectionCharge charge) {
    if (charge.untested) {
      charge.untested = false;
      connections--;
    }
  }

  /** Called when this node begins to wait for the host of a connection. */
  void onWaiting(ConnectionCharge charge, HostExchange exchange, long nowNanos) {
    unanswered.remove(charge);
    charge.startWaiting(exchange, nowNanos);
    unanswered.add(charge);
  }

  void onAnswered(ConnectionCharge charge) {
    unanswered.remove(charge);
  }

  /** Ends exchanges with silent hosts, so that waiting sites get their connections. */
  void relieve(int zoneConnectionsMax, long nowNanos) {
    int slowMax = Math.max(1, zoneConnectionsMax / 8);
    int slow = 0;
    List<ConnectionCharge> timedOut = new ArrayList<>(0);
    List<ConnectionCharge> givingWay = new ArrayList<>(0);
    for (ConnectionCharge charge : unanswered) {
      long silentNanos = nowNanos - charge.waitingSinceNanos();
      if (silentNanos < SLOW_NANOS) {
        break;
      }
      if (silentNanos >= TIMEOUT_NANOS) {
        timedOut.add(charge);
      } else if (++slow > slowMax) {
        givingWay.add(charge);
      }
    }
    for (ConnectionCharge charge : timedOut) {
      // The attempt may continue with the next address of the site under the same charge.
      onWaiting(charge, charge.exchange(), nowNanos);
      charge.exchange().timeOut();
    }
    for (ConnectionCharge charge : givingWay) {
      unanswered.remove(charge);
      charge.exchange().giveWay();
    }
  }
}
