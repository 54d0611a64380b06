package io.mailraft.system.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.LoadClient;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.NodeDisks;
import io.mailraft.torture.check.ExitCodes;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The disk of a node becomes read-only under load. Linux remounts a file system read-only after
 * errors.
 */
@InTier(Tier.FAULT)
@Needs(Prerequisite.LOOP_DEVICES)
class ReadOnlyDiskTest {
  private static final int MESSAGES = 300;

  @TempDir Path directory;

  @Test
  void i2_a_leader_stops_if_its_disk_becomes_read_only() throws Exception {
    readOnly("read-only-leader", true);
  }

  @Test
  void i2_a_follower_stops_if_its_disk_becomes_read_only() throws Exception {
    readOnly("read-only-follower", false);
  }

  private void readOnly(String name, boolean isLeader) throws Exception {
    try (NodeDisks disks = NodeDisks.create(directory, 3);
        ClusterRun run =
            ClusterRun.start(
                name,
                3,
                SinkScript.OBEDIENT,
                options ->
                    options
                        .withEnvironments(disks.environments())
                        .withSettings(
                            ClusterRun.QUICK_RETRY
                                + "queue: { minFreeBytes: 16MiB, submitTimeout: 5s }\n"))) {
      NodeProcess target = isLeader ? run.leader() : run.follower();
      try (LoadClient load = run.load(MESSAGES, 61)) {
        run.deliveryLedger.awaitAccepted(50, ClusterRun.TIMEOUT);
        run.deliveryLedger.pathFault(target.id());
        disks.of(target).readOnly();
        assertThat(target.awaitExit(ClusterRun.TIMEOUT)).isEqualTo(ExitCodes.DISK_ERROR);
        run.deliveryLedger.pathFault(target.id());
        run.deliveryLedger.awaitAccepted(200, ClusterRun.TIMEOUT);
        disks.of(target).revive();
        run.cluster.startAll(ClusterRun.TIMEOUT);
        assertThat(load.await(ClusterRun.TIMEOUT)).as("failed messages").isZero();
      }
      run.settle();
      assertThat(run.deliveryLedger.acceptedMessages()).isEqualTo(MESSAGES);
      run.assertReplicasEqual();
    }
  }
}
