package io.mailraft.delivery.outcome;

import io.mailraft.config.receiver.ReplyCategory;
import io.mailraft.delivery.Outcome;
import io.mailraft.delivery.smtp.ConnectionAttempt;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Metrics of the engine. Labels are zones and kinds of outcome, but not domains or hosts, because
 * anyone can create those. Removed zones are counted as {@link #OTHER}, and their series are
 * deleted.
 */
public final class DeliveryMetrics {
  /** Label for events of unknown or removed zones. */
  static final String OTHER = "other";

  private static final String PREFIX = "mailraft.delivery.";
  private static final String ZONE = "zone";

  /** Buckets of the histogram of attempts. */
  private static final Duration[] BOUNDS = {
    Duration.ofMillis(10),
    Duration.ofMillis(50),
    Duration.ofMillis(100),
    Duration.ofMillis(250),
    Duration.ofMillis(500),
    Duration.ofSeconds(1),
    Duration.ofMillis(2_500),
    Duration.ofSeconds(5),
    Duration.ofSeconds(10),
    Duration.ofSeconds(30),
    Duration.ofMinutes(1),
    Duration.ofMinutes(5)
  };

  private final MeterRegistry registry;
  private final Map<String, ZoneMeters> zones = new ConcurrentHashMap<>();
  private final Map<String, List<Gauge>> gauges = new ConcurrentHashMap<>();
  private volatile Set<String> known = Set.of();

  public DeliveryMetrics(MeterRegistry registry) {
    this.registry = registry;
  }

  /** Gauges of a zone. */
  public interface ZoneGauges {
    String name();

    /** Returns the number of claims without an outcome. */
    int openClaims();

    /** Returns the number of connections that are open or being opened. */
    int connections();

    /** Returns the number of domains whose claims are limited. */
    int limitedDomains();
  }

  /** Adds the gauges of a zone. They replace those of an earlier zone with the same name. */
  public void watch(ZoneGauges zone) {
    gauges.getOrDefault(zone.name(), List.of()).forEach(registry::remove);
    gauges.put(
        zone.name(),
        List.of(
            Gauge.builder(PREFIX + "active", zone, ZoneGauges::openClaims)
                .description("Deliveries that are active on this node")
                .tag(ZONE, zone.name())
                .register(registry),
            Gauge.builder(PREFIX + "connections.open", zone, ZoneGauges::connections)
                .description("Connections open or being opened")
                .tag(ZONE, zone.name())
                .register(registry),
            Gauge.builder(PREFIX + "domains.limited", zone, ZoneGauges::limitedDomains)
                .description(
                    "Throttled, slow or unreachable domains, whose active deliveries are limited")
                .tag(ZONE, zone.name())
                .register(registry)));
  }

  /** Sets the names of the current zones and deletes the series of all others. */
  public void keep(Set<String> names) {
    known = Set.copyOf(names);
    names.forEach(this::of);
    Set<String> gone = new HashSet<>(zones.keySet());
    gone.addAll(gauges.keySet());
    gone.removeAll(names);
    gone.remove(OTHER);
    if (gone.isEmpty()) {
      return;
    }
    zones.keySet().removeAll(gone);
    gauges.keySet().removeAll(gone);
    // One pass for all zones, because there can be thousands of them, with dozens of meters each.
    for (Meter meter : registry.getMeters()) {
      Meter.Id id = meter.getId();
      if (id.getName().startsWith(PREFIX) && gone.contains(id.getTag(ZONE))) {
        registry.remove(meter);
      }
    }
  }

  void ended(Outcome outcome, Duration took) {
    ZoneMeters meters = of(outcome.claim().zone());
    switch (outcome) {
      case Outcome.Delivered delivered -> {
        meters.delivered.increment();
        meters.bytes.increment((double) delivered.claim().message().bodyBytes());
      }
      case Outcome.Deferred deferred -> meters.deferred.increment();
      case Outcome.Bounced bounced -> meters.bounced.increment();
      case Outcome.Expired expired -> meters.expired.increment();
      case Outcome.Returned returned -> meters.returned.increment();
      case Outcome.Suppressed _ ->
          throw new IllegalArgumentException("suppressed deliveries do not reach the engine");
    }
    if (!(outcome instanceof Outcome.Returned)) {
      meters.attempts.record(took);
    }
  }

  /** Counts a connection that has completed EHLO. */
  public void connected(String zone) {
    of(zone).connected.increment();
  }

  /** Counts a failed attempt to connect. */
  public void missed(String zone, ConnectionAttempt.Failure why) {
    Objects.requireNonNull(of(zone).missed.get(why)).increment();
  }

  /** Counts a refusal of a host. */
  public void refused(String zone, ReplyCategory category) {
    Objects.requireNonNull(of(zone).refused.get(category)).increment();
  }

  /** Counts a reply that reports a blocklisted source. */
  public void blocklisted(String zone) {
    of(zone).blocklisted.increment();
  }

  private ZoneMeters of(String zone) {
    return zones.computeIfAbsent(
        known.contains(zone) ? zone : OTHER, name -> new ZoneMeters(registry, name));
  }

  private static final class ZoneMeters {
    private final Counter delivered;
    private final Counter deferred;
    private final Counter bounced;
    private final Counter expired;
    private final Counter returned;
    private final Counter bytes;
    private final Counter connected;
    private final Map<ConnectionAttempt.Failure, Counter> missed =
        new EnumMap<>(ConnectionAttempt.Failure.class);
    private final Map<ReplyCategory, Counter> refused = new EnumMap<>(ReplyCategory.class);
    private final Counter blocklisted;
    private final Timer attempts;

    private ZoneMeters(MeterRegistry registry, String zone) {
      delivered = outcomes(registry, zone, "delivered");
      deferred = outcomes(registry, zone, "deferred");
      bounced = outcomes(registry, zone, "bounced");
      expired = outcomes(registry, zone, "expired");
      returned = outcomes(registry, zone, "returned");
      bytes =
          Counter.builder(PREFIX + "delivered.bytes")
              .description("Size of delivered messages, once per recipient")
              .baseUnit("bytes")
              .tag(ZONE, zone)
              .register(registry);
      connected =
          Counter.builder(PREFIX + "connections")
              .description("Connections that completed EHLO")
              .tag(ZONE, zone)
              .register(registry);
      for (ConnectionAttempt.Failure why : ConnectionAttempt.Failure.values()) {
        missed.put(
            why,
            Counter.builder(PREFIX + "connections.failed")
                .description("Failed attempts to connect to a receiver")
                .tag(ZONE, zone)
                .tag("reason", why.name().toLowerCase(Locale.ROOT))
                .register(registry));
      }
      for (ReplyCategory category : ReplyCategory.values()) {
        refused.put(
            category,
            Counter.builder(PREFIX + "refusals")
                .description("Refusals of remote hosts")
                .tag(ZONE, zone)
                .tag("category", category.id())
                .register(registry));
      }
      blocklisted =
          Counter.builder(PREFIX + "blocklistings")
              .description("Replies that report a blocklisted source")
              .tag(ZONE, zone)
              .register(registry);
      attempts =
          Timer.builder(PREFIX + "attempt")
              .description(
                  "Time from the start of the transaction, or else since the delivery became active, to the outcome")
              .serviceLevelObjectives(BOUNDS)
              .tag(ZONE, zone)
              .register(registry);
    }

    private static Counter outcomes(MeterRegistry registry, String zone, String outcome) {
      return Counter.builder(PREFIX + "outcomes")
          .description("Results of attempts")
          .tag(ZONE, zone)
          .tag("outcome", outcome)
          .register(registry);
    }
  }
}
