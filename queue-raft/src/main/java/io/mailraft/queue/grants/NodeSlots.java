package io.mailraft.queue.grants;

import io.mailraft.api.link.SlotRequest;
import io.mailraft.api.link.ThrottleTime;
import io.mailraft.api.log.GrantSlots;
import io.mailraft.api.log.GrantedSlots;
import io.mailraft.config.receiver.Throttle;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * A node's send slots for all throttle counters, the senders that wait for more, and the requests
 * to the control leader.
 *
 * <p>The node requests slots for waiting sends and, ahead of time, for its recent send rate. It
 * sends at most one request per counter every half second. {@link SlotRequestThread} runs it.
 * Thread-safe. All times are readings of the node's monotonic clock.
 *
 * <p>Listeners are notified after the lock is released.
 */
public final class NodeSlots {
  static final long REQUEST_INTERVAL_NANOS = Duration.ofMillis(500).toNanos();

  /** Time after which a node notices that the limit of its slots has changed. */
  static final long RATE_CHECK_NANOS = Duration.ofSeconds(2).toNanos();

  private static final long SWEEP_NANOS = Duration.ofSeconds(30).toNanos();
  private static final int SENDS_MAX = 1_000_000;

  /**
   * For sends that need slots of two counters: slots of one are requested only if slots of the
   * other will be usable within this time.
   */
  private static final long TOGETHER_NANOS = Duration.ofSeconds(1).toNanos();

  private final LongSupplier nanoClock;
  private final Runnable changed;
  private final Function<String, Optional<SlotSpacing>> spacings;
  private final Map<String, ThrottleCounterState> counterSlots = new HashMap<>();
  private final Map<List<String>, Waiter> waiters = new HashMap<>();
  private final PriorityQueue<Timed> times = new PriorityQueue<>();
  private final Set<ThrottleCounterState> toRequest = new LinkedHashSet<>();
  private final GrantDelays delays = new GrantDelays();
  private long lastRequest;
  private long sweptAt;

  /** A sender that waits for slots of one or more counters. */
  static final class Waiter {
    private final List<String> counters;
    private int sends;
    private Runnable callback;
    private long at = Long.MAX_VALUE;

    private Waiter(List<String> counters, int sends, Runnable callback) {
      this.counters = counters;
      this.sends = sends;
      this.callback = callback;
    }
  }

  /** A scheduled check of a {@link Waiter} or a {@link ThrottleCounterState}. */
  private record Timed(long at, Object target) implements Comparable<Timed> {
    @Override
    public int compareTo(Timed other) {
      return Long.compare(at - other.at, 0);
    }
  }

  /**
   * Work that the caller must do outside of the lock.
   *
   * @param callbacks callbacks of the waiters that can try again
   * @param requests requests to send
   * @param nextNanos time of the next step; {@link Long#MAX_VALUE} if none is scheduled
   */
  record Step(List<Runnable> callbacks, List<SlotRequest> requests, long nextNanos) {}

  /**
   * @param nanoClock monotonic time, nanoseconds
   * @param changed called, under the lock, if {@link #step} must run earlier than scheduled
   * @param spacings returns the present limit of a counter; must not block
   */
  NodeSlots(
      LongSupplier nanoClock, Runnable changed, Function<String, Optional<SlotSpacing>> spacings) {
    this.spacings = spacings;
    this.nanoClock = nanoClock;
    this.changed = changed;
    this.sweptAt = nanoClock.getAsLong();
  }

  /**
   * Uses one slot of every counter for each send.
   *
   * @param most maximum number of sends
   * @return number of sends that may start now, 0 to {@code most}
   */
  synchronized int take(List<String> counters, int most) {
    long now = nanoClock.getAsLong();
    int sends = most;
    for (String counter : counters) {
      ThrottleCounterState slots = slotsOf(counter, now);
      slots.dropOutdated(spacings, now);
      sends = Math.min(sends, slots.usable(now));
      if (sends == 0) {
        return 0;
      }
    }
    for (String counter : counters) {
      ThrottleCounterState slots = slotsOf(counter, now);
      slots.use(sends, now);
      review(slots, now);
    }
    return sends;
  }

