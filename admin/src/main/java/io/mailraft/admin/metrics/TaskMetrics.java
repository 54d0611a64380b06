package io.mailraft.admin.metrics;

import io.mailraft.runtime.task.PeriodicTasks;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** Time of the last success of each periodic task. Thread-safe. */
public final class TaskMetrics implements PeriodicTasks.Observer {
  private final MeterRegistry registry;
  private final Map<String, Gauge> gauges = new ConcurrentHashMap<>();

  public TaskMetrics(MeterRegistry registry) {
    this.registry = registry;
  }

  @Override
  public void onStart(String task, Supplier<Duration> sinceSuccess) {
    gauges.put(
        task,
        Gauge.builder(
                "mailraft.task.last.success.timestamp",
                // The wall clock, because monitoring systems compare the value with theirs.
                () -> Instant.now().minus(sinceSuccess.get()).getEpochSecond())
            .description("Unix time of the last success of a periodic task, or of its start")
            .baseUnit("seconds")
            .tag("task", task)
            .register(registry));
  }

  @Override
  public void onStop(String task) {
    Optional.ofNullable(gauges.remove(task)).ifPresent(registry::remove);
  }
}
