package io.mailraft.mail.header;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.mail.syntax.HeaderEncoder;
import io.mailraft.testkit.ThreadCost;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/** Line breaks and comments in the values of header fields. */
class HeaderTextTest {
  private static final int CHARS_MAX = 64 << 10;

  @Test
  void line_breaks_and_the_spaces_around_them_become_one_space() throws Exception {
    assertThat(HeaderEncoder.text("a", "a \t\r\n\t b\u2028c\u0000  d\n \ne", CHARS_MAX))
        .isEqualTo("a b c  d  e");
  }

  @Test
  void i13_spaces_before_a_control_character_take_little_time() throws Exception {
    String value = " ".repeat(60_000) + "a\n";
    assertThat(ThreadCost.of(() -> HeaderEncoder.text("a", value, CHARS_MAX)).cpuTime())
        .isLessThan(Duration.ofSeconds(1));
  }

  @Test
  void the_name_of_the_time_zone_is_ignored() {
    assertThat(MessageDate.instant("Sat, 31 Jan 2026 13:00:00 +0100  (CET)"))
        .contains(Instant.parse("2026-01-31T12:00:00Z"));
    assertThat(MessageDate.instant("Sat, 31 Jan 2026 13:00:00 +0100 (CET))")).isEmpty();
  }

  @Test
  void i13_spaces_in_a_date_take_little_time() throws Exception {
    String value = "1" + " ".repeat(60_000) + "1";
    assertThat(ThreadCost.of(() -> MessageDate.instant(value)).cpuTime())
        .isLessThan(Duration.ofSeconds(1));
  }
}
