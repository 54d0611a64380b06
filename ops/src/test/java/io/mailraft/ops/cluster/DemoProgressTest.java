package io.mailraft.ops.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.cluster.Await;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** Lines of the demo during long steps. */
class DemoProgressTest {
  @Test
  void a_step_is_repeated_until_the_next_one_begins() throws Exception {
    List<String> lines = new CopyOnWriteArrayList<>();
    try (DemoProgress progress = new DemoProgress(lines::add, Duration.ofMillis(5))) {
      progress.begin("Starting");
      progress.begin("Sending");
      Await.until(
          Duration.ofMinutes(1),
          "the step is repeated",
          () -> Collections.frequency(lines, "Sending (still in progress)") >= 3);
    }
    assertThat(lines).startsWith("Starting");
    assertThat(lines.subList(lines.indexOf("Sending") + 1, lines.size()))
        .containsOnly("Sending (still in progress)");
  }
}
