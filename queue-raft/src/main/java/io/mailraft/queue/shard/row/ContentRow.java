package io.mailraft.queue.shard.row;

import com.google.protobuf.ByteString;
import io.mailraft.queue.model.MessageId;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * Value of a content row: the chunk, followed by a CRC32C over the message id, the number of the
 * chunk and its bytes. The checksum detects chunks that were changed, truncated or stored under
 * another key, whatever the cause.
 */
public final class ContentRow {
  private static final int CRC_BYTES = 4;

  private ContentRow() {}

  public static byte[] of(MessageId id, int chunk, ByteString content) {
    byte[] row = new byte[content.size() + CRC_BYTES];
    content.copyTo(row, 0);
    ByteBuffer.wrap(row).putInt(content.size(), checksum(id, chunk, row));
    return row;
  }

  /** Returns the chunk; empty if the checksum does not match. */
  public static Optional<byte[]> content(MessageId id, int chunk, byte[] row) {
    int length = row.length - CRC_BYTES;
    if (length < 0 || ByteBuffer.wrap(row).getInt(length) != checksum(id, chunk, row)) {
      return Optional.empty();
    }
    return Optional.of(Arrays.copyOf(row, length));
  }

  private static int checksum(MessageId id, int chunk, byte[] row) {
    CRC32C crc = new CRC32C();
    crc.update(ShardKeys.body(id, chunk));
    crc.update(row, 0, row.length - CRC_BYTES);
    return (int) crc.getValue();
  }
}