  /** Makes used slots of a daily limit usable again. Slots of a rate must not be returned (I7). */
  public synchronized void giveBack(String counter, int sends) {
    long now = nanoClock.getAsLong();
    ThrottleCounterState slots = slotsOf(counter, now);
    slots.giveBack(sends);
    List.copyOf(slots.waiters).forEach(waiter -> schedule(waiter, now));
  }

  /** Returns whether {@link #take} would return more than 0 now. */
  public synchronized boolean ready(List<String> counters) {
    long now = nanoClock.getAsLong();
    for (String counter : counters) {
      ThrottleCounterState slots = counterSlots.get(counter);
      if (slots == null || slots.usable(now) == 0) {
        return false;
      }
    }
    return true;
  }

  /**
   * Registers a callback that runs when slots are usable. Replaces an earlier callback for the same
   * counters.
   */
  synchronized void await(List<String> counters, int sends, Runnable callback) {
    long now = nanoClock.getAsLong();
    int bounded = Math.clamp(sends, 1, SENDS_MAX);
    Waiter waiter =
        waiters.computeIfAbsent(List.copyOf(counters), key -> new Waiter(key, bounded, callback));
    waiter.sends = bounded;
    waiter.callback = callback;
    for (String counter : counters) {
      ThrottleCounterState slots = slotsOf(counter, now);
      slots.waiters.add(waiter);
      review(slots, now);
    }
    schedule(waiter, now);
  }

  /** Removes the callback for these counters, if there is one. */
  synchronized void forget(List<String> counters) {
    Waiter waiter = waiters.remove(counters);
    if (waiter != null) {
      waiter.at = Long.MAX_VALUE;
      long now = nanoClock.getAsLong();
      counters.forEach(counter -> slotsOf(counter, now).waiters.remove(waiter));
    }
  }

  /**
   * Adds the slots that a decision grants to this node.
   *
   * @param decision the applied decision, which can contain grants for other nodes
   */
  synchronized void onDecision(GrantSlots decision, int node, long epoch) {
    long now = nanoClock.getAsLong();
    long knownOffset = delays.minOffset(decision.getClockId(), now);
    Optional<SlotGrant> last = Optional.empty();
    for (GrantedSlots grant : decision.getGrantsList()) {
      ThrottleCounterState slots = counterSlots.get(grant.getCounter());
      if (grant.getNode() == node && grant.getEpoch() == epoch && slots != null) {
        Optional<SlotGrant> added =
            slots.onGrant(grant, decision.getClockNanos(), knownOffset, now);
        if (added.isPresent()) {
          last = added;
          review(slots, now);
          List.copyOf(slots.waiters).forEach(waiter -> schedule(waiter, now));
        }
      }
    }
    last.ifPresent(delays::onGrant);
  }

  /** Records a reading of the throttle clock that has just arrived from the control leader. */
  public synchronized void onTime(ThrottleTime time) {
    delays.onTime(time, nanoClock.getAsLong());
  }

