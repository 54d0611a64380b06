package io.mailraft.config.zone;

import io.mailraft.config.receiver.ReceiverTable;
import io.mailraft.config.receiver.Throttle;
import io.mailraft.config.value.HostPort;
import io.mailraft.config.value.Rate;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A sending zone.
 *
 * @param name name of the zone; 1 to 63 of {@code a-z 0-9 - _}
 * @param connections maximum number of open connections of this zone, over all nodes; or {@link
 *     #UNLIMITED}
 * @param hosts fixed next hops, the preferred one first; if empty, MX records determine the hosts
 * @param port port of the next hop, or of every MX host
 * @param routing rules that assign mail to this zone
 * @param pool source addresses of the zone
 * @param rate maximum rate of the whole zone, over all nodes
 * @param receivers settings for receivers that apply to this zone only
 * @param security TLS and login of the zone's connections
 * @param identity signatures and envelope senders
 * @param dailyLimit maximum number of sends of the whole zone on one day (UTC)
 */
public record ZoneConfig(
    String name,
    int connections,
    List<String> hosts,
    int port,
    ZoneRouting routing,
    ZonePool pool,
    Optional<Rate> rate,
    ReceiverTable receivers,
    ZoneSecurity security,
    ZoneIdentity identity,
    OptionalInt dailyLimit) {

  /** Connections of a zone that only the memory and files of its nodes limit. Above any setting. */
  public static final int UNLIMITED = 1_000_000;

  /** Returns whether the zone has no limit of connections. */
  public boolean isUnlimited() {
    return connections == UNLIMITED;
  }

  /** Returns the preferred next hop; empty if the zone uses MX records. */
  public Optional<String> host() {
    return hosts.isEmpty() ? Optional.empty() : Optional.of(hosts.getFirst());
  }

  /** Creates a zone with the default security, and without settings for receivers. */
  public ZoneConfig(
      String name,
      int connections,
      Optional<String> host,
      int port,
      ZoneRouting routing,
      ZonePool pool,
      Optional<Rate> rate) {
    this(
        name,
        connections,
        host.stream().toList(),
        port,
        routing,
        pool,
        rate,
        ReceiverTable.NONE,
        ZoneSecurity.DEFAULT,
        ZoneIdentity.DEFAULT,
        OptionalInt.empty());
  }

  /** Creates a zone without routing rules, pool and rate. */
  public ZoneConfig(String name, int connections, Optional<String> host, int port) {
    this(name, connections, host, port, ZoneRouting.NONE, ZonePool.NONE, Optional.empty());
  }

  /** Returns this zone with a fixed next hop, and without a pool, TLS, login and receivers. */
  public ZoneConfig withNextHop(HostPort nextHop) {
    // Uses the canonical constructor, so that the compiler asks for each new component.
    return new ZoneConfig(
        name,
        isUnlimited() ? Throttle.RECEIVER_CONNECTIONS : connections,
        List.of(nextHop.host()),
        nextHop.port(),
        routing,
        ZonePool.NONE,
        rate,
        ReceiverTable.NONE,
        ZoneSecurity.DEFAULT,
        identity,
        dailyLimit);
  }
}
