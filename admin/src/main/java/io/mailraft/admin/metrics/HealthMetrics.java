package io.mailraft.admin.metrics;

import io.mailraft.runtime.health.Expiry;
import io.mailraft.runtime.health.HealthChecks;
import io.mailraft.runtime.health.Problem.Kind;
import io.mailraft.runtime.health.Problem.Severity;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Numbers of the problems that health checks have found, and the ends of certificates. */
public final class HealthMetrics {
  /** Kinds that health checks find. Each has an alert rule. */
  private static final List<Kind> CHECKED =
      List.of(Kind.CERTIFICATE, Kind.CREDENTIAL, Kind.FILE, Kind.DNS_RECORD, Kind.BACKUP);

  private final HealthChecks checks;
  private final MultiGauge ends;
  private Map<Tags, Long> registered = Map.of();

  /** Registers the metrics. */
  public HealthMetrics(MeterRegistry registry, HealthChecks checks) {
    this.checks = checks;
    for (Kind kind : CHECKED) {
      for (Severity severity : Severity.values()) {
        Gauge.builder(
                "mailraft.problems",
                () ->
                    checks.problems().stream()
                        .filter(each -> each.kind() == kind && each.severity() == severity)
                        .count())
            .description("Things that expire soon, have expired, or cannot be loaded")
            .tags("kind", kind.label(), "severity", severity.label())
            .register(registry);
      }
    }
    this.ends =
        MultiGauge.builder("mailraft.expiry.timestamp")
            .description("Unix time at which a certificate expires")
            .baseUnit("seconds")
            .register(registry);
  }

  /** Registers the present ends. Called by one thread. */
  public void followExpiries() {
    Map<Tags, Long> current = new HashMap<>();
    for (Expiry expiry : checks.expiries()) {
      Tags subject = Tags.of("subject", expiry.outside().text());
      current.merge(subject, expiry.end().getEpochSecond(), Math::min);
    }
    if (!current.equals(registered)) {
      ends.register(
          current.entrySet().stream()
              .<MultiGauge.Row<?>>map(end -> MultiGauge.Row.of(end.getKey(), end.getValue()))
              .toList(),
          true);
      registered = current;
    }
  }
}
