package io.mailraft.queue.raft.ratis;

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

  /** Reports to a follower that the log is committed up to an index. Does not block. */
  public void notifyCommit(RaftGroupId group, RaftPeerId follower, long index) {
    PromptCommitAppender appender = byGroup.getOrDefault(group, Map.of()).get(follower);
    if (appender != null) {
      appender.notifyCommit(index);
    }
  }
}
