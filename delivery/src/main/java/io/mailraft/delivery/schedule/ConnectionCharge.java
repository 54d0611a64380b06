package io.mailraft.delivery.schedule;

import io.mailraft.delivery.smtp.HostExchange;
import java.util.List;
import java.util.Optional;

/**
 * Limits under which a connection is counted, from the start of the connection attempt until the
 * socket is closed. Guarded by the zone's lock.
 */
final class ConnectionCharge {
  private List<SiteLimits.ConnectionCap> caps;
  private Optional<HostExchange> exchange = Optional.empty();
  private long waitingSinceNanos;

  /** Whether it counts in the share of untested sites. */
  boolean untested;

  /** The host whose limits apply. */
  String host;

  /** Whether the attempt takes so long to reach a host that limits for MX hosts do not count it. */
  boolean delayed;

  ConnectionCharge(List<SiteLimits.ConnectionCap> caps, String host) {
    this.caps = caps;
    this.host = host;
  }

  void startWaiting(HostExchange unanswered, long nowNanos) {
    exchange = Optional.of(unanswered);
    waitingSinceNanos = nowNanos;
  }

  /** Returns the exchange that the host has to answer. */
  HostExchange exchange() {
    return exchange.orElseThrow();
  }

  long waitingSinceNanos() {
    return waitingSinceNanos;
  }

  List<SiteLimits.ConnectionCap> caps() {
    return caps;
  }

  void caps(List<SiteLimits.ConnectionCap> fresh) {
    caps = fresh;
  }
}
