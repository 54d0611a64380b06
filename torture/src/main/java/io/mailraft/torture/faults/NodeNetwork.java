package io.mailraft.torture.faults;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Network of nodes. Each node has a network namespace of its own, connected to a bridge. The bridge
 * is in the namespace of the process that creates the network, like clients and sinks.
 *
 * <p>Packets are dropped on ingress: packets from a node at the host end of its veth pair, packets
 * to a node in its namespace. Therefore, the sender gets no error for a dropped packet. A local
 * output rule would return one. Only IP packets are dropped. Without replies to ARP requests, the
 * kernel would report a missing route immediately, unlike a distant network.
 *
 * <p>A node is started in its namespace with {@code nsenter}. {@code ip netns exec} would copy all
 * mounts, and the copy would keep an unmounted disk in use.
 *
 * <p>Ports that a node opens on 127.0.0.1 are reachable from outside at {@link #loopback}.
 */
public final class NodeNetwork implements AutoCloseable {
  private static final int NETWORKS_MAX = 250;
  private static final int NODES_MAX = 40;
  private static final int HOST_ADDRESSES = 8;
  private static final int FIRST_NODE_ADDRESS = 11;
  private static final int FIRST_SECOND_ADDRESS = 61;
  private static final int FIRST_LOOPBACK_ADDRESS = 111;
  private static final int PERMILLE = 1000;

  /**
   * Interface names have at most 15 characters. The prefix takes up to 6, and {@link DelayedLink}
   * appends one.
   */
  private static final Pattern NODE_NAME = Pattern.compile("[a-z0-9-]{1,8}");

  private record Direction(String from, String to) {}

  private record OutgoingPort(String node, int port) {}

  private final int number;
  private final Map<String, Integer> indexes = new LinkedHashMap<>();
  private final CleanupStack cleanupStack = new CleanupStack();
  private final Set<Direction> blockedDirections = new HashSet<>();
  private final Set<OutgoingPort> droppedPorts = new HashSet<>();
  private final Set<OutgoingPort> rejectedPorts = new HashSet<>();
  private final Set<String> isolated = new HashSet<>();
  private final Map<String, Integer> lossPermille = new HashMap<>();
  private final Map<String, DelayedLink> delayedLinks = new HashMap<>();

  private boolean closed;

  private NodeNetwork(int number) {
    this.number = number;
  }

  /** Returns why this machine does not support the network; empty if it does. */
  public static Optional<String> unavailable() {
    return SystemCommands.unavailable("ip", "ss", "nft", "nsenter");
  }

  /**
   * Creates a network.
   *
   * @param nodes names of the nodes, 1 to 8 characters of a-z, 0-9 and -
   */
  public static NodeNetwork create(List<String> nodes) throws IOException {
    if (nodes.isEmpty() || nodes.size() > NODES_MAX) {
      throw new IllegalArgumentException(
          "a network needs 1 to " + NODES_MAX + " nodes: " + nodes.size());
    }
    for (String node : nodes) {
      if (!NODE_NAME.matcher(node).matches()) {
        throw new IllegalArgumentException(
            "invalid node name " + node + "; use 1 to 8 characters of a-z, 0-9 and -");
      }
    }
    NodeNetwork network = new NodeNetwork(allocateNumber());
    network.cleanupStack.push(() -> SystemCommands.run("ip", "link", "delete", network.bridge()));
    network.cleanupStack.push(() -> SystemCommands.run("ip", "netns", "delete", network.bridge()));
    try {
      for (String address : network.hostAddresses()) {
        SystemCommands.run("ip", "address", "add", address + "/24", "dev", network.bridge());
      }
      SystemCommands.run("ip", "link", "set", network.bridge(), "up");
      network.allowForwarding();
      for (String node : nodes) {
        network.addNode(node);
      }
      return network;
    } catch (IOException | RuntimeException e) {
      network.cleanupStack.after(e);
      throw e;
    }
  }

  /**
   * Reserves a number that no other network of this machine uses. The bridge reserves it in this
   * network namespace, and an empty namespace with the same name on the whole machine.
   */
  private static int allocateNumber() throws IOException {
    int start = Math.floorMod(ProcessHandle.current().pid(), NETWORKS_MAX);
    List<String> errors = new ArrayList<>();
    for (int i = 0; i < NETWORKS_MAX; i++) {
      int number = (start + i) % NETWORKS_MAX + 1;
      String name = "mr" + number;
      try {
        SystemCommands.run("ip", "netns", "add", name);
      } catch (IOException e) {
        errors.add(String.valueOf(e.getMessage()));
        continue;
      }
      try {
        // Otherwise the bridge takes the MAC address of a port, and changes it when a delay
        // replaces this port. Nodes would then not reach the host until their ARP entries expire.
        String mac = "02:00:0a:4d:%02x:01".formatted(number);
        SystemCommands.run("ip", "link", "add", name, "address", mac, "type", "bridge");
        return number;
      } catch (IOException e) {
        errors.add(String.valueOf(e.getMessage()));
        SystemCommands.run("ip", "netns", "delete", name);
      }
    }
    throw new IOException("cannot create a bridge: " + errors.getLast());
  }

  /** Docker sets the policy of the chain FORWARD to DROP, which also applies to other bridges. */
  private void allowForwarding() throws IOException {
    if (SystemCommands.unavailable("iptables").isEmpty()
        && SystemCommands.run("iptables", "-w", "-S", "FORWARD").contains("-P FORWARD DROP")) {
      // The second name matches the bridges of delayed links.
      for (String name : List.of(bridge(), bridge() + "-+")) {
        changeForwardingRule("--insert", name);
        cleanupStack.push(() -> changeForwardingRule("--delete", name));
      }
    }
  }

  private void changeForwardingRule(String command, String bridge) throws IOException {
    SystemCommands.run(
        "iptables", "-w", command, "FORWARD", "-i", bridge, "-o", bridge, "-j", "ACCEPT");
  }

  private void addNode(String node) throws IOException {
    indexes.put(node, indexes.size());
    String namespace = namespace(node);
    SystemCommands.run("ip", "netns", "add", namespace);
    cleanupStack.push(() -> SystemCommands.run("ip", "netns", "delete", namespace));
    SystemCommands.run(
        "ip",
        "link",
        "add",
        hostInterface(node),
        "type",
        "veth",
        "peer",
        "name",
        "eth0",
        "netns",
        namespace);
    cleanupStack.push(() -> SystemCommands.run("ip", "link", "delete", hostInterface(node)));
    SystemCommands.run("ip", "link", "set", hostInterface(node), "master", bridge(), "up");
    runInNamespace(node, "", "ip", "link", "set", "lo", "up");
    runInNamespace(node, "", "ip", "address", "add", address(node) + "/24", "dev", "eth0");
    runInNamespace(node, "", "ip", "address", "add", loopback(node) + "/24", "dev", "eth0");
    runInNamespace(node, "", "ip", "link", "set", "eth0", "up");
    runInNamespace(node, "", "sh", "-c", "echo 1 > /proc/sys/net/ipv4/conf/eth0/route_localnet");
    runInNamespace(
        node,
        """
        table ip mailraft {
          chain arriving {
            type nat hook prerouting priority -100
            ip daddr %s dnat to 127.0.0.1
          }
        }
        """
            .formatted(loopback(node)),
        "nft",
        "-f",
        "-");
  }

  /** Runs a program in the namespace of a node, and returns its output. */
  String runInNamespace(String node, String input, String... command) throws IOException {
    List<String> arguments = new ArrayList<>(prefix(node));
    arguments.addAll(List.of(command));
    return SystemCommands.run(arguments, input);
  }

  private String bridge() {
    return "mr" + number;
  }

  private String hostInterface(String node) {
    return bridge() + "-" + node;
  }

  private String namespace(String node) {
    return bridge() + "-" + node;
  }

  private int indexOf(String node) {
    return Optional.ofNullable(indexes.get(node))
        .orElseThrow(() -> new IllegalArgumentException("unknown node " + node));
  }

  /** Returns the names of the nodes, in order. */
  public List<String> nodes() {
    return List.copyOf(indexes.keySet());
  }

  /** Returns the address of this process in the network, for sinks and clients. */
  public String address() {
    return "10.77." + number + ".1";
  }

  /** Returns all addresses of this process in the network, for several MX hosts. */
  public List<String> hostAddresses() {
    return IntStream.rangeClosed(1, HOST_ADDRESSES)
        .mapToObj(host -> "10.77." + number + "." + host)
        .toList();
  }

  /** Gives a node a second address, for example for a pool, and returns it. */
  public String addSecondAddress(String node) throws IOException {
    runInNamespace(node, "", "ip", "address", "add", secondAddress(node) + "/24", "dev", "eth0");
    return secondAddress(node);
  }

  /** Removes the address of {@link #addSecondAddress}. */
  public void removeSecondAddress(String node) throws IOException {
    runInNamespace(node, "", "ip", "address", "del", secondAddress(node) + "/24", "dev", "eth0");
  }

  private String secondAddress(String node) {
    return "10.77." + number + "." + (FIRST_SECOND_ADDRESS + indexOf(node));
  }

  /** Returns the network with its prefix length, for lists of allowed clients. */
  public String range() {
    return "10.77." + number + ".0/24";
  }

  /** Returns the address of a node. */
  public String address(String node) {
    return "10.77." + number + "." + (FIRST_NODE_ADDRESS + indexOf(node));
  }

  /** Returns the address at which 127.0.0.1 of a node is reachable from outside. */
  public String loopback(String node) {
    return "10.77." + number + "." + (FIRST_LOOPBACK_ADDRESS + indexOf(node));
  }

  /** Returns the arguments to put before a command, so that it runs in the namespace of a node. */
  public List<String> prefix(String node) {
    indexOf(node);
    return List.of("nsenter", "--net=/run/netns/" + namespace(node), "--");
  }

  /** Disconnects a node from all other nodes. Its connections to clients and sinks still work. */
  public void cut(String node) throws IOException {
    indexOf(node);
    for (String other : indexes.keySet()) {
      if (!other.equals(node)) {
        blockedDirections.add(new Direction(node, other));
        blockedDirections.add(new Direction(other, node));
      }
    }
    applyRules();
  }

  /** Disconnects a node from everything. */
  public void isolate(String node) throws IOException {
    indexOf(node);
    isolated.add(node);
    applyRules();
  }

  /** Drops packets from one node to another, but not in the other direction. */
  public void oneWay(String from, String to) throws IOException {
    indexOf(from);
    indexOf(to);
    blockedDirections.add(new Direction(from, to));
    applyRules();
  }

  /** Drops packets between two nodes in both directions. Both still reach all other nodes. */
  public void cutLink(String one, String other) throws IOException {
    indexOf(one);
    indexOf(other);
    blockedDirections.add(new Direction(one, other));
    blockedDirections.add(new Direction(other, one));
    applyRules();
  }

  /**
   * Silently drops the TCP and UDP packets that a node sends to a port of any other machine. Open
   * connections hang, and new ones time out.
   */
  public void dropOutgoing(String node, int port) throws IOException {
    indexOf(node);
    droppedPorts.add(new OutgoingPort(node, port));
    applyRules();
  }

  /**
   * Rejects the TCP and UDP packets that a node sends to a port of any other machine. New
   * connections are refused at once, and open ones are reset when the node sends.
   */
  public void rejectOutgoing(String node, int port) throws IOException {
    indexOf(node);
    rejectedPorts.add(new OutgoingPort(node, port));
    applyRules();
  }

  /** Drops this fraction of the packets that a node sends, and of those that it receives. */
  public void loss(String node, int permille) throws IOException {
    indexOf(node);
    if (permille < 0 || permille > PERMILLE) {
      throw new IllegalArgumentException(
          "packet loss must be 0 to " + PERMILLE + " permille: " + permille);
    }
    lossPermille.put(node, permille);
    applyRules();
  }

  /**
   * Delays all packets to and from a node, so that each round trip takes twice this time longer.
   * Packets in transit are lost when the delay changes.
   */
  public void delay(String node, int millis) throws IOException {
    indexOf(node);
    undelay(node);
    if (millis > 0) {
      delayedLinks.put(node, DelayedLink.insert(hostInterface(node), bridge(), millis));
    }
  }

  /**
   * Makes each round trip between two nodes take this time longer, as between data centres. A round
   * trip between a node and a client or sink takes half of this time longer.
   *
   * @param roundTripMillis a multiple of 4, because a round trip passes two links twice
   */
  public void delayAll(int roundTripMillis) throws IOException {
    if (roundTripMillis % 4 != 0) {
      throw new IllegalArgumentException(
          "round trip time must be a multiple of 4 ms: " + roundTripMillis);
    }
    for (String node : indexes.keySet()) {
      delay(node, roundTripMillis / 4);
    }
  }

  private void undelay(String node) throws IOException {
    DelayedLink link = delayedLinks.remove(node);
    if (link != null) {
      link.close();
    }
  }

  /**
   * Removes all faults. Continues after a failure.
   *
   * @throws IOException exception of the first failure; others are suppressed exceptions
   */
  public void heal() throws IOException {
    blockedDirections.clear();
    droppedPorts.clear();
    rejectedPorts.clear();
    isolated.clear();
    lossPermille.clear();
    try (CleanupStack all = new CleanupStack()) {
      for (String node : List.copyOf(delayedLinks.keySet())) {
        all.push(() -> undelay(node));
      }
      all.push(this::applyRules);
    }
  }

  private void applyRules() throws IOException {
    StringBuilder hostRules = new StringBuilder();
    for (String node : indexes.keySet()) {
      List<String> rules = new ArrayList<>(commonRules(node));
      for (Direction direction : blockedDirections) {
        if (direction.from().equals(node)) {
          rules.add("ip daddr " + address(direction.to()) + " drop");
        }
      }
      for (OutgoingPort dropped : droppedPorts) {
        if (dropped.node().equals(node)) {
          rules.add("meta l4proto { tcp, udp } th dport " + dropped.port() + " drop");
        }
      }
      hostRules.append(table("from-" + hostInterface(node), hostInterface(node), rules));
    }
    // A single call, because nft then applies either all rules or none.
    SystemCommands.run(List.of("nft", "-f", "-"), hostRules.toString());
    for (String node : indexes.keySet()) {
      String tables = table("mailraft-in", "eth0", commonRules(node)) + rejectionTable(node);
      runInNamespace(node, tables, "nft", "-f", "-");
    }
  }

  private String rejectionTable(String node) {
    StringBuilder table =
        new StringBuilder("table ip mailraft-out\ndelete table ip mailraft-out\n");
    for (OutgoingPort rejected : rejectedPorts) {
      if (rejected.node().equals(node)) {
        table.append(
            """
            table ip mailraft-out {
              chain leaving {
                type filter hook output priority 0
                oifname eth0 tcp dport %d reject with tcp reset
                oifname eth0 udp dport %d reject
              }
            }
            """
                .formatted(rejected.port(), rejected.port()));
      }
    }
    return table.toString();
  }

  private List<String> commonRules(String node) {
    List<String> rules = new ArrayList<>();
    int permille = lossPermille.getOrDefault(node, 0);
    if (isolated.contains(node) || permille == PERMILLE) {
      rules.add("meta protocol ip drop");
    } else if (permille > 0) {
      rules.add(
          "meta protocol ip numgen random mod " + PERMILLE + " < " + permille + " counter drop");
    }
    return rules;
  }

  private static String table(String name, String device, List<String> rules) {
    String deletion = "table netdev " + name + "\ndelete table netdev " + name + "\n";
    return rules.isEmpty()
        ? deletion
        : deletion
            + "table netdev %s { chain entering { type filter hook ingress device \"%s\" priority 0\n"
                .formatted(name, device)
            + String.join("\n", rules)
            + "\n}\n}\n";
  }

  /** Removes the network. Processes in its namespaces continue without a network. */
  @Override
  public void close() throws IOException {
    if (closed) {
      return;
    }
    closed = true;
    cleanupStack.push(this::heal);
    cleanupStack.close();
  }
}
