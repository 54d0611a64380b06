package io.mailraft.delivery.content;

import io.mailraft.delivery.Claim;
import io.mailraft.delivery.dkim.SigningKey;
import java.io.IOException;
import java.util.List;

/** Selector of the DKIM keys that sign a message. */
@FunctionalInterface
public interface SigningKeySelector {
  /** Signs nothing. */
  SigningKeySelector NONE = claim -> new Selection(List.of(), "no keys");

  /**
   * Keys for a message.
   *
   * @param keys keys, each for one signature
   * @param reason why there are no keys; empty if there are some
   * @param feedbackId value of the field Feedback-ID, which replaces that of the client; empty if
   *     the provider does not sign
   */
  record Selection(List<SigningKey> keys, String reason, String feedbackId) {
    public Selection {
      keys = List.copyOf(keys);
    }

    /** Creates a selection without a key of the provider. */
    public Selection(List<SigningKey> keys, String reason) {
      this(keys, reason, "");
    }
  }

  /**
   * Returns the keys for a message. May block for disk I/O.
   *
   * @throws io.mailraft.mail.mime.UnsendableContentException if the message must not be sent
   *     without a signature
   * @throws IOException if the keys cannot be read now
   */
  Selection select(Claim claim) throws IOException;
}
