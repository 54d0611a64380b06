package io.mailraft.replication.raft;

import io.mailraft.replication.store.AppliedPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Last applied position of a replica, with futures that wait for later positions. */
public final class AppliedIndex {
  private final NavigableMap<Long, List<CompletableFuture<AppliedPosition>>> waiters =
      new TreeMap<>();
  private AppliedPosition applied = AppliedPosition.START;

  /** Position of the last call of {@link #completeWaiters}. */
  private AppliedPosition announced = AppliedPosition.START;

  private @Nullable Throwable endReason;

  /** Returns the last applied position. */
  public synchronized AppliedPosition applied() {
    return applied;
  }

  /**
   * Sets the applied position, if it is higher than the current one. Does not complete futures; see
   * {@link #completeWaiters}.
   */
  public synchronized void advance(AppliedPosition to) {
    if (to.index() > applied.index()) {
      applied = to;
    }
  }

  /**
   * Completes the futures whose index is applied. Until this call, new ones wait, too: the state in
   * memory may still lack the entry.
   */
  public void completeWaiters() {
    List<CompletableFuture<AppliedPosition>> completed = new ArrayList<>();
    AppliedPosition at;
    synchronized (this) {
      at = applied;
      announced = at;
      NavigableMap<Long, List<CompletableFuture<AppliedPosition>>> due =
          waiters.headMap(at.index(), true);
      due.values().forEach(completed::addAll);
      due.clear();
    }
    completed.forEach(waiter -> waiter.complete(at));
  }

  /**
   * Returns a future that completes when an index is applied. If the caller cancels the future, or
   * its timeout is over, it is removed.
   */
  public synchronized CompletableFuture<AppliedPosition> await(long index) {
    if (index <= announced.index()) {
      return CompletableFuture.completedFuture(announced);
    }
    if (endReason != null) {
      return CompletableFuture.failedFuture(endReason);
    }
    CompletableFuture<AppliedPosition> waiter = new CompletableFuture<>();
    waiters.computeIfAbsent(index, _ -> new ArrayList<>()).add(waiter);
    var _ =
        waiter.whenComplete((_, error) -> {
          if (error instanceof CancellationException || error instanceof TimeoutException) {
            removeCompleted(index);
          }
        });
    return waiter;
  }

  private synchronized void removeCompleted(long index) {
    List<CompletableFuture<AppliedPosition>> waiting = waiters.get(index);
    if (waiting != null) {
      waiting.removeIf(CompletableFuture::isDone);
      if (waiting.isEmpty()) {
        waiters.remove(index);
      }
    }
  }

  /** Returns the number of waiting futures. */
  public synchronized int waiting() {
    return waiters.values().stream().mapToInt(List::size).sum();
  }

  /** Fails all waiting and all later futures. */
  public void end(Throwable reason) {
    List<CompletableFuture<AppliedPosition>> failed = new ArrayList<>();
    synchronized (this) {
      if (endReason == null) {
        endReason = reason;
      }
      waiters.values().forEach(failed::addAll);
      waiters.clear();
    }
    failed.forEach(waiter -> waiter.completeExceptionally(reason));
  }
}
