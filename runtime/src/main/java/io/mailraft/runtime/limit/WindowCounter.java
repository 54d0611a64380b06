package io.mailraft.runtime.limit;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.function.LongSupplier;

/**
 * Counter of events in a fixed window, in total and for each key. The first call after the end of a
 * window begins the next one. Thread-safe.
 *
 * <p>Callers can hold their own locks, because this class takes no other lock.
 *
 * @param <K> key, usually a client
 */
public final class WindowCounter<K> {
  /** A further key replaces the least recently used one, so that memory is limited (I13). */
  static final int KEYS_MAX = 50_000;

  private final long windowNanos;
  private final LongSupplier nanoTime;
  private final SequencedMap<K, Long> byKey = new LinkedHashMap<>(16, 0.75f, true);
  private long total;
  private long startNanos;

  /** Creates a counter with a monotonic clock in nanoseconds. */
  public WindowCounter(Duration window, LongSupplier nanoTime) {
    this.windowNanos = window.toNanos();
    this.nanoTime = nanoTime;
    this.startNanos = nanoTime.getAsLong();
  }

  /** Counts an event, and returns the events of its key. */
  public synchronized long add(K key) {
    if (count(key) == 0 && isFull()) {
      byKey.pollFirstEntry();
    }
    total++;
    return byKey.merge(key, 1L, Long::sum);
  }

  /** Counts an event and returns true, unless its key or the total has reached its limit. */
  public synchronized boolean tryAdd(K key, long keyMax, long totalMax) {
    return count(key) < keyMax && total < totalMax && add(key) > 0;
  }

  /** Returns the events of a key in the current window. */
  public synchronized long count(K key) {
    advance();
    return byKey.getOrDefault(key, 0L);
  }

  /** Returns all events in the current window. */
  public synchronized long total() {
    advance();
    return total;
  }

  /** Returns whether keys may have been replaced in the current window. */
  public synchronized boolean isFull() {
    advance();
    return byKey.size() >= KEYS_MAX;
  }

  private void advance() {
    long now = nanoTime.getAsLong();
    if (now - startNanos >= windowNanos) {
      startNanos = now;
      total = 0;
      byKey.clear();
    }
  }
}
