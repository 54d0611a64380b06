package io.mailraft.system.overload;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.CommandResult;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** HTTP clients that make a node with a small heap hold much data. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SlowReadersTest {
  private static final String CSV = "/v1/suppressions.csv";
  private static final Pattern KEY = Pattern.compile("HTTP Bearer +(\\S+)");

  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final LocalCluster cluster =
      LocalCluster.create(LocalCluster.Options.of(1, 9).withJavaOptions("-Xmx128m"));
  private final NodeProcess node = cluster.node("n1");
  private String authorization = "";

  SlowReadersTest() throws IOException {}

  @BeforeAll
  void start() throws Exception {
    cluster.startAll(ClusterRun.TIMEOUT);
    String added =
        CommandResult.expect(
            0, node, "account", "add", "app", "--generate", "--role", "send,read,operate");
    Matcher key = KEY.matcher(added);
    assertThat(key.find()).isTrue();
    authorization = "Bearer " + key.group(1);
  }

  @AfterAll
  void stop() throws IOException {
    client.close();
    cluster.close();
  }

  private HttpResponse<String> post(String path, String type, BodyPublisher body) throws Exception {
    return client.send(
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + node.http().getPort() + path))
            .timeout(ClusterRun.TIMEOUT)
            .header("Authorization", authorization)
            .header("Content-Type", type)
            .POST(body)
            .build(),
        BodyHandlers.ofString());
  }

  /** Requests a path many times, and reads only the status of each response. */
  private void stall(String path, int count) throws Exception {
    String request =
        "GET " + path + " HTTP/1.1\r\nHost: localhost\r\nAuthorization: " + authorization;
    List<Socket> sockets = new ArrayList<>();
    List<String> statuses = new ArrayList<>();
    try {
      for (int i = 0; i < count; i++) {
        Socket socket = new Socket();
        sockets.add(socket);
        socket.setReceiveBufferSize(2048);
        socket.setSoTimeout((int) ClusterRun.TIMEOUT.toMillis());
        socket.connect(node.http());
        socket.getOutputStream().write((request + "\r\n\r\n").getBytes(UTF_8));
        statuses.add(new String(socket.getInputStream().readNBytes(12), UTF_8));
      }
      assertThat(statuses)
          .as(path)
          .contains("HTTP/1.1 200")
          .isSubsetOf("HTTP/1.1 200", "HTTP/1.1 503");
      assertThat(node.isAlive()).isTrue();
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
    }
  }

  @Test
  void i13_clients_that_do_not_read_the_suppression_list_do_not_fill_the_heap() throws Exception {
    String text = "\u20ac".repeat(200);
    StringBuilder csv = new StringBuilder("address,reason,source\n");
    for (int i = 0; i < 6_000; i++) {
      csv.append(String.join(",", i + "@example.net", text, text)).append('\n');
    }
    assertThat(post(CSV, "text/csv", BodyPublishers.ofString(csv.toString())).body())
        .contains("\"added\":6000");
    stall(CSV, 40);
    stall("/v1/admin/suppressions?limit=10000", 40);
  }

  @Test
  void i13_long_lines_of_an_import_do_not_fill_the_heap() throws Exception {
    byte[] line = ("\u20ac" + "a".repeat(20_000) + "\n").getBytes(UTF_8);
    BodyPublisher lines = BodyPublishers.ofByteArrays(Collections.nCopies(4_000, line));
    assertThat(post(CSV, "text/plain", lines).body()).contains("\"skipped\":4000");
  }

  @Test
  void i13_requests_with_invalid_json_release_their_memory_and_their_place() throws Exception {
    for (int i = 0; i < 600; i++) {
      BodyPublisher body = BodyPublishers.ofString("{" + "x".repeat(i < 100 ? 30_000 : 1));
      assertThat(post("/v1/admin/route", "application/json", body).statusCode()).isEqualTo(400);
    }
  }

  @Test
  void i13_long_texts_fill_the_heap_neither_in_the_audit_log_nor_in_errors() throws Exception {
    String text = "\"\u20ac" + "<".repeat(1_900_000) + "\"";
    for (String body :
        List.of(
            "{\"run\":true,\"reason\":" + text + "}",
            "{\"run\":true,\"selection\":{\"tags\":[" + text + "]}}")) {
      postWhenFree("/v1/admin/operations", body);
    }
    assertThat(postWhenFree("/v1/admin/deliveries", "{\"cursor\":" + text + "}"))
        .hasSizeLessThan(100_000);
  }

  /** Posts an invalid request, again while earlier requests still have the memory. */
  private String postWhenFree(String path, String body) throws Exception {
    List<HttpResponse<String>> responses = new ArrayList<>();
    Await.until(
        ClusterRun.TIMEOUT,
        "the node has memory for the request",
        () -> {
          responses.add(
              assertDoesNotThrow(
                  () -> post(path, "application/json", BodyPublishers.ofString(body))));
          return responses.getLast().statusCode() != 503;
        });
    assertThat(responses.getLast().statusCode()).isEqualTo(400);
    assertThat(responses.getLast().body()).doesNotContain("too large for the memory");
    return responses.getLast().body();
  }

  @Test
  void i13_the_header_for_a_domain_check_has_a_limit() throws Exception {
    String header = Base64.getEncoder().encodeToString("a:\n".repeat(400_000).getBytes(UTF_8));
    BodyPublisher body = BodyPublishers.ofString("{\"header\":\"" + header + "\"}");
    assertThat(post("/v1/admin/domains/example.com/check", "application/json", body).body())
        .contains("expected at most 262144");
  }
}
