package io.mailraft.node.access;

import static io.mailraft.node.access.Provider.json;
import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static io.mailraft.node.rig.TestNode.account;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.mailraft.api.admin.Role;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.HttpCaller;
import io.mailraft.node.rig.TestNode;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Counts and filters of waiting mail, and the verdict whether mail flows. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class WaitingMailTest {
  private static final String ADMIN = "/v1/admin";

  private TestNode node;
  private HttpCaller admin;
  private HttpCaller shop;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    node =
        TestNode.in(directory)
            .script(point ->
                point.stage() == SessionStage.RCPT && point.argument().startsWith("gone")
                    ? SinkAction.reply("550 5.1.1 No such user")
                    : SinkAction.PROCEED)
            .start(
                """
                zones: { default: { $SINK }, direct: { recipientDomains: ["*.mx.example"] } }
                receivers: { "mx:*.big.example": { connections: 5 } }
                notifications: { default: [] }
                """);
    Provider provider = new Provider(node);
    admin = provider.customer(account("root").clearRoles().addRoles(Role.ADMIN));
    shop = provider.customer(account("shop", "shop.example"));
  }

  @AfterAll
  void stop() throws Exception {
    node.close();
  }

  private String send(String to) {
    String body = "{'from': 'a@shop.example', 'to': [%s], 'text': 'x'}".formatted(to);
    return json(shop.post("/v1/messages", body)).get("id").asText();
  }

  private void change(String path, String fields) {
    json(admin.post(ADMIN + path, "{" + fields + ", 'reason': 'test'}"));
  }

  private void operate(String operation, String selection) {
    change(
        "/operations",
        "'operation': '%s', 'run': true, 'selection': {%s}".formatted(operation, selection));
  }

  private List<String> recipients(String selection) {
    return json(admin.post(ADMIN + "/deliveries", "{'selection': {" + selection + "}}"))
        .findValuesAsText("recipient");
  }

  /** Returns the queued deliveries by the names of the rows of a view. */
  private Map<String, Integer> rows(String by) {
    return json(admin.get(ADMIN + "/queue?zone=direct&by=" + by))
        .get("rows")
        .valueStream()
        .collect(
            Collectors.toMap(row -> row.get("name").asText(), row -> row.get("queued").asInt()));
  }

  private String flow() {
    JsonNode flow = json(admin.get(ADMIN + "/problems")).get("flow");
    return flow.get("state").asText() + ": " + flow.get("cause").asText();
  }

  @Test
  void the_receiver_of_mail_without_an_attempt_is_counted_listed_and_held() throws Exception {
    node.dns().mx("one.mx.example", 10, "a.big.example").mx("two.mx.example", 10, "b.big.example");
    node.dns().mx("small.mx.example", 10, "m2.example").mx("small.mx.example", 20, "m1.example");
    node.dns().servfail("broken.mx.example");
    change("/suspensions", "'target': {'zone': 'direct'}");
    send("'a@one.mx.example', 'b@two.mx.example', 'c@small.mx.example', 'd@broken.mx.example'");

    Map<String, Integer> expected = Map.of("*.big.example", 2, "m1.example", 1, "(unknown)", 1);
    Await.until(TIMEOUT, "the rows " + expected, () -> rows("receiver").equals(expected));
    assertThat(recipients("'receivers': ['*.big.example']"))
        .containsExactly("a@one.mx.example", "b@two.mx.example");
    assertThat(recipients("'receivers': ['m1.example']")).containsExactly("c@small.mx.example");
    assertThat(recipients("'receivers': ['(unknown)']")).containsExactly("d@broken.mx.example");
    assertThat(recipients("'receivers': ['(none)']")).isEmpty();
    String unknown =
        "{'operation': 'hold', 'selection': {'receivers': ['(unknown)']}, 'reason': 'x'}";
    assertThat(admin.post(ADMIN + "/operations", unknown).body()).contains("by its domain");
    assertThat(recipients("'sources': ['(none)'], 'zones': ['direct']")).hasSize(4);
    assertThat(recipients("'accounts': ['(none)']")).isEmpty();

    operate("hold", "'receivers': ['b.big.example']");
    Await.until(TIMEOUT, "the hold", () -> !recipients("'states': ['held']").isEmpty());
    assertThat(recipients("'states': ['held']")).containsExactly("b@two.mx.example");
    assertThat(admin.get(ADMIN + "/operations").body()).contains("a DNS lookup failed: 1;");
    operate("cancel", "'zones': ['direct']");
    Await.until(TIMEOUT, "the end", () -> recipients("'zones': ['direct']").isEmpty());
    assertThat(recipients("'zones': ['direct'], 'states': ['held', 'all']")).hasSize(4);
    change("/suspensions/resume", "'target': {'zone': 'direct'}");
  }

  @Test
  void mail_stops_flowing_as_soon_as_an_operator_stops_all_that_waits() throws Exception {
    Map<String, String> targets =
        Map.of("zone", "default", "domain", "stopped.example", "receiver", "127.0.0.1");
    for (Map.Entry<String, String> each : targets.entrySet()) {
      node.outcomes(send("'ada@example.net'"));
      assertThat(flow()).isEqualTo("flowing: ");
      String target = "'target': {'%s': '%s'}".formatted(each.getKey(), each.getValue());
      change("/suspensions", target);
      String id = send("'bob@stopped.example'");
      assertThat(flow()).doesNotStartWith("flowing");
      String stopped = "stopped: Delivery is suspended for " + each.getKey();
      Await.until(TIMEOUT, stopped, () -> flow().startsWith(stopped));
      change("/suspensions/resume", target);
      node.outcomes(id);
    }

    List<String> zones = List.of("'target': {'zone': 'default'}", "'target': {'zone': 'direct'}");
    zones.forEach(target -> change("/suspensions", target));
    assertThat(flow()).isEqualTo("stopped: Delivery is suspended for all zones");
    zones.forEach(target -> change("/suspensions/resume", target));

    change("/suspensions", "'target': {'domain': 'stopped.example'}");
    String id = send("'bob@stopped.example'");
    node.outcomes(send("'ada@example.net'"));
    assertThat(flow()).as("other mail leaves").isEqualTo("flowing: ");
    change("/messages/" + id + "/operations", "'operation': 'hold'");
    change("/suspensions/resume", "'target': {'domain': 'stopped.example'}");
    Await.until(TIMEOUT, "the hold stops mail", () -> flow().startsWith("stopped: Mail is held"));
    node.outcomes(send("'ada@example.net'"));
    assertThat(flow()).as("an earlier hold").isEqualTo("flowing: ");
    change("/messages/" + id + "/operations", "'operation': 'cancel'");
  }

  @Test
  void a_search_counts_the_states_of_all_recipients() throws Exception {
    node.outcomes(send("'ada@states.example', 'gone1@states.example', 'gone2@states.example'"));
    String search = "/v1/messages?recipient=ada@states.example";
    JsonNode found = json(shop.get(search + "&countStates=true")).get("messages").get(0);
    assertThat(found.get("deliveries")).hasSize(1);
    assertThat(found.get("states")).hasToString("{\"delivered\":1,\"bounced\":2}");
    assertThat(json(shop.get(search)).findValue("states")).isNull();
    assertThat(shop.get(search + "&countStates=yes").statusCode()).isEqualTo(400);
  }

  @Test
  void the_suppression_list_has_the_entries_of_a_domain_page_by_page() {
    List<String> entries =
        Stream.of("a@old.example", "b@bold.example", "c@x.old.example", "old.example")
            .map("{'address': '%s'}"::formatted)
            .toList();
    json(admin.post(ADMIN + "/suppressions", "{'entries': " + entries + "}"));
    String path = ADMIN + "/suppressions?domain=OLD.example&limit=1&cursor=";
    JsonNode first = json(admin.get(path));
    assertThat(first.findValuesAsText("address")).containsExactly("a@old.example");
    String next = URLEncoder.encode(first.get("next").asText(), StandardCharsets.UTF_8);
    assertThat(json(admin.get(path + next)).findValuesAsText("address"))
        .containsExactly("old.example");
    assertThat(admin.get(ADMIN + "/suppressions?domain=old").statusCode()).isEqualTo(400);
  }
}
