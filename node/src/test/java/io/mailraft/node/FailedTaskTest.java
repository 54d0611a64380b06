package io.mailraft.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.node.rig.TestNode;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node whose periodic task ends with an error. */
@InTier(Tier.CLUSTER)
class FailedTaskTest {
  @Test
  void an_error_in_a_periodic_task_stops_the_node(@TempDir Path directory) throws Exception {
    Error error = new NoClassDefFoundError("sample");
    InstantSource clock =
        () -> {
          if (Thread.currentThread().getName().equals("statistics")) {
            throw error;
          }
          return Instant.now();
        };
    try (TestNode node = TestNode.in(directory).clock(clock).start()) {
      assertThat(node.takeFatalError()).isSameAs(error);
    }
  }
}
