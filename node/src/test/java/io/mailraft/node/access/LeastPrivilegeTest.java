package io.mailraft.node.access;

import static io.mailraft.node.access.Provider.json;
import static io.mailraft.node.access.Provider.send;
import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static io.mailraft.node.rig.TestNode.account;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.mailraft.api.admin.AddKeyResponse;
import io.mailraft.api.admin.Role;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.HttpCaller;
import io.mailraft.node.rig.SmtpSender;
import io.mailraft.node.rig.TestNode;
import io.mailraft.runtime.text.AsciiCase;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** What keys, untrusted accounts and operators can do on the ports of a provider. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class LeastPrivilegeTest {
  private static final String LATER = ", 'sendAt': '30d'";

  private TestNode node;
  private Provider provider;
  private HttpCaller operator;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    node =
        TestNode.in(directory)
            .http("loopbackRights: [send]")
            .start(
                Provider.DOCUMENT
                    + """
                    consoleListener: { $LISTEN }
                    console: { passwords: false }
                    """);
    provider = new Provider(node);
    operator =
        provider
            .customer(account("root").clearRoles().addRoles(Role.ADMIN))
            .onPort(node.config().consoleListener().orElseThrow().listen().port());
  }

  @AfterAll
  void stop() throws Exception {
    node.close();
  }

  private static String id(HttpResponse<String> response) {
    return json(response).get("id").asText();
  }

  private HttpCaller withKey(JsonNode key) {
    return node.http().withKey(key.get("secret").asText());
  }

  @Test
  void i12_a_new_key_only_sends_and_reads_the_state_of_its_own_submissions() throws Exception {
    HttpCaller shop = provider.customer(account("shop", "shop.example"));
    HttpCaller blog = node.http().withKey(provider.key("shop").getSecret());
    String reset = id(send(shop, "shop.example", LATER));
    String own = id(send(blog, "shop.example", LATER));
    Set<String> status =
        Set.of("/v1/messages/{id}", "/v1/messages/{id}/events", "/emails/{id}", "/message/{id}");
    for (String path : status) {
      assertThat(json(blog.get(path.replace("{id}", own))).toString())
          .doesNotContain("secret text");
      assertThat(blog.get(path.replace("{id}", reset)).statusCode()).as(path).isEqualTo(404);
    }
    assertThat(shop.get("/fetch/" + own).body()).contains("secret text");

    // The document has all calls, so this also covers later ones.
    List<String> open = new ArrayList<>();
    for (Map.Entry<String, JsonNode> path :
        json(blog.get("/v1/openapi.json")).get("paths").properties()) {
      String filled = path.getKey().replace("{id}", own).replaceAll("\\{[^}]*}", "1");
      for (String method : List.of("GET", "POST", "PUT", "PATCH", "DELETE")) {
        if (path.getValue().has(AsciiCase.lower(method))
            && !filled.startsWith("/v1/admin/")
            && !filled.equals("/v1/session")
            && !(method.equals("GET") && status.contains(path.getKey()))
            && blog.send(method, filled, "").statusCode() != 403) {
          open.add(method + " " + path.getKey());
        }
      }
    }
    assertThat(open)
        .containsExactlyInAnyOrder(
            "POST /v1/messages",
            "POST /v1/messages/batch",
            "POST /send",
            "POST /send-raw",
            "POST /",
            "POST /v2/email/outbound-emails",
            "POST /v3/{domain}/messages",
            "POST /v3/{domain}/messages.mime",
            "POST /emails",
            "POST /emails/batch",
            "GET /v1/account",
            "GET /v2/email/account",
            "GET /v1/openapi.json",
            "GET /healthz",
            "GET /readyz",
            "GET /metrics");
  }

  @Test
  void i12_a_bound_key_cannot_leave_its_domains_and_networks() throws Exception {
    HttpCaller account = provider.customer(account("bound", "bound.example", "other.example"));
    JsonNode key =
        json(
            account.post(
                "/v1/keys",
                "{'roles': ['manage'], 'domains': ['blog.bound.example'], 'networks': ['127.0.0.0/8']}"));
    HttpCaller bound = withKey(key);
    for (HttpCaller client : List.of(bound, withKey(json(bound.post("/v1/keys", "{}"))))) {
      assertThat(send(client, "blog.bound.example", "").statusCode()).isEqualTo(202);
      assertThat(send(client, "bound.example", "").body())
          .contains("The API key cannot send mail from bound.example");
    }
    for (String wider :
        List.of(
            "{'domains': []}",
            "{'domains': ['bound.example']}",
            "{'networks': []}",
            "{'networks': ['126.0.0.0/7']}")) {
      assertThat(bound.post("/v1/keys", wider).statusCode()).as(wider).isEqualTo(403);
      assertThat(
              bound
                  .send("PATCH", "/v1/keys/" + key.get("id").asText(), wider.replace('\'', '"'))
                  .statusCode())
          .as(wider)
          .isEqualTo(403);
    }
    assertThat(bound.get("/v1/domains").body()).doesNotContain("other.example");
    assertThat(
            send(
                    withKey(json(account.post("/v1/keys", "{'networks': ['192.0.2.0/24']}"))),
                    "bound.example",
                    "")
                .statusCode())
        .isEqualTo(403);
  }

  @Test
  void i12_what_a_leaked_key_has_created_is_removed_with_it_also_behind_other_keys()
      throws Exception {
    HttpCaller owner = provider.customer(account("leaky", "leaky.example"));
    String url = "{'url': 'http://127.0.0.1:9999/events', 'events': ['complained']}";
    String kept = id(owner.post("/v1/webhooks", url));
    String redirected = id(owner.post("/v1/webhooks", url));
    AddKeyResponse leaked = provider.key("leaky", Role.MANAGE);
    JsonNode middle =
        json(node.http().withKey(leaked.getSecret()).post("/v1/keys", "{'roles': ['manage']}"));
    HttpCaller thief = withKey(json(withKey(middle).post("/v1/keys", "{'roles': ['manage']}")));
    json(thief.delete("/v1/keys/" + middle.get("id").asText() + "?keepCreated=true"));
    String added = id(thief.post("/v1/webhooks", url));
    json(
        thief.send("PATCH", "/v1/webhooks/" + redirected, "{\"url\": \"http://127.0.0.1:9998/\"}"));
    provider.prove(thief, "spam.example");
    String spam = id(send(node.http().withKey(leaked.getSecret()), "leaky.example", LATER));
    String wanted = id(send(owner, "leaky.example", LATER));

    assertThat(owner.get("/v1/keys").body()).contains(added, "domain spam.example");
    assertThat(
            json(owner.delete("/v1/keys/" + leaked.getKey().getId() + "?removeDomains=true"))
                .get("alsoRemoved"))
        .hasSize(4);

    assertThat(thief.get("/v1/account").statusCode()).isEqualTo(401);
    assertThat(owner.get("/v1/webhooks").body()).contains(kept).doesNotContain(added, redirected);
    assertThat(owner.get("/v1/domains").body())
        .contains("leaky.example")
        .doesNotContain("spam.example");
    assertThat(
            operator
                .post(
                    "/v1/admin/deliveries",
                    "{'selection': {'apiKeys': ['" + leaked.getKey().getId() + "']}}")
                .body())
        .contains(spam)
        .doesNotContain(wanted);
  }

  @Test
  void an_account_reads_its_quota_and_why_it_is_suspended() throws Exception {
    HttpCaller small =
        provider.customer(account("small", "small.example").addQuota("bytes=20KiB/day"));
    assertThat(send(small, "small.example", "").statusCode()).isEqualTo(202);
    var large = send(small, "small.example", ", 'html': '" + "x".repeat(30_000) + "'");
    assertThat(large.statusCode()).as("no retry can succeed").isEqualTo(403);
    assertThat(large.body()).contains("quota of 20 kibibytes per day").doesNotContain("try again");
    assertThat(send(small, "small.example", "").statusCode()).isEqualTo(202);
    json(
        operator.post(
            "/v1/admin/suspensions",
            "{'target': {'account': 'small'}, 'reason': 'unpaid invoice'}"));
    JsonNode own = json(small.get("/v1/account"));
    assertThat(own.at("/suspension/reason").asText()).isEqualTo("unpaid invoice");
    assertThat(own.get("quotas").findValuesAsText("limit"))
        .containsExactly("1000", "5000", "20", "60");
    assertThatThrownBy(() -> node.setAccount(account("small").addQuota("bytes=many")))
        .hasMessageContaining("like 2GiB/day");
  }

  /** Returns the refused submissions with an address, as lines. */
  private static List<String> refused(HttpCaller client, String address) {
    List<String> lines = new ArrayList<>();
    for (JsonNode row :
        json(client.get("/v1/refused-submissions?address=" + address)).get("submissions")) {
      lines.add(
          "%s %s %s %s"
              .formatted(
                  row.path("account").asText("-"),
                  row.get("from").asText(),
                  row.get("to").toString().replace("\"", ""),
                  row.get("reply").asText()));
    }
    return lines;
  }

  private static void assertRefused(HttpCaller client, String address, String start) {
    assertThat(refused(client, address)).as(address).singleElement().asString().startsWith(start);
  }

  @Test
  void an_account_finds_what_was_refused_at_each_smtp_command() throws Exception {
    HttpCaller own = provider.customer(account("cron", "cron.example"));
    try (SmtpClientSession session = node.smtp().as("cron").connect()) {
      session.raw(
          "MAIL FROM:<root@web1.example>\r\nRCPT TO:<a@smtp.example>\r\nRCPT TO:<b@smtp.example>\r\n"
              .getBytes(StandardCharsets.US_ASCII));
      session.flush();
      assertThat(List.of(session.reply(), session.reply(), session.reply()))
          .extracting(SmtpClientSession.Reply::code)
          .containsExactly(550, 503, 503);
      assertRefused(
          own,
          "b@smtp.example",
          "cron root@web1.example [b@smtp.example,a@smtp.example] 550 5.7.1");
      assertRefused(
          own,
          "root@web1.example",
          "cron root@web1.example [a@smtp.example,b@smtp.example] 550 5.7.1");

      session.command("MAIL FROM:<large@cron.example> SIZE=30000000");
      assertRefused(own, "large@cron.example", "cron large@cron.example [] 552");

      session.command("MAIL FROM:<a@cron.example>");
      session.command("RCPT TO:<c@smtp.example> COLOR=red");
      assertRefused(own, "c@smtp.example", "cron a@cron.example [c@smtp.example] 555");
      session.command("RCPT TO:<d@smtp.example>");
      session.command("BDAT 3 LAST\r\n\0");
      assertRefused(own, "d@smtp.example", "cron a@cron.example [d@smtp.example] 554 5.6.0 NUL");

      SmtpSender.send(session, "<a@cron.example>", "e@smtp.example", "From: a@foreign.example");
      assertRefused(own, "e@smtp.example", "cron a@cron.example [e@smtp.example] 550 5.7.1");
      var _ =
          SmtpSender.id(
              SmtpSender.send(
                  session, "<a@cron.example>", "f@smtp.example", "From: a@cron.example"));
      assertThat(refused(own, "f@smtp.example")).isEmpty();
    }
    assertThat(operator.get("/v1/admin/deliveries/by-recipient?recipient=d@smtp.example").body())
        .contains("\"cron\"", "NUL in the content");
  }

  @Test
  void an_account_finds_what_each_http_call_has_refused() throws Exception {
    HttpCaller own = provider.customer(account("app", "app.example"));
    String mail = "{'from': 'a@%s.example', 'to': '%s@http.example', 'subject': 'x', 'text': 'x'}";
    for (String path : List.of("v1/messages", "send", "emails")) {
      own.post("/" + path, mail.formatted("foreign", path));
      assertRefused(
          own,
          path + "@http.example",
          "app a@foreign.example [" + path + "@http.example] 403 Forbidden: ");
    }
    own.send(
        "POST",
        "/send-raw",
        "From: a@app.example\nFrom: b@app.example\nTo: raw@http.example\n\nx",
        "Content-Type",
        "message/rfc822");
    assertRefused(own, "raw@http.example", "app a@app.example [raw@http.example] 400 ");
    own.post(
        "/v1/messages",
        "{'color': 'red', 'from': 'A <a@app.example>', 'cc': [{'name': 'B', 'address': 'invalid@http.example'}]}");
    assertRefused(
        own, "invalid@http.example", "app a@app.example [invalid@http.example] 400 InvalidField: ");

    json(
        own.post(
            "/v1/messages/batch",
            "[%s, %s, {'to': 'three@http.example'}]"
                .formatted(mail.formatted("app", "one"), mail.formatted("foreign", "two"))));
    assertThat(refused(own, "one@http.example")).isEmpty();
    assertRefused(own, "two@http.example", "app a@foreign.example [two@http.example] 403 ");
    assertRefused(own, "three@http.example", "app  [three@http.example] 400 ");
    own.post(
        "/emails/batch",
        "[%s, %s]".formatted(mail.formatted("foreign", "cause"), mail.formatted("app", "unsent")));
    assertRefused(own, "unsent@http.example", "app a@app.example [unsent@http.example] 403 ");

    json(
        operator.post(
            "/v1/admin/suspensions", "{'target': {'account': 'app'}, 'reason': 'unpaid'}"));
    Await.until(
        TIMEOUT,
        "the address in an unread body",
        () ->
            own.post("/v1/messages", mail.formatted("app", "unread")).statusCode() == 429
                && !refused(own, "unread@http.example").isEmpty());
    assertRefused(
        own,
        "unread@http.example",
        "app a@app.example [unread@http.example] 429 AccountSuspended: ");
  }

  @Test
  void a_flood_of_refusals_writes_nothing_to_the_queue() throws Exception {
    node.setAccount(account("flood", "flood.example"));
    int refusals = 1_000;
    try (SmtpClientSession session = node.smtp().as("flood").connect()) {
      long before = appliedEntries();
      for (int i = 0; i < refusals; i++) {
        assertThat(session.command("MAIL FROM:<" + i + "@foreign.example>").code()).isEqualTo(550);
      }
      assertRefused(operator, "999@foreign.example", "flood 999@foreign.example [] 550");
      // Periodic tasks write a few entries.
      assertThat(appliedEntries() - before).isLessThan(refusals / 4);
    }
  }

  private long appliedEntries() {
    List<JsonNode> indexes = json(operator.get("/v1/admin/status")).findValues("appliedIndex");
    assertThat(indexes).isNotEmpty();
    return indexes.stream().mapToLong(JsonNode::asLong).sum();
  }

  @Test
  void untrusted_accounts_get_the_safe_values() throws Exception {
    assertThat(send(provider.customer(account("new")), "free.example", "").statusCode())
        .isEqualTo(403);
    node.setAccount(account("stranger", "stranger.example"));
    SmtpSender smtp = node.smtp().as("stranger");
    assertThat(smtp.send("", "ada@example.net", "From: a@stranger.example").text())
        .contains("null sender");
    try (SmtpClientSession session = smtp.connect()) {
      assertThat(session.command("MAIL FROM:<a@stranger.example> SIZE=30000000").code())
          .isEqualTo(552);
    }
  }

  @Test
  void i12_a_client_without_an_account_cannot_use_the_domain_of_a_customer() throws Exception {
    node.setAccount(account("victim", "victim.example"));
    node.addDomain("operator.example");
    SmtpSender smtp = node.smtp();
    String to = "ada@example.net";
    for (String forged : List.of("ceo@victim.example", "ceo@mail.VICTIM.example")) {
      assertThat(smtp.send(forged, to, "From: a@operator.example").code()).isEqualTo(550);
      for (String sender : List.of("", "a@operator.example")) {
        for (String field : List.of("From: ", "Sender: ", "From: a@operator.example, ")) {
          assertThat(smtp.send(sender, to, field + forged).text()).contains("reserved");
        }
      }
    }
    assertThat(smtp.send("", to, "From: ceo@victim.example x").text()).contains("invalid domain");
    assertThat(send(node.http(), "victim.example", "").statusCode()).isEqualTo(403);

    for (String own : List.of("a@operator.example", "a@host.example")) {
      assertThat(smtp.send(own, to, "From: " + own).code()).isEqualTo(250);
    }
    assertThat(smtp.send("root", to, "From: root (Cron Daemon)").code()).isEqualTo(250);
  }

  @Test
  void i12_waiting_mail_without_an_account_gets_no_signature_of_a_later_customer()
      throws Exception {
    String id = id(send(node.http(), "later.example", LATER));
    String own = id(send(node.http(), "own.example", LATER));
    node.setAccount(account("later", "later.example"));
    for (String domain : List.of("later.example", "own.example")) {
      node.addDkimKey(domain, "s1", Base64.getEncoder().encodeToString(new byte[32]));
    }
    for (String each : List.of(id, own)) {
      json(
          operator.send("PATCH", "/v1/messages/" + each, "{\"sendAt\": \"2020-01-01T00:00:00Z\"}"));
    }
    assertThat(Provider.signers(node.inbox().awaitWith(own))).containsExactly("own.example");
    assertThat(Provider.signers(node.inbox().awaitWith(id))).isEmpty();
  }

  @Test
  void i12_an_open_transaction_ends_with_its_account() throws Exception {
    node.setAccount(account("gone").setAnyDomain(true));
    try (SmtpClientSession session = node.smtp().as("gone").connect()) {
      session.command("MAIL FROM:<a@gone.example>");
      session.command("RCPT TO:<ada@example.net>");
      assertThat(session.command("DATA").code()).isEqualTo(354);
      node.removeAccount("gone");
      assertThat(session.command("Subject: x\r\n\r\n.").text()).contains("changed or removed");
    }
  }

  @Test
  void i12_a_name_selects_only_the_mail_of_the_account_that_has_it_now() throws Exception {
    String old =
        id(send(provider.customer(account("reused", "reused.example")), "reused.example", LATER));
    node.removeAccount("reused");
    String current =
        id(send(provider.customer(account("reused", "reused.example")), "reused.example", LATER));
    assertThat(
            operator.post("/v1/admin/deliveries", "{'selection': {'accounts': ['reused']}}").body())
        .contains(current)
        .doesNotContain(old);
    Await.until(
        TIMEOUT,
        "a row for each account",
        () ->
            json(operator.get("/v1/admin/statistics?by=account")).findValuesAsText("name").stream()
                    .filter(name -> name.startsWith("reused"))
                    .count()
                == 2);
  }

  @Test
  void i12_operators_need_their_own_port_and_no_password_opens_it() {
    HttpCaller outside = operator.onPort(node.http().port());
    for (String path :
        List.of(
            "/", "/console/app.js", "/console/sign-in.json", "/v1/admin/status", "/v1/session")) {
      assertThat(outside.get(path).statusCode()).as(path).isIn(404, 405);
    }
    assertThat(outside.get("/v1/messages").body()).contains("consoleListener");
    assertThat(operator.get("/").statusCode()).isEqualTo(200);
    assertThat(operator.get("/v1/admin/status").headers().map())
        .containsEntry("cache-control", List.of("no-store"))
        .containsEntry("x-content-type-options", List.of("nosniff"));
    assertThat(operator.as("root").get("/v1/admin/status").body())
        .contains("passwords are switched off");
    assertThat(operator.post("/v1/admin/logins", "{}").statusCode()).isEqualTo(403);
    assertThat(send(node.http().onPort(operator.port()), "example.com", "").statusCode())
        .isEqualTo(401);
  }

  @Test
  void i12_with_the_settings_of_the_packages_a_local_user_only_sends() {
    String id = id(send(node.http(), "example.com", LATER));
    for (String path :
        List.of(
            "/fetch/" + id,
            "/message/" + id,
            "/v1/messages",
            "/queued/deferred/default",
            "/emails")) {
      assertThat(node.http().get(path).statusCode()).as(path).isEqualTo(403);
    }
    assertThat(
            node.http()
                .send("POST", "/v1/messages", "{}", "X-Forwarded-For", "192.0.2.1")
                .statusCode())
        .isEqualTo(403);
  }

  @Test
  void changes_of_foreign_mail_and_refused_calls_are_audited() throws Exception {
    HttpCaller owner = provider.customer(account("audited", "audited.example"));
    String id = id(send(owner, "audited.example", LATER));
    json(owner.send("PATCH", "/v1/messages/" + id, "{\"sendAt\": \"8d\"}"));
    json(operator.send("PATCH", "/emails/" + id, "{\"scheduled_at\": \"9d\"}"));
    operator.post("/v1/messages/" + id + "/complaint", "{'recipient': 'ada@example.net'}");
    json(operator.delete("/message/" + id + "/1"));
    assertThat(json(operator.get("/v1/admin/audit?text=" + id)).findValuesAsText("action"))
        .containsExactlyInAnyOrder("reschedule", "record complaint", "cancel");
    assertThat(owner.onPort(operator.port()).get("/v1/admin/accounts").statusCode()).isEqualTo(403);
    Await.until(
        TIMEOUT,
        "the refusal",
        () -> operator.get("/v1/admin/audit?account=audited").body().contains("list accounts"));
  }

  @Test
  void mail_loses_the_priority_high_if_it_is_moved_to_a_later_time() throws Exception {
    json(
        operator.post(
            "/v1/admin/suspensions", "{'target': {'domain': 'paused.example'}, 'reason': 'test'}"));
    HttpCaller urgent = provider.customer(account("urgent", "urgent.example"));
    String id =
        id(
            urgent.post(
                "/v1/messages",
                "{'from': 'a@urgent.example', 'to': 'a@paused.example', 'text': 'x', 'queuePriority': 'high'}"));
    assertThat(node.timeline(id)).doesNotContain("normal");
    json(urgent.send("PATCH", "/v1/messages/" + id, "{\"sendAt\": \"9d\"}"));
    assertThat(node.timeline(id)).contains("normal");
  }
}
