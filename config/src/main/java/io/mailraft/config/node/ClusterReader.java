package io.mailraft.config.node;

import com.google.re2j.Pattern;
import io.mailraft.config.problem.ConfigProblems;
import io.mailraft.config.value.Durations;
import io.mailraft.config.value.HostNames;
import io.mailraft.config.value.HostPort;
import io.mailraft.config.yaml.YamlSection;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reader of the sections {@code node} and {@code cluster}. */
public final class ClusterReader {
  private static final Pattern NODE_ID = Pattern.compile("[a-z0-9-]{1,63}");
  private static final Pattern LABEL = Pattern.compile("[A-Za-z0-9._-]{1,63}");
  private static final Pattern USER = Pattern.compile("[a-z_][a-z0-9_-]{0,31}");
  private static final int NODES_MAX = 256;
  private static final int SHARDS_MAX = 256;
  private static final int ADDRESSES_MAX = 4096;

  private ClusterReader() {}

  public static NodeConfig node(YamlSection section) {
    NodeConfig node =
        new NodeConfig(
            section.value("id", "n1", ClusterReader::nodeId),
            section.value("rack", "", ClusterReader::label),
            dataDirectory(section),
            section.list("addresses", List.of(), ADDRESSES_MAX, ClusterReader::address),
            section.value(
                "user",
                text -> matching(USER, text, "a system user: 1 to 32 characters (a-z, 0-9, -, _)")),
            section.value("secretsKeyFile", ClusterReader::path),
            section.value("authorities", ClusterReader::readableFile));
    section.end();
    return node;
  }

  public static Path dataDirectory(YamlSection node) {
    return node.value("dataDir", Path.of("data"), ClusterReader::path);
  }

  public static ClusterConfig cluster(YamlSection section, NodeConfig node) {
    String name = section.value("name", "mailraft", ClusterReader::label);
    int shards = section.integer("shards", 1, 1, SHARDS_MAX);
    int replicas =
        section.integer(
            "replicas",
            ClusterConfig.REPLICAS,
            ClusterConfig.REPLICAS_MIN,
            ClusterConfig.REPLICAS_MAX);
    YamlSection peerSection = section.section("peers");
    Map<String, HostPort> peers = peers(peerSection, node.id());
    Optional<HostPort> listen = section.value("listen", ClusterReader::peer);
    Optional<PeerCertificateFiles> tls =
        tls(section).or(() -> PeerCertificateFiles.findIssued(node.dataDir()));
    if (!section.has("tls") && tls.isEmpty()) {
      refuseOpenPeers(peerSection, peers);
      if (listen.isPresent() && peers.size() > 1) {
        section.refuse(
            "listen", "needs TLS between the nodes; set cluster.tls, or remove this key");
      }
    }
    Path secretFile =
        section.value(
            "secretFile", UserDirectory.path().resolve(name + ".secret"), ClusterReader::path);
    Duration electionTimeout =
        section.duration(
            "electionTimeout",
            Duration.ofSeconds(1),
            Duration.ofMillis(100),
            Duration.ofMinutes(1));
    Duration leaseTerm =
        section.duration(
            "leaseTerm", Duration.ofSeconds(5), Duration.ofMillis(500), Duration.ofMinutes(10));
    if (section.isValid("leaseTerm")
        && section.isValid("electionTimeout")
        && leaseTerm.compareTo(electionTimeout.multipliedBy(2)) < 0) {
      section.refuse(
          section.has("leaseTerm") ? "leaseTerm" : "electionTimeout",
          "a lease of "
              + Durations.format(leaseTerm)
              + " can expire during one election; make leaseTerm at least twice electionTimeout ("
              + Durations.format(electionTimeout)
              + ")");
    }
    section.end();
    return new ClusterConfig(
        name, shards, replicas, peers, listen, tls, secretFile, electionTimeout, leaseTerm);
  }

  public static boolean isNodeId(String text) {
    return NODE_ID.matcher(text).matches();
  }

