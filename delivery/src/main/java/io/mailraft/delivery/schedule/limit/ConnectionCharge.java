package io.mailraft.delivery.schedule.limit;

import io.mailraft.delivery.smtp.HostExchange;
import java.util.List;
import java.util.Optional;

/**
 * Limits under which a connection is counted, from the start of the connection attempt until the
 * socket is closed. Guarded by the zone's lock.
 */
public final class ConnectionCharge {
  private List<SiteLimits.ConnectionCap> caps;
  private Optional<HostExchange> exchange = Optional.empty();
  private long waitingSinceNanos;

  /** Whether it counts in the share of untested sites. */
  public boolean untested;

  /** The host whose limits apply. */
  public String host;

  /** Whether the attempt takes so long to reach a host that limits for MX hosts do not count it. */
  public boolean delayed;

  public ConnectionCharge(List<SiteLimits.ConnectionCap> caps, String host) {
    this.caps = caps;
    this.host = host;
  }

  public void startWaiting(HostExchange unanswered, long nowNanos) {
    exchange = Optional.of(unanswered);
    waitingSinceNanos = nowNanos;
  }

  /** Returns the exchange that the host has to answer. */
  public HostExchange exchange() {
    return exchange.orElseThrow();
  }

  public long waitingSinceNanos() {
    return waitingSinceNanos;
  }

  public List<SiteLimits.ConnectionCap> caps() {
    return caps;
  }

  public void caps(List<SiteLimits.ConnectionCap> fresh) {
    caps = fresh;
  }
}
