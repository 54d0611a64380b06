package io.mailraft.system.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LoadClient;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * SIGKILL at random times while snapshots are taken, sent and installed. The killed node is the one
 * that receives a snapshot, or the leader that sends it.
 */
@InTier(Tier.MEMBERS)
class SnapshotKillTest {
  private static final int ROUNDS = Integer.getInteger("mailraft.rounds", 2);

  /**
   * About 22 MB after compression. This fills the first log file of 16 MiB, so that it is purged
   * although 64 more entries are kept. The restarted node therefore needs a snapshot.
   */
  private static final int MESSAGES_PER_ROUND = 900;

  private static final int BODY_BYTES_MAX = 60_000;

  @Test
  void i2_no_message_is_lost_if_a_snapshot_transfer_is_interrupted() throws Exception {
    long seed = Long.getLong("mailraft.seed", new Random().nextInt(1_000_000));
    System.err.println("seed " + seed + " (repeat with -Dmailraft.seed=" + seed + ")");
    Random random = new Random(seed);
    try (ClusterRun run =
        ClusterRun.start(
            "snapshot-kill",
            3,
            SinkScript.OBEDIENT,
            options ->
                options.withSettings(
                    ClusterRun.QUICK_RETRY + "queue: { snapshotLogBytes: 1MiB }\n"))) {
      for (int round = 0; round < ROUNDS; round++) {
        NodeProcess restarted = run.follower();
        run.deliveryLedger.nodeFault(restarted.id());
        restarted.kill();
        try (LoadClient load =
            LoadClient.start(
                LoadClient.Options.of(run.cluster.smtp(), 8, MESSAGES_PER_ROUND, seed + round)
                    .withBodyBytesMax(BODY_BYTES_MAX)
                    .withMessageTimeMax(ClusterRun.TIMEOUT),
                run.deliveryLedger)) {
          // The nodes take a snapshot after each MiB, which is slow on a busy machine.
          assertThat(load.awaitWhileProgressing(ClusterRun.TIMEOUT)).isZero();
        }
        restarted.start();
        // A random time between the start and the end of the installation.
        TimeUnit.MILLISECONDS.sleep(500 + random.nextInt(2_500));
        NodeProcess target = round % 2 == 0 ? restarted : run.leader();
        run.deliveryLedger.pathFault(target.id());
        target.kill();
        run.cluster.startAll(ClusterRun.TIMEOUT);
        Await.until(
            ClusterRun.TIMEOUT,
            restarted.id() + " has installed a snapshot",
            () -> {
              try {
                return Files.readString(restarted.errorLog()).contains(" by a snapshot ");
              } catch (IOException e) {
                throw new AssertionError(e);
              }
            });
      }
      run.settle();
      run.assertReplicasEqual();
      // After a leader is killed, the receiver keeps an incomplete snapshot until its next start.
      for (NodeProcess node : run.cluster.nodes()) {
        assertThat(node.stop(ClusterRun.TIMEOUT)).isZero();
      }
      run.cluster.startAll(ClusterRun.TIMEOUT);
      for (NodeProcess node : run.cluster.nodes()) {
        // Stopped first, because RocksDB can remove files during the listing.
        assertThat(node.stop(ClusterRun.TIMEOUT)).isZero();
        assertThat(leftovers(run.cluster.directory().resolve(node.id()))).isEmpty();
      }
    }
  }

  /** Returns files of interrupted snapshots, which the next start must remove. */
  private static List<Path> leftovers(Path data) throws Exception {
    Path groups = data.resolve("raft");
    try (Stream<Path> all = Files.walk(groups)) {
      return all.map(groups::relativize)
          .filter(path -> path.toString().matches("[^/]+/(sm\\..*|db\\.next|db\\.old|tmp/.+)"))
          .toList();
    }
  }
}
