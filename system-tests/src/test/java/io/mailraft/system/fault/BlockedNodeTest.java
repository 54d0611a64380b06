package io.mailraft.system.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.ApplyDocumentRequest;
import io.mailraft.api.admin.ChangeMessageRequest;
import io.mailraft.api.admin.DocumentsGrpc;
import io.mailraft.api.admin.Problem;
import io.mailraft.api.admin.QueueAdminGrpc;
import io.mailraft.api.admin.ZoneServer;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminRefusedException;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.demo.FakeDnsServer;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeEnvironment;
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
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Some nodes cannot reach the receivers or their name server. The settings are the defaults, so a
 * deferred delivery would not arrive before the test ends.
 */
@InTier(Tier.SICK_NODES)
@Needs(Prerequisite.NETWORK_NAMESPACES)
@RunsAlone
class BlockedNodeTest {
  private static final int MESSAGES = 12;
  private static final String HANDOVER = "; another node tries";

  /** Shorter than the delay of the first retry. */
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  private final CleanupStack cleanupStack = new CleanupStack();
  private List<String> nodes;
  private NodeNetwork network;
  private RecordingSink sink;
  private FakeDnsServer dns;
  private LocalCluster cluster;
  private int domains;

  private interface Fault {
    void inject(String node) throws IOException;
  }

  private void start(int count) throws Exception {
    nodes = IntStream.rangeClosed(1, count).mapToObj(number -> "n" + number).toList();
    network = NodeNetwork.create(nodes);
    cleanupStack.push(network::close);
    sink = RecordingSink.on(network.address(), SinkScript.OBEDIENT);
    cleanupStack.push(sink::close);
    dns = FakeDnsServer.on(network.address());
    cleanupStack.push(dns::close);
    Map<String, NodeEnvironment> environments = new HashMap<>();
    for (String node : nodes) {
      environments.put(
          node,
          NodeEnvironment.DEFAULT.withNetwork(
              network.prefix(node), network.address(node), network.loopback(node)));
    }
    cluster =
        LocalCluster.create(
            LocalCluster.Options.of(nodes.size(), sink.port())
                .withEnvironments(environments)
                .withSettings(
                    """
                    log: { messages: true }
                    dns: { servers: ["%s:%d"] }
                    delivery: { helo: "${node}.example", allowedNetworks: [%s] }
                    """
                        .formatted(network.address(), dns.port(), network.range())));
    cleanupStack.push(cluster::close);
    cluster.startAll(ClusterRun.TIMEOUT);
    for (int preference = 1; preference <= 3; preference++) {
      dns.address("mx" + preference + ".shared.example", network.address());
    }
  }

  private void applyZone(int connections) throws Exception {
    apply("zones: { default: { port: %d, connections: %d } }".formatted(sink.port(), connections));
  }

  private void applyZoneOfThreeNodes(int connections) throws Exception {
    apply(
        """
        zones:
          default: { port: %d, connections: %d, pool: [{ node: n1 }, { node: n2 }, { node: n3 }] }
        """
            .formatted(sink.port(), connections));
  }

  private void apply(String document) throws Exception {
    try (AdminClient admin = cluster.node("n1").adminClient()) {
      admin.call(
          DocumentsGrpc.getApplyDocumentMethod(),
          ApplyDocumentRequest.newBuilder().setYaml(document).setAuthor("test").build(),
          ClusterRun.TIMEOUT);
    }
  }

  @AfterEach
  void stop() throws Exception {
    cleanupStack.close();
  }

  @Test
  void i14_other_nodes_deliver_while_one_reaches_no_receiver_or_no_name_server() throws Exception {
    start(3);
    applyZone(50);
    survive("rejected port", "no-connections", node -> network.rejectOutgoing(node, sink.port()));
    survive("dropped port", "no-connections", node -> network.dropOutgoing(node, sink.port()));
    survive("rejected DNS", "no-dns", node -> network.rejectOutgoing(node, dns.port()));
    survive("dropped DNS", "no-dns", node -> network.dropOutgoing(node, dns.port()));
    blameReceiverThatNoNodeReaches();
  }

