package io.mailraft.queue.grants;

import io.mailraft.api.link.SlotRequest;
import io.mailraft.api.log.GrantSlots;
import io.mailraft.api.log.GrantedSlots;
import io.mailraft.api.stored.StoredSlots;
import io.mailraft.config.receiver.Throttle;
import io.mailraft.runtime.memory.HeapShare;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.function.Function;

/**
 * Allocation of send slots to nodes by the leader of the control group. Decisions are based on the
 * {@link SlotTable} at the start of the leadership, and on the grants proposed since.
 *
 * <p>The slots of the next second are divided equally among the nodes that requested the same
 * counter within the last two seconds. Slots that one node does not need go to the others. If all
 * slots of the next second are granted, a node gets the next single slot, however late it is due.
 * Such slots are granted in the order of the requests.
 */
final class SlotAllocator {
  private static final long AHEAD_NANOS = Duration.ofSeconds(1).toNanos();
  private static final long DEMAND_WINDOW_NANOS = Duration.ofSeconds(2).toNanos();
  private static final long IDLE_NANOS = Duration.ofMinutes(1).toNanos();

  /** Maximum remaining validity that a granted slot in the past must have. */
  private static final long RESERVE_NANOS = Duration.ofMillis(500).toNanos();

  /** Slots with a short validity are granted up to this time before they are due. */
  private static final long NOTICE_NANOS = Duration.ofMillis(250).toNanos();

  /**
   * Time in which a node must be able to use a slot in spite of its uncertainty about the clock.
   */
  private static final long USABLE_NANOS = Duration.ofMillis(30).toNanos();

  /** Longest gap after a grant, so that one distant node cannot use up the rate of all nodes. */
  private static final long GAP_MAX_NANOS = Duration.ofMillis(250).toNanos();

  /** A grant lasts at least this many times its gap, if the node has that much mail. */
  private static final int GAPS_PER_GRANT = 10;

  private static final int REVIEWS_MAX = 500;

  /** Maximum interval between two reviews of a counter, because the cluster document may change. */
  private static final long REVIEW_INTERVAL_NANOS = Duration.ofHours(1).toNanos();

  private static final long BUDGET_GRANT_MAX = 1000;

  /** Memory above which further sites wait for a counter. Senders choose the number of sites. */
  private static final long BYTES_MAX = HeapShare.THROTTLE_COUNTERS.limit();

  /** Estimate for a counter here and in the table, without the two copies of its name. */
  private static final int COUNTER_BYTES = 500;

  private long bytes;
  private final Map<String, Counter> counters = new HashMap<>();

  /** One review per counter, ordered by the earliest time at which the counter can be deleted. */
  private final PriorityQueue<Review> reviews =
      new PriorityQueue<>(Comparator.comparingLong(Review::at));

  private final Function<String, Optional<SlotSpacing>> spacings;

  /**
   * A node's request.
   *
   * @param node node number
   * @param epoch lease epoch of the node
   * @param arrivedNanos arrival time on the leader's monotonic clock
   */
  record Request(int node, long epoch, SlotRequest demand, long arrivedNanos) {}

  /** Time and size of a node's last request. */
  private record Demand(long at, int sends) {}

  /** Scheduled check whether a counter can be deleted. */
  private record Review(long at, String counter) {}

  private static final class Counter {
    private final Map<Integer, Demand> demands = new HashMap<>(4);
    private long next;
    private long spacingNanos;
    private long requestedAt;

    private Counter(long next, long requestedAt) {
      this.next = next;
      this.requestedAt = requestedAt;
    }

    /** Returns how many of the available slots one node gets, given the demand of the others. */
    private long part(int node, long slots) {
      long even = slots / demands.size();
      long others = 0;
      for (Map.Entry<Integer, Demand> other : demands.entrySet()) {
        others += other.getKey() == node ? 0 : Math.min(even, other.getValue().sends());
      }
      return Math.max(Math.ceilDiv(slots, demands.size()), slots - others);
    }
  }

  /**
   * @param next next slot of every counter
   * @param spacings returns the rate of a counter in the current cluster document
   * @param now reading of the throttle clock
   */
  SlotAllocator(
      Map<String, StoredSlots> next, Function<String, Optional<SlotSpacing>> spacings, long now) {
    this.spacings = spacings;
    HeapShare.THROTTLE_COUNTERS.observe(this, allocator -> allocator.bytes);
    next.forEach(
        (name, slot) -> add(name, slot.getNextNanos(), now).spacingNanos = slot.getSpacingNanos());
  }

  private static long bytes(String name) {
    return COUNTER_BYTES + 2L * name.length();
  }

  private Counter add(String name, long next, long now) {
    Counter counter = new Counter(next, now);
    counters.put(name, counter);
    bytes += bytes(name);
    reviews.add(new Review(now + IDLE_NANOS, name));
    return counter;
  }

  /**
   * Decides about requests. Requests for counters without a rate get no grant.
   *
   * @param now reading of the throttle clock
   * @param nanos reading of the leader's monotonic clock, taken before {@code now}
   */
  GrantSlots decide(List<Request> requests, long now, long nanos) {
    GrantSlots.Builder decision = GrantSlots.newBuilder().setClockNanos(now);
    for (Request request : requests) {
      spacings
          .apply(request.demand().getCounter())
          .flatMap(spacing -> grant(request, spacing, now))
          .ifPresent(grant ->
              decision.addGrants(
                  grant.setWaitedNanos(Math.max(0, nanos - request.arrivedNanos()))));
    }
    forget(decision, now);
    return decision.build();
  }