  /** Runs the scheduled checks that are due, and returns the resulting work. */
  synchronized Step step() {
    long now = nanoClock.getAsLong();
    List<Runnable> callbacks = new ArrayList<>();
    while (!times.isEmpty() && times.element().at() - now <= 0) {
      Timed due = times.remove();
      if (due.target() instanceof Waiter waiter) {
        if (waiter.at == due.at()) {
          waiters.remove(waiter.counters);
          waiter.counters.forEach(counter -> slotsOf(counter, now).waiters.remove(waiter));
          waiter.at = Long.MAX_VALUE;
          callbacks.add(waiter.callback);
        }
      } else if (due.target() instanceof ThrottleCounterState slots) {
        if (slots.checkAt == due.at()) {
          slots.checkAt = Long.MAX_VALUE;
          review(slots, now);
        }
      }
    }
    List<SlotRequest> requests = new ArrayList<>();
    long answerNanos = delays.answerNanos();
    long uncertaintyNanos = delays.uncertaintyNanos();
    for (ThrottleCounterState slots : toRequest) {
      int sends = (int) Math.min(SENDS_MAX, wanted(slots, now) - slots.left(now));
      if (sends > 0) {
        lastRequest++;
        slots.onRequest(lastRequest, now);
        requests.add(
            SlotRequest.newBuilder()
                .setCounter(slots.counter)
                .setRequestNumber(lastRequest)
                .setSends(sends)
                .setAnswerNanos(answerNanos)
                .setUncertaintyNanos(uncertaintyNanos)
                .build());
        scheduleCheck(slots, slots.mayRequestAt(now));
      }
    }
    toRequest.clear();
    if (now - sweptAt > SWEEP_NANOS) {
      sweptAt = now;
      counterSlots.values().removeIf(slots -> slots.idle(now));
    }
    return new Step(callbacks, requests, times.isEmpty() ? Long.MAX_VALUE : times.element().at());
  }

  /** Returns how many slots of a counter this node can use. */
  private long wanted(ThrottleCounterState slots, long now) {
    if (slots.demandOutdated(now)) {
      long waiting = 0;
      long moreAt = Long.MAX_VALUE;
      for (Waiter waiter : slots.waiters) {
        if (waiter.counters.size() == 1) {
          waiting += waiter.sends;
        } else {
          long from = heldBackUntil(slots, waiter, now);
          if (from - now > 0) {
            moreAt = Math.min(moreAt, from);
          } else {
            waiting += wanted(slots, waiter, now);
          }
        }
      }
      slots.waiting(waiting, moreAt, now);
    }
    return slots.wanted(now);
  }

  /**
   * Returns the time from which slots of a counter are useful to a waiter that also needs other
   * counters: {@link #TOGETHER_NANOS} before the slots of the others are usable. Slots expire, so a
   * waiter must not take them from other nodes while it waits for a slower counter.
   */
  private long heldBackUntil(ThrottleCounterState slots, Waiter waiter, long now) {
    long from = now;
    for (String counter : waiter.counters) {
      ThrottleCounterState other = slotsOf(counter, now);
      long usable = other == slots ? Long.MAX_VALUE : other.usableAt(now);
      if (usable != Long.MAX_VALUE && usable - TOGETHER_NANOS - from > 0) {
        from = usable - TOGETHER_NANOS;
      }
    }
    return from;
  }

  /**
   * Returns the number of waiting sends, limited by the slots that the other counters have left.
   */
  private long wanted(ThrottleCounterState slots, Waiter waiter, long now) {
    long sends = waiter.sends;
    for (String counter : waiter.counters) {
      ThrottleCounterState other = slotsOf(counter, now);
      if (!Throttle.isDaily(slots.counter) && Throttle.isDaily(counter) && other.spent(now)) {
        return 0; // Until the next day, the slots would expire unused.
      }
      int left = other == slots ? 0 : other.left(now);
      sends = left > 0 ? Math.min(sends, left) : sends;
    }
    return sends;
  }

