package io.mailraft.mail.header;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.mail.address.FromDomain;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class HeaderFieldsTest {
  private static final Set<String> REMOVED =
      Set.of("bcc", "resent-bcc", "x-sending-zone", "x-mailraft-tag");

  private static final List<String> NAMES =
      List.of(
          "From",
          "fROM",
          "To",
          "Bcc",
          "Resent-Bcc",
          "Received",
          "Subject",
          "X-Sending-Zone",
          "X-Mailraft-Tag",
          "a",
          "",
          " From",
          "Fr om",
          "From\013",
          "Fr\177om",
          "Fr\u00f6m");
  private static final List<String> COLONS =
      List.of(":", ": ", ": ", ": ", " :", "\t:\t", "\r\n :", "");
  private static final List<String> VALUES =
      List.of(
          "a@b.example", "<c@d.example>", "x", " ", ":", "\r\n ", "\r\n\t", "\r", "\u00fc", "\0");

  private static HeaderFields parse(String section) {
    return HeaderFields.parse(section.getBytes(ISO_8859_1));
  }

  private static String text(HeaderFields fields, HeaderFields.Field field) {
    return new String(fields.section(), field.start(), field.end() - field.start(), ISO_8859_1);
  }

  @Test
  void a_field_has_its_name_its_value_and_its_offsets() {
    HeaderFields fields = parse("A: 1\r\nSUBject : a\r\n\tb \r\nsubject:");
    HeaderFields.Field field = fields.first("Subject").orElseThrow();
    assertThat(field.name()).isEqualTo("SUBject");
    assertThat(field.lowerCaseName()).isEqualTo("subject");
    assertThat(List.of(field.start(), field.valueStart(), field.end())).containsExactly(6, 15, 24);
    assertThat(field.line()).isEqualTo("SUBject : a\r\n\tb");
    assertThat(fields.values("subject")).containsExactly("a\tb", "");
  }

  @ParameterizedTest
  @ValueSource(strings = {" To", "\tTo", "To\013", "\013To", "To\u2003", "T o", "To\r\n ", "To\r"})
  void a_line_with_an_invalid_name_is_no_field(String name) {
    HeaderFields fields = HeaderFields.parse((name + ": a@b.example\r\nA: 1\r\n").getBytes(UTF_8));
    assertThat(fields).extracting(HeaderFields.Field::name).containsExactly("A");
    assertThat(fields.addresses("to")).isEmpty();
  }

  @Test
  void a_name_matches_no_letter_of_another_script() {
    assertThat(parse("K: 1\r\n").has("\u212a")).isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"A: 1\r\n 2\r\n\r\nB: 3\r\n", "A: 1\n 2\n\nB: 3\n", "A: 1\n 2\r\n\nB: 3"})
  void both_kinds_of_line_ends_fold_a_field_and_end_the_section(String content) {
    assertThat(parse(content)).extracting(HeaderFields.Field::value).containsExactly("1 2");
    byte[] bytes = content.getBytes(ISO_8859_1);
    HeaderSectionEnd search = new HeaderSectionEnd();
    int position = 0;
    while (search.find(bytes, position, position + 1) < 0) {
      position++;
    }
    assertThat(position + 1).isEqualTo(content.indexOf('B'));
    assertThat(content.substring(0, position + 1 - search.emptyLineBytes()))
        .isEqualToNormalizingNewlines("A: 1\n 2\n");
  }

  @Test
  void only_the_readable_value_takes_invalid_bytes_as_latin_1() {
    HeaderFields.Field field = parse("From: a@b\u00fccher.example\r\n").first("from").orElseThrow();
    assertThat(field.value()).isEqualTo("a@b\ufffdcher.example");
    assertThat(field.readableValue()).isEqualTo("a@b\u00fccher.example");
  }

  @Test
  void i11_the_streaming_filter_and_the_parser_find_the_same_fields() {
    int compared = 0;
    for (int seed = 0; seed < 20_000; seed++) {
      Random random = new Random(seed);
      String content = generate(random);
      // The filter ends the section before the first line that is no field.
      HeaderFields received = parse(content);
      List<String> kept = new ArrayList<>();
      int end = 0;
      for (HeaderFields.Field field : received) {
        if (field.start() == end) {
          end = field.end();
          if (!REMOVED.contains(field.lowerCaseName())) {
            kept.add(text(received, field));
          }
        }
      }
      HeaderFields expected = parse(content.substring(0, end));

      HeaderSectionFilter filter = new HeaderSectionFilter(1 << 20);
      byte[] bytes = received.section();
      for (int at = 0; at < bytes.length && !filter.complete(); ) {
        at += filter.accept(bytes, at, 1 + random.nextInt(bytes.length - at));
      }
      ParsedHeaders parsed = filter.seal("example.com", Instant.EPOCH);
      byte[] section = new byte[filter.section().remaining()];
      filter.section().get(section);
      HeaderFields stored = HeaderFields.parse(section);
      List<String> found = new ArrayList<>();
      stored.forEach(field -> found.add(text(stored, field)));

      assertThat(
              List.of(
                  String.join("", found) + "\r\n",
                  found.subList(0, found.size() - 2), // Without the added Message-ID and Date.
                  parsed.values("from"),
                  parsed.fromDomain(),
                  parsed.subject(),
                  parsed.sendingZone(),
                  filter.receivedHeaders()))
          .as("seed %d", seed)
          .isEqualTo(
              List.of(
                  new String(section, ISO_8859_1),
                  kept,
                  expected.values("from"),
                  expected.value("from").flatMap(FromDomain::of),
                  SubjectText.of(expected.value("subject").orElse("")),
                  expected.values("x-sending-zone").stream()
                      .filter(zone -> !zone.isEmpty())
                      .findFirst(),
                  expected.values("received").size()));
      compared += kept.size();
    }
    assertThat(compared).isGreaterThan(5_000);
  }

  private static String generate(Random random) {
    StringBuilder content = new StringBuilder();
    for (int lines = random.nextInt(8); lines > 0; lines--) {
      content.append(NAMES.get(random.nextInt(NAMES.size())));
      content.append(COLONS.get(random.nextInt(COLONS.size())));
      for (int pieces = random.nextInt(4); pieces > 0; pieces--) {
        content.append(VALUES.get(random.nextInt(VALUES.size())));
      }
      content.append("\r\n");
    }
    return content.toString();
  }
}
