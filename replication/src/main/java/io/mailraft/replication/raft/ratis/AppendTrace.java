package io.mailraft.replication.raft.ratis;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;

/**
 * Trace of append requests, with which tests check the invariants of Raft across processes. A node
 * writes it only if the environment variable {@code MAILRAFT_APPEND_TRACE} names a file.
 */
public final class AppendTrace {
  private static final Optional<String> FILE =
      Optional.ofNullable(System.getenv("MAILRAFT_APPEND_TRACE"));

  private AppendTrace() {}

  /**
   * Returns the line of a request: group, term and leader; then term, index and checksum of each
   * entry. Blanks separate the fields, and a semicolon shows that the line is complete.
   */
  public static String line(AppendEntriesRequestProto request) {
    StringBuilder line = new StringBuilder();
    line.append(RaftGroupId.valueOf(request.getServerRequest().getRaftGroupId().getId()));
    line.append(' ').append(request.getLeaderTerm());
    line.append(' ').append(request.getServerRequest().getRequestorId().toStringUtf8());
    for (LogEntryProto entry : request.getEntriesList()) {
      line.append(' ').append(entry.getTerm());
      line.append(' ').append(entry.getIndex());
      line.append(' ').append(checksum(entry));
    }
    return line.append(';').toString();
  }

  /** Does not copy the data, so that the trace does not change the heap that a node needs. */
  private static long checksum(LogEntryProto entry) {
    CRC32C crc = new CRC32C();
    if (entry.hasStateMachineLogEntry()) {
      entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBufferList().forEach(crc::update);
    } else {
      crc.update(entry.toByteArray());
    }
    return crc.getValue();
  }

  /** Appends a request to the file, which all nodes of a cluster share. */
  static void write(AppendEntriesRequestProto request) {
    if (FILE.isEmpty()) {
      return;
    }
    // An interrupt would close a file channel.
    try (OutputStream out = new FileOutputStream(FILE.get(), true)) {
      // The line break comes first, because a killed node can leave an incomplete line.
      out.write(("\n" + line(request)).getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
