package io.mailraft.queue.query;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Which replies are similar. */
final class ReplyPatternTest {
  @Test
  void addresses_ids_times_and_line_breaks_make_no_difference() {
    assertThat(
            ReplyPattern.of(
                "550-5.1.1 <ada@example.net>: No such user\n550 5.1.1 at example.net. a640c23a-9b.12 [mx1.example.net 2030-01-31T10:00:00Z]",
                "example.net"))
        .isEqualTo(
            ReplyPattern.of(
                "550 5.1.1 <Bob@example.org>: no such user at mail.example.org. 77f1-c.3 [mx27.example.org 2030-02-01T11:30:00Z]",
                "example.org"))
        .isEqualTo("550 5.1.1 no such user at");
  }

  @Test
  void codes_words_and_blocklists_make_a_difference() {
    assertThat(
            Stream.of(
                    "554 5.7.1 [192.0.2.1] blocked using one.example",
                    "554 5.7.1 [192.0.2.1] blocked using two.example",
                    "554 5.7.2 [192.0.2.1] blocked using two.example",
                    "454 5.7.2 [192.0.2.1] blocked using two.example",
                    "421 4.7.0 [TSS04] deferred",
                    "421 4.7.0 [TSS09] deferred",
                    "")
                .map(reply -> ReplyPattern.of(reply, "example.net")))
        .doesNotHaveDuplicates();
  }
}
