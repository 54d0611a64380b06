package io.mailraft.delivery.schedule.limit;

import io.mailraft.delivery.SendPermits;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;

/**
 * Queues for send permits: one for each list of counters, shared by all zones of an engine. {@link
 * SendPermits} gets one request for each list, because a second request would replace the first.
 * Thread-safe.
 */
public final class SendPermitQueues {
  private final SendPermits permits;
  private final CounterTurns turns;
  private final ScheduledExecutorService executor;
  private final Map<List<String>, SendPermitQueue> queues = new HashMap<>();

  /**
   * @param executor runs the callbacks; must not run them in the calling thread
   */
  public SendPermitQueues(SendPermits permits, ScheduledExecutorService executor) {
    this.permits = permits;
    this.turns = new CounterTurns(permits);
    this.executor = executor;
  }

  /**
   * Creates an entry in the queue of these counters. The caller must close it with {@link #close}.
   */
  public synchronized SendPermitQueue.Entry permitEntry(List<String> counters, Runnable onTurn) {
    SendPermitQueue queue =
        queues.computeIfAbsent(
            counters, names -> new SendPermitQueue(names, permits, turns, executor));
    queue.entryCount++;
    return new SendPermitQueue.Entry(queue, onTurn);
  }

  /** Removes an entry, and its queue if it was the last one. */
  public void close(SendPermitQueue.Entry permitEntry) {
    permitEntry.leave();
    synchronized (this) {
      SendPermitQueue queue = permitEntry.queue();
      queue.entryCount--;
      if (queue.entryCount == 0) {
        queues.remove(queue.counters(), queue);
      }
    }
  }

  /** Returns whether a warm-up has no sends left for the day. */
  public boolean spent(String warmUpCounter) {
    return permits.spent(warmUpCounter);
  }

  /** Returns sends to a warm-up. See {@link SendPermits#giveBack}. */
  public void giveBack(String warmUpCounter, int sends) {
    permits.giveBack(warmUpCounter, sends);
  }
}