  private Optional<GrantedSlots.Builder> grant(Request request, SlotSpacing spacing, long now) {
    String name = request.demand().getCounter();
    Counter known = counters.get(name);
    if (known == null && bytes >= BYTES_MAX && Throttle.isOfSite(name)) {
      HeapShare.THROTTLE_COUNTERS.countRefusal();
      return Optional.empty(); // The node asks again.
    }
    Counter counter = known == null ? add(name, Long.MIN_VALUE, now) : known;
    counter.requestedAt = now;
    counter.demands.put(request.node(), new Demand(now, request.demand().getSends()));
    counter.demands.values().removeIf(demand -> now - demand.at() > DEMAND_WINDOW_NANOS);
    if (spacing.budget().isPresent()) {
      return ofBudget(request, spacing, counter, spacing.budget().getAsLong());
    }
    if (spacing.spacingNanos() < counter.spacingNanos) {
      // Slots of the old rate can be hours ahead. By this time, the nodes have dropped them.
      counter.next = Math.min(counter.next, now + NodeSlots.RATE_CHECK_NANOS);
    }
    long lateness = spacing.latenessNanos();
    // The first slot must outlast the commit of its grant. A node with a slower disk than the limit
    // gets no more time, because the slots before its first one would be lost to all nodes.
    long commitNanos = 2 * Math.clamp(request.demand().getAnswerNanos(), 0, AHEAD_NANOS / 2);
    long validNanos = Math.max(Math.clamp(lateness / 2, NOTICE_NANOS, RESERVE_NANOS), commitNanos);
    long first = Math.max(counter.next, now + validNanos - lateness);
    long ahead = Math.max(0, now + AHEAD_NANOS - first) / spacing.spacingNanos();
    long least = Math.ceilDiv(GAPS_PER_GRANT * gapNanos(request, spacing), spacing.spacingNanos());
    long part = Math.max(least, counter.part(request.node(), ahead));
    int count = (int) Math.clamp(part, 1L, Math.max(1L, request.demand().getSends()));
    return Optional.of(give(request, spacing, counter, first, count));
  }

  /**
   * Grants slots of a daily limit. A grant is at most 1/20 of the limit, so that few sends are lost
   * if the node fails. On a day without a limit the node gets all requested slots.
   */
  private static Optional<GrantedSlots.Builder> ofBudget(
      Request request, SlotSpacing spacing, Counter counter, long budget) {
    long first = Math.max(0, counter.next);
    long most =
        budget >= SlotSpacing.UNLIMITED
            ? Integer.MAX_VALUE
            : Math.clamp(budget / 20, 1L, BUDGET_GRANT_MAX);
    long count = Math.min(Math.min(most, request.demand().getSends()), budget - first);
    return count <= 0
        ? Optional.empty()
        : Optional.of(give(request, spacing, counter, first, (int) count));
  }

  private static GrantedSlots.Builder give(
      Request request, SlotSpacing spacing, Counter counter, long first, int count) {
    long gapNanos = gapNanos(request, spacing);
    counter.spacingNanos = spacing.spacingNanos();
    counter.next = first + count * spacing.spacingNanos() + gapNanos;
    return GrantedSlots.newBuilder()
        .setCounter(request.demand().getCounter())
        .setNode(request.node())
        .setEpoch(request.epoch())
        .setRequestNumber(request.demand().getRequestNumber())
        .setFirstNanos(first)
        .setSpacingNanos(spacing.spacingNanos())
        .setCount(count)
        .setGapNanos(gapNanos)
        .setLatenessNanos(spacing.latenessNanos());
  }

  /** Returns the gap that a node needs after its slots. See {@link SlotGrant}. */
  private static long gapNanos(Request request, SlotSpacing spacing) {
    long missing =
        request.demand().getUncertaintyNanos()
            + USABLE_NANOS
            - SlotGrant.toleranceNanos(spacing.latenessNanos());
    return missing > GAP_MAX_NANOS ? 0 : Math.max(0, missing);
  }

  /**
   * Adds counters to the decision that can be deleted, because their next slot is so old that a new
   * counter would behave the same. The counter of a daily limit is kept while its day lasts.
   */
  private void forget(GrantSlots.Builder decision, long now) {
    for (int reviewed = 0; reviewed < REVIEWS_MAX; reviewed++) {
      Review review = reviews.peek();
      if (review == null || review.at() > now) {
        return;
      }
      reviews.remove();
      Counter counter = counters.get(review.counter());
      if (counter == null) {
        continue;
      }
      long at = expiresAt(review.counter(), counter);
      if (at <= now) {
        decision.addForgotten(review.counter());
        counters.remove(review.counter());
        bytes -= bytes(review.counter());
      } else {
        reviews.add(new Review(Math.min(at, now + REVIEW_INTERVAL_NANOS), review.counter()));
      }
    }
  }

  private long expiresAt(String name, Counter counter) {
    Optional<SlotSpacing> spacing = spacings.apply(name);
    if (spacing.isPresent() && spacing.get().budget().isPresent()) {
      return Long.MAX_VALUE;
    }
    // From this time on, the next slot is older than the oldest slot that could be granted.
    long past = counter.next + spacing.map(SlotSpacing::latenessNanos).orElse(0L) + 1;
    return Math.max(past, counter.requestedAt + IDLE_NANOS);
  }
}
