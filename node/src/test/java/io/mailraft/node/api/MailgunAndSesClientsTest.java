package io.mailraft.node.api;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static io.mailraft.node.rig.TestNode.account;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.io.Resources;
import io.mailraft.api.admin.AccountsGrpc;
import io.mailraft.api.admin.AddKeyRequest;
import io.mailraft.api.admin.AddKeyResponse;
import io.mailraft.api.admin.Role;
import io.mailraft.demo.FreePorts;
import io.mailraft.demo.PeerCertificate;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink.Received;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.node.rig.Inbox;
import io.mailraft.node.rig.TestNode;
import io.mailraft.testkit.LoopbackNamespace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Real libraries for Mailgun and Amazon SES, over HTTPS. They run in a namespace with only
 * loopback. Their programs are in the resource directory {@code clients}.
 */
@Needs({
  Prerequisite.ANYMAIL,
  Prerequisite.AWS_SDK,
  Prerequisite.MAILGUN_JS,
  Prerequisite.NETWORK_NAMESPACES,
  Prerequisite.NODEMAILER,
  Prerequisite.PYTHON,
  Prerequisite.SYMFONY_MAILER
})
final class MailgunAndSesClientsTest {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String DEBIAN_PYTHON = "/usr/bin/python3";

  private static final String WEBHOOK_SECRET =
      "whsec_" + Base64.getEncoder().encodeToString(new byte[24]);
  private static final String WEBHOOK_LOGIN = "django:password-for-webhooks";
  private static final AtomicInteger MAILS = new AtomicInteger();

  private static Path directory;
  private static PeerCertificate certificate;
  private static TestNode node;
  private static LoopbackNamespace namespace;
  private static int webhookPort;
  private static AddKeyResponse apiKey;
  private static AddKeyResponse sesKey;

  enum Client {
    JAVASCRIPT("node", "clients.cjs"),
    /** Debian has an old boto3, which Anymail uses. {@code .ci/run} also installs the newest. */
    BOTO3(System.getenv().getOrDefault("MAILRAFT_BOTO3_PYTHON", DEBIAN_PYTHON), "aws.py"),
    ANYMAIL(DEBIAN_PYTHON, "django_site.py"),
    /** The calls of django-ses. Neither Debian nor conda-forge has the package itself. */
    DJANGO_SES(DEBIAN_PYTHON, "django_ses_calls.py"),
    SYMFONY("php", "symfony.php");

    private final String interpreter;
    private final String program;

    Client(String interpreter, String program) {
      this.interpreter = interpreter;
      this.program = program;
    }
  }

  @BeforeAll
  static void start(@TempDir Path temporary) throws Exception {
    directory = temporary;
    certificate = PeerCertificate.make(directory.resolve("tls"), List.of("127.0.0.1"));
    webhookPort = FreePorts.free(1).getFirst();
    node =
        TestNode.in(directory)
            .http(
                "auth: { required: true }, tls: { certificate: '%s', key: '%s' }"
                    .formatted(certificate.certificate(), certificate.key()))
            .script(
                SinkScript.atRecipient(
                    "unknown@example.net", SinkAction.reply("550 5.1.1 No such user")))
            .start();
    node.setAccount(account("shop", "example.com"));
    AddKeyRequest.Builder key = AddKeyRequest.newBuilder().setAccount("shop").addRoles(Role.MANAGE);
    apiKey = node.admin().call(AccountsGrpc.getAddKeyMethod(), key.build(), TIMEOUT);
    sesKey = node.admin().call(AccountsGrpc.getAddKeyMethod(), key.setSes(true).build(), TIMEOUT);
    namespace = LoopbackNamespace.create(List.of(node.http().port()), List.of(webhookPort));
  }

  @AfterAll
  static void stop() throws IOException {
    try (var _ = node;
        var _ = namespace) {
      // Closes both, even if one fails.
    }
  }

