package io.mailraft.system.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.ops.Main;
import io.mailraft.system.cluster.ClusterRun;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.Help.Ansi;

/**
 * Compares {@code mailraft route} with the zone that delivers the mail, on a node with two
 * listeners and one sink for each zone.
 */
@InTier(Tier.CLUSTER)
class RouteTest {
  private final Queue<String> arrived = new ConcurrentLinkedQueue<>();

  private SmtpSink sink(String zone) throws IOException {
    return SmtpSink.start(
        SmtpSink.Options.of(received -> {
          String content = new String(received.content(), StandardCharsets.ISO_8859_1);
          for (String recipient : received.recipients()) {
            arrived.add(
                zone + " " + recipient + (content.contains("Sending-Zone") ? " HEADER" : ""));
          }
        }));
  }

  private static String zones(SmtpSink defaultSink, SmtpSink bulk, SmtpSink gmail) {
    return """
    zones:
      default: { host: 127.0.0.1, port: %d }
      bulk: { host: 127.0.0.1, port: %d, routingHeaders: { x-user-id: "123" } }
      gmail: { host: 127.0.0.1, port: %d, recipientDomains: [gmail.example, "*.gmail.example"] }
    """
        .formatted(defaultSink.port(), bulk.port(), gmail.port());
  }

  private static int freePort() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return socket.getLocalPort();
    }
  }

  @Test
  void messages_use_the_zone_that_the_route_command_shows() throws Exception {
    try (SmtpSink defaultSink = sink("default");
        SmtpSink bulk = sink("bulk");
        SmtpSink gmail = sink("gmail");
        LocalCluster cluster =
            LocalCluster.create(LocalCluster.Options.of(1, defaultSink.port()))) {
      NodeProcess node = cluster.nodes().getFirst();
      InetSocketAddress outside =
          new InetSocketAddress(InetAddress.getLoopbackAddress(), freePort());
      configure(node, outside.getPort(), zones(defaultSink, bulk, gmail));
      cluster.startAll(ClusterRun.TIMEOUT);

      assertThat(route(node, "--to", "a@eu.gmail.example", "--to", "b@other.example"))
          .containsSubsequence(
              "a@eu.gmail.example  gmail    recipientDomains  *.gmail.example",
              "b@other.example     default  default           -",
              "Listener feeder uses X-Sending-Zone");
      submit(node.smtp(), "Subject: x\r\n", "a@eu.gmail.example", "b@other.example");
      awaitArrived("default b@other.example", "gmail a@eu.gmail.example");

      assertThat(
              route(
                  node,
                  "--from",
                  "you@example.com",
                  "--to",
                  "a@gmail.example",
                  "--header",
                  "X-Sending-Zone: bulk"))
          .contains("a@gmail.example  bulk  X-Sending-Zone  -");
      submit(node.smtp(), "X-Sending-Zone: bulk\r\n", "a@gmail.example");
      awaitArrived("bulk a@gmail.example");

      assertThat(
              route(
                  node,
                  "--to",
                  "a@gmail.example",
                  "--header",
                  "X-Sending-Zone: bulk",
                  "--listener",
                  "outside"))
          .containsSubsequence(
              "a@gmail.example  gmail  recipientDomains  gmail.example",
              "a@gmail.example  bulk          X-Sending-Zone  not trusted",
              "Listener outside ignores X-Sending-Zone, see trustRouting");
      submit(outside, "X-Sending-Zone: bulk\r\n", "a@gmail.example");
      awaitArrived("gmail a@gmail.example");

      submit(outside, "X-User-Id: 123\r\nX-Sending-Zone: gmail\r\n", "a@gmail.example");
      awaitArrived("bulk a@gmail.example");

      assertThat(route(node, "--to", "a@gmail.example", "-o", "json"))
          .contains("    \"zone\": \"gmail\",");
      assertThat(route(node, "--to", "nobody"))
          .contains("'nobody' is not an address such as user@example.com");
    }
  }

  private static void configure(NodeProcess node, int outside, String zones) throws IOException {
    List<String> lines = new ArrayList<>();
    for (String line : Files.readAllLines(node.configFile())) {
      if (line.startsWith("smtp: ")) {
        lines.add("smtp:");
        lines.add("- " + line.substring("smtp: ".length()));
        lines.add(
            "- { name: outside, listen: \"127.0.0.1:" + outside + "\", trustRouting: false }");
      } else if (!line.startsWith("zones: ")) {
        lines.add(line);
      }
    }
    Files.writeString(node.configFile(), String.join("\n", lines) + "\n" + zones);
  }

  private static List<String> route(NodeProcess node, String... more) {
    List<String> arguments = new ArrayList<>(List.of("route"));
    arguments.addAll(node.serverOptions());
    arguments.addAll(List.of(more));
    StringWriter output = new StringWriter();
    PrintWriter out = new PrintWriter(output, true);
    Main.run(out, out, Ansi.OFF, arguments.toArray(String[]::new));
    return output.toString().lines().toList();
  }

  private static void submit(InetSocketAddress listener, String header, String... recipients)
      throws IOException {
    byte[] content = (header + "\r\nbody\r\n").getBytes(StandardCharsets.US_ASCII);
    TestMessage message =
        TestMessage.withContent("1", "sender@other.example", List.of(recipients), content);
    try (SmtpClientSession session = SmtpClientSession.open(listener, ClusterRun.TIMEOUT)) {
      assertThat(session.submit(message)).isInstanceOf(SmtpClientSession.Submitted.Accepted.class);
      session.quit();
    }
  }

  private void awaitArrived(String... deliveries) throws Exception {
    Await.until(
        ClusterRun.TIMEOUT,
        "all deliveries have arrived",
        () -> arrived.size() >= deliveries.length);
    assertThat(arrived).containsExactlyInAnyOrder(deliveries);
    arrived.clear();
  }
}
