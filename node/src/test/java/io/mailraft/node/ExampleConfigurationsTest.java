package io.mailraft.node;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.mailraft.demo.FreePorts;
import io.mailraft.demo.PeerCertificate;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.HttpCaller;
import io.mailraft.node.rig.TestNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Nodes with the files in {@code config/examples}, which new users copy. Only addresses, ports and
 * paths differ. {@code ExampleFilesTest} lists the files.
 */
@InTier(Tier.CLUSTER)
class ExampleConfigurationsTest {
  private static final Path EXAMPLES =
      Path.of(System.getProperty("mailraft.root", ".."), "config", "examples");
  private static final Pattern ENDPOINT = Pattern.compile("\"([0-9.]+:[0-9]+)\"");

  @TempDir private Path directory;
  private final Map<String, String> endpoints = new HashMap<>();
  private final List<Integer> ports = FreePorts.free(20);
  private final List<TestNode> nodes = new ArrayList<>();

  ExampleConfigurationsTest() throws IOException {}

  @AfterEach
  void stop() throws Exception {
    assertAll(nodes.stream().map(node -> node::close));
  }

  /** Returns the address on this machine that replaces one of the examples. */
  private String endpoint(String example) {
    return endpoints.computeIfAbsent(example, _ -> "127.0.0.1:" + ports.get(endpoints.size()));
  }

  /** Starts a node for each file. Returns when all accept mail. */
  private void start(Map<String, String> changes, String... names) throws Exception {
    for (String name : names) {
      String text = Files.readString(EXAMPLES.resolve(name + ".yaml"));
      for (Map.Entry<String, String> change : changes.entrySet()) {
        assertThat(text).contains(change.getKey());
        text = text.replace(change.getKey(), change.getValue());
      }
      text =
          ENDPOINT
              .matcher(text)
              .replaceAll(found -> "\"" + endpoint(found.group(1)) + "\"")
              .replaceAll("/etc/mailraft/(tls/)?", directory + "/")
              .replace("192.0.2.0/24", "127.0.0.0/8")
              .replaceAll("192\\.0\\.2\\.[0-9]+", "127.0.0.1")
              .replaceAll("dataDir: [a-z0-9/]+", "dataDir: " + directory.resolve(name));
      if (!text.contains("admin:")) {
        text += "admin: { listen: \"" + endpoint(name) + "\" }\n";
      }
      if (!text.contains("cluster:")) {
        text += "cluster: { peers: { n1: \"" + endpoint(name + " Raft") + "\" } }\n";
      }
      nodes.add(TestNode.in(directory.resolve(name + "-settings")).open(text));
    }
    List<CompletableFuture<Void>> starts =
        nodes.stream().map(node -> CompletableFuture.runAsync(() -> start(node))).toList();
    for (CompletableFuture<Void> started : starts) {
      started.join();
    }
  }

  private static void start(TestNode node) {
    try {
      node.start();
    } catch (Exception e) {
      throw new CompletionException(e);
    }
  }

  private void certificate(String... names) throws IOException {
    PeerCertificate certificate =
        PeerCertificate.make(directory.resolve("store"), List.of("127.0.0.1"));
    for (String name : names) {
      Files.copy(certificate.certificate(), directory.resolve(name + ".crt"));
      Files.copy(certificate.key(), directory.resolve(name + ".key"));
    }
    Files.copy(certificate.authority(), directory.resolve("authority.crt"));
  }

  @Test
  void the_nodes_of_the_demo_deliver_to_a_local_server() throws Exception {
    AtomicInteger arrived = new AtomicInteger();
    try (SmtpSink sink = SmtpSink.start(SmtpSink.Options.of(_ -> arrived.incrementAndGet()))) {
      start(
          Map.of(
              "port: 2526",
              "port: " + sink.port(),
              "name: demo,",
              "name: demo, secretFile: \"" + directory.resolve("demo.secret") + "\","),
          "demo-n1",
          "demo-n2",
          "demo-n3");
      HttpCaller http = nodes.get(1).http();
      assertThat(http.url()).endsWith(endpoint("127.0.0.1:8082"));
      String message = "{'from': 'a@example.com', 'to': 'b@example.com', 'text': 'x'}";
      assertThat(http.post("/v1/messages", message).statusCode()).isEqualTo(202);
      Await.until(TIMEOUT, "the message has arrived", () -> arrived.get() == 1);
    }
  }

  @Test
  void the_nodes_of_three_machines_form_a_cluster() throws Exception {
    certificate("n1", "n2", "n3");
    Path secrets =
        Files.writeString(directory.resolve("secrets.key"), "0123456789abcdef".repeat(4));
    Files.setPosixFilePermissions(secrets, PosixFilePermissions.fromString("rw-------"));
    start(Map.of(), "cluster-n1", "cluster-n2", "cluster-n3");
    assertThat(nodes).hasSize(3);
  }

  @Test
  void a_submission_server_starts() throws Exception {
    certificate("mx1");
    start(Map.of(), "submission");
    assertThat(nodes).hasSize(1);
  }
}
