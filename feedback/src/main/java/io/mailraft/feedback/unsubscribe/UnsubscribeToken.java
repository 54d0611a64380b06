package io.mailraft.feedback.unsubscribe;

import io.mailraft.queue.model.MessageId;
import io.mailraft.security.secrets.SealedFields;
import java.util.List;
import java.util.Optional;

/**
 * Content of the URL with which a recipient unsubscribes. It has all that an unsubscription needs,
 * so the cluster stores nothing for a URL.
 *
 * @param lastDay last day of the validity, in days since 1970
 * @param owned whether the account owns the message; false for a user whom a trusted client named
 * @param account id of the account in the suppression list; empty if none
 * @param senderDomain domain of the From field, which the page shows; empty if there is none
 */
record UnsubscribeToken(
    long lastDay,
    MessageId message,
    int seq,
    boolean owned,
    String account,
    String list,
    String recipient,
    String senderDomain) {
  private static final int FIELDS = 8;

  /** Returns the token in characters that need no escapes in a URL. */
  String seal(byte[] key) {
    return SealedFields.seal(
        List.of(
            Long.toString(lastDay),
            message.toString(),
            Integer.toString(seq),
            owned ? "1" : "",
            list,
            recipient,
            senderDomain,
            account),
        key);
  }

  /** Returns the token in a text; empty if it was not sealed with this key. */
  static Optional<UnsubscribeToken> open(String text, byte[] key) {
    return SealedFields.open(text, FIELDS, key)
        .map(fields ->
            new UnsubscribeToken(
                Long.parseLong(fields.get(0)),
                MessageId.parse(fields.get(1)),
                Integer.parseInt(fields.get(2)),
                !fields.get(3).isEmpty(),
                fields.get(7),
                fields.get(4),
                fields.get(5),
                fields.get(6)));
  }
}
