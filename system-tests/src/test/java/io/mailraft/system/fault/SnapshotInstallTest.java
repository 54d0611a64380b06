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
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/**
 * A restarted node needs entries that the log no longer has. Under load, it receives a snapshot
 * that is larger than its heap. With {@code -Dmailraft.stateBytes=5000000000}, the queue holds 5 GB
 * of mail, which is compressed on disk.
 */
@InTier(Tier.MEMBERS)
class SnapshotInstallTest {
  private static final long STATE_BYTES = Long.getLong("mailraft.stateBytes", 190_000_000);
  private static final int BODY_BYTES_MAX = 200_000;
  private static final int HEAP_MIB = 128;
  private static final long JCMD_SECONDS_MAX = 20;
  private static final Duration TIMEOUT = Duration.ofSeconds(90 + STATE_BYTES / 2_000_000);
  private static final Pattern HEAP = Pattern.compile("used (\\d+)K");

  @Test
  void i9_a_snapshot_larger_than_the_heap_is_installed_under_load() throws Exception {
    AtomicBoolean rejectsMail = new AtomicBoolean(true);
    try (ClusterRun run =
        ClusterRun.start(
            "install",
            3,
            point ->
                rejectsMail.get() && point.stage() == SessionStage.RCPT
                    ? SinkAction.reply("451 4.3.2 Not now")
                    : SinkAction.PROCEED,
            options ->
                options
                    .withSettings(
                        """
                        delivery: { helo: "${node}.example", retry: [1h] }
                        queue: { snapshotLogBytes: 16MiB }
                        """)
                    .withJavaOptions("-Xmx" + HEAP_MIB + "m"))) {
      NodeProcess restarted = run.follower();
      run.deliveryLedger.nodeFault(restarted.id());
      restarted.kill();
      fill(run);
      NodeProcess leader = run.leader();
      printSizes("before", leader, restarted, run);

      restarted.start();
      long startNanos = System.nanoTime();
      try (LoadClient load = run.load(500, 77)) {
        Await.until(
            TIMEOUT,
            "the snapshot is installed",
            () -> {
              // The heap size is polled once a second.
              TimeUnit.SECONDS.sleep(1);
              printSizes("during", leader, restarted, run);
              return installed(restarted);
            });
        assertThat(load.await(TIMEOUT)).isZero();
      }
      run.cluster.awaitReady(restarted, TIMEOUT);
      System.err.println(
          "installed after " + Duration.ofNanos(System.nanoTime() - startNanos).toSeconds() + " s");
      printSizes("after", leader, restarted, run);
      run.assertReplicasEqual(TIMEOUT, TIMEOUT.dividedBy(3));
      assertThat(leader.isRunning()).isTrue();
      assertThat(restarted.isRunning()).isTrue();
    }
  }

  private static void fill(ClusterRun run) throws Exception {
    long each = BODY_BYTES_MAX / 2;
    int messages = Math.toIntExact(STATE_BYTES / each);
    try (LoadClient load =
        LoadClient.start(
            LoadClient.Options.of(run.cluster.smtp(), 4, messages, 76)
                .withBodyBytesMax(BODY_BYTES_MAX)
                .withMessageTimeMax(TIMEOUT),
            run.deliveryLedger)) {
      assertThat(load.awaitWhileProgressing(ClusterRun.TIMEOUT)).isZero();
    }
  }

  private static boolean installed(NodeProcess node) {
    try {
      return Files.readString(node.errorLog()).contains("by a snapshot");
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private static void printSizes(
      String when, NodeProcess leader, NodeProcess restarted, ClusterRun run)
      throws InterruptedException {
    try {
      System.err.println(
          when
              + ": heap of the sender "
              + heapMib(leader)
              + " MiB, of the receiver "
              + (restarted.isAlive() ? heapMib(restarted) + " MiB" : "-")
              + ", data of the sender "
              + bytes(run.cluster.directory().resolve(leader.id())) / 1_000_000
              + " MB");
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  /** Returns the used heap of a node in MiB, or -1 if the JVM does not respond. */
  private static long heapMib(NodeProcess node) throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "jcmd").toString(),
                String.valueOf(node.pid()),
                "GC.heap_info")
            .redirectErrorStream(true)
            .start();
    // jcmd waits forever if the JVM reaches no safepoint. The output fits into the pipe buffer.
    if (!process.waitFor(JCMD_SECONDS_MAX, TimeUnit.SECONDS)) {
      process.destroyForcibly();
      return -1;
    }
    List<String> output = process.inputReader().lines().toList();
    if (process.exitValue() != 0) {
      return -1;
    }
    long used = 0;
    for (String line : output) {
      Matcher heap = HEAP.matcher(line);
      if (!line.contains("etaspace") && !line.contains("class space") && heap.find()) {
        used += Long.parseLong(heap.group(1));
      }
    }
    return used / 1024;
  }

  private static long bytes(Path directory) throws IOException {
    AtomicLong sum = new AtomicLong();
    Files.walkFileTree(
        directory,
        new SimpleFileVisitor<Path>() {
          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            sum.addAndGet(attributes.size());
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException e) {
            // The running node can remove files during the listing.
            return FileVisitResult.CONTINUE;
          }
        });
    return sum.get();
  }
}
