package io.mailraft.feedback.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.queue.model.MessageId;
import java.util.Locale;
import org.junit.jupiter.api.Test;

final class ReturnPathTest {
  private static final byte[] KEY = new byte[32];
  private static final ReturnPath PATH =
      new ReturnPath(MessageId.parse("1a2a3b889910000000"), 100_000, 20_870);

  @Test
  void a_signed_local_part_is_short_enough_and_readable_in_any_case() {
    String signed = PATH.sign(KEY);
    assertThat(signed).startsWith("bounce-1a2a3b889910000000-186a0-5186-").hasSizeLessThan(65);
    assertThat(ReturnPath.verify(signed.toUpperCase(Locale.ROOT), KEY)).contains(PATH);
  }

  @Test
  void every_changed_character_is_detected() {
    String signed = PATH.sign(KEY);
    for (int i = 0; i < signed.length(); i++) {
      char other = signed.charAt(i) == '1' ? '2' : '1';
      String changed = signed.substring(0, i) + other + signed.substring(i + 1);
      assertThat(ReturnPath.verify(changed, KEY)).as(changed).isEmpty();
    }
    assertThat(ReturnPath.verify(signed, new byte[] {1})).isEmpty();
    assertThat(ReturnPath.verify("x" + signed, KEY)).isEmpty();
  }
}
