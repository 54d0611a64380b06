package io.mailraft.queue.query;

import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.EventCursor;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.replication.store.AppliedPosition;
import io.mailraft.replication.store.ReplicaUnavailableException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Reader of the event stream that waits for new events. One thread uses and closes the reader.
 *
 * <p>For each shard the reader has at most one future that completes when the next log entry is
 * applied. The future is reused until it completes or the reader is closed, because a shard can be
 * idle for days. All futures release the same semaphore, so a call that times out registers no
 * further callbacks.
 */
public final class EventStream implements AutoCloseable {
  private final MessageHistory history;
  private final List<RaftGroupHandle> groups;
  private final List<CompletableFuture<AppliedPosition>> nextEntries = new ArrayList<>();

  /** Has permits if one of {@code nextEntries} has completed since the last read. */
  private final Semaphore wake = new Semaphore(0);

  private EventCursor cursor;

  /** Shard that the next read begins with. */
  private int first;

  EventStream(MessageHistory history, List<RaftGroupHandle> groups, EventCursor after) {
    this.history = history;
    this.groups = groups;
    this.cursor = after;
  }

  /** Adds the shards that are new to this reader. Their futures are complete, so they are read. */
  private void addShards() {
    while (nextEntries.size() < groups.size()) {
      nextEntries.add(CompletableFuture.completedFuture(AppliedPosition.START));
    }
  }

  /**
   * Returns the next page; an empty one if no log entry was applied before the timeout.
   *
   * @param limit maximum number of events
   * @param wait timeout
   * @throws QueueException if this node's replica stops, or no replica of a shard can be reached
   */
  public StreamPage next(int limit, Duration wait) throws QueueException, InterruptedException {
    long end = System.nanoTime() + wait.toNanos();
    addShards();
    while (nextEntries.stream().noneMatch(CompletableFuture::isDone)) {
      if (!wake.tryAcquire(end - System.nanoTime(), TimeUnit.NANOSECONDS)) {
        return new StreamPage(List.of(), cursor, false, true);
      }
    }
    wake.drainPermits();
    for (CompletableFuture<AppliedPosition> entry : nextEntries) {
      if (entry.isCompletedExceptionally()) {
        throw new QueueException(
            QueueException.Reason.STOPPING, "the replica is stopping", entry.exceptionNow());
      }
    }
    // Indexes from before the read. Entries that are applied during the read then complete the new
    // futures immediately, and the next call returns their events.
    List<Long> appliedBefore = groups.stream().map(group -> group.applied().index()).toList();
    StreamPage page = read(limit);
    first = (first + 1) % groups.size();
    boolean atEnd = page.end().equals(cursor);
    cursor = page.end();
    for (int i = 0; i < nextEntries.size(); i++) {
      if (atEnd && nextEntries.get(i).isDone()) {
        CompletableFuture<AppliedPosition> next =
            groups.get(i).awaitApplied(appliedBefore.get(i) + 1);
        var _ = next.whenComplete((_, _) -> wake.release());
        nextEntries.set(i, next);
      }
    }
    return page;
  }

  private StreamPage read(int limit) throws QueueException {
    try {
      return history.stream(cursor, limit, first);
    } catch (ReplicaUnavailableException e) {
      throw new QueueException(QueueException.Reason.BUSY, String.valueOf(e.getMessage()), e);
    }
  }

  /** Returns the number of callbacks on the open futures, for tests of leaks. */
  int pendingCallbacks() {
    return nextEntries.stream().mapToInt(CompletableFuture::getNumberOfDependents).sum();
  }

  /** Cancels the open futures. */
  @Override
  public void close() {
    nextEntries.forEach(entry -> entry.cancel(false));
  }
}
