package io.mailraft.replication.raft.host;

import io.mailraft.replication.raft.RaftHostSettings;
import io.mailraft.replication.raft.member.MemberList;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import org.apache.ratis.protocol.RaftGroupId;

/** Directories of the replicas. A shard gets another one with each recovery. */
final class GroupDirectories {

  private GroupDirectories() {}

  static Path of(Path storage, RaftGroupId id) {
    return storage.resolve(id.getUuid().toString()).toAbsolutePath();
  }

  /** Returns the directory of the present Raft group with a name. It need not exist. */
  static Path present(RaftHostSettings settings, MemberList list, String group) {
    return of(settings.directory(), RaftHost.id(settings.cluster(), group, list.firstIndex(group)));
  }

  /**
   * Returns the existing directories from before the last recovery of a shard, the oldest first.
   */
  static List<Path> superseded(RaftHostSettings settings, MemberList list, String group) {
    return LongStream.range(0, list.firstIndex(group) / RaftRecovery.INDEX_STEP)
        .mapToObj(step -> RaftHost.id(settings.cluster(), group, step * RaftRecovery.INDEX_STEP))
        .map(id -> of(settings.directory(), id))
        .filter(Files::exists)
        .toList();
  }

  /** Returns the newest directory of a group that exists; the present one if none does. */
  static Path newest(RaftHostSettings settings, MemberList list, String group) {
    Path present = present(settings, list, group);
    List<Path> superseded = superseded(settings, list, group);
    return superseded.isEmpty() || Files.exists(present) ? present : superseded.getLast();
  }
}
