package io.mailraft.policy.suppression;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.api.admin.Suppression;
import io.mailraft.api.suppression.InvalidFileException;
import io.mailraft.api.suppression.SuppressionFileReader;
import io.mailraft.config.value.Dates;
import io.mailraft.config.value.ListNames;
import io.mailraft.queue.model.SuppressionEntry;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Suppression lists as other services export them, and as people save and type them. */
class SuppressionFilesTest {
  private static final String BOUNCE = "ada@example.com " + SuppressionEntry.BOUNCE;
  private static final String COMPLAINT = "ada@example.com " + SuppressionEntry.COMPLAINT;
  private static final String UNSUBSCRIBED = "ada@example.com " + SuppressionEntry.UNSUBSCRIBED;
  private static final long TIME = Instant.parse("2024-01-11T10:00:00Z").toEpochMilli();

  private static List<SuppressionFileReader.Line> lines(byte[] file, String reason)
      throws IOException {
    return lines(
        file,
        Suppression.newBuilder().setAccount("shop").setReason(reason).setSource("import").build());
  }

  private static List<SuppressionFileReader.Line> lines(byte[] file, Suppression defaults)
      throws IOException {
    try (SuppressionFileReader reader =
        new SuppressionFileReader(
            new ByteArrayInputStream(file), defaults, Dates::exportedMillis, ListNames::ofTag)) {
      return reader.next(Integer.MAX_VALUE);
    }
  }

  /** Returns "ADDRESS REASON LIST" for each entry, and "LINE: PROBLEM" for each problem. */
  private static List<String> read(byte[] file) throws IOException {
    return lines(file, "").stream()
        .map(line ->
            line.problem().isEmpty()
                ? Stream.of(
                        line.entry().getAddress(), line.entry().getReason(), line.entry().getList())
                    .filter(text -> !text.isEmpty())
                    .collect(Collectors.joining(" "))
                : line.line() + ": " + line.problem())
        .toList();
  }

  private static List<String> read(String file) throws IOException {
    return read(file.getBytes(UTF_8));
  }

  static Stream<Arguments> exports() {
    String mailgun = "\"Thu, 11 Jan 2024 10:00:00 UTC\"";
    String iso = "2024-01-11T10:00:00+00:00";
    return Stream.of(
        Arguments.of(
            "address,code,error,created_at\nada@example.com,550,No user," + mailgun, BOUNCE),
        Arguments.of("address,created_at\nada@example.com," + mailgun, COMPLAINT),
        Arguments.of("address,created_at,note\nada@example.com," + mailgun + ",x", COMPLAINT),
        Arguments.of(
            "note,address,tags,created_at\nx,ada@example.com,weekly," + mailgun,
            UNSUBSCRIBED + " weekly"),
        Arguments.of("address,tags,created_at\nada@example.com,*," + mailgun, UNSUBSCRIBED),
        Arguments.of(
            "address,tags,created_at\nada@example.com,Weekly," + mailgun, UNSUBSCRIBED + " weekly"),
        Arguments.of(
            "{'items': [{'address': 'ada@example.com', 'tags': ['weekly'], 'created_at': %s}], 'paging': {'next': 'x'}}"
                .formatted(mailgun)
                .replace('\'', '"'),
            UNSUBSCRIBED + " weekly"),
        Arguments.of("EmailAddress,Reason,LastUpdateTime\nada@example.com,BOUNCE," + iso, BOUNCE),
        Arguments.of(
            "SUPPRESSEDDESTINATIONSUMMARIES\tada@example.com\t" + iso + "\tCOMPLAINT", COMPLAINT),
        Arguments.of(
            "{'SuppressedDestinationSummaries': [{'EmailAddress': 'ada@example.com', 'Reason': 'COMPLAINT', 'LastUpdateTime': 1704967200.0}]}"
                .replace('\'', '"'),
            COMPLAINT),
        Arguments.of(
            "status,reason,email,created\n5.1.1,\"550 %s\r\n<ada@example.com>\",ada@example.com,1704967200"
                .formatted("long ".repeat(100)),
            BOUNCE),
        Arguments.of("ip,email,created\n192.0.2.1,ada@example.com,1704967200", COMPLAINT),
        Arguments.of("email,created\nada@example.com,1704967200", UNSUBSCRIBED),
        Arguments.of(
            "email,group_id,group_name,created_at\nada@example.com,7,Offers,1704967200",
            UNSUBSCRIBED + " offers"),
        Arguments.of(
            "Email Address,Suppression Reason,Origin,Created At\nada@example.com,SpamComplaint,Recipient,"
                + iso,
            COMPLAINT),
        Arguments.of(
            "{'Suppressions': [{'EmailAddress': 'ada@example.com', 'SuppressionReason': 'ManualSuppression', 'Origin': 'Recipient', 'CreatedAt': '%s'}]}"
                .formatted(iso)
                .replace('\'', '"'),
            UNSUBSCRIBED));
  }

