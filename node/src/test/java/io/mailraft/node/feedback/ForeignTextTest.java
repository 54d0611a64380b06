package io.mailraft.node.feedback;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SessionPoint;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A refusal of one address neither suppresses another one nor stops its mail. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ForeignTextTest {
  private static final Pattern ID = Pattern.compile("\"id\":\"([0-9a-f]{18})\"");
  private static final String UNKNOWN = "550 5.1.1 <{}>: Recipient address rejected: User unknown";

  private final AtomicInteger numbers = new AtomicInteger();
  private TestNode node;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    node =
        TestNode.in(directory)
            .start(
                """
                delivery: { retry: [1s] }
                zones: { default: { $SINK } }
                receivers:
                  default:
                    automation: [{ when: ip_blocklisted, times: 2, do: pause_source }]
                replies: [{ match: for good, action: bounce }] # Unclear refusals would wait.
                suppression: { unknownRecipients: 90d }
                """);
  }

  @AfterAll
  void stop() throws Exception {
    node.close();
  }

  private String get(String path) {
    return node.http().get(path).body();
  }

  private String send(String... recipients) throws Exception {
    String body =
        "{\"from\":\"shop@example.com\",\"to\":[\"%s\"],\"text\":\"x\"}"
            .formatted(String.join("\",\"", recipients));
    HttpResponse<String> response = node.http().post("/v1/messages", body);
    Matcher id = ID.matcher(response.body());
    assertThat(id.find()).as(response.body()).isTrue();
    return id.group(1);
  }

  private void awaitEvents(String id, String type, int count) throws Exception {
    Pattern event = Pattern.compile("\"type\":\"" + type + "\"");
    Await.until(
        TIMEOUT,
        count + " events " + type,
        () -> event.matcher(get("/v1/messages/" + id + "/events")).results().count() >= count);
  }

  private static SinkAction refuse(SessionPoint point, String prefix, String reply) {
    return point.stage() == SessionStage.RCPT && point.argument().startsWith(prefix)
        ? SinkAction.reply(reply.replace("{}", point.argument()))
        : SinkAction.PROCEED;
  }

  /** Returns the list once it has the entries of all earlier bounces, which are added in order. */
  private String suppressed() throws Exception {
    String last = "last" + numbers.incrementAndGet() + "@example.net";
    node.inbox().setScript(point -> refuse(point, last, UNKNOWN));
    var _ = send(last);
    Await.until(TIMEOUT, "the entry", () -> get("/v1/suppressions.csv").contains(last));
    return get("/v1/suppressions.csv");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "RCPT|550 5.1.1 User unknown|true|true",
        "RCPT|550 5.1.1 <shop@example.com>... User unknown for good|false|false",
        "RCPT|550 5.1.1 Sender address rejected: User unknown in local table for good|false|false",
        "RCPT|550 5.1.0 - Unknown address error 550-'5.7.1 Access denied for good'|false|false",
        "MAIL|550 5.1.1 User unknown for good|false|false",
        "DATA|550 5.1.1 User unknown for good|false|false",
        "DOT|554 delivery error: This user doesn't have a mail.example account (FIRST)|true|false"
      })
  void only_a_refusal_of_exactly_this_address_suppresses_it(
      SessionStage stage, String reply, boolean firstSuppressed, boolean secondSuppressed)
      throws Exception {
    String first = "first" + numbers.incrementAndGet() + "@example.net";
    String second = "second" + numbers.incrementAndGet() + "@example.net";
    node.inbox().setScript(SinkScript.at(stage, SinkAction.reply(reply.replace("FIRST", first))));
    awaitEvents(send(first, second), "bounced", 2);
    String list = suppressed();
    assertThat(list.contains(first)).as(list).isEqualTo(firstSuppressed);
    assertThat(list.contains(second)).as(list).isEqualTo(secondSuppressed);
  }

  @Test
  void the_kelvin_sign_does_not_suppress_an_address_with_a_k() throws Exception {
    List<String> refused = new CopyOnWriteArrayList<>();
    node.inbox()
        .setScript(point -> {
          if (point.stage() != SessionStage.RCPT) {
            return SinkAction.PROCEED;
          }
          refused.add(point.argument());
          return SinkAction.reply("550 5.1.1 User unknown");
        });

    try (SmtpClientSession session = node.smtp().connect()) {
      for (String line :
          List.of(
              "EHLO client.example",
              "MAIL FROM:<shop@example.com> SMTPUTF8",
              "RCPT TO:<\u212Aate@example.net>",
              "RCPT TO:<ada@\u212Ailo.example>",
              "DATA")) {
        session.raw((line + "\r\n").getBytes(StandardCharsets.UTF_8));
        session.flush();
        assertThat(session.reply().code()).as(line).isLessThan(400);
      }
      String queued = session.command("From: shop@example.com\r\n\r\nx\r\n.").text().strip();
      awaitEvents(queued.substring(queued.lastIndexOf(' ') + 1), "bounced", 2);
    }
    assertThat(suppressed()).contains("\u212Aate@example.net").doesNotContain("kate@example.net");
    // A domain is sent in its normal form, so the host has refused this very address.
    assertThat(refused).anyMatch(path -> path.contains("ada@kilo.example"));
  }

  @Test
  void an_unknown_recipient_with_the_name_of_a_blocklist_does_not_stop_other_mail()
      throws Exception {
    node.inbox().setScript(point -> refuse(point, "rbl=", UNKNOWN));
    awaitEvents(send("rbl=x@example.net"), "bounced", 1);
    awaitEvents(send("good@example.net"), "delivered", 1);
  }

  @Test
  void retries_of_one_delivery_do_not_start_an_automatic_action() throws Exception {
    node.inbox().setScript(point -> refuse(point, "listed@", "554 5.7.1 Listed in an RBL"));
    String id = send("listed@example.net");
    awaitEvents(id, "deferred", 4);
    node.inbox().setScript(SinkScript.OBEDIENT);
    awaitEvents(id, "delivered", 1);
  }
}
