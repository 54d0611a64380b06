package io.mailraft.feedback.notification;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.NotificationKind;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.mail.smtp.DsnOptions;
import org.junit.jupiter.api.Test;

/** Fields from values that hostile clients and hosts have chosen. */
final class NotificationStatusTest {
  private static String status(StoredDelivery.Builder delivery) {
    return NotificationStatus.of(
        NotificationKind.FAILED,
        delivery.setAddress("ada@example.net").setState(DeliveryState.END_BOUNCED).build(),
        true);
  }

  @Test
  void an_original_recipient_with_invalid_characters_neither_fails_nor_adds_a_field() {
    String original =
        DsnOptions.originalRecipient(
                "utf-8;\\x{110000}\\x{D800}\\x{0}\\x{D}\\x{A}Action:\\x{9B}+0D+0A\\x{FC}")
            .orElseThrow();
    assertThat(status(StoredDelivery.newBuilder().setOriginal(original)))
        .startsWith("\r\nOriginal-Recipient: utf-8; ?????Action:???\u00fc\r\nFinal-Recipient: ");
  }

  @Test
  void a_reply_of_one_word_is_divided_into_valid_lines() {
    String status = status(StoredDelivery.newBuilder().setReply("550 " + "x".repeat(999)));
    assertThat(status.lines()).allMatch(line -> line.length() <= 998);
    assertThat(status.replaceAll("\\s", "")).contains("x".repeat(999));
  }
}