  /** Returns a mail with a subject of its own. */
  private static ObjectNode mail() throws IOException {
    return (ObjectNode)
        JSON.readTree(
            """
            {"from": {"name": "Bücher, Café", "address": "shop@example.com"},
             "to": [{"name": "Zoë", "address": "zoe+books@example.net"}, {"name": "Ada, Sales", "address": "ada@example.net"}],
             "cc": [{"name": "书店", "address": "copy@example.org"}],
             "bcc": [{"name": "Archive", "address": "hidden@example.org"}],
             "replyTo": [{"name": "Rückfragen", "address": "help@example.com"}],
             "subject": "Grüße & 100%% (order %d)",
             "text": "Größe: 1 + 1 = 2 & 50%%\\n.\\n--\\n日本語 🙂",
             "html": "<p>Größe &amp; <a href=\\"https://example.com/?a=1&b=%%20\\">🙂</a></p>",
             "attachments": []}
            """
                .formatted(MAILS.incrementAndGet()));
  }

  private static ObjectNode mailWithAttachments() throws IOException {
    byte[] bytes = new byte[200_001];
    new Random(1).nextBytes(bytes);
    ObjectNode mail = mail();
    mail.withArray("attachments")
        .add(attachment("Rechnung März.pdf", "application/pdf", bytes))
        .add(attachment("end.bin", "application/octet-stream", new byte[] {0, '\r', '\n'}));
    return mail;
  }

  private static ObjectNode attachment(String name, String type, byte[] content) {
    return JSON.createObjectNode()
        .put("name", name)
        .put("type", type)
        .put("content", Base64.getEncoder().encodeToString(content));
  }

  /** Returns a job with the key for the API whose name begins the transport or the call. */
  private static ObjectNode job(String transport) {
    AddKeyResponse key = transport.startsWith("mailgun") ? apiKey : sesKey;
    return JSON.createObjectNode()
        .put("keyId", key.getKey().getId())
        .put("secret", key.getSecret());
  }

  private static ObjectNode job(String transport, ObjectNode mail) {
    return job(transport).set("mail", mail);
  }

  private static JsonNode calls(Client client, String... calls) throws Exception {
    return run(
        client,
        "call",
        Stream.of(calls).map(call -> job(call).put("call", call)).toArray(JsonNode[]::new));
  }

  /** Returns an object with {@code result} or {@code error} for each job. */
  private static JsonNode run(Client client, String transport, JsonNode... jobs) throws Exception {
    Path file = directory.resolve("jobs.json");
    JSON.writeValue(file.toFile(), jobs);
    ProcessBuilder builder =
        namespace.command(client.interpreter, program(client.program), transport, file.toString());
    Map<String, String> environment = builder.environment();
    environment.keySet().removeIf(name -> name.endsWith("_proxy") || name.endsWith("_PROXY"));
    for (String name : List.of("MAILRAFT_URL", "AWS_ENDPOINT_URL_SES", "AWS_ENDPOINT_URL_SESV2")) {
      environment.put(name, "https://127.0.0.1:" + node.http().port());
    }
    for (String name :
        List.of("NODE_EXTRA_CA_CERTS", "AWS_CA_BUNDLE", "REQUESTS_CA_BUNDLE", "SSL_CERT_FILE")) {
      environment.put(name, certificate.authority().toString());
    }
    environment.put("AWS_REGION", "eu-west-1");
    environment.put("AWS_EC2_METADATA_DISABLED", "true");
    return output(builder);
  }

  private static String program(String name) throws IOException {
    byte[] text =
        Resources.toByteArray(
            Resources.getResource(MailgunAndSesClientsTest.class, "clients/" + name));
    return Files.write(directory.resolve(name), text).toString();
  }

  private static JsonNode output(ProcessBuilder builder) throws Exception {
    Path output = directory.resolve("output.json");
    Path errors = directory.resolve("errors.txt");
    Process process =
        builder.redirectOutput(output.toFile()).redirectError(errors.toFile()).start();
    try {
      assertThat(process.waitFor())
          .as("%s%s", Files.readString(errors), Files.readString(output))
          .isZero();
    } finally {
      process.destroyForcibly();
    }
    return JSON.readTree(output.toFile());
  }

  /** Returns what Python reads from each message. */
  private static JsonNode read(List<Received> messages) throws Exception {
    Path file = directory.resolve("messages.json");
    JSON.writeValue(file.toFile(), messages.stream().map(Received::content).toList());
    return output(
        new ProcessBuilder(DEBIAN_PYTHON, program("reader.py")).redirectInput(file.toFile()));
  }

