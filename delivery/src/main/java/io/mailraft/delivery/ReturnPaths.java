package io.mailraft.delivery;

import io.mailraft.mail.smtp.SmtpReply;
import java.util.Optional;

/** Source of the envelope senders of attempts. Called on event loops, so it must not block. */
@FunctionalInterface
public interface ReturnPaths {
  /** Name of the header field with the {@link #identifier} of a delivery. */
  String IDENTIFIER_FIELD = "X-Mailraft-Delivery";

  /** All attempts have the envelope sender of the message. */
  ReturnPaths ORIGINAL = _ -> Optional.empty();

  /**
   * Returns the return path that identifies a delivery; empty if the attempt has the envelope
   * sender of the message. A message whose deliveries have their own return paths needs a
   * transaction for each recipient.
   */
  Optional<String> of(Claim claim);

  /**
   * Returns the signed text by which complaints are assigned to a delivery; empty if the cluster
   * receives no reports. It is no address, because reporters mask addresses. Each delivery with an
   * identifier needs a transaction of its own. The field is folded at each space.
   */
  default Optional<String> identifier(Claim claim) {
    return Optional.empty();
  }

  /**
   * Returns the envelope sender that replaces the one of a forwarded message or a notification;
   * empty if it stays. All recipients of the message have the same. A return path of the delivery
   * comes first.
   */
  default Optional<String> replacement(Claim claim) {
    return Optional.empty();
  }

  /** Returns the envelope sender of a transaction that has only this recipient. */
  default String sender(Claim claim) {
    return of(claim).orElseGet(() -> sharedSender(claim));
  }

  /** Returns the envelope sender of a transaction that has further recipients. */
  default String sharedSender(Claim claim) {
    return replacement(claim).orElse(claim.message().sender());
  }

  /** Returns why the envelope sender cannot be determined now; empty if it can. */
  default Optional<SmtpReply> problem(Claim claim) {
    return Optional.empty();
  }
}
