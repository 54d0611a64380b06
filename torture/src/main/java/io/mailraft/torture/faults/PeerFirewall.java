package io.mailraft.torture.faults;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Firewall between the nodes of a network. Its rules are in the namespace of the node that receives
 * a packet, so the sender gets no error. Connections to clients and receivers are not affected.
 */
public final class PeerFirewall {
  private static final String TABLE = "table ip mailraft-peers";

  /** Line of {@code ss}. Java uses IPv6 sockets, whose addresses are in brackets. */
  private static final Pattern SOCKET =
      Pattern.compile(":(?<port>\\d+) +(?:\\[::ffff:)?(?<peer>[\\d.]+)]?:(?<peerPort>\\d+)(.*)");

  private static final Pattern BYTES = Pattern.compile("bytes_(?:acked|received):(\\d+)");

  /** TCP connection between two nodes. Either node can have opened it. */
  public record Connection(String node, int port, String peer, int peerPort) {
    @Override
    public String toString() {
      return "%s:%d-%s:%d".formatted(node, port, peer, peerPort);
    }
  }

  private final NodeNetwork network;

  public PeerFirewall(NodeNetwork network) {
    this.network = network;
  }

  /** Returns the established connections of a node, with their bytes in both directions so far. */
  public Map<Connection, Long> connections(String node) throws IOException {
    Map<Connection, Long> connections = new HashMap<>();
    Matcher socket =
        SOCKET.matcher(network.runInNamespace(node, "", "ss", "-HOtni", "state", "established"));
    while (socket.find()) {
      for (String peer : peers(node)) {
        if (network.address(peer).equals(socket.group("peer"))) {
          int port = Integer.parseInt(socket.group("port"));
          int peerPort = Integer.parseInt(socket.group("peerPort"));
          connections.put(new Connection(node, port, peer, peerPort), bytes(socket.group()));
        }
      }
    }
    return connections;
  }

  private static long bytes(String line) {
    return BYTES.matcher(line).results().mapToLong(count -> Long.parseLong(count.group(1))).sum();
  }

  /** Drops all packets of one connection, in both directions. */
  public void drop(Connection connection) throws IOException {
    dropArriving(connection.node(), connection.port(), connection.peer(), connection.peerPort());
    dropArriving(connection.peer(), connection.peerPort(), connection.node(), connection.port());
  }

  private void dropArriving(String node, int port, String peer, int peerPort) throws IOException {
    String from = network.address(peer);
    add(node, chain("ip saddr %s tcp sport %d tcp dport %d drop".formatted(from, peerPort, port)));
  }

  /** Drops longer packets between a node and all other nodes, without an ICMP message. */
  public void dropLargePackets(String node, int mtuBytes) throws IOException {
    String rule = "ip saddr %s meta length > %d drop";
    for (String peer : peers(node)) {
      add(node, chain(rule.formatted(network.address(peer), mtuBytes)));
      add(peer, chain(rule.formatted(network.address(node), mtuBytes)));
    }
  }

  /**
   * Drops the longer packets of a node on the connections that this node has opened.
   *
   * @param raftPort port at which the node accepts the other connections
   */
  public void dropLargeRequests(String node, int mtuBytes, int raftPort) throws IOException {
    String rule =
        "ip saddr %s tcp sport != %d meta length > %d drop"
            .formatted(network.address(node), raftPort, mtuBytes);
    for (String peer : peers(node)) {
      add(peer, chain(rule));
    }
  }

  /**
   * Forgets each connection that has no packet for this time, and drops its later packets.
   *
   * <p>The state is a set of nftables. The timeout of conntrack would also apply to clients, and
   * would not apply to connections that are already idle.
   */
  public void forgetIdleConnections(Duration timeout) throws IOException {
    String key = "ip saddr . tcp sport . tcp dport";
    for (String node : network.nodes()) {
      String fromPeers =
          peers(node).stream()
              .map(network::address)
              .collect(Collectors.joining(", ", "ip saddr { ", " } "));
      String set =
          "set known { type ipv4_addr . inet_service . inet_service; flags dynamic, timeout;"
              + " timeout %ds; }\n".formatted(timeout.toSeconds());
      String renew = " update @known { " + key + " } accept\n";
      // New connections are recorded before the present ones are listed, so that none is missed.
      add(
          node,
          set + chain(fromPeers + "tcp flags & syn == syn" + renew + key + " @known" + renew));
      List<String> elements = new ArrayList<>();
      for (Connection open : connections(node).keySet()) {
        elements.add(
            "add element ip mailraft-peers known { %s . %d . %d }"
                .formatted(network.address(open.peer()), open.peerPort(), open.port()));
      }
      nft(node, String.join("\n", elements));
      add(node, chain(fromPeers + "meta l4proto tcp drop"));
    }
  }

  /** Removes all rules. */
  public void heal() throws IOException {
    for (String node : network.nodes()) {
      nft(node, TABLE + "\ndelete " + TABLE);
    }
  }

  private List<String> peers(String node) {
    return network.nodes().stream().filter(other -> !other.equals(node)).toList();
  }

  private static String chain(String rules) {
    return "chain arriving { type filter hook input priority 0\n" + rules + "\n}\n";
  }

  private void add(String node, String definitions) throws IOException {
    nft(node, TABLE + " {\n" + definitions + "}");
  }

  private void nft(String node, String commands) throws IOException {
    network.runInNamespace(node, commands + "\n", "nft", "-f", "-");
  }
}
