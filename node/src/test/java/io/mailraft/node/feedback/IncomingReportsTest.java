package io.mailraft.node.feedback;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.linecorp.armeria.client.grpc.GrpcClients;
import io.mailraft.api.admin.AccountInfo;
import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.AddKeyRequest;
import io.mailraft.api.admin.ChangeMessageRequest;
import io.mailraft.api.admin.ClusterGrpc;
import io.mailraft.api.admin.DeliveryStatistics;
import io.mailraft.api.admin.FindDeliveriesRequest;
import io.mailraft.api.admin.FoundDelivery;
import io.mailraft.api.admin.GetKeyRotationRequest;
import io.mailraft.api.admin.GetStatisticsRequest;
import io.mailraft.api.admin.ListDeliveriesRequest;
import io.mailraft.api.admin.NodesGrpc;
import io.mailraft.api.admin.QueueAdminGrpc;
import io.mailraft.api.admin.Role;
import io.mailraft.api.admin.RotateKeysRequest;
import io.mailraft.api.admin.SelectedDelivery;
import io.mailraft.api.admin.Selection;
import io.mailraft.api.admin.SetAccountRequest;
import io.mailraft.api.admin.StatisticsGrpc;
import io.mailraft.api.admin.StatusRequest;
import io.mailraft.api.admin.WaitingDelivery;
import io.mailraft.api.admin.WhyRequest;
import io.mailraft.delivery.dkim.DkimSigner;
import io.mailraft.delivery.dkim.KeyAlgorithm;
import io.mailraft.delivery.dkim.PublicKeyRecord;
import io.mailraft.delivery.dkim.SigningKey;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SmtpSink;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.mail.dkim.BodyHashes;
import io.mailraft.mail.header.HeaderFields;
import io.mailraft.node.rig.TestNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.URLConnection;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Bounces and complaints that reach a node by SMTP after the message was delivered. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Needs(Prerequisite.PYTHON)
class IncomingReportsTest {
  private static final Pattern ID = Pattern.compile("\"id\":\"([0-9a-f]{18})\"");

