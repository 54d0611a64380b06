package io.mailraft.delivery;

import io.mailraft.config.receiver.Throttle;
import io.mailraft.config.zone.PoolSource;
import io.mailraft.config.zone.ReceiverResolver;
import io.mailraft.config.zone.ZoneConfig;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;

/**
 * Share of a zone that is assigned to this node.
 *
 * @param config settings of the zone
 * @param connections this node's share of the zone's connections; 0 if it does not serve the zone
 * @param sources addresses of the zone's pool that this node owns; empty if the zone has no pool,
 *     so that the node's own addresses are used
 * @param elsewhere addresses of the zone's pool that other live nodes own
 * @param receivers settings by domain and MX host; limits are for the whole cluster
 * @param shares this node's shares of the cluster's connection limits
 * @param blocklistPause longest time between two tests of a source that a site has blocklisted
 * @param owners number of nodes that send from a source, by its id; 1 if it is missing. Each has an
 *     equal part of its weight
 */
public record ZoneAssignment(
    ZoneConfig config,
    int connections,
    List<PoolSource> sources,
    List<PoolSource> elsewhere,
    ReceiverResolver receivers,
    Shares shares,
    Duration blocklistPause,
    Map<String, Integer> owners) {

  public ZoneAssignment {
    owners = Map.copyOf(owners);
    sources = List.copyOf(sources);
    elsewhere = List.copyOf(elsewhere);
  }

  /** Returns the same assignment with other sources of this node. */
  public ZoneAssignment withSources(List<PoolSource> others) {
    return new ZoneAssignment(
        config, connections, others, elsewhere, receivers, shares, blocklistPause, owners);
  }

  /** Returns this node's share of a connection limit; empty if the document has no such limit. */
  public OptionalInt share(String counter) {
    return receivers
        .connections(counter)
        .map(Throttle::connections)
        .filter(OptionalInt::isPresent)
        .map(limit -> OptionalInt.of(shares.of(counter, limit.getAsInt())))
        .orElse(OptionalInt.empty());
  }

  /** Shares of limits. */
  @FunctionalInterface
  public interface Shares {
    /**
     * Returns this node's share of a connection limit.
     *
     * @param counter name of the counter, as for {@link SendPermits}
     * @param limit limit of the whole cluster
     * @return 0 to limit
     */
    int of(String counter, int limit);
  }
}
