package io.mailraft.system.overload;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.HttpCalls;
import io.mailraft.system.cluster.HttpCalls.Answer;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Runs many transactions or requests at once that each fit into the heap, but not together. */
@InTier(Tier.VOLUME)
class ConcurrentHeapTest {
  private static final String FROM = "From: sender@example.com\r\n";
  private static final int RECIPIENTS = 200;
  private static final int REQUESTS = 120;

  /** Time in which the receiver does not answer DATA, while the node has read content ahead. */
  private static final Duration PAUSE = Duration.ofSeconds(4);

  /** Field of 900 KB. Its bytes are not UTF-8, so it is larger as a text. */
  private static final String LARGE_FIELD =
      "X-Large:" + (" " + "\u00ff".repeat(900) + "\r\n").repeat(1_000);

  private final List<Socket> sockets = new ArrayList<>();

  @AfterEach
  void closeSockets() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
  }

  private static ClusterRun start(String name, SinkScript script) throws Exception {
    return ClusterRun.start(
        name,
        1,
        script,
        options ->
            options
                .withJavaOptions("-Xmx128m")
                .withSettings("delivery: { maxRecipientsPerTransaction: 1 }\n"));
  }

  @Test
  void i13_a_large_body_is_delivered_over_many_slow_connections() throws Exception {
    deliverAtOnce("concurrent-bodies", FROM + "\r\n" + ("x".repeat(76) + "\r\n").repeat(14_000));
  }

  @Test
  void i13_a_large_header_section_is_delivered_over_many_slow_connections() throws Exception {
    deliverAtOnce("concurrent-headers", FROM + LARGE_FIELD + "\r\n" + "x".repeat(2_000) + "\r\n");
  }

  private static void deliverAtOnce(String name, String content) throws Exception {
    SinkScript slow =
        point -> {
          if (point.stage() == SessionStage.DATA) {
            LockSupport.parkNanos(PAUSE.toNanos());
          }
          return SinkAction.PROCEED;
        };
    try (ClusterRun run = start(name, slow);
        HttpCalls calls = new HttpCalls(run.cluster.node("n1"))) {
      NodeProcess node = run.cluster.node("n1");
      run.apply(run.document().replaceFirst("connections: \\d+", "connections: " + 2 * RECIPIENTS));
      submit(calls, RECIPIENTS, content);
      Await.until(
          ClusterRun.TIMEOUT,
          "all mail has arrived",
          () -> run.messages() >= RECIPIENTS || !node.isAlive());
      assertThat(node.isAlive()).isTrue();
    }
  }

  private static String submit(HttpCalls calls, int recipients, String content) throws Exception {
    String to =
        IntStream.range(0, recipients)
            .mapToObj(i -> i + "@example.net")
            .collect(Collectors.joining(","));
    Answer answer = calls.post("/send-raw?to=" + to, HttpCalls.MAIL, content.getBytes(ISO_8859_1));
    assertThat(answer.status()).as("%s", answer).isEqualTo(200);
    return answer.text("id");
  }

  @Test
  void i13_many_clients_ask_for_a_large_header_section_and_do_not_read_it() throws Exception {
    try (ClusterRun run = start("concurrent-reads", _ -> SinkAction.HANG);
        HttpCalls calls = new HttpCalls(run.cluster.node("n1"))) {
      NodeProcess node = run.cluster.node("n1");
      String path = "/message/" + submit(calls, 1, FROM + LARGE_FIELD + "\r\ntext\r\n");
      assertThat(calls.get(path).status()).isEqualTo(200);

      sendMany(node, "GET " + path, "");
      for (Socket socket : sockets) {
        assertThat(new String(socket.getInputStream().readNBytes(12), ISO_8859_1))
            .isIn("HTTP/1.1 200", "HTTP/1.1 503");
      }
      assertThat(node.isAlive()).isTrue();
    }
  }

  @Test
  void i13_many_batches_of_many_messages_do_not_fill_the_heap() throws Exception {
    String message =
        "{\"from\": \"sender@example.com\", \"to\": \"a@example.net\", \"text\": \"x\"}";
    try (ClusterRun run = start("concurrent-batches", SinkScript.OBEDIENT)) {
      NodeProcess node = run.cluster.node("n1");
      sendMany(node, "POST /v1/messages/batch", Collections.nCopies(1_000, message).toString());

      Await.until(
          ClusterRun.TIMEOUT, "mail arrives", () -> run.messages() >= 300 || !node.isAlive());
      assertThat(node.isAlive()).isTrue();
      node.kill(); // A clean stop would wait for the batches.
    }
  }

  @Test
  void i13_many_clients_cancel_a_message_with_many_recipients() throws Exception {
    String domain = ("d".repeat(55) + ".").repeat(3) + "example";
    String message =
        """
        {"from": "sender@example.com", "to": "a@example.net", "text": "x", "sendAt": "%s",
         "envelope": {"from": "sender@example.com", "to": %s}}
        """
            .formatted(
                Instant.now().plus(Duration.ofHours(1)),
                IntStream.range(0, 2_000)
                    .mapToObj(i -> "\"%060d@%s\"".formatted(i, domain))
                    .toList());
    try (ClusterRun run = start("concurrent-operations", SinkScript.OBEDIENT);
        HttpCalls calls = new HttpCalls(run.cluster.node("n1"))) {
      NodeProcess node = run.cluster.node("n1");
      Answer stored = calls.post("/v1/messages", HttpCalls.JSON, message.getBytes(ISO_8859_1));
      assertThat(stored.status()).as("%s", stored).isEqualTo(202);

      sendMany(node, "DELETE /v1/messages/" + stored.text("id"), "");
      for (Socket socket : sockets) {
        assertThat(new String(socket.getInputStream().readNBytes(12), ISO_8859_1))
            .isIn("HTTP/1.1 200", "HTTP/1.1 503");
      }
      assertThat(calls.delete("/v1/messages/" + stored.text("id")).body())
          .contains("\"changed\":2000");
    }
  }

  private void sendMany(NodeProcess node, String call, String body) throws IOException {
    String request =
        "%s HTTP/1.1\r\nHost: localhost\r\nContent-Type: %s\r\nContent-Length: %d\r\n\r\n%s"
            .formatted(call, HttpCalls.JSON, body.length(), body);
    for (int i = 0; i < REQUESTS; i++) {
      Socket socket = new Socket();
      sockets.add(socket);
      socket.setReceiveBufferSize(2_048);
      socket.setSoTimeout((int) ClusterRun.TIMEOUT.toMillis());
      socket.connect(node.http());
      socket.getOutputStream().write(request.getBytes(ISO_8859_1));
    }
  }
}
