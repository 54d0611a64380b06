package io.mailraft.replication.raft.group;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;

/**
 * Check for followers that still need log entries which a new snapshot would delete.
 *
 * <p>A snapshot deletes the log before it. A follower that is receiving an older snapshot, or the
 * entries after it, would have to start again with the new one. With enough traffic it would never
 * catch up. So a leader postpones its next snapshot for followers that respond.
 */
final class LaggingFollowers {
  /** The leader does not wait for a follower that has not responded for this time. */
  static final Duration AWAY = Duration.ofSeconds(10);

  private LaggingFollowers() {}

  /**
   * Returns whether there are such followers.
   *
   * @param role role of this node; only a leader has followers
   * @param commits last known committed index of each node
   * @param firstKeptIndex index of the first entry that the log would keep
   */
  static boolean exist(
      RoleInfoProto role, Collection<CommitInfoProto> commits, long firstKeptIndex) {
    Map<String, Long> committed = new HashMap<>();
    commits.forEach(
        info -> committed.put(info.getServer().getId().toStringUtf8(), info.getCommitIndex()));
    return role.getLeaderInfo().getFollowerInfoList().stream()
        .filter(follower -> follower.getLastRpcElapsedTimeMs() < AWAY.toMillis())
        .map(follower -> committed.getOrDefault(follower.getId().getId().toStringUtf8(), 0L))
        .anyMatch(index -> index + 1 < firstKeptIndex);
  }
}
