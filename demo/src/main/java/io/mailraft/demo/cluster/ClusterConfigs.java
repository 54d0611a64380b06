package io.mailraft.demo.cluster;

import io.mailraft.demo.PeerCertificate;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Writer of the config files of the nodes of a test cluster. */
final class ClusterConfigs {
  private static final String TLS_DIRECTORY = "tls";

  private ClusterConfigs() {}

  /**
   * Writes the config file of each node, and certificates if a node does not listen on 127.0.0.1.
   *
   * @param members nodes that found the cluster
   * @param dnsPort port of a name server on 127.0.0.1, for nodes whose settings name none
   */
  static void write(
      List<NodeProcess> nodes,
      List<NodeProcess> members,
      Path directory,
      LocalCluster.Options options,
      int dnsPort)
      throws IOException {
    String peers =
        members.stream()
            .map(node ->
                "%s: \"%s:%d\""
                    .formatted(node.id(), node.environment().address(), node.raft().getPort()))
            .collect(Collectors.joining(", ", "{ ", " }"));
    List<String> settings =
        new ArrayList<>(List.of("name: local", "shards: " + options.shards(), "peers: " + peers));
    if (options.replicas() > 0) {
      settings.add("replicas: " + options.replicas());
    }
    // Other nodes cannot join a cluster without certificates.
    if (options.additionalNodes() > 0
        || nodes.stream().anyMatch(node -> !node.environment().isLoopback())) {
      PeerCertificate certificate =
          PeerCertificate.make(
              directory.resolve(TLS_DIRECTORY),
              nodes.stream().map(node -> node.environment().address()).distinct().toList());
      settings.add(tls(certificate.certificate(), certificate.key(), certificate.authority()));
    }
    for (NodeProcess node : nodes) {
      Files.writeString(
          node.configFile(), config(node, String.join(", ", settings), options, dnsPort));
    }
  }

  /** Writes the config file of a node that gets the other settings of the cluster by joining it. */
  static void writeForJoin(
      NodeProcess node, Path directory, LocalCluster.Options options, int dnsPort)
      throws IOException {
    Path tls = directory.resolve(TLS_DIRECTORY);
    String settings =
        tls(
            tls.resolve(PeerCertificate.CERTIFICATE_FILE),
            tls.resolve(PeerCertificate.KEY_FILE),
            tls.resolve(PeerCertificate.AUTHORITY_FILE));
    Files.writeString(node.configFile(), config(node, settings, options, dnsPort));
  }

  private static String tls(Path certificate, Path key, Path authority) {
    return "tls: { certificate: \"%s\", key: \"%s\", authority: \"%s\" }"
        .formatted(certificate, key, authority);
  }

  private static String config(
      NodeProcess node, String clusterSettings, LocalCluster.Options options, int dnsPort) {
    String address = node.environment().address();
    // Only processes of this test can connect to a private network namespace.
    String allow = node.environment().isLoopback() ? "" : ", allow: [0.0.0.0/0]";
    // The ledger identifies the node of a delivery by its HELO name.
    String delivery =
        options.settings().contains("delivery:")
            ? ""
            : "delivery: { helo: " + node.id() + ".example }\n";
    // Tests read the complete log repeatedly, so it is kept small.
    String log = options.settings().contains("log:") ? "" : "log: { messages: false }\n";
    // Tests must neither query nor depend on the name server of the machine. A private network
    // namespace cannot reach that server.
    String dns =
        options.settings().contains("dns:") || !node.environment().isLoopback()
            ? ""
            : "dns: { servers: [\"127.0.0.1:%d\"] }\n".formatted(dnsPort);
    return """
    node: { id: %s, dataDir: "%s", addresses: [%s] }
    cluster: { %s }
    smtp: { listen: "%s:%d", hostname: %s.example%s }
    http: { listen: "%s:%d", anonymous: [send, read, operate]%s }
    admin: { listen: "127.0.0.1:%d" }
    zones: { default: { connections: 50, host: %s, port: %d } }
    %s%s
    """
        .formatted(
            node.id(),
            node.dataDirectory(),
            address,
            clusterSettings,
            address,
            node.smtp().getPort(),
            node.id(),
            allow,
            address,
            node.http().getPort(),
            allow,
            node.admin().getPort(),
            options.sink().getAddress().getHostAddress(),
            options.sink().getPort(),
            delivery + log + dns,
            options.settings().replace("${node}", node.id()));
  }
}
