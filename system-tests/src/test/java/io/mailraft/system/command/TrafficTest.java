package io.mailraft.system.command;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.mailraft.api.admin.GetTrafficRequest;
import io.mailraft.api.admin.GetTrafficResponse;
import io.mailraft.api.admin.TrafficGrpc;
import io.mailraft.api.client.AdminClient;
import io.mailraft.api.client.AdminRefusedException;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.ops.Main;
import io.mailraft.system.cluster.ClusterRun;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import picocli.CommandLine.Help.Ansi;

/** Commands that show and test deliveries: send, trace, top. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class TrafficTest {
  /** Line of a domain with waiting mail. */
  private static final Pattern QUEUED_REPLY =
      Pattern.compile("busy.example +[0-9]+ +0m +450 4.3.2 try later");

  /** Host name and escape code in a reply, as a hostile host could send them. */
  private static final String BUSY = "450 4.3.2 try later \u001b[31m";

  private static final int REFUSED = 50;

  /**
   * One script selects a DKIM key that does not exist, the other refuses a domain. Conversations
   * end soon, because a trace shows them at their end.
   */
  private static final String SETTINGS =
      """
      delivery: { retry: [1h], idleTimeout: 1s }
      hooks:
        scripts:
          key: { code: "function headers(message) { message.signWith('example.com', message.header('X-Key')); }" }
          closed:
            code: |
              function recipient(client, sender, recipient) {
                if (recipient.endsWith('@closed.example')) return refuse(550, '5.7.1', 'No mail to this domain');
              }
      """;

  private ClusterRun run;

  private record Output(int status, String text) {}

  @BeforeAll
  void start() throws Exception {
    SinkScript script =
        point -> {
          if (point.stage() != SessionStage.RCPT) {
            return SinkAction.PROCEED;
          }
          if (point.argument().endsWith("@busy.example")) {
            return SinkAction.reply(BUSY);
          }
          return point.argument().endsWith("@gone.example")
              ? SinkAction.reply("550 5.1.1 nobody of that name")
              : SinkAction.PROCEED;
        };
    run = ClusterRun.start("traffic", 1, script, options -> options.withSettings(SETTINGS));
  }

  @AfterAll
  void stop() throws IOException {
    if (run != null) {
      run.close();
    }
  }

  private Output mailraft(String... command) {
    return mailraft(new StringWriter(), command);
  }

  private Output mailraft(StringWriter text, String... command) {
    PrintWriter out = new PrintWriter(text, true);
    List<String> line = new ArrayList<>(List.of(command));
    line.addAll(run.cluster.node("n1").serverOptions());
    return new Output(Main.run(out, out, Ansi.OFF, line.toArray(String[]::new)), text.toString());
  }

  @Test
  void a_test_message_is_followed_to_its_result() {
    Output delivered = mailraft("send", "ada@ok.example", "--subject", "Gr\u00fc\u00dfe");
    assertThat(delivered.status()).as(delivered.text()).isZero();
    assertThat(delivered.text()).contains("message ", "accepted", "Gr\u00fc\u00dfe", "delivered");
    Output deferred = mailraft("send", "ada@busy.example");
    assertThat(deferred.status()).isEqualTo(1);
    assertThat(deferred.text())
        .contains("deferred", "450 4.3.2 try later")
        .doesNotContain("\u001b");
    Output bounced = mailraft("send", "ada@gone.example", "--zone", "default");
    assertThat(bounced.status()).isEqualTo(1);
    assertThat(bounced.text()).contains("bounced", "550 5.1.1");
  }

  @Test
  void a_hook_refuses_a_test_message() {
    assertThat(mailraft("send", "ada@closed.example"))
        .isEqualTo(new Output(1, "refused by a hook: 550 5.7.1 No mail to this domain\n"));
  }

  @Test
  void invalid_test_messages_are_rejected() {
    assertThat(mailraft("send", "nobody"))
        .isEqualTo(new Output(2, "to: 'nobody' is not an address such as user@example.com\n"));
    assertThat(mailraft("send", "a@ok.example\r\nBcc: b@ok.example").status()).isEqualTo(2);
    assertThat(mailraft("send", "a@ok.example", "--subject", "x\r\nBcc: b").status()).isEqualTo(2);
    assertThat(mailraft("send", "a@ok.example", "--zone", "absent"))
        .matches(output -> output.status() == 2)
        .asString()
        .contains("there is no zone absent; the zones are ");
  }

  @Test
  void a_conversation_is_traced_while_it_happens() throws Exception {
    StringWriter text = new StringWriter();
    CompletableFuture<Output> trace =
        CompletableFuture.supplyAsync(() -> mailraft(text, "trace", "127.0.0.1", "-n", "10"));
    Await.until(
        ClusterRun.TIMEOUT,
        "the trace has started",
        () -> text.toString().contains("waiting for mail"));
    // Some conversations are unused connections, or notifications to the senders of other tests.
    Await.until(
        ClusterRun.TIMEOUT,
        "ten conversations have ended",
        () -> {
          mailraft("send", "ada@ok.example", "--text", "only-for-its-reader");
          return trace.isDone();
        });
    Output output = trace.get();
    assertThat(output.status()).isZero();
    assertThat(output.text())
        .startsWith("tracing on n1; waiting for mail to 127.0.0.1")
        .contains("> MAIL FROM:<", "> RCPT TO:<ada@ok.example>", "< 354", "> (message of ", "#2 ")
        .doesNotContain("only-for-its-reader");
    assertThat(mailraft("trace", "", "-n", "1").status()).isEqualTo(2);
  }

  /** Sends a message with so many refused recipients that most attempts have failed. */
  private void sendToRefusedRecipients() throws IOException {
    List<String> recipients =
        IntStream.range(0, REFUSED).mapToObj(i -> "u" + i + "@busy.example").toList();
    try (SmtpClientSession session = run.session(run.cluster.node("n1"))) {
      assertThat(
              session.submit(
                  TestMessage.withContent(
                      "t",
                      "s@sender.example",
                      recipients,
                      "Subject: x\r\n\r\nx\r\n".getBytes(US_ASCII))))
          .isInstanceOf(SmtpClientSession.Submitted.Accepted.class);
    }
  }

  @Test
  void mail_that_a_node_cannot_sign_is_a_problem_of_the_node() throws Exception {
    try (SmtpClientSession session = run.session(run.cluster.node("n1"))) {
      assertThat(
              session.submit(
                  TestMessage.withContent(
                      "k",
                      "s@sender.example",
                      List.of("ada@unsigned.example"),
                      "X-Key: none\r\n\r\nx\r\n".getBytes(US_ASCII))))
          .isInstanceOf(SmtpClientSession.Submitted.Accepted.class);
    }
    Await.until(
        ClusterRun.TIMEOUT,
        "the problem is known",
        () ->
            mailraft("top", "--once")
                .text()
                .contains(
                    "Mail waits because a node cannot use a DKIM key (1 wait): 451 4.3.5 Node n1"));
    assertThat(mailraft("message", "list", "--category", "signing_failed").text())
        .contains("ada@unsigned.example");
  }

  @Test
  void rates_of_a_site_are_those_of_its_hosts() throws Exception {
    mailraft("send", "ada@ok.example");
    try (AdminClient client = run.cluster.node("n1").adminClient()) {
      GetTrafficRequest.Builder request = GetTrafficRequest.newBuilder().setMinutes(5);
      GetTrafficResponse site =
          client.call(
              TrafficGrpc.getGetTrafficMethod(),
              request.setReceiver("127.0.0.1").setZone("default").build(),
              ClusterRun.TIMEOUT);
      assertThat(site.getMinutesList()).anyMatch(minute -> minute.getDelivered() > 0);
      assertThat(site.getMinutesCount()).isEqualTo(5);
      assertThat(
              client
                  .call(
                      TrafficGrpc.getGetTrafficMethod(),
                      request.setReceiver("mx.example.org").build(),
                      ClusterRun.TIMEOUT)
                  .getMinutesList())
          .allMatch(minute -> minute.getDelivered() == 0);
      assertThatThrownBy(() ->
              client.call(
                  TrafficGrpc.getGetTrafficMethod(),
                  request.setMinutes(61).build(),
                  ClusterRun.TIMEOUT))
          .isInstanceOf(AdminRefusedException.class)
          .hasMessageContaining("minutes: must be 1 to 60");
    }
  }

  /** Runs first, because the other tests deliver mail to the same site. */
  @Test
  @Order(1)
  void top_shows_rates_sites_and_problems() throws Exception {
    sendToRefusedRecipients();
    List<JsonObject> views = new ArrayList<>();
    Await.until(
        ClusterRun.TIMEOUT,
        "the refusals are counted",
        () -> {
          views.clear();
          views.add(
              JsonParser.parseString(mailraft("top", "--output", "json").text()).getAsJsonObject());
          JsonObject day = views.getFirst().getAsJsonObject("day");
          return day.get("deferred").getAsInt() >= REFUSED;
        });
    JsonObject site =
        views
            .getFirst()
            .getAsJsonObject("receivers")
            .getAsJsonArray("receivers")
            .get(0)
            .getAsJsonObject();
    assertThat(site.get("name").getAsString()).startsWith("127.0.0.1:");
    assertThat(site.get("lastRefusal").getAsString()).isNotEmpty();
    assertThat(site.getAsJsonArray("categories")).isNotEmpty();
    assertThat(mailraft("suspend", "--domain", "paused.example", "--reason", "test").status())
        .isZero();
    // The traffic is counted before the outcomes are in the queue.
    Await.until(
        ClusterRun.TIMEOUT,
        "the queue shows the reply",
        () -> QUEUED_REPLY.matcher(mailraft("top", "--once").text()).find());
    Output once = mailraft("top", "--once");
    assertThat(once.status()).isZero();
    assertThat(once.text())
        .contains("1 of 1 nodes live", "last minute", "default", "127.0.0.1")
        .containsPattern(QUEUED_REPLY)
        .containsPattern(
            "127.0.0.1:[0-9]+ refuses mail of zone default from 127.0.0.1: [0-9]+ of the last [0-9]+"
                + " deliveries failed .*450 4.3.2 try later")
        .containsPattern("RECEIVER +ZONE +SENT/MIN")
        .containsPattern("127.0.0.1:[0-9]+ +default +[0-9]+")
        .contains("suspended for domain paused.example")
        .doesNotContain("\u001b");
  }
}
