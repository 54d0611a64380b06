package io.mailraft.node.policy;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Applications that decide about mail by HTTP, and scripts, in a real node. */
@InTier(Tier.CLUSTER)
final class HttpHookTest {
  private static final String TO = "ada@example.net";
  private static final String ZONES = "zones: { default: { $SINK }, bulk: { $SINK } }\n";

  @TempDir private Path directory;
  private HttpServer server;

  /** Answers by event; an answer that begins with a digit is a status. */
  private final Map<String, String> answers = new ConcurrentHashMap<>();

  private final List<String> requests = new CopyOnWriteArrayList<>();

  @BeforeEach
  void start() throws Exception {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          String body =
              new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
          requests.add(exchange.getRequestURI() + " " + body);
          String event = body.replaceAll("(?s).*\"event\":\"([a-z]+)\".*", "$1");
          String answer = answers.getOrDefault(event, answers.getOrDefault("other", "{}"));
          byte[] bytes = answer.getBytes(StandardCharsets.UTF_8);
          boolean isStatus = Character.isDigit(answer.charAt(0));
          exchange.sendResponseHeaders(
              isStatus ? Integer.parseInt(answer) : 200, isStatus ? -1 : bytes.length);
          if (!isStatus) {
            exchange.getResponseBody().write(bytes);
          }
          exchange.close();
        });
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  private String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort() + "/policy";
  }

  private TestNode startNode(String hooks) throws Exception {
    return TestNode.in(directory).smtp("name: first").smtp("name: second").start(ZONES + hooks);
  }

  @Test
  void an_application_decides_with_json() throws Exception {
    answers.put("recipient", "{\"action\": \"refuse\", \"code\": 550, \"text\": \"Not here\"}");
    answers.put(
        "headers",
        """
        {"action": "zone", "zone": "bulk", "addHeaders": {"X-Tenant": "seven"},
         "addRecipients": ["archive@example.net"]}\
        """);
    answers.put("auth", "{\"account\": \"tenant7\"}");
    String hooks =
        "hooks: { http: { shop: { url: \"%s\", events: [auth, headers] } } }\n".formatted(url());
    try (TestNode node = startNode(hooks)) {
      try (SmtpClientSession session = node.smtp().connect()) {
        String login =
            Base64.getEncoder().encodeToString("\0ann\0secret".getBytes(StandardCharsets.UTF_8));
        assertThat(session.command("AUTH PLAIN " + login).code()).isEqualTo(235);
      }
      assertThat(requests.getFirst()).contains("\"user\":\"ann\"", "\"password\":\"secret\"");
      assertThat(node.smtp().send("ann@example.com", TO, "Subject: one").code()).isEqualTo(250);
      Await.until(
          TIMEOUT, "the message", () -> node.inbox().textsWith("X-Tenant: seven").size() == 1);
      assertThat(requests.getLast()).contains("{\"name\":\"Subject\",\"value\":\"one\"}");

      answers.put("headers", "500");
      assertThat(node.smtp().send("ann@example.com", TO, "Subject: two").code()).isEqualTo(451);
      answers.put("headers", "{\"acton\": \"refuse\"}");
      assertThat(node.smtp().send("ann@example.com", TO, "Subject: two").code()).isEqualTo(451);

      node.apply(
          ZONES
              + "hooks: { http: { shop: { url: \"%s\", events: [recipient] } } }\n"
                  .formatted(url()));
      Await.until(TIMEOUT, "the new document", () -> !node.smtp().accepts("three"));
      assertThat(node.smtp().send("ann@example.com", TO, "Subject: three").text())
          .contains("Not here");
      answers.put("recipient", "{\"addHeaders\": {\"X-Tenant\": \"seven\"}}");
      assertThat(node.smtp().send("ann@example.com", TO, "Subject: four").code())
          .as("a change that would be lost")
          .isEqualTo(451);
    }
  }

  @Test
  void an_application_for_zonemta_decides() throws Exception {
    answers.put("other", "{\"error\": \"no credit\", \"code\": 452}");
    String hooks =
        """
        hooks: { http: { old: { url: "%s", format: zonemta, events: [sender], onError: continue } } }
        """
            .formatted(url());
    try (TestNode node = startNode(hooks)) {
      assertThat(node.smtp().send("ann@example.com", TO, "Subject: one").toString())
          .contains("no credit");
      assertThat(requests.getFirst()).contains("from=ann%40example.com", "transtype=ESMTP");
      answers.put("other", "503");
      assertThat(node.smtp().send("ann@example.com", TO, "Subject: two").code()).isEqualTo(250);
    }
  }

  @Test
  void a_script_decides() throws Exception {
    String hooks =
        """
        hooks:
          scripts:
            policy:
              code: |
                function headers(message) {
                  if (message.header('X-Block')) return refuse(550, '5.7.1', 'Blocked');
                  message.addHeader('X-Seen', `${message.recipients.length} by ${message.client.listener}`);
                }
        """;
    try (TestNode node = startNode(hooks)) {
      assertThat(node.smtp().send("ann@example.com", TO, "Subject: one", "X-Block: 1").toString())
          .contains("5.7.1 Blocked");
      assertThat(node.smtp("second").send("ann@example.com", TO, "Subject: one").code())
          .isEqualTo(250);
      Await.until(
          TIMEOUT, "the message", () -> !node.inbox().textsWith("X-Seen: 1 by second").isEmpty());
    }
  }
}
