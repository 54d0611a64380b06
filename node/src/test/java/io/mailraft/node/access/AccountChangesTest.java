package io.mailraft.node.access;

import static io.mailraft.node.access.Provider.json;
import static io.mailraft.node.rig.TestNode.account;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.mailraft.api.admin.AddKeyResponse;
import io.mailraft.api.admin.Role;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.HttpCaller;
import io.mailraft.node.rig.TestNode;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A change of an account or key changes only what it names. */
@InTier(Tier.CLUSTER)
class AccountChangesTest {
  private static final String ACCOUNTS = "/v1/admin/accounts/";

  private static TestNode node;
  private static Provider provider;
  private static HttpCaller admin;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    node = TestNode.in(directory).start(Provider.DOCUMENT);
    provider = new Provider(node);
    admin = provider.customer(account("root").setRoles(0, Role.ADMIN));
  }

  @AfterAll
  static void stop() throws Exception {
    node.close();
  }

  private static HttpResponse<String> call(String method, String name, String body) {
    return admin.send(method, ACCOUNTS + name, body.replace('\'', '"'));
  }

  private static JsonNode read(String name) {
    return json(admin.get(ACCOUNTS + name));
  }

  private static void assertRefused(HttpResponse<String> response, int status, String text) {
    assertThat(response.body()).contains(text);
    assertThat(response.statusCode()).isEqualTo(status);
  }

  @Test
  void concurrent_updates_of_different_settings_all_hold() throws Exception {
    node.setAccount(account("busy").addRoles(Role.ADMIN));
    List<Callable<JsonNode>> updates =
        Stream.of(
                "{'account': {'roles': ['send']}, 'fields': ['roles']}",
                "{'account': {'quota': ['recipients=7/day']}, 'fields': ['quota']}",
                "{'account': {'networks': ['192.0.2.0/24']}, 'fields': ['networks']}",
                "{'account': {'weight': 3, 'anyDomain': true}, 'fields': ['weight']}",
                "{'password': 'another password'}")
            .<Callable<JsonNode>>map(body -> () -> json(call("PATCH", "busy", body)))
            .toList();

    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<JsonNode> update : threads.invokeAll(updates)) {
        assertThat(update.get().get("name").asText()).isEqualTo("busy");
      }
    }

    assertThat(read("busy").toString())
        .contains("\"roles\":[\"SEND\"]", "recipients=7/day", "192.0.2.0/24", "\"weight\":3")
        .contains("\"anyDomain\":false");
  }

  @Test
  void an_update_never_creates_and_needs_the_values_that_it_expects() throws Exception {
    String id = node.setAccount(account("phoneco").setWeight(2)).getId();
    String weight = "{'account': {'weight': 5%s}, 'fields': ['weight']%s}";

    assertRefused(call("PATCH", "PhoneCo", weight.formatted("", "")), 404, "did you mean phoneco?");
    assertRefused(
        call("PATCH", "phoneco", weight.formatted("", ", 'expected': {'weight': 1}")),
        409,
        "another value of weight");
    assertRefused(
        call("PATCH", "phoneco", weight.formatted(", 'id': 'phoneco:earlier'", "")),
        409,
        "removed and created again");
    assertRefused(admin.delete(ACCOUNTS + "phoneco?id=phoneco:earlier"), 409, "created again");
    assertRefused(call("PATCH", "phoneco", "{'account': {'weight': 5}}"), 400, "changes nothing");
    assertRefused(call("PATCH", "phoneco", "{'fields': ['keys']}"), 400, "is no setting");
    assertThat(read("phoneco").get("weight").asInt()).isEqualTo(2);

    String current = weight.formatted(", 'id': '" + id + "'", ", 'expected': {'weight': 2}");
    assertThat(json(call("PATCH", "phoneco", current)).get("weight").asInt()).isEqualTo(5);
  }

  @Test
  void a_copy_that_was_read_undoes_no_later_change_and_brings_no_account_back() throws Exception {
    node.setAccount(account("copied").addRoles(Role.ADMIN));
    String earlier = "{'account': " + read("copied") + "}";
    var _ = provider.key("copied", Role.SEND);
    json(call("PUT", "copied", earlier.replace("\"weight\":1", "\"weight\":2")));
    json(call("PUT", "copied", "{'account': {'roles': ['MANAGE']}}"));

    assertRefused(call("PUT", "copied", earlier), 409, "was changed");
    assertThat(read("copied").get("roles")).hasSize(1);
    assertThat(json(call("PUT", "template", earlier)).get("roles")).hasSize(2);

    node.removeAccount("copied");
    assertRefused(call("PUT", "copied", earlier), 404, "does not exist");
    node.setAccount(account("copied"));
    assertRefused(call("PUT", "copied", earlier), 409, "removed and created again");
  }

  @Test
  void a_new_account_shares_a_domain_only_on_request_and_a_new_domain_has_a_key() {
    String account = "{'account': {'roles': ['send'], 'domains': ['a.example', '%s']}%s}";
    json(call("PUT", "bank", "{'account': {'roles': ['send'], 'domains': ['bank.example']}}"));
    assertThat(json(admin.get("/v1/admin/domains/bank.example")).get("keys")).hasSize(1);

    for (String domain : List.of("bank.example", "pay.bank.example")) {
      assertRefused(call("PUT", "second", account.formatted(domain, "")), 409, "belongs to bank");
    }
    assertThat(admin.get(ACCOUNTS + "second").statusCode()).isEqualTo(404);
    assertThat(admin.get("/v1/admin/domains/a.example").statusCode()).isEqualTo(404);

    assertThat(
            json(call("PUT", "second", account.formatted("bank.example", ", 'share': true")))
                .toString())
        .contains("now share bank.example");
  }

  @Test
  void an_unknown_zone_is_refused() {
    for (String zone : List.of("'zones': ['defualt']", "'ownZone': 'defualt'")) {
      assertRefused(
          call("PUT", "zoned", "{'account': {'roles': ['SEND'], " + zone + "}}"),
          400,
          "there is no zone defualt; did you mean default?");
    }
    assertThat(admin.get(ACCOUNTS + "zoned").statusCode()).isEqualTo(404);
  }

  @Test
  void the_json_api_takes_roles_and_reasons_as_the_commands_write_them() {
    JsonNode added = json(call("PUT", "lower", "{'account': {'roles': ['manage', 'READ']}}"));
    assertThat(added.get("roles").toString()).isEqualTo("[\"MANAGE\",\"READ\"]");
    assertThat(
            json(call(
                    "POST",
                    "lower/keys",
                    "{'name': 'manage é', 'roles': ['manage'], 'reason': 'new shop'}"))
                .get("key")
                .toString())
        .contains("\"manage é\"", "MANAGE");

    for (String name : List.of("reason", "comment")) {
      String yaml = json(admin.get("/v1/admin/document")).get("yaml").toString();
      String longer = yaml.substring(0, yaml.length() - 1) + "# " + name + "\\n\"";
      json(
          admin.send(
              "PUT",
              "/v1/admin/document",
              "{\"yaml\": %s, \"%s\": \"given as %s\"}".formatted(longer, name, name)));
      assertThat(json(admin.get("/v1/admin/document")).get("comment").asText())
          .isEqualTo("given as " + name);
    }
    assertThat(admin.get("/v1/admin/audit").body()).contains("given as reason", "new shop");
  }

  @Test
  void a_replaced_key_leaves_its_domain_unless_the_caller_asks() throws Exception {
    HttpCaller owner = provider.customer(account("shop"));
    AddKeyResponse old = provider.key("shop", Role.MANAGE);
    HttpCaller first = node.http().withKey(old.getSecret());
    assertThat(provider.prove(first, "shop.example")).isEqualTo("active");
    String child = json(first.post("/v1/keys", "{}")).get("id").asText();
    String key = "/keys/" + old.getKey().getId();

    assertThat(json(owner.delete("/v1" + key)).toString())
        .isEqualTo(
            "{\"removed\":1,\"alsoRemoved\":[\"key %s\"],\"kept\":[\"domain shop.example\"]}"
                .formatted(child));
    assertThat(Provider.signers(provider.deliver(owner, "shop.example"))).contains("shop.example");

    assertRefused(admin.delete(ACCOUNTS + "shop" + key), 404, "has no key");
    assertRefused(
        owner.delete("/v1" + key + "?removeDomains=true&keepCreated=true"), 400, "choose");
    assertThat(json(admin.delete(ACCOUNTS + "shop" + key + "?removeDomains=true")).toString())
        .isEqualTo("{\"created\":[\"domain shop.example\"],\"kept\":[]}");
    assertThat(Provider.send(owner, "shop.example", "").statusCode()).isEqualTo(403);
  }

  @Test
  void a_key_names_only_domains_that_its_account_can_use() throws Exception {
    HttpCaller owner = provider.customer(account("bound", "mail.bound.example"));
    node.setAccount(account("rival", "rival.example"));
    Provider.claim(owner, "pending.example");

    for (String usable : List.of("bound.example", "a.mail.bound.example", "pending.example")) {
      json(owner.post("/v1/keys", "{'domains': ['" + usable + "']}"));
    }
    String id = json(owner.post("/v1/keys", "{}")).get("id").asText();

    assertRefused(
        call("POST", "bound/keys", "{'domains': ['mail.buond.example']}"),
        400,
        "did you mean mail.bound.example?");
    assertRefused(owner.post("/v1/keys", "{'domains': ['rival.example']}"), 400, "cannot send");
    assertRefused(
        owner.send("PATCH", "/v1/keys/" + id, "{\"domains\": [\"free.example\"]}"),
        400,
        "cannot send");
  }
}
