package io.mailraft.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.runtime.task.PeriodicTasks;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Errors of threads that no test waits for. */
@Isolated("another test would fail with the error")
class FatalErrorCheckTest {
  @Test
  void an_error_of_a_periodic_task_reaches_the_check() throws Exception {
    assertThat(Thread.getDefaultUncaughtExceptionHandler())
        .as("the handler needs junit.jupiter.extensions.autodetection.enabled=true")
        .isNotNull();
    Error error = new NoClassDefFoundError("sample");
    try (PeriodicTasks tasks = new PeriodicTasks()) {
      tasks.every(
          "failing",
          Duration.ofMillis(1),
          () -> {
            throw error;
          });
      assertThat(FatalErrorCheck.ERRORS.take()).isSameAs(error);
    }
  }
}
