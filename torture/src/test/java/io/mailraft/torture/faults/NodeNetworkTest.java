package io.mailraft.torture.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.RunsAlone;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** The nodes are small Java programs that return what they receive. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Needs(Prerequisite.NETWORK_NAMESPACES)
class NodeNetworkTest {
  private static final Pattern SOME_LOST =
      Pattern.compile("numgen random mod 1000 < 100 counter packets [1-9]");

  /** Timeout for connections that must be possible. */
  private static final Duration REACHABLE_MAX = Duration.ofSeconds(20);

  /** Timeout for connections that must be impossible. Others need less than a millisecond. */
  private static final Duration UNREACHABLE_MAX = Duration.ofMillis(500);

  private NodeNetwork network;
  private final List<Process> listeners = new ArrayList<>();

  @BeforeAll
  void create() throws Exception {
    network = NodeNetwork.create(List.of("n1", "n2", "n3"));
    for (String node : network.nodes()) {
      listen(node, network.address(node));
    }
  }

  @AfterEach
  void heal() throws Exception {
    network.heal();
    new PeerFirewall(network).heal();
  }

  @AfterAll
  void remove() throws Exception {
    for (Process listener : listeners) {
      listener.destroyForcibly().waitFor();
    }
    if (network != null) {
      network.close();
    }
  }

