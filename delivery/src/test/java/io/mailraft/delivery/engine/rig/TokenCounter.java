package io.mailraft.delivery.engine.rig;

import io.mailraft.config.receiver.Throttle;
import io.mailraft.delivery.SendPermits;
import io.mailraft.delivery.Timers;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Token buckets that fill evenly up to a burst. They simulate the cluster's throttles on one node,
 * by default with the clock of this machine. An unknown counter is an error.
 */
public final class TokenCounter implements SendPermits, AutoCloseable {
  private static final class Bucket {
    private final double perNano;
    private final double burst;
    private double tokens;
    private long filledNanos;

    private Bucket(double perSecond, int burst, long now) {
      this.filledNanos = now;
      this.perNano = perSecond / 1e9;
      this.burst = burst;
      this.tokens = burst;
    }

    private void fill(long now) {
      tokens = Math.min(burst, tokens + (now - filledNanos) * perNano);
      filledNanos = now;
    }
  }

  private final Map<String, Bucket> buckets = new HashMap<>();
  private final Map<List<String>, Runnable> waiting = new HashMap<>();
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(Thread.ofPlatform().daemon().factory());
  private final Map<String, Supplier<Bucket>> entries = new HashMap<>();
  private final Timers timers;
  private long taken;
  private long takes;
  private long awaits;
  private int asked;

  public TokenCounter() {
    timers =
        new Timers() {
          @Override
          public long nanoTime() {
            return System.nanoTime();
          }

          @Override
          public void schedule(long delayNanos, Runnable task) {
            var _ = timer.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
          }
        };
  }

  public TokenCounter(Timers timers) {
    this.timers = timers;
  }

  /** Sets the rate of all further counters of an entry of {@code receivers}. */
  public synchronized void entry(String entry, double perSecond, int burst) {
    entries.put(entry, () -> new Bucket(perSecond, burst, timers.nanoTime()));
  }

  /** Adds a full counter. */
  public synchronized TokenCounter counter(String name, double perSecond, int burst) {
    buckets.put(name, new Bucket(perSecond, burst, timers.nanoTime()));
    return this;
  }

  @Override
  public synchronized int take(List<String> counters, int most) {
    if (most < 1) {
      throw new IllegalArgumentException("nothing is asked for");
    }
    takes++;
    long now = timers.nanoTime();
    int given = most;
    for (String counter : counters) {
      Bucket bucket = bucket(counter);
      bucket.fill(now);
      given = Math.min(given, (int) bucket.tokens);
    }
    for (String counter : counters) {
      bucket(counter).tokens -= given;
    }
    taken += given;
    return given;
  }

  @Override
  public synchronized boolean ready(List<String> counters) {
    long now = timers.nanoTime();
    return counters.stream()
        .map(this::bucket)
        .allMatch(bucket -> {
          bucket.fill(now);
          return bucket.tokens >= 1;
        });
  }

  private Bucket bucket(String name) {
    return buckets.computeIfAbsent(
        name,
        _ ->
            Objects.requireNonNull(
                    entries.get(Throttle.entryOf(name)), () -> "no rate is known for " + name)
                .get());
  }

  @Override
  public synchronized void await(List<String> counters, int sends, Runnable room) {
    if (sends < 1) {
      throw new IllegalArgumentException("no site waits");
    }
    awaits++;
    asked = sends;
    waiting.put(counters, room);
    double nanos = 0;
    long now = timers.nanoTime();
    for (String counter : counters) {
      Bucket bucket = bucket(counter);
      bucket.fill(now);
      nanos = Math.max(nanos, (1 - bucket.tokens) / bucket.perNano);
    }
    timers.schedule((long) Math.ceil(nanos) + 1, () -> call(counters, room));
  }

  private void call(List<String> counters, Runnable room) {
    boolean current;
    synchronized (this) {
      current = waiting.remove(counters, room);
    }
    if (current) {
      room.run();
    }
  }

  /** Returns the number of permits that were taken. */
  public synchronized long taken() {
    return taken;
  }

  /** Returns the number of calls of {@link #take}. */
  public synchronized long takes() {
    return takes;
  }

  /** Returns the number of calls of {@link #await}. */
  public synchronized long awaits() {
    return awaits;
  }

  /** Returns the number of waiting sends in the last call of {@link #await}. */
  synchronized int asked() {
    return asked;
  }

  @Override
  public boolean spent(String warmUpCounter) {
    return false;
  }

  @Override
  public void close() {
    timer.shutdownNow();
  }
}