  private static JsonNode result(JsonNode outcome) {
    assertThat(outcome.has("error")).as("%s", outcome).isFalse();
    return outcome.path("result");
  }

  private static String error(JsonNode outcome) {
    assertThat(outcome.has("error")).as("%s", outcome).isTrue();
    return outcome.get("error").asText();
  }

  /** Checks that all recipients get the mail, and that Python reads it without its Bcc. */
  private static void assertArrives(ObjectNode mail, JsonNode outcome) throws Exception {
    String id = result(outcome).asText();
    List<String> recipients =
        Stream.of("to", "cc", "bcc")
            .flatMap(field -> mail.get(field).findValuesAsText("address").stream())
            .toList();
    Await.until(
        TIMEOUT, "all recipients of " + id, () -> recipients(id).size() >= recipients.size());

    assertThat(recipients(id)).containsExactlyInAnyOrderElementsOf(recipients);
    ObjectNode expected = mail.deepCopy();
    expected.putArray("bcc");
    for (JsonNode copy : read(copies(id))) {
      assertThat(copy.toPrettyString()).isEqualTo(expected.toPrettyString());
    }
    for (Received copy : copies(id)) {
      // The field Received can name the only recipient of a copy.
      if (!copy.recipients().equals(List.of("hidden@example.org"))) {
        assertThat(Inbox.text(copy)).doesNotContain("hidden@");
      }
    }
  }

  private static List<Received> copies(String id) {
    return node.inbox().messages().stream().filter(each -> Inbox.text(each).contains(id)).toList();
  }

  private static List<String> recipients(String id) {
    return copies(id).stream().flatMap(each -> each.recipients().stream()).toList();
  }

  @ParameterizedTest
  @CsvSource({
    "JAVASCRIPT, ses-v1, false",
    "JAVASCRIPT, ses-v1-raw, true",
    "JAVASCRIPT, ses-v2, true",
    "JAVASCRIPT, ses-v2-raw, true",
    "JAVASCRIPT, ses-nodemailer, true",
    "JAVASCRIPT, mailgun, true",
    "JAVASCRIPT, mailgun-mime, true",
    "BOTO3, ses-v1, false",
    "BOTO3, ses-v1-raw, true",
    "BOTO3, ses-v2, false",
    "BOTO3, ses-v2-raw, true",
    "ANYMAIL, mailgun, true",
    "ANYMAIL, ses, true",
    "DJANGO_SES, ses-v1, true",
    "DJANGO_SES, ses-v2, true",
    "SYMFONY, mailgun+https, true",
    "SYMFONY, mailgun+api, true",
    "SYMFONY, ses+https, true",
    "SYMFONY, ses+api, true"
  })
  void mail_arrives_unchanged_and_refusals_are_errors(
      Client client, String transport, boolean hasAttachments) throws Exception {
    // Anymail and Symfony use other requests for mail with attachments.
    ObjectNode first = mail();
    ObjectNode second = hasAttachments ? mailWithAttachments() : mail();
    ObjectNode foreign = mail();
    foreign.withObjectProperty("from").put("address", "shop@foreign.example");
    ObjectNode wrongKey = job(transport, mail());
    String secret = wrongKey.get("secret").asText();
    wrongKey.put("secret", secret.substring(0, secret.length() - 6) + "aaaaaa");

    JsonNode outcomes =
        run(
            client,
            transport,
            job(transport, first),
            job(transport, second),
            job(transport, foreign),
            wrongKey);

    assertArrives(first, outcomes.get(0));
    assertArrives(second, outcomes.get(1));
    assertThat(error(outcomes.get(2))).startsWith("4").contains("foreign.example");
    assertThat(error(outcomes.get(3))).startsWith(transport.startsWith("ses") ? "403" : "401");
  }

  @Test
  void verify_of_nodemailer_succeeds_with_a_valid_key_and_sends_nothing() throws Exception {
    node.setAccount(account("unrestricted").setAnyDomain(true));
    AddKeyResponse unrestricted =
        node.admin()
            .call(
                AccountsGrpc.getAddKeyMethod(),
                AddKeyRequest.newBuilder().setAccount("unrestricted").setSes(true).build(),
                TIMEOUT);

    JsonNode outcomes =
        run(
            Client.JAVASCRIPT,
            "ses-nodemailer-verify",
            job("ses"),
            job("ses")
                .put("keyId", unrestricted.getKey().getId())
                .put("secret", unrestricted.getSecret()),
            job("ses").put("secret", "wrong"));

    assertThat(result(outcomes.get(0)).asText()).isEqualTo("MessageRejected");
    assertThat(result(outcomes.get(1)).asText()).isEqualTo("MessageRejected");
    assertThat(error(outcomes.get(2))).startsWith("403");
  }