  @Test
  void i14_a_blocked_node_lends_the_only_connection_of_a_zone() throws Exception {
    start(3);
    applyZone(1);
    survive("rejected port", "no-connections", node -> network.rejectOutgoing(node, sink.port()));
    survive("dropped port", "no-connections", node -> network.dropOutgoing(node, sink.port()));
    survive("dropped DNS", "no-dns", node -> network.dropOutgoing(node, dns.port()));
    blameReceiverThatNoNodeReaches();
  }

  @Test
  void i14_lent_connections_return_if_the_spare_nodes_are_blocked() throws Exception {
    start(3);
    applyZone(1);
    String holder = senderOf(deliver(1).getFirst());
    for (String node : nodes) {
      if (!node.equals(holder)) {
        network.rejectOutgoing(node, sink.port());
      }
    }
    dns.mx("down.example", 10, "mx.down.example")
        .address("mx.down.example", network.address(holder));
    long startNanos = System.nanoTime();
    try (SmtpClientSession session =
        SmtpClientSession.open(cluster.node("n1").smtp(), ClusterRun.TIMEOUT)) {
      ZoneRun.submit(session, "down.example", 1);
      session.quit();
    }
    Await.until(TIMEOUT, "a spare node has tried", () -> logLines(" deferred ") == 1);
    Await.until(TIMEOUT, "the connection was lent", () -> logLines("lentZones=[default]") > 0);
    Await.until(
        TIMEOUT, "the first node has the connection", () -> servers().equals(List.of(holder)));
    print("dead receiver", "the connection has returned", startNanos);
    assertThat(Duration.ofNanos(System.nanoTime() - startNanos))
        .as("the loan ends before it expires")
        .isLessThan(Duration.ofMinutes(1));

    assertThat(deliver(MESSAGES)).extracting(this::senderOf).containsOnly(holder);
  }

  @Test
  void i14_a_blocked_spare_node_does_not_keep_mail_from_the_other_one() throws Exception {
    start(3);
    applyZone(1);
    String holder = senderOf(deliver(1).getFirst());
    List<String> spare = nodes.stream().filter(node -> !node.equals(holder)).toList();
    network.rejectOutgoing(holder, sink.port());
    network.rejectOutgoing(spare.getFirst(), sink.port());
    String domain = "first.example";
    dns.mx(domain, 10, "mx1.shared.example");
    long startNanos = System.nanoTime();
    String id;
    try (SmtpClientSession session =
        SmtpClientSession.open(cluster.node("n1").smtp(), ClusterRun.TIMEOUT)) {
      String reply = ZoneRun.submit(session, domain, 1);
      id = reply.substring(reply.lastIndexOf(' ') + 1);
      session.quit();
    }
    // The first handover can go to the blocked node. Its delivery is retried like any other.
    Await.until(
        TIMEOUT,
        "the working node has delivered the message",
        () -> {
          retry(id);
          return sink.arrived(domain) > 0;
        });
    print("two blocked nodes", "mail has arrived", startNanos);
    assertThat(senderOf(domain)).isEqualTo(spare.getLast());
    Await.until(
        TIMEOUT, "the first node is sick", () -> faults().contains(holder + " no-connections"));
    assertThat(deliver(MESSAGES)).extracting(this::senderOf).containsOnly(spare.getLast());
  }

  /** Half of the first handovers go to the other blocked node, whose fault is not yet known. */
  @ParameterizedTest
  @ValueSource(strings = {"rejected port", "dropped port", "rejected DNS", "dropped DNS"})
  void i14_mail_leaves_while_two_of_five_nodes_are_blocked(String fault) throws Exception {
    start(5);
    applyZoneOfThreeNodes(50);
    deliver(MESSAGES);
    int port = fault.endsWith("DNS") ? dns.port() : sink.port();
    for (String node : List.of("n2", "n3")) {
      if (fault.startsWith("dropped")) {
        network.dropOutgoing(node, port);
      } else {
        network.rejectOutgoing(node, port);
      }
    }
    long startNanos = System.nanoTime();

    List<String> sent = deliver(2 * MESSAGES);

    assertInTime(fault + " on two nodes", fault.startsWith("dropped") ? 90 : 30, startNanos);
    assertThat(sent).allSatisfy(domain -> assertThat(sink.arrived(domain)).isOne());
  }

