package io.mailraft.replication.raft.host;

import java.util.List;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;

/** Request between two replicas, at one moment of its way. */
record RaftMessage(Kind kind, Moment moment, String from, String to) {
  enum Kind {
    PRE_VOTE,
    VOTE,
    ELECTION_REQUEST,
    HEARTBEAT,
    ENTRY,
    JOINT_MEMBERS,
    MEMBERS,
    CHUNK,
    LAST_CHUNK;

    boolean isVote() {
      return this == PRE_VOTE || this == VOTE;
    }
  }

  enum Moment {
    /** On the thread of the sender. Ratis has no such hook for snapshot chunks. */
    SEND,
    /** Before the receiver handles the request. */
    RECEIVE,
    /** After the receiver has handled the request, before its reply. */
    REPLY
  }

  /** Returns empty if a request does not belong to Raft. */
  static Optional<RaftMessage> of(Object request, Moment moment) {
    return switch (request) {
      case RequestVoteRequestProto vote ->
          of(vote.getPreVote() ? Kind.PRE_VOTE : Kind.VOTE, moment, vote.getServerRequest());
      case StartLeaderElectionRequestProto start ->
          of(Kind.ELECTION_REQUEST, moment, start.getServerRequest());
      case AppendEntriesRequestProto append ->
          of(kind(append.getEntriesList()), moment, append.getServerRequest());
      case InstallSnapshotRequestProto chunk ->
          of(
              chunk.getSnapshotChunk().getDone() ? Kind.LAST_CHUNK : Kind.CHUNK,
              moment,
              chunk.getServerRequest());
      default -> Optional.empty();
    };
  }

  private static Optional<RaftMessage> of(Kind kind, Moment moment, RaftRpcRequestProto call) {
    return Optional.of(
        new RaftMessage(
            kind, moment, call.getRequestorId().toStringUtf8(), call.getReplyId().toStringUtf8()));
  }

  private static Kind kind(List<LogEntryProto> entries) {
    if (entries.isEmpty()) {
      return Kind.HEARTBEAT;
    }
    if (entries.stream().anyMatch(entry -> entry.getConfigurationEntry().getOldPeersCount() > 0)) {
      return Kind.JOINT_MEMBERS;
    }
    // A new member gets old members with the rest of the log, which is not a step of the change.
    boolean hasMembers = entries.stream().anyMatch(LogEntryProto::hasConfigurationEntry);
    return hasMembers && (entries.size() == 1 || entries.getFirst().getIndex() > 0)
        ? Kind.MEMBERS
        : Kind.ENTRY;
  }

  boolean involves(String node) {
    return from.equals(node) || to.equals(node);
  }
}
