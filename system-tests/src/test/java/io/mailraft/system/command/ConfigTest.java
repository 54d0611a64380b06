package io.mailraft.system.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.DiagnosticsGrpc;
import io.mailraft.api.admin.RouteRequest;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminRefusedException;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.demo.FreePorts;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.ops.Main;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.UsesThreeNodes;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine.Help.Ansi;

/**
 * {@code mailraft config} with three nodes, which all tests share. Each test begins with the first
 * cluster document.
 */
@UsesThreeNodes
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ConfigTest {
  private static final int ROUNDS = 5;
  private static final Pattern VERSION = Pattern.compile("^version: [0-9]+$", Pattern.MULTILINE);

  @TempDir private Path directory;
  private final ClusterRun run;
  private String firstDocument = "";

  ConfigTest() throws Exception {
    run = ClusterRun.reuse("config", 3);
  }

  @AfterAll
  void stop() throws Exception {
    run.close();
  }

  @BeforeEach
  void applyFirstDocument() throws Exception {
    NodeProcess node = run.cluster.nodes().getFirst();
    if (firstDocument.isEmpty()) {
      firstDocument = VERSION.matcher(get(node)).replaceFirst("").strip() + "\n";
      return;
    }
    CommandResult result = apply(node, firstDocument);
    assertThat(result.code()).as(result.err()).isZero();
    run.assertReplicasEqual();
  }

  /** Exit status and output of a command. */
  private record CommandResult(int code, String out, String err) {}

  private static CommandResult command(NodeProcess node, String... args) {
    List<String> arguments = new ArrayList<>(Arrays.asList(args));
    arguments.addAll(node.serverOptions());
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    int code =
        Main.run(
            new PrintWriter(out, true),
            new PrintWriter(err, true),
            Ansi.OFF,
            arguments.toArray(String[]::new));
    return new CommandResult(code, out.toString(), err.toString());
  }

  private CommandResult apply(NodeProcess node, String text, String... more) throws Exception {
    Path file = Files.writeString(directory.resolve("cluster.yaml"), text);
    List<String> arguments = new ArrayList<>(List.of("config", "apply", "-f", file.toString()));
    arguments.addAll(Arrays.asList(more));
    return command(node, arguments.toArray(String[]::new));
  }

  private static String get(NodeProcess node, String... more) {
    List<String> arguments = new ArrayList<>(List.of("config", "get"));
    arguments.addAll(Arrays.asList(more));
    CommandResult result = command(node, arguments.toArray(String[]::new));
    assertThat(result.code()).as(result.err()).isZero();
    return result.out();
  }

  private static int version(String text) {
    var matcher = VERSION.matcher(text);
    assertThat(matcher.find()).as(text).isTrue();
    return Integer.parseInt(matcher.group().substring("version: ".length()));
  }

  /** Returns the zone that a node selects for mail from a domain. */
  private static String zoneOf(NodeProcess node, String domain) {
    CommandResult result =
        command(node, "route", "--from", "a@" + domain, "--to", "b@other.example");
    assertThat(result.code()).as(result.err()).isZero();
    return result.out().lines().skip(1).findFirst().orElse("").split(" +", -1)[1];
  }

  /** Adds a zone for mail from a domain to a document. */
  private String withZone(String document, String name, String domain) {
    return withZone(document, name, run.sinkPort(), domain);
  }

  private static String withZone(String document, String name, int port, String domain) {
    return document.replace(
        "\nzones:\n",
        "\nzones:\n  %s: { host: 127.0.0.1, port: %d, senderDomains: [%s] }\n"
            .formatted(name, port, domain));
  }

  private static TestMessage message(String id, String sender) {
    return TestMessage.withContent(
        id,
        sender,
        List.of("b@later.example"),
        (TestMessage.ID_HEADER + ": " + id + "\r\n\r\nbody\r\n")
            .getBytes(StandardCharsets.US_ASCII));
  }

  @Test
  @Order(2)
  void a_document_applies_on_all_nodes_and_open_sessions_continue() throws Exception {
    List<NodeProcess> nodes = run.cluster.nodes();
    int first = version(get(nodes.getFirst()));
    try (AdminClient one = nodes.get(0).adminClient();
        AdminClient two = nodes.get(1).adminClient();
        AdminClient three = nodes.get(2).adminClient();
        SmtpClientSession session = run.session(nodes.getLast())) {
      List<AdminClient> clients = List.of(one, two, three);
      for (int round = 0; round < ROUNDS; round++) {
        String domain = "news" + round + ".example";
        TestMessage message = message("round" + round, "a@" + domain);
        NodeProcess node = nodes.get(round % nodes.size());
        String text = get(node).replaceFirst("(?m)^  news: .*\n", "");
        CommandResult result = apply(node, withZone(text, "news", domain));
        assertThat(result.code()).as(result.err()).isZero();
        assertThat(result.out())
            .contains("+  news: { host")
            .contains(
                "Version %d applied; it replaces version %d"
                    .formatted(first + round + 1, first + round));
        awaitRouted(clients, domain);
        run.deliveryLedger.planned(message);
        assertThat(session.submit(message))
            .isInstanceOf(SmtpClientSession.Submitted.Accepted.class);
        run.deliveryLedger.accepted(message, nodes.getLast().id(), Duration.ZERO);
      }
      session.quit();
    }
    run.settle();
    run.assertReplicasEqual();
  }

  /** Waits until every node routes mail from the domain to the zone news. */
  private static void awaitRouted(List<AdminClient> clients, String domain) throws Exception {
    RouteRequest question =
        RouteRequest.newBuilder().setSender("a@" + domain).addRecipients("b@other.example").build();
    for (AdminClient client : clients) {
      Await.until(
          ClusterRun.TIMEOUT,
          "every node uses the new document",
          () -> {
            try {
              return client
                  .call(DiagnosticsGrpc.getRouteMethod(), question, ClusterRun.TIMEOUT)
                  .getRoutes(0)
                  .getZone()
                  .equals("news");
            } catch (UnreachableException | AdminRefusedException e) {
              throw new AssertionError(e);
            }
          });
    }
  }

  /** The last test, because it adds many zones. */
  @Test
  @Order(4)
  void conflicting_and_invalid_documents_are_rejected() throws Exception {
    NodeProcess one = run.cluster.node("n1");
    NodeProcess other = run.cluster.node("n3");
    String document = get(one);
    int first = version(document);

    assertThat(apply(one, withZone(document, "eu", "eu.example"), "--author", "ann").code())
        .isZero();
    CommandResult second = apply(other, withZone(document, "us", "us.example"), "--author", "bob");
    assertThat(second.code()).isEqualTo(1);
    assertThat(second.out()).isEmpty();
    assertThat(second.err())
        .startsWith(
            "nothing was changed: the cluster document is at version %d, by ann, but the change is based on version %d."
                .formatted(first + 1, first))
        .contains("+  eu: { host: 127.0.0.1")
        .doesNotContain("us.example");
    assertThat(get(other)).startsWith("version: %d\n".formatted(first + 1)).contains("eu.example");

    CommandResult wrong =
        apply(
            one,
            get(one).replace("\nzones:\n", "\nzones:\n  us:\n    pool: [{ address: 224.0.0.1 }]\n")
                + "notifications: { delayAfter: 0s }\n");
    assertThat(wrong.code()).isEqualTo(2);
    long lines = get(one).lines().count();
    assertThat(wrong.err().lines())
        .containsExactly(
            "%s:%d: zones.us.pool[0].address: 224.0.0.1 is not a usable source address; give an address of a node"
                .formatted(directory.resolve("cluster.yaml"), 4),
            "%s:%d: notifications.delayAfter: 0s is not in 1s to 30d"
                .formatted(directory.resolve("cluster.yaml"), lines + 3));

    CommandResult dry = apply(other, withZone(get(other), "us", "us.example"), "--dry-run");
    assertThat(dry.code()).isZero();
    assertThat(dry.out())
        .contains("+  us: ")
        .contains("Dry run: this would become version " + (first + 2));
    assertThat(get(one)).startsWith("version: %d\n".formatted(first + 1));

    // The error message exceeds the default limit of HTTP/2 for header lists.
    CommandResult large = apply(one, thousandZones(run.sinkPort()));
    assertThat(large.code()).as(large.err()).isZero();
    CommandResult late = apply(other, "version: %d\nzones: {}\n".formatted(first + 1));
    assertThat(late.code()).isEqualTo(1);
    assertThat(late.err().length()).isGreaterThan(15_000);
    assertThat(late.err()).containsPattern("\\.\\.\\. and [0-9]+ more lines\n$");
    for (NodeProcess node : run.cluster.nodes()) {
      Await.until(
          ClusterRun.TIMEOUT,
          node.id() + " has a thousand zones",
          () -> zoneOf(node, "d3.z500.example").equals("z500"));
    }
    run.assertReplicasEqual();
  }

  private static String thousandZones(int port) {
    return "zones:\n  default: { host: 127.0.0.1, port: %d }\n".formatted(port)
        + IntStream.range(1, 1000)
            .mapToObj(n ->
                "  z%d: { connections: 5, rate: 100/second, senderDomains: [%s] }\n"
                    .formatted(
                        n,
                        IntStream.range(0, 10)
                            .mapToObj(i -> "d" + i + ".z" + n + ".example")
                            .collect(Collectors.joining(", "))))
            .collect(Collectors.joining());
  }

  /** After the test that waits for an empty queue. */
  @Test
  @Order(3)
  void a_zone_with_mail_can_be_removed_only_with_a_target_zone() throws Exception {
    NodeProcess node = run.cluster.node("n2");
    String plain = get(node);
    int unusedPort = FreePorts.free(1).getFirst();
    assertThat(apply(node, withZone(plain, "old", unusedPort, "old.example")).code()).isZero();
    Await.until(
        ClusterRun.TIMEOUT,
        "the node routes to the zone",
        () -> zoneOf(node, "old.example").equals("old"));
    TestMessage message = message("held", "a@old.example");
    try (SmtpClientSession session = run.session(node)) {
      assertThat(session.submit(message)).isInstanceOf(SmtpClientSession.Submitted.Accepted.class);
      session.quit();
    }
    Await.until(
        ClusterRun.TIMEOUT,
        "the mail is deferred",
        () -> command(node, "status").out().matches("(?s).*old +0 +0 +1 +0.*"));
    String without = VERSION.matcher(plain).replaceFirst("");
    CommandResult refused = apply(node, without);
    assertThat(refused.code()).isEqualTo(1);
    assertThat(refused.err())
        .startsWith("the zone old holds 0 queued, 0 active, 1 deferred, 0 held: ");
    assertThat(apply(node, without, "--reroute-to", "nowhere").code()).isEqualTo(2);
    CommandResult taken = apply(node, without, "--reroute-to", "default");
    assertThat(taken.code()).as(taken.err()).isZero();
    assertThat(taken.out()).contains("Mail of removed zone old moves to default");
    assertThat(get(run.cluster.node("n3"), "-o", "json")).contains("\"old\": \"default\"");
  }

  @Test
  @Order(1)
  void earlier_versions_can_be_restored() throws Exception {
    NodeProcess one = run.cluster.node("n1");
    int first = version(get(one));
    String text = "# Comment in the first line.\n" + VERSION.matcher(get(one)).replaceFirst("");
    for (String domain : List.of("a.example", "b.example", "c.example")) {
      CommandResult result = apply(one, withZone(text, "news", domain), "--reason", "to " + domain);
      assertThat(result.code()).as(result.err()).isZero();
    }
    assertThat(command(one, "config", "history").out())
        .containsSubsequence(
            first + 3 + "  ", "to c.example", first + 2 + "  ", first + 1 + "  ", first + "  ");
    String second = get(one, "--version", String.valueOf(first + 2));

    CommandResult back =
        command(run.cluster.node("n2"), "config", "rollback", String.valueOf(first + 2));
    assertThat(back.code()).as(back.err()).isZero();
    assertThat(back.out())
        .contains("b.example")
        .contains("Version %d applied; it replaces version %d".formatted(first + 4, first + 3));
    for (NodeProcess node : run.cluster.nodes()) {
      Await.until(
          ClusterRun.TIMEOUT,
          node.id() + " uses the restored document",
          () ->
              zoneOf(node, "b.example").equals("news")
                  && zoneOf(node, "c.example").equals("default"));
      String now = get(node);
      assertThat(version(now)).isEqualTo(first + 4);
      assertThat(now.replace("version: " + (first + 4), "version: " + (first + 2)))
          .isEqualTo(second);
    }
    assertThat(command(one, "config", "history").out())
        .contains("rollback to version " + (first + 2));
    CommandResult never = command(one, "config", "rollback", "7777");
    assertThat(never.code()).isEqualTo(1);
    assertThat(never.err())
        .matches(
            "cluster document 7777 not found; available versions: [0-9]+ to %d\n"
                .formatted(first + 4));
    run.assertReplicasEqual();
  }
}
