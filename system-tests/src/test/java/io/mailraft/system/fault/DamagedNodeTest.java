package io.mailraft.system.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LoadClient;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A node of three has a damaged database, and later an empty disk. */
@InTier(Tier.MEMBERS)
class DamagedNodeTest {
  private static final int MESSAGES = 200;
  private static final int EXIT_DISK_ERROR = 74;

  @Test
  void i2_damaged_content_is_never_sent_and_the_node_rejoins() throws Exception {
    AtomicBoolean rejectsMail = new AtomicBoolean(true);
    try (ClusterRun run =
        ClusterRun.start(
            "damaged-node",
            3,
            point ->
                rejectsMail.get() && point.stage() == SessionStage.RCPT
                    ? SinkAction.reply("451 4.3.2 Not now")
                    : SinkAction.PROCEED,
            options -> options)) {
      try (LoadClient load = run.load(MESSAGES, 31)) {
        assertThat(load.await(ClusterRun.TIMEOUT)).isZero();
      }
      NodeProcess node = run.follower();
      run.deliveryLedger.nodeFault(node.id());
      assertThat(node.stop(ClusterRun.TIMEOUT)).isZero();
      Path data = run.cluster.directory().resolve(node.id());
      int damaged = damage(data.resolve("raft"));
      assertThat(damaged).isPositive();

      node.start();
      rejectsMail.set(false);
      assertThat(node.awaitExit(ClusterRun.TIMEOUT)).isEqualTo(EXIT_DISK_ERROR);
      // The node may have delivered mail before it read the damaged data.
      run.deliveryLedger.nodeFault(node.id());
      assertThat(Files.readString(node.errorLog()))
          .contains("damaged")
          .contains("mailraft node rejoin");
      run.deliveryLedger.awaitAllArrived(ClusterRun.TIMEOUT);

      String output = rejoin(node);
      assertThat(output).contains("previous data moved to").contains("start it with");
      assertThat(data.resolve("raft.old-1")).isDirectory();
      run.cluster.startAll(ClusterRun.TIMEOUT);
      try (LoadClient load = run.load(MESSAGES, 32)) {
        assertThat(load.await(ClusterRun.TIMEOUT)).isZero();
      }
      run.settle();
      run.assertReplicasEqual();

      // The disk is replaced by an empty one.
      assertThat(node.stop(ClusterRun.TIMEOUT)).isZero();
      Files.move(data, run.cluster.directory().resolve("lost"));
      node.start();
      assertThat(node.awaitExit(ClusterRun.TIMEOUT)).isEqualTo(EXIT_DISK_ERROR);
      assertThat(Files.readString(node.errorLog())).contains("has another data directory");
      assertThat(rejoin(node, "--if-lost")).contains("is up to date");
      assertThat(rejoin(node, "--if-lost")).contains("has not lost its data");
      run.cluster.startAll(ClusterRun.TIMEOUT);
      run.settle();
      run.assertReplicasEqual();
    }
  }

  /** Flips bits in the RocksDB table and blob files of a node, and returns the number of files. */
  private static int damage(Path raft) throws IOException {
    List<Path> files;
    try (Stream<Path> all = Files.walk(raft)) {
      files =
          all.filter(file -> file.toString().matches(".*/db/\\d+\\.(sst|blob)"))
              .filter(file -> file.toFile().length() > 4096)
              .toList();
    }
    for (Path file : files) {
      byte[] bytes = Files.readAllBytes(file);
      for (int at = 100; at < bytes.length - 100; at += 500) {
        bytes[at] ^= 4;
      }
      Files.write(file, bytes);
    }
    return files.size();
  }

  /** Runs {@code mailraft node rejoin}, checks that it succeeds, and returns its output. */
  private static String rejoin(NodeProcess node, String... options) throws Exception {
    List<String> command =
        new ArrayList<>(List.of("node", "rejoin", "-c", node.configFile().toString()));
    command.addAll(List.of(options));
    Process process =
        node.operate(command.toArray(String[]::new)).redirectErrorStream(true).start();
    try {
      StringBuilder output = new StringBuilder();
      Thread reader =
          Thread.ofVirtual()
              .start(
                  () -> process.inputReader().lines().forEach(line -> output.append(line + "\n")));
      Await.until(ClusterRun.TIMEOUT, "the rejoin ends", () -> !process.isAlive());
      reader.join();
      assertThat(process.exitValue()).as("%s", output).isZero();
      return output.toString();
    } finally {
      process.destroyForcibly().waitFor(20, TimeUnit.SECONDS);
    }
  }
}