  /** The first loan goes to the blocked spare node in every second run, on average. */
  @RepeatedTest(2)
  void i14_a_blocked_borrower_passes_the_only_connection_on_among_five_nodes() throws Exception {
    start(5);
    applyZoneOfThreeNodes(1);
    String holder = senderOf(deliver(1).getFirst());
    List<String> spare = nodes.stream().limit(3).filter(node -> !node.equals(holder)).toList();
    network.rejectOutgoing(holder, sink.port());
    network.rejectOutgoing(spare.getFirst(), sink.port());
    long startNanos = System.nanoTime();

    assertThat(deliver(1)).extracting(this::senderOf).containsOnly(spare.getLast());

    assertInTime("blocked borrower", 30, startNanos);
  }

  @Test
  void i14_a_spare_node_delivers_if_both_nodes_with_connections_are_blocked() throws Exception {
    start(5);
    applyZoneOfThreeNodes(2);
    Await.until(TIMEOUT, "two nodes have connections", () -> servers().size() == 2);
    deliver(2);
    for (String node : servers()) {
      network.rejectOutgoing(node, sink.port());
    }
    long startNanos = System.nanoTime();

    deliver(1);

    assertInTime("two blocked nodes with connections", 30, startNanos);
  }

  private void assertInTime(String fault, int secondsMax, long startNanos) {
    Duration waited = Duration.ofNanos(System.nanoTime() - startNanos);
    print(fault, "mail has arrived with " + logLines(HANDOVER) + " handovers", startNanos);
    assertThat(waited).isLessThan(Duration.ofSeconds(secondsMax));
    assertThat(logLines(" deferred ")).isZero();
  }

  private void retry(String id) {
    try (AdminClient admin = cluster.node("n1").adminClient()) {
      admin.call(
          QueueAdminGrpc.getChangeMessageMethod(),
          ChangeMessageRequest.newBuilder()
              .setId(id)
              .setOperation("retry")
              .setAuthor("test")
              .setReason("test")
              .build(),
          ClusterRun.TIMEOUT);
    } catch (UnreachableException | AdminRefusedException e) {
      throw new AssertionError("no retry", e);
    }
  }

  private List<String> servers() {
    try {
      return cluster.status(cluster.node("n1")).getZones(0).getServersList().stream()
          .filter(server -> server.getConnections() > 0)
          .map(ZoneServer::getNode)
          .toList();
    } catch (UnreachableException e) {
      throw new AssertionError("no status", e);
    }
  }

  @Test
  void i14_the_only_node_of_a_zone_is_reported_if_other_zones_reach_its_receiver()
      throws Exception {
    start(3);
    apply(
        """
        zones:
          default: { port: %d }
          single: { port: %d, pool: [{ node: n2 }], recipientDomains: [single.example] }
        """
            .formatted(sink.port(), sink.port()));
    for (int preference = 1; preference <= 3; preference++) {
      dns.mx("single.example", preference, "mx" + preference + ".shared.example");
    }
    network.rejectOutgoing("n2", sink.port());
    try (SmtpClientSession session =
        SmtpClientSession.open(cluster.node("n1").smtp(), ClusterRun.TIMEOUT)) {
      ZoneRun.submit(session, "single.example", 1);
      session.quit();
    }
    Await.until(TIMEOUT, "the mail is deferred", () -> logLines(" deferred ") == 1);
    assertThat(faults()).as("the receiver may be down").isEmpty();

    deliver(1);

    Await.until(
        TIMEOUT, "status names the node", () -> faults().equals(List.of("n2 no-connections")));
  }

