package io.mailraft.delivery.status;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Delivery status of one domain in a zone.
 *
 * @param limit limit on the claims of the domain; empty if there is none
 * @param held claims of the domain that this node holds
 * @param sites status of the domain's mail by site and source; empty if unknown
 * @param zoneHeld claims of the zone that this node holds, without those in slow route lookups
 * @param zoneWanted claims of the zone that this node can use, without those of limited domains
 * @param connections connections of the zone that are open or being opened
 * @param connectionsMax this node's share of the zone's connections
 */
public record DomainStatus(
    Optional<LimitCause> limit,
    int held,
    List<SiteStatus> sites,
    int zoneHeld,
    int zoneWanted,
    int connections,
    int connectionsMax) {

  /**
   * A limit on the claims of a domain.
   *
   * @param claims maximum number of claims, 0 or more
   * @param since time at which the domain was limited
   */
  public record LimitCause(int claims, Instant since) {}

  public DomainStatus {
    sites = List.copyOf(sites);
  }
}
