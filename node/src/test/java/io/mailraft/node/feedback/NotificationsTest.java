package io.mailraft.node.feedback;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SessionPoint;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SmtpSink.Received;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.node.rig.TestNode;
import jakarta.mail.Session;
import jakarta.mail.internet.InternetAddress;
import jakarta.mail.internet.InternetHeaders;
import jakarta.mail.internet.MimeMessage;
import jakarta.mail.internet.MimeUtility;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Properties;
import org.eclipse.angus.mail.dsn.DeliveryStatus;
import org.eclipse.angus.mail.dsn.MultipartReport;
import org.eclipse.angus.mail.smtp.SMTPMessage;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Delivery status notifications of a node. Angus Mail submits the mail, and reads the notifications
 * together with Python's module {@code email}.
 */
@Needs(Prerequisite.PYTHON)
class NotificationsTest {
  private static final String ORIGINAL =
      """
      From: Ann <ann@example.com>
      X-Odd:   kept  as it is\s
      Subject: a long
       subject
      Message-ID: <17@example.com>
      Date: Mon, 1 Jun 2026 10:00:00 +0200
      """
          .replace("\n", "\r\n");

  private static TestNode node;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    node =
        TestNode.in(directory)
            .smtp("hostname: mx.example.com, scheduleByDate: true")
            .http("anonymous: [send, read, operate]")
            .script(NotificationsTest::reply)
            .start(
                """
                zones:
                  default: { $SINK }
                  reports: { $SINK, senderDomains: [reports.example.com] }
                notifications: { delayAfter: 2s }
                mailerDaemon: { address: mailer-daemon@reports.example.com, postmaster: help@example.com }
                """);
  }

  @AfterAll
  static void stop() throws Exception {
    node.close();
  }

  private static SinkAction reply(SessionPoint point) {
    if (point.stage() != SessionStage.RCPT) {
      return SinkAction.PROCEED;
    }
    return switch (point.argument().split("[-@]", 2)[0]) {
      case "unknown" -> SinkAction.reply("550 5.1.1 No such user");
      case "full" -> SinkAction.reply("552 5.2.2 Mailbox full");
      case "later" -> SinkAction.reply("450 4.2.1 Later");
      default -> SinkAction.PROCEED;
    };
  }

  /** Submits a message over SMTP. */
  private static void send(
      String sender, String header, int notify, int returned, String... recipients)
      throws Exception {
    Properties properties = new Properties();
    properties.put("mail.smtp.host", "127.0.0.1");
    properties.put("mail.smtp.port", String.valueOf(node.smtp().port()));
    properties.put("mail.mime.allowutf8", "true");
    Session session = Session.getInstance(properties);
    byte[] content = (header + "\r\nBody\r\n").getBytes(StandardCharsets.UTF_8);
    SMTPMessage message = new SMTPMessage(session, new ByteArrayInputStream(content));
    message.setEnvelopeFrom(sender);
    message.setNotifyOptions(notify);
    message.setReturnOption(returned);
    if (returned != 0) {
      message.setMailExtension("ENVID=order+2B17");
    }
    InternetAddress[] to = new InternetAddress[recipients.length];
    for (int i = 0; i < to.length; i++) {
      to[i] = new InternetAddress(recipients[i]);
    }
    try (var transport = session.getTransport("smtp")) {
      transport.connect();
      transport.sendMessage(message, to);
    }
  }

  private static List<Received> notifications(String sender) {
    return node.inbox().messages().stream()
        .filter(message -> message.mailFrom().isEmpty() && message.recipients().contains(sender))
        .toList();
  }

  private static Received notification(String sender) throws Exception {
    Await.until(TIMEOUT, "notification to " + sender, () -> !notifications(sender).isEmpty());
    return notifications(sender).getFirst();
  }

  private static MimeMessage parse(Received received) throws Exception {
    assertThat(pythonDefects(received.content())).isEmpty();
    return new MimeMessage(
        Session.getInstance(new Properties()), new ByteArrayInputStream(received.content()));
  }

  private static List<String> pythonDefects(byte[] message) throws Exception {
    Process python =
        new ProcessBuilder(
                "python3",
                "-c",
                """
                import email, email.policy, sys
                def check(part):
                    for defect in part.defects: print(part.get_content_type(), repr(defect))
                    for field in part.values():
                        for defect in getattr(field, 'defects', []): print(repr(field), repr(defect))
                    if part.is_multipart():
                        for one in part.get_payload(): check(one)
                message = email.message_from_binary_file(sys.stdin.buffer, policy=email.policy.default)
                check(message)
                parts = [part.get_content_type() for part in message.iter_parts()]
                if len(parts) != 3: print('parts:', parts)
                """)
            .redirectErrorStream(true)
            .start();
    try (var in = python.getOutputStream()) {
      in.write(message);
    }
    return new String(python.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
        .lines()
        .toList();
  }

  private static String text(MultipartReport report) throws Exception {
    return report.getBodyPart(0).getContent().toString();
  }

  @Test
  void one_notification_covers_all_failed_recipients_of_a_message() throws Exception {
    send(
        "ann@example.com",
        ORIGINAL,
        0,
        0,
        "unknown@a.example",
        "friend@a.example",
        "full@b.example");
    MimeMessage message = parse(notification("ann@example.com"));
    assertThat(message.getSubject()).isEqualTo("Not delivered: a long subject");
    assertThat(message.getHeader("From", null))
        .isEqualTo("Mail Delivery System <mailer-daemon@reports.example.com>");
    assertThat(message.getHeader("Auto-Submitted", null)).isEqualTo("auto-replied");
    assertThat(message.getHeader("In-Reply-To", null)).isEqualTo("<17@example.com>");

    MultipartReport report = (MultipartReport) message.getContent();
    assertThat(text(report))
        .contains("This address does not exist.", "mailbox is full", "help@example.com")
        .doesNotContain("friend");
    DeliveryStatus status = (DeliveryStatus) report.getReport();
    assertThat(status.getMessageDSN().getHeader("Reporting-MTA", null))
        .isEqualTo("dns; mx.example.com");
    assertThat(status.getRecipientDSNCount()).isEqualTo(2);
    InternetHeaders failed = status.getRecipientDSN(0);
    assertThat(failed.getHeader("Final-Recipient", null)).isEqualTo("rfc822; unknown@a.example");
    assertThat(failed.getHeader("Action", null)).isEqualTo("failed");
    assertThat(failed.getHeader("Status", null)).isEqualTo("5.1.1");
    assertThat(failed.getHeader("Remote-MTA", null)).isEqualTo("dns; 127.0.0.1");
    assertThat(failed.getHeader("Diagnostic-Code", null)).isEqualTo("smtp; 550 5.1.1 No such user");
    assertThat(status.getRecipientDSN(1).getHeader("Status", null)).isEqualTo("5.2.2");
    try (InputStream returned = report.getBodyPart(2).getInputStream()) {
      assertThat(new String(returned.readAllBytes(), StandardCharsets.UTF_8))
          .as("the original header, byte for byte")
          .isEqualTo(ORIGINAL);
    }
    assertThat(notifications("ann@example.com")).hasSize(1);
  }

  @Test
  void a_long_subject_in_any_script_is_folded() throws Exception {
    String subject = "\u6628\u65e5\u306e\u4f1a\u8b70 ".repeat(30).strip();
    send(
        "yuki@example.com",
        "Subject: " + MimeUtility.encodeText(subject, "UTF-8", "B") + "\r\n",
        0,
        0,
        "unknown@a.example");
    MimeMessage message = parse(notification("yuki@example.com"));
    assertThat(message.getSubject()).isEqualTo("Not delivered: " + subject);
    assertThat(message.getContent()).isInstanceOf(MultipartReport.class);
  }

  @Test
  void options_of_the_client_are_followed() throws Exception {
    send(
        "asks@example.com",
        ORIGINAL,
        SMTPMessage.NOTIFY_SUCCESS,
        SMTPMessage.RETURN_FULL,
        "friend@a.example",
        "unknown@a.example");
    MultipartReport report = (MultipartReport) parse(notification("asks@example.com")).getContent();
    assertThat(text(report)).contains("friend@a.example", "passed on").doesNotContain("unknown");
    DeliveryStatus status = (DeliveryStatus) report.getReport();
    assertThat(status.getMessageDSN().getHeader("Original-Envelope-Id", null))
        .isEqualTo("order+17");
    assertThat(status.getRecipientDSNCount()).isEqualTo(1);
    assertThat(status.getRecipientDSN(0).getHeader("Action", null)).isEqualTo("relayed");
    MimeMessage returned = report.getReturnedMessage();
    assertThat(returned.getMessageID()).isEqualTo("<17@example.com>");
    assertThat(returned.getContent().toString()).isEqualTo("Body\r\n");
  }

  @Test
  void nobody_is_notified_who_does_not_want_it() throws Exception {
    send("never@example.com", ORIGINAL, SMTPMessage.NOTIFY_NEVER, 0, "unknown@a.example");
    send("delay@example.com", ORIGINAL, SMTPMessage.NOTIFY_DELAY, 0, "unknown@a.example");
    send("robot@example.com", "Auto-Submitted: auto-generated\r\n", 0, 0, "later@a.example");
    send("human@example.com", ORIGINAL, 0, 0, "later@a.example");
    // The last one comes after all others would have come.
    MimeMessage message = parse(notification("human@example.com"));
    assertThat(message.getSubject()).isEqualTo("Not delivered yet: a long subject");
    MultipartReport report = (MultipartReport) message.getContent();
    assertThat(text(report)).contains("You do not need to do anything", "for 5 days");
    assertThat(((DeliveryStatus) report.getReport()).getRecipientDSN(0).getHeader("Action", null))
        .isEqualTo("delayed");
    assertThat(notifications("never@example.com")).isEmpty();
    assertThat(notifications("delay@example.com")).isEmpty();
    assertThat(notifications("robot@example.com")).isEmpty();
  }

  @Test
  void addresses_beyond_ascii_are_reported_as_they_are() throws Exception {
    send("j\u00f6rg@example.com", ORIGINAL, 0, 0, "unknown-\u00fc@a.example");
    Received received = notification("j\u00f6rg@example.com");
    assertThat(received.mailParameters()).contains("SMTPUTF8");
    // Python reports each address beyond ASCII as a defect.
    assertThat(new String(received.content(), StandardCharsets.UTF_8))
        .contains("\r\nContent-Type: message/global-delivery-status\r\n")
        .contains("\r\nFinal-Recipient: utf-8; unknown-\u00fc@a.example\r\n")
        .contains("\r\nContent-Type: message/global-headers\r\n");
  }

  @Test
  void the_timeline_links_a_message_and_its_notification() throws Exception {
    send("linked@example.com", ORIGINAL, 0, 0, "unknown@a.example");
    Received received = notification("linked@example.com");
    String text = new String(received.content(), StandardCharsets.UTF_8);
    String id = text.split(" id ", 2)[1].substring(0, 18);
    String notification = get("/v1/messages/" + id);
    assertThat(notification).contains("\"about\":\"failed\"").contains("\"zone\":\"reports\"");
    String original = notification.split("\"notificationOf\":\"", 2)[1].substring(0, 18);
    assertThat(get("/v1/messages/" + original + "/events"))
        .contains("\"type\":\"notified\"")
        .contains("\"notification\":\"" + id + "\"");
    assertThat(get("/v1/messages/" + original)).contains("\"ended\":");
  }

  @Test
  void a_message_with_a_future_date_is_sent_at_that_time() throws Exception {
    Instant date = Instant.now().plus(Duration.ofHours(2)).truncatedTo(ChronoUnit.SECONDS);
    String header =
        ORIGINAL.replace(
            "Mon, 1 Jun 2026 10:00:00 +0200",
            DateTimeFormatter.RFC_1123_DATE_TIME.format(date.atOffset(ZoneOffset.UTC)));
    send("planner@example.com", header, 0, 0, "friend@a.example");
    send("dreamer@example.com", header.replace(" 20", " 21"), 0, 0, "friend@b.example");
    assertThat(get("/v1/messages?sender=planner@example.com"))
        .contains("\"state\":\"deferred\"", "\"next\":\"" + date + "\"");
    Await.until(
        TIMEOUT,
        "the message with a date that is too far away",
        () ->
            node.inbox().messages().stream()
                .anyMatch(one -> one.mailFrom().equals("dreamer@example.com")));
    assertThat(node.inbox().messages())
        .noneMatch(one -> one.mailFrom().equals("planner@example.com"));
  }

  @Test
  void i2_a_delivery_that_would_be_too_late_expires_with_an_event() throws Exception {
    // The regular retry would be minutes later.
    String id =
        post(
                "/v1/messages",
                "{\"from\": \"code@example.com\", \"to\": \"later@a.example\", \"text\": \"481 516\","
                    + " \"deliverBy\": \"15s\"}")
            .split("\"id\":\"", 2)[1]
            .substring(0, 18);
    Await.until(TIMEOUT, "the end", () -> node.message(id).contains("\"state\":\"expired\""));
    assertThat(get("/v1/messages/" + id + "/events")).contains("\"type\":\"expired\"");
    assertThat(text((MultipartReport) parse(notification("code@example.com")).getContent()))
        .contains("All attempts to deliver the message failed.");
    assertThat(
            post(
                "/v1/messages",
                "{\"from\": \"a@example.com\", \"to\": \"b@a.example\", \"deliverBy\":"
                    + " \"2020-01-01T00:00:00Z\", \"text\": \"x\"}"))
        .contains("deliverBy", "is in the past");
  }

  private static String post(String path, String json) {
    return node.http().post(path, json).body();
  }

  private static String get(String path) {
    return node.http().get(path).body();
  }
}
