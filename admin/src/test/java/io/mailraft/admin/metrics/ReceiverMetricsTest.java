package io.mailraft.admin.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ReceiverMetricsTest {
  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  private final ReceiverMetrics metrics = new ReceiverMetrics(registry);

  private Map<String, Double> delivered() {
    return registry
        .find("mailraft.receiver.outcomes")
        .tag("outcome", "delivered")
        .counters()
        .stream()
        .collect(
            Collectors.toMap(
                counter -> counter.getId().getTag("receiver"), counter -> counter.count()));
  }

  @Test
  void i13_only_the_largest_receivers_have_a_series() {
    IntStream.range(0, 80).forEach(n -> metrics.count("mx" + n + ".example", "delivered"));
    assertThat(delivered()).hasSize(ReceiverMetrics.RECEIVERS_MAX + 1).containsEntry("other", 30.0);

    metrics.keep(List.of("*.google.com", "mx7.example"));
    metrics.count("*.google.com", "delivered");
    assertThat(delivered())
        .hasSize(ReceiverMetrics.RECEIVERS_MAX + 1)
        .containsEntry("*.google.com", 1.0)
        .containsEntry("mx7.example", 1.0);
  }
}