  @Test
  void the_table_of_fields_has_all_fields_in_the_models_of_botocore() throws Exception {
    List<String> calls = List.of("SendEmail", "SendRawEmail", "v2");
    JsonNode models =
        calls(
            Client.BOTO3,
            "fields(v1, 'SendEmail')",
            "fields(v1, 'SendRawEmail')",
            "fields(v2, 'SendEmail')");

    for (int i = 0; i < calls.size(); i++) {
      String call = calls.get(i);
      assertThat(SdkField.table("ses-fields.txt"))
          .filteredOn(field -> field.call().equals(call))
          .map(SdkField::path)
          .containsAll(result(models.get(i)).valueStream().map(JsonNode::asText).toList());
      assertThat(result(models.get(i))).isNotEmpty();
    }
  }

  @Test
  void each_recipient_of_a_batch_of_anymail_gets_its_own_values() throws Exception {
    ObjectNode mail = mail().put("subject", "For %recipient.name%");
    mail.put("text", "%recipient.points% points, 100%").put("html", "<b>%recipient.name%</b>");
    mail.putArray("cc");
    mail.putArray("bcc");
    mail.withArray("to").removeAll();
    mail.withArray("to").addObject().put("name", "Zoë").put("address", "one@batch.example");
    mail.withArray("to").addObject().put("name", "Ada").put("address", "two@batch.example");
    String options =
        """
        {"merge_global_data": {"points": 0},
         "merge_data": {"one@batch.example": {"name": "Zoë", "points": 17}, "two@batch.example": {"name": "Ada"}}}
        """;

    result(
        run(Client.ANYMAIL, "mailgun", job("mailgun", mail).set("options", JSON.readTree(options)))
            .get(0));

    for (JsonNode recipient : mail.get("to")) {
      String name = recipient.get("name").asText();
      JsonNode arrived =
          read(List.of(node.inbox().awaitTo(recipient.get("address").asText()))).get(0);
      assertThat(arrived.get("to")).containsExactly(recipient);
      assertThat(arrived.get("subject").asText()).isEqualTo("For " + name);
      assertThat(arrived.get("html").asText()).isEqualTo("<b>" + name + "</b>");
      assertThat(arrived.get("text").asText())
          .isEqualTo((name.equals("Ada") ? 0 : 17) + " points, 100%");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"mailgun", "ses"})
  void anymail_reports_a_template_as_an_error(String transport) throws Exception {
    ObjectNode mail = mail().put("subject", "").put("text", "").put("html", "");
    ObjectNode job = job(transport, mail);
    job.putObject("options").put("template_id", "welcome");

    assertThat(error(run(Client.ANYMAIL, transport, job).get(0)))
        .startsWith("400")
        .containsIgnoringCase("template");
  }

  @Test
  void the_libraries_for_javascript_report_templates_and_other_calls_as_errors() throws Exception {
    JsonNode outcomes =
        calls(
            Client.JAVASCRIPT,
            "v1.sendTemplatedEmail({Source: 'shop@example.com', Destination: {ToAddresses: ['ada@example.net']}, Template: 'a', TemplateData: '{}'})",
            "v1.listIdentities({})",
            "v2.sendEmail({FromEmailAddress: 'shop@example.com', Destination: {ToAddresses: ['ada@example.net']}, Content: {Template: {TemplateName: 'a'}}})",
            "v2.createContactList({ContactListName: 'a'})",
            "mailgun.messages.create('example.com', {from: 'shop@example.com', to: 'ada@example.net', template: 'a'})",
            "mailgun.lists.create({address: 'list@example.com'})");

    assertThat(error(outcomes.get(0))).startsWith("400").contains("SendTemplatedEmail");
    assertThat(error(outcomes.get(1))).startsWith("400").contains("ListIdentities");
    assertThat(error(outcomes.get(2))).startsWith("400").contains("Template");
    assertThat(error(outcomes.get(3))).startsWith("4").contains("/v2/email/contact-lists");
    assertThat(error(outcomes.get(4))).startsWith("400").contains("template");
    assertThat(error(outcomes.get(5))).startsWith("4").contains("/v3/lists");
  }

