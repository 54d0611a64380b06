package io.mailraft.replication.raft.ratis;

import com.google.common.collect.Iterables;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.statemachine.SnapshotInfo;

/**
 * Log appender that reports commits to a follower immediately on request.
 *
 * <p>A follower learns that an entry is committed from the next entry or heartbeat. With little
 * traffic, the next heartbeat is half an election timeout away. Ratis 3.3.1 tries to report commits
 * earlier, but has no request for that without an entry. This class sends a heartbeat.
 *
 * <p>While a follower is down and there is nothing to send, the appender of Ratis checks for
 * entries in a loop without a delay. The loop uses a part of a core for each group that this node
 * leads. This class waits until the next heartbeat is due or an entry arrives.
 *
 * <p>If a connection ends after the follower has stored an entry, the acknowledgement is lost.
 * Ratis does not send the entry again, and replies to heartbeats acknowledge no entries. A next
 * entry would, but it waits for the commit of this one. So this class sends the entry again.
 */
final class PromptCommitAppender extends GrpcLogAppender {
  private static final long NONE = -1;
  private static final long RESEND_AFTER_NANOS = 300_000_000;

  /** Entry whose acknowledgement seems lost, and since when. Used by the thread of the appender. */
  private long lostIndex = NONE;

  private long lostSinceNanos;

  /** Index that must be reported as committed. Written by the apply thread only. */
  private volatile long requestedIndex = NONE;

  /** Index that was last reported as committed. Written by the thread of the appender only. */
  private volatile long reportedIndex = NONE;

  /** Written by the thread of the appender only. */
  private volatile boolean sendsSnapshot;

  private volatile long snapshotChunks;

  PromptCommitAppender(RaftServer.Division server, LeaderState leader, FollowerInfo follower) {
    super(server, leader, follower);
  }

  FollowerProgress progress() {
    return new FollowerProgress(
        getFollowerId().toString(), getFollower().getMatchIndex(), snapshotChunks, sendsSnapshot);
  }

  /** Reports an index as committed as soon as the follower has its entry. */
  void notifyCommit(long index) {
    if (index > reportedIndex) {
      requestedIndex = Math.max(requestedIndex, index);
      notifyLogAppender();
    }
  }

  /**
   * Returns whether a heartbeat must report a commit. Not needed if entries are in progress or will
   * be sent, because they report it.
   */
  private boolean hasUnsentCommit() {
    return requestedIndex > reportedIndex
        && getFollower().getMatchIndex() >= requestedIndex
        && getRaftLog().getLastCommittedIndex() >= requestedIndex
        && getFollower().getNextIndex() >= getRaftLog().getNextIndex()
        && !hasPendingDataRequests();
  }

  /**
   * Counts the entries that the follower has committed as acknowledged. It would reject them if
   * they were sent again. Without this, a new member of an idle group may never count as caught up.
   */
  private void acknowledgeCommitted() {
    var _ = getFollower().updateMatchIndex(getFollower().getCommitIndex());
  }

  private void resendIfAcknowledgementLost() {
    long last = getRaftLog().getNextIndex() - 1;
    if (getFollower().getNextIndex() != last + 1
        || getFollower().getMatchIndex() >= last
        || getRaftLog().getLastCommittedIndex() >= last
        || hasPendingDataRequests()) {
      lostIndex = NONE;
    } else if (lostIndex != last) {
      // Ratis may be processing the acknowledgement just now.
      lostIndex = last;
      lostSinceNanos = System.nanoTime();
    } else if (System.nanoTime() - lostSinceNanos >= RESEND_AFTER_NANOS) {
      lostIndex = NONE;
      getFollower().decreaseNextIndex(last);
    }
  }

  @Override
  public AppendEntriesRequestProto newAppendEntriesRequest(long callId, boolean heartbeat)
      throws RaftLogIOException {
    sendsSnapshot = false;
    acknowledgeCommitted();
    resendIfAcknowledgementLost();
    AppendEntriesRequestProto request =
        super.newAppendEntriesRequest(callId, heartbeat || hasUnsentCommit());
    if (request != null) {
      AppendTrace.write(request);
    }
    if (request != null && request.hasPreviousLog()) {
      long last = request.getPreviousLog().getIndex() + request.getEntriesCount();
      reportedIndex = Math.max(reportedIndex, Math.min(request.getLeaderCommit(), last));
    }
    return request;
  }

  @Override
  public long getWaitTimeMs() {
    long millis = super.getWaitTimeMs();
    return millis > 0 || hasAppendEntries() ? millis : Math.max(0, getHeartbeatWaitTimeMs());
  }

  @Override
  public Iterable<InstallSnapshotRequestProto> newInstallSnapshotRequests(
      String requestId, SnapshotInfo snapshot) {
    Iterable<InstallSnapshotRequestProto> requests =
        Iterables.transform(
            super.newInstallSnapshotRequests(requestId, snapshot),
            chunk -> {
              snapshotChunks = chunk.getSnapshotChunk().getRequestIndex();
              return chunk;
            });
    sendsSnapshot = true;
    return () -> new RaftTransport.MappedRequests(requests.iterator(), snapshot.getFiles());
  }
}
