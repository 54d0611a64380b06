package io.mailraft.replication.raft.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.harness.InTier;
import io.mailraft.harness.Tier;
import io.mailraft.replication.raft.TestCluster;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Test that the disk space of deleted rows is freed, although little is logged. */
@InTier(Tier.CLUSTER)
class DiskReclaimerTest {
  private static final int ROWS = 400;
  private static final int BODY_BYTES = 256 << 10;
  private static final long ALL_BYTES = (long) ROWS * BODY_BYTES;

  @TempDir Path directory;

  @Test
  void a_drained_replica_frees_its_disk_space_although_its_log_is_too_short_for_a_snapshot()
      throws Exception {
    byte[] body = new byte[BODY_BYTES];
    new Random(3).nextBytes(body);
    try (TestCluster cluster = TestCluster.of(directory, 1, ALL_BYTES / 2 + 1).startAll()) {
      GroupReplica replica = (GroupReplica) cluster.group("n1");
      GroupStorage storage = replica.machine().getStateMachineStorage();
      for (int i = 0; i < ROWS; i++) {
        cluster.propose(TestCluster.chunk(i, body));
      }
      minutes(replica, DiskReclaimer.ROUND_MINUTES);
      for (int i = ROWS; storage.snapshotBytes() < ALL_BYTES * 3 / 4; i++) {
        // Until a snapshot that was due by the log size contains most of the data.
        cluster.propose(TestCluster.chunk(i % ROWS, body));
      }
      long previousBytes = storage.snapshotBytes();
      for (int i = 0; i < ROWS; i++) {
        cluster.propose(TestCluster.chunk(i, new byte[0]));
      }
      assertThat(storage.snapshotBytes())
          .as("too little is logged for a snapshot")
          .isEqualTo(previousBytes);

      minutes(replica, DiskReclaimer.ROUND_MINUTES - 1);
      TestCluster.await(
          "a database of less than a tenth",
          () -> replica.machine().database().fileBytes() < ALL_BYTES / 10);
      assertThat(storage.snapshotBytes()).isEqualTo(previousBytes);
      TestCluster.await(
          "a snapshot of less than a tenth",
          () -> {
            minutes(replica, 1);
            return storage.snapshotBytes() < ALL_BYTES / 10;
          });
      minutes(replica, 1);
      TestCluster.await("deletion of the older snapshot", () -> snapshots(storage) == 1);
    }
  }

  private static int snapshots(GroupStorage storage) {
    String[] names = storage.getSnapshotDir().list();
    return names == null ? 0 : names.length;
  }

  private static void minutes(GroupReplica replica, int count) {
    for (int i = 0; i < count; i++) {
      replica.everyMinute();
    }
  }
}
