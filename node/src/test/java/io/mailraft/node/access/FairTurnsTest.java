package io.mailraft.node.access;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static io.mailraft.node.rig.TestNode.account;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.mailraft.api.admin.ApplyDocumentRequest;
import io.mailraft.api.admin.ChangeMessageRequest;
import io.mailraft.api.admin.DiagnosticsGrpc;
import io.mailraft.api.admin.DocumentsGrpc;
import io.mailraft.api.admin.QueueAdminGrpc;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.RouteRequest;
import io.mailraft.api.admin.WhyRequest;
import io.mailraft.api.client.AdminClient;
import io.mailraft.demo.SessionPoint;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Accounts that share a zone and a receiver do not wait for each other, and do not suffer for each
 * other.
 */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class FairTurnsTest {
  private static final int BACKLOG = 2000;

  /**
   * Sends of others before a message whose turn is next. It has room for four seconds of a busy
   * machine.
   */
  private static final int OVERTAKING_MAX = 20;

  private TestNode node;
  private Customers customers;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    node =
        TestNode.in(directory)
            .http("auth: { required: true }, allow: [127.0.0.1]")
            .script(FairTurnsTest::answer)
            .start(
"""
reports: { domain: bounces.example.com, postmaster: postmaster@example.com, zones: [private] }
quotas: { accounts: { default: { highPriority: 1000/day }, eager: { highPriority: 1/day } } }
zones:
  default: { $SINK }
  slow: { $SINK, rate: 5/second, recipientDomains: [slow.example] }
  private: { $SINK, routingHeaders: { x-pool: private } }
  mixed: { $SINK, rate: 5/second, recipientDomains: ["*.mixed.example"] }
receivers:
  a.mixed.example: { rate: 1000/second }
  b.mixed.example: { rate: 1000/second }
  c.mixed.example: { rate: 1000/second }
  d.mixed.example: { rate: 1000/second }
  e.mixed.example: { rate: 1000/second }
  f.mixed.example: { rate: 1000/second }
""");
    customers = new Customers(node);
    for (String name : List.of("campaign", "login", "eager", "listed", "bulk")) {
      node.setAccount(account(name).setTrustRouting(true));
    }
    node.setAccount(account("auditor").addRoles(Role.READ));
    node.setAccount(account("bank").setOwnZone("private").setPriority("low"));

    sendMany("campaign", "slow.example", BACKLOG / 2);
    sendMany("campaign", "slow.example", BACKLOG / 2);
    Await.until(TIMEOUT, "the start of the campaign", () -> node.inbox().messages().size() > 5);
  }

  /** Waits for the message to a recipient, and returns its index in the inbox. */
  private int awaitArrival(String recipient) throws Exception {
    var message = node.inbox().awaitTo(recipient);
    return node.inbox().messages().indexOf(message);
  }

  private void sendMany(String account, String domain, int count) {
    String messages =
        IntStream.range(0, count)
            .mapToObj(i ->
                "{'from': 'app@%s.example', 'to': '%s%d@%s', 'text': 'Sale', 'tags': ['sale']}"
                    .formatted(account, account, i, domain))
            .collect(Collectors.joining(","));
    var _ =
        Customers.json(
            customers.http(
                account, "POST", "/v1/messages/batch", "{'messages': [" + messages + "]}"));
  }

  private static SinkAction answer(SessionPoint point) {
    if (point.argument().startsWith("later@")) {
      return SinkAction.reply("451 4.2.0 Mailbox is busy");
    }
    return point.stage() == SessionStage.MAIL && point.argument().contains("@listed.example")
        ? SinkAction.reply(
            "450 4.7.1 Sender domain listed.example is temporarily rate limited due to its low reputation")
        : SinkAction.PROCEED;
  }

  @AfterAll
  void stop() throws IOException {
    node.close();
  }

  private void assertGoesAhead(String recipient) throws Exception {
    int before = node.inbox().messages().size();
    int index = awaitArrival(recipient);
    assertThat(node.inbox().messages().subList(Math.min(before, index), index))
        .filteredOn(message -> message.mailFrom().equals("app@campaign.example"))
        .hasSizeLessThan(OVERTAKING_MAX);
    assertThat(customers.get("campaign", "/counter/zone/slow").get("active").asInt())
        .as("backlog")
        .isGreaterThan(2 * OVERTAKING_MAX);
  }

  @Test
  void i15_a_message_of_another_account_does_not_wait_for_the_campaign() throws Exception {
    var _ = customers.send("login", "code@slow.example", "");
    assertGoesAhead("code@slow.example");
  }

  @Test
  void i15_a_high_message_of_the_same_account_does_not_wait_and_loses_its_header_field()
      throws Exception {
    String id =
        customers.send(
            "campaign", "urgent@slow.example", ", 'headers': {'X-Mailraft-Priority': 'High'}");
    assertGoesAhead("urgent@slow.example");
    assertThat(
            new String(
                node.inbox().messages().get(awaitArrival("urgent@slow.example")).content(), UTF_8))
        .doesNotContainIgnoringCase("X-Mailraft-Priority");
    assertThat(customers.delivery("campaign", id).get("priority").asText()).isEqualTo("high");
  }

  @Test
  void waiting_mail_has_an_estimate_until_an_operation_lets_it_go_first() throws Exception {
    String id =
        customers.send("campaign", "last@slow.example", ", 'priority': 'high', 'tags': ['sale']");
    Await.until(
        TIMEOUT, "the pace is known", () -> customers.delivery("campaign", id).has("estimated"));
    JsonNode own = customers.delivery("campaign", id);
    assertThat(own.get("priority").asText())
        .as("the field of Nodemailer has no effect")
        .isEqualTo("normal");
    assertThat(own.has("ahead")).isFalse();
    int backlog = customers.get("campaign", "/counter/zone/slow").get("active").asInt();
    assertThat(customers.delivery("auditor", id).get("ahead").asInt())
        .isBetween(backlog / 2, BACKLOG + 10);
    // The zone sends 5 messages a second at most, after its burst.
    Instant earliest = Instant.now().plusSeconds(backlog / 20);
    assertThat(Instant.parse(own.get("estimated").asText())).isAfter(earliest);
    assertThat(
            Instant.parse(
                customers.get("campaign", "/v1/estimate?tag=sale").get("estimatedEnd").asText()))
        .isAfter(earliest);
    assertThat(customers.get("login", "/v1/estimate?tag=sale").get("queued").asBoolean()).isFalse();
    AdminClient admin = node.admin();
    assertThat(
            admin
                .call(
                    QueueAdminGrpc.getWhyMethod(),
                    WhyRequest.newBuilder().setId(id).build(),
                    TIMEOUT)
                .getDeliveries(0)
                .getAhead())
        .isGreaterThan(backlog / 2);

    var _ =
        admin.call(
            QueueAdminGrpc.getChangeMessageMethod(),
            ChangeMessageRequest.newBuilder()
                .setId(id)
                .setOperation("prioritize")
                .setAuthor("test")
                .setReason("urgent")
                .setPriority("high")
                .build(),
            TIMEOUT);

    assertGoesAhead("last@slow.example");
    assertThat(customers.get("campaign", "/v1/messages/" + id + "/events").toString())
        .contains("prioritized");
  }

  @Test
  void high_mail_beyond_the_quota_is_normal_and_its_timeline_says_so() {
    List<String> ids =
        IntStream.range(0, 3)
            .mapToObj(_ -> customers.send("eager", "ada@example.net", ", 'queuePriority': 'high'"))
            .toList();
    // The day of the quota can end between two of them.
    assertThat(customers.delivery("eager", ids.getFirst()).get("priority").asText())
        .isEqualTo("high");
    assertThat(ids)
        .anySatisfy(id -> {
          assertThat(customers.delivery("eager", id).get("priority").asText()).isEqualTo("normal");
          assertThat(customers.get("eager", "/v1/messages/" + id + "/events").toString())
              .contains("priority normal instead of high");
        });
  }

  @Test
  void i15_accounts_take_turns_for_the_rate_of_a_zone_although_their_domains_have_different_limits()
      throws Exception {
    for (String domain : List.of("a", "b", "c", "d", "e")) {
      sendMany("bulk", domain + ".mixed.example", 100);
    }
    sendMany("login", "f.mixed.example", 30);
    int first = awaitArrival("login0@f.mixed.example");

    int last = awaitArrival("login29@f.mixed.example");

    // With one turn for each domain, the other account would have sent 150 messages.
    assertThat(node.inbox().messages().subList(Math.min(first, last), last))
        .filteredOn(message -> message.mailFrom().equals("app@bulk.example"))
        .hasSizeLessThan(60);
  }

  @Test
  void an_unknown_priority_is_refused() {
    for (String field :
        List.of("'queuePriority': 'urgent'", "'headers': {'X-Mailraft-Priority': '1'}")) {
      HttpResponse<String> response =
          customers.http(
              "login",
              "POST",
              "/v1/messages",
              "{'from': 'app@login.example', 'to': 'ada@example.net', 'text': 'Hello', "
                  + field
                  + "}");
      assertThat(response.statusCode()).isBetween(400, 422);
      assertThat(response.body()).contains("high, normal or low");
    }
  }

  @Test
  void an_account_has_its_own_zone_return_paths_and_priority_and_others_cannot_enter_the_zone()
      throws Exception {
    JsonNode own = customers.delivery("bank", customers.send("bank", "client@slow.example", ""));
    assertThat(own.get("zone").asText()).isEqualTo("private");
    assertThat(own.get("priority").asText()).isEqualTo("low");
    int index = awaitArrival("client@slow.example");
    assertThat(node.inbox().messages().get(index).mailFrom())
        .startsWith("bounce-")
        .endsWith("@bounces.example.com");
    for (String header : List.of("X-Sending-Zone", "X-Pool")) {
      String id =
          customers.send(
              "login", "ada@example.net", ", 'headers': {'%s': 'private'}".formatted(header));
      assertThat(customers.delivery("login", id).get("zone").asText()).isEqualTo("default");
    }
    assertThat(zoneByRouteCommand("bank")).isEqualTo("private");
    assertThat(zoneByRouteCommand("login", "X-Sending-Zone: private", "X-Pool: private"))
        .isEqualTo("default");
    node.setAccount(account("narrow").addZones("private"));
    assertThatThrownBy(() -> zoneByRouteCommand("narrow"))
        .hasMessageContaining("the account narrow cannot use the zone default");
    assertThatThrownBy(() -> node.setAccount(account("typo").setOwnZone("privat")))
        .hasMessageContaining("no zone privat; did you mean private?");
  }

  @Test
  void a_document_without_the_own_zone_of_an_account_needs_force() throws Exception {
    ApplyDocumentRequest request =
        ApplyDocumentRequest.newBuilder()
            .setYaml("zones: { default: {}, slow: {}, mixed: {} }")
            .putReroutes("*", "default")
            .setAuthor("ann")
            .setDryRun(true)
            .build();
    assertThatThrownBy(
            () -> node.admin().call(DocumentsGrpc.getApplyDocumentMethod(), request, TIMEOUT))
        .hasMessageContainingAll("--force", "has no zone private", "bank");
  }

  private String zoneByRouteCommand(String account, String... headers) throws Exception {
    RouteRequest request =
        RouteRequest.newBuilder()
            .setAccount(account)
            .addRecipients("ada@example.net")
            .addAllHeaders(List.of(headers))
            .build();
    return node.admin()
        .call(DiagnosticsGrpc.getRouteMethod(), request, TIMEOUT)
        .getRoutes(0)
        .getZone();
  }

  @Test
  void an_account_cannot_defeat_the_retry_schedule_and_retries_keep_their_priority()
      throws Exception {
    String id = customers.send("login", "later@example.org", ", 'queuePriority': 'low'");
    for (int attempts = 1; attempts <= 4; attempts++) {
      int expected = attempts;
      Await.until(
          TIMEOUT,
          "attempt " + attempts,
          () -> customers.delivery("login", id).get("attempts").asInt() == expected);
      assertThat(customers.http("login", "POST", "/v1/messages/" + id + "/retry", "").statusCode())
          .isEqualTo(attempts < 4 ? 200 : 429);
    }
    assertThat(customers.http("login", "PUT", "/message/" + id + "/1", "").statusCode())
        .isEqualTo(429);
    assertThat(customers.delivery("login", id).get("priority").asText()).isEqualTo("low");
  }

  @Test
  void refusals_that_name_a_sender_slow_down_only_this_sender() throws Exception {
    AtomicInteger sent = new AtomicInteger();
    Await.until(
        TIMEOUT,
        "an automatic action",
        () -> {
          var _ = customers.send("listed", "r" + sent.incrementAndGet() + "@example.net", "");
          return !actions().isEmpty();
        });
    assertThat(actions())
        .allSatisfy(action ->
            assertThat(action.get("sender").asText())
                .isEqualTo("listed.example of account listed"));

    sendMany("listed", "example.net", 500);
    sendMany("eager", "example.net", 200);

    var _ = awaitArrival("eager199@example.net");
    // With one limit for both, they would have taken turns.
    assertThat(customers.get("listed", "/counter/zone/default").get("active").asInt())
        .isGreaterThan(350);
  }

  private List<JsonNode> actions() {
    return customers.get("auditor", "/v1/admin/status").path("actions").valueStream().toList();
  }
}
