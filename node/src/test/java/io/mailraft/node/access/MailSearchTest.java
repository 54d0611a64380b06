package io.mailraft.node.access;

import static io.mailraft.node.access.Provider.json;
import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static io.mailraft.node.rig.TestNode.account;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.mailraft.api.admin.Role;
import io.mailraft.demo.SessionPoint;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.HttpCaller;
import io.mailraft.node.rig.TestNode;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Searches, exports, grouped replies and problems, for the mail of several accounts. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class MailSearchTest {
  private final AtomicBoolean greylists = new AtomicBoolean(true);
  private TestNode node;
  private Provider provider;
  private HttpCaller reader;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    node =
        TestNode.in(directory)
            .script(this::reply)
            .start(
                """
                zones: { default: { $SINK }, other: { $SINK } }
                notifications: { default: [] }
                senders: { automation: [{ when: unknown_recipients, above: 50%, minimum: 100, do: suspend }] }
                """);
    provider = new Provider(node);
    reader = provider.customer(account("support").clearRoles().addRoles(Role.READ));
  }

  @AfterAll
  void stop() throws Exception {
    node.close();
  }

  private SinkAction reply(SessionPoint point) {
    String to = point.stage() == SessionStage.RCPT ? point.argument() : "";
    if (to.startsWith("grey") && greylists.get()) {
      return SinkAction.reply("450 4.2.0 Greylisted, try again in 300 seconds");
    }
    return to.startsWith("gone")
        ? SinkAction.reply("550 5.1.1 <" + to + ">: No such user")
        : SinkAction.PROCEED;
  }

  /** Submits a message, and returns its id after the first attempts. */
  private String send(HttpCaller client, String domain, String to, String more) throws Exception {
    String body = "{'from': 'a@%s', 'to': [%s], 'text': 'x'%s}".formatted(domain, to, more);
    String id = json(client.post("/v1/messages", body)).get("id").asText();
    Await.until(
        TIMEOUT,
        "the attempts of " + id,
        () ->
            json(client.get("/v1/messages/" + id)).findValuesAsText("state").stream()
                .noneMatch(List.of("queued", "active")::contains));
    return id;
  }

  private static List<String> found(HttpCaller client, String query) {
    return json(client.get("/v1/messages?" + query)).get("messages").findValuesAsText("id");
  }

  private List<String> lines(String selection) {
    JsonNode page =
        json(reader.post("/v1/admin/deliveries/export", "{'selection': {" + selection + "}}"));
    assertThat(page.get("next").asText()).isEmpty();
    return page.get("lines").valueStream().map(JsonNode::asText).toList();
  }

  private List<String> exported(String conditions) {
    return lines("'states': ['all'], " + conditions).stream()
        .map(line -> line.substring(0, line.indexOf(',')))
        .toList();
  }

  /** Returns the time at which the upload of a message began. */
  private static Instant timeOf(String id) {
    return Instant.ofEpochMilli(Long.parseLong(id.substring(0, 11), 16));
  }

  @Test
  void i12_search_and_export_filter_by_time_account_and_domain_within_the_rights()
      throws Exception {
    HttpCaller shop = provider.customer(account("shop", "shop.example", "mall.example"));
    HttpCaller blog = provider.customer(account("blog", "blog.example"));
    String first = send(shop, "shop.example", "'ada@example.net'", "");
    String foreign = send(blog, "blog.example", "'ada@example.net'", "");
    String second = send(shop, "mall.example", "'ada@example.org'", "");
    String third = send(shop, "shop.example", "'ada@example.net'", "");

    assertThat(found(reader, "account=shop")).containsExactly(third, second, first);
    assertThat(found(reader, "account=shop&senderDomain=MALL.example")).containsExactly(second);
    assertThat(found(reader, "account=shop&recipient=@example.net&after=" + timeOf(second)))
        .containsExactly(third);
    assertThat(found(reader, "senderDomain=blog.example")).containsExactly(foreign);
    assertThat(found(shop, "account=blog")).isEmpty();
    assertThat(found(shop, "senderDomain=blog.example")).isEmpty();
    assertThat(reader.get("/v1/messages?senderDomain=a@b").statusCode()).isEqualTo(400);

    assertThat(exported("'accounts': ['shop']")).containsExactly(first, second, third);
    assertThat(exported("'senderDomains': ['MALL.example']")).containsExactly(second);
    assertThat(exported("'after': '%s', 'before': '%s'".formatted(timeOf(foreign), timeOf(third))))
        .containsExactly(foreign, second);
    String messageId = json(reader.get("/v1/messages/" + third)).get("messageId").asText();
    assertThat(exported("'messageId': '" + messageId + "'")).containsExactly(third);
    assertThat(reader.post("/v1/admin/deliveries", "{'selection': {'after': 'noon'}}").body())
        .contains("after: expected a time like");
    assertThat(shop.post("/v1/admin/deliveries/export", "{}").statusCode()).isEqualTo(403);
    assertThat(shop.get("/v1/admin/statistics/replies").statusCode()).isEqualTo(403);
    assertThat(shop.get("/v1/admin/suppressions/export").statusCode()).isEqualTo(403);
  }

  @Test
  void exports_have_no_formulas() throws Exception {
    HttpCaller news = provider.customer(account("news", "news.example"));
    var _ =
        send(news, "news.example", "'+1@example.net'", ", 'subject': '=1,2;@A', 'tags': ['may']");
    assertThat(lines("'tags': ['may'], 'states': ['delivered']"))
        .singleElement()
        .asString()
        .contains(",news,a@news.example,'+1@example.net,\"'=1,2;'@A\",may,delivered,");
    json(news.post("/v1/suppressions", "{'address': 'zoe@example.net', 'reason': '=1'}"));
    assertThat(json(reader.get("/v1/admin/suppressions/export")).at("/lines/0").asText())
        .startsWith("zoe@example.net,news,'=1,");
  }

  private JsonNode replies(String query) {
    return json(reader.get("/v1/admin/statistics/replies?" + query)).get("groups");
  }

  @Test
  void replies_are_grouped_and_include_the_deferrals_of_delivered_mail() throws Exception {
    HttpCaller club = provider.customer(account("club", "club.example"));
    String bounced = send(club, "club.example", "'gone1@example.net', 'gone2@example.org'", "");
    String late = send(club, "club.example", "'grey@example.net'", ", 'tags': ['june']");
    greylists.set(false);
    node.retry(late);
    Await.until(TIMEOUT, "the delivery", () -> !found(club, "state=delivered").isEmpty());

    JsonNode groups = replies("account=club");
    assertThat(groups.findValuesAsText("bounced")).containsExactly("2", "0");
    assertThat(groups.findValuesAsText("deferred")).containsExactly("0", "1");
    assertThat(groups.findValuesAsText("id")).containsExactly(bounced, late);
    assertThat(groups.at("/0/reply").asText()).contains(groups.at("/0/recipient").asText());
    String receiver = groups.at("/0/receivers/0").asText();
    for (String query :
        List.of(
            "category=greylisted",
            "tag=JUNE&receiver=" + receiver,
            "senderDomain=club.example&fromMillis=" + timeOf(late).toEpochMilli())) {
      assertThat(replies(query).findValuesAsText("id")).as(query).containsExactly(late);
    }
    assertThat(replies("account=club&toMillis=" + timeOf(late).toEpochMilli())).hasSize(1);
    for (String other :
        List.of(
            "account=support",
            "receiver=other",
            "source=other",
            "zone=other",
            "senderDomain=other.club.example",
            "tag=other")) {
      assertThat(replies(other)).as(other).isEmpty();
    }
    assertThat(reader.get("/v1/admin/statistics/replies?cursor=1.2").statusCode()).isEqualTo(400);
  }

  @Test
  void bounces_are_the_first_problem_and_an_automatic_suspension_is_listed_once() throws Exception {
    HttpCaller careless = provider.customer(account("careless", "careless.example"));
    String to =
        IntStream.range(0, 200)
            .mapToObj(n -> "'gone" + n + "@old.example'")
            .collect(Collectors.joining(","));
    var _ = send(careless, "careless.example", to, "");
    Await.until(
        TIMEOUT,
        "the suspension, and the counts of all bounces",
        () ->
            !json(reader.get("/v1/admin/status")).get("suspensions").isEmpty()
                && reader.get("/v1/admin/problems").body().contains("bounce-rate"));
    JsonNode problems = json(reader.get("/v1/admin/problems")).get("problems");
    assertThat(problems.at("/0/text").asText())
        .endsWith("of the mail bounced in the last 24 hours");
    assertThat(problems.findValuesAsText("kind"))
        .containsOnlyOnce("harmful-sender")
        .doesNotContain("suspended");
  }
}
