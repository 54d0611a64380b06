package io.mailraft.delivery.schedule.limit;

import io.mailraft.delivery.Claim;
import io.mailraft.delivery.SendPermits;
import io.mailraft.delivery.Timers;
import io.mailraft.runtime.flow.FairQueue;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Queue of sites that wait for send permits of the same counters. Thread-safe. The lock of this
 * class is taken under zones' locks. Only the locks of {@link CounterTurns} and {@link SendPermits}
 * are taken under it.
 *
 * <pre>
 *   open   -no permit is left-> closed, permits are requested
 *   closed -permits may be available-> open; the waiting sites are called, by turns of their tenants
 * </pre>
 *
 * <p>The queue starts closed if no permit is available. While it is closed, no site takes permits,
 * opens a connection or polls. The number of sites that are called at the same time adapts to the
 * permits: it grows by one for each site that has left permits or has needed a new connection, and
 * is halved, once until the queue opens again, if a site did not get all that it requested. So
 * permits are not lost while a site opens a connection, ten thousand sites do not open connections
 * for one permit, and a single permit goes to the site whose turn it is (I15). If several permits
 * arrive at once, sites can still get them regardless of weights and priorities. If a called site
 * takes no permits within {@link #CALL_NANOS}, the next one is called.
 */
public final class SendPermitQueue {
  private static final int CALLED_FIRST = 4;
  private static final int CALLED_MAX = 256;
  private static final long CALL_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final long REQUEST_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final List<String> counters;
  private final SendPermits permits;
  private final CounterTurns turns;
  private final Timers timers;
  private final FairQueue<Entry> waiting = new FairQueue<>();
  private final Map<Entry, Long> called = new LinkedHashMap<>();
  private volatile boolean closed;
  private int claims;
  private int requestedClaims;
  private long requestedNanos;
  private int calledMax = CALLED_FIRST;
  private boolean halved;

  /** Whether the queue is closed because a site of another queue has the turn. */
  private boolean yielded;

  private boolean timerRunning;

  SendPermitQueue(List<String> counters, SendPermits permits, CounterTurns turns, Timers timers) {
    this.turns = turns;
    this.counters = counters;
    this.permits = permits;
    this.timers = timers;
    this.closed = !permits.ready(counters);
  }

  public List<String> counters() {
    return counters;
  }

  /** A site that uses this queue, whether it waits or not. */
  public static final class Entry {
    private final SendPermitQueue queue;
    private final Runnable onTurn;
    private volatile boolean waits;
    private volatile long sinceNanos;
    private boolean hasTurn;
    private int claims;

    Entry(SendPermitQueue queue, Runnable onTurn) {
      this.queue = queue;
      this.onTurn = onTurn;
    }

    public SendPermitQueue queue() {
      return queue;
    }

    /** Returns whether no permit is available for the site now. */
    public boolean blocked() {
      return queue.closed || waits;
    }

    /**
     * Returns whether a permit is available for the site. Checks again, because a connection is
     * opened if it is.
     */
    public boolean ready() {
      return !blocked() && queue.ready();
    }

    /** Returns whether the site waits in the queue. */
    public boolean waits() {
      return waits;
    }

    /** Returns the start of the wait, by the monotonic clock. */
    public long sinceNanos() {
      return sinceNanos;
    }

    /**
     * Takes permits for sends that start at once.
     *
     * @param fresh whether this is the first use of a connection that was opened for these permits;
     *     other connections do not overtake waiting sites
     * @return 0 to most
     */
    public int take(int most, boolean fresh) {
      return queue.take(this, most, fresh);
    }

    /**
     * Adds the site to the queue, or updates the number of its waiting claims.
     *
     * @param next as for {@link Turns#join}
     */
    public void await(int claims, List<Claim> next) {
      queue.await(this, claims, next);
    }

    /** Called when the site cannot use its turn, so that the next site is called. */
    public void pass() {
      queue.pass(this);
    }

    /** Removes the site from the queue. */
    public void leave() {
      queue.leave(this);
    }
  }

  private synchronized int take(Entry permitEntry, int most, boolean fresh) {
    boolean wasCalled = called.remove(permitEntry) != null;
    if (closed) {
      if (wasCalled) {
        halve();
      }
      return 0;
    }
    if (!permitEntry.hasTurn && !fresh && !waiting.isEmpty()) {
      return 0;
    }
    if (turns.yields(permitEntry, timers.nanoTime())) {
      closed = true;
      yielded = true;
      resumeAfter(CounterTurns.GRACE_NANOS);
      return 0;
    }
    int given = permits.take(counters, most);
    if (given < 0 || given > most) {
      throw new IllegalStateException("got " + given + " permits, requested " + most);
    }
    if (given > 0) {
      turns.leave(permitEntry, true);
    }
    if (given < most) {
      closed = true;
      halve();
    } else {
      boolean left = ready();
      if (wasCalled && (left || fresh)) {
        calledMax = Math.min(CALLED_MAX, calledMax + 1);
      }
      if (left) {
        callNext();
      }
    }
    return given;
  }

  /** Opens the queue again after a time, if it is closed because it has yielded. Takes no lock. */
  void resumeAfter(long nanos) {
    timers.schedule(nanos, this::resume);
  }

  private synchronized void resume() {
    if (yielded) {
      onPermits();
    }
  }

  private void halve() {
    if (!halved) {
      halved = true;
      calledMax = Math.max(1, calledMax / 2);
    }
  }

  private synchronized boolean ready() {
    if (!closed && !permits.ready(counters)) {
      closed = true;
      if (!waiting.isEmpty()) {
        requestPermits();
      }
    }
    return !closed;
  }

  private synchronized void await(Entry permitEntry, int most, List<Claim> next) {
    permitEntry.hasTurn = false;
    called.remove(permitEntry);
    if (Turns.join(waiting, permitEntry, next)) {
      permitEntry.sinceNanos = timers.nanoTime();
      permitEntry.waits = true;
    } else {
      claims -= permitEntry.claims;
    }
    permitEntry.claims = Math.max(1, most);
    claims += permitEntry.claims;
    turns.join(permitEntry, next);
    if (yielded) {
      return;
    }
    if (closed) {
      requestPermits();
    } else {
      callNext();
    }
  }

  /**
   * Requests permits. Repeats the request if the number of claims has doubled, or after {@link
   * #REQUEST_NANOS}.
   */
  private void requestPermits() {
    long now = timers.nanoTime();
    if (requestedClaims == 0
        || claims >= 2 * requestedClaims
        || now - requestedNanos >= REQUEST_NANOS) {
      requestedClaims = claims;
      requestedNanos = now;
      permits.await(counters, claims, this::onPermits);
    }
  }

  private synchronized void onPermits() {
    closed = false;
    halved = false;
    yielded = false;
    requestedClaims = 0;
    callNext();
  }

  private synchronized void pass(Entry permitEntry) {
    if (called.remove(permitEntry) != null) {
      turns.leave(permitEntry, false);
      callNext();
    }
  }

  private synchronized void leave(Entry permitEntry) {
    permitEntry.hasTurn = false;
    turns.leave(permitEntry, false);
    if (waiting.remove(permitEntry)) {
      permitEntry.waits = false;
      claims -= permitEntry.claims;
    }
    if (called.remove(permitEntry) != null) {
      callNext();
    }
  }

  private void callNext() {
    if (waiting.isEmpty() || closed) {
      return;
    }
    long now = timers.nanoTime();
    called.values().removeIf(since -> now - since >= CALL_NANOS);
    while (called.size() < calledMax && !waiting.isEmpty()) {
      Entry permitEntry = waiting.poll();
      permitEntry.waits = false;
      permitEntry.hasTurn = true;
      claims -= permitEntry.claims;
      called.put(permitEntry, now);
      timers.schedule(0, permitEntry.onTurn);
    }
    if (!waiting.isEmpty() && !timerRunning) {
      // A called site may never take its permits.
      timerRunning = true;
      timers.schedule(CALL_NANOS, this::onTimer);
    }
  }

  private synchronized void onTimer() {
    timerRunning = false;
    callNext();
  }
}
