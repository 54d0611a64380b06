package io.mailraft.api;

import com.google.protobuf.ByteString;
import io.mailraft.api.backup.BackupEnd;
import io.mailraft.api.backup.BackupRecord;
import java.io.IOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.function.Function;

/** Encoder of the content of a backup file, whose format is in {@code backup.proto}. */
public final class BackupEncoder {
  static final String MAGIC_START = "mailraft backup ";

  /** First line of a file. */
  static final String MAGIC = MAGIC_START + Baseline.NUMBER + "\n";

  private final MessageDigest hash = sha256();
  private ByteString.Output buffer = ByteString.newOutput();

  public BackupEncoder() {
    append(ByteString.copyFromUtf8(MAGIC));
  }

  /** Returns a new hash function, that of the checksum. */
  public static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  private void append(ByteString bytes) {
    hash.update(bytes.asReadOnlyByteBuffer());
    try {
      bytes.writeTo(buffer);
    } catch (IOException e) {
      throw new IllegalStateException("a buffer in memory has no I/O errors", e);
    }
  }

  /** Adds a record. */
  public void add(BackupRecord record) {
    append(framed(record));
  }

  /**
   * Adds the last record, with the hash of all others.
   *
   * @param mac returns the authentication code of the last record
   */
  public void end(BackupEnd end, Function<BackupEnd, ByteString> mac) {
    ByteString sha256 = ByteString.copyFrom(hash.digest());
    BackupEnd hashed = end.toBuilder().setSha256(sha256).build();
    append(
        framed(
            BackupRecord.newBuilder()
                .setEnd(hashed.toBuilder().setMac(mac.apply(hashed)))
                .build()));
  }

  private static ByteString framed(BackupRecord record) {
    ByteString.Output framed = ByteString.newOutput();
    try {
      record.writeDelimitedTo(framed);
    } catch (IOException e) {
      throw new IllegalStateException("a buffer in memory has no I/O errors", e);
    }
    return framed.toByteString();
  }

  /** Returns the number of bytes that {@link #take} would return. */
  public int size() {
    return buffer.size();
  }

  /** Returns the encoded bytes since the last call. */
  public ByteString take() {
    ByteString taken = buffer.toByteString();
    buffer = ByteString.newOutput();
    return taken;
  }
}
