package io.mailraft.mail.header;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.testkit.ThreadCost;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class HeaderSectionFilterTest {
  private static final Instant NOW = Instant.parse("2026-03-01T12:34:56Z");
  private static final String FULL =
      "From: A <a@Shop.Example>\r\nMessage-ID: <1@x.example>\r\nDate: yesterday\r\n";

  /** Result of filtering a section. */
  private record Sealed(
      HeaderSectionFilter section, ParsedHeaders headers, String stored, String body) {}

  @Test
  void complete_section_passes_unchanged() {
    String section = FULL + "Subject: a\r\n b\r\n\tc\r\nx-odd : y\r\n\r\n";
    Sealed sealed = seal(section + "body\r\n");
    assertThat(sealed.stored()).isEqualTo(section);
    assertThat(sealed.body()).isEqualTo("body\r\n");
    assertThat(sealed.headers().messageId()).isEqualTo("<1@x.example>");
    assertThat(sealed.headers().fromDomain()).contains("shop.example");
    assertThat(sealed.headers().values(Set.of("subject", "x-odd", "absent")))
        .containsOnly(Map.entry("subject", "a b\tc"), Map.entry("x-odd", "y"));
  }

  @Test
  void i13_the_charge_for_tiny_fields_covers_their_allocation() throws Exception {
    byte[] content = ("a:b\r\n".repeat(2_000) + "\r\n").getBytes(StandardCharsets.US_ASCII);
    HeaderSectionFilter filter = new HeaderSectionFilter(1 << 20);
    filter.accept(content, 0, content.length);
    var _ = filter.seal("example.com", NOW);
    assertThat(filter.fields().values("a")).hasSize(2_000); // Also loads classes.
    assertThat(ThreadCost.of(filter::fields).allocatedBytes()).isLessThan(filter.fieldsHeapBytes());
  }

  @Test
  void values_are_those_of_the_first_field_without_added_and_removed_fields() {
    Sealed sealed =
        seal("X-A: 1\r\nBcc: b@x.example\r\nx-a: 2\r\nX-Sending-Zone: z\r\nX-\u00c4: 3\r\n\r\n");
    assertThat(
            sealed
                .headers()
                .values(Set.of("x-a", "bcc", "x-sending-zone", "message-id", "date", "x-")))
        .containsOnly(Map.entry("x-a", "1"));
    assertThat(sealed.headers().values(Set.of())).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "Subject: x | false",
        "Auto-Submitted: auto-generated | true",
        "auto-submitted: No | false",
        "X-Auto-Response-Suppress: OOF, AutoReply | true",
        "X-Auto-Response-Suppress: None | false",
        "Precedence: bulk | true",
        "List-Id: <a.example> | true",
        "List-Unsubscribe: <https://a.example/> | true"
      })
  void mail_of_programs_is_recognized(String field, boolean automatic) {
    assertThat(seal(FULL + field + "\r\n\r\n").section().automatic()).isEqualTo(automatic);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "Sun, 1 Mar 2026 13:00:00 +0100 | 2026-03-01T12:00:00Z",
        "1 Mar 2026 13:00 +0100 (CET) | 2026-03-01T12:00:00Z",
        "Sun, 01 Mar 2026 12:00:00 GMT | 2026-03-01T12:00:00Z",
        "yesterday |"
      })
  void the_date_is_read_in_the_formats_that_occur(String value, Instant date) {
    assertThat(seal("Date: " + value + "\r\n\r\n").section().date())
        .isEqualTo(Optional.ofNullable(date));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "From a@x.example Sat Jan  3 01:05:34 2026\r\n",
        ">From MAILER-DAEMON Fri Jul 13 01:05 +0200 2026\r\n",
      })
  void a_leading_mbox_separator_is_removed(String line) {
    assertThat(seal(line + FULL + "\r\nbody").stored()).isEqualTo(FULL + "\r\n");
    assertThat(seal(FULL + line + "\r\nbody").stored())
        .as("a separator after a field belongs to the body")
        .isEqualTo(FULL + "\r\n" + line);
  }

  @Test
  void text_that_begins_with_from_is_kept() {
    assertThat(seal("From now on, 12:30 is lunch time in 2026\r\n\r\nx").stored())
        .endsWith("\r\n\r\nFrom now on, 12:30 is lunch time in 2026\r\n");
    assertThat(seal("From : a@x.example\r\n" + FULL + "\r\n").stored())
        .startsWith("From : a@x.example\r\n");
  }

  @Test
  void non_ascii_bytes_pass_unchanged() {
    String section = FULL + "Subject: \u00c3\u00a4\u00ff\r\n\r\n";
    assertThat(seal(section).stored()).isEqualTo(section);
  }

  @Test
  void missing_message_id_and_date_are_added_at_the_end() {
    Sealed sealed = seal("From: a@shop.example\r\nSubject: x\r\n\r\nbody");
    assertThat(sealed.stored())
        .matches(
            String.join(
                "\r\n",
                "From: a@shop.example",
                "Subject: x",
                "Message-ID: <[0-9a-f-]{36}@shop.example>",
                "Date: Sun, 1 Mar 2026 12:34:56 \\+0000",
                "",
                ""));
    assertThat(sealed.stored()).contains(sealed.headers().messageId());
  }

  @Test
  void added_message_id_uses_the_default_domain_without_from() {
    assertThat(seal("Subject: x\r\n\r\n").headers().messageId()).endsWith("@default.example>");
  }

  @Test
  void empty_message_id_and_date_are_replaced() {
    String stored = seal("Message-ID:\r\nDate:  \r\nSubject: x\r\n\r\n").stored();
    assertThat(stored).matches("(?s)Subject: x\r\nMessage-ID: <.*>\r\nDate: Sun.*\r\n\r\n");
  }

  @Test
  void bcc_fields_are_removed_in_any_spelling() {
    String section =
        "bcc: a@x.example\r\n"
            + FULL
            + "BCC: b@x.example,\r\n c@x.example\r\n\td\r\nBcc :e\r\n"
            + "Bccx: stays\r\nResent-Bcc: f@x.example\r\n\r\n";
    assertThat(seal(section).stored()).isEqualTo(FULL + "Bccx: stays\r\n\r\n");
  }

  @Test
  void sending_zone_is_removed_and_reported() {
    Sealed sealed = seal("X-Sending-Zone: bulk\r\n" + FULL + "x-sending-zone: other\r\n\r\n");
    assertThat(sealed.stored()).isEqualTo(FULL + "\r\n");
    assertThat(sealed.headers().sendingZone()).contains("bulk");
  }

  @Test
  void tags_are_removed_and_reported() {
    Sealed sealed =
        seal(
            "X-Mailraft-Tag: spring, sale\r\nx-mailraft-tag:\r\n =?utf-8?Q?gr=C3=BCn?=\r\n"
                + FULL
                + "X-Mailraft-Tag: spring, sale\r\nX-Mailraft-Tag:\r\n\r\n");
    assertThat(sealed.stored()).isEqualTo(FULL + "\r\n");
    assertThat(sealed.headers().tags()).containsExactly("spring, sale", "gr\u00fcn");
  }

  @Test
  void received_fields_are_counted() {
    assertThat(seal("Received: a\r\nRECEIVED: b\r\n c\r\nX: d\r\n\r\n").section().receivedHeaders())
        .isEqualTo(2);
  }

  @Test
  void a_line_that_is_not_a_field_starts_the_body() {
    for (String line : new String[] {"no colon here", ": no name", "a b: c", "Na\u00efve: x"}) {
      Sealed sealed = seal(FULL + line + "\r\nmore: text\r\n\r\nend");
      assertThat(sealed.stored()).as(line).isEqualTo(FULL + "\r\n" + line + "\r\n");
      assertThat(sealed.body()).isEqualTo("more: text\r\n\r\nend");
    }
  }

  @Test
  void bcc_before_a_line_that_is_not_a_field_is_removed() {
    assertThat(seal(FULL + "Bcc: x@x.example\r\nno field\r\n").stored())
        .isEqualTo(FULL + "\r\nno field\r\n");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "DKIM-Signature: h=To:\r\n\tBcc: Subject\r\n\t:Date; b=a\r\n",
        "ARC-Message-Signature: h=To:\r\n\tX-Mailgun-Tag:Bcc:\r\n\tBcc:Date; i=@a.example\r\n",
        "Subject: please add\r\n Bcc: a@x.example\r\n",
        "X-Report: a\r\nb\r\nX-Mailgun-Sid: c\r\n"
      })
  void names_of_private_fields_in_ordinary_mail_are_no_fault(String fields) {
    Sealed sealed = seal(FULL + fields + "\r\nBcc: quoted@x.example\r\n");
    byte[] body = sealed.body().getBytes(StandardCharsets.ISO_8859_1);
    sealed.section().checkBody(body, 0, body.length);
    assertThat(sealed.section().fault()).isEmpty();
  }

  @Test
  void an_indented_instruction_is_a_fault() {
    assertThat(seal(FULL + "    X-Mailgun-Drop-Message: yes\r\n\r\n").section().fault())
        .hasValueSatisfying(fault -> assertThat(fault).contains("Drop-Message", "line 4"));
  }

  @Test
  void zones_can_select_mail_by_the_removed_fields_for_providers() {
    Sealed sealed = seal(FULL + "X-SES-CONFIGURATION-SET: news\r\n\r\n");
    assertThat(sealed.stored()).isEqualTo(FULL + "\r\n");
    assertThat(sealed.headers().values(Set.of("x-ses-configuration-set"))).containsValue("news");
  }

  @Test
  void a_leading_empty_line_or_fold_means_an_empty_header() {
    assertThat(seal("\r\nbody").stored()).startsWith("Message-ID: <").endsWith("+0000\r\n\r\n");
    assertThat(seal(" folded\r\nbody").stored()).endsWith("+0000\r\n\r\n folded\r\n");
  }

  @Test
  void content_without_an_empty_line_is_all_header() {
    assertThat(seal(FULL).stored()).isEqualTo(FULL + "\r\n");
    assertThat(seal(FULL + "Bcc: x@x.example\r\n").stored()).isEqualTo(FULL + "\r\n");
    assertThat(seal(FULL + "Subject: x").stored()).isEqualTo(FULL + "Subject: x\r\n\r\n");
    assertThat(seal("").stored()).startsWith("Message-ID: <");
  }

  @Test
  void a_section_above_the_limit_is_too_large() {
    HeaderSectionFilter section = new HeaderSectionFilter(10);
    byte[] bytes = "Subject: abc\r\n\r\n".getBytes(StandardCharsets.ISO_8859_1);
    assertThat(section.accept(bytes, 0, bytes.length)).isEqualTo(bytes.length);
    assertThat(section.tooLarge()).isTrue();
    assertThat(section.complete()).isTrue();
  }

  @Test
  void removed_fields_count_against_the_limit() {
    HeaderSectionFilter section = new HeaderSectionFilter(100);
    byte[] field = "Bcc: a@x.example\r\n".getBytes(StandardCharsets.ISO_8859_1);
    for (int i = 0; i < 6; i++) {
      section.accept(field, 0, field.length);
    }
    assertThat(section.tooLarge()).isTrue();
  }

  @Test
  void block_boundaries_do_not_matter() {
    String content = "Bcc: a,\r\n b\r\n" + FULL + "X-Sending-Zone: z\r\nS: x\r\n y\r\n\r\nbody\r\n";
    String expected = seal(content).stored();
    for (int split = 0; split <= content.length(); split++) {
      assertThat(sealInBlocks(content, split, content.length()).stored()).isEqualTo(expected);
    }
  }

  @Test
  void random_sections_never_lose_a_body_byte_and_always_end_with_an_empty_line() {
    String[] parts = {
      "Bcc: x", "From: a@b.example", "\r\n", "\r\n", " ", "\t", "junk", ":", "Date: "
    };
    for (long seed = 0; seed < 5_000; seed++) {
      Random random = new Random(seed);
      StringBuilder text = new StringBuilder();
      int count = random.nextInt(14);
      for (int i = 0; i < count; i++) {
        text.append(parts[random.nextInt(parts.length)]);
      }
      String content = text + "\r\n\r\nthe body\r\n";
      Sealed sealed =
          sealInBlocks(content, random.nextInt(content.length()), 1 + random.nextInt(5));
      assertThat(sealed.stored() + sealed.body()).as("seed %d", seed).endsWith("the body\r\n");
      assertThat(sealed.stored()).as("seed %d", seed).contains("\r\n\r\n");
      assertThat(sealed.stored().split("\r\n\r\n", 2)[0].toLowerCase(Locale.ROOT))
          .as("seed %d", seed)
          .doesNotContain("\r\nbcc:");
    }
  }

  private static Sealed seal(String content) {
    return sealInBlocks(content, content.length(), content.length());
  }

  /** Filters a first block up to the split, then blocks of one size. */
  private static Sealed sealInBlocks(String content, int split, int blockBytes) {
    byte[] bytes = content.getBytes(StandardCharsets.ISO_8859_1);
    HeaderSectionFilter section = new HeaderSectionFilter(4096);
    StringBuilder body = new StringBuilder();
    int position = 0;
    while (position < bytes.length) {
      int end = position < split ? split : Math.min(bytes.length, position + blockBytes);
      int taken = section.complete() ? 0 : section.accept(bytes, position, end - position);
      body.append(
          new String(bytes, position + taken, end - position - taken, StandardCharsets.ISO_8859_1));
      position = end;
    }
    ParsedHeaders headers = section.seal("default.example", NOW);
    ByteBuffer stored = section.bytes();
    String text = StandardCharsets.ISO_8859_1.decode(stored).toString();
    return new Sealed(section, headers, text, body.toString());
  }
}
