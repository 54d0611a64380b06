package io.mailraft.node.feedback;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.mailraft.api.StandardWebhooks;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.AddKeyRequest;
import io.mailraft.api.admin.ListRefusedEventsRequest;
import io.mailraft.api.admin.ListWebhooksRequest;
import io.mailraft.api.admin.RefusedEvent;
import io.mailraft.api.admin.RemoveAccountRequest;
import io.mailraft.api.admin.RemoveWebhookRequest;
import io.mailraft.api.admin.ReplayWebhookRequest;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.SetAccountRequest;
import io.mailraft.api.admin.WebhookInfo;
import io.mailraft.api.admin.WebhooksGrpc;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import io.mailraft.testkit.WebhookReceiver;
import io.mailraft.testkit.WebhookReceiver.Answer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Accounts that manage their own API keys and webhooks, on a real node. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SelfServiceTest {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String CAMPAIGN = "9f86b50d-0000-4000-8000-000000000001";

  private WebhookReceiver receiver;
  private TestNode node;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    receiver = new WebhookReceiver();
    receiver.script(request ->
        Answer.of(
            request.body().contains("poison") && request.path().equals("/strict") ? 422 : 200));
    node =
        TestNode.in(directory)
            .http("auth: { required: false, anyDomain: false }, anonymous: [send, read, operate]")
            .script(point ->
                switch (point.stage() == SessionStage.RCPT ? point.argument() : "") {
                  case "unknown@example.net" -> SinkAction.reply("550 5.1.1 No such user");
                  case "spam@example.net" -> SinkAction.reply("550 5.7.1 Message rejected as spam");
                  default -> SinkAction.PROCEED;
                })
            .start();
    node.setSecret("signing", StandardWebhooks.newSecret());
    apply("");
  }

  @AfterAll
  void stop() throws Exception {
    node.close();
    receiver.close();
  }

  private void apply(String endpoints) throws Exception {
    String document =
        """
        notifications: { default: [] }
        selfService: { maxKeys: 5, maxWebhooks: 3, allowedNetworks: [127.0.0.1/32] }
        webhooks:
          endpoints:
            operator: { url: "%s", secret: signing, headerFields: [X-Operator], accounts: [shop], allowedNetworks: [127.0.0.1/32] }
        """
                .formatted(receiver.url("/operator"))
            + endpoints;
    node.apply(document);
  }

  /** Creates an account, and returns a key with its roles. */
  private String account(String name, Role... roles) throws Exception {
    var _ =
        node.admin()
            .call(
                AccountsGrpc.getSetAccountMethod(),
                SetAccountRequest.newBuilder()
                    .setAccount(
                        AccountInfo.newBuilder()
                            .setName(name)
                            .setAnyDomain(true)
                            .addRoles(Role.MANAGE)
                            .addAllRoles(List.of(roles)))
                    .build(),
                TIMEOUT);
    return node.admin()
        .call(
            AccountsGrpc.getAddKeyMethod(),
            AddKeyRequest.newBuilder()
                .setAccount(name)
                .addRoles(Role.MANAGE)
                .addAllRoles(List.of(roles))
                .build(),
            TIMEOUT)
        .getSecret();
  }

  /** Makes a call with JSON in single quotes, and checks its status. */
  private JsonNode call(String key, int status, String method, String path, String body)
      throws Exception {
    HttpResponse<String> response =
        node.http().withKey(key).send(method, path, body.replace('\'', '"'));
    assertThat(response.statusCode())
        .as("%s %s: %s", method, path, response.body())
        .isEqualTo(status);
    return JSON.readTree(response.body());
  }

  private JsonNode webhook(String key, String path, String fields) throws Exception {
    return call(
        key, 201, "POST", "/v1/webhooks", "{'url': '" + receiver.url(path) + "'" + fields + "}");
  }

  private String send(String key, String recipient, String subject) throws Exception {
    String message =
        "{'from': 'shop@example.com', 'to': '%s', 'subject': '%s', 'text': 'x', 'messageId': '<1@example.com>', 'queuePriority': 'low', 'tags': ['a'], 'headers': {'X-Order': '17', 'X-Operator': 'o', 'X-Listmonk-Campaign': '%s'}}"
            .formatted(recipient, subject, CAMPAIGN);
    return call(key, 202, "POST", "/v1/messages", message).get("id").asText();
  }

  private List<JsonNode> events(String path) {
    List<JsonNode> events = new ArrayList<>();
    for (WebhookReceiver.Received request : receiver.requests()) {
      if (request.path().equals(path)) {
        try {
          JsonNode body = JSON.readTree(request.body());
          (body.has("data") ? body.get("data") : List.of(body)).forEach(events::add);
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
    }
    return events;
  }

  private List<JsonNode> awaitEvents(String path, int count) throws Exception {
    Await.until(TIMEOUT, count + " events at " + path, () -> events(path).size() >= count);
    return events(path);
  }

  private List<WebhookInfo> listed() throws Exception {
    return node.admin()
        .call(
            WebhooksGrpc.getListWebhooksMethod(), ListWebhooksRequest.getDefaultInstance(), TIMEOUT)
        .getWebhooksList();
  }

  @Test
  void events_describe_their_message_and_have_only_the_header_fields_of_their_endpoint()
      throws Exception {
    String shop = account("shop");
    String secret =
        webhook(shop, "/shop", ", 'events': ['accepted', 'bounced'], 'headerFields': ['X-Order']")
            .get("secret")
            .asText();
    var _ = webhook(shop, "/listmonk", ", 'format': 'listmonk', 'authorization': 'Basic YTpi'");
    var _ = send(account("neighbour"), "unknown@example.net", "foreign");
    var _ = send(shop, "unknown@example.net", "own");
    var _ = send(shop, "spam@example.net", "own");

    assertThat(awaitEvents("/shop", 4))
        .allSatisfy(event -> {
          assertThat(
                  Stream.of("account", "from", "subject", "messageId", "priority")
                      .map(name -> event.path(name).asText()))
              .containsExactly("shop", "shop@example.com", "own", "<1@example.com>", "low");
          assertThat(event.get("headers").toString()).isEqualTo("{\"x-order\":\"17\"}");
        })
        .extracting(event ->
            event.get("type").asText()
                + " "
                + event.get("recipient").asText()
                + " "
                + event.path("permanent").asText())
        .containsExactlyInAnyOrder(
            "accepted unknown@example.net ",
            "accepted spam@example.net ",
            "bounced unknown@example.net true",
            "bounced spam@example.net false");
    assertThat(awaitEvents("/operator", 1).getFirst().get("headers").toString())
        .isEqualTo("{\"x-operator\":\"o\"}");
    assertThat(awaitEvents("/listmonk", 2))
        .extracting(event ->
            event.get("email").asText()
                + " "
                + event.get("type").asText()
                + " "
                + event.get("campaign_uuid").asText())
        .containsExactlyInAnyOrder(
            "unknown@example.net hard " + CAMPAIGN, "spam@example.net soft " + CAMPAIGN);
    assertThat(request("/listmonk").headers()).containsEntry("authorization", "Basic YTpi");
    WebhookReceiver.Received signed = request("/shop");
    assertThat(signed.headers())
        .doesNotContainKey("authorization")
        .containsEntry(
            "webhook-signature",
            StandardWebhooks.sign(
                List.of(StandardWebhooks.key(secret)),
                signed.id(),
                Long.parseLong(signed.headers().getOrDefault("webhook-timestamp", "")),
                signed.body().getBytes(StandardCharsets.UTF_8)));
    assertThat(call(shop, 200, "GET", "/v1/webhooks", "").toString())
        .doesNotContain(secret, "YTpi", "/operator");
  }

  private WebhookReceiver.Received request(String path) {
    return receiver.requests().stream()
        .filter(request -> request.path().equals(path))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void webhooks_stay_within_the_limits_of_the_operator_and_end_with_their_account()
      throws Exception {
    String key = account("limited");
    String earlier = send(key, "ada@example.net", "earlier");
    Await.until(
        TIMEOUT,
        "the delivery",
        () -> node.http().withKey(key).get("/v1/messages/" + earlier).body().contains("delivered"));
    for (String fields :
        List.of(
            "'url': 'http://10.0.0.1/'",
            "'url': 'http://127.0.0.2:8080/'",
            "'url': 'http://example.com:25/'",
            "'url': 'http://example.com/', 'secret': 'signing'",
            "'url': 'http://example.com/', 'allowedNetworks': ['10.0.0.0/8']",
            "'url': 'http://example.com/', 'authorization': 'a\\r\\nb'",
            "'events': []")) {
      var _ = call(key, 400, "POST", "/v1/webhooks", "{" + fields + "}");
    }
    String id = webhook(key, "/old", ", 'authorization': 'Bearer x'").get("id").asText();
    String path = "/v1/webhooks/" + id;
    String second = webhook(key, "/old", "").get("id").asText();
    String third = webhook(key, "/old", "").get("id").asText();
    var _ = call(key, 409, "POST", "/v1/webhooks", "{'url': 'http://example.com/'}");
    var _ = call(key, 400, "PATCH", path, "{'url': 'http://example.com/'}");
    assertThat(
            call(key, 200, "PATCH", path, "{'url': '" + receiver.url("/tested") + "'}")
                .get("hasAuthorization")
                .asBoolean())
        .isTrue();
    assertThat(call(key, 200, "POST", path + "/test", "").get("accepted").asBoolean()).isTrue();
    assertThat(request("/tested").headers()).containsEntry("authorization", "Bearer x");
    var _ = call(key, 200, "DELETE", "/v1/webhooks/" + second, "");
    var _ =
        node.admin()
            .call(
                WebhooksGrpc.getRemoveWebhookMethod(),
                RemoveWebhookRequest.newBuilder().setName(third).build(),
                TIMEOUT);
    assertThat(listed())
        .filteredOn(info -> info.getAccount().equals("limited"))
        .extracting(WebhookInfo::getName)
        .containsExactly(id);

    String stranger = account("stranger", Role.ADMIN);
    for (String foreign : List.of(path, "/v1/webhooks/operator")) {
      var _ = call(stranger, 404, "PATCH", foreign, "{}");
      var _ = call(stranger, 404, "DELETE", foreign, "");
      var _ = call(stranger, 404, "POST", foreign + "/test", "");
      var _ = call(stranger, 404, "POST", foreign + "/retry", "");
      var _ = call(stranger, 404, "GET", foreign + "/refused", "");
      var _ = call(stranger, 404, "DELETE", foreign + "/refused", "");
    }
    assertThat(node.http().get("/v1/webhooks").statusCode()).isEqualTo(403);

    var _ =
        node.admin()
            .call(
                AccountsGrpc.getRemoveAccountMethod(),
                RemoveAccountRequest.newBuilder().setName("limited").build(),
                TIMEOUT);
    String heir = account("limited");
    assertThat(call(heir, 200, "GET", "/v1/webhooks", "").get("webhooks")).isEmpty();
    assertThat(listed()).extracting(WebhookInfo::getName).doesNotContain(id);
    String inherited = webhook(heir, "/heir", "").get("id").asText();
    var _ = send(heir, "ada@example.net", "later");
    List<JsonNode> first = awaitEvents("/heir", 2);
    var _ =
        node.admin()
            .call(
                WebhooksGrpc.getReplayWebhookMethod(),
                ReplayWebhookRequest.newBuilder().setName(inherited).setFromMillis(1).build(),
                TIMEOUT);
    assertThat(awaitEvents("/heir", 4))
        .as("a replay has no events of the removed account")
        .hasSameElementsAs(first);
    assertThat(List.of(events("/old"), events("/tested")).toString()).doesNotContain("later");
  }

  @Test
  void a_refused_event_is_listed_for_the_account_and_the_operator() throws Exception {
    String key = account("strict");
    String id = webhook(key, "/strict", ", 'events': ['accepted']").get("id").asText();
    String poison = send(key, "ada@example.net", "poison");
    var _ = send(key, "ada@example.net", "good");
    String path = "/v1/webhooks/" + id + "/refused";
    Await.until(
        TIMEOUT,
        "the event is set aside",
        () -> node.http().withKey(key).get(path).body().contains(poison));

    assertThat(
            node.admin()
                .call(
                    WebhooksGrpc.getListRefusedEventsMethod(),
                    ListRefusedEventsRequest.newBuilder().setName(id).build(),
                    TIMEOUT)
                .getEventsList())
        .extracting(RefusedEvent::getMessage)
        .containsExactly(poison);
    assertThat(call(key, 200, "DELETE", path, "").get("removed").asInt()).isEqualTo(1);
    assertThat(call(key, 200, "GET", path, "").get("events")).isEmpty();
  }

  @Test
  void a_key_cannot_create_change_or_remove_a_stronger_key() throws Exception {
    String full = account("keys", Role.READ);
    String fullPath =
        "/v1/keys/" + call(full, 200, "GET", "/v1/keys", "").at("/keys/0/id").asText();
    Instant until = Instant.now().plus(Duration.ofDays(1)).truncatedTo(ChronoUnit.SECONDS);
    var _ = call(full, 403, "POST", "/v1/keys", "{'roles': ['admin']}");
    String urgent = call(full, 201, "POST", "/v1/keys", "{'priority': 'high'}").get("id").asText();
    var _ = call(full, 200, "DELETE", "/v1/keys/" + urgent, "");
    JsonNode created =
        call(
            full,
            201,
            "POST",
            "/v1/keys",
            "{'roles': ['manage'], 'priority': 'low', 'until': '" + until + "'}");
    String weak = created.get("secret").asText();
    for (String stronger :
        List.of("{'roles': ['send', 'read']}", "{'until': '" + until.plusSeconds(1) + "'}")) {

      var _ = call(weak, 403, "POST", "/v1/keys", stronger);
      var _ = call(weak, 403, "PATCH", "/v1/keys/" + created.get("id").asText(), stronger);
    }
    for (String invalid :
        List.of("{'roles': []}", "{'until': '1970-01-01T00:00:00Z'}", "{'account': 'shop'}")) {
      var _ = call(weak, 400, "POST", "/v1/keys", invalid);
    }
    var _ =
        call(
            weak,
            403,
            "PATCH",
            fullPath,
            "{'roles': ['send'], 'priority': 'low', 'until': '" + until + "'}");
    var _ = call(weak, 403, "DELETE", fullPath, "");
    var _ = call(account("thief", Role.ADMIN), 404, "DELETE", fullPath, "");

    JsonNode child = call(weak, 201, "POST", "/v1/keys", "{}");
    assertThat(
            List.of(
                child.get("roles").toString(),
                child.get("priority").asText(),
                child.get("until").asText()))
        .containsExactly("[\"send\"]", "low", until.toString());
    String childPath = "/v1/keys/" + child.get("id").asText();
    assertThat(call(weak, 200, "PATCH", childPath, "{'name': 'web'}").get("name").asText())
        .isEqualTo("web");
    var _ = call(weak, 201, "POST", "/v1/keys", "{}");
    var _ = call(weak, 201, "POST", "/v1/keys", "{}");
    var _ = call(weak, 409, "POST", "/v1/keys", "{}");
    var _ = call(weak, 200, "DELETE", childPath, "");
    var _ = call(child.get("secret").asText(), 401, "GET", "/v1/keys", "");
  }

  @Test
  void the_changes_of_an_account_have_a_limited_rate() throws Exception {
    String key = account("restless");
    Await.until(
        TIMEOUT,
        "429",
        () -> node.http().withKey(key).send("DELETE", "/v1/keys/none", "").statusCode() == 429);
    var _ = call(account("calm"), 404, "DELETE", "/v1/keys/none", "");
  }

  @Test
  void a_thousand_endpoints_get_events_that_are_read_once() throws Exception {
    String key = account("popular");
    int endpoints = 999;
    int messages = 10;
    try (WebhookReceiver many = new WebhookReceiver()) {
      apply(
          IntStream.range(0, endpoints)
              .mapToObj(i ->
                  "    e%d: { url: \"%s\", secret: signing, events: delivered,%s allowedNetworks: [127.0.0.1/32] }\n"
                      .formatted(i, many.url("/" + i), i % 2 == 0 ? " accounts: popular," : ""))
              .collect(Collectors.joining()));
      awaitAll(many, endpoints, List.of(send(key, "ada@example.net", "first")));
      double before = eventsRead();
      List<String> ids = new ArrayList<>();
      for (int i = 0; i < messages; i++) {
        ids.add(send(key, "ada@example.net", "next"));
      }
      awaitAll(many, endpoints, ids);

      // Each message has the events accepted and delivered.
      assertThat(eventsRead() - before).isEqualTo(2 * messages);
      apply("");
    }
  }

  private static void awaitAll(WebhookReceiver many, int endpoints, List<String> ids)
      throws Exception {
    for (String id : ids) {
      Await.until(
          TIMEOUT.multipliedBy(3),
          "each endpoint has " + id,
          () ->
              many.requests().stream()
                      .filter(request -> request.body().contains(id))
                      .map(WebhookReceiver.Received::path)
                      .distinct()
                      .count()
                  == endpoints);
    }
  }

  private double eventsRead() {
    String name = "mailraft_webhook_events_read_total ";
    return node.http()
        .get("/metrics")
        .body()
        .lines()
        .filter(line -> line.startsWith(name))
        .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
        .findFirst()
        .orElseThrow();
  }
}