  private void listen(String node, String address) throws Exception {
    List<String> command = new ArrayList<>(network.prefix(node));
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of("-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path")));
    command.addAll(List.of(Listener.class.getName(), address));
    Process listener =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    listeners.add(listener);
    assertThat(listener.inputReader().readLine()).isEqualTo("listening");
  }

  /** Accepts connections and echoes their data until the process is killed. */
  static final class Listener {
    static final int PORT = 7000;

    private Listener() {}

    public static void main(String[] arguments) throws IOException {
      try (ServerSocket server = new ServerSocket(PORT, 50, InetAddress.ofLiteral(arguments[0]))) {
        System.out.println("listening");
        while (true) {
          Socket socket = server.accept();
          Thread.ofVirtual().start(() -> echo(socket));
        }
      }
    }

    private static void echo(Socket socket) {
      try (socket) {
        socket.getInputStream().transferTo(socket.getOutputStream());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** Checks whether this process can exchange data with a listener. */
  private static void assertConnects(String address, boolean expected) {
    int timeout = Math.toIntExact((expected ? REACHABLE_MAX : UNREACHABLE_MAX).toMillis());
    boolean connects;
    try (Socket socket = new Socket()) {
      socket.setSoTimeout(timeout);
      socket.connect(new InetSocketAddress(InetAddress.ofLiteral(address), Listener.PORT), timeout);
      socket.getOutputStream().write(1);
      connects = socket.getInputStream().read() == 1;
    } catch (IOException e) {
      connects = false;
    }
    assertThat(connects).as("connection to %s", address).isEqualTo(expected);
  }

  /** Checks whether one node can exchange data with another one. */
  private void assertConnects(String from, String to, boolean expected) throws Exception {
    List<String> command = new ArrayList<>(network.prefix(from));
    command.addAll(
        List.of(
            "timeout",
            (expected ? REACHABLE_MAX : UNREACHABLE_MAX).toMillis() / 1e3 + "s",
            "bash",
            "-c",
            "exec 3<>/dev/tcp/%s/%d && printf x >&3 && read -r -n 1 -u 3 && [ \"$REPLY\" = x ]"
                .formatted(network.address(to), Listener.PORT)));
    int status =
        new ProcessBuilder(command)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start()
            .waitFor();
    assertThat(status == 0).as("connection from %s to %s", from, to).isEqualTo(expected);
  }

  private void assertReachable(String node, boolean expected) {
    assertConnects(network.address(node), expected);
  }

  /** Connection from n1 to the listener of n2. */
  private final class EchoClient implements AutoCloseable {
    private final Process shell;

    EchoClient() throws IOException {
      String script =
          """
          exec 3<>/dev/tcp/%s/%d
          while read -r seconds text; do echo "$text" >&3; read -r -t "$seconds" -u 3; echo $?; done
          """
              .formatted(network.address("n2"), Listener.PORT);
      List<String> command = new ArrayList<>(network.prefix("n1"));
      command.addAll(List.of("bash", "-c", script));
      shell = new ProcessBuilder(command).start();
      assertEchoes(1, true);
    }

    void assertEchoes(int bytes, boolean expected) throws IOException {
      double seconds = (expected ? REACHABLE_MAX : UNREACHABLE_MAX).toMillis() / 1e3;
      shell.outputWriter().append(seconds + " " + "x".repeat(bytes) + "\n").flush();
      // 142 is the status after a timeout. A reset would give 1.
      assertThat(shell.inputReader().readLine()).isEqualTo(expected ? "0" : "142");
    }

    @Override
    public void close() {
      shell.destroyForcibly();
    }
  }

  @Test
  void a_dropped_connection_hangs_while_new_ones_work() throws Exception {
    PeerFirewall firewall = new PeerFirewall(network);
    try (EchoClient client = new EchoClient()) {
      assertThat(firewall.connections("n2")).containsValue(4L);
      for (PeerFirewall.Connection connection : firewall.connections("n2").keySet()) {
        firewall.drop(connection);
      }
      client.assertEchoes(1, false);
      assertConnects("n1", "n2", true);
    }
  }

  @Test
  void an_mtu_black_hole_drops_only_large_packets() throws Exception {
    new PeerFirewall(network).dropLargePackets("n1", 1_000);
    try (EchoClient client = new EchoClient()) {
      client.assertEchoes(900, true);
      client.assertEchoes(1_100, false);
    }
  }

  @Test
  @RunsAlone
  void the_firewall_forgets_only_idle_connections() throws Exception {
    try (EchoClient idle = new EchoClient();
        EchoClient busy = new EchoClient()) {
      new PeerFirewall(network).forgetIdleConnections(Duration.ofSeconds(2));
      long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(3);
      while (System.nanoTime() - end < 0) {
        busy.assertEchoes(1, true);
      }
      idle.assertEchoes(1, false);
      assertConnects("n1", "n2", true);
    }
  }

  @Test
  void nodes_reach_each_other_and_are_reachable() throws Exception {
    assertConnects("n1", "n2", true);
    assertConnects("n3", "n1", true);
    assertReachable("n2", true);
  }

  @Test
  void the_loopback_ports_of_a_node_are_reachable_from_outside() throws Exception {
    assertConnects(network.loopback("n2"), false);
    listen("n2", "127.0.0.1");
    assertConnects(network.loopback("n2"), true);
    assertConnects(network.loopback("n1"), false);
  }

  @Test
  void a_disconnected_node_is_reachable_by_clients_only_until_the_network_is_healed()
      throws Exception {
    network.cut("n1");
    assertConnects("n1", "n2", false);
    assertConnects("n3", "n1", false);
    assertConnects("n2", "n3", true);
    assertReachable("n1", true);
    network.heal();
    assertConnects("n1", "n2", true);
    assertConnects("n3", "n1", true);
  }

  @Test
  void an_isolated_node_is_unreachable() throws Exception {
    network.isolate("n2");
    assertReachable("n2", false);
    assertConnects("n1", "n2", false);
    assertReachable("n1", true);
    network.heal();
    assertReachable("n2", true);
  }

  @Test
  void one_way_drops_one_direction_only() throws Exception {
    network.oneWay("n1", "n2");
    // A connection needs both directions, so the rules show the difference.
    assertConnects("n1", "n2", false);
    assertConnects("n1", "n3", true);
    assertThat(dropped("n1", "n2")).isTrue();
    assertThat(dropped("n2", "n1")).isFalse();
  }

  @Test
  void a_cut_link_separates_two_nodes_only() throws Exception {
    network.cutLink("n1", "n2");
    assertThat(dropped("n1", "n2")).isTrue();
    assertThat(dropped("n2", "n1")).isTrue();
    assertConnects("n1", "n3", true);
    assertConnects("n3", "n2", true);
  }

  @Test
  void a_dropped_port_is_unreachable_for_one_node() throws Exception {
    network.dropOutgoing("n1", Listener.PORT);
    assertConnects("n1", "n2", false);
    assertConnects("n2", "n1", true);
    try (DatagramSocket server = datagramServer()) {
      network.dropOutgoing("n1", server.getLocalPort());
      send("n1", "udp", network.address(), server.getLocalPort());
      send("n2", "udp", network.address(), server.getLocalPort());
      assertThat(nextSender(server)).isEqualTo(network.address("n2"));
    }
    network.heal();
    assertConnects("n1", "n2", true);
  }

  @Test
  void a_rejected_port_fails_at_once_for_one_node() throws Exception {
    try (DatagramSocket server = datagramServer()) {
      network.rejectOutgoing("n1", Listener.PORT);
      network.rejectOutgoing("n1", server.getLocalPort());
      assertThatThrownBy(() -> send("n1", "tcp", network.address("n2"), Listener.PORT))
          .hasMessageContaining("Connection refused");
      assertThatThrownBy(() -> send("n1", "udp", network.address(), server.getLocalPort()))
          .hasMessageContaining("write error");
      assertConnects("n2", "n1", true);
      network.heal();
      assertConnects("n1", "n2", true);
      send("n1", "udp", network.address(), server.getLocalPort());
      assertThat(nextSender(server)).isEqualTo(network.address("n1"));
    }
  }

  private DatagramSocket datagramServer() throws IOException {
    DatagramSocket server = new DatagramSocket(0, InetAddress.ofLiteral(network.address()));
    server.setSoTimeout(Math.toIntExact(REACHABLE_MAX.toMillis()));
    return server;
  }

  private static String nextSender(DatagramSocket server) throws IOException {
    DatagramPacket packet = new DatagramPacket(new byte[1], 1);
    server.receive(packet);
    return packet.getAddress().getHostAddress();
  }

  private void send(String node, String protocol, String address, int port) throws IOException {
    List<String> command = new ArrayList<>(network.prefix(node));
    command.addAll(
        List.of("bash", "-c", "printf x >/dev/%s/%s/%d".formatted(protocol, address, port)));
    SystemCommands.run(command);
  }

  @Test
  void a_delay_between_all_nodes_applies_to_each_link() throws Exception {
    network.delayAll(40);
    for (String node : network.nodes()) {
      assertThat(roundTripMillis(node)).isGreaterThanOrEqualTo(20);
    }
    assertConnects("n1", "n2", true);
  }

  /** Returns whether the rules drop packets in this direction. */
  private boolean dropped(String from, String to) throws IOException {
    String rules = SystemCommands.run("nft", "list", "ruleset");
    String hostInterface = network.prefix(from).get(1).replace("--net=/run/netns/", "");
    return rules
        .lines()
        .dropWhile(line -> !line.contains("table netdev from-" + hostInterface))
        .takeWhile(line -> !line.equals("}"))
        .anyMatch(line -> line.contains("ip daddr " + network.address(to) + " drop"));
  }

  @Test
  void full_packet_loss_disconnects_a_node_and_partial_loss_does_not() throws Exception {
    network.loss("n1", 1000);
    assertReachable("n1", false);
    assertReachable("n2", true);
    network.loss("n1", 100);
    byte[] sent = new byte[200_000];
    new Random(2).nextBytes(sent);
    try (Socket socket = new Socket(network.address("n1"), Listener.PORT)) {
      // Each round uses only a few large packets. It is practically impossible that none of several
      // hundred is lost.
      int rounds = 0;
      do {
        echo(socket, sent);
        rounds++;
      } while (!SOME_LOST.matcher(SystemCommands.run("nft", "list", "ruleset")).find()
          && rounds < 100);
    }
    assertThat(SystemCommands.run("nft", "list", "ruleset")).containsPattern(SOME_LOST);
    network.loss("n1", 0);
    assertReachable("n1", true);
  }

  @Test
  @RunsAlone
  void a_delay_adds_twice_its_time_to_each_round_trip_until_it_ends() throws Exception {
    long before = roundTripMillis("n1");
    network.delay("n1", 100);
    long during = roundTripMillis("n1");
    assertThat(during).isGreaterThanOrEqualTo(200);
    assertReachable("n2", true);
    network.heal();
    // The limit tests the fault, not the speed of the machine: without a delay the round trip is
    // shorter.
    assertThat(roundTripMillis("n1")).isLessThan(200);
    assertThat(before).isLessThan(200);
  }

  /** Returns the shortest of several round trips over one connection. */
  private long roundTripMillis(String node) throws IOException {
    try (Socket socket = new Socket(network.address(node), Listener.PORT)) {
      socket.setTcpNoDelay(true);
      long shortest = Long.MAX_VALUE;
      for (int i = 0; i < 5; i++) {
        long begin = System.nanoTime();
        socket.getOutputStream().write(i);
        assertThat(socket.getInputStream().read()).isEqualTo(i);
        shortest = Math.min(shortest, System.nanoTime() - begin);
      }
      return TimeUnit.NANOSECONDS.toMillis(shortest);
    }
  }

  @Test
  void a_delayed_link_transports_data_unchanged_and_keeps_connections() throws Exception {
    byte[] sent = new byte[2_000_000];
    new Random(1).nextBytes(sent);
    try (Socket socket = new Socket(network.address("n1"), Listener.PORT)) {
      network.delay("n1", 5);
      echo(socket, sent);
    }
  }

  private static void echo(Socket socket, byte[] sent) throws Exception {
    Thread writer =
        Thread.ofVirtual()
            .start(() -> {
              try {
                socket.getOutputStream().write(sent);
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
            });
    assertThat(socket.getInputStream().readNBytes(sent.length)).isEqualTo(sent);
    writer.join();
  }

  @Test
  void closing_removes_bridge_interfaces_namespaces_and_rules() throws Exception {
    String bridge;
    try (NodeNetwork other = NodeNetwork.create(List.of("n1", "n2"))) {
      bridge = bridgeName(other);
      other.cut("n1");
      other.delay("n2", 5);
    }
    assertThat(SystemCommands.run("ip", "-o", "link").lines())
        .noneMatch(line -> line.contains(" " + bridge + ":") || line.contains(bridge + "-n"));
    assertThat(SystemCommands.run("nft", "list", "ruleset")).doesNotContain("from-" + bridge + "-");
    try (Stream<Path> namespaces = Files.list(Path.of("/run/netns"))) {
      assertThat(namespaces.map(path -> path.getFileName().toString()))
          .noneMatch(name -> name.equals(bridge) || name.startsWith(bridge + "-"));
    }
  }

  private static String bridgeName(NodeNetwork network) {
    String hostInterface = network.prefix("n1").get(1).replace("--net=/run/netns/", "");
    return hostInterface.substring(0, hostInterface.indexOf('-'));
  }

  @Test
  void invalid_names_are_rejected() {
    assertThatThrownBy(() -> NodeNetwork.create(List.of("much-too-long")))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("much-too-long");
    assertThatThrownBy(() -> network.cut("n9"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("n9");
  }
}
