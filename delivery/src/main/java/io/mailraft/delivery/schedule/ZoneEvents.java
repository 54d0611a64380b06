package io.mailraft.delivery.schedule;

import com.google.common.base.Preconditions;
import io.mailraft.delivery.Timers;
import io.mailraft.delivery.outcome.OutcomeRecorder;
import io.mailraft.delivery.outcome.PendingOutcomes;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.function.Supplier;

/**
 * Entry point of all events of a zone. It owns the lock that guards the state of the zone.
 *
 * <p>An event takes the lock, reads the clock once, and runs its handler. The sites that it has
 * changed are then dispatched, and connections are opened, so no handler has to remember that.
 * Outcomes are reported last, without the lock. Nothing blocks under the lock.
 */
final class ZoneEvents {
  /** Steps that follow each handler. */
  interface Steps {
    /** Uses connections for the claims that wait at a site. */
    void dispatch(Site site);

    /** Opens and closes connections. */
    void connect();

    /** Frees the memory that the event needed only for its decisions. */
    void cleanUp();
  }

  private final Timers timers;
  private final OutcomeRecorder recorder;
  private final Steps steps;
  private final SequencedSet<Site> changed = new LinkedHashSet<>();
  private PendingOutcomes outcomes;
  private long nowNanos;

  ZoneEvents(Timers timers, OutcomeRecorder recorder, Steps steps) {
    this.timers = timers;
    this.recorder = recorder;
    this.steps = steps;
    this.outcomes = new PendingOutcomes(recorder);
    this.nowNanos = timers.nanoTime();
  }

  /** Handles an event, and returns the result of its handler. Called without the lock. */
  <T> T handle(Supplier<T> handler) {
    Preconditions.checkState(!Thread.holdsLock(this), "an event has started another one");
    PendingOutcomes pending = new PendingOutcomes(recorder);
    try {
      synchronized (this) {
        nowNanos = timers.nanoTime();
        outcomes = pending;
        T result = handler.get();
        settle();
        steps.cleanUp();
        return result;
      }
    } finally {
      pending.report();
    }
  }

  /** Handles an event without a result. */
  void run(Runnable handler) {
    var _ =
        handle(() -> {
          handler.run();
          return true;
        });
  }

  /** Answers a question about the state. It moves no claim and no connection. */
  synchronized <T> T read(Supplier<T> reader) {
    nowNanos = timers.nanoTime();
    T result = reader.get();
    steps.cleanUp();
    return result;
  }

  /** Schedules an event. */
  void after(long delayNanos, Runnable handler) {
    timers.schedule(delayNanos, () -> run(handler));
  }

  /** Returns the time of the present event, by the monotonic clock. */
  long now() {
    return nowNanos;
  }

  /** Returns the outcomes of the present event. */
  PendingOutcomes outcomes() {
    return outcomes;
  }

  /** Lets a site be dispatched after the handler. */
  void changed(Site site) {
    changed.add(site);
  }

  /** Dispatches the changed sites now, for a handler that needs the result. */
  void dispatchChanged() {
    while (!changed.isEmpty()) {
      steps.dispatch(changed.removeFirst());
    }
  }

  /** Does the same, and opens connections. */
  void settle() {
    dispatchChanged();
    steps.connect();
  }
}
