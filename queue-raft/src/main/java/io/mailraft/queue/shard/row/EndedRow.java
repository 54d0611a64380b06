package io.mailraft.queue.shard.row;

import com.google.common.hash.Hashing;
import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.NotificationRef;
import io.mailraft.api.stored.StoredMessage;
import io.mailraft.queue.model.MessageId;
import io.mailraft.replication.raft.Rows;

/**
 * Value of the row of an ended message. It omits data that only delivery needs, above all the DKIM
 * keys. After the timeline was removed, it contains only the time at which the message ended, and a
 * fingerprint.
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

  /** Returns the row that stays after the timeline was removed, at this format level. */
  public static StoredMessage bare(StoredMessage ended, int level) {
    StoredMessage.Builder bare = StoredMessage.newBuilder().setEndedMillis(ended.getEndedMillis());
    if (level >= 2) {
      bare.setFingerprint(fingerprint(ended.getEnvelope(), ended.getBodyBytes()));
    }
    return bare.build();
  }

  /**
   * Returns the hash by which a shard tells a repeated record from another message with the same
   * id. It is stored, so its definition must not change.
   */
  public static long fingerprint(Envelope envelope, long bodyBytes) {
    NotificationRef notification = envelope.getNotification();
    return Hashing.murmur3_128()
        .newHasher()
        .putLong(envelope.getAcceptedMillis())
        .putLong(bodyBytes)
        .putBytes(notification.getId().asReadOnlyByteBuffer())
        .putInt(notification.getKindValue())
        .putInt(notification.getFirstSeq())
        .hash()
        .asLong();
  }

  /** Returns whether the timeline of the message was removed. */
  public static boolean isBare(StoredMessage ended) {
    return !ended.hasEnvelope();
  }

  public static StoredMessage parse(MessageId id, byte[] row) {
    return Rows.parse(StoredMessage.parser(), row, "row of ended message", id);
  }
}
