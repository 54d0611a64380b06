package io.mailraft.node.api;

import static io.mailraft.node.rig.TestNode.account;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.Forms;
import io.mailraft.node.rig.HttpCaller;
import io.mailraft.node.rig.Inbox;
import io.mailraft.node.rig.TestNode;
import java.io.IOException;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.Base64;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Each way of submitting treats Bcc, broken header sections and providers' fields alike. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class HeaderSectionTest {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String FROM = "From: shop@example.com\r\n";
  private static final String BCC = "Bcc: hidden@example.net\r\n";
  private static final String BODY = "\r\nHello\r\n";

  private TestNode node;
  private HttpCaller shop;
  private int recipients;

  /** Ways of submitting. The first six take a complete message, and the others its fields. */
  enum Way {
    DATA,
    BDAT,
    SEND_RAW,
    V1_RAW,
    MAILGUN_MIME,
    SES_RAW,
    V1,
    SEND,
    RESEND,
    MAILGUN,
    SES;

    boolean isSmtp() {
      return this == DATA || this == BDAT;
    }
  }

  private record Answer(String recipient, int code, String text) {}

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    node =
        TestNode.in(directory)
            .http("auth: { required: true }")
            .start(
                """
                zones: { default: { $SINK } }
                hooks:
                  scripts:
                    smarthost:
                      code: |
                        function headers(message) {
                          if (message.recipients[0] === 'hooked@example.net') {
                            message.addHeader('Bcc', 'hidden@example.net');
                            message.addHeader('X-SES-Tenant', 'operator');
                          }
                        }
                """);
    node.setAccount(account("shop", "example.com"));
    shop = node.http().as("shop");
  }

  @AfterAll
  void stop() throws IOException {
    node.close();
  }

  static List<Way> rawWays() {
    return List.copyOf(EnumSet.range(Way.DATA, Way.SES_RAW));
  }

  private String nextRecipient() {
    return "to" + ++recipients + "@example.net";
  }

  private Answer send(Way way, String content) throws IOException {
    return send(way, nextRecipient(), content.getBytes(UTF_8));
  }

  private Answer send(Way way, String to, byte[] content) throws IOException {
    if (way.isSmtp()) {
      return smtp(way, to, content);
    }
    String base64 = Base64.getEncoder().encodeToString(content);
    return answer(
        to,
        switch (way) {
          case SEND_RAW ->
              shop.send(
                  shop.request("/send-raw?from=shop@example.com&to=" + to)
                      .header("Content-Type", "message/rfc822")
                      .POST(BodyPublishers.ofByteArray(content))
                      .build());
          case V1_RAW ->
              shop.post(
                  "/v1/messages",
                  "{'envelope': {'from': 'shop@example.com', 'to': '%s'}, 'raw': {'content': '%s', 'encoding': 'base64'}}"
                      .formatted(to, base64));
          case MAILGUN_MIME ->
              Forms.of("to", to)
                  .file("message", "m.eml", "message/rfc822", content)
                  .post(shop, "/v3/example.com/messages.mime");
          default ->
              shop.post(
                  "/v2/email/outbound-emails",
                  "{'Destination': {'ToAddresses': ['%s']}, 'Content': {'Raw': {'Data': '%s'}}}"
                      .formatted(to, base64));
        });
  }

  private static Answer answer(String to, HttpResponse<String> response) {
    return new Answer(to, response.statusCode(), response.body());
  }

  private Answer smtp(Way way, String to, byte[] content) throws IOException {
    try (SmtpClientSession session = node.smtp().as("shop").connect()) {
      session.command("MAIL FROM:<shop@example.com>");
      session.command("RCPT TO:<" + to + ">");
      if (way == Way.DATA) {
        session.command("DATA");
        session.raw(content);
        session.writeLine(".");
      } else {
        // The first chunk ends inside a byte order mark.
        session.writeLine("BDAT 2");
        session.raw(Arrays.copyOf(content, 2));
        session.flush();
        session.reply();
        session.writeLine("BDAT " + (content.length - 2) + " LAST");
        session.raw(Arrays.copyOfRange(content, 2, content.length));
      }
      session.flush();
      SmtpClientSession.Reply reply = session.reply();
      return new Answer(to, reply.code(), reply.text());
    }
  }

  /** Sends a sound message with further header fields, given as names and values in turn. */
  private Answer sendFields(Way way, String... fields) throws IOException {
    String to = nextRecipient();
    StringBuilder section = new StringBuilder(FROM);
    Forms form = Forms.of("from", "shop@example.com", "to", to, "text", "Hello");
    var object = JSON.createObjectNode();
    var list = JSON.createArrayNode();
    for (int i = 0; i < fields.length; i += 2) {
      section.append(fields[i] + ": " + fields[i + 1] + "\r\n");
      form.with("h:" + fields[i], fields[i + 1]);
      object.put(fields[i], fields[i + 1]);
      list.addObject().put("Name", fields[i]).put("Value", fields[i + 1]);
    }
    String json =
        JSON.writeValueAsString(
            Map.of(
                "from",
                "shop@example.com",
                "to",
                to,
                "subject",
                "Hi",
                "text",
                "Hello",
                "headers",
                object));
    return switch (way) {
      case V1 -> answer(to, shop.send("POST", "/v1/messages", json));
      case SEND -> answer(to, shop.send("POST", "/send", json));
      case RESEND -> answer(to, shop.send("POST", "/emails", json));
      case MAILGUN -> answer(to, form.post(shop, "/v3/example.com/messages"));
      case SES ->
          answer(
              to,
              shop.send(
                  "POST",
                  "/v2/email/outbound-emails",
                  """
                  {"FromEmailAddress": "shop@example.com", "Destination": {"ToAddresses": ["%s"]},
                   "Content": {"Simple": {"Body": {"Text": {"Data": "Hello"}}, "Headers": %s}}}
                  """
                      .formatted(to, list)));
      default -> send(way, to, (section + BODY).getBytes(UTF_8));
    };
  }

  private String delivered(Answer answer) throws Exception {
    assertThat(answer.code()).as(answer.text()).isBetween(200, 250);
    return Inbox.text(node.inbox().awaitTo(answer.recipient()));
  }

  private JsonNode stored(Answer answer) throws IOException {
    return JSON.readTree(shop.get("/v1/messages?recipient=" + answer.recipient()).body())
        .required("messages");
  }

  private void assertRefused(Way way, Answer answer, String... reasons) throws IOException {
    assertThat(answer.code())
        .as(answer.text())
        .isIn(way.isSmtp() ? List.of(554) : List.of(400, 422));
    assertThat(answer.text()).contains(reasons);
    assertThat(stored(answer)).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("rawWays")
  void a_saved_file_arrives_like_a_clean_one(Way way) throws Exception {
    String mbox = "From shop@example.com Sat Jan  3 01:05:34 2026\r\n";
    for (String start : List.of("\ufeff", "\ufeff" + BCC, mbox, "\ufeff" + mbox)) {
      String text =
          delivered(send(way, start + FROM + "Bcc : hidden@example.net\nSubject: Order\n" + BODY));
      assertThat(text)
          .contains("\r\n" + FROM + "Subject: Order\r\n")
          .endsWith("\r\n" + BODY)
          .doesNotContain("hidden@", "\ufeff", "Jan  3");
    }
  }

  @Test
  void the_envelope_is_read_from_a_field_after_a_byte_order_mark() throws Exception {
    String content = "\ufeffTo: marked@example.net\r\n" + FROM + "Cc: cc@example.net\r\n" + BODY;
    assertThat(shop.send("POST", "/send-raw", content, "Content-Type", "message/rfc822").body())
        .contains("marked@example.net", "cc@example.net");
  }

  @ParameterizedTest
  @MethodSource("rawWays")
  void a_broken_section_with_a_private_field_is_refused(Way way) throws Exception {
    Map<String, String> lines =
        Map.of(
            "\r\n\r\n" + FROM + BCC,
            "line 1",
            FROM + "Subject: one\r\ntwo\r\n" + BCC,
            "line 3",
            FROM + "Bcc: a@example.net,\r\nhidden@example.net\r\n",
            "line 3",
            "From shop\r\n" + FROM + "Resent-" + BCC,
            "line 1",
            "    " + FROM + "    " + BCC,
            "line 1",
            FROM + "Subject: one\r\n    " + BCC,
            "line 3",
            FROM + "\ufeff" + BCC,
            "line 2",
            FROM + "two\r\nX-Mailgun-Drop-Message: yes\r\n",
            "line 2",
            FROM + "Subject: one\r" + BCC,
            "CR without LF");
    for (Map.Entry<String, String> broken : lines.entrySet()) {
      assertRefused(way, send(way, broken.getKey() + BODY), broken.getValue());
    }
  }

  @Test
  void a_line_of_white_space_does_not_hide_a_private_field() throws Exception {
    for (String start : List.of(" \r\n", "\t\r\n\r\n", "\f\r\n", "one\r\n \r\n")) {
      assertRefused(Way.DATA, send(Way.DATA, start + FROM + BCC + BODY), "line 1");
    }
  }

  @ParameterizedTest
  @MethodSource("rawWays")
  void only_smtp_takes_text_without_a_header_section(Way way) throws Exception {
    for (String text :
        List.of(
            "Backup done\r\n\r\n" + BCC, "\r\nBackup done\r\n", FROM + BCC + "Backup done\r\n")) {
      Answer answer = send(way, text);
      if (way.isSmtp()) {
        assertThat(delivered(answer)).endsWith("\r\n\r\n" + text.substring(text.indexOf("Backup")));
      } else {
        assertRefused(way, answer, "line ", "header");
      }
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"BDAT", "SEND_RAW", "V1_RAW", "MAILGUN_MIME", "SES_RAW"})
  void the_refusal_of_utf_16_names_its_cause(Way way) throws Exception {
    assertRefused(way, send(way, nextRecipient(), (FROM + BCC + BODY).getBytes(UTF_16)), "UTF-16");
  }

  @ParameterizedTest
  @EnumSource
  void tags_can_be_as_long_as_at_the_providers(Way way) throws Exception {
    String name = "n".repeat(256);
    String value = "v".repeat(256);
    Answer answer =
        sendFields(
            way,
            "X-Mailraft-Tag",
            "r".repeat(513),
            "X-Mailgun-Tag",
            "m".repeat(128),
            "X-SES-MESSAGE-TAGS",
            name + "=" + value);

    assertThat(stored(answer).at("/0/tags"))
        .map(JsonNode::asText)
        .containsExactly("r".repeat(513), "m".repeat(128), name + ":" + value);
  }

  @ParameterizedTest
  @EnumSource
  void a_placeholder_to_unsubscribe_is_refused_with_the_missing_setting(Way way) throws Exception {
    assertRefused(
        way,
        sendFields(way, "List-Unsubscribe", "<%unsubscribe_url%>"),
        "has %unsubscribe_url%",
        "must set unsubscribe.url");
  }

  @ParameterizedTest
  @EnumSource
  void labels_for_providers_are_stored_and_removed(Way way) throws Exception {
    Answer answer =
        sendFields(
            way,
            "X-Mailgun-Tag",
            "weekly",
            "X-Mailgun-Variables",
            "{\"name\": \"Zoë\"}",
            "X-SES-MESSAGE-TAGS",
            "a=1, b=" + "2".repeat(600),
            "X-SES-CONFIGURATION-SET",
            "news",
            "X-Mailgun-Track",
            "no",
            "X-Mailgun-Drop-Message",
            "no",
            "X-Mailgun-Require-TLS",
            "false",
            "X-Mailgun-Sending-Ip",
            "192.0.2.1",
            "X-SES-Unknown",
            "1",
            "Resent-Bcc",
            "hidden@example.net");

    assertThat(delivered(answer)).doesNotContain("X-Mailgun", "X-SES", "hidden@");
    assertThat(stored(answer).at("/0/tags"))
        .hasToString("[\"weekly\",\"a:1\",\"ses:configuration-set:news\"]");
    assertThat(stored(answer).at("/0/metadata/name").asText()).isEqualTo("Zoë");
    assertThat(
            delivered(
                sendFields(
                    way,
                    "X-Mailgun-Variables",
                    way == Way.MAILGUN ? "{}" : "[no JSON",
                    "X-Mailgun-Tag",
                    "t".repeat(514))))
        .doesNotContain("X-Mailgun");
  }

  @ParameterizedTest
  @EnumSource
  void instructions_that_cannot_be_followed_are_refused_unless_the_mail_is_forwarded(Way way)
      throws Exception {
    for (Map.Entry<String, String> field :
        Map.of(
                "X-Mailgun-Recipient-Variables", "{\"a@example.net\": {\"code\": 1}}",
                "X-Mailgun-Require-TLS", "yes",
                "X-Mailgun-Template-Name", "welcome",
                "X-Mailgun-Drop-Message", "perhaps",
                "X-Mailgun-Deliver-By", "tomorrow",
                "X-Mailgun-Deliver-Within", "soon",
                "X-SES-List-Management-Options", "news")
            .entrySet()) {
      assertRefused(way, sendFields(way, field.getKey(), field.getValue()), field.getKey());
    }
    assertThat(delivered(sendFields(way, "X-Mailgun-Require-TLS", "yes", "X-Mailgun-Sid", "WyJd")))
        .doesNotContain("X-Mailgun");
  }

  @ParameterizedTest
  @EnumSource
  void test_mode_and_times_of_delivery_are_followed(Way way) throws Exception {
    Answer dropped = sendFields(way, "X-Mailgun-Drop-Message", "yes");
    assertThat(dropped.code()).as(dropped.text()).isBetween(200, 250);
    if (way == Way.MAILGUN || way == Way.MAILGUN_MIME) {
      assertThat(stored(dropped)).isEmpty();
    } else {
      assertThat(stored(dropped).findValuesAsText("state")).containsOnly("cancelled");
    }

    Instant due = Instant.now().plus(1, ChronoUnit.DAYS).truncatedTo(ChronoUnit.SECONDS);
    String date = DateTimeFormatter.RFC_1123_DATE_TIME.format(due.atOffset(ZoneOffset.UTC));
    JsonNode later =
        stored(sendFields(way, "X-Mailgun-Deliver-By", date, "X-Mailgun-Deliver-Within", "1h30m"));
    assertThat(Instant.parse(later.at("/0/sendAt").asText())).isEqualTo(due);
    assertThat(Instant.parse(later.at("/0/deliverBy").asText()))
        .isEqualTo(due.plus(90, ChronoUnit.MINUTES));
  }

  @Test
  void a_hook_can_add_fields_for_a_smarthost_but_no_bcc() throws Exception {
    byte[] content = (FROM + "X-Mailgun-Tag: hooked\r\n" + BODY).getBytes(UTF_8);
    Answer answer = send(Way.DATA, "hooked@example.net", content);

    assertThat(delivered(answer))
        .contains("X-SES-Tenant: operator")
        .doesNotContain("hidden@", "X-Mailgun");
    assertThat(stored(answer).at("/0/tags/0").asText()).isEqualTo("hooked");
  }
}
