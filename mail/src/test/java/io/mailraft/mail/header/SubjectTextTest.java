package io.mailraft.mail.header;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Decoding of subjects. */
class SubjectTextTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '~',
      value = {
        "Your order ~ Your order",
        "=?UTF-8?B?8J+OiSBQYXJ0eQ==?= ~ 🎉 Party",
        "=?iso-8859-1?Q?Gr=FC=DFe?= =?iso-8859-1?Q?_aus_K=F6ln?= ~ Grüße aus Köln",
        "Re: =?utf-8?q?caf=C3=A9?= today ~ Re: café today",
        "=?x-unknown?q?abc?= ~ =?x-unknown?q?abc?=",
        "=?utf-8?q?a=0D=0AX-Evil=3A_b?= ~ a X-Evil: b",
        "=?utf-8?b?broken ~ =?utf-8?b?broken",
        "a\t  b ~ a b",
      })
  void a_subject_is_decoded(String value, String text) {
    assertThat(SubjectText.of(value)).isEqualTo(text);
  }

  @Test
  void a_long_subject_is_shortened_between_characters() {
    assertThat(SubjectText.of("x".repeat(10_000))).hasSize(SubjectText.CHARS_MAX);
    String emoji = SubjectText.of("x" + "🎉".repeat(200));
    assertThat(emoji).hasSize(SubjectText.CHARS_MAX - 1).endsWith("🎉");
    assertThat(SubjectText.of("")).isEmpty();
  }

  @Test
  void a_subject_of_many_encoded_words_takes_little_time() {
    MailLibrary.configure();
    ThreadMXBean thread = ManagementFactory.getThreadMXBean();
    long start = thread.getCurrentThreadCpuTime();
    for (int i = 0; i < 20; i++) {
      assertThat(SubjectText.of("=?utf-8?q?a?= ".repeat(1_000))).startsWith("aaa");
    }
    // Without the setting, one subject takes more than 200 ms.
    assertThat(Duration.ofNanos(thread.getCurrentThreadCpuTime() - start))
        .isLessThan(Duration.ofSeconds(2));
  }
}
