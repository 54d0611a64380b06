package io.mailraft.delivery.status;

import java.util.List;
import java.util.Optional;

/**
 * Mail of one zone to one site from this node.
 *
 * @param site name of the site in operations, see {@link io.mailraft.config.value.SitePattern}
 * @param hosts names of its hosts
 * @param connections connections that are open or being opened
 * @param connectionsMax limit of the whole cluster
 * @param rate lowest throttle of the whole cluster; empty if there is none
 * @param waiting claims that wait for a connection or a permit
 * @param sources status by source; empty if no mail was sent lately
 */
public record SiteReport(
    String site,
    List<String> hosts,
    int connections,
    int connectionsMax,
    Optional<String> rate,
    int waiting,
    List<SiteStatus> sources) {

  public SiteReport {
    hosts = List.copyOf(hosts);
    sources = List.copyOf(sources);
  }
}
