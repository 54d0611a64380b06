package io.mailraft.admin.metrics;

import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Value that is recomputed at most once per interval. Thread-safe. */
final class CachedValue<T> implements Supplier<T> {
  private final long maxAgeNanos;
  private final LongSupplier nanos;
  private final Supplier<T> compute;
  private @Nullable T cached;
  private long computedNanos;

  CachedValue(Duration maxAge, LongSupplier nanos, Supplier<T> compute) {
    this.maxAgeNanos = maxAge.toNanos();
    this.nanos = nanos;
    this.compute = compute;
  }

  @Override
  public synchronized T get() {
    long now = nanos.getAsLong();
    T value = cached;
    if (value == null || now - computedNanos > maxAgeNanos) {
      value = compute.get();
      cached = value;
      computedNanos = now;
    }
    return value;
  }
}
