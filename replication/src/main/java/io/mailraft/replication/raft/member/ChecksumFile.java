package io.mailraft.replication.raft.member;

import com.google.protobuf.ByteString;
import io.mailraft.replication.store.CorruptStoreException;
import io.mailraft.runtime.file.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.zip.CRC32C;

/** Small file with the CRC32C of its content at the start. */
final class ChecksumFile {
  private ChecksumFile() {}

  /**
   * Returns the content; empty if the file is missing.
   *
   * @throws CorruptStoreException if the checksum is wrong
   */
  static Optional<ByteString> read(Path file) throws IOException {
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    byte[] bytes = DurableFiles.read(file);
    if (bytes.length > Integer.BYTES) {
      ByteString value = ByteString.copyFrom(bytes, Integer.BYTES, bytes.length - Integer.BYTES);
      if (ByteBuffer.wrap(bytes).getInt() == checksum(value)) {
        return Optional.of(value);
      }
    }
    throw new CorruptStoreException(file, "wrong checksum");
  }

  /** Replaces the file. On return it is on disk. */
  static void write(Path file, ByteString value) throws IOException {
    ByteBuffer content = ByteBuffer.allocate(Integer.BYTES + value.size());
    content.putInt(checksum(value));
    value.copyTo(content);
    DurableFiles.replace(file, content.flip());
  }

  private static int checksum(ByteString value) {
    CRC32C crc = new CRC32C();
    crc.update(value.asReadOnlyByteBuffer());
    return (int) crc.getValue();
  }
}
