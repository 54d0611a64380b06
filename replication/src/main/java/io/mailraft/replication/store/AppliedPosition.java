package io.mailraft.replication.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;

/**
 * Position in the log of a group.
 *
 * @param term Raft term of the entry
 * @param index Raft index of the entry; -1 before the first entry
 * @param stampMillis time of the group at this entry: the highest timestamp of a leader so far,
 *     Unix milliseconds
 * @param format format level of the rows; apply must not write newer fields and values
 */
public record AppliedPosition(long term, long index, long stampMillis, FormatLevel format) {
  /** Position before the first entry. */
  public static final AppliedPosition START = new AppliedPosition(0, -1, 0);

  private static final int BYTES_MIN = 4 * Long.BYTES + Integer.BYTES;

  /** Creates a position at format level 0. */
  public AppliedPosition(long term, long index, long stampMillis) {
    this(term, index, stampMillis, FormatLevel.FIRST);
  }

  /** Returns the number of the format level. */
  public int level() {
    return format.number();
  }

  /**
   * Parses the result of {@link #toBytes}.
   *
   * @throws IllegalArgumentException if the length is invalid
   */
  static AppliedPosition of(byte[] value) {
    if (value.length < BYTES_MIN) {
      throw new IllegalArgumentException(
          "an applied position with the invalid length of " + value.length + " bytes");
    }
    ByteBuffer bytes = ByteBuffer.wrap(value);
    return new AppliedPosition(
        bytes.getLong(),
        bytes.getLong(),
        bytes.getLong(),
        new FormatLevel(bytes.getInt(), bytes.getLong(), UTF_8.decode(bytes).toString()));
  }

  /** Returns the form in the database. */
  byte[] toBytes() {
    byte[] version = format.version().getBytes(UTF_8);
    ByteBuffer bytes = ByteBuffer.allocate(BYTES_MIN + version.length);
    bytes.putLong(term).putLong(index).putLong(stampMillis);
    bytes.putInt(format.number()).putLong(format.index()).put(version);
    return bytes.array();
  }
}
