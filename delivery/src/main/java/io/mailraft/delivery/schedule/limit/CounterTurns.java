package io.mailraft.delivery.schedule.limit;

import io.mailraft.config.flow.FairQueue;
import io.mailraft.delivery.Claim;
import io.mailraft.delivery.SendPermits;
import io.mailraft.delivery.schedule.limit.SendPermitQueue.Entry;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Turns of sites that wait in different {@link SendPermitQueue}s for the same counter, like that of
 * a zone (I15). Thread-safe. The lock of this class is taken under those of the queues.
 *
 * <p>While a counter is scarce, a site leaves the permit to a site of another queue whose turn
 * comes earlier, if that site could send now. A site that waits for another counter, or does not
 * use its turn in time, keeps nobody waiting.
 */
final class CounterTurns {
  /** Number of lines whose first site is considered. */
  private static final int CHECKED_MAX = 8;

  private final SendPermits permits;

  /** Counters for which sites wait. */
  private final Map<String, Counter> counters = new HashMap<>();

  /** Time since which others leave permits to a site, by the monotonic clock. */
  private final Map<Entry, Long> favoured = new HashMap<>();

  private static final class Counter {
    private final FairQueue<Entry> waiting = new FairQueue<>();
    private final Set<SendPermitQueue> yielding = new LinkedHashSet<>();

    /** Whether the last send has taken the last permit. */
    private boolean scarce = true;
  }

  CounterTurns(SendPermits permits) {
    this.permits = permits;
  }

  /** Lets a site wait for each of its counters, as {@link Turns#join} does. */
  synchronized void join(Entry site, List<Claim> next) {
    favoured.remove(site);
    for (String name : site.queue().counters()) {
      var _ = Turns.join(counters.computeIfAbsent(name, _ -> new Counter()).waiting, site, next);
    }
  }

  /**
   * Returns whether a site must leave the next permit to another one. Its queue is then resumed
   * after the next send.
   */
  synchronized boolean yields(Entry site, long nowNanos) {
    for (String name : site.queue().counters()) {
      Counter counter = counters.get(name);
      if (counter != null && counter.scarce && hasEarlierRival(counter, site, nowNanos)) {
        counter.yielding.add(site.queue());
        return true;
      }
    }
    return false;
  }

  private boolean hasEarlierRival(Counter counter, Entry site, long nowNanos) {
    for (Entry rival : counter.waiting.heads(CHECKED_MAX)) {
      if (rival.queue() == site.queue()) {
        return false;
      }
      if (permits.ready(rival.queue().counters())
          && nowNanos - favoured.computeIfAbsent(rival, _ -> nowNanos)
              < SendPermitQueue.CALL_NANOS) {
        return true;
      }
    }
    return false;
  }

  /**
   * Ends the wait of a site, and resumes the queues that have yielded.
   *
   * @param sent whether the site has taken permits, which counts as the turn of its tenant
   */
  synchronized void leave(Entry site, boolean sent) {
    favoured.remove(site);
    for (String name : site.queue().counters()) {
      Counter counter = counters.get(name);
      if (counter == null || (!sent && !counter.waiting.contains(site))) {
        continue;
      }
      if (sent) {
        counter.scarce = !permits.ready(List.of(name));
      }
      if (sent && counter.waiting.contains(site)) {
        counter.waiting.prefer(site);
        var _ = counter.waiting.poll();
      } else {
        var _ = counter.waiting.remove(site);
      }
      counter.yielding.forEach(queue -> queue.resumeAfter(0));
      counter.yielding.clear();
      if (counter.waiting.isEmpty()) {
        counters.remove(name);
      }
    }
  }
}
