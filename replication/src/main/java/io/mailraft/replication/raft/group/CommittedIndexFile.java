package io.mailraft.replication.raft.group;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.Objects.requireNonNull;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.mailraft.runtime.file.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * File {@code log-mark} with an index that was committed and that the replica's log had reached on
 * disk. A log that ends before this index has lost entries.
 *
 * <p>The file is written once a second and at the end, in place and without a sync. A crash can
 * leave an older index, which is still valid, because committed entries are never removed. Without
 * a readable file, the end of the log is not checked.
 */
public final class CommittedIndexFile {
  private static final Logger LOG = LoggerFactory.getLogger(CommittedIndexFile.class);
  private static final Pattern FORM = Pattern.compile("([0-9a-f]{8}) index=(\\d{1,19})\\s*");
  private static final int BYTES = 40;

  private final Path file;
  private long savedIndex;

  /**
   * Reads the file of a replica.
   *
   * @param group directory of the replica
   * @throws IOException if the file exists and cannot be read
   */
  public CommittedIndexFile(Path group) throws IOException {
    this.file = group.resolve("log-mark");
    this.savedIndex = Files.exists(file) ? read() : -1;
  }

  private long read() throws IOException {
    Matcher matcher = FORM.matcher(new String(DurableFiles.read(file), US_ASCII));
    if (matcher.matches()) {
      long index = Long.parseLong(matcher.group(2));
      if (requireNonNull(matcher.group(1)).equals(checksum(index))) {
        return index;
      }
    }
    LOG.warn("cannot read committed index, skipping the check for lost log entries file={}", file);
    return -1;
  }

  /** Returns the index; -1 if there is none. */
  public synchronized long index() {
    return savedIndex;
  }

  /** Writes an index, if it is higher than the previous one. */
  synchronized void advance(long index) throws IOException {
    if (index <= savedIndex) {
      return;
    }
    String text = checksum(index) + " index=" + index;
    byte[] bytes = (text + " ".repeat(BYTES - text.length() - 1) + "\n").getBytes(US_ASCII);
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      channel.write(ByteBuffer.wrap(bytes), 0);
    }
    savedIndex = index;
  }

  private static String checksum(long index) {
    CRC32C crc = new CRC32C();
    crc.update(ByteBuffer.allocate(Long.BYTES).putLong(index).flip());
    return "%08x".formatted(crc.getValue());
  }
}
