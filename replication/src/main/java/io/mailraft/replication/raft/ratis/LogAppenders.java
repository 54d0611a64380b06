package io.mailraft.replication.raft.ratis;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;

/** Log appenders of the groups that this server leads, or has led last. */
public final class LogAppenders {
  /** Key of this object in the parameters of the server, for the transport. */
  public static final String PARAMETER = "mailraft.appenders";

  private final Map<RaftGroupId, Map<RaftPeerId, PromptCommitAppender>> byGroup =
      new ConcurrentHashMap<>();

  /** Adds the appender of a follower. It replaces the one of an earlier term. */
  void add(RaftGroupId group, PromptCommitAppender appender) {
    byGroup
        .computeIfAbsent(group, _ -> new ConcurrentHashMap<>())
        .put(appender.getFollower().getId(), appender);
  }

  /** Returns the followers of a group; empty if this server does not lead it. Does not block. */
  public List<FollowerProgress> followers(RaftGroupId group) {
    return byGroup.getOrDefault(group, Map.of()).values().stream()
        .filter(PromptCommitAppender::isRunning)
        .map(PromptCommitAppender::progress)
        .toList();
  }

  /** Reports to a follower that the log is committed up to an index. Does not block. */
  public void notifyCommit(RaftGroupId group, RaftPeerId follower, long index) {
    PromptCommitAppender appender = byGroup.getOrDefault(group, Map.of()).get(follower);
    if (appender != null) {
      appender.notifyCommit(index);
    }
  }
}
