package io.mailraft.node.access;

import static io.mailraft.node.rig.SigningNode.Port.OPEN;
import static io.mailraft.node.rig.SigningNode.account;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.mailraft.api.admin.Role;
import io.mailraft.node.rig.SigningNode;
import io.mailraft.testkit.SmtpSink;
import io.mailraft.testkit.cluster.SmtpClientSession;
import io.mailraft.testkit.cluster.SmtpClientSession.Reply;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Limits of logins that the operator's application accepts. */
@Tag("slow")
class HookLoginTest {
  private static final String TO = "ada@example.net";

  /** Answers of the HTTP hook by user. */
  private static final Map<String, String> ANSWERS =
      Map.of(
          "anna", "{'account': 'a'}",
          "otto", "{'account': 'operator'}",
          "stranger", "{}",
          "own", "{'domains': ['b.example']}",
          "zoned", "{'zones': ['returned']}",
          "empty", "{'domains': []}");

  @TempDir private Path directory;
  private HttpServer application;

  @BeforeEach
  void start() throws IOException {
    application = HttpServer.create(SmtpSink.loopback(0), 0);
    application.createContext("/json", HookLoginTest::answerJson);
    application.createContext("/zonemta", HookLoginTest::answerWithHeaders);
    application.start();
  }

  @AfterEach
  void stop() {
    application.stop(0);
  }

  private static void answerJson(HttpExchange exchange) throws IOException {
    String request = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
    byte[] answer =
        ANSWERS.entrySet().stream()
            .filter(user -> request.contains("\"user\":\"" + user.getKey() + "\""))
            .map(user -> user.getValue().replace('\'', '"').getBytes(UTF_8))
            .findFirst()
            .orElseThrow();
    exchange.sendResponseHeaders(200, answer.length);
    exchange.getResponseBody().write(answer);
    exchange.close();
  }

  private static void answerWithHeaders(HttpExchange exchange) throws IOException {
    String login = exchange.getRequestHeaders().getFirst("Authorization");
    String user = new String(Base64.getDecoder().decode(login.substring("Basic ".length())), UTF_8);
    if (user.startsWith("own:")) {
      exchange.getResponseHeaders().add("X-Allowed-Domains", "c.example, b.example");
    } else if (user.startsWith("zoned:")) {
      exchange.getResponseHeaders().add("X-Allowed-Zones", "returned");
    }
    exchange.sendResponseHeaders(204, -1);
    exchange.close();
  }

  private SigningNode node(String settings) throws Exception {
    SigningNode node =
        new SigningNode(
            directory,
            settings.formatted("http://127.0.0.1:" + application.getAddress().getPort()));
    node.keys("a.example", "b.example");
    node.set(account("a", "a.example"));
    node.set(account("b", "b.example"));
    return node;
  }

  private static Reply send(SigningNode node, String login, String domain) throws IOException {
    return node.send(OPEN, login, "ceo@" + domain, TO, "From: ceo@" + domain);
  }

  private static void assertLimitsOfTheHook(SigningNode node) throws Exception {
    assertThat(send(node, "stranger", "b.example").text()).contains("is reserved");
    assertThat(send(node, "stranger", "free.example").code()).isEqualTo(250);
    assertThat(node.signers(send(node, "own", "b.example"))).containsExactly("b.example");
    assertThat(send(node, "own", "free.example").text()).contains("cannot send mail from");
    assertThat(send(node, "zoned", "free.example").text()).contains("cannot use the zone default");
  }

  @Test
  void i12_a_login_gets_the_limits_of_its_account_or_those_that_the_hook_returns()
      throws Exception {
    try (SigningNode node =
        node("hooks: { http: { app: { url: '%s/json', events: [auth] } } }\n")) {
      assertLimitsOfTheHook(node);
      assertThat(node.signers(send(node, "anna", "a.example"))).containsExactly("a.example");
      assertThat(send(node, "anna", "free.example").text()).contains("cannot send mail from");
      String json = "{'from': 'ceo@b.example', 'to': '" + TO + "', 'text': 'x'}";
      assertThat(node.http("anna", "/v1/messages", json).statusCode()).isEqualTo(403);
      assertThat(node.http("empty", "/v1/messages", json).statusCode()).isEqualTo(503);

      node.set(account("operator").clearRoles().addRoles(Role.OPERATE));
      assertThat(node.http("otto", "/v1/admin/status", "").statusCode()).isEqualTo(403);
      assertThat(send(node, "otto", "free.example").text()).contains("the right to send");

      try (SmtpClientSession session = node.connect(OPEN, "anna")) {
        node.set(account("a", "other.example"));
        assertThat(session.command("MAIL FROM:<ceo@a.example>").code()).isEqualTo(421);
      }
      assertThat(send(node, "anna", "a.example").code()).as("a cached login").isEqualTo(550);
    }
  }

  @Test
  void i12_a_hook_in_the_format_of_zonemta_returns_limits_in_headers() throws Exception {
    try (SigningNode node =
        node(
            "hooks: { http: { app: { url: '%s/zonemta', events: [auth], format: zonemta } } }\n")) {
      assertLimitsOfTheHook(node);
      assertThat(node.http("", "/counter/domain/example.net", "").body())
          .as("a client without an account")
          .contains("include messages of accounts");
    }
  }
}