  @ParameterizedTest
  @MethodSource("exports")
  void an_export_keeps_the_kind_the_list_and_the_time_of_its_entry(String file, String entry)
      throws IOException {
    for (byte[] saved :
        List.of(
            file.getBytes(UTF_8),
            ("\uFEFF" + file + "\r\n").getBytes(UTF_8),
            ("\uFEFF" + file + "\r\n").getBytes(UTF_16LE))) {
      assertThat(read(saved)).containsExactly(entry);
      Suppression read = lines(saved, "").getFirst().entry();
      assertThat(read.getSinceMillis()).isEqualTo(TIME);
      assertThat(read.getSource())
          .hasSizeLessThanOrEqualTo(SuppressionList.TEXT_CHARS_MAX)
          .doesNotContain("\n");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "\uFEFF\"email\",\"reason\"\r\n\"ada@example.com\",\"complaint\"\r\n",
        "#TYPE System.Management.Automation.PSCustomObject\r\n\"Email\",\"Reason\"\r\nada@example.com,COMPLAINT",
        "sep=;\rName;E-Mail;Reason\rDoe, Ada;ada@example.com;Complaint\r;;\r",
        "Export for root@example.com, January\n\n,\n EMAIL \t REASON \n\u00a0ada@example.com \tcomplaint\n",
        "address|email|status|created\nMain Street 1|mailto:ada@example.com|complained|01/02/2024",
        "email,tags,reason\nAda <ada@example.com>,vip,complaint\nemail,tags,reason\n",
        "Ada;ada@example.com;COMPLAINT",
        "ada@example.com,COMPLAINT"
      })
  void separators_titles_and_informative_columns_change_nothing(String file) throws IOException {
    assertThat(read(file)).containsExactly(COMPLAINT);
  }

  @Test
  void only_the_tags_of_mailgun_limit_an_entry_to_lists() throws IOException {
    assertThat(read("address,tags\nada@example.com,\"weekly, Spring Sale\""))
        .containsExactly(
            UNSUBSCRIBED + " weekly", UNSUBSCRIBED + " " + ListNames.ofTag("spring sale"));
    assertThat(read("address,tags\nada@example.com,\"weekly,*\"")).containsExactly(UNSUBSCRIBED);
    assertThat(read("name,address,tags\nAda,ada@example.com,vip"))
        .containsExactly("ada@example.com");
  }

  @Test
  void a_tag_in_json_stays_whole() throws IOException {
    assertThat(read("[{\"address\": \"ada@example.com\", \"tags\": [\"[sale], spring\"]}]"))
        .containsExactly(UNSUBSCRIBED + " " + ListNames.ofTag("[sale], spring"));
  }

  @Test
  void an_unsubscription_from_a_tag_needs_an_account() throws IOException {
    byte[] file = "address,tags\nada@example.com,weekly\nbob@example.com,*".getBytes(UTF_8);
    assertThat(lines(file, Suppression.getDefaultInstance()))
        .extracting(SuppressionFileReader.Line::problem)
        .containsExactly(
            "has left a tag or group, and each account has its own; name the account", "");
  }

  @Test
  void a_value_is_not_taken_for_the_name_of_a_column() throws IOException {
    assertThat(
            read(
                "email,reason,origin\nold.example,SpamComplaint,Recipient\nada@example.com,SpamComplaint,Recipient"))
        .containsExactly("old.example complaint", COMPLAINT);
  }

  @Test
  void a_given_reason_replaces_only_one_that_was_derived_from_the_columns() throws IOException {
    String file = "email,created\nada@example.com,1704967200\nemail,reason\nbob@example.com,BOUNCE";
    assertThat(lines(file.getBytes(UTF_8), "complaint"))
        .extracting(line -> line.entry().getReason())
        .containsExactly(SuppressionEntry.COMPLAINT, SuppressionEntry.BOUNCE);
  }

  @Test
  void no_line_is_lost_without_a_report() throws IOException {
    assertThat(read("ada@example.com,bob@example.com\n@old.example\nAda,ada@example.com"))
        .containsExactly(
            "1: is one of several addresses in its line; write one per line",
            "old.example",
            "ada@example.com");
    assertThat(read("email\nada@example.com,bob@example.com"))
        .singleElement()
        .asString()
        .startsWith("2: is one of several");
    assertThat(read("a.example,b.example"))
        .singleElement()
        .asString()
        .startsWith("1: is one of several");
    assertThatThrownBy(
            () -> read("{\"tags\": [\"news.example\"], \"address\": \"ada@example.com\"}"))
        .hasMessageContaining("must be in a list");
    assertThat(read("email,note\nada@example.com,\"open\nbob@example.com,x\n"))
        .containsExactly("2: has a quote without an end, which hides the next lines");
    assertThat(read("email,until\nada@example.com,01/02/2030\n,2030-01-31"))
        .containsExactly(
            "2: has an end that is no time such as 2026-01-31T12:00:00Z", "3: has no address");
    String page =
        "{\"Suppressed\": [{\"EmailAddress\": \"ada@example.com\"}], \"NextToken\": \"x\"}\n";
    assertThat(read(page)).last().asString().contains("further pages");
    assertThat(read(page + "{\"Suppressed\": []}")).containsExactly("ada@example.com");
  }

  @Test
  void a_wrong_encoding_is_named() throws IOException {
    assertThat(read("email,note\njürgen@example.com,x\nada@example.com,für".getBytes(ISO_8859_1)))
        .containsExactly(
            "2: has bytes that are not UTF-8; save the file as \"CSV UTF-8\"", "ada@example.com");
    assertThatThrownBy(() -> read("email\nada@example.com".getBytes(UTF_16LE)))
        .isInstanceOf(InvalidFileException.class)
        .hasMessageContaining("not UTF-8");
    assertThatThrownBy(() -> read("[{\"email\": \"jürgen@example.com\"}]".getBytes(ISO_8859_1)))
        .isInstanceOf(InvalidFileException.class)
        .hasMessageContaining("UTF-8");
  }
}
