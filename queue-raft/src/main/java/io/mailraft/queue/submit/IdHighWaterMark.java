package io.mailraft.queue.submit;

import io.mailraft.runtime.file.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * High-water mark of the message ids of this node, in the file {@code ids}: a Unix time in
 * milliseconds that no id has reached.
 *
 * <p>A missing or damaged file is replaced. The ids then continue {@link #SKIPPED_MILLIS} after the
 * clock and after the time of everything that is stored, because the ids of the last process can be
 * ahead of both.
 *
 * <p>An old copy of the disk has a mark from which another process has already continued. So each
 * process begins at a random distance from the mark. If an id still repeats, its shard refuses the
 * message temporarily.
 *
 * <p><b>Crash.</b> {@link #move} writes and syncs a second file, renames it, and syncs the
 * directory. A crash leaves the old mark or the new one.
 */
public final class IdHighWaterMark {
  private static final Logger LOG = LoggerFactory.getLogger(IdHighWaterMark.class);

  /** Ids are ahead of the clock by a minute for each of several restarts in quick succession. */
  static final long SKIPPED_MILLIS = 600_000;

  /** Limit of the random distance. It is small, because the order of the queue follows the ids. */
  static final long SPREAD_MILLIS = 10_000;

  /** Ids have room for 43 bits of milliseconds. */
  private static final long MILLIS_MAX = (1L << 43) - 1;

  private final Path file;
  private long millis;
  private final boolean lost;

  private IdHighWaterMark(Path file, long millis, boolean lost) {
    this.file = file;
    this.millis = millis;
    this.lost = lost;
  }

  /**
   * Reads the file, or creates it.
   *
   * @param used whether the data directory was used before; the file must then exist
   * @throws IOException if the file cannot be read or created
   */
  public static IdHighWaterMark open(Path file, boolean used) throws IOException {
    if (Files.exists(file)) {
      byte[] bytes = DurableFiles.read(file);
      long millis = bytes.length == Long.BYTES ? ByteBuffer.wrap(bytes).getLong() : 0;
      if (millis > 0 && millis <= MILLIS_MAX) {
        return new IdHighWaterMark(file, millis, false);
      }
    } else if (!used) {
      IdHighWaterMark made = new IdHighWaterMark(file, 0, false);
      made.move(1); // Not the time of day, which can be wrong before the node has joined.
      return made;
    }
    LOG.warn(
        "high-water mark of message ids replaced, ids continue ahead of the clock file={}"
            + " cause={} minutes={}",
        file,
        Files.exists(file) ? "damaged" : "missing",
        SKIPPED_MILLIS / 60_000);
    return new IdHighWaterMark(file, 0, true);
  }

  /**
   * Returns a millisecond at or after the mark, from which a process continues.
   *
   * @param knownMillis current time, or the time of the newest stored entry if that is later
   */
  synchronized long startMillis(long knownMillis) {
    long unused = lost ? Math.max(millis, knownMillis + SKIPPED_MILLIS) : millis;
    return unused + ThreadLocalRandom.current().nextLong(SPREAD_MILLIS);
  }

  /** Returns the millisecond that no id may reach before the mark is moved. */
  synchronized long millis() {
    return millis;
  }

  /**
   * Moves the mark. On return it is on disk.
   *
   * @throws IOException if the new mark could not be written; the old mark is then still valid
   */
  void move(long toMillis) throws IOException {
    DurableFiles.replace(file, ByteBuffer.allocate(Long.BYTES).putLong(toMillis).flip());
    synchronized (this) {
      millis = toMillis;
    }
  }
}
