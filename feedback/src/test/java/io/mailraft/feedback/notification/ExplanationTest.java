package io.mailraft.feedback.notification;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.api.log.ReplyCategory;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.StoredDelivery;
import org.junit.jupiter.api.Test;

class ExplanationTest {
  private static String reason(String reply, String host, ReplyCategory category) {
    StoredDelivery delivery =
        StoredDelivery.newBuilder()
            .setState(DeliveryState.END_BOUNCED)
            .setReply(reply)
            .setHost(host)
            .setCategory(category)
            .build();
    return Explanation.of(delivery, "postmaster@example.com").reason();
  }

  @Test
  void mail_that_an_operator_bounced_has_the_text_of_the_operator() {
    ReplyCategory none = ReplyCategory.REPLY_CATEGORY_UNSPECIFIED;
    assertThat(reason("554 5.7.1 This domain has closed", "", none))
        .isEqualTo("An administrator returned the message: This domain has closed.");
    assertThat(reason("554 5.7.1 Not wanted!", "", none))
        .isEqualTo("An administrator returned the message: Not wanted!");
    assertThat(reason("550 5.1.1 No such user", "mx.example.net", ReplyCategory.RECIPIENT_UNKNOWN))
        .isEqualTo("This address does not exist.");
  }
}
