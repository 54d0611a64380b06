package io.mailraft.admin.metrics;

import io.mailraft.api.log.Envelope;
import io.mailraft.api.log.Recipient;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Metrics of accepted mail: messages by listener, deliveries by zone. */
final class AcceptMetrics {
  /** Bucket bounds of the histogram {@code mailraft_accept_seconds}. */
  private static final Duration[] BOUNDS = {
    Duration.ofMillis(1),
    Duration.ofMillis(2),
    Duration.ofMillis(5),
    Duration.ofMillis(10),
    Duration.ofMillis(25),
    Duration.ofMillis(50),
    Duration.ofMillis(100),
    Duration.ofMillis(250),
    Duration.ofMillis(500),
    Duration.ofSeconds(1),
    Duration.ofMillis(2_500),
    Duration.ofSeconds(10)
  };

  private final MeterRegistry registry;
  private final ZoneLabels zones;
  private final Map<String, ListenerMetrics> listeners = new ConcurrentHashMap<>();
  private final Map<String, Counter> deliveries = new ConcurrentHashMap<>();

  private record ListenerMetrics(Counter messages, Counter bytes, Timer latency) {}

  /** Creates the metrics in a registry. */
  AcceptMetrics(MeterRegistry registry, ZoneLabels zones) {
    this.registry = registry;
    this.zones = zones;
    zones.onChange(this::updateZones);
  }

  /** Counts an accepted message. The label {@code listener} only has names from the settings. */
  void accepted(Envelope envelope, List<Recipient> recipients, long bytes, Duration took) {
    ListenerMetrics listenerMetrics =
        listeners.computeIfAbsent(envelope.getListener(), this::listenerMetrics);
    listenerMetrics.messages().increment();
    listenerMetrics.bytes().increment((double) bytes);
    listenerMetrics.latency().record(took);
    for (Recipient recipient : recipients) {
      of(zones.of(recipient.getZone())).increment();
    }
  }

  private ListenerMetrics listenerMetrics(String listener) {
    return new ListenerMetrics(
        Counter.builder("mailraft.accepted.messages")
            .description("Messages accepted by this node, after their commit by a majority")
            .tag("listener", listener)
            .register(registry),
        Counter.builder("mailraft.accepted")
            .description("Size of accepted messages as they are stored")
            .baseUnit("bytes")
            .tag("listener", listener)
            .register(registry),
        Timer.builder("mailraft.accept")
            .description("Time from the end of a message's content to its acceptance")
            .serviceLevelObjectives(BOUNDS)
            .tag("listener", listener)
            .register(registry));
  }

  private Counter of(String zone) {
    return deliveries.computeIfAbsent(
        zone,
        name ->
            Counter.builder("mailraft.accepted.deliveries")
                .description("Deliveries of accepted messages, one for each recipient")
                .tag(ZoneLabels.ZONE, name)
                .register(registry));
  }

  private void updateZones(Set<String> known) {
    known.forEach(this::of);
    deliveries.keySet().removeIf(zone -> !zones.isLabel(zone));
  }
}
