package io.mailraft.node.feedback;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static io.mailraft.node.rig.TestNode.account;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.mailraft.api.admin.Role;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.Inbox;
import io.mailraft.node.rig.SmtpSender;
import io.mailraft.node.rig.TestNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What notifications and the mail of the listener for reports may use, and for whom they count. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ReturnedMailTest {
  private static final String POSTMASTER = "postmaster@bounces.example.com";

  private TestNode node;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    // The day of the quotas must not end during a test.
    Instant now = Instant.now();
    Duration toNoon =
        Duration.between(now, now.truncatedTo(ChronoUnit.DAYS).plus(Duration.ofHours(36)));
    node =
        TestNode.in(directory)
            .clock(InstantSource.offset(InstantSource.system(), toNoon))
            .http("auth: { required: true }, allow: [127.0.0.1]")
            .script(point ->
                point.argument().startsWith("gone")
                    ? SinkAction.reply("550 5.1.1 No such user")
                    : point.argument().contains("@stuck.example")
                        ? SinkAction.reply("451 4.2.0 Mailbox is busy")
                        : SinkAction.PROCEED)
            .start(
                """
                reportListener: { $LISTEN }
                zones:
                  default: { $SINK }
                  forwarded: { $SINK, senderDomains: [elsewhere.example] }
                reports:
                  domain: bounces.example.com
                  postmaster: postmaster@stuck.example
                  zones: [default]
                  maxQueuedBytes: 1MiB
                rewriting: { srs: { domain: srs.example.com, secret: srs, ownDomains: "*.example.com" } }
                """);
    node.setSecret("srs", "tops3cr3t");
    node.setAccount(account("operator").addRoles(Role.OPERATE));
  }

  @AfterAll
  void stop() throws IOException {
    node.close();
  }

  /** Sends a message as an account, and returns its id. */
  private String send(String account, String from, String to, String more) {
    String body = "{'from': '%s', 'to': '%s', 'text': 'The body'%s}".formatted(from, to, more);
    return json(node.http().as(account).post("/v1/messages", body.replace('\'', '"')))
        .get("id")
        .asText();
  }

  private String returnPath(String recipient) throws Exception {
    return node.inbox().awaitTo(recipient).mailFrom();
  }

  private static JsonNode json(HttpResponse<String> response) {
    assertThat(response.statusCode()).as(response.body()).isBetween(200, 299);
    try {
      return new ObjectMapper().readTree(response.body());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private JsonNode awaitCount(String account, String counter, int count) throws Exception {
    Await.until(TIMEOUT, counter, () -> counts(account).get(counter).asInt() == count);
    return counts(account);
  }

  private JsonNode counts(String account) {
    return json(node.http().as(account).get("/v1/statistics")).at("/total/sum");
  }

  private int reply(String recipient, String... fields) throws IOException {
    return node.reports().send("", recipient, fields).code();
  }

  private int bounce(String returnPath, String recipient) throws IOException {
    return bounce(returnPath, recipient, "Status: 5.1.1");
  }

  private int bounce(String returnPath, String recipient, String reason) throws IOException {
    return reply(
        returnPath,
        "Content-Type: multipart/report; report-type=delivery-status; boundary=b",
        "",
        "--b",
        "Content-Type: message/delivery-status",
        "",
        "Reporting-MTA: dns; mx.example.net",
        "",
        "Final-Recipient: rfc822; " + recipient,
        "Action: failed",
        reason,
        "",
        "--b--");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          gateway | 5.0.0 | X-Supplementary-Info: <192.0.2.32 #5.0.0 smtp; 550 "Unknown User">
          google  | 5.1.3 | Diagnostic-Code: smtp; The email account that you tried to reach does not exist.
          """)
  void a_late_bounce_is_hard_if_only_its_words_name_an_unknown_mailbox(
      String name, String status, String field) throws Exception {
    node.setAccount(account(name));
    String recipient = name + "@example.net";
    String id = send(name, "app@" + name + ".example.com", recipient, "");

    assertThat(bounce(returnPath(recipient), recipient, "Status: " + status + "\r\n" + field))
        .isEqualTo(250);

    JsonNode events = json(node.http().as(name).get("/v1/messages/" + id + "/events"));
    assertThat(events.findValuesAsText("category")).containsExactly("recipient_unknown");
    assertThat(events.findValuesAsText("permanent")).containsExactly("true");
  }

  @Test
  void a_stranger_with_a_return_path_stops_neither_the_mail_nor_the_bounces_of_an_account()
      throws Exception {
    node.setAccount(account("shop").addQuota("recipients=2/day"));
    send("shop", "app@shop.example.com", "stranger@example.net", "");
    String path = returnPath("stranger@example.net");
    String[] fields = {"Subject: buy this", "X-Mailraft-Tag: invented"};
    assertThat(List.of(reply(path, fields), reply(path, fields), reply(path, fields)))
        .containsExactly(250, 250, 450);

    send("shop", "app@shop.example.com", "late@example.net", "");
    String other = returnPath("late@example.net");
    assertThat(bounce(other, "late@example.net")).isEqualTo(250);
    assertThat(bounce(other, "late@example.net")).as("only the first one").isEqualTo(450);
    node.inbox().awaitWith("Final-Recipient: rfc822; late@example.net");

    assertThat(awaitCount("shop", "forwardedReports", 3).get("accepted").asInt()).isEqualTo(2);
    assertThat(node.http().as("operator").get("/v1/admin/statistics?by=tag").body())
        .contains("total")
        .doesNotContain("invented");
    assertThat(json(node.http().as("shop").get("/v1/account")).get("quotas"))
        .filteredOn(quota -> quota.get("scope").asText().equals("returned"))
        .extracting(quota -> quota.get("used").asInt())
        .containsExactly(2);
  }

  @Test
  void i2_a_notification_beyond_the_quota_is_sent_without_the_body() throws Exception {
    node.setAccount(account("large").addQuota("bytes=100KiB/day"));
    send("large", "app@large.example.com", "away@example.net", "");
    String path = returnPath("away@example.net");
    String more = ", 'dsn': {'return': 'full'}, 'html': '" + "<p>text</p>\\n".repeat(2_000) + "'";

    send("large", "within@large.example.com", "gone1@example.net", more);
    assertThat(Inbox.text(node.inbox().awaitTo("within@large.example.com"))).contains("The body");
    assertThat(reply(path, "Subject: away", "", "Much text\r\n".repeat(5_500))).isEqualTo(250);
    send("large", "beyond@large.example.com", "gone2@example.net", more);
    assertThat(Inbox.text(node.inbox().awaitTo("beyond@large.example.com")))
        .contains("gone2@example.net", "text/rfc822-headers")
        .doesNotContain("The body");

    assertThat(awaitCount("large", "notifications", 2).get("accepted").asInt()).isEqualTo(3);
  }

  @Test
  void mail_to_a_forwarded_sender_counts_for_its_only_account() throws Exception {
    node.setAccount(account("forwarder").addQuota("messages=1/day"));
    send("forwarder", "alice@elsewhere.example", "bob@example.net", "");
    String address = returnPath("bob@example.net");
    assertThat(address).startsWith("SRS0=");
    assertThat(List.of(reply(address, "Subject: one"), reply(address, "Subject: two")))
        .containsExactly(250, 450);
    awaitCount("forwarder", "forwardedReports", 1);

    node.setAccount(account("second"));
    send("second", "alice@elsewhere.example", "carol@example.net", "");
    assertThat(reply(address, "Subject: three")).as("the account is unknown").isEqualTo(250);
  }

  @Test
  void i13_strangers_have_a_limit_of_disk_space_that_spares_real_reports() throws Exception {
    node.setAccount(account("bank"));
    String id = send("bank", "app@bank.example.com", "ada@example.net", "");
    String path = returnPath("ada@example.net");
    String[] large = {"Subject: large", "", "Much text\r\n".repeat(30_000)};
    List<String> queued = new ArrayList<>();
    for (int i = 0; i < 2; i++) {
      queued.add(SmtpSender.id(node.reports().send("", POSTMASTER, large)));
    }
    assertThat(reply(POSTMASTER, "Subject: small")).isEqualTo(452);
    assertThat(reply(path, large)).isEqualTo(452);
    assertThat(node.http().as("bank").get("/v1/messages/" + id + "/events").body())
        .as("recorded, although it is not forwarded yet")
        .contains("report-received");
    assertThat(bounce(path, "ada@example.net")).isEqualTo(250);

    for (String message : queued) {
      node.http().as("operator").delete("/v1/messages/" + message);
    }
    Await.until(TIMEOUT, "free space", this::reachesPostmaster);
  }

  private boolean reachesPostmaster() {
    try {
      return reply(POSTMASTER, "Subject: small") == 250;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
