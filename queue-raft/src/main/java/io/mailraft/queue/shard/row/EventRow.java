package io.mailraft.queue.shard.row;

import io.mailraft.queue.model.MessageId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Row of the event stream, with up to {@link #EVENTS_MAX} events of one log entry. Its value is the
 * timestamp of the entry, followed by a reference to each event that still exists.
 *
 * @param index log index of the entry
 * @param references in the order of their ordinals; not empty
 */
public record EventRow(long index, long stampMillis, List<Reference> references) {
  /** Limits the size of the row that is written again if one of its events is deleted. */
  public static final int EVENTS_MAX = 128;

  private static final int REFERENCE_BYTES = 1 + MessageId.BYTES + Short.BYTES;

  /**
   * Reference to an event.
   *
   * @param ordinal number of the event in its entry
   * @param accountHash {@link #hash} of its account, by which readers skip the events of others
   */
  public record Reference(int ordinal, MessageId message, short accountHash) {}

  /** Returns the hash of the id of an account. Different accounts can have the same. */
  public static short hash(String account) {
    int hash = account.hashCode();
    return (short) (hash ^ (hash >>> 16));
  }

  /** Returns the key of the row that contains an event. */
  public static byte[] key(long index, int ordinal) {
    return ByteBuffer.allocate(Long.BYTES + Integer.BYTES)
        .putLong(index)
        .putInt(ordinal / EVENTS_MAX)
        .array();
  }

  public byte[] key() {
    return key(index, references.getFirst().ordinal());
  }

  public byte[] value() {
    ByteBuffer row = ByteBuffer.allocate(Long.BYTES + references.size() * REFERENCE_BYTES);
    row.putLong(stampMillis);
    for (Reference reference : references) {
      row.put((byte) (reference.ordinal() % EVENTS_MAX))
          .putLong(reference.message().stem())
          .put((byte) reference.message().shard())
          .putShort(reference.accountHash());
    }
    return row.array();
  }

  public static EventRow parse(byte[] key, byte[] value) {
    int first = ByteBuffer.wrap(key).getInt(Long.BYTES) * EVENTS_MAX;
    ByteBuffer row = ByteBuffer.wrap(value);
    long stampMillis = row.getLong();
    List<Reference> references = new ArrayList<>(row.remaining() / REFERENCE_BYTES);
    while (row.hasRemaining()) {
      references.add(
          new Reference(
              first + row.get(), new MessageId(row.getLong(), row.get() & 0xff), row.getShort()));
    }
    return new EventRow(ShardKeys.firstMillis(key), stampMillis, references);
  }

  /** Returns the timestamp in a value. */
  public static long stampMillis(byte[] value) {
    return ByteBuffer.wrap(value).getLong();
  }
}
