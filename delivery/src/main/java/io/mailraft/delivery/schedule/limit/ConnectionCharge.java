package io.mailraft.delivery.schedule.limit;

import io.mailraft.config.receiver.Throttle;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;

/**
 * Limits under which a connection is counted, from the start of the connection attempt until the
 * socket is closed. Guarded by the zone's lock.
 */
public final class ConnectionCharge {
  private List<SiteLimits.ConnectionCap> caps;
  private Optional<InetAddress> address;
  private String host;
  private boolean delayed;

  public ConnectionCharge(
      List<SiteLimits.ConnectionCap> caps, String host, Optional<InetAddress> address) {
    this.caps = caps;
    this.host = host;
    this.address = address;
  }

  /** Returns the host whose limits apply. */
  public String host() {
    return host;
  }

  /** Returns the address whose limit applies; empty until it is known. */
  public Optional<InetAddress> address() {
    return address;
  }

  /** Called when the attempt connects to an address of a host. */
  public void useHost(String name, InetAddress remote) {
    host = name;
    address = Optional.of(remote);
    delayed = false;
  }

  /** Called when the attempt takes so long that limits for MX hosts do not count it. */
  public void onDelayed() {
    delayed = true;
  }

  /** Returns whether a throttle of the host counts the connection. */
  public boolean countsUnder(Throttle throttle) {
    return !delayed || !throttle.isOfHosts();
  }

  public List<SiteLimits.ConnectionCap> caps() {
    return caps;
  }

  public void caps(List<SiteLimits.ConnectionCap> fresh) {
    caps = fresh;
  }
}