  /** Decides whether to request slots of a counter now, later, or not at all. */
  private void review(ThrottleCounterState slots, long now) {
    slots.dropOutdated(spacings, now);
    long at = slots.usableAt(now);
    if (!slots.waiters.isEmpty() && at != Long.MAX_VALUE && at - now > RATE_CHECK_NANOS) {
      scheduleCheck(slots, now + RATE_CHECK_NANOS);
    }
    boolean demandRecomputed = slots.demandOutdated(now);
    if (wanted(slots, now) <= slots.left(now)) {
      if (!demandRecomputed) {
        scheduleCheck(slots, slots.countAt());
      }
      if (!slots.waiters.isEmpty() && at != Long.MAX_VALUE) {
        // By then the slots are used or expired.
        scheduleCheck(slots, (at - now > 0 ? at : now) + TOGETHER_NANOS);
      }
      if (slots.moreAt() != Long.MAX_VALUE) {
        scheduleCheck(slots, slots.moreAt());
      }
      return;
    }
    long from = slots.mayRequestAt(now);
    if (at != Long.MAX_VALUE && at - REQUEST_INTERVAL_NANOS - from > 0) {
      // The granted future slots are enough for now. With further requests this node would get all
      // later slots, too, and other nodes none.
      from = at - REQUEST_INTERVAL_NANOS;
    }
    if (from - now <= 0) {
      if (toRequest.add(slots)) {
        changed.run();
      }
    } else {
      scheduleCheck(slots, from);
    }
  }

  /** Schedules a check, unless an earlier one is scheduled. */
  private void scheduleCheck(ThrottleCounterState slots, long at) {
    if (slots.checkAt == Long.MAX_VALUE || at - slots.checkAt < 0) {
      slots.checkAt = at;
      add(new Timed(at, slots));
    }
  }

  private void schedule(Waiter waiter, long now) {
    long at = now;
    boolean complete = true;
    for (String counter : waiter.counters) {
      long usable = slotsOf(counter, now).usableAt(now);
      complete &= usable != Long.MAX_VALUE;
      at = usable != Long.MAX_VALUE && usable - at > 0 ? usable : at;
    }
    if (!complete) {
      waiter.at = Long.MAX_VALUE;
    } else if (waiter.at != at) {
      waiter.at = at;
      add(new Timed(at, waiter));
    }
    if (waiter.counters.size() > 1) {
      waiter.counters.forEach(counter -> review(slotsOf(counter, now), now));
    }
  }

  private void add(Timed timed) {
    boolean sooner = times.isEmpty() || timed.at() - times.element().at() < 0;
    times.add(timed);
    if (sooner) {
      changed.run();
    }
  }

  private ThrottleCounterState slotsOf(String counter, long now) {
    return counterSlots.computeIfAbsent(counter, name -> new ThrottleCounterState(name, now));
  }

  /**
   * Returns whether a counter has no slots left and several consecutive requests were not answered.
   */
  public synchronized boolean spent(String counter) {
    ThrottleCounterState slots = counterSlots.get(counter);
    return slots != null && slots.spent(nanoClock.getAsLong());
  }

  /** Returns the state of a counter for diagnostics; empty if the counter is not in use. */
  public synchronized Optional<State> state(String counter) {
    long now = nanoClock.getAsLong();
    ThrottleCounterState slots = counterSlots.get(counter);
    if (slots == null) {
      return Optional.empty();
    }
    long at = slots.usableAt(now);
    return Optional.of(
        new State(
            (int) Math.min(SENDS_MAX, wanted(slots, now)),
            slots.left(now),
            at == Long.MAX_VALUE
                ? Optional.empty()
                : Optional.of(Duration.ofNanos(Math.max(0, at - now)))));
  }

  /**
   * State of a counter on this node.
   *
   * @param wanted number of slots that this node can use
   * @param granted number of slots that this node has
   * @param next time until the first of these slots is usable; empty if there are none
   */
  public record State(int wanted, int granted, Optional<Duration> next) {}

  /** Drops all slots, because their lease has ended. */
  synchronized void reset() {
    counterSlots.clear();
    toRequest.clear();
    List<Waiter> all = List.copyOf(waiters.values());
    waiters.clear();
    times.clear();
    // All waiters try again and thereby request the missing slots.
    long now = nanoClock.getAsLong();
    for (Waiter waiter : all) {
      waiter.at = now;
      waiters.put(waiter.counters, waiter);
      add(new Timed(now, waiter));
    }
  }
}
