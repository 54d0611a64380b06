package io.mailraft.queue.raft.ratis;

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
      byte[] bytes = DurableFiles.read(segment.file());
      LogSegmentReader frames = new LogSegmentReader(bytes, entryBytesMax);
      int start = frames.offset();
      while (frames.next() instanceof LogSegmentReader.Frame.Whole(long index, int next)) {
        if (index > after) {
          reader.accept(
              LogEntryProto.parseDelimitedFrom(
                  new ByteArrayInputStream(bytes, start, next - start)));
        }
        start = next;
      }
    }
  }
}
