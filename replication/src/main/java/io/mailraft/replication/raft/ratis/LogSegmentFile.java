package io.mailraft.replication.raft.ratis;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import io.mailraft.runtime.file.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;

/**
 * File with a segment of Ratis' log.
 *
 * @param start index of the first entry
 * @param end index of the last entry; empty if the segment is open
 */
record LogSegmentFile(Path file, long start, OptionalLong end) {
  private static final Pattern CLOSED = Pattern.compile("log_(\\d+)-(\\d+)");
  private static final Pattern OPEN = Pattern.compile("log_inprogress_(\\d+)");

  /** Returns the segments in a directory, in the order of the log. */
  static List<LogSegmentFile> list(Path current) throws IOException {
    List<LogSegmentFile> found = new ArrayList<>();
    for (Path file : DurableFiles.list(current)) {
      String name = String.valueOf(file.getFileName());
      Matcher closed = CLOSED.matcher(name);
      Matcher open = OPEN.matcher(name);
      if (closed.matches()) {
        found.add(
            new LogSegmentFile(
                file,
                Long.parseLong(closed.group(1)),
                OptionalLong.of(Long.parseLong(closed.group(2)))));
      } else if (open.matches()) {
        found.add(new LogSegmentFile(file, Long.parseLong(open.group(1)), OptionalLong.empty()));
      }
    }
    found.sort(Comparator.comparingLong(LogSegmentFile::start));
    return found;
  }
}