  private Path script;
  private TestNode node;
  private SigningKey reporter;
  private ClusterGrpc.ClusterBlockingStub cluster;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    script = directory.resolve("report.py");
    try (var resource = IncomingReportsTest.class.getResourceAsStream("report.py")) {
      Files.copy(resource, script);
    }
    node =
        TestNode.in(directory)
            .http("anonymous: [send, read, operate]")
            .script(point ->
                point.stage() == SessionStage.RCPT && point.argument().startsWith("nobody")
                    ? SinkAction.reply("550 5.1.1 <" + point.argument() + ">: No such user")
                    : SinkAction.PROCEED)
            .start(
                """
                reportListener: { $LISTEN }
                zones:
                  default: { $SINK }
                  plain: { $SINK, recipientDomains: [plain.example] }
                  forwarded: { $SINK, senderDomains: [elsewhere.example] }
                reports: { domain: bounces.example.com, postmaster: postmaster@example.com, zones: [default], trusted: [fbl.example.net] }
                senders:
                  automation:
                    - { when: complaints, above: 10%, minimum: 8, do: suspend }
                    - { when: unknown_recipients, above: 10%, minimum: 8, do: suspend }
                rewriting: { srs: { domain: srs.example.com, secret: srs, ownDomains: example.com } }
                suppression: { unknownRecipients: 90d, complaints: 365d }
                """);
    cluster = adminStub(ClusterGrpc.ClusterBlockingStub.class);
    KeyPair pair = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
    reporter =
        SigningKey.of(
            "fbl.example.net", "s1", KeyAlgorithm.ED25519, pair.getPrivate().getEncoded());
    node.dns()
        .txt(
            "s1._domainkey.fbl.example.net",
            PublicKeyRecord.text(KeyAlgorithm.ED25519, pair.getPublic()))
        .servfail("s2._domainkey.fbl.example.net");
  }

  @AfterAll
  void stop() throws Exception {
    node.close();
  }

  /** Sends a message and returns its id after all recipients have it. */
  private String deliver(String... recipients) throws Exception {

    String to = String.join("\",\"", recipients);
    String body =
        "{\"from\":\"shop@example.com\",\"to\":[\"%s\"],\"subject\":\"Order 17\",\"text\":\"x\"}"
            .formatted(to);
    Matcher id = ID.matcher(post("/v1/messages", body));
    assertThat(id.find()).isTrue();
    Await.until(
        TIMEOUT,
        "delivery",
        () ->
            node.inbox().messages().stream()
                .flatMap(message -> message.recipients().stream())
                .toList()
                .containsAll(List.of(recipients)));
    return id.group(1);
  }

  private String returnPath(String recipient) {
    return node.inbox().messages().stream()
        .filter(message -> message.recipients().contains(recipient))
        .map(SmtpSink.Received::mailFrom)
        .findFirst()
        .orElseThrow();
  }

  private String get(String path) {
    return node.http().get(path).body();
  }

  private String post(String path, String json) {
    return node.http().post(path, json).body();
  }

  private static String run(String... command) throws Exception {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    process.waitFor();
    return output;
  }

  private String report(String kind, String recipient, String... more) throws Exception {
    List<String> command =
        new ArrayList<>(
            List.of(
                "python3",
                script.toString(),
                String.valueOf(node.reports().port()),
                kind,
                recipient));
    command.addAll(List.of(more));
    return run(command.toArray(String[]::new));
  }

  private SmtpSink.Received awaitForwarded(String recipient) throws Exception {
    node.inbox().awaitTo(recipient);
    SmtpSink.Received forwarded =
        node.inbox().messages().stream()
            .filter(message -> message.recipients().contains(recipient))
            .reduce((_, last) -> last)
            .orElseThrow();
    assertThat(forwarded.mailFrom()).isEmpty();
    return forwarded;
  }

  @Test
  void i13_a_long_message_id_of_a_stranger_is_cut() throws Exception {
    String client =
        """
        import smtplib, sys
        field = "Message-ID: <" + (" " + "\\u00fc" * 400 + "\\r\\n") * 1000
        with smtplib.SMTP("127.0.0.1", int(sys.argv[1])) as smtp:
            content = (field + "Subject: oversized\\r\\n\\r\\nx\\r\\n").encode()
            smtp.sendmail("a@example.net", "postmaster@bounces.example.com", content)
        """;
    assertThat(run("python3", "-c", client, String.valueOf(node.reports().port()))).isEmpty();
    assertThat(get("/v1/messages?subject=oversized"))
        .contains("\u00fc".repeat(400))
        .hasSizeLessThan(3_000);
    Await.until(
        TIMEOUT,
        "the forwarded mail",
        () ->
            node.inbox().messages().stream()
                .anyMatch(message -> message.content().length > 800_000));
  }

  @Test
  void each_recipient_has_a_return_path_of_its_own() throws Exception {
    String id = deliver("one@path.example", "two@path.example");
    assertThat(returnPath("one@path.example"))
        .startsWith("bounce-" + id + "-1-")
        .endsWith("@bounces.example.com");
    assertThat(returnPath("two@path.example")).startsWith("bounce-" + id + "-2-");
  }

  @Test
  void i2_a_late_bounce_reaches_the_timeline_the_sender_and_the_suppression_list()
      throws Exception {
    String id = deliver("gone@late.example");
    // Some hosts change the case of addresses.
    String path = returnPath("gone@late.example").toUpperCase(Locale.ROOT);
    assertThat(report("bounce", path, "Gone@late.example")).startsWith("250 ");
    assertThat(report("bounce", path, "Gone@late.example")).startsWith("250 ");
    String events = get("/v1/messages/" + id + "/events");
    assertThat(events)
        .containsOnlyOnce("\"type\":\"bounce-reported\"")
        .contains(
            "\"host\":\"inner.example.net\"",
            "\"category\":\"recipient_unknown\"",
            "550 5.1.1 <Gone@late.example>: Recipient address rejected: User unknown");
    assertThat(new String(awaitForwarded("shop@example.com").content(), StandardCharsets.UTF_8))
        .contains("Subject: Undelivered Mail Returned to Sender");
    assertThat(get("/v1/suppressions?address=gone@late.example"))
        .contains("recipient_unknown", "message " + id);
    String mailgun = "/v3/example.com/events?event=failed&recipient=gone@late.example";
    Await.until(TIMEOUT, "the event of Mailgun", () -> get(mailgun).contains(id));
    assertThat(get(mailgun))
        .contains("\"severity\":\"permanent\",\"reason\":\"bounce\"", "\"code\":550");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "list|member@elsewhere.example|5.1.1|550 5.1.1 User unknown|recipient_unknown",
        "waiting||4.1.1|450 4.1.1 User unknown|recipient_unknown",
        "wrapped||5.0.0|5.1.0 - Unknown address error 550-'5.7.1 <shop@example.com>... Access denied'|policy",
        "innocent||5.1.1|550 5.1.1 <RETURN-PATH>... User unknown|recipient_unknown",
        "no-such-user||5.2.2|552 5.2.2 Over quota: no-such-user|mailbox_full"
      })
  void a_late_bounce_that_does_not_refuse_exactly_the_recipient_suppresses_nobody(
      String name, String other, String status, String reply, String category) throws Exception {
    String recipient = name + "@kept.example";
    String id = deliver(recipient);
    String path = returnPath(recipient);
    String finalRecipient = other == null ? recipient : other;
    assertThat(report("bounce", path, finalRecipient, status, reply.replace("RETURN-PATH", path)))
        .startsWith("250 ");
    assertThat(get("/v1/suppressions?address=" + recipient)).contains("\"suppressions\":[]");
    assertThat(get("/v1/messages/" + id + "/events"))
        .contains("bounce-reported", "\"category\":\"" + category + "\"");
  }

  /** Returns state, marks and reply of the only delivery of a message, from each view. */
  private List<String> answers(String id, String recipient, String state) throws Exception {
    List<String> answers = new ArrayList<>();
    for (String path :
        List.of("/v1/messages/" + id, "/v1/messages?recipient=" + recipient + "&state=" + state)) {
      JsonNode row = new ObjectMapper().readTree(get(path)).findPath("deliveries").path(0);
      answers.add(
          answer(
              row.path("state").asText(),
              row.has("lateBounce"),
              row.has("complained"),
              row.path("reply").asText()));
    }
    WaitingDelivery why =
        node.admin()
            .call(QueueAdminGrpc.getWhyMethod(), WhyRequest.newBuilder().setId(id).build(), TIMEOUT)
            .getDeliveries(0);
    answers.add(answer(why.getState(), why.getLateBounce(), why.getComplained(), why.getReply()));
    FoundDelivery found =
        node.admin()
            .call(
                QueueAdminGrpc.getFindDeliveriesMethod(),
                FindDeliveriesRequest.newBuilder().setRecipient(recipient).build(),
                TIMEOUT)
            .getDeliveries(0);
    answers.add(
        answer(found.getState(), found.getLateBounce(), found.getComplained(), found.getReply()));
    SelectedDelivery listed =
        list(Selection.newBuilder().addMessages(id).addStates(state)).getFirst();
    answers.add(
        answer(
            listed.getState(), listed.getLateBounce(), listed.getComplained(), listed.getReply()));
    return answers;
  }

  private static String answer(String state, boolean lateBounce, boolean complained, String reply) {
    return state + (lateBounce ? " late" : "") + (complained ? " complained" : "") + ": " + reply;
  }

  private List<SelectedDelivery> list(Selection.Builder selection) throws Exception {
    return node.admin()
        .call(
            QueueAdminGrpc.getListDeliveriesMethod(),
            ListDeliveriesRequest.newBuilder().setSelection(selection).build(),
            TIMEOUT)
        .getDeliveriesList();
  }

  @Test
  void i2_all_views_show_the_first_late_bounce_until_a_complaint_proves_the_arrival()
      throws Exception {
    String recipient = "alias@views.example";
    String id = deliver(recipient);
    node.awaitTimeline(id, "delivered");
    String path = returnPath(recipient);

    for (String reply :
        List.of("552 5.2.2 Mailbox full", "550 5.7.1 Spam", "552 5.2.2 Mailbox full")) {
      assertThat(report("bounce", path, recipient, reply.substring(4, 9), reply))
          .startsWith("250 ");
    }
    assertThat(answers(id, recipient, "bounced"))
        .containsOnly("bounced late: 552 5.2.2 Mailbox full");
    assertThat(get("/emails/" + id)).contains("\"last_event\":\"bounced\"");
    assertThat(get("/v1/messages?state=delivered&recipient=" + recipient)).doesNotContain(id);
    assertThat(list(Selection.newBuilder().addMessages(id).addStates("delivered"))).isEmpty();
    assertThat(
            list(
                Selection.newBuilder()
                    .addMessages(id)
                    .addStates("bounced")
                    .addCategories("mailbox_full")))
        .extracting(SelectedDelivery::getCategory)
        .containsExactly("mailbox_full");
    assertThat(node.timeline(id))
        .containsOnlyOnce("Mailbox full")
        .containsOnlyOnce("\"type\":\"delivered\"");

    assertThat(report("complaint", "abuse@bounces.example.com", path)).startsWith("250 ");
    assertThat(Set.copyOf(answers(id, recipient, "delivered")))
        .singleElement()
        .asString()
        .startsWith("delivered complained: 250 ");
    assertThat(get("/emails/" + id)).contains("\"last_event\":\"complained\"");
  }

  @Test
  void all_views_show_why_a_delivery_is_held() throws Exception {
    String recipient = "held@views.example";
    Matcher id =
        ID.matcher(
            post(
                "/v1/messages",
                "{'from': 'shop@example.com', 'to': '"
                    + recipient
                    + "', 'text': 'x', 'sendAt': '1d'}"));
    assertThat(id.find()).isTrue();
    var _ =
        node.admin()
            .call(
                QueueAdminGrpc.getChangeMessageMethod(),
                ChangeMessageRequest.newBuilder()
                    .setId(id.group(1))
                    .setOperation("hold")
                    .setAuthor("ann")
                    .setReason("wrong price")
                    .build(),
                TIMEOUT);
    assertThat(answers(id.group(1), recipient, "held"))
        .containsOnly("held: held by ann: wrong price");
  }

  @Test
  void a_complaint_is_assigned_by_the_header_of_the_original_message() throws Exception {
    String id = deliver("angry@complaint.example");
    String path = returnPath("angry@complaint.example");
    assertThat(report("complaint", "abuse@bounces.example.com", path))
        .isEqualTo("250 2.0.0 Ok: queued as " + id + "\n");
    assertThat(get("/v1/messages/" + id + "/events"))
        .contains("\"type\":\"complained\"", "feedback report: abuse");
    assertThat(get("/v1/suppressions?address=angry@complaint.example")).contains("complaint");
  }

  @Test
  void a_person_can_complain_with_the_message_attached() throws Exception {
    String id = deliver("person@attached.example");
    String path = returnPath("person@attached.example");
    assertThat(report("forwarded", "abuse@bounces.example.com", path)).startsWith("250 ");
    assertThat(get("/v1/messages/" + id + "/events"))
        .contains("\"type\":\"complained\"", "attached to a mail from Ada");
    Await.until(
        TIMEOUT,
        "mail to the postmaster",
        () ->
            node.inbox().messages().stream()
                .anyMatch(message ->
                    new String(message.content(), StandardCharsets.UTF_8)
                        .contains("Please stop this.")));
    assertThat(report("forwarded", "postmaster@bounces.example.com", path)).startsWith("250 ");
    assertThat(get("/v1/messages/" + id + "/events")).containsOnlyOnce("complained");
  }

  @Test
  void an_application_can_pass_on_a_complaint() throws Exception {
    String id = deliver("first@unsubscribe.example", "second@unsubscribe.example");
    String path = "/v1/messages/" + id + "/complaint";
    assertThat(post(path, "{\"recipient\":\"Second@unsubscribe.example\"}"))
        .isEqualTo(
            "{\"id\":\"%s\",\"seq\":2,\"recipient\":\"second@unsubscribe.example\"}\n"
                .formatted(id));
    assertThat(get("/v1/messages/" + id + "/events"))
        .contains("\"type\":\"complained\"", "\"reason\":\"complaint\"");
    assertThat(get("/v1/suppressions?address=second@unsubscribe.example")).contains("complaint");
    assertThat(post(path, "{\"recipient\":\"third@unsubscribe.example\"}"))
        .contains("the message has no recipient");
  }

  @Test
  void mail_that_cannot_be_assigned_goes_to_the_postmaster() throws Exception {
    assertThat(report("complaint", "abuse@bounces.example.com", "redacted")).startsWith("250 ");
    assertThat(
            new String(awaitForwarded("postmaster@example.com").content(), StandardCharsets.UTF_8))
        .contains("Feedback-Type: abuse");
  }

  @Test
  void an_automatic_reply_reaches_the_sender_and_suppresses_nobody() throws Exception {
    String id = deliver("away@reply.example");
    assertThat(report("reply", returnPath("away@reply.example"))).startsWith("250 ");
    assertThat(get("/v1/messages/" + id + "/events"))
        .contains("\"type\":\"report-received\"", "automatic reply from Ada", "Out of office");
    assertThat(get("/v1/suppressions?address=away@reply.example")).contains("\"suppressions\":[]");
  }

  @Test
  void a_return_path_cannot_be_used_to_flood_the_original_sender() throws Exception {
    deliver("flood@reply.example", "other@reply.example");
    String program =
        """
        import smtplib, sys
        with smtplib.SMTP("127.0.0.1", int(sys.argv[1])) as client:
            for to, count in ((sys.argv[2], 101), (sys.argv[3], 1)):
                for i in range(count):
                    try:
                        client.sendmail("", [to], "Subject: buy\\r\\n\\r\\nthis\\r\\n")
                        print("accepted")
                    except smtplib.SMTPDataError as error:
                        print(error.smtp_code)
        """;
    assertThat(
            run(
                    "python3",
                    "-c",
                    program,
                    String.valueOf(node.reports().port()),
                    returnPath("flood@reply.example"),
                    returnPath("other@reply.example"))
                .lines())
        .hasSize(102)
        .endsWith("accepted", "451", "accepted");
  }

  /** Creates an account and returns its API key. */
  private String addAccount(String name) throws IOException {
    AccountsGrpc.AccountsBlockingStub accounts = adminStub(AccountsGrpc.AccountsBlockingStub.class);
    var _ =
        accounts.setAccount(
            SetAccountRequest.newBuilder()
                .setAccount(AccountInfo.newBuilder().setName(name).addRoles(Role.MANAGE))
                .build());
    return accounts
        .addKey(
            AddKeyRequest.newBuilder()
                .setAccount(name)
                .setName("test")
                .addRoles(Role.MANAGE)
                .build())
        .getSecret();
  }

  /** Sends a message with an API key, and returns its return path after the delivery. */
  private String deliverAs(String key, String recipient) throws Exception {
    String body =
        "{\"from\":\"app@example.com\",\"to\":\"%s\",\"text\":\"x\"}".formatted(recipient);
    assertThat(node.http().withKey(key).post("/v1/messages", body).statusCode()).isEqualTo(202);
    node.inbox().awaitTo(recipient);
    return returnPath(recipient);
  }

  /**
   * Returns the counts of an account after a further message, so that no earlier event is missing.
   */
  private DeliveryStatistics countsAfterNextMessage(String account, String key) throws Exception {
    deliverAs(key, "next@" + account + ".example");
    StatisticsGrpc.StatisticsBlockingStub statistics =
        adminStub(StatisticsGrpc.StatisticsBlockingStub.class);
    GetStatisticsRequest request = GetStatisticsRequest.newBuilder().setAccount(account).build();
    Await.until(
        TIMEOUT,
        "the counts",
        () -> statistics.getStatistics(request).getTotal().getSum().getDelivered() >= 2);
    return statistics.getStatistics(request).getTotal().getSum();
  }

  @Test
  void one_recipient_counts_as_one_complaint_and_one_bounce_at_most() throws Exception {
    String key = addAccount("reported");
    String path = deliverAs(key, "angry@reported.example");
    for (int i = 0; i < 3; i++) {
      assertThat(report("complaint", path, path)).startsWith("250 ");
      assertThat(report("bounce", path, "angry@reported.example")).startsWith("250 ");
    }
    DeliveryStatistics counts = countsAfterNextMessage("reported", key);
    assertThat(List.of(counts.getComplained(), counts.getBounced())).containsExactly(1L, 1L);
  }

  /** Sends a message from the null sender, and returns its content after the delivery. */
  private String deliverWithoutSender(String key, String recipient, String fields)
      throws Exception {
    String body =
        "{'from': 'app@example.com', 'to': '%s', 'text': 'x', 'envelope': {'from': '', 'to': ['%1$s']} %s}"
            .formatted(recipient, fields)
            .replace('\'', '"');
    assertThat(node.http().withKey(key).post("/v1/messages", body).body()).containsPattern(ID);
    return new String(awaitForwarded(recipient).content(), StandardCharsets.UTF_8);
  }

  /** Returns a complaint that repeats the subject, and has the header with masked addresses. */
  private static String complaint(String message) {
    String header = message.substring(0, message.indexOf("\r\n\r\n"));
    return """
    From: feedback@fbl.example.net
    Date: Sat, 31 Jan 2026 10:00:00 +0000
    Message-ID: <1@fbl.example.net>
    Subject: FW: %s
    Content-Type: multipart/report; report-type=feedback-report; boundary=b

    --b
    Content-Type: message/feedback-report

    Feedback-Type: abuse

    --b
    Content-Type: text/rfc822-headers

    %s

    --b--
    """
        .replace("\n", "\r\n")
        .formatted(field(header, "Subject"), header.replaceAll("[^\\s<]+@[^\\s>]+", "redacted"));
  }

  private static String field(String message, String name) {
    return HeaderFields.parse(message.getBytes(StandardCharsets.UTF_8)).value(name).orElse("");
  }

  private String signed(String report) throws Exception {
    byte[] bytes = report.getBytes(StandardCharsets.UTF_8);
    BodyHashes body = new BodyHashes();
    body.update(ByteBuffer.wrap(bytes));
    byte[] signature =
        DkimSigner.sign(
            HeaderFields.parse(bytes),
            body.hash(true),
            List.of(reporter),
            Instant.now(),
            DkimSigner.VALIDITY);
    return new String(signature, StandardCharsets.UTF_8) + report;
  }

  /** Sends a report unchanged, and returns the reply. */
  private String sendReport(String recipient, String report) throws Exception {
    String client =
        """
        import smtplib, sys
        with smtplib.SMTP("127.0.0.1", int(sys.argv[1])) as smtp:
            smtp.ehlo("mx.example.net")
            smtp.mail("")
            smtp.rcpt(sys.argv[2])
            print(smtp.data(sys.argv[3].encode())[0], end="")
        """;
    return run("python3", "-c", client, String.valueOf(node.reports().port()), recipient, report);
  }

  private void complain(String report) throws Exception {
    assertThat(sendReport("abuse@bounces.example.com", report)).isEqualTo("250");
  }

  private double reports(String result) {
    Matcher value =
        Pattern.compile(
                "mailraft_reports_total\\{kind=\"complaint\",result=\"" + result + "\"\\} (\\S+)")
            .matcher(get("/metrics"));
    assertThat(value.find()).isTrue();
    return Double.parseDouble(value.group(1));
  }

  @ParameterizedTest
  @CsvSource({"ada@hidden.example", "ada@plain.example"})
  void a_sender_can_neither_avoid_a_complaint_nor_pass_it_to_another_account(String recipient)
      throws Exception {
    String victim = deliver("reader-" + recipient.replace("@", "-") + "@bank.example");
    String borrowed = returnPath("reader-" + recipient.replace("@", "-") + "@bank.example");
    String key = addAccount(recipient.replace("ada@", ""));
    String message =
        deliverWithoutSender(
            key,
            recipient,
            ", 'subject': '%s', 'headers': {'X-Mailraft-Delivery': '%1$s', 'X-Other': '%1$s'}"
                .formatted(borrowed.substring(0, borrowed.indexOf('@'))));
    assertThat(message).containsOnlyOnce("X-Mailraft-Delivery");
    complain(complaint(message));
    String id =
        field(message, "X-Mailraft-Delivery").substring("bounce-".length()).substring(0, 18);
    assertThat(node.http().withKey(key).get("/v1/messages/" + id + "/events").body())
        .contains("\"type\":\"complained\"");
    assertThat(node.timeline(victim)).doesNotContain("complained");

    double unassigned = reports("unassigned");
    complain(complaint(message.replace("X-Mailraft-Delivery", "X-Removed")));
    assertThat(reports("unassigned")).isEqualTo(unassigned + 1);
    assertThat(node.timeline(victim)).doesNotContain("complained");
  }

  @Test
  void the_null_sender_does_not_keep_an_unknown_recipient_off_the_list_of_an_account()
      throws Exception {
    String key = addAccount("silent");
    node.http()
        .withKey(key)
        .post(
            "/v1/messages",
            """
            {"from": "app@example.com", "to": "nobody@silent.example", "text": "x",
             "envelope": {"from": "", "to": ["nobody@silent.example"]}}
            """);
    Await.until(
        TIMEOUT,
        "the entry",
        () ->
            node.http()
                .withKey(key)
                .get("/v1/suppressions")
                .body()
                .contains("nobody@silent.example"));
  }

  /** Returns the automatic actions for an account, each as its name and its reason. */
  private List<String> actions(String account) {
    return cluster.status(StatusRequest.getDefaultInstance()).getActionsList().stream()
        .filter(action -> action.getAccount().equals(account))
        .map(action -> action.getAction() + " " + action.getReply())
        .toList();
  }

  private List<String> deliverAll(String key, String account, String... locals) throws Exception {
    List<String> messages = new ArrayList<>();
    for (String local : locals) {
      messages.add(deliverWithoutSender(key, local + "@" + account + ".example", ""));
    }
    return messages;
  }

  @Test
  void only_several_mailboxes_and_a_trusted_reporter_suspend_an_account() throws Exception {
    double trusted = reports("trusted") + 8;
    // All eight addresses are one mailbox, which is more than the limit, but only one witness.
    for (String message :
        deliverAll(
            addAccount("resets"),
            "resets",
            "eve",
            "Eve+1",
            "e.ve",
            "EVE+2",
            "eve+3",
            "eve+4",
            "eve+5",
            "eve+6")) {
      complain(signed(complaint(message)));
    }
    String spammer = addAccount("spam");
    String[] locals = {"a", "b", "c", "d", "e", "f", "g", "h"};
    List<String> messages = deliverAll(spammer, "spam", locals);
    assertThat(reports("trusted")).isEqualTo(trusted);
    complain(complaint(messages.get(0)));
    complain(signed(complaint(messages.get(1))).replace("abuse", "fraud"));
    assertThat(
            sendReport(
                "abuse@bounces.example.com",
                signed(complaint(messages.get(1))).replace("s=s1", "s=s2")))
        .isEqualTo("451");
    String key = addAccount("forged");
    for (String local : locals) {
      String path = deliverAs(key, local + "@forged.example");
      assertThat(report("bounce", path, local + "@forged.example")).startsWith("250 ");
    }
    // A genuine report about another message is sent again to a return path.
    assertThat(
            sendReport(returnPath("a@forged.example"), signed(complaint("Subject: other\r\n\r\n"))))
        .isEqualTo("250");
    assertThat(reports("trusted")).isEqualTo(trusted);
    Await.until(
        TIMEOUT,
        "the alerts",
        () ->
            !actions("forged").isEmpty()
                && !actions("spam").isEmpty()
                && !actions("resets").isEmpty());
    for (String account : List.of("resets", "spam", "forged")) {
      assertThat(actions(account))
          .allSatisfy(action ->
              assertThat(action)
                  .startsWith("alert ")
                  .contains("suspend did not start", "reports.trusted"));
    }
    assertThat(actions("resets")).singleElement().asString().contains("1 of 8 deliveries");

    // The forged reports do not hide the genuine ones.
    complain(signed(complaint(messages.get(0))));
    assertThat(
            node.http()
                .withKey(spammer)
                .post(
                    "/v1/messages/"
                        + field(messages.get(1), "X-Mailraft-Delivery").substring(7, 25)
                        + "/complaint",
                    "{\"recipient\": \"b@spam.example\"}")
                .statusCode())
        .isEqualTo(200);
    Await.until(
        TIMEOUT,
        "the suspension",
        () ->
            actions("spam").stream()
                .anyMatch(action ->
                    action.startsWith("suspend ") && action.contains("2 of 8 deliveries")));
    assertThat(actions("resets")).hasSize(1);
    assertThat(actions("forged")).allMatch(action -> action.startsWith("alert "));
    assertThat(
            adminStub(StatisticsGrpc.StatisticsBlockingStub.class)
                .getStatistics(GetStatisticsRequest.newBuilder().setAccount("resets").build())
                .getTotal()
                .getSum()
                .getComplained())
        .isEqualTo(8);
  }

  @Test
  void complaints_count_and_suppress_after_the_timeline_was_deleted(@TempDir Path directory)
      throws Exception {
    TestNode shared = node;
    ClusterGrpc.ClusterBlockingStub sharedCluster = cluster;
    try (TestNode forgetful =
        TestNode.in(directory)
            .http("anonymous: [send, read, operate]")
            .start(
                """
                reportListener: { $LISTEN }
                queue: { uploadTimeout: 1s, timeline: { keep: 3s } }
                reports: { domain: bounces.example.com, postmaster: postmaster@example.com, trusted: [127.0.0.0/8] }
                senders: { automation: [{ when: complaints, above: 10%, minimum: 3, do: suspend }] }
                suppression: { complaints: 365d }
                """)) {
      node = forgetful;
      cluster = adminStub(ClusterGrpc.ClusterBlockingStub.class);
      complainLate();
    } finally {
      node = shared;
      cluster = sharedCluster;
    }
  }

  private void complainLate() throws Exception {
    String key = addAccount("late");
    List<String> messages = deliverAll(key, "late", "eve", "Eve+1", "bob");
    for (String message : messages) {
      String path = "/v1/messages/" + field(message, "X-Mailraft-Delivery").substring(7, 25);
      Await.until(
          TIMEOUT, "the deletion", () -> node.http().withKey(key).get(path).statusCode() == 404);
    }
    complain(complaint(messages.get(0)));
    assertThat(node.http().withKey(key).get("/v1/suppressions").body())
        .contains("eve@late.example", "complaint");
    complain(complaint(messages.get(0)));
    complain(complaint(messages.get(1)));
    Await.until(TIMEOUT, "the alert", () -> !actions("late").isEmpty());
    assertThat(actions("late")).singleElement().asString().startsWith("alert ").contains("1 of 3");

    URLConnection stream = node.http().request("/v1/events").build().uri().toURL().openConnection();
    stream.setRequestProperty("Authorization", "Bearer " + key);
    stream.setReadTimeout((int) TIMEOUT.toMillis());
    try (BufferedReader events =
        new BufferedReader(
            new InputStreamReader(stream.getInputStream(), StandardCharsets.UTF_8))) {
      complain(complaint(messages.get(2)));
      assertThat(events.lines().limit(20).filter(line -> line.contains("bob@late")).findFirst())
          .hasValueSatisfying(event -> assertThat(event).contains("\"type\":\"complained\""));
    }
    Await.until(
        TIMEOUT,
        "the suspension",
        () ->
            actions("late").stream()
                .anyMatch(action -> action.startsWith("suspend ") && action.contains("2 of 3")));
    assertThat(reports("trusted")).isEqualTo(4);
    assertThat(reports("unassigned")).isZero();
  }

  @ParameterizedTest
  @CsvSource({
    "direct, Desk <Abuse@Bounces.example.com>, trusted",
    "passed, fbl@example.com, trusted",
    "replayed, fbl@stranger.example, untrusted"
  })
  void a_signed_complaint_is_not_trusted_if_it_was_written_for_somebody_else(
      String name, String to, String result) throws Exception {
    String message = deliverAll(addAccount(name), name, "ada").getFirst();
    double before = reports(result);
    complain(signed("To: " + to + "\r\n" + complaint(message)));
    assertThat(reports(result)).isEqualTo(before + 1);
  }

  @ParameterizedTest
  @CsvSource({"usual, message/rfc822", "header, message/rfc822-headers", "text, text/rfc822"})
  void the_subject_of_a_message_does_not_turn_a_complaint_into_a_bounce(String name, String type)
      throws Exception {
    String key = addAccount(name);
    String message =
        deliverWithoutSender(
            key, "ada@" + name + ".example", ", 'subject': 'Delivery of your parcel failed'");
    double before = reports("untrusted");
    complain(
        """
        From: postmaster@fbl.example.net
        Subject: Spam report: %s
        Content-Type: multipart/mixed; boundary=b

        --b
        Content-Type: %s

        %s
        --b--
        """
            .replace("\n", "\r\n")
            .formatted(field(message, "Subject"), type, message));
    assertThat(reports("untrusted")).isEqualTo(before + 1);
  }

  @Test
  void a_client_in_a_trusted_network_needs_no_signature() throws Exception {
    String document = node.document();
    String message = deliverAll(addAccount("network"), "network", "ada").getFirst();
    double before = reports("trusted");
    node.apply(document.replace("fbl.example.net", "127.0.0.0/8"));
    try {
      complain(complaint(message));
    } finally {
      node.apply(document);
    }
    assertThat(reports("trusted")).isEqualTo(before + 1);
  }

  @Test
  void replies_that_are_forwarded_to_an_account_do_not_count_as_its_mail() throws Exception {
    String key = addAccount("answered");
    String path = deliverAs(key, "away@answered.example");
    for (int i = 0; i < 3; i++) {
      assertThat(report("reply", path)).startsWith("250 ");
    }
    assertThat(countsAfterNextMessage("answered", key).getAccepted()).isEqualTo(2);
  }

  @Test
  @Needs(Prerequisite.SWAKS)
  void swaks_can_neither_relay_nor_use_a_forged_return_path() throws Exception {
    deliver("victim@forged.example", "other@forged.example");
    String forged = returnPath("victim@forged.example").replaceFirst("-1-", "-2-");
    String server = "127.0.0.1:" + node.reports().port();
    assertThat(run("swaks", "--server", server, "--to", forged))
        .contains("550 5.1.1 No such return path");
    assertThat(run("swaks", "--server", server, "--to", "ada@example.net"))
        .contains("550 5.7.1 Relaying denied");
    assertThat(run("swaks", "--server", server, "--to", "info@bounces.example.com"))
        .contains("550 5.1.1 No such return path");
  }

  private <T> T adminStub(Class<T> type) throws IOException {
    String token = Files.readString(node.config().node().dataDir().resolve("admin.token")).strip();
    return GrpcClients.builder("http://" + node.config().admin().listen())
        .setHeader("authorization", "Bearer " + token)
        .build(type);
  }

  @Test
  void forwarded_mail_waits_for_its_key_and_its_bounces_reach_the_original_sender()
      throws Exception {
    String body =
        "{\"from\":\"alice@elsewhere.example\",\"to\":[\"a@fwd.example\",\"b@fwd.example\"],\"text\":\"x\"}";
    Matcher id = ID.matcher(post("/v1/messages", body));
    assertThat(id.find()).isTrue();
    String events = "/v1/messages/" + id.group(1) + "/events";
    Await.until(
        TIMEOUT,
        "deferral without the key",
        () -> responds("GET", events, "The key of rewriting.srs is missing"));
    node.setSecret("srs", "tops3cr3t");
    Await.until(
        TIMEOUT,
        "delivery with the key",
        () ->
            responds("PUT", "/message/" + id.group(1) + "/001", "")
                && responds("PUT", "/message/" + id.group(1) + "/002", "")
                && node.inbox().messages().stream()
                    .anyMatch(message -> message.recipients().contains("a@fwd.example")));
    String sender = returnPath("a@fwd.example");
    assertThat(sender)
        .matches("SRS0=[^=]{10}=[A-Z2-7]{2}=elsewhere\\.example=alice@srs\\.example\\.com");
    assertThat(report("bounce", sender.replace("=alice@", "=mallory@")))
        .contains("550", "No such forwarded sender");
    assertThat(report("bounce", sender.toLowerCase(Locale.ROOT))).startsWith("250 ");
    assertThat(
            new String(awaitForwarded("alice@elsewhere.example").content(), StandardCharsets.UTF_8))
        .contains("Subject: Undelivered Mail Returned to Sender");
    assertThat(report("reply", "postmaster@srs.example.com")).startsWith("250 ");
    assertThat(report("reply", "bob@srs.example.com")).contains("550");
  }

  /** Last, because another test needs a node without the key of SRS. */
  @Test
  @Order(Integer.MAX_VALUE)
  void return_paths_and_srs_addresses_stay_valid_after_a_rotation_of_the_keys() throws Exception {
    node.setSecret("srs", "tops3cr3t");
    String id = deliver("gone@rotated.example");
    post(
        "/v1/messages",
        "{\"from\":\"bob@elsewhere.example\",\"to\":[\"fwd@rotated.example\"],\"text\":\"x\"}");
    node.inbox().awaitTo("fwd@rotated.example");
    NodesGrpc.NodesBlockingStub nodes = adminStub(NodesGrpc.NodesBlockingStub.class);
    var _ = nodes.rotateKeys(RotateKeysRequest.newBuilder().setAuthor("ada").build());
    Await.until(
        TIMEOUT,
        "the end of the rotation",
        () -> nodes.getKeyRotation(GetKeyRotationRequest.getDefaultInstance()).getComplete());
    // The node must need neither its memory nor the old key.
    node.stop();
    Path keyFile = node.config().node().dataDir().resolve("secrets.key");
    List<String> keys = Files.readAllLines(keyFile);
    assertThat(keys).hasSize(2);
    Files.writeString(keyFile, keys.getFirst());
    node.start();

    assertThat(report("bounce", returnPath("gone@rotated.example"), "gone@rotated.example"))
        .startsWith("250 ");
    assertThat(get("/v1/messages/" + id + "/events")).contains("bounce-reported");
    assertThat(returnPath("fwd@rotated.example")).startsWith("SRS0=");
    assertThat(report("bounce", returnPath("fwd@rotated.example"))).startsWith("250 ");
    awaitForwarded("bob@elsewhere.example");
  }

  private boolean responds(String method, String path, String text) {
    HttpRequest request = node.http().request(path).method(method, BodyPublishers.noBody()).build();
    return node.http().send(request).body().contains(text);
  }
}
