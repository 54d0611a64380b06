package io.mailraft.node.access;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static io.mailraft.node.rig.TestNode.account;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.mailraft.api.admin.Role;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.HttpCaller;
import io.mailraft.node.rig.TestNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.security.KeyPairGenerator;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Old and new values in the audit log. Each secret of these tests contains {@link #SECRET}. */
@InTier(Tier.CLUSTER)
class AuditLogTest {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String SECRET = "S3CRET";
  private static final String DOCUMENT =
      """
      selfService: { maxDomains: 5, allowedNetworks: [127.0.0.1/32] }
      zones:
        default: { pool: [{ node: n1, warmup: auto }] }
      """;

  /** Audited methods that write no settings, but act, read, or begin a longer procedure. */
  private static final List<String> ACTIONS =
      List.of(
          "CreateLogin",
          "EndSessions",
          "BeginRestore",
          "RenewCertificate",
          "Probe",
          "ConfirmDocument",
          "RecoverShard",
          "SkipRecord",
          "CreateJoinToken",
          "RotateKeys",
          "ReadContent",
          "ChangeMessage",
          "CreateOperation",
          "RunOperation",
          "StopOperation",
          "AddSampleStatistics",
          "SearchLog",
          "SendTestMessage",
          "TestWebhook",
          "RetryWebhook",
          "ReplayWebhook",
          "ClearRefusedEvents");

  /** Methods whose changes need several nodes. {@code ChangeDescriptionTest} has their entries. */
  private static final List<String> OF_CLUSTERS = List.of("RemoveMember");

  /** Audited methods of the admin API by name. */
  private static final Map<String, Route> AUDITED = new HashMap<>();

  private static TestNode node;
  private static HttpCaller boss;

  private final Set<String> described = new HashSet<>();

  private record Route(String method, String path) {}

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    node = TestNode.in(directory).start(DOCUMENT);
    node.setAccount(account("boss").clearRoles().addRoles(Role.ADMIN));
    node.setAccount(account("helper").clearRoles().addRoles(Role.OPERATE));
    boss = node.http().as("boss");
    for (var path : json(boss.get("/v1/openapi.json")).get("paths").properties()) {
      for (var method : path.getValue().properties()) {
        if (method.getValue().path("description").asText().contains("recorded in the audit log.")) {
          String id = method.getValue().get("operationId").asText();
          AUDITED.put(
              id.substring(id.indexOf('_') + 1),
              new Route(method.getKey().toUpperCase(Locale.ROOT), path.getKey()));
        }
      }
    }
  }

  @AfterAll
  static void stop() throws IOException {
    node.close();
  }

  private static JsonNode json(HttpResponse<String> response) {
    assertThat(response.statusCode()).as(response.body()).isBetween(200, 201);
    try {
      return JSON.readTree(response.body());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static HttpResponse<String> send(String method, String body, String... variables) {
    Route route = AUDITED.getOrDefault(method, new Route("GET", "/unknown/" + method));
    String path = route.path();
    for (String variable : variables) {
      path = path.replaceFirst("\\{[^}]*}", variable);
    }
    return boss.send(route.method(), path, body.replace('\'', '"'));
  }

  private static JsonNode entries(String query) {
    HttpResponse<String> response = boss.get("/v1/admin/audit?" + query);
    assertThat(response.body()).doesNotContain(SECRET, "$v=19$m=", "$2y$10$");
    return json(response).path("entries");
  }

  /** Returns the last entry of a successful call. Those of failed calls are written later. */
  private static JsonNode last() {
    return entries("limit=20")
        .valueStream()
        .filter(entry -> entry.path("error").asText().isEmpty())
        .findFirst()
        .orElseThrow();
  }

  private static String summary() {
    return last().path("summary").asText();
  }

  /** Calls a method of the admin API, and returns the summary of its entry. */
  private String call(String method, String body, String... variables) {
    var _ = json(send(method, body, variables));
    String summary = summary();
    if (!summary.isEmpty()) {
      described.add(method);
    }
    return summary;
  }

  private static String document(String yaml) {
    return JSON.createObjectNode().put("yaml", yaml).put("force", true).toString();
  }

  private static JsonNode failed(String action) throws Exception {
    List<JsonNode> found = new ArrayList<>();
    Await.until(
        TIMEOUT,
        "a failed call: " + action,
        () ->
            found.addAll(
                entries("limit=3")
                    .valueStream()
                    .filter(entry -> entry.get("action").asText().equals(action))
                    .filter(entry -> !entry.path("error").asText().isEmpty())
                    .toList()));
    return found.getFirst();
  }

  @Test
  void each_method_that_writes_settings_says_what_it_has_changed() throws Exception {
    changeAccounts();
    changeDomains();
    changeSecretsAndSuppressions();
    changeDeliveries();
    described.addAll(ACTIONS);
    described.addAll(OF_CLUSTERS);
    assertThat(AUDITED.keySet())
        .as(
            "call a new method in this test, or add it to ACTIONS; see EntryKinds and AuditedChange")
        .containsExactlyInAnyOrderElementsOf(described);
  }

  private void changeAccounts() {
    assertThat(call("SetAccount", "{'account': {'roles': ['SEND']}, 'create': true}", "shop"))
        .isEqualTo("account shop added: roles: send; weight: 1");
    String admin = "{'account': {'roles': ['SEND', 'ADMIN'], 'weight': 5}%s}";
    assertThat(call("SetAccount", admin.formatted(", 'password': 'a long S3CRET'"), "shop"))
        .isEqualTo("account shop: roles: send -> send, admin; weight: 1 -> 5; password: set");
    assertThat(last().at("/changes/0/fields/1").toString())
        .isEqualTo("{'name':'weight','before':'1','after':'5','hidden':false}".replace('\'', '"'));
    assertThat(last().get("settings").asText()).isEqualTo("roles send,admin, weight 5");
    assertThat(call("SetAccount", admin.formatted(""), "shop")).isEqualTo("nothing changed");
    assertThat(call("SetAccount", admin.formatted(", 'password': 'another S3CRET'"), "shop"))
        .isEqualTo("account shop: password: changed");
    assertThat(call("UpdateAccount", "{'account': {'weight': 7}, 'fields': ['weight']}", "shop"))
        .isEqualTo("account shop: weight: 5 -> 7");
    assertThat(last().get("settings").asText()).isEqualTo("weight 7");

    JsonNode key = json(send("AddKey", "{'name': 'web', 'roles': ['MANAGE']}", "shop"));
    String id = key.at("/key/id").asText();
    assertThat(summary()).isEqualTo("key " + id + " (web) of shop added: name: web; roles: manage");
    HttpCaller web = node.http().withKey(key.get("secret").asText());
    String child = json(web.post("/v1/keys", "{'name': 'child'}")).get("id").asText();
    String hook = addWebhook(web);
    assertThat(call("RemoveKey", "", "shop", id).lines())
        .satisfiesExactly(
            line -> assertThat(line).startsWith("key " + id + " (web) of shop removed"),
            line -> assertThat(line).startsWith("key " + child + " (child) of shop removed"),
            line -> assertThat(line).startsWith("webhook " + hook + " of shop removed"));
    assertThat(call("AddKey", "{'ses': true}", "shop")).endsWith("added: roles: send; ses: true");

    String other = addWebhook(node.http().as("shop", "another S3CRET"));
    assertThat(call("RemoveWebhook", "", other))
        .startsWith("webhook " + other + " of shop removed");
    assertThat(call("ImportAccounts", "{'usersFile': 'old:$2y$10$" + "a".repeat(53) + "'}"))
        .startsWith("account old added: roles: ")
        .contains("password: <hidden>");
  }

  private static String addWebhook(HttpCaller owner) {
    String body =
        "{'url': 'http://127.0.0.1:%d/S3CRET?t=S3CRET', 'authorization': 'Bearer S3CRET'}"
            .formatted(node.http().port());
    return json(owner.post("/v1/webhooks", body)).get("id").asText();
  }

  private void changeDomains() throws Exception {
    assertThat(call("AddDomain", "{'name': 'shop.example', 'owners': {'accounts': ['shop']}}"))
        .startsWith("domain shop.example added: owners: shop; state: active")
        .contains("\nDKIM key ", " of shop.example added: algorithm: rsa; privateKey: <hidden>");
    assertThat(call("SetDomain", "{'owners': {'accounts': ['old']}}", "shop.example"))
        .startsWith("domain shop.example: owners: shop -> old");
    assertThat(call("SetDomain", "{'owners': {'accounts': ['old']}}", "shop.example"))
        .isEqualTo("nothing changed");
    String key = "{'domain': 'shop.example', 'selector': 'extra', 'algorithm': 'ed25519'}";
    assertThat(call("AddDkimKey", key))
        .startsWith("DKIM key extra of shop.example added: algorithm: ed25519");
    assertThat(call("RemoveDkimKey", "", "shop.example", "extra"))
        .startsWith("DKIM key extra of shop.example removed");
    byte[] privateKey =
        KeyPairGenerator.getInstance("Ed25519").generateKeyPair().getPrivate().getEncoded();
    String base64 = Base64.getEncoder().encodeToString(privateKey);
    var _ =
        node.addDkimKey(
            "shop.example",
            "imported",
            "-----BEGIN PRIVATE KEY-----\n" + base64 + "\n-----END PRIVATE KEY-----\n");
    assertThat(last().toString()).contains("state: signing").doesNotContain(base64);
    assertThat(call("RotateDkimKeys", "{}", "shop.example")).contains("of shop.example added");
    assertThat(call("RemoveAccount", "", "old"))
        .startsWith("account old removed")
        .contains("\ndomain shop.example: ", "state: active -> closed", "owners: old -> (not set)");
    assertThat(call("RemoveDomain", "", "shop.example")).startsWith("domain shop.example removed");
  }

  private void changeSecretsAndSuppressions() {
    assertThat(call("SetSecret", "{'value': 'S3CRETaa'}", "relay"))
        .isEqualTo("secret relay added: value: <hidden>");
    assertThat(call("SetSecret", "{'value': 'S3CRETbb'}", "relay"))
        .isEqualTo("secret relay: value: changed");
    assertThat(call("RemoveSecret", "", "relay")).startsWith("secret relay removed");
    String entry =
        "{'entries': [{'address': 'ada@example.net', 'account': 'shop', 'sinceMillis': 1000, 'source': 'desk', 'reason': '%s'}]}";
    assertThat(call("Add", entry.formatted("asked")))
        .startsWith("suppression ada@example.net of shop added: reason: asked");
    assertThat(call("Add", entry.formatted("moved")))
        .isEqualTo("suppression ada@example.net of shop: reason: asked -> moved");
    assertThat(call("Remove", entry.formatted(""))).contains("of shop removed: reason: moved");
    assertThat(call("Remove", entry.formatted(""))).isEqualTo("nothing changed");
    var _ = call("Add", entry.formatted("file"));
    assertThat(call("UndoImport", entry.formatted(""))).contains("of shop removed: reason: file");
  }

  private void changeDeliveries() throws Exception {
    String shop = "{'target': {'account': 'shop'}, 'reason': 'spam'}";
    assertThat(call("Suspend", shop))
        .isEqualTo("suspension of account shop added: author: boss; reason: spam");
    assertThat(call("Resume", shop)).startsWith("suspension of account shop removed");
    assertThat(call("Resume", shop)).isEqualTo("nothing changed");
    String selection = "{'selection': {'account': 'shop'}, 'reason': 'seen'}";
    assertThat(call("DismissAlerts", selection)).isEqualTo("nothing changed");
    assertThat(call("EndActions", selection)).isEqualTo("nothing changed");
    assertThat(call("Drain", "{'reason': 'disk', 'force': true}", "n1"))
        .isEqualTo("drain of node n1 added: author: boss; reason: disk");
    assertThat(call("Undrain", "{}", "n1")).startsWith("drain of node n1 removed");
    assertThat(call("SetReplicas", "{'replicas': 3}")).isEqualTo("cluster: replicas: 5 -> 3");
    assertThat(call("IncreaseShards", "{'shards': 2}")).isEqualTo("cluster: shards: 1 -> 2");

    node.apply(DOCUMENT);
    String source = json(boss.get("/v1/admin/warmups")).at("/warmUps/0/source").asText();
    String warmUp = "{'source': '" + source + "', 'receiver': 'other', 'reason': 'test'%s}";
    assertThat(call("SetWarmUp", warmUp.formatted(", 'step': 4")))
        .isEqualTo("warm-up of " + source + " to other: step: 1 -> 4");
    assertThat(call("HoldWarmUp", warmUp.formatted(""))).contains("held: false -> true");
    assertThat(call("ReleaseWarmUp", warmUp.formatted(""))).contains("held: true -> false");
    assertThat(call("ApplyDocument", document(DOCUMENT + "blocklistPause: 7h\n")))
        .isEqualTo("document: blocklistPause: (not set) -> 7h");
  }

  @Test
  void concurrent_changes_have_the_values_that_they_have_replaced() throws Exception {
    node.setAccount(account("race"));
    List<Callable<Integer>> calls = new ArrayList<>();
    for (int weight = 2; weight <= 9; weight++) {
      String body = "{'account': {'weight': %d}, 'fields': ['weight']}".formatted(weight);
      calls.add(() -> send("UpdateAccount", body, "race").statusCode());
    }
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      assertThat(threads.invokeAll(calls)).allMatch(status -> status.resultNow() == 200);
    }
    Map<String, String> next =
        entries("text=account%20race:%20weight")
            .valueStream()
            .map(entry -> entry.at("/changes/0/fields/0"))
            .collect(
                Collectors.toMap(
                    field -> field.get("before").asText(), field -> field.get("after").asText()));
    String weight = "1";
    for (int i = 0; i < calls.size(); i++) {
      weight = next.getOrDefault(weight, "no change from " + weight);
    }
    assertThat(json(boss.get("/v1/admin/accounts/race")).get("weight").asText()).isEqualTo(weight);
  }

  @Test
  void changes_of_customers_have_their_values() throws Exception {
    node.setAccount(account("own").addRoles(Role.MANAGE));
    HttpCaller own = node.http().as("own");
    String key = json(own.post("/v1/keys", "{'name': 'a'}")).get("id").asText();
    var _ = json(own.send("PATCH", "/v1/keys/" + key, "{\"priority\": \"low\"}"));
    assertThat(summary()).isEqualTo("key " + key + " (a) of own: priority: (not set) -> low");

    String hook = addWebhook(own);
    String origin = "http://127.0.0.1:" + node.http().port();
    assertThat(summary()).contains("url: " + origin + "/<hidden>; ", "authorization: true");
    String moved = "{\"url\": \"" + origin + "/S3CRET2\", \"tags\": [\"news\"]}";
    var _ = json(own.send("PATCH", "/v1/webhooks/" + hook, moved));
    assertThat(summary())
        .isEqualTo("webhook " + hook + " of own: url: changed; tags: (not set) -> news");
    var _ = json(own.delete("/v1/webhooks/" + hook));

    var _ = json(own.post("/v1/domains", "{'name': 'own.example'}"));
    assertThat(summary()).startsWith("domain own.example added: owners: own; state: pending");

    String ses = "{\"EmailAddress\": \"bo@example.net\", \"Reason\": \"BOUNCE\"}";
    var _ = json(own.send("PUT", "/v2/email/suppression/addresses", ses));
    assertThat(summary()).startsWith("suppression bo@example.net of own added");
    var _ = json(own.delete("/v3/own.example/bounces/bo@example.net"));
    assertThat(summary()).startsWith("suppression bo@example.net of own removed");
    assertThat(last().get("account").asText()).isEqualTo("own");
  }

  @Test
  void i13_an_import_has_one_entry_that_counts_what_it_lacks() throws Exception {
    int count = 12_000;
    node.setAccount(account("bulk").addRoles(Role.MANAGE));
    String csv =
        IntStream.range(0, count)
            .mapToObj(i -> "user" + i + "@example.net\n")
            .collect(Collectors.joining());
    var _ =
        json(
            node.http()
                .as("bulk")
                .send("POST", "/v1/suppressions.csv", csv, "Content-Type", "text/csv"));
    JsonNode entries = entries("account=bulk");
    assertThat(entries).hasSize(1);
    JsonNode entry = entries.get(0);
    assertThat(entry.get("target").asText()).isEqualTo("user0@example.net and 11999 more");
    int omitted = count - entry.get("changes").size();
    assertThat(entry.get("omittedChanges").asInt()).isEqualTo(omitted);
    assertThat(entry.get("summary").asText())
        .hasSizeLessThan(15_000)
        .endsWith("\nand " + omitted + " more changes");
  }

  @Test
  void secrets_in_wrong_places_stay_out_of_all_fields() throws Exception {
    node.apply(DOCUMENT);
    var _ = json(send("ApplyDocument", document(DOCUMENT + "# S3CRET\n")));
    assertThat(summary()).isEqualTo("document: comments or layout: changed");
    assertThat(send("ApplyDocument", document(DOCUMENT + "blocklistPause: S3CRET\n")).body())
        .contains(SECRET);
    assertThat(failed("apply document").get("error").asText())
        .isEqualTo("the document is invalid; see line 4");

    assertThat(send("SetSecret", "{'value': 'bmFtZQ=='}", "S3CRET+x").statusCode()).isEqualTo(400);
    var _ = failed("set secret");
    assertThat(send("ImportAccounts", "{'usersFile': 'ann:S3CRET'}").statusCode()).isEqualTo(400);
    var _ = failed("import accounts");
    String key = json(send("AddKey", "{'roles': ['OPERATE']}", "helper")).get("secret").asText();
    assertThat(send("RemoveKey", "", "helper", key).statusCode()).isEqualTo(404);
    assertThat(failed("remove key").toString()).doesNotContain(key);
  }

  @Test
  void only_admins_read_and_search_the_values() throws Exception {
    node.setAccount(account("limited").addNetworks("192.0.2.64/26"));
    HttpCaller helper = node.http().as("helper");
    assertThat(entries("text=networks:%20192.0.2.64")).hasSize(1);
    assertThat(json(helper.get("/v1/admin/audit?text=192.0.2.64")).path("entries")).isEmpty();
    assertThat(helper.get("/v1/admin/audit?text=limited").body())
        .contains("set account")
        .doesNotContain("192.0.2.64");
  }
}
