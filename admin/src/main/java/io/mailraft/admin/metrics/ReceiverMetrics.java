package io.mailraft.admin.metrics;

import io.mailraft.api.admin.GetStatisticsRequest;
import io.mailraft.api.admin.StatisticsRow;
import io.mailraft.delivery.Outcome;
import io.mailraft.queue.QueueMessages;
import io.mailraft.queue.model.OwnerFilter;
import io.mailraft.queue.query.ReadMeter;
import io.mailraft.queue.statistics.Property;
import io.mailraft.runtime.task.PeriodicTasks;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Results of attempts by receiver. Anyone can create receivers, so only the largest ones have a
 * series, and all others count as {@code other}. Thread-safe.
 */
public final class ReceiverMetrics {
  /** Maximum number of receivers with a series. */
  static final int RECEIVERS_MAX = 50;

  private static final Duration INTERVAL = Duration.ofMinutes(1);
  private static final Duration PERIOD = Duration.ofDays(1);
  private static final List<String> OUTCOMES =
      List.of("delivered", "deferred", "bounced", "expired");

  private final MeterRegistry registry;
  private final List<Counter> other;

  /** Changed only under the lock of this object. */
  private final Map<String, List<Counter>> receivers = new ConcurrentHashMap<>();

  public ReceiverMetrics(MeterRegistry registry) {
    this.registry = registry;
    this.other = counters(ZoneLabels.OTHER);
  }

  private List<Counter> counters(String receiver) {
    return OUTCOMES.stream()
        .map(outcome ->
            Counter.builder("mailraft.receiver.outcomes")
                .description("Results of attempts at the 50 largest receivers")
                .tag("receiver", receiver)
                .tag("outcome", outcome)
                .register(registry))
        .toList();
  }

  /** Starts to follow the largest receivers of the last day. */
  public void start(PeriodicTasks tasks, QueueMessages queue) {
    tasks.every(
        "receiver-metrics",
        INTERVAL,
        () -> {
          GetStatisticsRequest request =
              GetStatisticsRequest.newBuilder()
                  .setBy(Property.RECEIVER.id())
                  .setFromMillis(queue.clusterClock().millis() - PERIOD.toMillis())
                  .setLimit(RECEIVERS_MAX + 1)
                  .build();
          keep(
              queue.statistics(request, OwnerFilter.ALL, ReadMeter.NONE).getRowsList().stream()
                  .map(StatisticsRow::getName)
                  .filter(ReceiverMetrics::isLabel)
                  .limit(RECEIVERS_MAX)
                  .toList());
        });
  }

  private static boolean isLabel(String receiver) {
    return !receiver.isEmpty() && !receiver.equals(ZoneLabels.OTHER);
  }

  /** Gives these receivers a series, and removes as many others as necessary. */
  synchronized void keep(List<String> largest) {
    long missing = largest.stream().filter(name -> !receivers.containsKey(name)).count();
    receivers.keySet().stream()
        .filter(name -> !largest.contains(name))
        .limit(Math.max(0, receivers.size() + missing - RECEIVERS_MAX))
        .toList()
        .forEach(name -> Objects.requireNonNull(receivers.remove(name)).forEach(registry::remove));
    largest.forEach(this::admit);
  }

  /** Until the statistics know enough receivers, a new one gets its series at once. */
  private synchronized List<Counter> admit(String receiver) {
    return receivers.size() < RECEIVERS_MAX
        ? receivers.computeIfAbsent(receiver, this::counters)
        : other;
  }

  /** Counts an outcome. Does not block. */
  public void count(Outcome outcome) {
    switch (outcome) {
      case Outcome.Delivered _ -> count(outcome.receiver(), "delivered");
      case Outcome.Deferred _ -> count(outcome.receiver(), "deferred");
      case Outcome.Bounced _ -> count(outcome.receiver(), "bounced");
      case Outcome.Expired _ -> count(outcome.receiver(), "expired");
      case Outcome.Returned _, Outcome.Suppressed _ -> {
        // No attempt was made.
      }
    }
  }

  void count(String receiver, String outcome) {
    List<Counter> counters = receivers.get(receiver);
    if (counters == null) {
      counters = isLabel(receiver) && receivers.size() < RECEIVERS_MAX ? admit(receiver) : other;
    }
    counters.get(OUTCOMES.indexOf(outcome)).increment();
  }
}
