package io.mailraft.node.access;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static io.mailraft.node.rig.TestNode.account;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.mailraft.api.admin.Role;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.demo.cluster.SmtpClientSession.Reply;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.node.rig.DkimSignatures;
import io.mailraft.node.rig.TestNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Logins that hooks check: their limits, and the listeners that require them. */
@Needs(Prerequisite.DKIM_VERIFIERS)
class HookLoginTest {
  private static final String TO = "ada@example.net";
  private static final String LOGIN =
      "AUTH PLAIN " + Base64.getEncoder().encodeToString("\0ann\0secret".getBytes(UTF_8));

  /** Keys that give a listener on loopback the defaults of one beyond it. */
  private static final String BEHIND_PROXY =
      "allow: [127.0.0.1], xclient: [192.0.2.1], auth: { allowPlaintext: true }";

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
  private DkimSignatures dkim;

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

  private TestNode node(String settings) throws Exception {
    TestNode node =
        TestNode.in(directory)
            .start(
                "zones: { default: { $SINK }, returned: { $SINK, recipientDomains: [returned.example] } }\n"
                    + settings.formatted("http://127.0.0.1:" + application.getAddress().getPort()));
    dkim = new DkimSignatures(node, "a.example", "b.example");
    node.setAccount(account("a", "a.example"));
    node.setAccount(account("b", "b.example"));
    return node;
  }

  private static Reply send(TestNode node, String login, String domain) throws IOException {
    return node.smtp().as(login).send("ceo@" + domain, TO, "From: ceo@" + domain);
  }

  private void assertLimitsOfTheHook(TestNode node) throws Exception {
    assertThat(send(node, "stranger", "b.example").text()).contains("is reserved");
    assertThat(send(node, "stranger", "free.example").code()).isEqualTo(250);
    assertThat(dkim.signers(send(node, "own", "b.example"))).containsExactly("b.example");
    assertThat(send(node, "own", "free.example").text()).contains("cannot send mail from");
    assertThat(send(node, "zoned", "free.example").text()).contains("cannot use the zone default");
  }

  @Test
  void i12_a_login_gets_the_limits_of_its_account_or_those_that_the_hook_returns()
      throws Exception {
    try (TestNode node = node("hooks: { http: { app: { url: '%s/json', events: [auth] } } }\n")) {
      assertLimitsOfTheHook(node);
      assertThat(dkim.signers(send(node, "anna", "a.example"))).containsExactly("a.example");
      assertThat(send(node, "anna", "free.example").text()).contains("cannot send mail from");
      String json = "{'from': 'ceo@b.example', 'to': '" + TO + "', 'text': 'x'}";
      assertThat(node.http().as("anna").post("/v1/messages", json).statusCode()).isEqualTo(403);
      assertThat(node.http().as("empty").post("/v1/messages", json).statusCode()).isEqualTo(503);

      node.setAccount(account("operator").clearRoles().addRoles(Role.OPERATE));
      assertThat(node.http().as("otto").get("/v1/admin/status").statusCode()).isEqualTo(403);
      assertThat(send(node, "otto", "free.example").text()).contains("the right to send");

      try (SmtpClientSession session = node.smtp().as("anna").connect()) {
        node.setAccount(account("a").setWeight(2));
        node.setOwners("a.example", "b");
        assertThat(session.command("MAIL FROM:<ceo@a.example>").code()).isEqualTo(421);
      }
      assertThat(send(node, "anna", "a.example").code()).as("a cached login").isEqualTo(550);
    }
  }

  private TestNode startWithProxyListener(String hooks) throws Exception {
    return TestNode.in(directory)
        .smtp("name: local")
        .smtp("name: proxied, " + BEHIND_PROXY)
        .start(hooks);
  }

  private static int mailFrom(TestNode node, String listener) {
    try (SmtpClientSession session = node.smtp(listener).connect()) {
      return session.command("MAIL FROM:<ann@example.com>").code();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void i12_a_listener_behind_a_proxy_requires_accounts_while_a_hook_checks_logins()
      throws Exception {
    String hooks =
        "hooks: { http: { app: { url: 'http://127.0.0.1:%d/zonemta', events: [auth], format: zonemta } } }\n"
            .formatted(application.getAddress().getPort());
    try (TestNode node = startWithProxyListener(hooks)) {
      assertThat(mailFrom(node, "local")).as("on loopback").isEqualTo(250);
      assertThat(mailFrom(node, "proxied")).isEqualTo(530);
      try (SmtpClientSession session = node.smtp("proxied").connect()) {
        assertThat(session.command(LOGIN).code()).isEqualTo(235);
        assertThat(session.command("MAIL FROM:<ann@example.com>").code()).isEqualTo(250);
      }

      node.apply("");
      Await.until(TIMEOUT, "mail without an account", () -> mailFrom(node, "proxied") == 250);
      try (SmtpClientSession earlier = node.smtp("proxied").connect()) {
        node.apply(hooks);
        Await.until(TIMEOUT, "the hook", () -> mailFrom(node, "proxied") == 530);
        assertThat(earlier.command("MAIL FROM:<ann@example.com>").code()).isEqualTo(530);
      }
    }
  }

  private static void assertLoginsAreUnavailable(TestNode node) throws Exception {
    try (SmtpClientSession session = node.smtp("proxied").connect()) {
      assertThat(session.command(LOGIN).code()).isEqualTo(454);
    }
    String counters = "/counter/domain/example.net";
    assertThat(node.http().get(counters).body())
        .as("a client without an account")
        .contains("include messages of accounts");
    assertThat(node.http().withKey("ann.secret").get(counters).statusCode()).isEqualTo(503);
  }

  @Test
  void i12_a_plugin_that_has_not_started_counts_as_an_unavailable_hook_for_logins()
      throws Exception {
    try (TestNode node = startWithProxyListener("hooks: { plugins: { missing: {} } }\n")) {
      assertLoginsAreUnavailable(node);
      assertThat(mailFrom(node, "proxied"))
          .as("the plugin may have other events only")
          .isEqualTo(451);

      node.apply("hooks: { plugins: { missing: { onError: continue } } }\n");
      Await.until(TIMEOUT, "mail without the plugin", () -> mailFrom(node, "proxied") == 250);
      assertLoginsAreUnavailable(node);
    }
  }

  @Test
  void i12_a_hook_in_the_format_of_zonemta_returns_limits_in_headers() throws Exception {
    try (TestNode node =
        node(
            "hooks: { http: { app: { url: '%s/zonemta', events: [auth], format: zonemta } } }\n")) {
      assertLimitsOfTheHook(node);
      assertThat(node.http().get("/counter/domain/example.net").body())
          .as("a client without an account")
          .contains("include messages of accounts");
    }
  }
}
