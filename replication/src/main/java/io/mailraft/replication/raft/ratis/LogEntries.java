package io.mailraft.replication.raft.ratis;

import io.mailraft.runtime.file.DurableFiles;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/** Entries in the log of a stopped replica. */
public final class LogEntries {
  private LogEntries() {}

  /**
   * Reads the entries after an index, in order, whether they were committed or not. Call {@link
   * LogVerifier#check} first.
   *
   * @param current directory of the log
   * @param entryBytesMax largest entry that Ratis reads
   */
  public static void read(
      Path current, long after, int entryBytesMax, Consumer<LogEntryProto> reader)
      throws IOException {
    for (LogSegmentFile segment : LogSegmentFile.list(current)) {
      if (segment.end().orElse(Long.MAX_VALUE) <= after) {
        continue;
      }
      read(segment, after, entryBytesMax, reader);
    }
  }

  /**
   * Like {@link #read}, for a log that can be damaged. Leaves out entries that cannot be read.
   *
   * @param problems gets the error of each file that cannot be read, or has a damaged end
   */
  public static void readDamaged(
      Path current,
      long after,
      int entryBytesMax,
      Consumer<LogEntryProto> reader,
      Consumer<String> problems)
      throws IOException {
    for (LogSegmentFile segment : LogSegmentFile.list(current)) {
      try {
        if (segment.end().orElse(Long.MAX_VALUE) > after
            && read(segment, after, entryBytesMax, reader)
                instanceof LogSegmentReader.Frame.Damaged) {
          problems.accept("the end of " + segment.file() + " is damaged");
        }
      } catch (IOException e) {
        problems.accept(String.valueOf(e.getMessage()));
      }
    }
  }

  /** Reads the complete entries of a segment, and returns what follows them. */
  private static LogSegmentReader.Frame read(
      LogSegmentFile segment, long after, int entryBytesMax, Consumer<LogEntryProto> reader)
      throws IOException {
    byte[] bytes = DurableFiles.read(segment.file());
    LogSegmentReader frames = new LogSegmentReader(bytes, entryBytesMax);
    long last = segment.start() - 1;
    while (true) {
      int start = frames.offset();
      LogSegmentReader.Frame frame = frames.next();
      if (frame instanceof LogSegmentReader.Frame.Whole(long index, int next)) {
        last = index;
        if (index > after) {
          reader.accept(
              LogEntryProto.parseDelimitedFrom(
                  new ByteArrayInputStream(bytes, start, next - start)));
        }
      } else if (!frames.skipDamage(
          last + 1, segment.end().orElse(last + LogVerifier.SEGMENT_ENTRIES_MAX))) {
        return frame;
      }
    }
  }
}
