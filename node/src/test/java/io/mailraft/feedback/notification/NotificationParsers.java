package io.mailraft.feedback.notification;

import io.mailraft.api.log.NotificationKind;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.api.stored.StoredDelivery;
import io.mailraft.mail.smtp.DsnOptions;

/** Calls the parsers of this package for the list in {@code ForeignParsers}. */
public final class NotificationParsers {
  private NotificationParsers() {}

  /** Writes the status of a delivery that a remote host has refused with the reply. */
  public static Object status(String reply) {
    StoredDelivery delivery =
        StoredDelivery.newBuilder()
            .setState(DeliveryState.END_BOUNCED)
            .setAddress("a@example.com")
            .setOriginal(DsnOptions.originalRecipient(reply).orElse(""))
            .setReply(reply)
            .build();
    return Explanation.of(delivery, "postmaster@example.com")
        + NotificationStatus.of(NotificationKind.FAILED, delivery, true);
  }
}
