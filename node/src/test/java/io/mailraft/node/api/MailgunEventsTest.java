package io.mailraft.node.api;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static io.mailraft.node.rig.TestNode.account;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.hash.Hashing;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.Role;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import io.mailraft.testkit.WebhookReceiver;
import io.mailraft.testkit.WebhookReceiver.Answer;
import io.mailraft.testkit.WebhookReceiver.Received;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Mailgun's list of events and its deletion of suppressions, and the webhooks of Mailgun and Amazon
 * SES, on a node with three shards.
 */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class MailgunEventsTest {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String EVENTS = "/v3/mg.example.com/events";
  private static final String OF_GHOST = "event=delivered+OR+failed+OR+unsubscribed+OR+complained";

  private WebhookReceiver receiver;
  private TestNode node;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    receiver = new WebhookReceiver();
    node =
        TestNode.in(directory)
            .shards(3)
            .script(point ->
                switch (point.stage() == SessionStage.RCPT ? point.argument() : "") {
                  case "unknown@example.net" -> SinkAction.reply("550 5.1.1 No such user");
                  case "spam@example.net" -> SinkAction.reply("554 5.7.1 Message rejected as spam");
                  case "busy@example.net", "late@example.net" ->
                      SinkAction.reply("452 4.2.2 Mailbox is full");
                  default -> SinkAction.PROCEED;
                })
            .start(
                """
                zones:
                  default: { $SINK }
                  direct: { senderDomains: [list.example] }
                suppression: { unknownRecipients: 30d }
                unsubscribe: { url: "https://unsubscribe.example.com" }
                selfService: { allowedNetworks: [127.0.0.1/32] }
                """);
    node.setAccount(account("idle"));
  }

  @AfterAll
  void stop() throws Exception {
    node.close();
    receiver.close();
  }

  private static JsonNode parse(String text) {
    try {
      return JSON.readTree(text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Makes a call with JSON in single quotes, and checks its status. */
  private JsonNode call(String account, int status, String method, String path, String body) {
    HttpResponse<String> response =
        node.http().as(account).send(method, path, body.replace('\'', '"'));
    assertThat(response.statusCode()).as("%s: %s", path, response.body()).isEqualTo(status);
    return parse(response.body());
  }

  private String send(String account, String recipient, String more) {
    String message =
        "{'from': 'app@%s.example', 'to': '%s', 'subject': 'News', 'text': 'Hello'%s}"
            .formatted(account, recipient, more);
    return call(account, 202, "POST", "/v1/messages", message).get("id").asText();
  }

  private void suppress(String account, String address, String reason, String list) {
    String entry =
        "{'address': '%s', 'reason': '%s'%s}"
            .formatted(address, reason, list.isEmpty() ? "" : ", 'list': '" + list + "'");
    assertThat(node.http().as(account).post("/v1/suppressions", entry).statusCode())
        .isBetween(200, 201);
  }

  /** Reads pages up to the first empty one. */
  private List<JsonNode> read(String account, String query) {
    List<JsonNode> items = new ArrayList<>();
    JsonNode page = call(account, 200, "GET", EVENTS + "?" + query, "");
    while (!page.get("items").isEmpty()) {
      page.get("items").forEach(items::add);
      String next = page.at("/paging/next").asText();
      assertThat(next).startsWith(node.http().url() + EVENTS + "/");
      page = call(account, 200, "GET", next.substring(node.http().url().length()), "");
    }
    return items;
  }

  private List<JsonNode> await(String account, String query, int count) throws Exception {
    Await.until(TIMEOUT, count + " events", () -> read(account, query).size() >= count);
    return read(account, query);
  }

  private static String fields(JsonNode json, String... pointers) {
    return String.join(
            " ", List.of(pointers).stream().map(pointer -> json.at(pointer).asText()).toList())
        .strip();
  }

  private static long second(JsonNode item) {
    return item.get("timestamp").asLong();
  }

  @Test
  void polling_in_the_way_of_ghost_gets_each_event_once_while_mail_flows() throws Exception {
    node.setAccount(account("blog"));
    List<String> members = IntStream.range(0, 150).mapToObj("m%d@example.net"::formatted).toList();
    long beginMillis = System.currentTimeMillis();
    CompletableFuture<List<String>> sent =
        CompletableFuture.supplyAsync(() ->
            members.stream()
                .map(member -> {
                  var _ = send("blog", member, ", 'tags': ['receipt']");
                  return send("blog", member, ", 'tags': ['bulk-email', 'blog']");
                })
                .toList());

    List<JsonNode> seen = new ArrayList<>();
    Await.until(
        TIMEOUT,
        "all deliveries",
        () -> {
          // Ghost continues one second after the last timestamp, and its end is within a second.
          long begin =
              seen.isEmpty()
                  ? beginMillis
                  : (long) (seen.getLast().get("timestamp").asDouble() * 1000) + 1000;
          long end = System.currentTimeMillis();
          if (begin < end) {
            seen.addAll(
                read(
                    "blog",
                    String.format(
                        Locale.ROOT,
                        "limit=7&%s&tags=bulk-email+AND+blog&begin=%.3f&end=%.3f&ascending=yes",
                        OF_GHOST,
                        begin / 1000.0,
                        end / 1000.0)));
          }
          return seen.size() >= members.size();
        });

    assertThat(seen)
        .extracting(item -> item.get("mailraft-message").asText())
        .containsExactlyInAnyOrderElementsOf(sent.join());
    assertThat(seen).extracting(MailgunEventsTest::second).isSorted();
    assertThat(seen.stream().map(item -> item.get("id").asText().split("-", -1)[1]).distinct())
        .as("shards")
        .hasSize(3);
    assertThat(read("blog", "limit=11&event=delivered&tags=blog"))
        .as("the newest event comes first by default")
        .containsExactlyElementsOf(seen.reversed());
    long middle = second(seen.get(seen.size() / 2));
    assertThat(read("blog", "event=delivered&tags=blog&begin=%d&end=%d".formatted(middle, middle)))
        .containsExactlyElementsOf(seen.stream().filter(item -> second(item) == middle).toList());
    assertThat(read("blog", "event=opened")).isEmpty();
    assertThat(read("idle", "")).isEmpty();
  }

  @Test
  void events_have_the_names_and_codes_of_mailgun_in_the_list_and_in_webhooks() throws Exception {
    node.setAccount(account("shop"));
    var _ = webhook("shop", "mailgun", "/shop", "");
    suppress("shop", "gone@example.net", "recipient_unknown", "");
    suppress("shop", "angry@example.net", "complaint", "*");
    suppress("shop", "left@example.net", "unsubscribed", "news");
    suppress("shop", "moved@example.net", "asked by phone", "news");
    String more =
        ", 'tags': ['a'], 'metadata': {'email-id': '7'}, 'messageId': '<1@shop.example>', 'unsubscribeList': 'news'";
    for (String name : List.of("unknown", "spam", "busy", "gone", "angry", "left", "moved")) {
      var _ = send("shop", name + "@example.net", more);
    }
    String id = send("shop", "ada@example.net", more);
    var _ = await("shop", "event=delivered", 1);
    assertThat(
            node.http()
                .as("shop")
                .post("/v1/messages/" + id + "/complaint", "{'recipient': 'ada@example.net'}")
                .statusCode())
        .isBetween(200, 299);

    List<JsonNode> items = await("shop", OF_GHOST, 9);

    assertThat(items)
        .extracting(item ->
            fields(
                item,
                "/recipient",
                "/event",
                "/severity",
                "/reason",
                "/delivery-status/code",
                "/delivery-status/enhanced-code"))
        .containsExactlyInAnyOrder(
            "ada@example.net delivered   250 2.0.0",
            "ada@example.net complained",
            "unknown@example.net failed permanent bounce 550 5.1.1",
            "spam@example.net failed permanent generic 554 5.7.1",
            "busy@example.net failed temporary generic 452 4.2.2",
            "gone@example.net failed permanent suppress-bounce 605 5.7.1",
            "left@example.net failed permanent suppress-unsubscribe 606 5.7.1",
            "moved@example.net failed permanent suppress-unsubscribe 606 5.7.1",
            "angry@example.net failed permanent suppress-complaint 607 5.7.1");
    assertThat(items)
        .extracting(item ->
            fields(item, "/tags/0", "/user-variables/email-id", "/message/headers/message-id"))
        .containsOnly("a 7 1@shop.example");
    assertThat(read("shop", "severity=temporary&message-id=%3C1@shop.example%3E")).hasSize(1);
    assertThat(read("shop", "message-id=2@shop.example")).isEmpty();
    assertThat(read("shop", "recipient=ADA@example.net&ascending=yes"))
        .extracting(item -> item.get("event").asText())
        .containsExactly("accepted", "delivered", "complained");
    List<JsonNode> all = read("shop", "");
    assertThat(requests("/shop", all.size()))
        .extracting(request -> withoutTime(parse(request.body()).get("event-data")))
        .containsExactlyInAnyOrderElementsOf(
            all.stream().map(MailgunEventsTest::withoutTime).toList());
  }

  @Test
  void an_expired_delivery_is_a_permanent_failure() throws Exception {
    node.setAccount(account("hurried"));
    var _ = send("hurried", "late@example.net", ", 'deliverBy': '2s'");

    assertThat(await("hurried", "severity=permanent", 1))
        .extracting(item -> fields(item, "/event", "/reason"))
        .containsExactly("failed old");
  }

  private static JsonNode withoutTime(JsonNode item) {
    return item.deepCopy().withObject("").without("timestamp");
  }

  private JsonNode webhook(String account, String format, String path, String more) {
    String settings = "{'url': '%s', 'format': '%s'%s}".formatted(receiver.url(path), format, more);
    return call(account, 201, "POST", "/v1/webhooks", settings);
  }

  private List<Received> requests(String path) {
    return receiver.requests().stream().filter(request -> request.path().equals(path)).toList();
  }

  private List<Received> requests(String path, int count) throws Exception {
    Await.until(TIMEOUT, count + " requests at " + path, () -> requests(path).size() >= count);
    return requests(path);
  }

  @Test
  void each_attempt_of_a_mailgun_webhook_has_a_new_signed_token() throws Exception {
    node.setAccount(account("forum"));
    AtomicBoolean failed = new AtomicBoolean();
    receiver.script(request ->
        Answer.of(request.path().equals("/forum") && !failed.getAndSet(true) ? 503 : 200));
    JsonNode webhook = webhook("forum", "mailgun", "/forum", ", 'events': ['delivered']");
    var _ = send("forum", "ada@example.net", "");
    var _ = requests("/forum", 2);
    var _ = call("forum", 200, "POST", "/v1/webhooks/" + webhook.get("id").asText() + "/test", "");

    List<JsonNode> bodies = requests("/forum", 3).stream().map(each -> parse(each.body())).toList();

    assertThat(bodies.get(1).get("event-data")).isEqualTo(bodies.getFirst().get("event-data"));
    assertThat(bodies).extracting(body -> body.at("/signature/token")).doesNotHaveDuplicates();
    for (JsonNode body : bodies) {
      String token = body.at("/signature/token").asText();
      assertThat(token).hasSize(50);
      assertThat(body.at("/signature/signature").asText())
          .isEqualTo(
              Hashing.hmacSha256(webhook.get("secret").asText().getBytes(UTF_8))
                  .hashString(body.at("/signature/timestamp").asText() + token, UTF_8)
                  .toString());
      assertThat(body.at("/event-data/event").asText()).isEqualTo("delivered");
    }
  }

  @Test
  void a_ses_webhook_reports_only_bad_addresses_as_permanent_bounces() throws Exception {
    node.setAccount(account("site"));
    var _ = webhook("site", "ses", "/site", ", 'authorization': 'Basic YTpi'");
    suppress("site", "gone@example.net", "complaint", "");
    String id =
        send(
            "site",
            "ada@example.net, unknown@example.net, spam@example.net, busy@example.net, gone@example.net",
            ", 'tags': ['welcome', 'plan:pro', 'ses:configuration-set:main'], 'metadata': {'user': 7}");

    List<JsonNode> events = new ArrayList<>();
    for (Received request : requests("/site", 6)) {
      JsonNode body = parse(request.body());
      assertThat(request.headers())
          .containsEntry("authorization", "Basic YTpi")
          .containsEntry("x-amz-sns-message-type", body.get("Type").asText())
          .containsEntry("x-amz-sns-message-id", body.get("MessageId").asText());
      events.add(parse(body.get("Message").asText()));
    }

    assertThat(events)
        .extracting(event ->
            fields(
                event,
                "/eventType",
                "/mail/destination/0",
                "/bounce/bouncedRecipients/0/emailAddress",
                "/bounce/bounceType",
                "/bounce/bounceSubType"))
        .containsExactlyInAnyOrder(
            "Send ada@example.net",
            "Delivery ada@example.net",
            "DeliveryDelay busy@example.net",
            "Bounce unknown@example.net unknown@example.net Permanent General",
            "Bounce spam@example.net spam@example.net Transient ContentRejected",
            "Bounce gone@example.net gone@example.net Transient OnAccountSuppressionList");
    JsonNode mail = events.getFirst().get("mail");
    assertThat(mail.get("messageId").asText()).isEqualTo(id);
    assertThat(mail.get("tags"))
        .hasToString("{\"plan\":[\"pro\"],\"ses:configuration-set\":[\"main\"]}");
    assertThat(mail.get("headers"))
        .extracting(header -> fields(header, "/name", "/value"))
        .filteredOn(header -> header.startsWith("X-"))
        .containsExactly("X-Metadata {\"user\":7}", "X-Tag welcome");
  }

  @Test
  void a_domain_that_takes_no_mail_is_a_hard_bounce_in_each_format_but_is_not_suppressed()
      throws Exception {
    node.setAccount(account("list"));
    node.dns()
        .nullMx("null.example")
        .txt("empty.example", "no host")
        .mx("parked.example", 10, "mx.gone.example");
    for (String format : List.of("listmonk", "mailgun", "resend", "ses")) {
      var _ = webhook("list", format, "/list-" + format, ", 'events': ['bounced']");
    }
    String id =
        send("list", "a@typo.example, a@null.example, a@empty.example, a@parked.example", "");

    assertThat(bodies("/list-listmonk"))
        .extracting(body -> fields(body, "/type"))
        .containsOnly("hard");
    assertThat(bodies("/list-mailgun"))
        .extracting(body -> fields(body, "/event-data/severity", "/event-data/reason"))
        .containsOnly("permanent bounce");
    assertThat(bodies("/list-resend"))
        .extracting(body -> fields(body, "/data/bounce/type"))
        .containsOnly("Permanent");
    assertThat(bodies("/list-ses"))
        .extracting(body ->
            fields(
                parse(body.get("Message").asText()).get("bounce"),
                "/bouncedRecipients/0/emailAddress",
                "/bouncedRecipients/0/status",
                "/bounceType"))
        .containsExactlyInAnyOrder(
            "a@typo.example 5.1.2 Permanent",
            "a@null.example 5.1.10 Permanent",
            "a@empty.example 5.4.4 Permanent",
            "a@parked.example 5.4.4 Permanent");
    assertThat(
            call("list", 200, "GET", "/v1/messages/" + id + "/events", "")
                .findValuesAsText("permanent"))
        .containsExactly("true", "true", "true", "true");

    // Entries are written in the order of their bounces.
    var _ =
        call(
            "list",
            202,
            "POST",
            "/v1/messages",
            "{'from': 'app@other.example', 'to': 'unknown@example.net', 'text': 'Hello'}");
    Await.until(TIMEOUT, "the entry of the unknown mailbox", () -> !suppressed("list").isEmpty());
    assertThat(call("list", 200, "GET", "/v1/suppressions", "").findValuesAsText("address"))
        .containsExactly("unknown@example.net");
  }

  private List<JsonNode> bodies(String path) throws Exception {
    return requests(path, 4).stream().map(request -> parse(request.body())).toList();
  }

  @ParameterizedTest
  @CsvSource({
    "?subject=News, subject",
    "?event=NOT+delivered, event has an unsupported expression",
    "?event=bounced, bounced",
    "?tags=a+AND+b+OR+c, tags has an unsupported expression",
    "?severity=hard, severity",
    "?begin=yesterday, begin",
    "?begin=20&end=10&ascending=yes, ascending",
    "/AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA, paging.next"
  })
  void an_unsupported_query_is_refused_by_name(String query, String text) {
    assertThat(call("idle", 400, "GET", EVENTS + query, "").get("message").asText()).contains(text);
  }

  @Test
  void the_role_send_neither_lists_events_nor_removes_suppressions() throws Exception {
    node.setAccount(AccountInfo.newBuilder().setName("sender").addRoles(Role.SEND));

    assertThat(call("sender", 403, "GET", EVENTS, "").get("message").asText()).contains("manage");
    var _ = remove("sender", 403, "bounces/ada@example.net");
  }

  private JsonNode remove(String account, int status, String entry) {
    return call(account, status, "DELETE", "/v3/mg.example.com/" + entry, "");
  }

  private List<String> suppressed(String account) {
    return call(account, 200, "GET", "/v1/suppressions", "").findValuesAsText("reason");
  }

  @Test
  void a_deletion_removes_only_the_own_entries_of_the_address_with_its_reason() throws Exception {
    node.setAccount(account("paper"));
    suppress("paper", "a+b@example.net", "recipient_unknown", "");
    suppress("paper", "a+b@example.net", "complaint", "*");
    suppress("paper", "a+b@example.net", "unsubscribed", "news");
    suppress("paper", "a+b@example.net", "unsubscribed", "offers");
    suppress("paper", "example.net", "recipient_unknown", "");
    suppress("paper", "bob@example.org", "lawyer", "");

    var _ = remove("idle", 404, "bounces/a%2Bb%40example.net");
    var _ = remove("paper", 404, "bounces/bob@example.org");
    assertThat(remove("paper", 200, "bounces/a%2Bb%40example.net").get("address").asText())
        .isEqualTo("a+b@example.net");
    var _ = remove("paper", 404, "bounces/a+b@example.net");
    var _ = remove("paper", 200, "unsubscribes/a+b@example.net");
    assertThat(suppressed("paper"))
        .containsExactlyInAnyOrder("complaint", "recipient_unknown", "lawyer");

    var _ = remove("paper", 200, "complaints/a+b@example.net");
    assertThat(suppressed("paper")).containsExactlyInAnyOrder("recipient_unknown", "lawyer");
  }
}
