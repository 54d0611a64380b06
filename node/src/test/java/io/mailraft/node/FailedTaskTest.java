package io.mailraft.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.config.ConfigLoader;
import io.mailraft.config.ConfigSources;
import io.mailraft.config.LoadedConfig;
import io.mailraft.node.log.LoggingSetup;
import io.mailraft.testkit.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node whose periodic task ends with an error. */
@Tag("slow")
class FailedTaskTest {
  @Test
  void an_error_in_a_periodic_task_stops_the_node(@TempDir Path directory) throws Exception {
    List<Integer> ports = FreePorts.free(4);
    Path file =
        Files.writeString(
            directory.resolve("mailraft.yaml"),
            """
            node: { dataDir: "%s" }
            cluster: { peers: { n1: "127.0.0.1:%d" } }
            smtp: { listen: "127.0.0.1:%d" }
            http: { listen: "127.0.0.1:%d" }
            admin: { listen: "127.0.0.1:%d" }
            dns: { servers: ["127.0.0.1:9"] }
            """
                .formatted(
                    directory.resolve("data"),
                    ports.get(0),
                    ports.get(1),
                    ports.get(2),
                    ports.get(3)));
    LoadedConfig loaded = ConfigLoader.load(ConfigSources.of(Optional.of(file)));
    Error error = new NoClassDefFoundError("sample");
    InstantSource clock =
        () -> {
          if (Thread.currentThread().getName().equals("automatic-suppression")) {
            throw error;
          }
          return Instant.now();
        };
    CompletableFuture<Throwable> fatal = new CompletableFuture<>();
    LoggingSetup logs = LoggingSetup.apply(loaded.config().log());
    try (Node node = new Node(loaded, Optional.empty(), directory, clock, logs, fatal::complete)) {
      node.start();
      assertThat(fatal.get(60, TimeUnit.SECONDS)).isSameAs(error);
    }
  }
}
