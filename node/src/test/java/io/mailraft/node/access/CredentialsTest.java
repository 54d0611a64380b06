package io.mailraft.node.access;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static io.mailraft.node.rig.TestNode.account;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import io.mailraft.api.admin.Role;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import io.mailraft.policy.http.HookServer;
import io.mailraft.testkit.PluginJar;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Credentials with which a node calls applications, and who can see them. */
@InTier(Tier.CLUSTER)
final class CredentialsTest {
  private static final String TO = "ada@example.net";
  private static final Pattern ADMIN_PATH = Pattern.compile("\"(/v1/admin/[a-z/-]+)\"");
  private static final String TOKEN = "T0KEN";

  /** Value of the field X-Key by the path of the last request. */
  private final Map<String, String> keys = new ConcurrentHashMap<>();

  private final HookServer server = new HookServer(this::answer);
  private final String url = server.config("", TIMEOUT).url().toString();
  @TempDir private Path directory;

  CredentialsTest() throws IOException {}

  @AfterEach
  void stop() {
    server.close();
  }

  /** Accepts requests, except that it repeats a URL with the token in an error. */
  private void answer(HttpExchange exchange) throws IOException {
    URI asked = exchange.getRequestURI();
    keys.put(asked.getPath(), String.valueOf(exchange.getRequestHeaders().getFirst("X-Key")));
    if (asked.toString().contains(TOKEN)) {
      exchange.sendResponseHeaders(404, 0);
      exchange.getResponseBody().write(("Cannot POST " + asked).getBytes(UTF_8));
    } else {
      HookServer.json("{}").to(exchange);
    }
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
  }

  private String call(TestNode node, String account, String method, String path) {
    return node.http().as(account).send(method, path, method.equals("GET") ? "" : "{}").body();
  }

  @Test
  void hooks_and_webhooks_authenticate_with_a_stored_secret() throws Exception {
    String settings =
        """
        hooks:
          http:
            auth: { url: "URL/auth", events: [auth], format: zonemta, KEY }
            config: { url: "URL/config", events: [sender], format: zonemta, KEY }
            json: { url: "URL/json", events: [sender], KEY }
        webhooks:
          endpoints:
            shop: { url: "URL/events", secret: signing, allowedNetworks: [127.0.0.0/8], KEY }
        """
            .replace("KEY", "secretHeaders: { X-Key: shop }")
            .replace("URL", url);
    try (TestNode node = TestNode.in(directory).start(settings)) {
      assertThat(node.smtp().send("ann@example.com", TO, "Subject: missing").code()).isEqualTo(451);
      node.setSecret("shop", "two\nlines");
      assertThat(node.smtp().send("ann@example.com", TO, "Subject: invalid").code()).isEqualTo(451);
      assertThat(keys).isEmpty();

      node.setSecret("shop", "Bearer one\n");
      node.setSecret("signing", "whsec_" + base64("x".repeat(32)));
      try (SmtpClientSession session = node.smtp().connect()) {
        assertThat(session.command("AUTH PLAIN " + base64("\0ann\0secret")).code()).isEqualTo(235);
      }
      assertThat(node.smtp().accepts("valid")).isTrue();
      assertThat(call(node, "ann", "GET", "/v1/messages")).doesNotContain("Bearer one");
      Await.until(
          TIMEOUT, "the webhook", () -> node.smtp().accepts("more") && keys.containsKey("/events"));
      assertThat(keys).containsOnlyKeys("/auth", "/config", "/json", "/events");
      assertThat(keys.values()).containsOnly("Bearer one");

      node.setSecret("shop", "Bearer two");
      assertThat(node.smtp().accepts("new secret")).isTrue();
      assertThat(keys).containsEntry("/json", "Bearer two");
    }
  }

  @Test
  void i12_only_admins_see_credentials_in_the_document() throws Exception {
    Path source = directory.resolve("Database.java");
    Files.writeString(
        source,
        """
        import io.mailraft.plugin.*;

        public final class Database implements Plugin {
          @Override
          public void start(PluginContext context) {
            throw new IllegalStateException("cannot connect to " + context.settings().get("url"));
          }
        }
        """);
    PluginJar.build(source, directory.resolve("plugins/database.jar"));
    String document =
        """
        # formerly URL/T0KEN
        hooks:
          plugins: { database: { settings: { url: "jdbc:h2:mem:;PASSWORD=T0KEN" }, onError: continue } }
          http: { shop: { url: "URL/policy?key=T0KEN", events: [sender, attempt], onError: continue } }
        webhooks:
          endpoints:
            shop: { url: "URL/events/T0KEN", secret: signing, allowedNetworks: [127.0.0.0/8] }
        """
            .replace("URL", url);
    try (TestNode node = TestNode.in(directory).start()) {
      node.setAccount(account("boss").clearRoles().addRoles(Role.ADMIN));
      node.setAccount(account("helper").clearRoles().addRoles(Role.OPERATE));
      node.setSecret("signing", "whsec_" + base64("x".repeat(32)));
      node.apply(document);
      node.apply(document + "blocklistPause: 7h\n");
      assertThatThrownBy(() -> node.apply("version: 1\n" + document)).hasMessageContaining(TOKEN);
      Await.until(
          TIMEOUT,
          "failures of webhook, plugin and document",
          () ->
              node.smtp().accepts("event")
                  && call(node, "boss", "GET", "/v1/admin/webhooks").contains("Cannot POST")
                  && call(node, "boss", "GET", "/readyz").contains("plugin database")
                  && call(node, "boss", "GET", "/v1/admin/audit").contains("nothing was changed"));

      // Each GET call without a variable in its path, so that future calls are covered.
      List<String> paths =
          ADMIN_PATH
              .matcher(call(node, "helper", "GET", "/v1/openapi.json"))
              .results()
              .map(found -> found.group(1))
              .filter(path -> !path.endsWith("/live"))
              .toList();
      assertThat(paths).contains("/v1/admin/document", "/v1/admin/status", "/v1/admin/problems");
      for (List<String> group :
          List.of(
              paths,
              List.of(
                  "/readyz",
                  "/metrics",
                  "/v1/messages",
                  "/v1/admin/document?version=2&withVersion=true"))) {
        group.forEach(
            path -> assertThat(call(node, "helper", "GET", path)).as(path).doesNotContain(TOKEN));
      }
      assertThat(call(node, "helper", "GET", "/v1/admin/audit?text=" + TOKEN))
          .doesNotContain("apply document");
      assertThat(call(node, "helper", "GET", "/v1/admin/document?version=2&withVersion=true"))
          .contains("version: 2", url + "/");
      String test = "/v1/admin/webhooks/shop/test";
      assertThat(call(node, "helper", "POST", test)).contains("status 404").doesNotContain(TOKEN);
      assertThat(call(node, "boss", "POST", test)).contains("Cannot POST /events/" + TOKEN);
      assertThat(call(node, "boss", "GET", "/v1/admin/document")).contains("/events/" + TOKEN);
    }
  }
}
