package io.mailraft.security.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.cluster.Await;
import io.mailraft.runtime.health.Findings;
import io.mailraft.runtime.health.Problem;
import io.mailraft.runtime.task.PeriodicTasks;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Failed reloads. */
class FileWatcherTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private static List<Problem> problems(FileWatcher watcher) {
    Findings findings = new Findings(Instant.EPOCH);
    watcher.check(findings);
    return findings.problems();
  }

  @Test
  void new_permissions_cause_a_reload_and_a_failed_one_is_repeated_without_a_change(
      @TempDir Path directory) throws Exception {
    Path file = Files.writeString(directory.resolve("file"), "text");
    // Root can read any file.
    AtomicBoolean isDenied = new AtomicBoolean(true);
    try (PeriodicTasks tasks = new PeriodicTasks()) {
      FileWatcher watcher = new FileWatcher("files", tasks);
      watcher.add(
          "file",
          List.of(file),
          () -> {
            if (isDenied.get()) {
              throw new AccessDeniedException(file.toString());
            }
          });
      Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("---------"));
      Await.until(TIMEOUT, "the failure", () -> !problems(watcher).isEmpty());
      assertThat(problems(watcher).getFirst().cause()).contains("AccessDenied");
      isDenied.set(false);
      Await.until(TIMEOUT, "the next try", () -> problems(watcher).isEmpty());
    }
  }
}
