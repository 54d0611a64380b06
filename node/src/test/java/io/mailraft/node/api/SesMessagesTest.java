package io.mailraft.node.api;

import static io.mailraft.node.rig.TestNode.account;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.mailraft.demo.SmtpSink.Received;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.Forms;
import io.mailraft.node.rig.HttpCaller;
import io.mailraft.node.rig.Inbox;
import io.mailraft.node.rig.TestNode;
import jakarta.mail.Multipart;
import jakarta.mail.internet.MimeMessage;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPathFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The calls of Amazon SES that send mail. Their translation does not depend on the kind of login.
 */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SesMessagesTest {
  private static final String V2 = "/v2/email/outbound-emails";
  private static final String SIMPLE =
      "'Content': {'Simple': {'Subject': {'Data': 'Hi'}, 'Body': {'Text': {'Data': 'Hello'}}}}";

  private TestNode node;
  private HttpCaller shop;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    node =
        TestNode.in(directory)
            .http("auth: { required: true }")
            .start(
                """
                zones: { default: { $SINK } }
                quotas: { accounts: { limited: { messages: 1/day } } }
                """);
    node.setAccount(account("shop", "example.com"));
    shop = node.http().as("shop");
  }

  @AfterAll
  void stop() throws IOException {
    node.close();
  }

  private static JsonNode json(HttpResponse<String> response) throws IOException {
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    return new ObjectMapper().readTree(response.body());
  }

  private static String xml(int status, HttpResponse<String> response, String path)
      throws Exception {
    assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
    return XPathFactory.newDefaultInstance()
        .newXPath()
        .evaluate(
            path,
            DocumentBuilderFactory.newDefaultInstance()
                .newDocumentBuilder()
                .parse(new ByteArrayInputStream(response.body().getBytes(UTF_8))));
  }

  /** Returns status, name and text of an error of version 2. */
  private static String error(HttpResponse<String> response) throws IOException {
    return "%d %s %s"
        .formatted(
            response.statusCode(),
            response.headers().firstValue("x-amzn-ErrorType").orElse(""),
            new ObjectMapper().readTree(response.body()).path("message").asText());
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
  }

  private static String email(String from, String more) {
    return "{'FromEmailAddress': '%s', 'Destination': {'ToAddresses': ['ada@example.net']}, %s}"
        .formatted(from, more)
        .replace('\'', '"');
  }

  private static Forms sendEmail(String from) {
    return Forms.of("Action", "SendEmail", "Version", "2010-12-01", "Source", from)
        .with("Message.Subject.Data", "Grüße", "Message.Body.Text.Data", "Hello");
  }

  @Test
  void version_2_composes_a_message_with_files_and_hidden_blind_copies() throws Exception {
    byte[] file = new byte[400_000];
    new Random(1).nextBytes(file);
    String id =
        json(shop.post(
                V2,
                """
                {'FromEmailAddress': '=?UTF-8?B?Wm/Dqw==?= <shop@example.com>', 'ReplyToAddresses': [],
                 'FeedbackForwardingEmailAddress': 'bounces@example.com', 'ConfigurationSetName': 'orders',
                 'Destination': {'ToAddresses': ['Zoë <zoe@example.net>'], 'BccAddresses': ['hidden@example.net']},
                 'EmailTags': [{'Name': 'kind', 'Value': 'order'}],
                 'Content': {'Simple': {'Subject': {'Data': 'Grüße', 'Charset': 'ISO-8859-1'},
                   'Body': {'Html': {'Data': '<p>Grüße</p>'}}, 'Headers': [{'Name': 'X-Order', 'Value': '17'}],
                   'Attachments': [{'FileName': 'a.pdf', 'RawContent': '%s'}]}}}
                """
                    .formatted(Base64.getEncoder().encodeToString(file).replace("/", "\\/"))))
            .get("MessageId")
            .asText();

    Received received = node.inbox().awaitTo("zoe@example.net");
    MimeMessage mail = new MimeMessage(null, new ByteArrayInputStream(received.content()));
    assertThat(received.mailFrom()).isEqualTo("bounces@example.com");
    assertThat(Inbox.text(received)).contains("X-Order: 17").doesNotContain("hidden@");
    assertThat(mail.getFrom()).extracting("personal").containsExactly("Zoë");
    assertThat(mail.getSubject()).isEqualTo("Grüße");
    Multipart parts = (Multipart) mail.getContent();
    assertThat(parts.getBodyPart(0).getContent()).isEqualTo("<p>Grüße</p>");
    assertThat(parts.getBodyPart(1).getContentType()).startsWith("application/pdf");
    assertThat(parts.getBodyPart(1).getInputStream()).hasBinaryContent(file);
    node.inbox().awaitTo("hidden@example.net");
    assertThat(json(shop.get("/v1/messages/" + id)).get("tags"))
        .hasToString("[\"kind:order\",\"ses:configuration-set:orders\"]");
  }

  @Test
  void a_raw_message_can_name_its_envelope_and_tags_only_in_its_header() throws Exception {
    String raw =
        """
        From: shop@example.com
        To: raw-to@example.net
        Bcc: raw-bcc@example.net
        X-SES-CONFIGURATION-SET: news
        X-SES-MESSAGE-TAGS: a=1, b=2
        X-Tag: weekly
        X-Metadata: {"user": 7}

        Hello
        """;
    String id =
        json(shop.post(V2, "{'Content': {'Raw': {'Data': '%s'}}}".formatted(base64(raw))))
            .get("MessageId")
            .asText();

    node.inbox().awaitTo("raw-bcc@example.net");
    assertThat(Inbox.text(node.inbox().awaitTo("raw-to@example.net")))
        .contains("X-Tag: weekly\r\n", "\r\n\r\nHello\r\n")
        .doesNotContain("X-SES", "raw-bcc");
    JsonNode stored = json(shop.get("/v1/messages/" + id));
    assertThat(stored.get("tags"))
        .hasToString("[\"weekly\",\"ses:configuration-set:news\",\"a:1\",\"b:2\"]");
    assertThat(stored.at("/metadata/user").asInt()).isEqualTo(7);
  }

  @Test
  void version_1_sends_composed_and_raw_messages() throws Exception {
    Forms form = sendEmail("shop@example.com").with("ReplyToAddresses", "");
    for (int i = 1; i <= 11; i++) {
      form.with("Destination.ToAddresses.member." + i, "to" + i + "@example.net");
    }
    String id =
        xml(200, form.postEncoded(shop, "/"), "/SendEmailResponse/SendEmailResult/MessageId");
    assertThat(json(shop.get("/v1/messages/" + id)).findValuesAsText("recipient"))
        .hasSize(11)
        .endsWith("to9@example.net", "to10@example.net", "to11@example.net");

    id =
        xml(
            200,
            Forms.of("Action", "SendRawEmail", "Destinations.member.1", "Bo <v1-bcc@example.net>")
                .with("Tags.member.1.Name", "kind", "Tags.member.1.Value", "raw")
                .with(
                    "RawMessage.Data",
                    base64("From: shop@example.com\r\nTo: a@example.net\r\n\r\nHi"))
                .postEncoded(shop, "/"),
            "/SendRawEmailResponse/SendRawEmailResult/MessageId");
    JsonNode stored = json(shop.get("/v1/messages/" + id));
    assertThat(stored.findValuesAsText("recipient")).containsExactly("v1-bcc@example.net");
    assertThat(stored.at("/tags/0").asText()).isEqualTo("kind:raw");
    assertThat(Inbox.text(node.inbox().awaitTo("v1-bcc@example.net")))
        .contains("To: a@example.net");
  }

  static List<SdkField> fields() throws IOException {
    return SdkField.table("ses-fields.txt");
  }

  @ParameterizedTest
  @MethodSource("fields")
  void each_field_of_the_sdks_is_built_ignored_or_refused(SdkField field) throws Exception {
    field.check(
        basicRequest(field),
        fields -> {
          if (field.call().equals("v2")) {
            HttpResponse<String> response = shop.send("POST", V2, SdkField.json(fields));
            return response.statusCode() == 200
                ? SdkField.mail(node, shop, json(response).get("MessageId").asText())
                : error(response);
          }
          Forms form = Forms.of("Action", field.call());
          fields.forEach((path, value) -> form.with(path.replace("[]", ".member.1"), value));
          return SdkField.mail(node, shop, xml(200, form.postEncoded(shop, "/"), "//MessageId"));
        });
  }

  private static Map<String, String> basicRequest(SdkField field) {
    Map<String, String> fields =
        new HashMap<>(
            switch (field.call()) {
              case "SendEmail" ->
                  Map.of(
                      "Source", "shop@example.com",
                      "Destination.ToAddresses[]", "ada@example.net",
                      "Message.Body.Text.Data", "Hello",
                      "Tags[].Name", "basic");
              case "SendRawEmail" ->
                  Map.of(
                      "RawMessage.Data",
                      base64("From: shop@example.com\nTo: ada@example.net\n\nHello"),
                      "Tags[].Name",
                      "basic");
              default ->
                  Map.of(
                      "FromEmailAddress", "shop@example.com",
                      "Destination.ToAddresses[]", "ada@example.net",
                      "Content.Simple.Body.Text.Data", "Hello",
                      "Content.Simple.Headers[].Name", "X-Basic",
                      "Content.Simple.Headers[].Value", "1",
                      "Content.Simple.Attachments[].FileName", "a.bin",
                      "Content.Simple.Attachments[].RawContent", "AAAA",
                      "EmailTags[].Name", "basic");
            });
    if (field.path().startsWith("Content.") && !field.path().startsWith("Content.Simple.")) {
      fields.keySet().removeIf(path -> path.startsWith("Content.Simple."));
    }
    return fields;
  }

  @ParameterizedTest
  @CsvSource({
    "'', <returns@example.com>, MAIL FROM returns@example.com",
    "'', returns@example.com, MAIL FROM returns@example.com",
    "source@example.com, <returns@example.com>, MAIL FROM source@example.com",
    "'', <>, MAIL FROM shop@example.com",
    "'', <returns@foreign.example>, 403 AccessDeniedException",
    "'', 'a@example.com, b@example.com', 400 BadRequestException the header Return-Path must be one"
  })
  void i12_the_return_path_of_a_raw_message_applies_unless_the_request_has_a_sender(
      String sender, String returnPath, String expected) throws Exception {
    String data =
        base64(
            "Return-Path: %s\nFrom: shop@example.com\nTo: ada@example.net\n\nHi"
                .formatted(returnPath));

    HttpResponse<String> v2 =
        shop.send("POST", V2, email(sender, "'Content': {'Raw': {'Data': '%s'}}".formatted(data)));
    HttpResponse<String> v1 =
        Forms.of("Action", "SendRawEmail", "Source", sender, "RawMessage.Data", data)
            .postEncoded(shop, "/");

    assertThat(v1.statusCode()).isEqualTo(v2.statusCode());
    if (v2.statusCode() == 200) {
      for (String id : List.of(json(v2).get("MessageId").asText(), xml(200, v1, "//MessageId"))) {
        assertThat("MAIL FROM " + node.inbox().awaitWith(id).mailFrom()).isEqualTo(expected);
      }
    } else {
      assertThat(error(v2)).startsWith(expected);
    }
  }

  @Test
  void reply_addresses_beside_a_raw_message_can_only_repeat_its_header() throws Exception {
    String fields =
        "'ReplyToAddresses': ['%s'], 'Content': {'Raw': {'Data': '"
            + base64("Reply-To: Help <help@example.com>\n\nHi")
            + "'}}";

    json(shop.send("POST", V2, email("shop@example.com", fields.formatted("help@example.com"))));
    assertThat(
            error(
                shop.send(
                    "POST", V2, email("shop@example.com", fields.formatted("b@example.com")))))
        .startsWith("400 BadRequestException ReplyToAddresses[0]: is not in the raw message");
  }

  @Test
  void a_sender_in_the_domain_invalid_is_rejected_in_both_versions() throws Exception {
    assertThat(error(shop.send("POST", V2, email("invalid@invalid", SIMPLE))))
        .startsWith("400 MessageRejected");
    Forms form =
        Forms.of("Action", "SendRawEmail", "Destinations.member.1", "invalid@invalid")
            .with("RawMessage.Data", base64("From: <invalid@INVALID>\n\nHi"));
    assertThat(xml(400, form.postEncoded(shop, "/"), "//Code")).isEqualTo("MessageRejected");
  }

  @Test
  void each_response_has_its_own_request_id() {
    assertThat(
            List.of(
                shop.send("POST", V2, email("shop@example.com", SIMPLE)),
                shop.send("POST", V2, email("shop@foreign.example", SIMPLE)),
                node.http().send("POST", V2, email("shop@example.com", SIMPLE)),
                shop.get("/v2/email/account"),
                shop.get("/v2/email/identities"),
                Forms.of("Action", "GetSendQuota").postEncoded(shop, "/")))
        .map(response -> response.headers().firstValue("x-amzn-RequestId").orElse(""))
        .doesNotContain("")
        .doesNotHaveDuplicates();
  }

  @Test
  void a_raw_message_without_from_gets_its_sender() throws Exception {
    String raw = "'Content': {'Raw': {'Data': '%s'}}".formatted(base64("Subject: no from\n\nHi"));
    json(shop.send("POST", V2, email("shop@example.com", raw)));
    assertThat(Inbox.text(node.inbox().awaitWith("no from")))
        .containsPattern("(?m)^From: .*shop@example.com");
    assertThat(
            error(shop.send("POST", V2, email("shop@example.com", raw).replace("ada@", "ada lu@"))))
        .startsWith("400 BadRequestException Destination: ");
  }

  @ParameterizedTest
  @CsvSource({"amz-sdk-invocation-id", "aws-sdk-invocation-id"})
  void attempts_with_one_invocation_id_send_one_message(String header) throws Exception {
    String raw =
        "'Content': {'Raw': {'Data': '%s'}}".formatted(base64("From: shop@example.com\n\nHi"));
    for (String content : List.of(SIMPLE, raw)) {
      String email = email("shop@example.com", content);
      String call = header + content.length();
      JsonNode first = json(shop.send("POST", V2, email, header, call));
      assertThat(json(shop.send("POST", V2, email, header, call))).isEqualTo(first);
      assertThat(json(shop.send("POST", V2, email, header, call + "b"))).isNotEqualTo(first);
      assertThat(json(shop.send("POST", V2, email)))
          .isNotEqualTo(json(shop.send("POST", V2, email)));
      assertThat(error(shop.send("POST", V2, email.replace("ada", "bob"), header, call)))
          .startsWith("422 BadRequestException");
    }
    Forms form =
        sendEmail("shop@example.com").with("Destination.ToAddresses.member.1", "a@example.net");
    assertThat(xml(200, form.postEncoded(shop, "/", header, "v1"), "//MessageId"))
        .isNotEmpty()
        .isEqualTo(xml(200, form.postEncoded(shop, "/", header, "v1"), "//MessageId"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {
        "'Content': {'Raw': {'Data': 'YQ=='}} | Content.Raw.Data: line 1 is not a header field",
        "'Content': {} | Content.Simple: is missing",
        "'Content': {'Raw': {'Data': 'a:b'}} | Content.Raw.Data: ",
        "SIMPLE, 'ReplyToAddresses': 'a@example.com' | ReplyToAddresses: is not supported",
        "SIMPLE, 'ReplyToAddresses': ['nobody'] | ReplyToAddresses[0]: "
      })
  void an_error_names_the_field(String fields, String text) throws Exception {
    assertThat(
            error(
                shop.send("POST", V2, email("shop@example.com", fields.replace("SIMPLE", SIMPLE)))))
        .startsWith("400 BadRequestException " + text);
  }

  @Test
  void an_unknown_call_is_named_in_the_format_of_its_version() throws Exception {
    assertThat(xml(400, shop.get("/?Action=SendEmail"), "//Message")).contains("with POST");
    assertThat(shop.get("/").statusCode()).isEqualTo(200);
    assertThat(error(shop.get("/v2/email/identities/example.com")))
        .startsWith(
            "400 BadRequestException Mailraft does not support the call GET '/v2/email/identities");
    assertThat(
            xml(
                400,
                Forms.of("Action", "<SendTemplatedEmail>").postEncoded(shop, "/"),
                "/ErrorResponse/Error"))
        .startsWith("SenderInvalidActionMailraft does not support the call '<SendTemplatedEmail>'");
  }

  @Test
  void i12_domains_and_quotas_of_the_account_apply() throws Exception {
    node.setAccount(account("limited", "limited.example"));
    HttpCaller limited = node.http().as("limited");
    String raw =
        "'Content': {'Raw': {'Data': '%s'}}".formatted(base64("From: shop@example.com\n\nHi"));
    for (String forged :
        List.of(
            email("shop@example.com", SIMPLE),
            email("a@limited.example", raw),
            email(
                "a@limited.example",
                SIMPLE + ", 'FeedbackForwardingEmailAddress': 'shop@example.com'"))) {
      assertThat(error(limited.send("POST", V2, forged))).startsWith("403 AccessDeniedException");
    }

    json(limited.send("POST", V2, email("a@limited.example", SIMPLE)));
    assertThat(error(limited.send("POST", V2, email("a@limited.example", SIMPLE))))
        .startsWith("429 TooManyRequestsException");
    Forms form =
        sendEmail("a@limited.example").with("Destination.ToAddresses.member.1", "a@example.net");
    assertThat(xml(429, form.postEncoded(limited, "/"), "//Code")).isEqualTo("Throttling");
    Forms quota = Forms.of("Action", "GetSendQuota");
    assertThat(xml(200, quota.postEncoded(limited, "/"), "//GetSendQuotaResult/Max24HourSend"))
        .isEqualTo("1");
  }
}
