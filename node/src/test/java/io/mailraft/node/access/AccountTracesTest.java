package io.mailraft.node.access;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static io.mailraft.node.rig.TestNode.account;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.fasterxml.jackson.databind.JsonNode;
import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.GetAccountRequest;
import io.mailraft.api.admin.ImportAccountsRequest;
import io.mailraft.api.admin.QuotaUse;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.SuspendRequest;
import io.mailraft.api.admin.Target;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.ingress.http.v1.OpenApi;
import io.mailraft.node.rig.TestNode;
import io.mailraft.testkit.SesSigner;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * An account calls every path of the served OpenAPI document, which includes the APIs of ZoneMTA
 * and Resend, and finds no trace of another account (I12).
 */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class AccountTracesTest {
  /** Part of the name, domains, zone, tag, subject and recipients of the other account. */
  private static final String MARK = "rival";

  private TestNode node;
  private Customers customers;
  private final List<String> foreignIds = new ArrayList<>();

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    node =
        TestNode.in(directory)
            .http("auth: { required: true }, allow: [127.0.0.1]")
            .script(SinkScript.at(SessionStage.RCPT, SinkAction.reply("451 4.2.0 Mailbox is busy")))
            .start(
"""
zones:
  default: { $SINK }
  rival-pool: { $SINK, senderDomains: [rival.example] }
quotas: { accounts: { outlet: { messages: 1/day } } }
""");
    customers = new Customers(node);
    node.setAccount(account("rival-parent").setOwnZone("rival-pool"));
    node.setAccount(
        account(MARK, "rival.example")
            .addZones("rival-pool")
            .addZones("default")
            .setTrustRouting(true));
    node.setAccount(account("spy").setTrustRouting(true));
    node.setAccount(account("auditor").addRoles(Role.READ));
    for (String zone : List.of("rival-pool", "default")) {
      String id =
          customers.send(
              MARK,
              "rival-client@example.net",
              ", 'subject': 'Offer of rival', 'tags': ['offer', 'rival'], 'zone': '%s'"
                  .formatted(zone));
      foreignIds.add(id);
      awaitDeferral(MARK, id);
    }
    var _ =
        Customers.json(
            customers.http(
                MARK,
                "POST",
                "/v1/suppressions",
                "{'address': 'rival-gone@example.net', 'reason': 'recipient_unknown'}"));
    assertThat(
            customers
                .http(MARK, "POST", "/v1/messages", "{'to': 'rival-refused@example.net'}")
                .statusCode())
        .isEqualTo(400);
    String ownId = customers.send("spy", "ada@example.net", ", 'tags': ['offer']");
    awaitDeferral("spy", ownId);
    // Mailgun's list omits the present second.
    Await.until(
        TIMEOUT,
        "the own events",
        () -> customers.get("spy", "/v3/spy.example/events").toString().contains("failed"));
  }

  private void awaitDeferral(String account, String id) throws Exception {
    Await.until(
        TIMEOUT,
        "a deferral",
        () -> customers.delivery(account, id).get("state").asText().equals("deferred"));
  }

  @AfterAll
  void stop() throws IOException {
    node.close();
  }

  private record Call(String method, String path) {}

  /** Returns all calls, with each value that could lead to the other account. */
  private List<Call> calls() throws Exception {
    Map<String, List<String>> values =
        Map.of(
            "id",
            foreignIds,
            "zone",
            List.of("default", "rival-pool"),
            "domain",
            List.of("example.net", "rival.example"),
            "address",
            List.of("rival-gone@example.net"),
            "type",
            List.of("active", "deferred"),
            "seq",
            List.of("1"));
    List<Call> calls = new ArrayList<>();
    for (String operation :
        OpenApi.parse(customers.http("spy", "GET", "/v1/openapi.json", "").body())
            .operations()
            .keySet()) {
      int space = operation.indexOf(' ');
      List<String> paths = List.of(operation.substring(space + 1));
      while (paths.getFirst().contains("{")) {
        String variable =
            paths
                .getFirst()
                .substring(paths.getFirst().indexOf('{'), paths.getFirst().indexOf('}') + 1);
        List<String> choices =
            values.getOrDefault(variable.substring(1, variable.length() - 1), List.of(MARK));
        paths =
            paths.stream()
                .flatMap(path -> choices.stream().map(choice -> path.replace(variable, choice)))
                .toList();
      }
      paths.forEach(path ->
          calls.add(new Call(operation.substring(0, space).toUpperCase(Locale.ROOT), path)));
    }
    for (String query :
        List.of(
            "/v1/messages?tag=offer",
            "/v1/messages?recipient=@example.net",
            "/v1/estimate?tag=offer",
            "/v1/refused-submissions?address=@example.net",
            "/v3/rival.example/events?tags=offer&ascending=yes",
            "/v1/suppressions?account=rival")) {
      calls.add(new Call("GET", query));
    }
    return calls;
  }

  /** Returns the traces in the response to a call. What the call itself names is no trace. */
  private List<String> traces(String account, Call call) throws Exception {
    // The links to Mailgun's pages repeat the domain of the call.
    String body = body(account, call).replace("/v3/rival.example/", "");
    return Stream.concat(Stream.of(MARK), foreignIds.stream())
        .filter(trace ->
            body.contains(trace) && (!call.path().contains(trace) || body.startsWith("200")))
        .map(trace -> call + ": " + body)
        .toList();
  }

  /**
   * Returns status and body. A stream of events is read until it has an event of the account that
   * looks.
   */
  private String body(String account, Call call) throws Exception {
    if (!call.path().startsWith("/v1/events")) {
      HttpResponse<String> response =
          customers.http(
              account, call.method(), call.path(), call.method().equals("GET") ? "" : "{}");
      return response.statusCode() + " " + response.body();
    }
    HttpRequest request = node.http().as(account).request(call.path()).build();
    HttpResponse<Stream<String>> response =
        node.http().client().send(request, HttpResponse.BodyHandlers.ofLines());
    var _ = customers.send(MARK, "rival-later@example.net", "");
    String last = customers.send("spy", "ada@example.net", ", 'sendAt': '1d'");
    try (Stream<String> lines = response.body()) {
      assertThat(response.statusCode()).as("%s", call).isEqualTo(200);
      return "200 "
          + lines.takeWhile(line -> !line.contains(last)).collect(Collectors.joining("\n"));
    }
  }

  @Test
  void i12_no_path_shows_a_trace_of_another_account_or_changes_its_data() throws Exception {
    List<Call> calls = calls();
    assertThat(calls).hasSizeGreaterThan(100);
    List<String> traces = new ArrayList<>();
    for (Call call : calls) {

      traces.addAll(traces("spy", call));
    }

    assertThat(traces).isEmpty();
    for (String id : foreignIds) {
      assertThat(customers.get(MARK, "/v1/messages/" + id + "/events").findValuesAsText("type"))
          .containsExactly("accepted", "deferred");
    }
    assertThat(customers.get(MARK, "/v1/suppressions").toString()).contains("rival-gone");
  }

  @Test
  void i12_signed_calls_of_ses_show_no_trace_of_another_account_and_change_no_data()
      throws Exception {
    JsonNode key =
        Customers.json(
            customers.http("spy", "POST", "/v1/keys", "{'ses': true, 'roles': ['manage']}"));
    SesSigner spy = new SesSigner(key.get("id").asText(), key.get("secret").asText());
    List<String> successes = new ArrayList<>();
    for (Call call : calls()) {
      if (call.path().startsWith("/v2/email/")) {
        String url = node.http().url() + call.path();
        HttpResponse<String> response =
            node.http().send(spy.sign(call.method(), url, "", Instant.now()).build());
        assertThat(response.statusCode()).as("%s", call).isIn(200, 400, 404);
        if (response.statusCode() == 200) {
          successes.add(call.path());
          assertThat(response.body()).doesNotContain(MARK);
        }
      }
    }

    assertThat(successes)
        .containsExactlyInAnyOrder("/v2/email/account", "/v2/email/suppression/addresses");
    assertThat(customers.get(MARK, "/v1/suppressions").toString()).contains("rival-gone");
  }

  @Test
  void the_search_for_traces_finds_them_with_the_role_read() throws Exception {
    for (String path :
        List.of(
            "/zones",
            "/v1/messages",
            "/queued/deferred/default",
            "/v1/events",
            "/v3/example.com/events",
            "/v1/refused-submissions")) {
      assertThat(traces("auditor", new Call("GET", path))).as(path).isNotEmpty();
    }
  }

  @Test
  void counts_and_errors_cover_only_the_own_mail() throws Exception {
    node.setAccount(account("idle").setTrustRouting(true));
    assertThat(customers.get("idle", "/zones"))
        .hasToString("[{\"name\":\"default\",\"active\":0,\"deferred\":0,\"held\":0}]");
    assertThat(customers.get(MARK, "/counter/zone/default").get("deferred").asInt()).isEqualTo(1);
    assertThat(errorOfZone("rival-pool"))
        .isEqualTo(errorOfZone("other-pool"))
        .contains("unknown zone");
  }

  private String errorOfZone(String zone) {
    return (customers
                .http(
                    "idle",
                    "POST",
                    "/v1/messages",
                    "{'from': 'app@idle.example', 'to': 'ada@example.net', 'text': 'Hello', 'zone': '%s'}"
                        .formatted(zone))
                .body()
            + customers.http("idle", "GET", "/counter/zone/" + zone, "").body())
        .replace(zone, "");
  }

  @Test
  void a_later_account_with_the_same_name_inherits_nothing() throws Exception {
    node.setAccount(account("shop"));
    String id = customers.send("shop", "earlier@example.net", "");
    var _ =
        Customers.json(
            customers.http(
                "shop", "POST", "/v1/suppressions", "{'address': 'earlier-gone@example.net'}"));
    assertThat(
            customers
                .http("shop", "POST", "/v1/messages", "{'to': 'earlier@example.net'}")
                .statusCode())
        .isEqualTo(400);
    Await.until(
        TIMEOUT,
        "the event",
        () -> customers.get("shop", "/v3/shop.example/events").toString().contains("earlier"));
    node.removeAccount("shop");

    node.setAccount(account("shop"));

    assertThat(customers.http("shop", "GET", "/v1/messages/" + id, "").statusCode()).isEqualTo(404);
    for (String path :
        List.of(
            "/v1/messages",
            "/v1/suppressions",
            "/v3/shop.example/events",
            "/queued/deferred/default",
            "/v1/refused-submissions")) {
      assertThat(customers.get("shop", path).toString()).as(path).doesNotContain("earlier");
    }
  }

  @Test
  void a_later_imported_account_is_not_limited_by_the_domains_of_an_earlier_one() throws Exception {
    ImportAccountsRequest file =
        ImportAccountsRequest.newBuilder()
            .setUsersFile("legacy:$2y$05$0ulfXbYkXRXKmUlmEc0Ma.OXZTXwRPrHGgjCTu6N7Sl/GZ3S7mnf2\n")
            .build();
    GetAccountRequest legacy = GetAccountRequest.newBuilder().setName("legacy").build();
    var _ = node.admin().call(AccountsGrpc.getImportAccountsMethod(), file, TIMEOUT);
    node.addDomain("legacy.example", "legacy");
    assertThat(
            node.admin()
                .call(AccountsGrpc.getGetAccountMethod(), legacy, TIMEOUT)
                .getOwnDomainsOnly())
        .isTrue();
    node.removeAccount("legacy");

    var _ = node.admin().call(AccountsGrpc.getImportAccountsMethod(), file, TIMEOUT);

    assertThat(
            node.admin()
                .call(AccountsGrpc.getGetAccountMethod(), legacy, TIMEOUT)
                .getOwnDomainsOnly())
        .isFalse();
  }

  private int statusOfMessage(String account) {
    return customers
        .http(
            account,
            "POST",
            "/v1/messages",
            "{'from': 'app@outlet.example', 'to': 'ada@example.net', 'text': 'Hello'}")
        .statusCode();
  }

  @Test
  void a_later_account_with_the_same_name_has_its_whole_quota() throws Exception {
    node.setAccount(account("outlet"));
    Await.until(TIMEOUT, "the end of the quota", () -> statusOfMessage("outlet") == 429);
    node.removeAccount("outlet");
    node.setAccount(account("outlet"));

    assertThat(
            node.admin()
                .call(
                    ClusterGrpc.getQuotaMethod(),
                    io.mailraft.api.admin.QuotaRequest.newBuilder().setName("outlet").build(),
                    TIMEOUT)
                .getUsesList())
        .extracting(QuotaUse::getName, QuotaUse::getUsed)
        .containsExactly(tuple("outlet", 0L));
    assertThat(customers.send("outlet", "ada@example.net", "")).isNotEmpty();
  }

  @Test
  void the_suspension_of_an_account_ends_with_it() throws Exception {
    node.setAccount(account("banned"));
    var _ =
        node.admin()
            .call(
                ClusterGrpc.getSuspendMethod(),
                SuspendRequest.newBuilder()
                    .setTarget(Target.newBuilder().setAccount("banned"))
                    .setAuthor("test")
                    .setReason("spam")
                    .build(),
                TIMEOUT);
    node.setAccount(account("banned").setWeight(2));
    node.removeAccount("banned");

    assertThat(node.problems()).noneMatch(problem -> problem.contains("banned"));
    node.setAccount(account("banned"));
    assertThat(customers.send("banned", "ada@example.net", "")).isNotEmpty();
  }
}
