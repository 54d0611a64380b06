package io.mailraft.system.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.ApplyDocumentRequest;
import io.mailraft.api.admin.DocumentsGrpc;
import io.mailraft.api.admin.ListProblemsRequest;
import io.mailraft.api.admin.NodeStatus;
import io.mailraft.api.admin.TrafficGrpc;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminException;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.delivery.route.MachineAddresses;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeEnvironment;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.RunsAlone;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.RecordingSink;
import io.mailraft.system.cluster.ZoneRun;
import io.mailraft.torture.faults.CleanupStack;
import io.mailraft.torture.faults.NodeNetwork;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The only address of a pool moves between machines. Retries and timeouts take minutes. */
@InTier(Tier.SICK_NODES)
@Needs(Prerequisite.NETWORK_NAMESPACES)
@RunsAlone
class FloatingAddressTest {
  private static final List<String> NODES = List.of("n1", "n2", "n3");
  private static final Path PAGE = Path.of("..", "docs", "operate", "floating-addresses.md");
  private static final Path KEEPALIVED = Path.of("/usr/sbin/keepalived");
  private static final String NOWHERE = "192.0.2.99";

  private final CleanupStack cleanupStack = new CleanupStack();
  private NodeNetwork network;
  private RecordingSink sink;
  private LocalCluster cluster;
  private String floating;

  @BeforeEach
  void createNetwork() throws IOException {
    network = NodeNetwork.create(NODES);
    cleanupStack.push(network::close);
    floating = network.address() + "00";
  }

  @AfterEach
  void cleanUp() throws IOException {
    cleanupStack.close();
  }

  /** Prints those of its arguments that the machine lacks. */
  static final class AbsentAddresses {
    private AbsentAddresses() {}

    static void main(String[] addresses) throws IOException {
      MachineAddresses.absent(Stream.of(addresses).map(InetAddress::ofLiteral).toList())
          .forEach(address -> System.out.println("absent " + address.getHostAddress()));
    }
  }

  @Test
  void an_address_counts_only_if_connections_from_it_can_work() throws Exception {
    run(
        "n1",
        """
        ip address add 192.0.2.1/24 dev eth0
        ip address add 192.0.2.2/24 dev eth0
        ip route add local 198.51.100.0/24 dev lo
        ip address add 2001:db8::1/64 dev eth0 nodad
        ip address add 2001:db8::2/64 dev eth0 nodad preferred_lft 0
        echo 1000 > /proc/sys/net/ipv6/conf/eth0/dad_transmits
        ip address add 2001:db8::3/64 dev eth0
        ip route add local 2001:db8:1::/64 dev lo
        """);
    String check =
        "'%s' -cp '%s' '%s' 127.0.0.77 192.0.2.1 192.0.2.2 192.0.2.3 198.51.100.7 2001:db8::1 2001:db8::2 2001:db8::3 2001:db8::4"
            .formatted(
                Path.of(System.getProperty("java.home"), "bin", "java"),
                System.getProperty("java.class.path"),
                AbsentAddresses.class.getName());
    String[] absent = {
      "absent 192.0.2.3", "absent 2001:db8:0:0:0:0:0:3", "absent 2001:db8:0:0:0:0:0:4"
    };
    assertThat(run("n1", check).lines().filter(line -> line.startsWith("absent")))
        .containsExactlyInAnyOrder(absent);
    allowNonLocalBind("n1");
    assertThat(
            run("n1", check + " 2001:db8:1::7").lines().filter(line -> line.startsWith("absent")))
        .containsExactlyInAnyOrder(absent);
  }

  @Test
  @Needs(Prerequisite.KEEPALIVED)
  void i14_mail_continues_from_the_same_address_on_another_machine() throws Exception {
    startCluster();
    addressMovesDuringConnections();
    mistakesAreReported();
    keepalivedMovesTheAddress();
  }

