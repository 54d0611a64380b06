package io.mailraft.api;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import io.mailraft.api.backup.BackupHeader;
import io.mailraft.api.backup.BackupRecord;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Arrays;

/** Reader of the records of a backup file. Not thread-safe. */
public final class BackupReader implements AutoCloseable {
  /** Larger than each record: a cluster document has up to 7 MiB. */
  private static final int RECORD_BYTES_MAX = 32 << 20;

  private final Path file;
  private final InputStream in;
  private final MessageDigest hash = BackupEncoder.sha256();
  private long position;

  /**
   * Begins to read a file.
   *
   * @param content decrypted content of the file; this reader closes it
   * @throws IOException if the file cannot be read, or is not a backup of a known format
   */
  public BackupReader(Path file, InputStream content) throws IOException {
    this.file = file;
    this.in = new BufferedInputStream(content, 1 << 16);
    try {
      byte[] magic = in.readNBytes(BackupEncoder.MAGIC.length());
      String text = new String(magic, US_ASCII);
      if (!text.equals(BackupEncoder.MAGIC)) {
        throw new IOException(refusal(text));
      }
      hash.update(magic);
      position = magic.length;
    } catch (IOException e) {
      in.close();
      throw e;
    }
  }

  /** Returns why a file with this start cannot be read. */
  private String refusal(String start) {
    String line = start.lines().findFirst().orElse("");
    String number =
        line.startsWith(BackupEncoder.MAGIC_START)
            ? line.substring(BackupEncoder.MAGIC_START.length())
            : "";
    boolean isNumber = !number.isEmpty() && number.chars().allMatch(Character::isDigit);
    return !isNumber || Integer.parseInt(number) == Baseline.NUMBER
        ? file + " is not a backup of Mailraft"
        : Baseline.mismatch(file, Integer.parseInt(number))
            + "; restore it with the build that wrote it";
  }

  /** Reads the first record. */
  public BackupHeader header() throws IOException {
    BackupRecord record = next();
    if (!record.hasHeader()) {
      throw damaged("the header is missing");
    }
    return record.getHeader();
  }

  /**
   * Reads the next record. Must not be called after the last one, which has an end.
   *
   * @throws IOException if the file is incomplete or damaged
   */
  public BackupRecord next() throws IOException {
    int first = in.read();
    if (first < 0) {
      throw damaged("the file is incomplete");
    }
    byte[] content;
    BackupRecord record;
    int length;
    try {
      length = CodedInputStream.readRawVarint32(first, in);
      if (length < 0 || length > RECORD_BYTES_MAX) {
        throw damaged("invalid length of a record");
      }
      content = in.readNBytes(length);
      if (content.length < length) {
        throw damaged("the file is incomplete");
      }
      record = BackupRecord.parseFrom(content);
    } catch (InvalidProtocolBufferException e) {
      throw damaged(String.valueOf(e.getMessage()));
    }
    // The checksum does not cover the last record.
    if (record.hasEnd()
        && !Arrays.equals(
            content, BackupRecord.newBuilder().setEnd(record.getEnd()).build().toByteArray())) {
      throw damaged("the last record was changed");
    }
    if (record.hasEnd()) {
      if (!Arrays.equals(hash.digest(), record.getEnd().getSha256().toByteArray())) {
        throw damaged("the checksum is wrong");
      }
      if (in.read() >= 0) {
        throw damaged("there is data after its end");
      }
      return record;
    }
    byte[] prefix = prefix(length);
    hash.update(prefix);
    hash.update(content);
    position += prefix.length + length;
    return record;
  }

  private static byte[] prefix(int length) {
    ByteBuffer prefix = ByteBuffer.allocate(5);
    int rest = length;
    while (rest >= 0x80) {
      prefix.put((byte) (rest | 0x80));
      rest >>>= 7;
    }
    prefix.put((byte) rest);
    return Arrays.copyOf(prefix.array(), prefix.position());
  }

  private IOException damaged(String reason) {
    return new IOException("backup " + file + " is damaged after byte " + position + ": " + reason);
  }

  @Override
  public void close() {
    try {
      in.close();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot close " + file, e);
    }
  }
}
