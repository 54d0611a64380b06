package io.mailraft.replication.raft.ratis;

import com.google.re2j.Pattern;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;

/**
 * Check of the file names in a request to install a snapshot.
 *
 * <p>Ratis 3.3.1 uses two texts of this request in paths: its id, and the name of each file. No
 * other request that a node accepts contains a text that becomes a path. Group ids are UUIDs of
 * existing groups, and log files are named by numbers.
 */
public final class SnapshotNames {
  private static final Pattern REQUEST_ID =
      Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");

  /** File of a database copy, in the directory that {@code GroupStorage} names. */
  private static final Pattern FILE =
      Pattern.compile("sm/[0-9]{1,19}_[0-9]{1,19}/[A-Za-z0-9_-]{1,64}(\\.[a-z0-9]{1,8})?");

  private SnapshotNames() {}

  /** Returns the error in the names, if there is one. */
  public static Optional<String> fault(InstallSnapshotRequestProto request) {
    if (!request.hasSnapshotChunk()) {
      return Optional.empty();
    }
    SnapshotChunkProto chunk = request.getSnapshotChunk();
    if (!REQUEST_ID.matcher(chunk.getRequestId()).matches()) {
      return Optional.of("the id of the snapshot request is not a UUID");
    }
    for (FileChunkProto file : chunk.getFileChunksList()) {
      if (!FILE.matcher(file.getFilename()).matches()) {
        return Optional.of("the snapshot contains an invalid file name");
      }
    }
    return Optional.empty();
  }
}
