package io.mailraft.replication.raft.group;

import io.mailraft.replication.store.AppliedPosition;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Comparison of the committed entries of a replica with those of its leader. In Raft they are
 * always equal (leader completeness). They can differ if a node with an old copy of its storage has
 * voted. Ratis would then ignore the leader forever, or overwrite the entries after a restart.
 */
public final class LogConflict {
  private static final Logger LOG = LoggerFactory.getLogger(LogConflict.class);

  private LogConflict() {}

  /** Returns the index of a committed entry that a request contradicts; empty if there is none. */
  public static OptionalLong find(GroupReplica replica, AppendEntriesRequestProto request) {
    Optional<RaftServer.Division> division = replica.division();
    AppliedPosition applied = replica.applied();
    long committed = Math.max(applied.index(), replica.machine().committedAtStart());
    // Term and snapshot are read afterwards, so that they are not older than this index.
    if (division.isEmpty() || request.getLeaderTerm() < replica.term()) {
      return OptionalLong.empty();
    }
    long snapshot = replica.machine().snapshotPosition().getIndex();
    RaftLog log = division.get().getRaftLog();
    try {
      TermIndexProto previous = request.getPreviousLog();
      if (request.hasPreviousLog() && previous.getIndex() <= committed) {
        // Up to an installed snapshot, the log can have entries that were never committed.
        TermIndex own =
            previous.getIndex() > snapshot ? log.getTermIndex(previous.getIndex()) : null;
        if (own == null
            ? previous.getIndex() <= applied.index() && previous.getTerm() > applied.term()
            : own.getTerm() != previous.getTerm()) {
          return OptionalLong.of(previous.getIndex());
        }
      }
      for (LogEntryProto sent : request.getEntriesList()) {
        if (sent.getIndex() > snapshot
            && sent.getIndex() <= committed
            && differs(log.get(sent.getIndex()), sent)) {
          return OptionalLong.of(sent.getIndex());
        }
      }
    } catch (IOException | IllegalStateException | IllegalArgumentException e) {
      LOG.debug("log was closed or shortened during a comparison group={}", replica.name(), e);
    }
    return OptionalLong.empty();
  }

  /** Also compares the content, because a forgotten vote can give one term two leaders. */
  private static boolean differs(@Nullable LogEntryProto own, LogEntryProto sent) {
    return own != null
        && (own.getTerm() != sent.getTerm()
            || !own.getStateMachineLogEntry()
                .getLogData()
                .equals(sent.getStateMachineLogEntry().getLogData()));
  }
}
