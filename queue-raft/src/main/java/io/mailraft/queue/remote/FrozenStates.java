package io.mailraft.queue.remote;

import io.mailraft.replication.raft.BusyException;
import io.mailraft.replication.raft.RaftGroupHandle;
import io.mailraft.replication.store.Store;
import io.mailraft.replication.store.StoreClosedException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * States of this node's replicas that other nodes read with several requests, as for a backup. Each
 * ends some time after the last read, because it keeps obsolete files on disk. Thread-safe.
 */
final class FrozenStates {
  /** Time after the last read at which a state ends. */
  static final Duration KEPT = Duration.ofMinutes(1);

  /** Maximum number of states at a time. */
  private static final int STATES_MAX = 8;

  private final Map<Long, Kept> states = new HashMap<>();

  private record Kept(Store.Frozen state, long usedNanos) {}

  /**
   * Freezes the present state of a replica.
   *
   * @param number number for later reads, which the reader has chosen
   */
  synchronized Store.Frozen open(long number, RaftGroupHandle replica) throws BusyException {
    if (states.size() >= STATES_MAX) {
      throw new BusyException("other nodes read " + STATES_MAX + " states of this node");
    }
    Store.Frozen state = replica.freeze();
    states.put(number, new Kept(state, System.nanoTime()));
    scheduleEnd(number, KEPT);
    return state;
  }

  /**
   * Returns a state. If it ends during a read, the read fails.
   *
   * @throws StoreClosedException if the state has ended
   */
  synchronized Store.Frozen find(long number) {
    Kept kept = states.get(number);
    if (kept == null) {
      throw new StoreClosedException("the frozen state has ended");
    }
    states.put(number, new Kept(kept.state(), System.nanoTime()));
    return kept.state();
  }

  /** Ends a state. Waits for its reads. */
  void close(long number) {
    Kept kept;
    synchronized (this) {
      kept = states.remove(number);
    }
    if (kept != null) {
      kept.state().close();
    }
  }

  /** Ends a state {@link #KEPT} after its last read. */
  private void scheduleEnd(long number, Duration delay) {
    CompletableFuture.delayedExecutor(
            delay.toMillis() + 1,
            TimeUnit.MILLISECONDS,
            task -> Thread.ofVirtual().name("frozen-state").start(task))
        .execute(() -> endIfUnused(number));
  }

  private void endIfUnused(long number) {
    synchronized (this) {
      Kept kept = states.get(number);
      if (kept == null) {
        return;
      }
      Duration left = KEPT.minusNanos(System.nanoTime() - kept.usedNanos());
      if (left.isPositive()) {
        scheduleEnd(number, left);
        return;
      }
    }
    close(number);
  }
}