  @Test
  void both_sdks_read_the_quota_and_share_the_suppression_list() throws Exception {
    JsonNode javascript =
        calls(
            Client.JAVASCRIPT,
            "v1.getSendQuota({})",
            "v2.getAccount({})",
            "v2.putSuppressedDestination({EmailAddress: 'a+b@example.net', Reason: 'BOUNCE'})",
            "v2.getSuppressedDestination({EmailAddress: 'a+b@example.net'})");
    JsonNode python =
        calls(
            Client.BOTO3,
            "v1.get_send_quota()",
            "v2.get_account()",
            "v2.get_suppressed_destination(EmailAddress='a+b@example.net')",
            "v2.delete_suppressed_destination(EmailAddress='a+b@example.net')",
            "v2.get_suppressed_destination(EmailAddress='a+b@example.net')",
            "v1.list_identities()");

    for (JsonNode outcomes : List.of(javascript, python)) {
      assertThat(result(outcomes.get(0)).path("MaxSendRate").asDouble()).isPositive();
      assertThat(result(outcomes.get(1)).path("SendingEnabled").asBoolean()).isTrue();
    }
    result(javascript.get(2));
    for (JsonNode outcome : List.of(javascript.get(3), python.get(2))) {
      JsonNode entry = result(outcome).path("SuppressedDestination");
      assertThat(entry.path("EmailAddress").asText()).isEqualTo("a+b@example.net");
      assertThat(entry.path("Reason").asText()).isEqualTo("BOUNCE");
    }
    result(python.get(3));
    assertThat(error(python.get(4))).startsWith("404").contains("NotFoundException");
    assertThat(error(python.get(5))).startsWith("400").contains("ListIdentities");
  }

  @ParameterizedTest
  @CsvSource({"mailgun, mailgun", "ses, amazon_ses"})
  void the_views_of_anymail_accept_the_webhooks(String format, String path) throws Exception {
    node.setSecret("hook", WEBHOOK_SECRET);
    node.setSecret(
        "login", "Basic " + Base64.getEncoder().encodeToString(WEBHOOK_LOGIN.getBytes(UTF_8)));
    node.apply(
        """
        webhooks:
          endpoints:
            %1$s: { url: "http://127.0.0.1:%2$d/%3$s/tracking/", format: %1$s, secret: hook, secretHeaders: { Authorization: login }, allowedNetworks: [127.0.0.0/8] }
        """
            .formatted(format, webhookPort, path));
    String recipient = format + "@hooks.example";
    ObjectNode mail = mail();
    mail.putArray("cc");
    mail.putArray("bcc");
    mail.withArray("to").removeAll();
    mail.withArray("to").addObject().put("name", "Zoë").put("address", recipient);
    mail.withArray("to").addObject().put("name", "Ada").put("address", "unknown@example.net");
    ObjectNode job =
        job(format, mail)
            .put("webhookPort", webhookPort)
            .put("webhookSecret", format.equals("ses") ? WEBHOOK_LOGIN : WEBHOOK_SECRET)
            .put("apiKey", apiKey.getSecret());
    job.set(
        "options", JSON.readTree("{\"tags\": [\"receipt\"], \"metadata\": {\"order\": \"17\"}}"));

    JsonNode events = result(run(Client.ANYMAIL, format, job).get(0));

    assertThat(events)
        .extracting(each -> each.get("type").asText() + " " + each.get("recipient").asText())
        .contains(
            "delivered " + recipient, "bounced unknown@example.net", "complained " + recipient);
    assertThat(events.findValuesAsText("response")).anyMatch(each -> each.contains("No such user"));
    assertThat(events)
        .allSatisfy(each -> {
          assertThat(each.get("hasId").asBoolean()).as("%s", each).isTrue();
          assertThat(each.get("tags").toString()).isEqualTo("[\"receipt\"]");
          assertThat(each.get("metadata").toString()).isEqualTo("{\"order\":\"17\"}");
        });
  }
}
