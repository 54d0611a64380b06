package io.mailraft.feedback.report;

import io.mailraft.api.log.ReportKind;
import io.mailraft.config.value.EnumNames;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;

/** Counters of the reports that arrive by mail. Thread-safe. */
public final class ReportMetrics {
  private final MeterRegistry registry;

  /** What has become of a report. */
  enum Result {
    /** Assigned to a delivery, and able to start a sanction. */
    TRUSTED,
    /** Assigned to a delivery. */
    UNTRUSTED,
    /** Without a valid identifier, or without a timeline and without a token in its place. */
    UNASSIGNED
  }

  /** Registers all series, so that alert rules see their first increase. */
  public ReportMetrics(MeterRegistry registry) {
    this.registry = registry;
    for (ReportKind kind :
        List.of(ReportKind.BOUNCE_REPORT, ReportKind.COMPLAINT_REPORT, ReportKind.OTHER_REPORT)) {
      for (Result result : Result.values()) {
        var _ = counter(kind, result);
      }
    }
  }

  void count(ReportKind kind, Result result) {
    counter(kind, result).increment();
  }

  private Counter counter(ReportKind kind, Result result) {
    return Counter.builder("mailraft.reports")
        .description("Reports that have arrived by mail")
        .tag(
            "kind",
            switch (kind) {
              case BOUNCE_REPORT -> "bounce";
              case COMPLAINT_REPORT -> "complaint";
              default -> "other";
            })
        .tag("result", EnumNames.of(result))
        .register(registry);
  }
}
