package io.mailraft.replication.raft.ratis;

import io.mailraft.replication.raft.AppliedIndex;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.runtime.memory.HeapShare;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Log entries of a group that a follower has received and not applied yet.
 *
 * <p>Ratis keeps all of these entries in the heap. While a snapshot replaces the database, nothing
 * is applied. A leader with much log after the snapshot could then fill any heap. So requests that
 * exceed the limit block the thread of their call, and gRPC's flow control stops the leader.
 * Heartbeats use a separate call, so this causes no election.
 *
 * <p>All groups of a node share one {@link Room}. A request waits only if its group has an
 * unapplied entry that an earlier request reported as committed. That entry will be applied,
 * whatever happens to this request. An entry that is not known to be committed may need just this
 * request, which reports the commit. There are few of them, because a leader has only one or two
 * entries in progress at a time (see {@code Proposer}).
 *
 * <p>Rejecting the requests would not help, because Ratis sends them again at once.
 */
public final class UnappliedBacklog {
  private static final Logger LOG = LoggerFactory.getLogger(UnappliedBacklog.class);

  /**
   * Timeout after which a request is accepted in any case. A fuller heap is better than a blocked
   * log.
   */
  private static final Duration WAIT_MAX = Duration.ofSeconds(20);

  /** Limit on the unapplied bytes of all groups of a node. */
  public static final class Room {

    private final long bytesMax;
    private final List<UnappliedBacklog> backlogs = new ArrayList<>();
    private long bytes;

    /** Creates a limit, which must be larger than the largest entry. */
    public Room(long bytesMax) {
      this.bytesMax = bytesMax;
      HeapShare.UNAPPLIED_ENTRIES.observe(this, room -> room.bytes);
    }

    private synchronized void add(UnappliedBacklog backlog) {
      backlogs.add(backlog);
    }

    /** Returns whether more bytes fit. Removes applied entries first if necessary. */
    private boolean hasRoom(long moreBytes) {
      if (bytes + moreBytes > bytesMax) {
        backlogs.forEach(UnappliedBacklog::removeApplied);
      }
      return HeapShare.UNAPPLIED_ENTRIES.admits(bytes + moreBytes <= bytesMax);
    }
  }

  private final String group;
  private final AppliedIndex appliedIndex;
  private final Room room;
  private final Duration waitMax;

  /**
   * Bytes of each request by the index of its last entry. Guarded by the lock of the room, like all
   * sums.
   */
  private final NavigableMap<Long, Long> unapplied = new TreeMap<>();

  /** Last entry that an accepted request has reported as committed. */
  private long committedIndex = -1;

  public UnappliedBacklog(String group, AppliedIndex appliedIndex, Room room) {
    this(group, appliedIndex, room, WAIT_MAX);
  }

  UnappliedBacklog(String group, AppliedIndex appliedIndex, Room room, Duration waitMax) {
    this.group = group;
    this.appliedIndex = appliedIndex;
    this.room = room;
    this.waitMax = waitMax;
    room.add(this);
  }

  /** Waits until there is room for the entries of a request, and adds their size. */
  public void awaitRoom(AppendEntriesRequestProto append) throws InterruptedException {
    int entries = append.getEntriesCount();
    if (entries == 0) {
      return;
    }
    long first = append.getEntries(0).getIndex();
    long last = append.getEntries(entries - 1).getIndex();
    int size = append.getSerializedSize();
    long committed = Math.min(append.getLeaderCommit(), last);
    long deadline = System.nanoTime() + waitMax.toNanos();
    long next = tryAdd(first, last, size, committed, false);
    while (next >= 0) {
      CompletableFuture<AppliedPosition> applied = appliedIndex.await(next);
      try {
        applied.get(deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
        next = tryAdd(first, last, size, committed, false);
      } catch (ExecutionException e) {
        LOG.debug("replica has stopped group={}", group, e);
        return;
      } catch (TimeoutException e) {
        applied.cancel(false);
        LOG.warn(
            "entry not applied in time, accepting more entries index={} group={} timeout={}",
            next,
            group,
            waitMax);
        next = tryAdd(first, last, size, committed, true);
      }
    }
  }

  /**
   * Adds a request if there is room, or if it must not wait. Otherwise returns the index of the
   * entry that must be applied first.
   *
   * <p>Earlier requests from its first entry on are removed. The log did not accept them, because
   * entries before them were missing, or the leader sends them again.
   *
   * @return -1 if the request was added
   */
  private long tryAdd(long first, long last, long size, long committed, boolean force) {
    synchronized (room) {
      removeApplied();
      removeAll(unapplied.tailMap(first, true));
      // An entry that is not known to be committed may need just this request.
      if (!force
          && !unapplied.isEmpty()
          && unapplied.firstKey() <= committedIndex
          && !room.hasRoom(size)) {
        return unapplied.firstKey();
      }
      committedIndex = Math.max(committedIndex, committed);
      unapplied.put(last, size);
      room.bytes += size;
      return -1;
    }
  }

  private void removeApplied() {
    removeAll(unapplied.headMap(appliedIndex.applied().index(), true));
  }

  private void removeAll(Map<Long, Long> requests) {
    requests.values().forEach(requestBytes -> room.bytes -= requestBytes);
    requests.clear();
  }
}
