package io.mailraft.replication.raft;

import io.mailraft.config.node.PeerCertificateFiles;
import io.mailraft.config.value.HostPort;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;

/**
 * Settings of a {@code RaftHost}.
 *
 * @param node id of this node, a key of {@code peers}
 * @param peers Raft address of every node by its id, at the start
 * @param listen address of the Raft port, if it differs from that in {@code peers}
 * @param cluster name of the cluster; clusters of different names cannot exchange log entries
 * @param directory directory of logs, snapshots and databases; for one process at a time
 * @param electionTimeout shortest time without a leader after which a follower stands for election
 * @param tls files for mutual TLS on the Raft port
 * @param secretFile secret that the nodes share if there is no {@code tls}; created if missing
 * @param snapshotLogBytes bytes of log after which a group takes a snapshot and deletes older
 *     entries
 * @param memoryBytes cache and write buffers of all databases together
 * @param clock time of the cluster, for the timestamps of entries
 */
public record RaftHostSettings(
    String node,
    Map<String, HostPort> peers,
    Optional<HostPort> listen,
    String cluster,
    Path directory,
    Duration electionTimeout,
    Optional<PeerCertificateFiles> tls,
    Path secretFile,
    long snapshotLogBytes,
    long memoryBytes,
    InstantSource clock) {

  /** Checks the settings that need no network. */
  public RaftHostSettings {
    peers = Map.copyOf(peers);
    if (!peers.containsKey(node)) {
      throw new IllegalArgumentException(
          "node " + node + " is missing in cluster.peers " + peers.keySet());
    }
    if (electionTimeout.toMillis() < 50) {
      throw new IllegalArgumentException(
          "election timeout " + electionTimeout + " is too short; set at least 50 ms");
    }
    if (snapshotLogBytes < 1) {
      throw new IllegalArgumentException("snapshotLogBytes must be positive");
    }
  }

  /** Returns the address at which the other nodes reach this one. */
  public HostPort address() {
    HostPort address = peers.get(node);
    if (address == null) {
      throw new IllegalStateException("no address for " + node);
    }
    return address;
  }

  /** Returns the address of the Raft port. */
  public HostPort listenAddress() {
    return listen.orElseGet(this::address);
  }
}
