package io.mailraft.node.access;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static io.mailraft.node.rig.TestNode.account;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.SuspendRequest;
import io.mailraft.api.admin.Target;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.Inbox;
import io.mailraft.node.rig.TestNode;
import io.mailraft.testkit.WebhookReceiver;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An account neither sees nor stops the blind copies of its mail (I12). */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class BlindCopiesTest {
  private static final String ARCHIVE = "all@vault.example";

  /** Archive whose host defers all mail. */
  private static final String BUSY_ARCHIVE = "busy@vault.example";

  private WebhookReceiver receiver;
  private TestNode node;
  private Customers customers;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    receiver = new WebhookReceiver();
    node =
        TestNode.in(directory)
            .script(SinkScript.atRecipient(BUSY_ARCHIVE, SinkAction.reply("451 4.2.0 Busy")))
            .start(
                """
                zones:
                  default: { $SINK }
                  chosen: { $SINK }
                selfService: { allowedNetworks: [127.0.0.1/32] }
                unsubscribe: { url: "https://unsubscribe.example.com" }
                quotas: { accounts: { small: { recipients: 2/day } } }
                rewriting:
                  copies:
                    - { to: all@vault.example, senderDomains: [shop.example, small.example] }
                    - { to: busy@vault.example, senderDomains: [watched.example, hurried.example] }
                """);
    customers = new Customers(node);
    for (String name : List.of("shop", "small", "watched")) {
      node.setAccount(account(name, name + ".example").setTrustRouting(true));
    }
    node.setAccount(account("auditor").addRoles(Role.READ));
  }

  @AfterAll
  void stop() throws Exception {
    node.close();
    receiver.close();
  }

  private JsonNode copy(String id) {
    return customers.get("auditor", "/v1/messages/" + id).at("/deliveries/1");
  }

  private void awaitCopy(String id, String state) throws Exception {
    Await.until(
        TIMEOUT, "a copy that is " + state, () -> copy(id).path("state").asText().equals(state));
  }

  private String requests(String path) {
    return receiver.requests().stream()
        .filter(request -> request.path().equals(path))
        .map(WebhookReceiver.Received::body)
        .collect(Collectors.joining("\n"));
  }

  /** Returns the event stream of an account, up to the first event of a message. */
  private String streamUntil(String account, String id) throws Exception {
    HttpResponse<Stream<String>> response =
        node.http()
            .client()
            .send(
                node.http().as(account).request("/v1/events?after=0").build(),
                HttpResponse.BodyHandlers.ofLines());
    try (Stream<String> lines = response.body()) {
      assertThat(response.statusCode()).isEqualTo(200);
      return lines.takeWhile(line -> !line.contains(id)).collect(Collectors.joining("\n"));
    }
  }

  @Test
  void i12_no_call_event_or_count_of_the_account_shows_a_copy() throws Exception {
    for (String format : List.of("standard", "resend", "mailgun", "ses")) {
      var _ =
          Customers.json(
              customers.http(
                  "watched",
                  "POST",
                  "/v1/webhooks",
                  "{'url': '%s', 'format': '%s'}".formatted(receiver.url("/" + format), format)));
    }
    String id = customers.send("watched", "ada@example.net", ", 'tags': ['watched']");
    String path = "/v1/messages/" + id;
    awaitCopy(id, "deferred");
    Await.until(
        TIMEOUT,
        "the delivery",
        () -> customers.delivery("watched", id).get("state").asText().equals("delivered"));

    for (String call :
        List.of(
            path, path + "/events", "/v1/messages", "/queued/deferred/default", "/message/" + id)) {
      assertThat(customers.http("watched", "GET", call, "").body())
          .as(call)
          .doesNotContain("vault");
    }
    JsonNode message = customers.get("watched", path);
    assertThat(message.get("recipients").asInt()).isOne();
    assertThat(message.has("ended")).isTrue();
    assertThat(customers.http("watched", "GET", "/message/" + id, "").statusCode()).isEqualTo(404);
    assertThat(
            customers
                .get("watched", path + "/events?limit=2")
                .get("events")
                .findValuesAsText("type"))
        .containsExactly("accepted", "delivered");
    for (String query : List.of("state=deferred", "recipient=" + BUSY_ARCHIVE)) {
      assertThat(customers.get("watched", "/v1/messages?" + query).get("messages")).isEmpty();
    }
    assertThat(customers.get("watched", "/counter/zone/default").at("/deferred").asInt(-1))
        .isZero();
    Await.until(
        TIMEOUT,
        "the counts",
        () -> customers.get("auditor", "/v1/statistics").at("/total/sum/deferred").asInt() > 0);
    JsonNode counts = customers.get("watched", "/v1/statistics").at("/total/sum");
    assertThat(counts.get("accepted").asInt()).isOne();
    assertThat(counts.get("deferred").asInt()).isZero();

    assertThat(customers.http("watched", "DELETE", "/message/" + id + "/2", "").statusCode())
        .isEqualTo(404);
    assertThat(customers.http("watched", "DELETE", path, "").body()).doesNotContain("vault");
    assertThat(
            customers
                .http(
                    "watched", "POST", path + "/complaint", "{'recipient': '" + BUSY_ARCHIVE + "'}")
                .statusCode())
        .isEqualTo(404);
    assertThat(copy(id).get("state").asText()).isEqualTo("deferred");
    assertThat(copy(id).get("copy").asBoolean()).isTrue();
    assertThat(customers.get("auditor", path + "/events").toString())
        .contains(BUSY_ARCHIVE, "\"copy\":true");

    String last = customers.send("watched", "bob@example.net", ", 'tags': ['watched']");
    assertThat(streamUntil("watched", last)).contains("ada@example.net").doesNotContain("vault");
    for (String account : List.of("watched", "auditor")) {
      Supplier<String> events =
          () -> customers.get(account, "/v3/watched.example/events?tags=watched").toString();
      Await.until(TIMEOUT, "the list of " + account, () -> events.get().contains(last));
      assertThat(events.get()).contains("ada@example.net").doesNotContain("vault");
    }
    for (String endpoint : List.of("/standard", "/resend", "/mailgun", "/ses")) {
      Await.until(TIMEOUT, "events at " + endpoint, () -> requests(endpoint).contains(last));
      assertThat(requests(endpoint))
          .contains("ada@example.net")
          .doesNotContain("vault", "\"recipients\":2");
    }
  }

  @Test
  void entries_of_the_account_do_not_stop_a_copy_which_has_no_link_to_unsubscribe()
      throws Exception {
    var _ =
        Customers.json(
            customers.http("shop", "POST", "/v1/suppressions", "{'address': 'vault.example'}"));
    // The archive is also a recipient, which must not take the place of the copy.
    String id = customers.send("shop", ARCHIVE, ", 'unsubscribeList': 'news'");
    awaitCopy(id, "delivered");
    assertThat(Inbox.text(node.inbox().awaitWith("id " + id))).doesNotContain("List-Unsubscribe");
    Await.until(
        TIMEOUT,
        "the suppression",
        () -> customers.delivery("shop", id).get("state").asText().equals("suppressed"));
  }

  @Test
  void the_zone_of_a_message_does_not_apply_to_its_copy() throws Exception {
    String id = customers.send("shop", "ada@example.net", ", 'zone': 'chosen'");
    awaitCopy(id, "delivered");
    assertThat(copy(id).get("zone").asText()).isEqualTo("default");
    assertThat(customers.delivery("shop", id).get("zone").asText()).isEqualTo("chosen");
  }

  @ParameterizedTest
  @CsvSource({"DELETE, /v1/messages/%s", "POST, /emails/%s/cancel", "DELETE, /message/%s/1"})
  void the_copy_of_scheduled_mail_waits_and_is_cancelled_with_it(String method, String path) {
    String id = customers.send("shop", "ada@example.net", ", 'sendAt': '20d'");
    assertThat(copy(id).get("state").asText()).isEqualTo("deferred");
    assertThat(Customers.json(customers.http("shop", method, path.formatted(id), "")).toString())
        .doesNotContain("vault");
    assertThat(copy(id).get("state").asText()).isEqualTo("cancelled");
  }

  @Test
  void the_copy_of_scheduled_mail_follows_its_new_time() throws Exception {
    String id = customers.send("shop", "ada@example.net", ", 'sendAt': '2d'");
    for (String time : List.of("20d", "1d")) {
      var _ =
          Customers.json(
              customers.http("shop", "PATCH", "/v1/messages/" + id, "{'sendAt': '" + time + "'}"));
      assertThat(copy(id).get("next"))
          .isNotNull()
          .isEqualTo(customers.delivery("shop", id).get("next"));
    }
    var _ = Customers.json(customers.http("shop", "PUT", "/message/" + id + "/1", ""));
    awaitCopy(id, "delivered");
  }

  @Test
  void the_copy_of_scheduled_mail_leaves_if_one_recipient_gets_it() throws Exception {
    String id =
        customers.send("shop", "ada@example.net", ", 'cc': 'bob@example.net', 'sendAt': '2d'");
    Supplier<String> state =
        () -> customers.get("auditor", "/v1/messages/" + id).at("/deliveries/2/state").asText();
    var _ = Customers.json(customers.http("shop", "DELETE", "/message/" + id + "/1", ""));
    assertThat(state.get()).isEqualTo("deferred");
    var _ = Customers.json(customers.http("shop", "PUT", "/message/" + id + "/2", ""));
    Await.until(TIMEOUT, "the copy", () -> state.get().equals("delivered"));
  }

  @Test
  void neither_the_deadline_of_its_message_nor_a_suspension_of_the_account_stops_a_copy()
      throws Exception {
    node.setAccount(account("hurried", "hurried.example"));
    String id = customers.send("hurried", "busy@vault.example", ", 'deliverBy': '3s'");
    Await.until(
        TIMEOUT,
        "the expiry",
        () -> customers.delivery("hurried", id).get("state").asText().equals("expired"));
    awaitCopy(id, "deferred");

    SuspendRequest suspension =
        SuspendRequest.newBuilder()
            .setTarget(Target.newBuilder().setAccount("hurried"))
            .setAuthor("test")
            .setReason("spam")
            .build();
    var _ = node.admin().call(ClusterGrpc.getSuspendMethod(), suspension, TIMEOUT);
    int attempts = copy(id).get("attempts").asInt();
    node.retry(id);
    Await.until(TIMEOUT, "another attempt", () -> copy(id).get("attempts").asInt() > attempts);
    awaitCopy(id, "deferred");
  }

  @Test
  void copies_do_not_use_the_quota_of_the_account() {
    var _ = customers.send("small", "ada@example.net", "");
    var _ = customers.send("small", "bob@example.net", "");
    assertThat(
            customers
                .http(
                    "small",
                    "POST",
                    "/v1/messages",
                    "{'from': 'app@small.example', 'to': 'eve@example.net', 'text': 'x'}")
                .statusCode())
        .isEqualTo(429);
  }
}