  private void blameReceiverThatNoNodeReaches() throws Exception {
    dns.mx("down.example", 10, "mx.down.example").address("mx.down.example", network.address());
    for (String node : nodes) {
      network.rejectOutgoing(node, sink.port());
    }
    long startNanos = System.nanoTime();
    long handovers;
    do {
      assertThat(Duration.ofNanos(System.nanoTime() - startNanos))
          .as("handovers end")
          .isLessThan(TIMEOUT);
      handovers = logLines(HANDOVER);
      long deferrals = logLines(" deferred ");
      try (SmtpClientSession session =
          SmtpClientSession.open(cluster.node("n1").smtp(), ClusterRun.TIMEOUT)) {
        ZoneRun.submit(session, "down.example", MESSAGES);
        session.quit();
      }
      Await.until(
          TIMEOUT, "all are deferred", () -> logLines(" deferred ") == deferrals + MESSAGES);
    } while (logLines(HANDOVER) > handovers);
    assertThat(handovers).isPositive();
    Await.until(
        TIMEOUT,
        "the site is a problem",
        () -> problems().stream().anyMatch(text -> text.contains("cannot be reached for mail")));
    assertThat(faults()).isEmpty();
  }

  private List<String> problems() {
    return ClusterRun.problems(cluster.node("n1")).stream().map(Problem::getText).toList();
  }

  private long logLines(String text) {
    long count = 0;
    for (String node : nodes) {
      try (Stream<String> lines = Files.lines(cluster.node(node).errorLog())) {
        count += lines.filter(line -> line.contains(text)).count();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return count;
  }

  private void survive(String name, String cause, Fault fault) throws Exception {
    // With little mail, one node gets all of it. That node now also has an idle connection.
    String sick = senderOf(deliver(1).getFirst());
    fault.inject(sick);
    long startNanos = System.nanoTime();

    List<String> sent = deliver(MESSAGES);
    print(name, "mail has arrived", startNanos);
    assertThat(sent).allSatisfy(domain -> assertThat(sink.arrived(domain)).isOne());
    Await.until(
        TIMEOUT, "status names the node", () -> faults().equals(List.of(sick + " " + cause)));
    print(name, "status names the node", startNanos);
    assertThat(deliver(MESSAGES)).extracting(this::senderOf).doesNotContain(sick);

    network.heal();
    long healedNanos = System.nanoTime();
    Await.until(TIMEOUT, "the fault has ended", () -> faults().isEmpty());
    print(name, "fault has ended after the repair", healedNanos);
    while (deliver(MESSAGES).stream().map(this::senderOf).noneMatch(sick::equals)) {
      assertThat(Duration.ofNanos(System.nanoTime() - healedNanos))
          .as(sick + " delivers again")
          .isLessThan(TIMEOUT);
    }
  }

  /** Sends a message to each of some new domains with three MX hosts, and waits for them. */
  private List<String> deliver(int messages) throws Exception {
    List<String> sent = new ArrayList<>();
    try (SmtpClientSession session =
        SmtpClientSession.open(cluster.node("n1").smtp(), ClusterRun.TIMEOUT)) {
      for (int n = 0; n < messages; n++) {
        String domain = "d" + domains++ + ".example";
        for (int preference = 1; preference <= 3; preference++) {
          // Half of the domains share a site.
          String host = "mx" + preference + "." + (n % 2 == 0 ? "shared.example" : domain);
          dns.mx(domain, preference, host)
              .address("mx" + preference + "." + domain, network.address());
        }
        ZoneRun.submit(session, domain, 1);
        sent.add(domain);
      }
      session.quit();
    }
    Await.until(
        TIMEOUT,
        "all mail has arrived",
        () -> sent.stream().allMatch(domain -> sink.arrived(domain) > 0));
    return sent;
  }

  private String senderOf(String domain) {
    String source = sink.arrivals(domain).getFirst().source();
    return nodes.stream()
        .filter(node -> network.address(node).equals(source))
        .findFirst()
        .orElseThrow();
  }

  private List<String> faults() {
    try {
      return cluster.status(cluster.node("n1")).getNodesList().stream()
          .flatMap(node -> node.getFaultsList().stream().map(cause -> node.getName() + " " + cause))
          .toList();
    } catch (UnreachableException e) {
      throw new AssertionError("no status", e);
    }
  }

  private static void print(String fault, String event, long sinceNanos) {
    System.out.printf(
        "%s: %s after %.1f s%n", fault, event, (System.nanoTime() - sinceNanos) / 1e9);
  }
}
