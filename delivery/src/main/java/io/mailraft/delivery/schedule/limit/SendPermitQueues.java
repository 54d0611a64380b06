package io.mailraft.delivery.schedule.limit;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.mailraft.delivery.SendPermits;
import io.mailraft.delivery.Timers;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Queues for send permits: one for each list of counters, shared by all zones of an engine. {@link
 * SendPermits} gets one request for each list, because a second request would replace the first.
 * Thread-safe.
 */
public final class SendPermitQueues {
  private final SendPermits permits;
  private final CounterTurns turns;
  private final Timers timers;
  private final Map<List<String>, SendPermitQueue> queues = new HashMap<>();
  private final Multiset<SendPermitQueue> entries = HashMultiset.create();

  public SendPermitQueues(SendPermits permits, Timers timers) {
    this.permits = permits;
    this.turns = new CounterTurns(permits);
    this.timers = timers;
  }

  /**
   * Creates an entry in the queue of these counters. The caller must close it with {@link #close}.
   */
  public synchronized SendPermitQueue.Entry permitEntry(List<String> counters, Runnable onTurn) {
    SendPermitQueue queue =
        queues.computeIfAbsent(
            counters, names -> new SendPermitQueue(names, permits, turns, timers));
    entries.add(queue);
    return new SendPermitQueue.Entry(queue, onTurn);
  }

  /** Removes an entry, and its queue if it was the last one. */
  public void close(SendPermitQueue.Entry permitEntry) {
    permitEntry.leave();
    synchronized (this) {
      SendPermitQueue queue = permitEntry.queue();
      if (entries.remove(queue, 1) == 1) {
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