  /** n1 and n2 list the floating address. n3 does not, but lists one that no machine has. */
  private void startCluster() throws Exception {
    sink = RecordingSink.on(network.address(), SinkScript.OBEDIENT);
    cleanupStack.push(sink::close);
    Map<String, NodeEnvironment> environments = new HashMap<>();
    for (String node : NODES) {
      environments.put(
          node,
          NodeEnvironment.DEFAULT.withNetwork(
              network.prefix(node), network.address(node), network.loopback(node)));
    }
    cluster =
        LocalCluster.create(
            LocalCluster.Options.of(NODES.size(), sink.port()).withEnvironments(environments));
    cleanupStack.push(cluster::close);
    for (NodeProcess node : cluster.nodes()) {
      String listed = "addresses: [" + (node.id().equals("n3") ? NOWHERE : floating) + ", ";
      Files.writeString(
          node.configFile(), Files.readString(node.configFile()).replace("addresses: [", listed));
    }
    allowNonLocalBind("n2");
    addAddress("n1");
    cluster.startAll(ClusterRun.TIMEOUT);
    try (AdminClient admin = cluster.node("n1").adminClient()) {
      admin.call(
          DocumentsGrpc.getApplyDocumentMethod(),
          ApplyDocumentRequest.newBuilder()
              .setYaml(
                  """
                  zones: { default: { host: %s, port: %d, pool: [{ address: %s }] } }
                  receivers: { default: { maxMessagesPerConnection: 1 } }
                  """
                      .formatted(network.address(), sink.port(), floating))
              .setAuthor("test")
              .build(),
          ClusterRun.TIMEOUT);
    }
    awaitOwners("n1", "n1");
  }

  private void addressMovesDuringConnections() throws Exception {
    moveDuring(SessionStage.RCPT, "n1", "n3");
    moveDuring(SessionStage.EHLO, "n3", "n2");
  }

  private void moveDuring(SessionStage stage, String from, String to) throws Exception {
    AtomicBoolean hangs = new AtomicBoolean();
    sink.script(point ->
        point.stage() == stage && hangs.compareAndSet(false, true)
            ? SinkAction.HANG
            : SinkAction.PROCEED);
    String domain = "to-" + to + ".example";
    submit("n1", domain);
    Await.until(ClusterRun.TIMEOUT, "a connection hangs at " + stage, hangs::get);
    long start = System.nanoTime();
    removeAddress(from);
    addAddress(to);
    awaitOwners("n1", to);
    print("the cluster knows that the address has moved", start);
    expectArrival(to, domain);
    print("the mail of the open connection has arrived", start);
  }

  private void mistakesAreReported() throws Exception {
    addAddress("n3");
    long start = System.nanoTime();
    Await.until(
        ClusterRun.TIMEOUT,
        "both nodes report the duplicate",
        () ->
            nodes("n1", node -> node.getFaultsList().contains("address-duplicate"))
                .equals(List.of("n2", "n3")));
    print("the duplicate is reported", start);
    assertThat(nodes("n1", node -> node.getFaultsList().contains("address-missing")))
        .containsExactly("n3");
    assertThat(nodes("n1", node -> node.getAbsentSourcesList().contains(floating)))
        .containsExactly("n1");
    assertThat(problems())
        .contains("this machine lacks " + NOWHERE, "also has " + floating + " (node n3)");
    removeAddress("n2");
    removeAddress("n3");
    Await.until(
        ClusterRun.TIMEOUT,
        "status names the address that no machine has",
        () -> problems().contains("the machine of no live node has " + floating));
    awaitOwners("n1");
  }

  private String problems() {
    try (AdminClient admin = cluster.node("n1").adminClient()) {
      return admin
          .call(
              TrafficGrpc.getListProblemsMethod(),
              ListProblemsRequest.getDefaultInstance(),
              ClusterRun.TIMEOUT)
          .toString();
    } catch (AdminException e) {
      return "no problems known: " + e.getMessage();
    }
  }

  private void keepalivedMovesTheAddress() throws Exception {
    for (NodeProcess node : cluster.nodes()) {
      startKeepalived(node);
    }
    String first = awaitSoleOwner("n1");
    submit("n1", "first.example");
    expectArrival(first, "first.example");

    String observer = other(first);
    long start = System.nanoTime();
    cluster.node(first).kill();
    expectMailAfterDeath(observer, first, "killed.example");
    print("mail flows after the process was killed", start);

    cluster.node(first).start();
    cluster.awaitReady(cluster.node(first), ClusterRun.TIMEOUT);
    String second = awaitSoleOwner(first);
    start = System.nanoTime();
    network.isolate(second);
    expectMailAfterDeath(other(second), second, "isolated.example");
    print("mail flows after the machine was cut off", start);
  }

