package io.mailraft.mail.address;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.testkit.ThreadCost;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class AddressFieldEditorTest {
  private static Optional<String> replacement(String address) {
    return switch (address) {
      case "root@web01.internal", "root", "\"ro ot\"@web01.internal" ->
          Optional.of("ops@example.com");
      default -> Optional.empty();
    };
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '^',
      textBlock =
          """
          root@web01.internal                                   | ops@example.com
          root (Cron Daemon)                                    | ops@example.com (Cron Daemon)
          Root <root@web01.internal>                            | Root <ops@example.com>
          "Root, \\"the\\" <a@b>" <root@web01.internal> (on :)) | "Root, \\"the\\" <a@b>" <ops@example.com> (on :))
          =?UTF-8?Q?B=C3=BCro,_a?= <root@web01.internal>        | =?UTF-8?Q?B=C3=BCro,_a?= <ops@example.com>
          a@b.example, root@web01.internal , c@d.example        | a@b.example, ops@example.com , c@d.example
          Ops: root@web01.internal, A <a@b.example>;, root      | Ops: ops@example.com, A <a@b.example>;, ops@example.com
          undisclosed-recipients:;                              | undisclosed-recipients:;
          a@b.example,c@d.example;e@f.example                   | a@b.example,c@d.example;e@f.example
          a@b.example,root@web01.internal,c@d.example           | a@b.example,ops@example.com,c@d.example
          <@relay.example,@b.example:root@web01.internal>       | <@relay.example,@b.example:ops@example.com>
          (root) root @ (the) web01 . internal (x)              | (root) ops@example.com (the) (x)
          "ro ot"@web01.internal                                | ops@example.com
          Cron Job root@web01.internal                          | Cron Job ops@example.com
          < root@web01.internal >                               | < ops@example.com >
          "root@web01.internal" <a@b.example>                   | "root@web01.internal" <a@b.example>
          Jörg (Büro) <root@web01.internal>                     | Jörg (Büro) <ops@example.com>
          """)
  void only_the_address_changes(String value, String expected) {
    assertThat(AddressFieldEditor.replace(value, AddressFieldEditorTest::replacement))
        .isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "\"root <root@web01.internal>",
        "(root <root@web01.internal>",
        "root <root@web01.internal",
        "Root Server",
        "R. Root",
        "=?UTF-8?Q?root?=",
        ")root@web01.internal"
      })
  void invalid_values_and_names_without_address_stay(String value) {
    assertThat(AddressFieldEditor.replace(value, AddressFieldEditorTest::replacement))
        .isEqualTo(value);
  }

  @Test
  void the_part_before_an_error_is_changed() {
    assertThat(
            AddressFieldEditor.replace(
                "root, \"a <root@web01.internal>", AddressFieldEditorTest::replacement))
        .isEqualTo("ops@example.com, \"a <root@web01.internal>");
  }

  @Test
  void each_address_is_found_once() {
    List<String> found = new CopyOnWriteArrayList<>();
    String value = "a@b.example, G: <c@d.example>, \"x\"@e.example;, f@[192.0.2.1]; g";
    assertThat(
            AddressFieldEditor.replace(
                value,
                address -> {
                  found.add(address);
                  return Optional.empty();
                }))
        .isEqualTo(value);
    assertThat(found)
        .containsExactly("a@b.example", "c@d.example", "\"x\"@e.example", "f@[192.0.2.1]", "g");
  }

  @Test
  void a_long_field_takes_little_time() throws Exception {
    String value = "a. ".repeat(300_000);
    ThreadCost cost =
        ThreadCost.of(() ->
            assertThat(AddressFieldEditor.replace(value, AddressFieldEditorTest::replacement))
                .isEqualTo(value));
    assertThat(cost.cpuTime()).isLessThan(Duration.ofSeconds(5));
  }
}
