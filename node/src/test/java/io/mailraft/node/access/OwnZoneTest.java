package io.mailraft.node.access;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static io.mailraft.node.rig.TestNode.account;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.mailraft.api.admin.ApplyDocumentRequest;
import io.mailraft.api.admin.ChangeMessageRequest;
import io.mailraft.api.admin.DocumentsGrpc;
import io.mailraft.api.admin.QueueAdminGrpc;
import io.mailraft.api.admin.Role;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.Inbox;
import io.mailraft.node.rig.TestNode;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * No rule moves the mail of an account out of its own zone. The account {@code guest} can enter the
 * same zones without owning them, and shows that each rule is in force.
 */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class OwnZoneTest {
  private static final List<String> ZONES =
      List.of("staging", "refusing", "warming", "unserved", "removed");

  private TestNode node;
  private Customers customers;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    node =
        TestNode.in(directory)
            .node("addresses: [127.0.0.1, 127.0.2.41]")
            .script(point ->
                point.argument().startsWith("gone")
                    ? SinkAction.reply("550 5.1.1 No such user")
                    : point.argument().startsWith("busy")
                        ? SinkAction.reply("451 4.3.0 Local error")
                        : SinkAction.PROCEED)
            .start(
                """
                reportListener: { $LISTEN }
                reports: { domain: bounces.example.com, postmaster: postmaster@example.com, zones: [staging] }
                zones:
                  default: { $SINK }
                  other: { $SINK }
                  staging: { $SINK }
                  refusing:
                    { $SINK, receivers: { default: { automation: [{ when: temporary_system, times: 3, do: change_zone, zone: other }] } } }
                  warming:
                    { $SINK, pool: [{ address: 127.0.2.41, warmup: { start: %s, perDay: [1, 1], overflow: other } }] }
                  unserved:
                    { $SINK, pool: [{ address: 192.0.2.99 }], receivers: { default: { automation: [{ when: unserved, after: 1s, do: change_zone, zone: other }] } } }
                  removed: { $SINK, pool: [{ address: 192.0.2.98 }] }
                senders:
                  automation:
                    - { when: unknown_recipients, above: 50%%, minimum: 10, do: change_zone, zone: other }
                rewriting:
                  headers: [{ add: { X-Stage: "yes" }, zones: [staging] }]
                hooks:
                  scripts:
                    moves:
                      code: |
                        function headers(message) {
                          if (message.header('X-Hook') === 'headers') return zone('other');
                        }
                        function route(message, recipient, current) {
                          if (message.header('X-Hook') === 'route') return zone('other');
                        }
                """
                    .formatted(LocalDate.now(ZoneOffset.UTC)));
    customers = new Customers(node);
    for (String zone : ZONES) {
      node.setAccount(account(zone).setOwnZone(zone).setTrustRouting(true));
    }
    node.setAccount(account("guest").addAllZones(ZONES).addZones("other").setTrustRouting(true));
    node.setAccount(account("auditor").addRoles(Role.READ));
  }

  @AfterAll
  void stop() throws Exception {
    node.close();
  }

  private JsonNode delivery(String id) {
    return customers.delivery("auditor", id);
  }

  private String zone(String id) {
    return delivery(id).get("zone").asText();
  }

  private void await(String id, String field, String value) throws Exception {
    Await.until(
        TIMEOUT, field + " " + value, () -> delivery(id).path(field).asText().equals(value));
  }

  private String sendAsGuest(String zone, String recipient) {
    return customers.send("guest", recipient, ", 'zone': '%s'".formatted(zone));
  }

  private HttpResponse<String> post(String account, String more) {
    return customers.http(
        account,
        "POST",
        "/v1/messages",
        "{'from': 'app@example.com', 'to': 'ada@example.net', 'text': 'Hello'%s}".formatted(more));
  }

  /** Waits for mail to an address, and returns the zones of all messages to it. */
  private List<String> zonesOfMailTo(String address) throws Exception {
    var _ = node.inbox().awaitTo(address);
    return customers
        .get("auditor", "/v1/messages?recipient=" + address)
        .findValuesAsText("id")
        .stream()
        .map(this::zone)
        .toList();
  }

  private void change(String id, ChangeMessageRequest.Builder request) throws Exception {
    var _ =
        node.admin()
            .call(
                QueueAdminGrpc.getChangeMessageMethod(),
                request.setId(id).setAuthor("test").setReason("test").build(),
                TIMEOUT);
  }

  private static ChangeMessageRequest.Builder operation(String name) {
    return ChangeMessageRequest.newBuilder().setOperation(name);
  }

  private void sendToUnknownRecipients(String account) {
    for (int i = 0; i < 10; i++) {
      var _ = customers.send(account, "gone" + i + "@example.net", "");
    }
  }

  @Test
  void neither_the_client_nor_a_hook_can_name_another_zone() {
    for (String field :
        List.of("'X-Sending-Zone': 'other'", "'X-Hook': 'headers'", "'X-Hook': 'route'")) {
      String id = customers.send("staging", "ada@example.net", ", 'headers': {" + field + "}");
      assertThat(zone(id)).as(field).isEqualTo("staging");
      assertThat(customers.get("auditor", "/v1/messages/" + id + "/events").toString())
          .contains("the account has its own zone");
    }
    HttpResponse<String> named = post("staging", ", 'zone': 'other'");
    assertThat(named.statusCode()).isEqualTo(400);
    assertThat(named.body()).contains("own zone staging");
    assertThat(post("staging", ", 'zone': 'staging'").statusCode()).isEqualTo(202);
  }

  @Test
  void rules_for_a_zone_apply_to_the_accounts_that_own_it() throws Exception {
    var _ = customers.send("staging", "marked@example.net", "");
    assertThat(Inbox.text(node.inbox().awaitTo("marked@example.net"))).contains("X-Stage: yes");
  }

  @Test
  void notifications_and_forwarded_replies_use_the_own_zone() throws Exception {
    for (String name : List.of("bounced", "relayed", "answered")) {
      node.setAccount(account(name).setOwnZone("staging"));
    }
    var _ = customers.send("bounced", "gone@example.net", ", 'dsn': {'notify': 'failure'}");
    var _ = customers.send("relayed", "ada@example.net", ", 'dsn': {'notify': 'success'}");
    var _ = customers.send("answered", "away@example.net", "");
    String returnPath = node.inbox().awaitTo("away@example.net").mailFrom();
    assertThat(node.reports().send("", returnPath, "Subject: Away").code()).isEqualTo(250);

    for (String name : List.of("bounced", "relayed", "answered")) {
      assertThat(zonesOfMailTo("app@" + name + ".example")).as(name).containsExactly("staging");
    }
  }

  @Test
  void a_notification_stays_in_the_zone_after_the_removal_of_the_account() throws Exception {
    node.setAccount(account("former").setOwnZone("staging"));
    String id =
        customers.send(
            "former", "ada@example.net", ", 'sendAt': '1d', 'dsn': {'notify': 'failure'}");
    node.removeAccount("former");
    await(id, "state", "held");
    change(id, operation("bounce").setText("550 5.7.1 The account is closed"));
    assertThat(zonesOfMailTo("app@former.example")).containsExactly("staging");
  }

  @Test
  void a_rule_for_senders_reports_the_account_without_moving_it() throws Exception {
    node.setAccount(account("careless").setOwnZone("staging"));
    sendToUnknownRecipients("careless");
    node.awaitProblem("Account careless causes too many bounces");
    assertThat(zone(customers.send("careless", "ada@example.net", ""))).isEqualTo("staging");
    assertThat(node.problems())
        .filteredOn(problem -> problem.contains("careless"))
        .singleElement()
        .asString()
        .contains("stays in its own zone staging")
        .doesNotContain("other");
  }

  @Test
  void a_new_own_zone_takes_the_open_mail_and_ends_a_probation() throws Exception {
    node.setAccount(account("late"));
    sendToUnknownRecipients("late");
    node.awaitProblem("Account late causes too many bounces; its mail continues in zone other");
    String waiting = customers.send("late", "ada@example.net", ", 'sendAt': '1d'");
    assertThat(zone(waiting)).isEqualTo("other");

    node.setAccount(account("late").setOwnZone("staging"));

    assertThat(zone(customers.send("late", "ada@example.net", ""))).isEqualTo("staging");
    await(waiting, "zone", "staging");
    node.awaitNoProblem("Account late causes too many bounces; its mail continues");
  }

  @Test
  void refusals_of_a_receiver_move_only_other_mail() throws Exception {
    for (int i = 0; i < 5; i++) {
      var _ = sendAsGuest("refusing", "busy" + i + "@example.net");
    }
    node.awaitProblem("automatic-action: The mail to");
    await(sendAsGuest("refusing", "ada@example.net"), "zone", "other");
    String delivered = customers.send("refusing", "ada@example.net", "");
    String deferred = customers.send("refusing", "busy@example.net", "");
    await(delivered, "state", "delivered");
    await(deferred, "attempts", "1");
    assertThat(List.of(zone(delivered), zone(deferred))).containsOnly("refusing");
  }

  @Test
  void the_overflow_of_a_warm_up_takes_only_other_mail() throws Exception {
    // The day can end once, and then allows another send.
    List<String> own =
        Stream.generate(() -> customers.send("warming", "ada@example.net", "")).limit(3).toList();
    await(own.getFirst(), "state", "delivered");
    String guest = sendAsGuest("warming", "ada@example.net");
    await(guest, "state", "delivered");
    assertThat(own).extracting(this::zone).containsOnly("warming");
    node.awaitProblem("Mail of zone warming to");
  }

  @Test
  void mail_of_an_unserved_zone_waits_until_an_operator_moves_it() throws Exception {
    String own = customers.send("unserved", "ada@example.net", "");
    await(sendAsGuest("unserved", "ada@example.net"), "state", "delivered");
    assertThat(zone(own)).isEqualTo("unserved");
    change(own, operation("move").setZone("other"));
    await(own, "state", "delivered");
  }

  @Test
  void without_its_zone_mail_waits_and_new_mail_is_deferred() throws Exception {
    String queued = customers.send("removed", "ada@example.net", "");
    String held = customers.send("removed", "bob@example.net", "");
    change(held, operation("hold"));
    String guest = sendAsGuest("removed", "ada@example.net");
    String document = node.document().replace("removed:", "renamed:");
    var _ =
        node.admin()
            .call(
                DocumentsGrpc.getApplyDocumentMethod(),
                ApplyDocumentRequest.newBuilder()
                    .setYaml(document)
                    .putReroutes("*", "other")
                    .setAuthor("test")
                    .setForce(true)
                    .build(),
                TIMEOUT);

    await(guest, "state", "delivered");
    assertThat(List.of(zone(queued), zone(held))).containsOnly("removed");
    HttpResponse<String> response = post("removed", "");
    assertThat(response.statusCode()).as(response.body()).isEqualTo(503);
  }
}
