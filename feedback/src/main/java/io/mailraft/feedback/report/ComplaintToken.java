package io.mailraft.feedback.report;

import io.mailraft.api.log.Envelope;
import io.mailraft.delivery.Claim;
import io.mailraft.policy.suppression.SuppressionAccounts;
import io.mailraft.queue.model.ListedDelivery;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.MessageOwner;
import io.mailraft.queue.model.MessageSummary;
import io.mailraft.security.secrets.SealedFields;
import java.util.List;
import java.util.Optional;

/**
 * Part of the identifier of a delivery with all that a complaint needs. So an account cannot get
 * rid of complaints by filling the history until its timelines are deleted.
 *
 * @param owned whether the account owns the message; false for a user whom a trusted client named
 * @param account id of the account in the suppression list; empty if none
 * @param ofList whether the message is mail of a list
 * @param senderDomain domain of the From field; empty if there is none
 */
record ComplaintToken(
    MessageId message,
    int seq,
    boolean owned,
    String account,
    boolean ofList,
    String recipient,
    String senderDomain,
    String zone) {
  private static final int FIELDS = 8;

  static ComplaintToken of(Claim claim) {
    return new ComplaintToken(
        MessageId.parse(claim.messageId()),
        claim.seq(),
        !claim.flow().sender().owner().isEmpty(),
        SuppressionAccounts.of(claim),
        claim.message().list().isPresent(),
        claim.recipient(),
        claim.flow().sender().domain(),
        claim.zone());
  }

  static ComplaintToken of(MessageSummary message, ListedDelivery delivery) {
    Envelope envelope = message.envelope();
    return new ComplaintToken(
        message.id(),
        delivery.seq(),
        MessageOwner.of(envelope).isPresent(),
        SuppressionAccounts.of(envelope),
        envelope.getListFields() || !envelope.getUnsubscribeList().isEmpty(),
        delivery.delivery().getAddress(),
        envelope.getSenderDomain(),
        delivery.delivery().getZone());
  }

  String seal(byte[] key) {
    return SealedFields.seal(
        List.of(
            message.toString(),
            Integer.toString(seq),
            owned ? "1" : "",
            ofList ? "1" : "",
            recipient,
            senderDomain,
            zone,
            account),
        key);
  }

  /** Returns the token in a text; empty if it was not sealed with this key. */
  static Optional<ComplaintToken> open(String text, byte[] key) {
    return SealedFields.open(text, FIELDS, key)
        .map(fields ->
            new ComplaintToken(
                MessageId.parse(fields.get(0)),
                Integer.parseInt(fields.get(1)),
                !fields.get(2).isEmpty(),
                fields.get(7),
                !fields.get(3).isEmpty(),
                fields.get(4),
                fields.get(5),
                fields.get(6)));
  }
}
