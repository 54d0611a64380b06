package io.mailraft.replication.raft.group;

import java.util.function.LongPredicate;

/**
 * Schedule of the snapshots of a replica, by the size of the log since the last one. {@link
 * #onApplied} is for the apply thread, the other methods for any thread.
 */
final class SnapshotSchedule {
  /**
   * Number of entries after which a snapshot is due, however small they are. Ratis needs a few
   * hundred bytes of heap for each entry in the log.
   */
  static final int ENTRIES_MAX = 100_000;

  /** A postponed snapshot is due again after this part of the interval: 1 / {@value}. */
  private static final int RETRY_DIVISOR = 8;

  private final long intervalBytes;
  private final long entryBytesMin;
  private long loggedBytes;
  private long bytesAtRequest;
  private long dueBytes;
  private boolean requested;

  SnapshotSchedule(long intervalBytes) {
    this.intervalBytes = intervalBytes;
    this.entryBytesMin = intervalBytes / ENTRIES_MAX;
    this.dueBytes = intervalBytes;
  }

  /** Called at the start, and after a snapshot was installed. */
  synchronized void reset() {
    loggedBytes = 0;
    bytesAtRequest = 0;
    dueBytes = intervalBytes;
  }

  /** Called after the requested snapshot was taken. It may lack all entries since the request. */
  synchronized void onTaken() {
    loggedBytes -= bytesAtRequest;
    bytesAtRequest = 0;
    dueBytes = intervalBytes;
  }

  /**
   * Called after an entry was applied.
   *
   * @param bytes size of the entry; it counts as at least 1 / {@value #ENTRIES_MAX} of the interval
   * @param request requests a snapshot, and gets the bytes since the last one; returns false to
   *     postpone it. Not called while a request is open
   */
  synchronized void onApplied(long bytes, LongPredicate request) {
    loggedBytes += Math.max(bytes, entryBytesMin);
    if (loggedBytes < dueBytes || !tryRequest()) {
      return;
    }
    if (!request.test(loggedBytes)) {
      dueBytes = loggedBytes + intervalBytes / RETRY_DIVISOR;
      requested = false;
    }
  }

  /** Opens a request for a snapshot for another reason. Returns false if one is open already. */
  synchronized boolean tryRequest() {
    if (requested) {
      return false;
    }
    requested = true;
    bytesAtRequest = loggedBytes;
    return true;
  }

  /**
   * Called when the requested snapshot was taken or has failed. The next one can be requested then.
   */
  synchronized void requestDone() {
    requested = false;
  }
}