  private void startKeepalived(NodeProcess node) throws IOException {
    String page = Files.readString(PAGE);
    int begin = page.indexOf("# /etc/keepalived/keepalived.conf");
    Path directory = Files.createDirectory(cluster.directory().resolve("keepalived-" + node.id()));
    Path file =
        Files.writeString(
            directory.resolve("keepalived.conf"),
            page.substring(begin, page.indexOf("```", begin))
                .replace("192.0.2.10", floating)
                .replace(
                    "127.0.0.1:8080", network.address(node.id()) + ":" + node.http().getPort()));
    List<String> command = new ArrayList<>(network.prefix(node.id()));
    command.addAll(
        List.of(
            KEEPALIVED.toString(),
            "--dont-fork",
            "--log-console",
            "--no-syslog",
            "--vrrp",
            "--use-file=" + file,
            "--pid=" + directory.resolve("main.pid"),
            "--vrrp_pid=" + directory.resolve("vrrp.pid")));
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(Path.of("target", "keepalived-" + node.id() + ".log").toFile())
            .start();
    cleanupStack.push(() -> {
      process.destroy();
      var _ = process.onExit().join();
    });
  }

  private static String other(String node) {
    return node.equals("n1") ? "n2" : "n1";
  }

  private void expectMailAfterDeath(String entry, String dead, String domain) throws Exception {
    Await.until(
        ClusterRun.TIMEOUT,
        "the lease of " + dead + " has expired",
        () -> nodes(entry, node -> node.getEpoch() == 0).contains(dead));
    submit(entry, domain);
    Await.until(ClusterRun.TIMEOUT, "mail for " + domain, () -> sink.arrived(domain) > 0);
    assertThat(sink.sources(domain)).containsOnlyKeys(floating);
    assertThat(sink.arrivals(domain)).noneMatch(arrival -> arrival.helo().startsWith(dead));
  }

  private void expectArrival(String sender, String domain) throws Exception {
    Await.until(ClusterRun.TIMEOUT, "mail for " + domain, () -> sink.arrived(domain) > 0);
    assertThat(sink.sources(domain)).containsOnlyKeys(floating);
    assertThat(sink.arrivals(domain)).allMatch(arrival -> arrival.helo().startsWith(sender));
  }

  private void submit(String node, String domain) throws IOException {
    try (SmtpClientSession session =
        SmtpClientSession.open(cluster.node(node).smtp(), ClusterRun.TIMEOUT)) {
      ZoneRun.submit(session, domain, 1);
      session.quit();
    }
  }

  private List<String> nodes(String observer, Predicate<NodeStatus> condition) {
    try {
      return cluster.status(cluster.node(observer)).getNodesList().stream()
          .filter(condition)
          .map(NodeStatus::getName)
          .sorted()
          .toList();
    } catch (UnreachableException e) {
      return List.of("no status: " + e.getMessage());
    }
  }

  private List<String> owners(String observer) {
    return nodes(observer, node -> node.getLive() && node.getSourcesList().contains(floating));
  }

  private void awaitOwners(String observer, String... expected) throws Exception {
    Await.until(
        ClusterRun.TIMEOUT,
        "the address is on " + List.of(expected),
        () -> owners(observer).equals(List.of(expected)));
  }

  private String awaitSoleOwner(String observer) throws Exception {
    List<String> owners = new ArrayList<>();
    Await.until(
        ClusterRun.TIMEOUT,
        "one node has the address",
        () -> {
          owners.clear();
          owners.addAll(owners(observer));
          return owners.size() == 1 && NODES.containsAll(owners);
        });
    return owners.getFirst();
  }

  private void addAddress(String node) throws Exception {
    run(node, "ip address add " + floating + "/32 dev eth0");
    // Instead of the gratuitous ARP that keepalived sends.
    run(List.of(), "ip neighbour flush to " + floating);
  }

  private void removeAddress(String node) throws Exception {
    run(node, "ip address delete " + floating + "/32 dev eth0");
  }

  private void allowNonLocalBind(String node) throws Exception {
    run(node, "for v in 4 6; do echo 1 > /proc/sys/net/ipv$v/ip_nonlocal_bind; done");
  }

  private String run(String node, String script) throws Exception {
    return run(network.prefix(node), script);
  }

  private static String run(List<String> prefix, String script) throws Exception {
    List<String> command = new ArrayList<>(prefix);
    command.addAll(List.of("sh", "-ec", script));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }

  private static void print(String event, long startNanos) {
    System.out.printf("%s after %.1f s%n", event, (System.nanoTime() - startNanos) / 1e9);
  }
}
