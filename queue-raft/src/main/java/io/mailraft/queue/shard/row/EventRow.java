package io.mailraft.queue.shard.row;

import io.mailraft.queue.model.MessageId;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Value of a row of the event stream: the timestamp of the entry, followed by the message id of
 * each event. The index of an id is the ordinal of its event.
 */
public final class EventRow {
  private EventRow() {}

  public static byte[] of(long stampMillis, List<MessageId> ids) {
    ByteBuffer row = ByteBuffer.allocate(Long.BYTES + ids.size() * MessageId.BYTES);
    row.putLong(stampMillis);
    ids.forEach(id -> row.putLong(id.stem()).put((byte) id.shard()));
    return row.array();
  }

  public static long stampMillis(byte[] row) {
    return ByteBuffer.wrap(row).getLong();
  }

  public static int size(byte[] row) {
    return (row.length - Long.BYTES) / MessageId.BYTES;
  }

  public static MessageId id(byte[] row, int ordinal) {
    ByteBuffer at = ByteBuffer.wrap(row, Long.BYTES + ordinal * MessageId.BYTES, MessageId.BYTES);
    return new MessageId(at.getLong(), at.get() & 0xff);
  }
}
