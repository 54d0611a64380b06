package io.mailraft.delivery.schedule.limit;

import io.mailraft.delivery.Claim;
import io.mailraft.delivery.Timers;
import io.mailraft.runtime.flow.FairQueue;
import io.mailraft.runtime.flow.Priority;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Counters of an engine's connections under each connection limit of the throttles, over all zones
 * and sites. Thread-safe. The lock of this class is taken under zones' locks, and no other lock is
 * taken under it.
 *
 * <p>A claimant that reaches a limit waits in the queue of that limit only, so it never blocks
 * capacity of another limit. When a connection closes, its place is offered to the first claimant
 * of the queue for one second. While claimants wait, idle connections under the limit are closed.
 *
 * <p>A default limit starts at a quarter, because many small hosts allow no more. It doubles for
 * each five seconds that mail has waited. Mail with the priority high can use half of it at once.
 *
 * <p>If a host refuses a connection, its limit falls to the number of the others. It then rises by
 * one in each minute.
 */
public final class ConnectionLimits {
  private static final long OFFER_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Age from which mail shows that the present connections are too few. */
  private static final long BACKLOG_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final long RAISE_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** A site and source that may need a connection. Called on another thread, without locks. */
  public interface Claimant {
    /** Called when the limit may have room. */
    void roomForConnection();

    /**
     * Returns claims as for {@link Turns#join}. Called by {@link #enter}, under the locks of its
     * caller.
     */
    default List<Claim> nextClaims() {
      return List.of();
    }
  }

  /** A connection under limits that can be closed while it is idle. */
  public interface Holder {
    /** Closes the connection if it is idle. Called on another thread, without locks. */
    void yieldIfIdle();
  }

  private static final class Counted {
    private int open;
    private final FairQueue<Claimant> queue = new FairQueue<>();
    private final LinkedHashSet<Holder> idle = new LinkedHashSet<>();
    private Optional<Claimant> offered = Optional.empty();
    private long offerEndsNanos;
    private int configured = Integer.MAX_VALUE;
    private long tolerated = Integer.MAX_VALUE;
    private long refusedNanos;

    /** Connections that any mail may use; see {@link SiteLimits.ConnectionCap#initial}. */
    private int window;

    private long limit(long now) {
      return Math.min(configured, tolerated + Math.max(0, now - refusedNanos) / RAISE_NANOS);
    }

    private boolean unused() {
      return open == 0 && queue.isEmpty() && idle.isEmpty() && offered.isEmpty();
    }

    /**
     * Returns whether one more connection fits, and widens the window for a backlog. A place that
     * is offered to another claimant counts as used.
     */
    private boolean admits(Claimant claimant, int initial, long now) {
      boolean reserved =
          offered.isPresent() && !offered.get().equals(claimant) && now - offerEndsNanos < 0;
      int used = open + (reserved ? 1 : 0);
      if (used >= limit(now)) {
        return false;
      }
      if (used < window) {
        return true;
      }
      List<Claim> waiting = claimant.nextClaims();
      long ageNanos =
          waiting.stream().mapToLong(claim -> now - claim.message().bornNanos()).max().orElse(0);
      if (idle.isEmpty() && ageNanos >= (used < 2 * initial ? 1 : 2) * BACKLOG_NANOS) {
        window = used + 1;
        return true;
      }
      return used < 2 * initial
          && waiting.stream().anyMatch(claim -> claim.flow().priority() == Priority.HIGH);
    }
  }

  private final Timers timers;
  private final Map<String, Counted> counters = new HashMap<>();
  private final Map<Claimant, String> waiting = new HashMap<>();

  public ConnectionLimits(Timers timers) {
    this.timers = timers;
  }

  /**
   * Counts one more connection under all limits. If a limit is reached, nothing is counted, and the
   * claimant waits in the queue of that limit.
   *
   * @return name of the limit that is reached; empty if the connection was counted
   */
  public synchronized Optional<String> enter(
      List<SiteLimits.ConnectionCap> caps, Claimant claimant) {
    long now = timers.nanoTime();
    for (SiteLimits.ConnectionCap cap : caps) {
      Counted counted = counters.getOrDefault(cap.counter(), new Counted());
      counted.configured = cap.limit();
      counted.window = Math.max(counted.window, cap.initial());
      if (!counted.admits(claimant, cap.initial(), now)) {
        counters.put(cap.counter(), counted);
        counted.offered = counted.offered.filter(other -> !other.equals(claimant));
        enqueue(cap.counter(), counted, claimant);
        return Optional.of(cap.counter());
      }
    }
    for (SiteLimits.ConnectionCap cap : caps) {
      counters.computeIfAbsent(cap.counter(), name -> new Counted()).open++;
    }
    withdraw(claimant);
    return Optional.empty();
  }

