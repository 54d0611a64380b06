package io.mailraft.system.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.ops.Main;
import io.mailraft.system.cluster.ClusterRun;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine.Help.Ansi;

/** Access of accounts and anonymous clients to messages (I12). */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class MessageOwnerTest {
  private static final String PASSWORD = "s3cret";
  private static final String HASH =
      "$argon2id$v=19$m=19456,t=2,p=1$Qpy5n1zFEhdnm4F62HEWvQ$HaFywp"
          + "ucpo9/aBQJTOLdQ+F89MCKkF0BAkYYmYx3yvE";
  private static final String ANONYMOUS = "";

  /** Id of the age of the test messages that no message has. */
  private static final String UNKNOWN = "1a228e1d3a30000000";

  private static final List<String> MESSAGE_PATHS =
      List.of("/message/%s", "/fetch/%s", "/v1/messages/%s", "/v1/messages/%s/events");

  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private LocalCluster cluster;
  private NodeProcess node;

  /**
   * Message ids by sender. The message "claimed" names alice only in a header field of an anonymous
   * request.
   */
  private Map<String, String> ids;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    Path users = directory.resolve("users");
    Files.write(
        users,
        List.of(
            "alice:" + HASH,
            "bob:" + HASH,
            "Alice:" + HASH,
            "reader:" + HASH + ":read",
            "operator:" + HASH + ":read,operate"));
    // No server listens on port 9, so that all messages stay in the queue.
    cluster =
        LocalCluster.create(
            LocalCluster.Options.of(1, 9)
                .withSettings("access: { usersFile: \"" + users + "\" }\n"));
    node = cluster.node("n1");
    Files.writeString(
        node.configFile(),
        Files.readString(node.configFile()).replace(", anonymous: [send, read, operate]", ""));
    cluster.startAll(ClusterRun.TIMEOUT);
    ids =
        Map.of(
            "alice",
            send("alice"),
            "bob",
            send("bob"),
            ANONYMOUS,
            send(ANONYMOUS),
            "claimed",
            send(ANONYMOUS, "X-Authenticated-User", "alice"));
  }

  @AfterAll
  void stop() throws IOException {
    client.close();
    if (cluster != null) {
      cluster.close();
    }
  }

  private HttpRequest.Builder request(String account, String path, String... headers) {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + node.http().getPort() + path))
            .timeout(ClusterRun.TIMEOUT);
    if (!account.isEmpty()) {
      byte[] pair = (account + ":" + PASSWORD).getBytes(StandardCharsets.UTF_8);
      request.header("Authorization", "Basic " + Base64.getEncoder().encodeToString(pair));
    }
    return headers.length == 0 ? request : request.headers(headers);
  }

  private HttpResponse<String> call(String method, String account, String path) throws Exception {
    return client.send(
        request(account, path).method(method, BodyPublishers.noBody()).build(),
        BodyHandlers.ofString());
  }

  private CompletableFuture<HttpResponse<String>> ask(String account, String path) {
    return client.sendAsync(request(account, path).build(), BodyHandlers.ofString());
  }

  private static HttpResponse<String> answer(
      Map<String, CompletableFuture<HttpResponse<String>>> answers, String path) throws Exception {
    return Optional.ofNullable(answers.get(path)).orElseThrow().get();
  }

  private HttpResponse<String> get(String account, String path) throws Exception {
    return call("GET", account, path);
  }

  private HttpResponse<String> post(String account, String path, String... headers)
      throws Exception {
    return client.send(
        request(account, path, headers)
            .header("Content-Type", "application/json")
            .POST(
                BodyPublishers.ofString(
                    "{\"from\":\"a@example.com\",\"to\":\"b@example.org\",\"subject\":\"Private\","
                        + "\"text\":\"x\"}"))
            .build(),
        BodyHandlers.ofString());
  }

  private String send(String account, String... headers) throws Exception {
    return id(post(account, "/send", headers));
  }

  private static String id(HttpResponse<String> answer) {
    assertThat(answer.statusCode()).as(answer.body()).isLessThan(300);
    return JsonParser.parseString(answer.body()).getAsJsonObject().get("id").getAsString();
  }

  /** Checks that all read requests show these messages to a client, and no others. */
  private void assertReads(String account, String... senders) throws Exception {
    List<String> readable = Stream.of(senders).map(ids::get).toList();
    Map<String, CompletableFuture<HttpResponse<String>>> answers = new HashMap<>();
    for (String form : MESSAGE_PATHS) {
      for (String id : ids.values()) {
        answers.put(form.formatted(id), ask(account, form.formatted(id)));
      }
      answers.put(form.formatted(UNKNOWN), ask(account, form.formatted(UNKNOWN)));
    }
    for (String form : MESSAGE_PATHS) {
      String unknown = answer(answers, form.formatted(UNKNOWN)).body();
      // The content of others needs the right operate.
      int found = account.equals("reader") && form.startsWith("/fetch/") ? 403 : 200;
      for (String id : ids.values()) {
        HttpResponse<String> answer = answer(answers, form.formatted(id));
        assertThat(answer.statusCode())
            .as("%s reads %s", account, answer.uri())
            .isEqualTo(readable.contains(id) ? found : 404);
        if (answer.statusCode() == 404) {
          assertThat(answer.body()).isEqualTo(unknown.replace(UNKNOWN, id));
        }
      }
    }
    for (String list :
        List.of(
            "/v1/messages",
            "/v1/messages?recipient=b@example.org",
            "/v1/messages?subject=private",
            "/v1/messages?sender=a@example.com")) {
      assertLists(get(account, list).body(), readable);
    }
    // The messages can be in either list, because attempted deliveries are deferred.
    assertLists(
        get(account, "/queued/active/default").body()
            + get(account, "/queued/deferred/default").body(),
        readable);
    assertLists(events(account, readable.size()), readable);
  }

  private void assertLists(String text, List<String> readable) {
    for (String id : ids.values()) {
      assertThat(text.contains(id)).as("%s in %s", id, text).isEqualTo(readable.contains(id));
    }
  }

  /** Reads the event stream from the beginning until it has this number of accepted events. */
  private String events(String account, int accepted) throws Exception {
    StringBuilder text = new StringBuilder();
    HttpResponse<InputStream> answer =
        client.send(request(account, "/v1/events?after=0").build(), BodyHandlers.ofInputStream());
    try (InputStream body = answer.body();
        Scanner lines = new Scanner(body, StandardCharsets.UTF_8)) {
      int found = 0;
      while (found < accepted && lines.hasNextLine()) {
        String line = lines.nextLine();
        text.append(line).append('\n');
        found += line.startsWith("data:") && line.contains("\"type\":\"accepted\"") ? 1 : 0;
      }
    }
    return text.toString();
  }

  @Test
  void i12_an_account_reads_its_own_messages_only() throws Exception {
    assertReads("alice", "alice");
    assertReads("bob", "bob");
    assertReads("Alice");
  }

  @Test
  void i12_a_client_without_an_account_reads_messages_without_an_owner() throws Exception {
    assertReads(ANONYMOUS, ANONYMOUS, "claimed");
    assertThat(get(ANONYMOUS, "/message/" + ids.get("claimed")).body())
        .contains("\"user\":\"alice\"");
  }

  @Test
  void i12_the_right_read_covers_all_messages_without_their_content() throws Exception {
    assertReads("reader", "alice", "bob", ANONYMOUS, "claimed");
  }

  @Test
  void i12_operations_need_ownership_or_the_right_operate() throws Exception {
    String message = "/message/" + send("alice") + "/001";
    for (String method : List.of("DELETE", "PUT")) {
      assertThat(call(method, "bob", message).body())
          .isEqualTo(
              call(method, "bob", "/message/" + UNKNOWN + "/001")
                  .body()
                  .replace(UNKNOWN, message.substring(9, 27)));
      HttpResponse<String> reader = call(method, "reader", message);
      assertThat(reader.statusCode()).isEqualTo(403);
      assertThat(reader.body()).contains("account reader does not have the right operate");
      HttpResponse<String> anonymous = call(method, ANONYMOUS, message);
      assertThat(anonymous.statusCode()).isEqualTo(403);
      assertThat(anonymous.body()).contains("add operate to http.anonymous");
    }
    assertThat(call("PUT", "operator", message).statusCode()).isEqualTo(200);
    // While a node attempts the delivery, the answer is 409.
    assertThat(call("DELETE", "alice", message).statusCode()).isIn(200, 409);
  }

  /** Runs {@code mailraft message hold}. Returns the exit status. */
  private int hold(String id) {
    PrintWriter out = new PrintWriter(new StringWriter());
    return Main.run(
        out,
        out,
        Ansi.OFF,
        "message",
        "hold",
        id,
        "--reason",
        "test",
        "--server",
        "127.0.0.1:" + node.admin().getPort(),
        "--token-file",
        node.dataDirectory().resolve("admin.token").toString());
  }

  @Test
  void i10_no_retry_releases_a_delivery_on_hold() throws Exception {
    String id = send("alice");
    // The status is 1 while a node attempts the delivery.
    Await.until(ClusterRun.TIMEOUT, "the delivery is on hold", () -> hold(id) == 0);
    for (String account : List.of("alice", "operator")) {
      for (HttpResponse<String> answer :
          List.of(
              call("PUT", account, "/message/" + id + "/001"),
              call("POST", account, "/v1/messages/" + id + "/retry"))) {
        assertThat(answer.statusCode()).as(answer.body()).isEqualTo(409);
        assertThat(answer.body()).contains("\"code\":\"Held\"", "mailraft message release");
      }
    }
  }

  @Test
  void i12_changes_of_a_message_need_ownership_or_the_right_operate() throws Exception {
    String message = "/v1/messages/" + send("alice");
    assertThat(call("DELETE", "bob", message).statusCode()).isEqualTo(404);
    assertThat(call("POST", "bob", message + "/retry").statusCode()).isEqualTo(404);
    assertThat(call("DELETE", "reader", message).body())
        .contains("account reader does not have the right operate");
    assertThat(call("DELETE", ANONYMOUS, message).body()).contains("add operate to http.anonymous");
    assertThat(call("POST", "operator", message + "/retry").statusCode()).isEqualTo(200);
    // While a node attempts the delivery, the answer is 202.
    assertThat(call("DELETE", "alice", message).statusCode()).isIn(200, 202);
  }

  @Test
  void i12_counters_of_recipient_domains_need_the_right_read() throws Exception {
    for (String path : List.of("/counter/domain/example.org", "/queue/default")) {
      assertThat(get("bob", path).statusCode()).as(path).isEqualTo(403);
      assertThat(get(ANONYMOUS, path).statusCode()).as(path).isEqualTo(403);
      assertThat(get("reader", path).statusCode()).as(path).isEqualTo(200);
    }
    for (String path : List.of("/counter/zone/default", "/zones")) {
      assertThat(get("bob", path).statusCode()).as(path).isEqualTo(200);
    }
  }

  @Test
  void an_idempotency_key_belongs_to_the_authenticated_account() throws Exception {
    String[] key = {"Idempotency-Key", "order-4711"};
    String[] claimed = {"Idempotency-Key", "order-4711", "X-Authenticated-User", "alice"};
    String first = id(post("alice", "/v1/messages", key));
    assertThat(id(post("alice", "/v1/messages", key))).isEqualTo(first);
    assertThat(id(post("bob", "/v1/messages", key))).isNotEqualTo(first);
    assertThat(id(post(ANONYMOUS, "/v1/messages", claimed))).isNotEqualTo(first);
  }
}
