package io.mailraft.feedback.webhook;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToDoubleFunction;

/** Metrics of webhooks. The number of series is limited, like that of endpoints. */
final class WebhookMetrics {
  private static final String WEBHOOK = "webhook";

  private final MeterRegistry registry;
  private final ToDoubleFunction<String> lagSeconds;
  private final Map<String, Meters> endpoints = new ConcurrentHashMap<>();

  private record Meters(Gauge lag, Counter successes, Counter failures, Counter events) {
    List<Meter> all() {
      return List.of(lag, successes, failures, events);
    }
  }

  /**
   * @param lagSeconds returns the age of the oldest event that an endpoint has not accepted
   */
  WebhookMetrics(MeterRegistry registry, ToDoubleFunction<String> lagSeconds) {
    this.registry = registry;
    this.lagSeconds = lagSeconds;
  }

  /** Sets the names of all endpoints. Call on one thread. */
  void names(Set<String> names) {
    endpoints
        .entrySet()
        .removeIf(
            entry -> {
              boolean removed = !names.contains(entry.getKey());
              if (removed) {
                entry.getValue().all().forEach(registry::remove);
              }
              return removed;
            });
    names.forEach(name -> endpoints.computeIfAbsent(name, this::register));
  }

  private Meters register(String name) {
    return new Meters(
        Gauge.builder("mailraft.webhook.lag", name, lagSeconds)
            .description("Age of the oldest event that the endpoint has not accepted")
            .baseUnit("seconds")
            .tag(WEBHOOK, name)
            .register(registry),
        requests(name, "success"),
        requests(name, "failure"),
        Counter.builder("mailraft.webhook.events")
            .description("Events that the endpoint has accepted")
            .tag(WEBHOOK, name)
            .register(registry));
  }

  private Counter requests(String name, String result) {
    return Counter.builder("mailraft.webhook.requests")
        .description("Requests to the endpoint")
        .tag(WEBHOOK, name)
        .tag("result", result)
        .register(registry);
  }

  void responded(String name, WebhookResponse response) {
    Meters meters = endpoints.get(name);
    if (meters != null) {
      (response.isSuccess() ? meters.successes() : meters.failures()).increment();
    }
  }

  void accepted(String name, int events) {
    Meters meters = endpoints.get(name);
    if (meters != null) {
      meters.events().increment(events);
    }
  }
}