  private void enqueue(String counter, Counted counted, Claimant claimant) {
    if (!counter.equals(waiting.get(claimant))) {
      withdraw(claimant);
      waiting.put(claimant, counter);
    }
    if (Turns.join(counted.queue, claimant, claimant.nextClaims()) && !counted.idle.isEmpty()) {
      Holder oldest = counted.idle.removeFirst();
      timers.schedule(0, oldest::yieldIfIdle);
    }
  }

  /**
   * Lowers a limit, because its host has refused one of the counted connections.
   *
   * @return false if there is no other connection, so that their number is not the cause
   */
  public synchronized boolean lower(SiteLimits.ConnectionCap cap) {
    Counted counted = counters.get(cap.counter());
    if (counted == null || counted.open <= 1) {
      return false;
    }
    long now = timers.nanoTime();
    counted.tolerated = Math.max(1, Math.min(counted.limit(now), counted.open - 1));
    counted.refusedNanos = now;
    return true;
  }

  /** Removes a claimant that no longer needs a connection from the queue. */
  public synchronized void withdraw(Claimant claimant) {
    String counter = waiting.remove(claimant);
    if (counter != null) {
      Counted counted = counters.get(counter);
      if (counted != null) {
        counted.queue.remove(claimant);
        if (counted.offered.filter(claimant::equals).isPresent()) {
          counted.offered = Optional.empty();
          offer(counted);
        }
        forget(counter, counted);
      }
    }
  }

  /** Removes a closed connection from the counters. */
  public synchronized void leave(List<SiteLimits.ConnectionCap> caps) {
    for (SiteLimits.ConnectionCap cap : caps) {
      Counted counted = counters.get(cap.counter());
      if (counted != null) {
        counted.open--;
        offer(counted);
        forget(cap.counter(), counted);
      }
    }
  }

  /** Counts a connection under other limits, even if they are reached. */
  public synchronized void recount(
      List<SiteLimits.ConnectionCap> before, List<SiteLimits.ConnectionCap> after) {
    for (SiteLimits.ConnectionCap cap : after) {
      counters.computeIfAbsent(cap.counter(), name -> new Counted()).open++;
    }
    leave(before);
  }

  private void offer(Counted counted) {
    long now = timers.nanoTime();
    boolean free = counted.offered.isEmpty() || now - counted.offerEndsNanos >= 0;
    if (free
        && counted.open < Math.min(counted.window, counted.limit(now))
        && !counted.queue.isEmpty()) {
      Claimant first = counted.queue.poll();
      counted.offered = Optional.of(first);
      counted.offerEndsNanos = now + OFFER_NANOS;
      timers.schedule(0, first::roomForConnection);
    }
  }

  private void forget(String counter, Counted counted) {
    if (counted.unused()) {
      counters.remove(counter);
    }
  }

  /** Called when a counted connection becomes idle. */
  public synchronized void idle(List<SiteLimits.ConnectionCap> caps, Holder holder) {
    for (SiteLimits.ConnectionCap cap : caps) {
      Counted counted = counters.get(cap.counter());
      if (counted != null) {
        counted.idle.add(holder);
      }
    }
  }

  /** Called when a connection is no longer idle. */
  public synchronized void busy(List<SiteLimits.ConnectionCap> caps, Holder holder) {
    for (SiteLimits.ConnectionCap cap : caps) {
      Counted counted = counters.get(cap.counter());
      if (counted != null) {
        counted.idle.remove(holder);
        forget(cap.counter(), counted);
      }
    }
  }

  /** Returns the largest number of connections above one of the limits; 0 if there are none. */
  public synchronized int excess(List<SiteLimits.ConnectionCap> caps) {
    int excess = 0;
    for (SiteLimits.ConnectionCap cap : caps) {
      Counted counted = counters.get(cap.counter());
      if (counted != null) {
        excess = Math.max(excess, counted.open - cap.limit());
      }
    }
    return excess;
  }

  /** Returns whether another claimant waits for one of the limits. */
  public synchronized boolean wanted(List<SiteLimits.ConnectionCap> caps, Claimant self) {
    for (SiteLimits.ConnectionCap cap : caps) {
      Counted counted = counters.get(cap.counter());
      if (counted != null && counted.queue.size() > (counted.queue.contains(self) ? 1 : 0)) {
        return true;
      }
    }
    return false;
  }

  /** Returns the number of connections by limit, without unused limits. */
  public synchronized Map<String, Integer> open() {
    Map<String, Integer> open = new HashMap<>();
    counters.forEach((name, counted) -> {
      if (counted.open > 0) {
        open.put(name, counted.open);
      }
    });
    return open;
  }
}
