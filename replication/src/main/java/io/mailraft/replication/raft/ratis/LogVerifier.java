package io.mailraft.replication.raft.ratis;

import io.mailraft.replication.store.CorruptStoreException;
import io.mailraft.runtime.file.DurableFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifier that reads a replica's whole log before Ratis does, and distinguishes an incomplete end
 * from damage.
 *
 * <p>After a crash, the last entries of the open segment can be incomplete. They were not synced,
 * so this node had not acknowledged them, and they can be removed. Ratis 3.3.1 handles both cases
 * wrongly. It silently ends the log if the file ends inside an entry, or if damage made a length
 * larger. It also accepts a closed segment that ends too early. Both lose acknowledged entries. On
 * the other hand, it does not start after a usual incomplete write, in which some sectors are
 * missing.
 *
 * <p>The difference is in the sectors, which disks write completely or not at all. The missing
 * sectors of an incomplete write contain zeros, because the file was filled with zeros before.
 * Anything else is damage. If an entry's length extends over a later entry, or beyond the end of a
 * file with later entries, the length is damaged. In any case, the log must not end before its
 * {@code CommittedIndexFile}.
 */
public final class LogVerifier {
  private static final Logger LOG = LoggerFactory.getLogger(LogVerifier.class);

  /** Maximum number of entries in a segment after a damaged one. */
  static final long SEGMENT_ENTRIES_MAX = 1_000_000;

  private LogVerifier() {}

  /**
   * Checks the log in {@code current}, and removes an incomplete entry at its end.
   *
   * @param current directory of the log
   * @param committedIndex index that the log is known to have reached on disk
   * @param snapshotIndex index of the newest snapshot; -1 if there is none
   * @param entryBytesMax largest entry that Ratis reads
   * @throws CorruptStoreException if an entry that may have been acknowledged is missing; names the
   *     file
   * @throws IOException if a file cannot be read, or the incomplete entry cannot be removed
   */
  public static void check(Path current, long committedIndex, long snapshotIndex, int entryBytesMax)
      throws IOException {
    long last = -1;
    Path lastFile = current;
    List<Path> earlierFiles = new ArrayList<>();
    for (LogSegmentFile segment : LogSegmentFile.list(current)) {
      if (last >= 0 && segment.start() != last + 1) {
        if (segment.start() - 1 > snapshotIndex) {
          throw new CorruptStoreException(
              segment.file(), "entries are missing: the previous file ends at entry " + last);
        }
        // A crash interrupted the installation of a snapshot. Ratis had started a new segment after
        // it, and had not yet deleted the earlier segments, which the snapshot contains.
        for (Path superseded : earlierFiles) {
          LOG.warn(
              "deleting log segment that the snapshot contains file={} snapshotIndex={}",
              superseded,
              snapshotIndex);
          Files.delete(superseded);
        }
        earlierFiles.clear();
      }
      earlierFiles.add(segment.file());
      last = check(segment, committedIndex, entryBytesMax);
      lastFile = segment.file();
    }
    if (Math.max(last, snapshotIndex) < committedIndex) {
      throw new CorruptStoreException(
          lastFile,
          "the log ends at entry " + last + ", but entry " + committedIndex + " was committed");
    }
  }

  /**
   * Checks a segment, and returns the index of its last entry; that before its first entry if it
   * has none.
   */
  private static long check(LogSegmentFile segment, long committedIndex, int entryBytesMax)
      throws IOException {
    LogSegmentReader reader =
        new LogSegmentReader(DurableFiles.read(segment.file()), entryBytesMax);
    if (!reader.hasHeader()) {
      if (segment.end().isEmpty() && reader.hasTornHeader()) {
        return segment.start() - 1;
      }
      throw new CorruptStoreException(segment.file(), "it has no header of a log segment");
    }
    long last = segment.start() - 1;
    while (true) {
      switch (reader.next()) {
        case LogSegmentReader.Frame.Whole(long index, int _) -> {
          if (index != last + 1) {
            throw new CorruptStoreException(
                segment.file(), "entry " + index + " follows entry " + last);
          }
          last = index;
          if (segment.end().isPresent() && last == segment.end().getAsLong()) {
            return last;
          }
        }
        case LogSegmentReader.Frame.End() -> {
          if (segment.end().isPresent()) {
            throw new CorruptStoreException(
                segment.file(),
                "it ends at entry " + last + " instead of " + segment.end().getAsLong());
          }
          return last;
        }
        case LogSegmentReader.Frame.Damaged() -> throw damaged(segment, reader, last);
        case LogSegmentReader.Frame.Torn(int end) -> {
          if (reader.hasLaterEntry(last + 2, last + SEGMENT_ENTRIES_MAX, end)) {
            throw damaged(segment, reader, last);
          }
          removeTornEnd(segment, reader, last, committedIndex);
          return last;
        }
        case LogSegmentReader.Frame.Cut() -> {
          if (reader.hasLaterEntry(last + 2, last + SEGMENT_ENTRIES_MAX, Integer.MAX_VALUE)) {
            throw damaged(segment, reader, last);
          }
          removeTornEnd(segment, reader, last, committedIndex);
          return last;
        }
      }
    }
  }

  private static CorruptStoreException damaged(
      LogSegmentFile segment, LogSegmentReader reader, long last) {
    return new CorruptStoreException(
        segment.file(), "entry " + (last + 1) + " at byte " + reader.offset() + " is invalid");
  }

  /** Removes an incomplete entry at the end of the log. Ratis would otherwise not start. */
  private static void removeTornEnd(
      LogSegmentFile segment, LogSegmentReader reader, long last, long committedIndex)
      throws IOException {
    if (segment.end().isPresent() || last < committedIndex) {
      throw damaged(segment, reader, last);
    }
    LOG.warn(
        "incomplete log entry removed after a crash, it was never acknowledged file={}"
            + " index={} offset={}",
        segment.file(),
        last + 1,
        reader.offset());
    try (FileChannel channel = FileChannel.open(segment.file(), StandardOpenOption.WRITE)) {
      channel.truncate(reader.offset());
      channel.force(true);
    }
  }
}