  private static Map<String, HostPort> peers(YamlSection section, String nodeId) {
    Map<String, HostPort> peers = new LinkedHashMap<>();
    Map<HostPort, String> idsByAddress = new HashMap<>();
    List<String> ids = section.keys();
    if (ids.size() > NODES_MAX) {
      section.refuse(ids.get(NODES_MAX), "more than " + NODES_MAX + " nodes");
    }
    for (String id : ids) {
      if (!isNodeId(id)) {
        section.refuse(id, "a node id has 1 to 63 characters (a-z, 0-9, -)");
      }
      // A placeholder for an invalid value keeps the id in the list of peers.
      HostPort peer = section.value(id, new HostPort("127.0.0.1", 0), ClusterReader::peer);
      String other = idsByAddress.putIfAbsent(peer, id);
      if (other != null && section.isValid(id) && section.isValid(other)) {
        section.refuse(id, peer + " is already the address of " + other + "; use a different one");
      }
      peers.put(id, peer);
    }
    if (peers.isEmpty()) {
      peers.put(nodeId, new HostPort("127.0.0.1", 7100));
    }
    return peers;
  }

  private static void refuseOpenPeers(YamlSection section, Map<String, HostPort> peers) {
    for (Map.Entry<String, HostPort> peer : peers.entrySet()) {
      if (!peer.getValue().isLoopback()) {
        section.refuse(
            peer.getKey(),
            peer.getValue()
                + " is beyond loopback, where connections between nodes need TLS; set"
                + " cluster.tls with certificate, key and authority");
      }
    }
  }

  private static Optional<PeerCertificateFiles> tls(YamlSection cluster) {
    YamlSection section = cluster.section("tls");
    if (!cluster.has("tls")) {
      return Optional.empty();
    }
    Optional<Path> certificate = tlsFile(section, "certificate");
    Optional<Path> key = tlsFile(section, "key");
    Optional<Path> authority = tlsFile(section, "authority");
    section.end();
    return certificate.isPresent() && key.isPresent() && authority.isPresent()
        ? Optional.of(new PeerCertificateFiles(certificate.get(), key.get(), authority.get()))
        : Optional.empty();
  }

  private static Optional<Path> tlsFile(YamlSection section, String key) {
    if (!section.has(key)) {
      section.refuse(key, "missing; cluster.tls needs certificate, key and authority");
    }
    return section.value(key, ClusterReader::readableFile);
  }

  static Path readableFile(String text) {
    Path file = path(text);
    String shown = ConfigProblems.quoted(text);
    if (!file.isAbsolute()) {
      shown += " below " + Path.of("").toAbsolutePath();
    }
    if (!Files.exists(file)) {
      throw new IllegalArgumentException("there is no file " + shown + "; expected a PEM file");
    }
    if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
      throw new IllegalArgumentException(
          shown + " cannot be read; expected a PEM file that this user can read");
    }
    return file;
  }

  private static String nodeId(String text) {
    return matching(NODE_ID, text, "1 to 63 characters (a-z, 0-9, -)");
  }

  private static String label(String text) {
    return matching(LABEL, text, "1 to 63 letters, digits, dots, hyphens, underscores");
  }

  private static HostPort peer(String text) {
    HostPort peer = HostPort.parse(text);
    if (peer.port() == 0) {
      throw new IllegalArgumentException(
          ConfigProblems.quoted(text)
              + ": other nodes cannot connect to port 0; expected 1 to 65535");
    }
    return peer;
  }

  private static InetAddress address(String text) {
    return HostNames.literal(text)
        .orElseThrow(() ->
            new IllegalArgumentException(
                ConfigProblems.quoted(text) + " is not an address, like 192.0.2.1 or 2001:db8::1"));
  }

  static Path path(String text) {
    if (text.isEmpty()) {
      throw new IllegalArgumentException("is empty; expected a path");
    }
    return Path.of(text);
  }

  private static String matching(Pattern pattern, String text, String form) {
    if (!pattern.matcher(text).matches()) {
      throw new IllegalArgumentException(ConfigProblems.quoted(text) + " is not a name of " + form);
    }
    return text;
  }
}
