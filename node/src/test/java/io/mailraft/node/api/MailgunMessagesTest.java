package io.mailraft.node.api;

import static io.mailraft.node.rig.TestNode.TIMEOUT;
import static io.mailraft.node.rig.TestNode.account;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.SmtpSink.Received;
import io.mailraft.demo.cluster.Await;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.Forms;
import io.mailraft.node.rig.HttpCaller;
import io.mailraft.node.rig.Inbox;
import io.mailraft.node.rig.TestNode;
import jakarta.mail.Multipart;
import jakarta.mail.Part;
import jakarta.mail.internet.MimeMessage;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The calls of Mailgun's API that send mail. */
@InTier(Tier.CLUSTER)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class MailgunMessagesTest {
  private static final String MESSAGES = "/v3/mg.example.com/messages";
  private static final String MIME = MESSAGES + ".mime";

  private TestNode node;
  private HttpCaller shop;

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    node =
        TestNode.in(directory)
            .http("maxMessageBytes: 2097152, auth: { required: true }")
            .start(
                """
                zones: { default: { $SINK } }
                quotas: { accounts: { limited: { messages: 3/day } } }
                hooks:
                  scripts:
                    customers:
                      code: |
                        function recipient(client, sender, address) {
                          if (address === 'refused@example.net') return refuse(550, '5.1.1', 'Unknown customer');
                        }
                """);
    node.setAccount(account("shop", "example.com"));
    shop = node.http().as("shop");
  }

  @AfterAll
  void stop() throws IOException {
    node.close();
  }

  private static JsonNode json(int status, HttpResponse<String> response) throws IOException {
    assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
    return new ObjectMapper().readTree(response.body());
  }

  private static String error(int status, HttpResponse<String> response) throws IOException {
    JsonNode body = json(status, response);
    assertThat(body.fieldNames()).toIterable().containsExactly("message");
    return body.get("message").asText();
  }

  private static Forms message(String tag) {
    return Forms.of("from", "Shop <shop@example.com>", "o:tag", tag);
  }

  private static MimeMessage parse(Received received) throws Exception {
    return new MimeMessage(null, new ByteArrayInputStream(received.content()));
  }

  /** Returns the stored messages with a tag. A response follows the storage of its messages. */
  private static JsonNode stored(HttpCaller client, String tag) throws IOException {
    return json(200, client.get("/v1/messages?limit=100&tag=" + tag)).get("messages");
  }

  @Test
  void a_form_becomes_a_message_with_files_and_hidden_blind_copies() throws Exception {
    byte[] file = new byte[700_000];
    new Random(1).nextBytes(file);
    byte[] nested = "--a\r\n\r\nnested\r\n--a--\r\n".getBytes(UTF_8);
    JsonNode answer =
        json(
            200,
            message("files")
                .with("to", "\"Doe, Zoë\" <zoe@example.net>, bob@example.net")
                .with("cc[0]", "cc@example.net", "bcc", "hidden@example.net")
                .with("subject", "Grüße", "html", "<img src=\"cid:logo.png\"> 100%")
                .with("h:Reply-To", "Zoë <help@example.com>", "h:X-Order", "17")
                .with("h:Cc", "shown@example.net", "v:order", "17", "o:tracking-opens", "yes")
                .file("inline", "logo.png", "image/png", new byte[] {1, '\r'})
                .file("attachment", "Maß, 1.bin", "application/octet-stream", file)
                .file("attachment", "mail.eml", "message/rfc822", nested)
                .post(shop, MESSAGES));

    assertThat(answer.get("message").asText()).isEqualTo("Queued. Thank you.");
    Received received = node.inbox().awaitTo("hidden@example.net");
    MimeMessage mail = parse(received);
    assertThat(Inbox.text(received).substring(Inbox.text(received).indexOf("\nX-Order: 17")))
        .doesNotContain("hidden@");
    assertThat(mail.getMessageID())
        .isEqualTo(answer.get("id").asText())
        .endsWith("@mg.example.com>");
    assertThat(mail.getSubject()).isEqualTo("Grüße");
    assertThat(mail.getHeader("Cc")).containsExactly("shown@example.net");
    Multipart parts = (Multipart) mail.getContent();
    Multipart related = (Multipart) parts.getBodyPart(0).getContent();
    assertThat(related.getBodyPart(0).getContent()).isEqualTo("<img src=\"cid:logo.png\"> 100%");
    Part logo = related.getBodyPart(1);
    assertThat(logo.getHeader("Content-ID")).containsExactly("<logo.png>");
    assertThat(logo.getInputStream()).hasBinaryContent(new byte[] {1, '\r'});
    assertThat(parts.getBodyPart(1).getFileName()).isEqualTo("Maß, 1.bin");
    assertThat(parts.getBodyPart(1).getInputStream()).hasBinaryContent(file);
    assertThat(parts.getBodyPart(2).getInputStream()).hasBinaryContent(nested);
    JsonNode stored = stored(shop, "files").get(0);
    assertThat(stored.at("/metadata/order").asText()).isEqualTo("17");
    assertThat(stored.findValuesAsText("recipient"))
        .containsExactly(
            "zoe@example.net", "bob@example.net", "cc@example.net", "hidden@example.net");
  }

  @Test
  void the_sender_gets_no_bounce_message() throws Exception {
    node.inbox()
        .setScript(SinkScript.at(SessionStage.RCPT, SinkAction.reply("550 5.1.1 No such user")));
    try {
      json(200, message("dead").with("to", "dead@example.net").post(shop, MESSAGES));
      String id = stored(shop, "dead").at("/0/id").asText();
      node.awaitTimeline(id, "No such user");
      // Notifications are written in the order of the failures.
      String later =
          json(
                  202,
                  shop.post(
                      "/v1/messages", "{'from': 'shop@example.com', 'to': 'dead@example.net'}"))
              .get("id")
              .asText();
      Await.until(
          TIMEOUT,
          "a notification",
          () -> shop.get("/v1/messages/" + later + "/events").body().contains("notified"));
      assertThat(shop.get("/v1/messages/" + id + "/events").body()).doesNotContain("notified");
    } finally {
      node.inbox().setScript(_ -> SinkAction.PROCEED);
    }
  }

  @Test
  void a_form_can_be_url_encoded() throws Exception {
    json(
        200,
        message("encoded")
            .with("to", "a+b@example.net", "text", "1 + 1 = 2 & 100% Grüße")
            .postEncoded(shop, MESSAGES));

    assertThat(parse(node.inbox().awaitTo("a+b@example.net")).getContent().toString().strip())
        .isEqualTo("1 + 1 = 2 & 100% Grüße");
  }

  @Test
  void a_mime_message_goes_to_its_envelope_without_the_instructions_for_mailgun() throws Exception {
    byte[] mime =
        """
        From: shop@example.com
        To: header@example.net
        Bcc: envelope@example.net
        X-Mailgun-Tag: mime
        X-Mailgun-Variables: {"order":
         17}
        X-Mailgun-Track-Clicks: yes

        X-Mailgun-Tag: in the body
        """
            .getBytes(UTF_8);
    JsonNode answer =
        json(
            200,
            Forms.of("to", "envelope@example.net")
                .file("message", "message.mime", "application/octet-stream", mime)
                .post(shop, MIME));

    Received received = node.inbox().awaitTo("envelope@example.net");
    assertThat(parse(received).getMessageID()).isEqualTo(answer.get("id").asText());
    assertThat(Inbox.text(received)).containsOnlyOnce("X-Mailgun").doesNotContain("Bcc");
    JsonNode stored = stored(shop, "mime").get(0);
    assertThat(stored.at("/metadata/order").asInt()).isEqualTo(17);
    assertThat(stored.findValuesAsText("recipient")).containsExactly("envelope@example.net");
  }

  @Test
  void each_recipient_of_a_batch_gets_an_own_message_with_own_values() throws Exception {
    String filler = "50% ".repeat(3_000);
    JsonNode answer =
        json(
            200,
            message("batch")
                .with("to", "Ann <ann@EXAMPLE.net>", "to", "ben@example.net, ben@example.net")
                .with("subject", "For %recipient.name%", "v:user", "%recipient.v:u%")
                .with("html", filler + "%recipient.name%%recipient.v:u% %recipient.other% %")
                .with("h:List-Unsubscribe", "<%recipient.url%>, <%tag_unsubscribe_email%>")
                .with(
                    "recipient-variables",
                    """
                    {"ann@EXAMPLE.net": {"name": "<b>%recipient.url%", "v:u": 1.50, "url": "https://example.com/a,1"},
                     "ben@example.net": {"name": "Bén\\r\\nBcc: x@example.net", "v:u": null, "url": "https://example.com/b"}}
                    """)
                .post(shop, MESSAGES));

    Received ann = node.inbox().awaitTo("ann@example.net");
    assertThat(Inbox.text(ann)).doesNotContain("ben@");
    assertThat(parse(ann).getHeader("To")).containsExactly("Ann <ann@example.net>");
    assertThat(parse(ann).getHeader("List-Unsubscribe"))
        .containsExactly("<https://example.com/a,1>");
    assertThat(parse(ann).getContent().toString().strip())
        .isEqualTo(filler + "<b>%recipient.url%1.50 %recipient.other% %");
    MimeMessage ben = parse(node.inbox().awaitTo("ben@example.net"));
    assertThat(ben.getSubject()).isEqualTo("For Bén Bcc: x@example.net");
    assertThat(ben.getMessageID()).isEqualTo(answer.get("id").asText());
    assertThat(stored(shop, "batch").findValuesAsText("user")).contains("1.50", "");
    assertThat(stored(shop, "batch")).hasSize(2);
  }

  private static Forms newsletter(String domain, String id, String link, int members) {
    Forms form = Forms.of("from", "news@" + domain, "text", "%recipient.link%", "v:email-id", id);
    StringBuilder variables = new StringBuilder("{");
    for (int i = 0; i < members; i++) {
      form.with("to", id + i + "@example.net");
      variables.append(
          "%s\"%s%d@example.net\": {\"link\": \"%s\"}".formatted(i == 0 ? "" : ",", id, i, link));
    }
    return form.with("recipient-variables", variables + "}", "o:tag", id);
  }

  /** Adds the tags of Ghost's newsletters. */
  private static Forms ofGhost(Forms form) {
    return form.with("o:tag", "ghost-email", "o:tag", "bulk-email");
  }

  @Test
  void a_batch_that_ghost_repeats_after_an_error_sends_only_the_missing_mail() throws Exception {
    node.setAccount(account("limited", "limited.example"));
    HttpCaller limited = node.http().as("limited");

    String post = "67a1b2c3d4e5f60718293a4b";
    String error =
        error(
            429, ofGhost(newsletter("limited.example", post, "first", 8)).post(limited, MESSAGES));
    int first = stored(limited, post).size();
    assertThat(first).isBetween(1, 3);
    assertThat(error).contains("for " + first + " of 8 recipients", "sends only the others");

    node.apply(node.document().replace("3/day", "100/day"));
    // Ghost renders the post, which an editor can change, and its variables for each attempt.
    Forms repeated =
        ofGhost(newsletter("limited.example", post, "second", 8)).with("subject", "Edited");
    Await.until(
        TIMEOUT, "the new quota", () -> repeated.post(limited, MESSAGES).statusCode() == 200);
    assertThat(json(200, repeated.post(limited, MESSAGES)))
        .isEqualTo(json(200, repeated.post(limited, MESSAGES)));
    assertThat(stored(limited, post).findValuesAsText("recipient"))
        .hasSize(8)
        .doesNotHaveDuplicates();
  }

  /** The Message-ID is a hash of the key. With another key, an upgrade would repeat a batch. */
  @Test
  void the_idempotency_key_of_a_newsletter_is_the_same_in_each_version(@TempDir Path directory)
      throws Exception {
    Forms batch = ofGhost(newsletter("example.com", "67a1b2c3d4e5f60718293a4d", "a", 1));
    // The key contains the id of the account, which is random.
    try (TestNode open = TestNode.in(directory).start("zones: { default: { $SINK } }")) {
      assertThat(json(200, batch.post(open.http(), MESSAGES)).get("id").asText())
          .isEqualTo("<99e6a1e3-8fd6-37b3-aef9-620e63b45af9@mg.example.com>");
    }
  }

  @Test
  void a_repeated_batch_sends_the_mail_of_a_recipient_whose_refusal_has_ended() throws Exception {
    for (String subject : List.of("a".repeat(9_000), "short", "short")) {
      json(
          200,
          ofGhost(message("ended"))
              .with("v:email-id", "e".repeat(24), "subject", "%recipient.s%")
              .with("to", "first@example.net, ended@example.net")
              .with("recipient-variables", "{\"ended@example.net\": {\"s\": \"" + subject + "\"}}")
              .post(shop, MESSAGES));
    }

    assertThat(stored(shop, "ended").findValuesAsText("recipient"))
        .containsExactlyInAnyOrder("first@example.net", "ended@example.net", "ended@example.net");
    node.inbox().awaitTo("ended@example.net");
  }

  @Test
  void other_clients_can_use_one_id_for_different_mail() throws Exception {
    for (String link : List.of("first", "first", "second")) {
      json(200, newsletter("example.com", "reset", link, 1).post(shop, MESSAGES));
    }
    assertThat(stored(shop, "reset")).hasSize(2);

    Forms withoutId = message("equal").with("to", "equal@example.net", "recipient-variables", "{}");
    json(200, withoutId.post(shop, MESSAGES));
    json(200, withoutId.post(shop, MESSAGES));
    assertThat(stored(shop, "equal")).hasSize(2);
  }

  @ParameterizedTest
  @CsvSource({
    "weekly1, weekly, bulk-email",
    "weekly2, weekly, ghost-email",
    "weekly3, 67a1b2c3d4e5f60718293a4c, news"
  })
  void a_mailing_that_only_resembles_ghost_is_recognized_by_its_content(
      String name, String id, String tag) throws Exception {
    for (String subject : List.of("Week 1", "Week 2", "Week 2")) {
      json(
          200,
          message(name)
              .with("o:tag", "bulk-email", "o:tag", tag, "v:email-id", id, "subject", subject)
              .with("to", name + "@example.net", "recipient-variables", "{}")
              .post(shop, MESSAGES));
    }
    assertThat(stored(shop, name).findValuesAsText("subject"))
        .containsExactlyInAnyOrder("Week 1", "Week 2");
  }

  @ParameterizedTest
  @CsvSource({"names, Anna, text/plain", "types, Ann, text/csv"})
  void a_batch_with_another_name_or_type_of_file_is_no_repetition(
      String tag, String name, String type) throws Exception {
    for (List<String> values : List.of(List.of("Ann", "text/plain"), List.of(name, type))) {
      json(
          200,
          message(tag)
              .with("to", values.getFirst() + " <ann2@example.net>", "text", "%recipient_name%")
              .with("v:email-id", tag, "recipient-variables", "{}")
              .file("attachment", "a", values.getLast(), new byte[] {'a'})
              .post(shop, MESSAGES));
    }
    assertThat(stored(shop, tag)).hasSize(2);
  }

  @Test
  void the_refusal_of_a_large_variable_names_the_limit() throws Exception {
    assertThat(
            error(
                400,
                newsletter("example.com", "large", "a".repeat(300_000), 1).post(shop, MESSAGES)))
        .isEqualTo(
            "recipient-variables: the values of 'large0@example.net' have more than 262144 bytes");
  }

  @Test
  void texts_that_a_client_has_encoded_reach_readers_decoded() throws Exception {
    String word = "=?UTF-8?Q?Gr=C3=BC=C3=9Fe?=";
    json(
        200,
        message("words")
            .with("to", "words@example.net", "subject", "Re: " + word, "text", "a")
            .file("attachment", word, "text/plain", new byte[0])
            .post(shop, MESSAGES));

    MimeMessage mail = parse(node.inbox().awaitTo("words@example.net"));
    assertThat(mail.getSubject()).isEqualTo("Re: Grüße");
    assertThat(((Multipart) mail.getContent()).getBodyPart(1).getFileName()).isEqualTo("Grüße");
  }

  @Test
  void a_comma_in_an_address_of_a_batch_sends_no_mail_to_the_rest_of_it() throws Exception {
    json(
        200,
        message("commas")
            .with("to", "john,doe@example.net", "to", "ann@example,net")
            .with("to", "one@example.net,nobody,two@example.net", "recipient-variables", "{}")
            .post(shop, MESSAGES));

    JsonNode stored = stored(shop, "commas");
    assertThat(stored.findValuesAsText("recipient"))
        .containsExactlyInAnyOrder(
            "john,doe@example.net",
            "one@example.net",
            "ann@example,net",
            "nobody@invalid",
            "two@example.net");
    assertThat(stored.findValuesAsText("state")).filteredOn("cancelled"::equals).hasSize(3);
  }

  @Test
  void faults_of_single_recipients_of_a_batch_become_events() throws Exception {
    Forms form =
        message("faults")
            .with("to", "good@example.net, no address", "to", "Dot <two..dots@example..net>")
            .with("to", "refused@example.net", "to", "long@example.net", "v:email-id", "faults")
            .with("subject", "%recipient.subject%")
            .with(
                "recipient-variables",
                "{\"long@example.net\": {\"subject\": \"%s\"}}".formatted("a".repeat(9_000)));
    json(200, form.post(shop, MESSAGES));
    json(200, form.post(shop, MESSAGES));

    node.inbox().awaitTo("good@example.net");
    StringBuilder timelines = new StringBuilder();
    JsonNode stored = stored(shop, "faults");
    for (JsonNode message : stored) {
      timelines.append(node.timeline(message.get("id").asText()));
    }
    assertThat(stored.findValuesAsText("email-id")).hasSize(5);
    assertThat(stored.findValuesAsText("recipient"))
        .containsExactlyInAnyOrder(
            "good@example.net",
            "no address@invalid",
            "two..dots@example..net",
            "refused@example.net",
            "long@example.net");
    assertThat(stored.findValuesAsText("state")).filteredOn("cancelled"::equals).hasSize(4);
    Await.until(
        TIMEOUT,
        "the events",
        () ->
            shop.get("/v3/mg.example.com/events?event=failed&tags=faults&severity=permanent")
                    .body()
                    .split("not accepted: ", -1)
                    .length
                == 5);
    assertThat(timelines)
        .contains("Unknown customer", "subject: is longer than", "not accepted: to: ");
  }

  @Test
  void the_event_of_a_refused_recipient_has_the_values_that_are_valid_for_it() throws Exception {
    json(
        200,
        Forms.of("from", "shop@example.com", "to", "timely@example.net, untimely")
            .with("h:X-Mailgun-Tag", "values", "h:Message-Id", "<values@example.com>")
            .with("o:deliverytime", "%recipient.at%", "v:user", "%recipient.user%")
            .with(
                "recipient-variables",
                """
                {"timely@example.net": {"at": "Sat, 31 Jan 2026 12:00:00 +0000", "user": 1}, "untimely": {"user": 2}}
                """)
            .post(shop, MESSAGES));

    JsonNode stored = stored(shop, "values");
    assertThat(stored.findValues("metadata"))
        .map(JsonNode::toString)
        .containsExactlyInAnyOrder("{\"user\":\"1\"}", "{\"user\":\"2\"}");
    assertThat(stored.findValuesAsText("messageId"))
        .hasSize(2)
        .containsOnly("<values@example.com>");
  }

  @Test
  void a_batch_keeps_the_spelling_of_its_addresses_and_guesses_none() throws Exception {
    json(
        200,
        message("spelling")
            .with("to", "Ida Lu <Ida@bücher.example>", "to", "john doe@example.net", "template", "")
            .with("text", "%recipient_fname%: %recipient.n%")
            .with("o:deliverytime", "Sat, 31 Jan 2026 12:00:00 UTC")
            .with(
                "recipient-variables",
                "{\"ida@bücher.example\": {\"n\": 7}, \"a@example.net\": []}")
            .file("attachment", "a\\b\\", "text/plain", new byte[0])
            .post(shop, MESSAGES));

    Received ida = node.inbox().awaitTo("Ida@xn--bcher-kva.example");
    assertThat(Inbox.text(ida)).contains("Ida: 7");
    assertThat(((Multipart) parse(ida).getContent()).getBodyPart(1).getFileName())
        .isEqualTo("a\\b\\");
    String events = "/v3/example.com/events?tags=spelling&event=";
    Await.until(
        TIMEOUT, "the delivery", () -> shop.get(events + "delivered").body().contains("Ida@"));
    assertThat(json(200, shop.get(events + "delivered")).findValuesAsText("recipient"))
        .containsExactly("Ida@bücher.example");
    assertThat(json(200, shop.get(events + "failed")).findValuesAsText("recipient"))
        .containsExactly("john doe@example.net");
    assertThat(
            error(
                400,
                Forms.of(
                        "from",
                        "%recipient.n% <a@example.com>",
                        "to",
                        "a@example.net",
                        "recipient-variables",
                        "[]")
                    .post(shop, MESSAGES)))
        .startsWith("from: recipient variables are not supported");
  }

  @ParameterizedTest
  @CsvSource({"invalid, 400", "refused@example.net, 403"})
  void a_batch_that_sends_nothing_fails_unless_it_ends_a_newsletter(String to, int status)
      throws Exception {
    String tag = "nothing" + status;
    Forms form =
        message(tag)
            .with("to", to, "v:email-id", "f".repeat(21) + status, "recipient-variables", "{}");
    error(status, form.post(shop, MESSAGES));
    assertThat(stored(shop, tag)).isEmpty();

    json(200, ofGhost(form).post(shop, MESSAGES));
    assertThat(stored(shop, tag).findValuesAsText("state")).containsOnly("cancelled");
  }

  @ParameterizedTest
  @CsvSource({
    "template, welcome, 'template: stored templates are not supported'",
    "o:require-tls, yes, 'o:require-tls: this value is not supported'",
    "o:dkim, no, 'o:dkim: this value is not supported'",
    "o:test-mode, yes, 'o:test-mode: is not supported'",
    "o:deliver-within, 2d, 'o:deliver-within: must be a period'",
    "text, %unsubscribe_url%, 'the message has %unsubscribe_url%, but links to unsubscribe are not'",
    "html, mailto:%unsubscribe_email%, 'the text has %unsubscribe_email%, but'",
    "h:List-Unsubscribe, <%tag_unsubscribe_email%>, 'the message has %tag_unsubscribe_email%'",
    "h:X-Leave, %unsubscribe_url%, 'h:X-Leave: %unsubscribe_url% is replaced only in texts'",
    "subject, %unsubscribe_url%, 'subject: %unsubscribe_url% is replaced only in texts'",
    "o:deliverytime, tomorrow, 'o:deliverytime: must be a date'",
    "o:deliverytime, 2026-01-31 12:00, 'o:deliverytime: must be a date'",
    "o:deliverytime, 31 Feb 2026 12:00:00 +0000, 'o:deliverytime: must be a date'",
    "o:testmode, perhaps, 'o:testmode: must be yes or no'",
    "h:X-Mailgun-Recipient-Variables, {}, 'h:X-Mailgun-Recipient-Variables: is not supported'",
    "attachment, text, 'attachment: must be a file'",
    "h:X-Mailgun-Variables, [], 'h:X-Mailgun-Variables: must be a JSON object'",
    "colour, red, 'colour: is not a field of a message'",
    "cc, john doe@example.net, 'cc: '"
  })
  void an_error_names_the_field_and_nothing_is_sent(String name, String value, String text)
      throws Exception {
    Forms form = message("error").with("to", "ada@example.net", name, value);
    assertThat(error(400, form.post(shop, MESSAGES))).startsWith(text);
    form.with("to", "invalid", "recipient-variables", "{}");
    assertThat(error(400, form.post(shop, MESSAGES))).startsWith(text);
    assertThat(stored(shop, "error")).isEmpty();
  }

  /** Treatment of a field of a library. */
  enum Treatment {
    /** The mail or its stored data shows the field. */
    BUILT,
    /** The mail is the same as without the field. */
    IGNORED,
    REFUSED
  }

  /**
   * The fields of mailgun-go, -java, .js, -php, -python and -ruby, and of their examples, with
   * their treatment in a form and beside a MIME message. Other tests have the addresses, the files
   * and {@code o:testmode}. The last column is the effect of a field that is built.
   */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          subject | Shown | BUILT | IGNORED | Subject: Shown
          html | <p>Shown | BUILT | IGNORED | text/html
          amp-html | <p>Shown | BUILT | IGNORED | text/x-amp-html
          cc | shown@example.net | BUILT | IGNORED | Cc: shown@example.net
          recipient-variables | {} | IGNORED | REFUSED |
          template | welcome | REFUSED | REFUSED |
          t:version | 2 | IGNORED | IGNORED |
          t:text | yes | IGNORED | IGNORED |
          t:variables | {} | IGNORED | IGNORED |
          h:Reply-To | help@example.com | BUILT | BUILT | Reply-To: help@example.com
          h:Sender | desk@example.com | BUILT | BUILT | Sender: desk@example.com
          h:From | desk@example.com | BUILT | REFUSED | From: desk@example.com
          h:Content-Type | text/html | IGNORED | IGNORED |
          h:Content-Transfer-Encoding | base64 | IGNORED | IGNORED |
          h:X-Mailgun-Variables | {"order":17} | BUILT | BUILT | "order":17
          h:X-Mailgun-Deliver-Within | 1h | BUILT | BUILT | "deliverBy"
          h:X-Mailgun-Time-Zone-Localize | 09:00 | IGNORED | IGNORED |
          v:my-var | 17 | BUILT | BUILT | "my-var":"17"
          o:tag | September newsletter | BUILT | BUILT | "September newsletter"
          o:tags[] | beta-user | BUILT | BUILT | "beta-user"
          o:deliverytime | Thu Jan 28 2021 14:00:03 EST | IGNORED | IGNORED |
          o:deliverytime | tomorrow 9am UTC | REFUSED | REFUSED |
          o:deliver-within | 1h30m | BUILT | BUILT | "deliverBy"
          o:deliverytime-optimize-period | 24h | IGNORED | IGNORED |
          o:time-zone-localize | 09:00 | IGNORED | IGNORED |
          o:campaign | spring | IGNORED | IGNORED |
          o:native-send | yes | IGNORED | IGNORED |
          o:sending-ip | 192.0.2.1 | IGNORED | IGNORED |
          o:sending-ip-pool | 17 | IGNORED | IGNORED |
          o:suppress-headers | all | IGNORED | IGNORED |
          o:skip-verification | true | IGNORED | IGNORED |
          o:require-tls | false | IGNORED | IGNORED |
          o:require-tls | true | REFUSED | REFUSED |
          o:dkim | yes | IGNORED | IGNORED |
          o:dkim | no | REFUSED | REFUSED |
          o:secondary-dkim | example.com/s1 | REFUSED | REFUSED |
          o:secondary-dkim-public | example.com/s1 | REFUSED | REFUSED |
          o:archive-to | https://example.com/archive | REFUSED | REFUSED |
          o:tracking | False | IGNORED | IGNORED |
          o:tracking-clicks | htmlonly | IGNORED | IGNORED |
          o:tracking-opens | true | IGNORED | IGNORED |
          o:tracking-pixel-location-top | yes | IGNORED | IGNORED |
          colour | red | IGNORED | IGNORED |
          """)
  void each_field_of_the_libraries_is_built_ignored_or_refused(
      String name, String value, Treatment inForm, Treatment withMime, String effect)
      throws Exception {
    for (String path : List.of(MESSAGES, MIME)) {
      String tag = UUID.randomUUID().toString();
      HttpResponse<String> response = plainMail(path, tag).with(name, value).post(shop, path);
      switch (path.equals(MIME) ? withMime : inForm) {
        case REFUSED -> assertThat(error(400, response)).startsWith(name + ": ");
        case BUILT -> assertThat(received(response, tag) + stored(shop, tag)).contains(effect);
        case IGNORED -> {
          String other = UUID.randomUUID().toString();
          assertThat(received(response, tag))
              .isEqualTo(received(plainMail(path, other).post(shop, path), other));
        }
      }
    }
  }

  private static Forms plainMail(String path, String tag) {
    Forms form = message(tag).with("to", tag + "@example.net");
    byte[] mime = "From: shop@example.com\n\nHello\n".getBytes(UTF_8);
    return path.equals(MIME)
        ? form.file("message", "m", "text/plain", mime)
        : form.with("text", "a");
  }

  /** Returns the mail of {@link #plainMail} without the fields that differ in each message. */
  private String received(HttpResponse<String> response, String tag) throws Exception {
    // This is all that the libraries read of a reply.
    assertThat(json(200, response).fieldNames()).toIterable().containsExactly("id", "message");
    return Inbox.text(node.inbox().awaitTo(tag + "@example.net"))
        .replaceAll("(?m)^(Received|Date|Message-ID|To):.*\r\n([ \t].*\r\n)*", "");
  }

  /** The fields of Railgun in mailgun-ruby 1.4.7. It sends each text as a list, and decoded. */
  @ParameterizedTest
  @CsvSource({
    "text/plain, '', false",
    "'multipart/alternative; boundary=\"--==_mimepart_1\"; charset=UTF-8', <p>Hi</p>, false",
    "'multipart/mixed; boundary=\"--==_mimepart_1\"; charset=UTF-8', '', true"
  })
  void the_requests_of_action_mailer_become_mail(String type, String html, boolean hasFile)
      throws Exception {
    String id = UUID.randomUUID() + "@example.net";
    Forms form =
        Forms.of("from[]", "shop@example.com", "to[]", id, "subject[]", "Rails")
            .with("text[]", "Grüße = 1", "html[]", html, "h:message-id", "<" + id + ">")
            .with("h:date", "Sat, 09 Jan 2027 18:17:20 +0000", "h:content-type", type)
            .with("h:content-transfer-encoding", "quoted-printable");
    HttpResponse<String> response =
        hasFile
            ? form.file("attachment[]", "a.txt", "text/plain", new byte[1]).post(shop, MESSAGES)
            : form.postEncoded(shop, MESSAGES);

    assertThat(json(200, response).get("id").asText()).isEqualTo("<" + id + ">");
    MimeMessage mail = parse(node.inbox().awaitTo(id));
    assertThat(mail.getHeader("Content-Type"))
        .singleElement()
        .asString()
        .startsWith(type.split(";", -1)[0]);
    Part text = mail.getContent() instanceof Multipart parts ? parts.getBodyPart(0) : mail;
    assertThat(text.getContent().toString().strip()).isEqualTo("Grüße = 1");
  }

  @Test
  void no_placeholder_of_a_batch_leaves_in_a_header_field() throws Exception {
    json(
        200,
        message("missing")
            .with("to", "\"%recipient.name%\" <linked@example.net>", "to", "unlinked@example.net")
            .with("subject", "Hi %recipient.no%!", "h:X-Plan", "%recipient.no%", "text", "a")
            .with("h:List-Unsubscribe", "<%recipient.url%>")
            .with(
                "recipient-variables",
                "{\"linked@example.net\": {\"name\": \"Li\", \"url\": \"https://example.com/\"}}")
            .file("attachment", "%recipient.name%.txt", "text/plain", new byte[1])
            .post(shop, MESSAGES));

    assertThat(Inbox.text(node.inbox().awaitTo("linked@example.net")))
        .contains("To: Li <linked@", "Subject: Hi !", "filename=\"Li.txt\"")
        .doesNotContain("%recipient", "X-Plan");
    String events = "/v3/example.com/events?tags=missing&event=failed";
    Await.until(TIMEOUT, "the refusal", () -> shop.get(events).body().contains("unlinked@"));
    assertThat(shop.get(events).body()).contains("has no value for 'recipient.url'");
  }

  @Test
  void the_tags_of_a_message_have_a_limit_together() throws Exception {
    Forms form = message("long").with("to", "long-tags@example.net");
    for (int i = 0; i < 6; i++) {
      json(200, form.post(shop, MESSAGES));
      form.with("o:tag", String.valueOf(i).repeat(513));
    }
    assertThat(error(400, form.post(shop, MESSAGES))).contains("3072 bytes together");
  }

  @Test
  void incomplete_and_oversized_requests_are_refused() throws Exception {
    assertThat(error(400, Forms.of("to", "ada@example.net").post(shop, MESSAGES)))
        .isEqualTo("from: is missing");
    assertThat(error(400, message("bad").post(shop, MESSAGES))).startsWith("to: ");
    assertThat(
            error(
                400,
                message("bad")
                    .with("to", "a@example.net", "recipient-variables", "{")
                    .post(shop, MESSAGES)))
        .startsWith("recipient-variables: is not valid JSON");
    assertThat(error(400, newsletter("example.com", "bad", "", 1_001).post(shop, MESSAGES)))
        .contains("at most 1000 recipients");
    assertThat(
            error(
                400,
                message("bad")
                    .with("to", "\"a@example.net, b@example.net", "recipient-variables", "{}")
                    .post(shop, MESSAGES)))
        .startsWith("to: ");
    assertThat(
            error(
                400,
                message("bad")
                    .with("to", "a@example.net")
                    .file("text", "a", "text/plain", new byte[] {-1})
                    .post(shop, MESSAGES)))
        .isEqualTo("text: is not valid UTF-8");
    assertThat(
            error(
                413,
                newsletter("example.com", "bad", "a".repeat(100_000), 1)
                    .with("html", "%recipient.link%".repeat(50_000))
                    .post(shop, MESSAGES)))
        .startsWith("html: is larger than");
    String part = "--b\r\nContent-Disposition: form-data; name=%s\r\n\r\n%s\r\n";
    String cut =
        part.formatted("from", "shop@example.com")
            + part.formatted("to", "ada@example.net")
            + part.formatted("text", "half of the te");
    assertThat(
            error(
                400,
                shop.send(
                    "POST", MESSAGES, cut, "Content-Type", "multipart/form-data; boundary=b")))
        .contains("last boundary is missing");
    assertThat(error(400, message("bad").with("text", "a", "text", "b").post(shop, MESSAGES)))
        .isEqualTo("text: must occur only once");
    assertThat(error(400, message("bad").post(shop, MESSAGES + "?bcc=a@example.net")))
        .contains("'bcc' must be in the form");
    assertThat(error(400, message("bad").with("v:a", "a".repeat(4_089)).post(shop, MESSAGES)))
        .startsWith("v:a: the metadata");
    assertThat(error(400, message("bad").with("v:a", "a".repeat(4_088)).post(shop, MESSAGES)))
        .startsWith("to: ");
    assertThat(error(415, shop.post(MESSAGES, "{}"))).contains("multipart/form-data");
    assertThat(
            error(
                400, Forms.of("to", "a@example.net", "recipient-variables", "{}").post(shop, MIME)))
        .startsWith("recipient-variables: is not supported");
    assertThat(stored(shop, "bad")).isEmpty();
  }

  @Test
  void an_unknown_call_is_no_empty_result() throws Exception {
    assertThat(error(400, shop.get("/v3/example.com/whitelists/ada@example.net")))
        .contains("does not support the call GET '/v3/example.com/whitelists/");
    assertThat(error(400, shop.get("/v4/domains"))).contains("/v4/domains");
    assertThat(error(401, message("login").post(node.http().as("api", "wrong"), MESSAGES)))
        .contains("authentication failed");
  }

  @Test
  void i12_the_domain_of_from_must_belong_to_the_account() throws Exception {
    node.setAccount(account("other", "other.example"));
    HttpCaller other = node.http().as("other");
    byte[] mime = "From: shop@example.com\r\n\r\nHello\r\n".getBytes(UTF_8);
    Forms forged = message("forged").with("to", "forged@example.net");
    String path = "/v3/other.example/messages";

    error(403, forged.post(other, path));
    error(403, forged.with("to", "invalid", "recipient-variables", "{}").post(other, path));
    error(
        403,
        ofGhost(message("forged"))
            .with("to", "invalid", "v:email-id", "1".repeat(24), "recipient-variables", "{}")
            .post(other, path));
    error(
        403,
        Forms.of(
                "from", "a@other.example", "to", "forged@example.net", "h:From", "shop@example.com")
            .post(other, path));
    error(
        403,
        Forms.of("to", "forged@example.net")
            .file("message", "m", "text/plain", mime)
            .post(other, path + ".mime"));

    assertThat(json(200, other.get("/v1/messages")).get("messages")).isEmpty();
    assertThat(other.get("/v1/refused-submissions?address=forged@example.net").body())
        .contains("403");
  }

  @Test
  void mail_can_be_scheduled_or_only_checked() throws Exception {
    ZonedDateTime due = ZonedDateTime.now(ZoneOffset.UTC).plusDays(1).withNano(0);
    json(
        200,
        message("later")
            .with("to", "later@example.net")
            .with(
                "o:deliverytime",
                DateTimeFormatter.RFC_1123_DATE_TIME
                    .format(due.minusHours(5))
                    .replace("GMT", "EST"))
            .post(shop, MESSAGES));
    assertThat(stored(shop, "later").toString())
        .contains(due.toInstant().toString().replace("Z", ""));

    Forms test = message("test").with("to", "test@example.net", "o:testmode", "True");
    json(200, test.post(shop, MESSAGES));
    json(200, test.with("to", "invalid", "recipient-variables", "{}").post(shop, MESSAGES));
    assertThat(stored(shop, "test")).isEmpty();
  }
}
