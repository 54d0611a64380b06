package io.mailraft.queue.shard.row;

import io.mailraft.api.log.Envelope;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.raft.Rows;

/**
 * Value of the row of an ended message. It omits data that only delivery needs, above all the DKIM
 * keys. After the timeline was removed, it contains only the time at which the message ended.
 */
public final class EndedRow {
  private EndedRow() {}

  public static StoredMessage of(StoredMessage open, long stampMillis) {
    Envelope.Builder envelope = open.getEnvelope().toBuilder();
    envelope
        .clearBodyHash()
        .clearBodyForm()
        .clearEightBit()
        .clearSmtpUtf8()
        .clearOriginHost()
        .clearDkim();
    return open.toBuilder().setEnvelope(envelope).clearChunks().setEndedMillis(stampMillis).build();
  }

  /** Returns whether the row contains only the time at which the message ended. */
  public static boolean isBare(StoredMessage ended) {
    return !ended.hasEnvelope();
  }

  public static StoredMessage parse(MessageId id, byte[] row) {
    return Rows.parse(StoredMessage.parser(), row, "row of ended message", id);
  }
}
