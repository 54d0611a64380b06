package io.mailraft.admin.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import org.junit.jupiter.api.Test;

class RefusalMetricsTest {
  private static final String NAME = "mailraft.smtp.messages.refused";

  @Test
  void i13_the_codes_of_hooks_create_a_limited_number_of_series() {
    SimpleMeterRegistry registry = new SimpleMeterRegistry();
    RefusalMetrics metrics = new RefusalMetrics(registry, Tags.of("listener", "feeder"));

    for (int detail = 0; detail < 1000; detail++) {
      metrics.count(550, "5.7." + detail);
    }
    metrics.count(550, "5.7.1");

    assertThat(registry.get(NAME).counters()).hasSize(101);
    assertThat(registry.get(NAME).tag("enhanced", "5.7.1").counter().count()).isEqualTo(2);
    assertThat(registry.get(NAME).tag("code", "other").counter().count()).isEqualTo(900);
  }
}
