package io.mailraft.system.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LoadClient;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.torture.faults.SyscallFault;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Disk errors and slow disks under load, on one node of three at a time. */
@InTier(Tier.FAULT)
@Needs(Prerequisite.STRACE)
class DiskFaultTest {
  private static final int MESSAGES_PER_ROUND = 400;

  /** Frequent snapshots, so that errors also affect the fsync calls of snapshots and flushes. */
  private static final String SETTINGS =
      ClusterRun.QUICK_RETRY + "queue: { snapshotLogBytes: 1MiB }\n";

  private record Round(String syscall, int nth, boolean leader) {}

  /** Returns fixed rounds, or N random ones with -Dmailraft.rounds=N. */
  private static List<Round> rounds(Random random) {
    int more = Integer.getInteger("mailraft.rounds", 0);
    if (more == 0) {
      return List.of(
          new Round("fdatasync", 1, true),
          new Round("fdatasync", 25, false),
          new Round("fsync", 1, false),
          new Round("fdatasync", 30, true));
    }
    return random
        .ints(more, 1, 200)
        .mapToObj(nth ->
            new Round(
                random.nextInt(3) == 0 ? "fsync" : "fdatasync",
                random.nextInt(3) == 0 ? 1 + nth / 40 : nth,
                random.nextBoolean()))
        .toList();
  }

  @Test
  void i1_a_node_stops_after_a_disk_error_and_no_message_is_lost() throws Exception {
    long seed = Long.getLong("mailraft.seed", 7);
    System.err.println("seed " + seed);
    List<Round> rounds = rounds(new Random(seed));
    try (ClusterRun run =
        ClusterRun.start(
            "disk-fault", 3, SinkScript.OBEDIENT, options -> options.withSettings(SETTINGS))) {
      for (Round round : rounds) {
        NodeProcess target = round.leader() ? run.leader() : run.follower();
        int before = run.deliveryLedger.acceptedMessages();
        try (LoadClient load = run.load(MESSAGES_PER_ROUND, seed * 1000 + before)) {
          run.deliveryLedger.awaitAccepted(before + 20, ClusterRun.TIMEOUT);
          try (SyscallFault fault =
              SyscallFault.failing(target.pid(), round.syscall(), "EIO", round.nth())) {
            // The system call can fail at any time, and the stop after it can take many seconds.
            Await.until(
                ClusterRun.TIMEOUT,
                "the node has stopped",
                () -> {
                  run.deliveryLedger.pathFault(target.id());
                  return !target.isAlive();
                });
            int exit = target.awaitExit(ClusterRun.TIMEOUT);
            System.err.println(
                round + ": " + target.id() + " exited with " + exit + ", " + fault.injected());
            assertThat(exit).as("%s: exit status for a disk error", round).isEqualTo(74);
          }
          assertThat(Files.readString(target.errorLog()))
              .contains("this node stops; its files are kept")
              .containsIgnoringCase("input/output error");
          run.cluster.startAll(ClusterRun.TIMEOUT);
          assertThat(load.await(ClusterRun.TIMEOUT)).as("failed messages").isZero();
        }
      }
      run.settle();
      run.assertReplicasEqual();
    }
  }

  @Test
  void a_node_with_a_slow_disk_keeps_running() throws Exception {
    try (ClusterRun run = ClusterRun.start("slow-disk", 3)) {
      for (NodeProcess target : List.of(run.leader(), run.follower())) {
        int before = run.deliveryLedger.acceptedMessages();
        try (SyscallFault fault =
                SyscallFault.slow(target.pid(), "fdatasync", Duration.ofMillis(100));
            LoadClient load = run.load(60, before + 5)) {
          assertThat(load.await(ClusterRun.TIMEOUT)).as("failed messages").isZero();
          assertThat(fault.injected()).isPositive();
        }
        assertThat(target.isRunning()).isTrue();
      }
      run.settle();
      run.assertReplicasEqual();
    }
  }
}
