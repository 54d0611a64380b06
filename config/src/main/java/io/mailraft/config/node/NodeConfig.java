package io.mailraft.config.node;

import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Settings of one node.
 *
 * @param id name of the node, a key of {@code cluster.peers}; 1 to 63 of {@code a-z 0-9 -}
 * @param rack failure domain of the node, such as a rack or data centre; empty text: none
 * @param dataDir directory of the queue; created if missing
 * @param addresses local addresses that the node may send from
 * @param user user that the node runs as if root starts it
 * @param secretsKeyFile key that encrypts the secrets of the cluster; empty: the default of {@code
 *     MailraftConfig.secretsKeyFile}
 * @param authorities PEM file with further certificate authorities for HTTPS servers
 */
public record NodeConfig(
    String id,
    String rack,
    Path dataDir,
    List<InetAddress> addresses,
    Optional<String> user,
    Optional<Path> secretsKeyFile,
    Optional<Path> authorities) {

  public NodeConfig {
    addresses = List.copyOf(addresses);
  }
}
