package io.mailraft.ingress.compose;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.mail.InputException;
import io.mailraft.mail.InputException.Fault;
import io.mailraft.mail.address.Mailbox;
import io.mailraft.mail.smtp.DsnOptions;
import jakarta.mail.Message.RecipientType;
import jakarta.mail.internet.MimeMessage;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Collections;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests composition of messages from JSON fields. */
class MessageDraftTest {
  private static final Pattern PARTS =
      Pattern.compile("^Content-Type: ([^;\\n]+)|^--=_mailraft_[0-9a-f]+(--)?$", Pattern.MULTILINE);
  private static final Pattern BOUNDARY = Pattern.compile("boundary=\"([^\"]+)\"");

  @TempDir private Path directory;
  private DraftComposer composer;

  @BeforeEach
  void open() throws IOException {
    composer = new DraftComposer(directory);
  }

  private static String json(String fields) {
    return ("{'from': 'Sender <s@a.example>', 'to': 'r@b.example'"
            + (fields.isEmpty() ? "" : ", ")
            + fields
            + "}")
        .replace('\'', '"');
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "null | | | |",
        "{'notify': 'never'} | | | NEVER |",
        "{'notify': 'failure, delay', 'return': 'headers'} | HDRS | | FAILURE,DELAY |",
        "{'notify': ['delay', 'success'], 'return': 'full', 'id': 'a b=c'} | FULL | a+20b+3Dc |"
            + " SUCCESS,DELAY |",
        "{'recipient': 'ann+x@b.example'} | | | | rfc822;ann+2Bx@b.example",
        "{'recipient': 'j\u00f6rg+x@b.example'} | | | | utf-8;j\\x{F6}rg\\x{2B}x@b.example"
      })
  void options_for_notifications_are_those_of_nodemailer(
      String json, String returned, String id, String conditions, String original)
      throws IOException {
    DsnOptions expected =
        new DsnOptions(
            Objects.toString(returned, ""),
            Objects.toString(id, ""),
            Objects.toString(conditions, ""),
            Objects.toString(original, ""));
    assertThat(composer.with(json("'dsn': " + json.replace('"', '\'')), MessageDraft::dsn))
        .isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'never'",
        "{'notify': ['never', 'delay']}",
        "{'notify': 'sometimes'}",
        "{'notify': []}",
        "{'return': 'nothing'}",
        "{'id': ''}",
        "{'when': 'delay'}"
      })
  void invalid_options_for_notifications_are_refused(String json) {
    assertThatThrownBy(() -> composer.with(json("'dsn': " + json), MessageDraft::dsn))
        .isInstanceOf(InputException.class)
        .hasMessageContaining("dsn");
  }

  @Test
  void i9_the_number_of_addresses_is_limited_in_all_fields() {
    String list = "a@b.example,".repeat(300_000);
    String object = "{'address': 'a@b.example'},".repeat(22_000);
    for (String field :
        new String[] {
          "'cc': '" + list + "'",
          "'replyTo': [" + object + "null]",
          "'cc': '" + "a:;".repeat(300_000) + "'",
          "'cc': 'many: " + list + ";'",
          "'cc': '"
              + "a@b.example,".repeat(15_000)
              + "', 'bcc': '"
              + "c@b.example,".repeat(15_000)
              + "'",
          "'envelope': {'from': 's@a.example', 'to': '" + list + "'}",
          "'raw': 'To: x', 'bcc': '" + list + "'"
        }) {
      assertThatThrownBy(() -> composer.envelope(json(field)))
          .as(field.substring(0, 30))
          .isInstanceOfSatisfying(
              InputException.class,
              e -> assertThat(e.fault()).isEqualTo(Fault.TOO_MANY_RECIPIENTS));
    }
  }

  @Test
  void i9_many_long_headers_are_rejected() {
    String part =
        "{'content': 'x', 'headers': {"
            + "'X-Long': ['"
            + String.join("','", Collections.nCopies(30, "x".repeat(8_000)))
            + "']}}";
    assertThatThrownBy(() ->
            composer.bytes(
                json("'attachments': [" + String.join(",", Collections.nCopies(40, part)) + "]")))
        .isInstanceOfSatisfying(
            InputException.class, e -> assertThat(e.fault()).isEqualTo(Fault.TOO_LARGE));
  }

  @Test
  void a_simple_message_has_one_text_part() throws Exception {
    assertThat(
            composer.text(
                """
                {
                "from": "sender@example.com",
                "to": "recipient1@example.com, recipient2@example.com",
                "subject": "hello",
                "text": "hello world!"
                }\
                """))
        .isEqualTo(
            """
            From: sender@example.com
            To: recipient1@example.com, recipient2@example.com
            Subject: hello
            MIME-Version: 1.0
            Content-Type: text/plain; charset=utf-8
            Content-Transfer-Encoding: 7bit

            hello world!\
            """);
  }

  @Test
  void every_field_sets_its_header() throws Exception {
    String text =
        composer.text(
            json(
                "'sender': {'name': 'The Sender', 'address': 's2@a.example'},"
                    + "'cc': ['c@b.example', {'name': 'C, D', 'address': 'd@b.example'}],"
                    + "'bcc': 'hidden@b.example', 'replyTo': 'reply@a.example',"
                    + "'subject': 'Gr\u00fc\u00dfe', 'messageId': 'id@a.example',"
                    + "'inReplyTo': '<x@y>', 'references': ['<x@y>', 'z@y'],"
                    + "'date': '2026-01-31T12:00:00+01:00', 'priority': 'high',"
                    + "'headers': {'X-One': 'one', 'X-Two': ['a', 'b'],"
                    + "  'X-Raw': {'prepared': true, 'value': '=?UTF-8?Q?as_is?='}},"
                    + "'list': {'help': 'help@a.example?subject=help',"
                    + "  'unsubscribe': {'url': 'https://a.example/u', 'comment': 'Leave (now)'},"
                    + "  'post': ['https://a.example/p', [{'url': 'p@a.example'}]],"
                    + "  'id': {'url': 'list.a.example', 'comment': 'A list'}}"));
    assertThat(text)
        .startsWith(
            """
            X-One: one
            X-Two: a
            X-Two: b
            X-Raw: =?UTF-8?Q?as_is?=
            From: Sender <s@a.example>
            Sender: The Sender <s2@a.example>
            To: r@b.example
            Cc: c@b.example, "C, D" <d@b.example>
            Reply-To: reply@a.example
            In-Reply-To: <x@y>
            References: <x@y> <z@y>
            Subject: =?UTF-8?Q?Gr=C3=BC=C3=9Fe?=
            Message-ID: <id@a.example>
            Date: Sat, 31 Jan 2026 12:00:00 +0100
            X-Priority: 1 (Highest)
            X-MSMail-Priority: High
            Importance: High
            List-Help: <mailto:help@a.example?subject=help>
            List-Unsubscribe: <https://a.example/u> (Leave \\(now\\))
            List-Post: <https://a.example/p>, <mailto:p@a.example>
            List-ID: A list <list.a.example>
            MIME-Version: 1.0
            """)
        .doesNotContain("hidden");
  }

  @Test
  void folded_ids_are_joined() throws Exception {
    String ids = "'references': '<a@b.\\r\\n example>\\r\\n <c@d.example> e@f.example'";
    assertThat(composer.text(json(ids)))
        .contains("References: <a@b.example> <c@d.example> <e@f.example>\n");
  }

  @Test
  void headers_replace_missing_fields() throws Exception {
    String json =
        "{'headers': {'From': 'a@b.example', 'to': 'c@d.example', 'BCC': 'e@f.example',"
            + " 'Subject': 'from the headers'}, 'subject': 'from the field'}";
    assertThat(composer.text(json.replace('\'', '"')))
        .startsWith("From: a@b.example\nTo: c@d.example\nSubject: from the field\nMIME");
    assertThat(composer.envelope(json.replace('\'', '"')).recipients())
        .extracting(Mailbox::address)
        .containsExactly("c@d.example", "e@f.example");
  }

  /** Returns the types of all parts, with a closing bracket after each multipart. */
  private String structure(String fields) throws IOException {
    String text = composer.text(json(fields));
    StringBuilder structure = new StringBuilder();
    Matcher line = PARTS.matcher(text);
    while (line.find()) {
      if (line.group(1) != null) {
        boolean many = line.group(1).startsWith("multipart/");
        structure.append(line.group(1).replace("multipart/", "")).append(many ? "( " : " ");
      } else if (line.group(2) != null) {
        structure.append(") ");
      }
    }
    return structure.toString().strip();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '~',
      quoteCharacter = '\u00a7',
      value = {
        " ~ text/plain",
        "'text': 't' ~ text/plain",
        "'html': 'h' ~ text/html",
        "'text': 't', 'html': 'h' ~ alternative( text/plain text/html )",
        "'text': 't', 'html': 'h', 'amp': 'a' ~ alternative( text/plain text/x-amp-html text/html"
            + " )",
        "'text': 't', 'attachments': [{'filename': 'a.pdf', 'content': 'x'}] ~ mixed( text/plain"
            + " application/pdf )",
        "'attachments': [{'filename': 'a.pdf', 'content': 'x'}] ~ application/pdf",
        "'attachments': [{'filename': 'a.pdf'}, {'filename': 'b.png'}] ~ mixed( application/pdf"
            + " image/png )",
        "'html': 'h', 'attachments': [{'filename': 'a.png', 'cid': 'i@a'}] ~ related( text/html"
            + " image/png )",
        "'text': 't', 'html': 'h', 'attachments': [{'filename': 'a.png', 'cid': 'i@a'},"
            + " {'filename': 'b.zip'}] ~ mixed( alternative( text/plain related( text/html"
            + " image/png ) ) application/zip )",
        "'text': 't', 'attachments': [{'filename': 'a.png', 'cid': 'i@a'}] ~ mixed( text/plain"
            + " image/png )",
        "'text': 't', 'icalEvent': {'method': 'request', 'content': 'BEGIN:VCALENDAR'} ~ mixed("
            + " alternative( text/plain text/calendar ) application/ics )",
        "'text': 't', 'alternatives': [{'contentType': 'text/x-web-markdown', 'content': '**t**'}]"
            + " ~ alternative( text/plain text/x-web-markdown )",
      })
  void parts_have_the_same_structure_as_in_nodemailer(String fields, String expected)
      throws Exception {
    assertThat(structure(fields == null ? "" : fields)).isEqualTo(expected);
  }

  @Test
  void content_is_decoded_from_every_encoding() throws Exception {
    String base64 =
        Base64.getEncoder().encodeToString("Hi, \u00e9\n".getBytes(StandardCharsets.UTF_8));
    for (String content :
        new String[] {
          "'content': 'Hi, \u00e9\\n'",
          "'content': 'Hi, \u00e9\\n', 'encoding': 'UTF-8'",
          "'encoding': 'base64', 'content': '" + base64 + "'",
          "'content': '" + base64.replace("=", "") + "', 'encoding': 'base64url'",
          "'content': ' "
              + base64.substring(0, 5)
              + "\\r\\n "
              + base64.substring(5)
              + "', 'encoding': 'base64'",
          "'content': '48692c20c3A90a', 'encoding': 'hex'",
          "'content': 'Hi, \u00c3\u00a9\\n', 'encoding': 'latin1'",
        }) {
      String text = composer.text(json("'attachments': [{'filename': 'a.bin', " + content + "}]"));
      assertThat(text).as(content).endsWith("\n\n" + base64);
    }
  }

  @Test
  void attachments_have_names_types_and_dispositions() throws Exception {
    assertThat(
            composer.text(
                json(
                    "'attachments': [{'content': 'x'}, {'filename': false, 'contentType':"
                        + " 'image/png'}, {'filename': '\u00e4 b.txt', 'contentDisposition':"
                        + " 'inline'}, {'filename': 'm.eml', 'content': 'Subject: in\\n"
                        + "\\n"
                        + "body'}, {'filename': 'a.png', 'cid': '<i@a>', 'headers': {'X-Part':"
                        + " 'p'}}]")))
        .contains("Content-Type: application/octet-stream;\n\tname=\"attachment-1.bin\"\n")
        .contains("Content-Disposition: attachment;\n\tfilename=\"attachment-1.bin\"\n")
        .contains(
            """
            Content-Type: image/png
            Content-Transfer-Encoding: base64
            Content-Disposition: attachment
            """)
        .contains("Content-Disposition: inline;\n\tfilename*=UTF-8''%C3%A4%20b.txt\n")
        .contains(
            "Content-Type: message/rfc822;\n\tname=\"m.eml\"\nContent-Transfer-Encoding: 7bit\n")
        .contains("filename=\"m.eml\"\n\nSubject: in\n\nbody\n")
        .contains(
            "Content-Disposition: inline;\n\tfilename=\"a.png\"\nContent-ID: <i@a>\nX-Part: p\n");
  }

  @Test
  void text_gets_a_suitable_transfer_encoding() throws Exception {
    assertThat(composer.text(json("'text': 'short'"))).contains("Encoding: 7bit\n");
    assertThat(composer.text(json("'text': '" + "x".repeat(77) + "'")))
        .contains("Encoding: quoted-printable\n");
    assertThat(composer.text(json("'text': 'Gr\u00fc\u00dfe'")))
        .endsWith("Encoding: quoted-printable\n\nGr=C3=BC=C3=9Fe");
    assertThat(composer.text(json("'text': '\u7530\u4e2d'")))
        .endsWith("Encoding: base64\n\n55Sw5Lit");
    assertThat(composer.text(json("'text': 'short', 'encoding': 'base64'")))
        .endsWith("Encoding: base64\n\nc2hvcnQ=");
    assertThat(composer.text(json("'text': 'a\\rb\\r\\nc\\nd'"))).endsWith("\n\na\nb\nc\nd");
  }

  @Test
  void the_envelope_is_derived_from_the_fields_or_specified() throws Exception {
    MailEnvelope fields =
        composer.envelope(
            json("'cc': 'R@b.example, r@B.EXAMPLE', 'bcc': ['c@d.example', 'T: e@f.example;']"));
    assertThat(fields.sender()).isEqualTo("s@a.example");
    assertThat(fields.recipients())
        .extracting(Mailbox::address)
        .containsExactly("r@b.example", "R@b.example", "c@d.example", "e@f.example");
    assertThat(fields.smtpUtf8()).isFalse();
    MailEnvelope given =
        composer.envelope(
            json(
                "'envelope': {'from': 'Bounces <b@a.example>', 'to': 'x@y.example', 'cc':"
                    + " ['z@y.example']}"));
    assertThat(given.sender()).isEqualTo("b@a.example");
    assertThat(given.recipients())
        .extracting(Mailbox::address)
        .containsExactly("x@y.example", "z@y.example");
    assertThat(composer.envelope(json("'envelope': {'from': '<>', 'to': 'x@y.example'}")).sender())
        .isEmpty();
    assertThat(composer.envelope(json("'envelope': {'to': 'x@y.example'}")).sender())
        .isEqualTo("s@a.example");
    assertThat(composer.envelope(json("'cc': '\u7530@b.example'")).smtpUtf8()).isTrue();
    assertThat(composer.envelope(json("'replyTo': '\u7530@b.example'")).smtpUtf8()).isTrue();
    assertThat(composer.envelope(json("'cc': 'a@b\u00fccher.example'")).smtpUtf8()).isFalse();
  }

  @Test
  void non_ascii_addresses_are_written_in_utf8() throws Exception {
    assertThat(
            composer.text(
                json(
                    "'cc': 'J\u00fcrgen <j\u00fcrgen@b\u00fccher.example>,"
                        + " a@b\u00fccher.example'")))
        .contains(
            "Cc: =?UTF-8?Q?J=C3=BCrgen?= <j\u00fcrgen@b\u00fccher.example>,"
                + " a@xn--bcher-kva.example\n");
  }

  @Test
  void a_raw_message_replaces_all_other_fields() throws Exception {
    String json = json("'raw': 'Subject: raw\\n\\nbody', 'text': 'not this'");
    composer.with(
        json,
        draft -> {
          assertThat(draft.isRaw()).isTrue();
          assertThat(new String(draft.rawContent().readAllBytes(), StandardCharsets.UTF_8))
              .isEqualTo("Subject: raw\n\nbody");
          assertThat(draft.envelope().orElseThrow().sender()).isEqualTo("s@a.example");
          return true;
        });
    composer.with(
        "{\"raw\": {\"content\": \"U3ViamVjdDogeAoKYg==\", \"encoding\": \"base64\"}}",
        draft -> {
          assertThat(draft.envelope())
              .as("the envelope comes from the message's header fields")
              .isEmpty();
          assertThat(new String(draft.rawContent().readAllBytes(), StandardCharsets.UTF_8))
              .isEqualTo("Subject: x\n\nb");
          return true;
        });
  }

  @Test
  void boundaries_are_unique() throws Exception {
    Set<String> seen = new HashSet<>();
    for (int i = 0; i < 100; i++) {
      Matcher found = BOUNDARY.matcher(composer.text(json("'text': 't', 'html': 'h'")));
      assertThat(found.find()).isTrue();
      assertThat(seen.add(found.group(1))).isTrue();
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '~',
      quoteCharacter = '\u00a7',
      value = {
        "'subject': ['x'] ~ subject: must be a string",
        "'sbject': 'x' ~ sbject: unknown field; did you mean subject?",
        "'reply_to': 'x' ~ reply_to: unknown field; did you mean replyTo?",
        "'body': 'x' ~ body: unknown field; known here: from, sender, to,",
        "'attachments': [{'content_type': 'x'}] ~ attachments[0].content_type: unknown field; did"
            + " you mean contentType?",
        "'cc': {'name': 'x'} ~ cc: has no address",
        "'cc': [{'address': 'x'}] ~ cc[0].address: 'x' is not an address",
        "'cc': [['a@b.example', 'a b']] ~ cc[0][1]: 'a b' is not an address",
        "'cc': [[['a@b.example']]] ~ cc[0][0]: nested lists are not allowed",
        "'attachments': [{'path': '/etc/passwd'}] ~ attachments[0].path: files and URLs are not"
            + " supported",
        "'attachments': [{}, {'href': 'https://a.example'}] ~ attachments[1].href: files and URLs"
            + " are not supported",
        "'html': {'path': '/etc/passwd'} ~ html.path: files and URLs are not supported",
        "'alternatives': [{'path': 'x'}] ~ alternatives[0].path: files and URLs",
        "'icalEvent': {'href': 'x'} ~ icalEvent.href: files and URLs",
        "'raw': {'path': 'x'} ~ raw.path: files and URLs",
        "'attachments': [{'path': 'data:x'}] ~ attachments[0].path: is not a data URL",
        "'attachments': [{'contentType': 'multipart/mixed'}] ~ attachments[0].contentType:"
            + " must not be multipart",
        "'attachments': [{'encoding': 'rot13'}] ~ attachments[0].encoding: 'rot13' is not an"
            + " encoding",
        "'attachments': [{'cid': 'a\u00e9'}] ~ attachments[0].cid: ",
        "'attachments': ['x'] ~ attachments[0]: must be an object",
        "'encoding': 'x' ~ encoding: 'x' is not a transfer encoding",
        "'priority': 'urgent' ~ priority: 'urgent' is not a priority",
        "'date': 'tomorrow' ~ date: 'tomorrow' is not a date",
        "'date': 99999999999999999 ~ date: must be in the years",
        "'messageId': 'a b' ~ messageId: '<a b>' is not an id",
        "'references': 'a<b' ~ references: ",
        "'headers': {'X Y': 'x'} ~ headers.X Y: 'X Y' is not a header name",
        "'headers': {'Content-Type': 'text/html'} ~ headers.Content-Type: the header Content-Type"
            + " is generated",
        "'headers': [{'key': 'X:', 'value': 'x'}] ~ headers[0]: 'X:' is not a header name",
        "'headers': {'Date': 'tomorrow'} ~ headers.Date: 'tomorrow' is not a date",
        "'list': {'help': 'a b'} ~ list.help: 'a b' is not a URL",
        "'list': {'help': {'comment': 'x'}} ~ list.help: the field url is missing",
        "'envelope': {'from': 'a@b.example, c@d.example', 'to': 'x@y.example'} ~ envelope.from:"
            + " must be one address",
        "'envelope': {'size': 1} ~ envelope.size: unknown field; an envelope has",
        "'sender': 'a@b.example, c@d.example' ~ sender: must be one address",
        "'disableFileAccess': 1 ~ disableFileAccess: must be true or false",
      })
  void invalid_fields_are_reported_with_their_path(String fields, String message) {
    assertThatThrownBy(() -> composer.envelope(json(fields)))
        .isInstanceOfSatisfying(
            InputException.class, e -> assertThat(e.fault()).isEqualTo(Fault.INVALID_FIELD))
        .hasMessageStartingWith(message);
  }

  @Test
  void fields_with_urls_and_ids_are_never_encoded_and_folded_only_at_spaces() throws Exception {
    String url = "https://a.example/u?t=" + "x".repeat(300) + "=?UTF-8?Q?y?=";
    String ids = "<" + "i".repeat(60) + "@a.example> ";
    String text =
        composer.text(
            json(
                "'headers': {'List-Unsubscribe': '<mailto:u@a.example>, <"
                    + url
                    + ">', 'List-Unsubscribe-Post': 'List-Unsubscribe=One-Click', 'References': '"
                    + ids.repeat(20)
                    + "', 'Feedback-ID': 'a:b:c:"
                    + "d".repeat(200)
                    + "', 'X-SMTPAPI': '{\\\"k\\\":\\\""
                    + "v".repeat(901)
                    + "\\\"}', 'List-Archive': '<https://a.example/\u00e4>', 'List-Id': '\u00c4 <l.a.example>'}"));
    assertThat(text)
        .contains("List-Unsubscribe: <mailto:u@a.example>,\n <" + url + ">\n")
        .contains("\nList-Unsubscribe-Post: List-Unsubscribe=One-Click\n")
        .contains("\nFeedback-ID: a:b:c:" + "d".repeat(200) + "\n")
        .contains("\nX-SMTPAPI: {\"k\":\"" + "v".repeat(901) + "\"}\n")
        .contains("\nList-Archive: <https://a.example/%C3%A4>\n")
        .contains("\nList-Id: =?UTF-8?B?w4Q=?= <l.a.example>\n")
        .contains("\nReferences: " + (ids.strip() + "\n ").repeat(19) + ids.strip() + "\n");
    assertThatThrownBy(
            () -> composer.bytes(json("'headers': {'List-Help': '<" + "x".repeat(999) + ">'}")))
        .hasMessageStartingWith("headers.List-Help: cannot be folded");
  }

  @Test
  void ordinary_words_keep_characters_whose_last_byte_is_a_line_end() throws Exception {
    String words = "\u760a\u8089 \u6f70\u760d";
    String text =
        composer.text(json("'subject': '" + words + "', 'cc': '" + words + " <c@b.example>'"));
    String encoded = Base64.getEncoder().encodeToString(words.getBytes(StandardCharsets.UTF_8));
    assertThat(text)
        .contains("\nSubject: =?UTF-8?B?" + encoded + "?=\n")
        .contains("\nCc: =?UTF-8?B?" + encoded + "?= <c@b.example>\n");
  }

  @Test
  void text_that_looks_like_an_encoded_word_stays_text() throws Exception {
    String word = "=?utf-8?Q?text?=";
    byte[] bytes =
        composer.bytes(
            json(
                "'subject': 'Re: W', 'cc': {'name': 'W', 'address': 'c@b.example'}, 'attachments': [{'filename': 'W %.txt', 'content': ''}]"
                    .replace("W", word)));

    MimeMessage mail = new MimeMessage(null, new ByteArrayInputStream(bytes));
    assertThat(new String(bytes, StandardCharsets.UTF_8)).doesNotContain(word);
    assertThat(mail.getSubject()).isEqualTo("Re: " + word);
    assertThat(mail.getRecipients(RecipientType.CC)).extracting("personal").containsExactly(word);
    assertThat(mail.getFileName()).isEqualTo(word + " %.txt");
    assertThat(composer.text(json("'headers': {'Subject': '" + word + "'}")))
        .contains("Subject: " + word);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "'icalEvent': '%s' | METHOD:REQUEST | REQUEST",
        "'icalEvent': {'content': '%s'} | method;x=y:Can\\r\\n cel | CANCEL",
        "'icalEvent': {'content': '%s', 'method': 'reply'} | METHOD:REPLY | REPLY",
        "'icalEvent': {'content': '%s', 'method': 'reply'} | X-METHOD:ADD | REPLY",
        "'icalEvent': '%s' | SUMMARY:a\\n METHOD:ADD | PUBLISH",
        "'alternatives': {'contentType': 'text/calendar', 'content': '%s'} | METHOD:ADD | ADD"
      },
      quoteCharacter = '"')
  void an_event_is_labelled_with_the_method_of_its_content(String part, String line, String method)
      throws IOException {
    assertThat(
            composer.text(
                json(part.formatted("BEGIN:VCALENDAR\\r\\n" + line + "\\nEND:VCALENDAR"))))
        .contains("method=" + method + "\n");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'icalEvent': {'method': 'REQUEST', 'content': 'METHOD:CANCEL'}",
        "'alternatives': {'contentType': 'text/calendar; method=REQUEST', 'content': 'METHOD:CANCEL'}",
        "'attachments': {'contentType': 'Text/Calendar; Method=request', 'encoding': 'base64', 'content': 'TUVUSE9EOkNBTkNFTA=='}"
      })
  void a_method_that_contradicts_the_content_is_refused(String part) {
    assertThatThrownBy(() -> composer.text(json(part)))
        .isInstanceOf(InputException.class)
        .hasMessageContaining("METHOD:CANCEL");
  }

  @Test
  void invalid_content_is_reported_while_it_is_written() {
    for (String invalid : new String[] {"abc$", "a", "ab=c", "abc==", "====", "\u00e9"}) {
      assertThatThrownBy(() ->
              composer.bytes(
                  json("'attachments': [{'encoding': 'base64', 'content': '" + invalid + "'}]")))
          .as(invalid)
          .isInstanceOf(InputException.class)
          .hasMessageStartingWith("attachments[0].content: is not valid base64");
    }
    assertThatThrownBy(
            () -> composer.bytes(json("'attachments': [{'encoding': 'hex', 'content': 'abc'}]")))
        .hasMessageStartingWith("attachments[0].content: is not valid hex");
    assertThatThrownBy(() ->
            composer.bytes(json("'attachments': [{'encoding': 'binary', 'content': '\u0100'}]")))
        .hasMessageContaining("above U+00FF");
  }

  @Test
  void a_message_requires_a_sender_and_a_recipient() {
    assertThatThrownBy(() -> composer.envelope("{\"from\": \"a@b.example\"}"))
        .isInstanceOfSatisfying(
            InputException.class, e -> assertThat(e.fault()).isEqualTo(Fault.NO_RECIPIENTS));
    assertThatThrownBy(() -> composer.envelope(json("'envelope': {'from': 'a@b.example'}")))
        .isInstanceOfSatisfying(
            InputException.class, e -> assertThat(e.fault()).isEqualTo(Fault.NO_RECIPIENTS));
    assertThatThrownBy(() -> composer.envelope("{\"to\": \"a@b.example\"}"))
        .hasMessage("from: is missing");
    assertThatThrownBy(() -> composer.envelope("[]")).hasMessageContaining("a JSON object");
  }
}
