package io.mailraft.node.access;

import static io.mailraft.node.access.Provider.json;
import static io.mailraft.node.rig.TestNode.account;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.HttpCaller;
import io.mailraft.node.rig.TestNode;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Additions to the suppression list that meet a complaint or an unsubscription. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class KeptComplaintsTest {
  private static final String LIST = "/v1/suppressions";
  private static final String IMPORT = "/v1/suppressions.csv";
  private static final String UNDO = "/v1/suppressions/remove";
  private static final String END = "2099-01-01T00:00:00Z";

  private TestNode node;
  private Provider provider;
  private HttpCaller shop;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    node = TestNode.in(directory).start();
    provider = new Provider(node);
    shop = provider.customer(account("shop"));
  }

  @AfterAll
  void stop() throws Exception {
    node.close();
  }

  private JsonNode add(String address, String fields) {
    return json(shop.post(LIST, "{'address': '" + address + "', " + fields + "}"));
  }

  private String file(String path, String text) {
    JsonNode result = json(shop.send("POST", path, text, "Content-Type", "text/csv"));
    return result.path(path.startsWith(UNDO) ? "removed" : "added").asInt()
        + " changed, "
        + result.path("kept").asInt()
        + " kept";
  }

  /** Returns reason and end of the entry of an address. */
  private String entry(String address) {
    JsonNode entry = json(shop.get(LIST + "?address=" + address)).at("/suppressions/0");
    return (entry.path("reason").asText() + " " + entry.path("until").asText()).strip();
  }

  @Test
  void an_import_and_its_removal_keep_a_complaint() {
    add("ada@a.example", "'reason': 'complaint'");
    String bounces = "ada@a.example\nbob@a.example\n";
    assertThat(file(IMPORT + "?reason=recipient_unknown&until=" + END, bounces))
        .isEqualTo("1 changed, 1 kept");
    assertThat(entry("ada@a.example")).isEqualTo("complaint");
    assertThat(file(UNDO, bounces)).isEqualTo("1 changed, 1 kept");
    assertThat(entry("ada@a.example")).isEqualTo("complaint");
    assertThat(entry("bob@a.example")).isEmpty();
  }

  @Test
  void a_file_removes_only_the_complaints_that_it_alone_has_added() {
    assertThat(file(IMPORT + "?reason=complaint", "ada@b.example\n")).startsWith("1 changed");
    String second = "ada@b.example\nbob@b.example\ncyd@b.example\n";
    assertThat(file(IMPORT + "?reason=complaint", second)).isEqualTo("2 changed, 1 kept");
    add("bob@b.example", "'reason': 'unsubscribed'");
    assertThat(file(UNDO, second)).isEqualTo("1 changed, 2 kept");
    assertThat(entry("cyd@b.example")).isEmpty();

    String export = shop.get(IMPORT).body();
    assertThat(file(UNDO, export)).endsWith(" 0 kept");
    assertThat(entry("ada@b.example")).isEmpty();
  }

  @Test
  void a_complaint_after_an_import_outlasts_its_removal() {
    assertThat(file(IMPORT, "ada@c.example\n")).startsWith("1 changed");
    add("ada@c.example", "'reason': 'complaint'");
    assertThat(file(UNDO, "ada@c.example\n")).isEqualTo("0 changed, 1 kept");
  }

  @Test
  void a_later_line_of_the_same_file_does_not_replace_a_complaint() {
    String lines = "address,reason,until\nada@d.example,complaint,\nada@d.example,full," + END;
    assertThat(file(IMPORT, lines)).startsWith("1 changed");
    assertThat(entry("ada@d.example")).isEqualTo("complaint");
  }

  @Test
  void a_complaint_gets_only_a_later_end() {
    add("ada@e.example", "'reason': 'COMPLAINT', 'until': '" + END + "'");
    JsonNode earlier =
        add("ada@e.example", "'reason': 'complaint', 'until': '2001-01-01T00:00:00Z'");
    assertThat(earlier.path("kept").asBoolean()).isTrue();
    assertThat(entry("ada@e.example")).isEqualTo("COMPLAINT " + END);
    json(shop.post("/suppressionlist", "{'address': 'ada@e.example'}"));
    assertThat(entry("ada@e.example")).isEqualTo("COMPLAINT");
    json(
        shop.send(
            "PUT",
            "/v2/email/suppression/addresses",
            "{\"EmailAddress\": \"ada@e.example\", \"Reason\": \"BOUNCE\"}",
            "Content-Type",
            "application/json"));
    assertThat(entry("ada@e.example")).isEqualTo("COMPLAINT");
    assertThat(shop.delete("/v3/e.example/bounces/ada@e.example").statusCode()).isEqualTo(404);
    json(shop.delete("/v3/e.example/complaints/ada@e.example"));
  }

  @Test
  void an_entry_for_a_list_is_not_shortened_but_other_entries_are_replaced() {
    add("ada@f.example", "'list': 'weekly', 'reason': 'left'");
    add("ada@f.example", "'list': 'weekly', 'reason': 'full', 'until': '" + END + "'");
    assertThat(entry("ada@f.example")).isEqualTo("left");
    add("bob@f.example", "'reason': 'gone'");
    add("bob@f.example", "'reason': 'full', 'until': '" + END + "'");
    assertThat(entry("bob@f.example")).isEqualTo("full " + END);
  }

  @Test
  void keep_complaints_protects_a_reason_in_any_case() throws Exception {
    HttpCaller bound = provider.customer(account("bound").setKeepComplaints(true));
    json(bound.post(LIST, "{'address': 'ada@g.example', 'reason': 'Unsubscribed'}"));
    assertThat(bound.delete(LIST + "/ada@g.example").statusCode()).isEqualTo(403);
  }
}
