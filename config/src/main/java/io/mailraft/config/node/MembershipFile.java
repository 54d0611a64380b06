package io.mailraft.config.node;

import io.mailraft.config.value.Durations;
import io.mailraft.config.value.HostPort;
import io.mailraft.runtime.file.PrivateFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Settings that a node received from its cluster, in the file {@code cluster.yaml} of its data
 * directory. They replace the defaults. All other sources have precedence.
 *
 * @param node id of the node
 * @param cluster name of the cluster
 * @param peers Raft address of every node by its id
 */
public record MembershipFile(
    String node,
    String cluster,
    int shards,
    Duration electionTimeout,
    Duration leaseTerm,
    Map<String, HostPort> peers) {
  private static final String NAME = "cluster.yaml";

  /** Returns the file in a data directory. */
  public static Path in(Path dataDirectory) {
    return dataDirectory.resolve(NAME);
  }

  /** Replaces the file in a data directory. */
  public void write(Path dataDirectory) throws IOException {
    PrivateFiles.replace(
        in(dataDirectory),
        """
        # Written by "mailraft node join". Keys in mailraft.yaml have precedence.
        node:
          id: "%s"
        cluster:
          name: "%s"
          shards: %d
          electionTimeout: %s
          leaseTerm: %s
          peers:
        %s
        """
            .formatted(
                node,
                cluster,
                shards,
                Durations.format(electionTimeout),
                Durations.format(leaseTerm),
                peers.entrySet().stream()
                    .map(peer -> "    \"%s\": \"%s\"".formatted(peer.getKey(), peer.getValue()))
                    .collect(Collectors.joining("\n"))));
  }
}
