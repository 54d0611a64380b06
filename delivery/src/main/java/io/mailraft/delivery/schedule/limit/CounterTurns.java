package io.mailraft.delivery.schedule.limit;

import io.mailraft.delivery.Claim;
import io.mailraft.delivery.SendPermits;
import io.mailraft.delivery.schedule.limit.SendPermitQueue.Entry;
import io.mailraft.runtime.flow.FairQueue;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Turns of sites that wait in different {@link SendPermitQueue}s for the same counter, like that of
 * a zone (I15). Thread-safe. The lock of this class is taken under those of the queues.
 *
 * <p>While a counter is scarce, a site leaves the permit to a site of another queue whose turn
 * comes earlier, if that site could send now. A site that waits for another counter keeps nobody
 * waiting. If nobody has sent after {@link #GRACE_NANOS}, the counter has no turns for nine times
 * as long. So sites that cannot use their turns, or that yield to each other, cost at most a tenth
 * of the time.
 */
final class CounterTurns {
  /** Time in which a site with an open connection uses its turn. */
  static final long GRACE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final long WITHOUT_TURNS_NANOS = 9 * GRACE_NANOS;

  /** Number of lines whose first site is considered. */
  private static final int CHECKED_MAX = 8;

  private final SendPermits permits;

  /** Counters for which sites wait. */
  private final Map<String, Counter> counters = new HashMap<>();

  private static final class Counter {
    private final FairQueue<Entry> waiting = new FairQueue<>();
    private final Set<SendPermitQueue> yielding = new LinkedHashSet<>();

    /** Whether the last send has taken the last permit. */
    private boolean scarce = true;

    /** Time at which the first site has yielded since the last send, by the monotonic clock. */
    private OptionalLong yieldedNanos = OptionalLong.empty();

    /** Time at which a turn was last left unused. */
    private OptionalLong unusedNanos = OptionalLong.empty();
  }

  CounterTurns(SendPermits permits) {
    this.permits = permits;
  }

  /** Lets a site wait for each of its counters, as {@link Turns#join} does. */
  synchronized void join(Entry site, List<Claim> next) {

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
      if (counter != null && counter.scarce && mustYield(counter, site, nowNanos)) {
        counter.yielding.add(site.queue());
        return true;
      }
    }
    return false;
  }

  private boolean mustYield(Counter counter, Entry site, long nowNanos) {
    if (counter.unusedNanos.isPresent()
        && nowNanos - counter.unusedNanos.getAsLong() < WITHOUT_TURNS_NANOS) {
      return false;
    }
    Optional<Entry> rival =
        counter.waiting.heads(CHECKED_MAX).stream()
            .takeWhile(head -> head.queue() != site.queue())
            .filter(head -> permits.ready(head.queue().counters()))
            .findFirst();
    if (rival.isEmpty()) {
      return false;
    }
    counter.yieldedNanos = OptionalLong.of(counter.yieldedNanos.orElse(nowNanos));
    if (nowNanos - counter.yieldedNanos.getAsLong() < GRACE_NANOS) {
      return true;
    }
    counter.yieldedNanos = OptionalLong.empty();
    counter.unusedNanos = OptionalLong.of(nowNanos);
    counter.waiting.moveLast(rival.get());
    return false;
  }

  /**
   * Ends the wait of a site, and resumes the queues that have yielded.
   *
   * @param sent whether the site has taken permits, which counts as the turn of its tenant
   */
  synchronized void leave(Entry site, boolean sent) {

    for (String name : site.queue().counters()) {
      Counter counter = counters.get(name);
      if (counter == null || (!sent && !counter.waiting.contains(site))) {
        continue;
      }
      if (sent) {
        counter.scarce = !permits.ready(List.of(name));
        counter.yieldedNanos = OptionalLong.empty();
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
