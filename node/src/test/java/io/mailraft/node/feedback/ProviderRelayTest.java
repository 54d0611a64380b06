package io.mailraft.node.feedback;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.mailraft.demo.SessionPoint;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.SmtpSink.Received;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Mail and notifications through hosts that are stricter than usual receivers. */
@InTier(Tier.CLUSTER)
final class ProviderRelayTest {
  /** As long as the tokens of Microsoft, which do not fit into the AUTH command. */
  private static final String TOKEN = "t".repeat(1_500);

  private static final String MESSAGE = "From: ann@example.com\r\n\r\nText\r\n";
  private static final Queue<Received> ARRIVED = new ConcurrentLinkedQueue<>();
  private static final Queue<String> TOKEN_REQUESTS = new ConcurrentLinkedQueue<>();

  private static final List<SmtpSink> SINKS = new ArrayList<>();

  private static HttpServer authorization;
  private static TestNode node;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    authorization = HttpServer.create(SmtpSink.loopback(0), 0);
    authorization.createContext("/token", ProviderRelayTest::token);
    authorization.start();
    String login =
        "host: 127.0.0.1, port: %d, tls: none, auth: { user: ann@example.com, secret: %%s, oauth2: { tokenUrl: 'http://127.0.0.1:%d/token', clientId: %%s } }"
            .formatted(sink(ProviderRelayTest::withToken), authorization.getAddress().getPort());
    node =
        TestNode.in(directory)
            .smtp("name: first, hostname: relay.example.com, auth: { required: false }")
            .start(
                """
                zones:
                  default: { host: 127.0.0.1, port: %d }
                  application: { recipientDomains: [application.example], %s }
                  person: { recipientDomains: [person.example], %s }
                  wrong: { recipientDomains: [wrong.example], %s }
                  provider: { recipientDomains: [provider.example], host: 127.0.0.1, port: %d, dkim: false, notificationSender: bounces@example.com }
                  old: { recipientDomains: [old.example, "b\u00fccher.example"], host: 127.0.0.1, port: %d }
                """
                    .formatted(
                        sink(point ->
                            point.argument().startsWith("unknown@")
                                ? SinkAction.reply("550 5.1.1 Unbekannter Empf\u00e4nger")
                                : SinkAction.PROCEED),
                        login.formatted(
                            "client", "application, scope: 'https://mail.example/.default'"),
                        login.formatted("client", "person, refreshTokenSecret: refresh"),
                        login.formatted("wrong", "application"),
                        sink(point ->
                            point.stage() == SessionStage.MAIL && point.argument().isEmpty()
                                ? SinkAction.reply("501 Invalid MAIL FROM address")
                                : SinkAction.PROCEED),
                        sink(SinkScript.at(SessionStage.EHLO, SinkAction.reply("502 Only HELO")))));
    node.setSecret("client", "a&b c");
    node.setSecret("wrong", "s3cret");
    node.setSecret("refresh", "first");
    node.addDkimKey("example.com", "s1", Base64.getEncoder().encodeToString(new byte[32]));
  }

  @AfterAll
  static void stop() throws IOException {
    node.close();
    authorization.stop(0);
    for (SmtpSink sink : SINKS) {
      sink.close();
    }
  }

  private static int sink(SinkScript script) throws IOException {
    SINKS.add(SmtpSink.start(SmtpSink.Options.of(ARRIVED::add).withScript(script)));
    return SINKS.getLast().port();
  }

  private static void token(HttpExchange exchange) throws IOException {
    String form = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
    TOKEN_REQUESTS.add(form);
    boolean valid = form.contains("client_secret=a%26b+c");
    byte[] answer =
        (valid
                ? "{\"access_token\": \""
                    + TOKEN
                    + "\", \"expires_in\": 3599, \"refresh_token\": \"second\"}"
                : "{\"error\": \"invalid_client\", \"error_description\": \"s3cret is wrong\"}")
            .getBytes(UTF_8);
    exchange.sendResponseHeaders(valid ? 200 : 401, answer.length);
    exchange.getResponseBody().write(answer);
    exchange.close();
  }

  private static SinkAction withToken(SessionPoint point) {
    String expected =
        Base64.getEncoder()
            .encodeToString(
                ("user=ann@example.com\1auth=Bearer " + TOKEN + "\1\1").getBytes(UTF_8));
    return switch (point.stage()) {
      case EHLO -> SinkAction.reply("250-host\n250 AUTH LOGIN XOAUTH2");
      case AUTH ->
          SinkAction.reply(
              point.argument().equals("XOAUTH2")
                  ? "334 "
                  : point.argument().equals(expected) ? "235 2.7.0 Ok" : "535 5.7.3 No");
      default -> SinkAction.PROCEED;
    };
  }

  private static Received arrivedAt(String recipient) throws Exception {
    Await.until(
        TIMEOUT,
        "mail to " + recipient,
        () -> ARRIVED.stream().anyMatch(message -> message.recipients().contains(recipient)));
    return ARRIVED.stream()
        .filter(message -> message.recipients().contains(recipient))
        .findFirst()
        .orElseThrow();
  }

  private static String text(Received message) {
    return new String(message.content(), ISO_8859_1);
  }

  @Test
  void a_zone_logs_in_with_client_credentials_or_a_refresh_token() throws Exception {
    for (String domain : List.of("application.example", "person.example")) {
      assertThat(node.outcomes(node.smtp().submit("ann@example.com", "", "bob@" + domain, MESSAGE)))
          .containsExactly("delivered");
    }

    assertThat(TOKEN_REQUESTS)
        .containsOnlyOnce(
            "grant_type=client_credentials&client_id=application&client_secret=a%26b+c&scope=https%3A%2F%2Fmail.example%2F.default",
            "grant_type=refresh_token&client_id=person&client_secret=a%26b+c&refresh_token=first");
  }

  @Test
  void mail_waits_with_the_reason_if_there_is_no_token() throws Exception {
    String id = node.smtp().submit("ann@example.com", "", "bob@wrong.example", MESSAGE);

    assertThat(node.outcomes(id)).containsExactly("deferred");
    assertThat(node.message(id))
        .contains("No access token", "status 401 (invalid_client)")
        .doesNotContain("s3cret");
  }

  @Test
  void a_zone_can_leave_mail_unsigned_and_give_notifications_a_sender() throws Exception {
    node.smtp().submit("ann@example.com", "", "bob@provider.example", MESSAGE);
    node.smtp().submit("ann@example.com", "", "signed@example.net", MESSAGE);
    node.smtp().submit("ann@provider.example", "", "unknown@example.net", MESSAGE);

    assertThat(text(arrivedAt("bob@provider.example"))).doesNotContain("DKIM-Signature");
    assertThat(text(arrivedAt("signed@example.net"))).contains("DKIM-Signature");
    assertThat(arrivedAt("ann@provider.example").mailFrom()).isEqualTo("bounces@example.com");
  }

  @Test
  void each_notification_reaches_a_host_without_extensions() throws Exception {
    String umlaut = new String("\u00f6".getBytes(UTF_8), ISO_8859_1);
    List<String> messages =
        List.of(
            "Subject: J" + umlaut + "rg\r\n\r\nJ" + umlaut + "rg\r\n",
            "Subject: Plain\r\n\r\nJ" + umlaut + "rg\r\n",
            "X-Long: " + "a".repeat(2_000) + "\r\n\r\n" + "a".repeat(2_000) + "\r\n",
            "Content-Type: multipart/signed; boundary=b\r\n\r\n--b\r\n\r\n"
                + umlaut
                + "\r\n--b--\r\n",
            "Content-Type: multipart/mixed\r\n\r\n" + umlaut + "\r\n",
            "Content-Transfer-Encoding: x-uuencode\r\n\r\n" + umlaut + "\r\n",
            "Content-Type: message/partial; id=1; number=1\r\n\r\n" + umlaut + "\r\n");
    List<String> senders = new ArrayList<>();
    for (String parameters :
        List.of("RET=FULL", "RET=HDRS", "RET=FULL SMTPUTF8", "RET=HDRS SMTPUTF8")) {
      for (String message : messages) {
        senders.add(senders.size() + "@old.example");
        node.smtp()
            .submit(
                senders.getLast(),
                parameters,
                parameters.contains("UTF8") ? "unknown@b\u00e4r.example" : "unknown@example.net",
                message);
      }
    }
    node.smtp().submit("ann@b\u00fccher.example", "SMTPUTF8", "unknown@example.net", MESSAGE);
    senders.add("ann@xn--bcher-kva.example");

    for (String sender : senders) {
      assertThat(text(arrivedAt(sender)).lines())
          .as(sender)
          .allMatch(line -> line.length() <= 998 && line.chars().allMatch(c -> c < 0x80));
    }
  }

  @Test
  void an_international_domain_needs_no_smtputf8() throws Exception {
    node.smtp().submit("ann@example.com", "SMTPUTF8", "bob@b\u00fccher.example", MESSAGE);
    assertThat(text(arrivedAt("bob@xn--bcher-kva.example")))
        .contains("for <bob@xn--bcher-kva.example>");
  }

  @Test
  void greylisting_does_not_use_up_a_day_of_a_warm_up(@TempDir Path directory) throws Exception {
    Set<String> seen = ConcurrentHashMap.newKeySet();
    int port =
        sink(point ->
            point.stage() == SessionStage.RCPT && seen.add(point.argument())
                ? SinkAction.reply("451 4.7.1 Greylisted")
                : SinkAction.PROCEED);
    try (TestNode warming =
        TestNode.in(directory)
            .smtp("name: first, hostname: relay.example.com, auth: { required: false }")
            .start(
                """
                delivery: { retry: [1s] }
                zones: { default: { host: 127.0.0.1, port: %d, pool: [{ node: n1, warmup: { start: %s, perDay: [2, 2] } }] } }
                """
                    .formatted(port, LocalDate.now(ZoneOffset.UTC)))) {
      for (String recipient : List.of("a@warming.example", "b@warming.example")) {
        warming.smtp().submit("ann@example.com", "", recipient, MESSAGE);
        arrivedAt(recipient);
      }
    }
  }
}
