package io.mailraft.events.webhook;

import io.mailraft.config.hook.WebhookConfig;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Metrics of webhooks. Each endpoint of the cluster document has its own series. The endpoints of
 * accounts share their counters, and have no lag, because the operator cannot repair them.
 */
final class WebhookMetrics {
  private static final String WEBHOOK = "webhook";

  /** Label of the endpoints of accounts. No endpoint can have this name. */
  private static final String ACCOUNTS = "(accounts)";

  private final MeterRegistry registry;
  private final ToDoubleFunction<String> lagSeconds;
  private final Map<String, Meters> endpoints = new ConcurrentHashMap<>();

  private record Meters(Optional<Gauge> lag, Counter successes, Counter failures, Counter events) {
    List<Meter> all() {
      return Stream.<Meter>concat(lag.stream(), Stream.of(successes, failures, events)).toList();
    }
  }

  /**
   * @param lagSeconds returns the age of the oldest event that an endpoint has not accepted
   */
  WebhookMetrics(MeterRegistry registry, ToDoubleFunction<String> lagSeconds) {
    this.registry = registry;
    this.lagSeconds = lagSeconds;
  }

  /** Sets all endpoints. Call on one thread. */
  void endpoints(Collection<WebhookConfig> all) {
    Set<String> names = all.stream().map(WebhookMetrics::label).collect(Collectors.toSet());
    endpoints
        .entrySet()
        .removeIf(entry -> {
          boolean removed = !names.contains(entry.getKey());
          if (removed) {
            entry.getValue().all().forEach(registry::remove);
          }
          return removed;
        });
    names.forEach(name -> endpoints.computeIfAbsent(name, this::register));
  }

  private static String label(WebhookConfig endpoint) {
    return endpoint.owner().isPresent() ? ACCOUNTS : endpoint.name();
  }

  /** Counts events that were read from the database. */
  void read(int events) {
    Counter.builder("mailraft.webhook.events.read")
        .description("Events that were read from the database for all endpoints")
        .register(registry)
        .increment(events);
  }

  private Gauge lag(String name) {
    return Gauge.builder("mailraft.webhook.lag", name, lagSeconds)
        .description("Age of the oldest event that the endpoint has not accepted")
        .baseUnit("seconds")
        .tag(WEBHOOK, name)
        .register(registry);
  }

  private Meters register(String name) {
    return new Meters(
        name.equals(ACCOUNTS) ? Optional.empty() : Optional.of(lag(name)),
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

  void responded(WebhookConfig endpoint, WebhookResponse response) {
    Meters meters = endpoints.get(label(endpoint));
    if (meters != null) {
      (response.isSuccess() ? meters.successes() : meters.failures()).increment();
    }
  }

  void accepted(WebhookConfig endpoint, int events) {
    Meters meters = endpoints.get(label(endpoint));
    if (meters != null) {
      meters.events().increment(events);
    }
  }
}
