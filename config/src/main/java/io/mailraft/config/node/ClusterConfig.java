package io.mailraft.config.node;

import io.mailraft.config.value.HostPort;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The cluster that a node belongs to.
 *
 * @param name name of the cluster; nodes reject connections from a cluster with another name
 * @param shards number of queue shards, 1 to 256
 * @param replicas replicas of each shard, 3 to 9; fewer if the cluster has fewer nodes
 * @param peers Raft address of every node by its id, in the order of the file; includes this node
 * @param listen address of the Raft port; empty: that at which the other nodes reach this one
 * @param tls certificates for the Raft port; required if a peer's address is not loopback
 * @param secretFile secret that nodes on loopback without {@code tls} share
 * @param electionTimeout minimum election timeout of a follower; the maximum is twice as long
 * @param leaseTerm time for which a node may deliver without a renewal of its lease
 */
public record ClusterConfig(
    String name,
    int shards,
    int replicas,
    Map<String, HostPort> peers,
    Optional<HostPort> listen,
    Optional<PeerCertificateFiles> tls,
    Path secretFile,
    Duration electionTimeout,
    Duration leaseTerm) {

  /** Default of {@code replicas}. */
  public static final int REPLICAS = 5;

  /**
   * Minimum of {@code replicas}. With fewer, a shard would stop whenever one of its nodes does not
   * run.
   */
  public static final int REPLICAS_MIN = 3;

  /** Maximum of {@code replicas}. The leader sends each entry to all of them. */
  public static final int REPLICAS_MAX = 9;

  public ClusterConfig {
    // A copy that keeps the order of the file, as Map.copyOf does not.
    peers = Collections.unmodifiableMap(new LinkedHashMap<>(peers));
  }
}
