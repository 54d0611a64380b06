package io.mailraft.delivery.schedule.limit;

import java.net.InetAddress;
import java.util.List;
import java.util.Optional;

/**
 * Limits under which a connection is counted, from the start of the connection attempt until the
 * socket is closed. Guarded by the zone's lock.
 */
public final class ConnectionCharge {
  private List<SiteLimits.ConnectionCap> caps;

  /** The address whose limit applies; empty until it is known. */
  public Optional<InetAddress> address = Optional.empty();

  /** The host whose limits apply. */
  public String host;

  /** Whether the attempt takes so long to reach a host that limits for MX hosts do not count it. */
  public boolean delayed;

  public ConnectionCharge(List<SiteLimits.ConnectionCap> caps, String host) {
    this.caps = caps;
    this.host = host;
  }

  public List<SiteLimits.ConnectionCap> caps() {
    return caps;
  }

  public void caps(List<SiteLimits.ConnectionCap> fresh) {
    caps = fresh;
  }
}
