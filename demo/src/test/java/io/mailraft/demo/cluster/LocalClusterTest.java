package io.mailraft.demo.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mailraft.demo.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

/** Tests {@link LocalCluster} with fake nodes. */
class LocalClusterTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final NodeLauncher FAKE =
      (configFile, javaOptions) ->
          new ProcessBuilder(
              Path.of(System.getProperty("java.home"), "bin", "java").toString(),
              "-XX:TieredStopAtLevel=1",
              "-cp",
              System.getProperty("java.class.path"),
              FakeNode.class.getName(),
              configFile.toString());

  private static LocalCluster create(int nodes, String settings) throws IOException {
    return LocalCluster.create(
        LocalCluster.Options.of(nodes, 2526).withLauncher(FAKE).withSettings(settings));
  }

  @Test
  void starts_kills_freezes_stops_and_restarts_single_nodes() throws Exception {
    try (LocalCluster cluster = create(2, "")) {
      cluster.startAll(TIMEOUT);
      NodeProcess first = cluster.node("n1");
      NodeProcess second = cluster.node("n2");
      assertThat(first.awaitReadyLine(TIMEOUT)).startsWith("mailraft n1 ready: ");
      assertThat(cluster.httpStatus(second, "/readyz")).isEqualTo(200);

      first.kill();
      assertThat(first.isAlive()).isFalse();
      assertThat(second.isRunning()).isTrue();
      assertThat(first.awaitExit(TIMEOUT)).isEqualTo(128 + 9);
      first.start();
      cluster.awaitReady(first, TIMEOUT);

      second.pause();
      assertThat(second.isAlive()).isTrue();
      assertThat(second.isRunning()).isFalse();
      Await.until(TIMEOUT, "n2 is frozen", () -> state(second).equals("T"));
      second.resume();
      assertThat(second.isRunning()).isTrue();
      Await.until(TIMEOUT, "n2 continues", () -> !state(second).equals("T"));

      assertThat(second.stop(TIMEOUT)).isEqualTo(128 + 15);
      assertThat(Files.readString(first.outputLog())).hasLineCount(2);
    }
  }

  @Test
  void close_kills_frozen_nodes_and_removes_the_files() throws Exception {
    LocalCluster cluster = create(2, "");
    List<Long> pids;
    try (cluster) {
      cluster.startAll(TIMEOUT);
      pids = cluster.nodes().stream().map(NodeProcess::pid).toList();
      cluster.node("n2").pause();
    }
    assertThat(cluster.directory()).doesNotExist();
    assertThat(pids).noneMatch(pid -> ProcessHandle.of(pid).isPresent());
  }

  @Test
  void the_error_for_a_failed_start_names_the_log_file() throws Exception {
    try (LocalCluster cluster = create(1, "# invalid-config")) {
      assertThatThrownBy(() -> cluster.startAll(TIMEOUT))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("n1.err")
          .hasMessageContaining("bad config");
      assertThat(cluster.node("n1").awaitExit(TIMEOUT)).isEqualTo(78);
      assertThat(cluster.node("n1").errorLog()).content().contains("bad config");
    }
  }

  @Test
  void close_fails_after_an_exit_that_the_test_has_not_noticed() throws Exception {
    LocalCluster cluster = create(1, "# invalid-config");
    NodeProcess node = cluster.node("n1");
    node.start();
    Await.until(TIMEOUT, "n1 has exited", () -> !node.isAlive());
    // Neither a late kill nor a restart hides the exit.
    node.kill();
    Files.writeString(
        node.configFile(), Files.readString(node.configFile()).replace("invalid-config", ""));
    cluster.startAll(TIMEOUT);

    assertThatThrownBy(cluster::close)
        .hasMessageContainingAll("n1 exited unexpectedly with status 78", "bad config");
    assertThat(cluster.directory()).doesNotExist();
  }

  @Test
  void await_leader_has_a_timeout() throws Exception {
    try (LocalCluster cluster = create(1, "")) {
      assertThatThrownBy(() -> cluster.awaitLeader("shard-0", Duration.ofMillis(50)))
          .isInstanceOf(TimeoutException.class)
          .hasMessageContaining("a node leads shard-0");
    }
  }

  @Test
  void free_ports_are_distinct_and_below_the_range_for_outgoing_connections() throws Exception {
    List<Integer> ports = FreePorts.free(36);
    assertThat(ports).hasSize(36).doesNotHaveDuplicates().allMatch(port -> port < 32_768);
  }

  private static String state(NodeProcess node) {
    try {
      String stat = Files.readString(Path.of("/proc", String.valueOf(node.pid()), "stat"));
      return stat.substring(stat.lastIndexOf(')') + 2, stat.lastIndexOf(')') + 3);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
