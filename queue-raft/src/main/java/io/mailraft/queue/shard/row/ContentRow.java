package io.mailraft.queue.shard.row;

import com.google.protobuf.UnsafeByteOperations;
import io.mailraft.queue.model.Chunk;
import io.mailraft.queue.model.MessageId;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * Value of a content row: the bytes of the chunk, one byte that is 1 if they are compressed, and a
 * CRC32C over the message id, the number of the chunk and all these bytes. The checksum detects
 * chunks that were changed, truncated or stored under another key, whatever the cause.
 */
public final class ContentRow {
  private static final int CRC_BYTES = 4;
  private static final int TRAILER_BYTES = 1 + CRC_BYTES;

  private ContentRow() {}

  public static byte[] of(MessageId id, int number, Chunk chunk) {
    int length = chunk.bytes().size();
    byte[] row = new byte[length + TRAILER_BYTES];
    chunk.bytes().copyTo(row, 0);
    row[length] = (byte) (chunk.compressed() ? 1 : 0);
    ByteBuffer.wrap(row).putInt(length + 1, checksum(id, number, row));
    return row;
  }

  /** Returns the chunk, which refers to the row; empty if the checksum does not match. */
  public static Optional<Chunk> chunk(MessageId id, int number, byte[] row) {
    int length = row.length - TRAILER_BYTES;
    if (length < 0 || ByteBuffer.wrap(row).getInt(length + 1) != checksum(id, number, row)) {
      return Optional.empty();
    }
    return Optional.of(
        new Chunk(UnsafeByteOperations.unsafeWrap(row, 0, length), row[length] == 1));
  }

  private static int checksum(MessageId id, int number, byte[] row) {
    CRC32C crc = new CRC32C();
    crc.update(ShardKeys.body(id, number));
    crc.update(row, 0, row.length - CRC_BYTES);
    return (int) crc.getValue();
  }
}
