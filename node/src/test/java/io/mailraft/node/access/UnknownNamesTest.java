package io.mailraft.node.access;

import static io.mailraft.node.access.Provider.json;
import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static io.mailraft.node.rig.TestNode.account;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.admin.Role;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.HttpCaller;
import io.mailraft.node.rig.TestNode;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Calls that name an account, a sender domain or a zone that does not exist. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class UnknownNamesTest {
  private static final String ADMIN = "/v1/admin";
  private static final String ACCOUNT = "there is no account PhoneCo; did you mean phoneco?";
  private static final String ZONE = "there is no zone defualt; did you mean default?";
  private static final String DOMAIN =
      "there is no domain phone.exmaple; did you mean phone.example?";

  private TestNode node;
  private Provider provider;
  private HttpCaller admin;
  private HttpCaller phoneco;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    node = TestNode.in(directory).start();
    provider = new Provider(node);
    admin = provider.customer(account("root").clearRoles().addRoles(Role.ADMIN));
    phoneco = provider.customer(account("phoneco", "phone.example"));
  }

  @AfterAll
  void stop() throws Exception {
    node.close();
  }

  private static void assertRefused(HttpResponse<String> response, String text) {
    assertThat(response.body()).as(response.uri().toString()).contains(text);
    assertThat(response.statusCode()).isBetween(400, 499);
  }

  private HttpResponse<String> post(String path, String fields) {
    return admin.post(ADMIN + path, "{" + fields + ", 'reason': 'test'}");
  }

  private HttpResponse<String> deliveries(String selection) {
    return admin.post(ADMIN + "/deliveries/export", "{'selection': {" + selection + "}}");
  }

  @Test
  void filters_are_refused_with_the_nearest_name() {
    for (String path :
        List.of(
            ADMIN + "/statistics",
            ADMIN + "/statistics/export",
            ADMIN + "/statistics/replies",
            "/v1/messages")) {
      assertRefused(admin.get(path + "?account=PhoneCo"), ACCOUNT);
      assertRefused(admin.get(path + "?zone=defualt"), ZONE);
      assertRefused(admin.get(path + "?senderDomain=phone.exmaple"), DOMAIN);
      json(admin.get(path + "?senderDomain=news.phone.example"));
    }
    for (String path : List.of("/queue", "/traffic", "/receivers", "/settings")) {
      assertRefused(admin.get(ADMIN + path + "?zone=defualt"), ZONE);
    }
    assertRefused(admin.get(ADMIN + "/queue?selection.accounts=PhoneCo"), ACCOUNT);
    assertRefused(admin.get(ADMIN + "/audit?account=PhoneCo"), ACCOUNT);
    assertRefused(admin.get(ADMIN + "/quotas?name=PhoneCo"), ACCOUNT);
    assertRefused(admin.get(ADMIN + "/quotas?name=phone.exmaple"), DOMAIN);
    for (String name : List.of("", "phoneco", "news.phone.example", "*.phone.example")) {
      json(admin.get(ADMIN + "/quotas?name=" + name));
    }
    assertRefused(deliveries("'accounts': ['phoneco', 'PhoneCo']"), ACCOUNT);
    assertRefused(deliveries("'zones': ['defualt']"), ZONE);
    assertRefused(deliveries("'senderDomains': ['phone.exmaple']"), DOMAIN);
    assertRefused(
        admin.post(ADMIN + "/route", "{'recipients': ['a@example.net'], 'account': 'PhoneCo'}"),
        ACCOUNT);
  }

  @Test
  void changes_are_refused_with_the_nearest_name() {
    for (String path : List.of("/suspensions", "/suspensions/resume")) {
      assertRefused(post(path, "'target': {'account': 'PhoneCo'}"), ACCOUNT);
      assertRefused(post(path, "'target': {'zone': 'defualt'}"), ZONE);
    }
    assertRefused(post("/actions/end", "'selection': {'account': 'PhoneCo'}"), ACCOUNT);
    assertRefused(
        post("/operations", "'operation': 'hold', 'selection': {'accounts': ['PhoneCo']}"),
        ACCOUNT);
    assertRefused(
        post(
            "/operations",
            "'operation': 'move', 'zone': 'defualt', 'selection': {'accounts': ['phoneco']}"),
        ZONE);
    assertRefused(admin.post(ADMIN + "/sessions/end", "{'account': 'phonco'}"), "mean phoneco?");
  }

  @Test
  void a_name_with_a_colon_stands_for_a_user_that_the_cluster_cannot_list() {
    assertThat(
            json(post("/suspensions", "'target': {'account': 'guest:'}"))
                .at("/suspension/name")
                .asText())
        .isEqualTo("guest");
    json(post("/suspensions/resume", "'target': {'account': 'guest'}"));
    json(admin.post("/v1/suppressions", "{'address': 'a@example.net', 'account': 'guest:'}"));
    json(admin.delete("/v1/suppressions/a@example.net?account=guest"));
  }

  @Test
  void suppression_entries_need_their_account() {
    String entry = "{'address': 'ada@example.net', 'account': 'PhoneCo'}";
    assertRefused(admin.post("/v1/suppressions", entry), ACCOUNT);
    assertThat(admin.post(ADMIN + "/suppressions", "{'entries': [" + entry + "]}").body())
        .contains(ACCOUNT);
    String csv = "address,account\nbob@example.net,phoneco\nada@example.net,PhoneCo\n";
    assertThat(admin.send("POST", "/v1/suppressions.csv", csv, "Content-Type", "text/csv").body())
        .contains("\"added\":1", "\"line\":3", ACCOUNT);
    assertRefused(admin.get("/v1/suppressions.csv?account=PhoneCo"), ACCOUNT);
    assertRefused(admin.get(ADMIN + "/suppressions?ofAccount=true&account=PhoneCo"), ACCOUNT);
    assertRefused(admin.delete("/v1/suppressions/bob@example.net?account=PhoneCo"), ACCOUNT);
    assertThat(admin.get("/v1/suppressions/ada@example.net").statusCode()).isEqualTo(404);
  }

  @Test
  void i12_a_customer_gets_only_own_names_as_hints() throws Exception {
    HttpCaller rival = provider.customer(account("rival", "rival.example"));
    for (String query : List.of("account=PhoneCo", "senderDomain=phone.exmaple")) {
      assertThat(json(rival.get("/v1/messages?" + query)).get("messages")).isEmpty();
    }
    assertThat(rival.get("/v1/suppressions?account=PhoneCo").body()).doesNotContain("phoneco");
    String csv = "address,account\nada@example.net,PhoneCo\n";
    assertThat(rival.send("POST", "/v1/suppressions.csv", csv, "Content-Type", "text/csv").body())
        .contains("belongs to another account")
        .doesNotContain("phoneco");
    assertRefused(phoneco.get("/v1/messages?account=PhoneCo"), ACCOUNT);
    assertRefused(phoneco.get("/v1/messages?senderDomain=phone.exmaple"), DOMAIN);
    assertRefused(phoneco.get("/v1/messages?zone=defualt"), ZONE);
  }

  @Test
  void the_mail_of_a_removed_account_stays_reachable() throws Exception {
    HttpCaller gone = provider.customer(account("gone", "gone.example"));
    json(post("/suspensions", "'target': {'domain': 'waits.example'}"));
    json(
        gone.post(
            "/v1/messages", "{'from': 'a@gone.example', 'to': 'b@waits.example', 'text': 'x'}"));
    node.removeAccount("gone");

    assertThat(json(deliveries("'accounts': ['gone']")).get("lines")).hasSize(1);
    json(
        post(
            "/operations",
            "'operation': 'cancel', 'run': true, 'selection': {'accounts': ['gone']}"));
    Await.until(
        TIMEOUT,
        "the end of the mail",
        () -> json(deliveries("'accounts': ['gone']")).path("lines").isEmpty());
    json(admin.get(ADMIN + "/statistics?account=gone"));
    assertThat(json(admin.get("/v1/messages?account=gone")).get("messages")).hasSize(1);
  }

  private HttpResponse<String> apply(String yaml) {
    return admin.send(
        "PUT",
        ADMIN + "/document",
        "{\"yaml\": \"" + yaml.replace("\"", "\\\"").replace("\n", "\\n") + "\"}",
        "Content-Type",
        "application/json");
  }

  @Test
  void a_document_can_name_only_existing_accounts_and_those_of_older_versions() throws Exception {
    String base = node.document() + "\n";
    for (String section :
        List.of(
            "quotas: { accounts: { PhoneCo: { messages: 5/day } } }",
            "webhooks: { endpoints: { a: { url: 'https://example.com/', secret: s, accounts: [PhoneCo] } } }",
            "senders: { automation: [{ when: bounces, do: alert, except: [PhoneCo] }] }")) {
      assertRefused(apply(base + section), ACCOUNT);
    }
    assertRefused(
        apply(base + "quotas: { senderDomains: { phone.exmaple: { messages: 5/day } } }"), DOMAIN);

    node.setAccount(account("former"));
    String older = base + "quotas: { accounts: { former: { messages: 5/day } } }";
    json(apply(older));
    json(apply(base));
    node.removeAccount("former");
    assertThat(json(apply(older)).get("warnings").toString())
        .contains("quotas.accounts: there is no account former");
    node.awaitProblem("there is no account former");
  }
}
