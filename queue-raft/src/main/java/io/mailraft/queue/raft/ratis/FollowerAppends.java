package io.mailraft.queue.raft.ratis;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;

/**
 * Append requests on a follower, with corrections of faults of Ratis 3.3.0 (I1). Thread-safe.
 *
 * <p>Ratis checks the term of a request under the lock of the replica, but appends the entries
 * after it has released the lock. In between, the node can vote for a candidate that lacks these
 * entries, and still acknowledge them. If the node wins an election in between, the late entries
 * replace its own ones. So this class holds the lock until the entries are in the log. This needs
 * the setting with which Ratis appends on the calling thread ({@link RatisProperties}).
 *
 * <p>Ratis acknowledges an entry that is in its log already, even if the entry is not on disk yet.
 * A leader repeats entries after an error, after a lost acknowledgement, or after its election. So
 * such a request waits here until the earlier ones are on disk. Like {@link UnappliedBacklog}, it
 * blocks the thread of its call, and heartbeats pass. A write can also have failed, so each
 * acknowledgement is compared with the entries on disk.
 *
 * <p>Ratis takes the members of the group from a request before it removes conflicting entries from
 * the log, and then forgets the new members together with these entries. So they are set again.
 */
final class FollowerAppends {
  /** Time after which a waiting request fails. The leader then sends it again. */
  private static final Duration WAIT_MAX = Duration.ofSeconds(5);

  private record Append(RaftGroupId group, long snapshotIndex, long lastIndex) {}

  private final RaftServer server;

  /** Requests that Ratis has not answered. Guarded by the lock of this object. */
  private final List<Append> inProgress = new ArrayList<>();

  private FollowerAppends(RaftServer server) {
    this.server = server;
  }

  /** Returns a server that differs from the given one only by these corrections. */
  static RaftServer corrected(RaftServer server) {
    FollowerAppends appends = new FollowerAppends(server);
    return (RaftServer)
        Proxy.newProxyInstance(
            RaftServer.class.getClassLoader(),
            new Class<?>[] {RaftServer.class},
            (_, method, arguments) -> {
              if (method.getName().equals("appendEntriesAsync")) {
                return appends.append((AppendEntriesRequestProto) arguments[0]);
              }
              try {
                return method.invoke(server, arguments);
              } catch (InvocationTargetException e) {
                throw e.getTargetException();
              }
            });
  }

  private CompletableFuture<AppendEntriesReplyProto> append(AppendEntriesRequestProto request)
      throws IOException {
    if (request.getEntriesCount() == 0) {
      return server.appendEntriesAsync(request);
    }
    RaftGroupId group = RaftGroupId.valueOf(request.getServerRequest().getRaftGroupId().getId());
    RaftServer.Division replica = server.getDivision(group);
    Append append =
        new Append(
            group,
            replica.getRaftLog().getSnapshotIndex(),
            request.getEntriesList().getLast().getIndex());
    begin(append, request.getEntries(0).getIndex());
    try {
      return appendUnderLock(replica, request)
          .whenComplete((_, _) -> end(append))
          .thenCompose(reply -> checkOnDisk(replica, reply));
    } catch (IOException | RuntimeException e) {
      end(append);
      throw e;
    }
  }

  private static CompletableFuture<AppendEntriesReplyProto> checkOnDisk(
      RaftServer.Division replica, AppendEntriesReplyProto reply) {
    return reply.getMatchIndex() <= replica.getRaftLog().getFlushIndex()
        ? CompletableFuture.completedFuture(reply)
        : CompletableFuture.failedFuture(
            new IOException("entry " + reply.getMatchIndex() + " is not on disk yet; try again"));
  }

  private CompletableFuture<AppendEntriesReplyProto> appendUnderLock(
      RaftServer.Division replica, AppendEntriesRequestProto request) throws IOException {
    if (mustStepDown(replica, request)) {
      // Ratis then waits for the threads of the old role, and these need the lock.
      var _ =
          server.appendEntries(
              request.toBuilder()
                  .clearEntries()
                  .setLeaderCommit(RaftLog.INVALID_LOG_INDEX)
                  .build());
    }
    synchronized (replica) {
      if (mustStepDown(replica, request)) {
        throw new IOException("this node has begun an election; try again");
      }
      RaftLog log = replica.getRaftLog();
      boolean overlaps = request.getEntries(0).getIndex() < log.getNextIndex();
      CompletableFuture<AppendEntriesReplyProto> reply = server.appendEntriesAsync(request);
      if (overlaps
          && TermIndex.valueOf(request.getEntriesList().getLast())
              .equals(log.getLastEntryTermIndex())) {
        updateMembers(replica, request.getEntriesList());
      }
      return reply;
    }
  }

  /**
   * Takes the members from the entries at the end of the log. Ratis has no public method for it.
   */
  private static void updateMembers(RaftServer.Division replica, List<LogEntryProto> entries) {
    try {
      Method getState = replica.getClass().getDeclaredMethod("getState");
      getState.setAccessible(true);
      Method update = getState.getReturnType().getDeclaredMethod("updateConfiguration", List.class);
      update.setAccessible(true);
      update.invoke(getState.invoke(replica), entries);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("this version of Ratis is not supported", e);
    }
  }

  /** Returns whether a request would turn a leader or a candidate into a follower. */
  private static boolean mustStepDown(
      RaftServer.Division replica, AppendEntriesRequestProto request) {
    DivisionInfo info = replica.getInfo();
    return (info.isLeader() || info.isCandidate())
        && request.getLeaderTerm() >= info.getCurrentTerm();
  }

  private synchronized void begin(Append append, long firstIndex) throws IOException {
    // Ratis never answers requests whose writes a received snapshot has made obsolete.
    inProgress.removeIf(
        other ->
            other.group().equals(append.group()) && other.snapshotIndex() < append.snapshotIndex());
    long deadline = System.nanoTime() + WAIT_MAX.toNanos();
    while (inProgress.stream()
        .anyMatch(
            other -> other.group().equals(append.group()) && other.lastIndex() >= firstIndex)) {
      long remainingNanos = deadline - System.nanoTime();
      if (remainingNanos <= 0) {
        throw new IOException("entry " + firstIndex + " is still being written; try again");
      }
      try {
        TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted before entry " + firstIndex);
      }
    }
    inProgress.add(append);
  }

  private synchronized void end(Append append) {
    inProgress.remove(append);
    notifyAll();
  }
}
