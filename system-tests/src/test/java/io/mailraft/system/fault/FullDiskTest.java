package io.mailraft.system.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.SessionStage;
import io.mailraft.demo.SinkAction;
import io.mailraft.demo.SinkScript;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.DeliveryReport;
import io.mailraft.demo.cluster.LoadClient;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.demo.cluster.SmtpClientSession;
import io.mailraft.demo.cluster.TestMessage;
import io.mailraft.harness.InTier;
import io.mailraft.harness.Needs;
import io.mailraft.harness.Prerequisite;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.system.cluster.NodeDisks;
import io.mailraft.torture.check.ExitCodes;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Disks that fill up under load: below {@code queue.minFreeBytes}, and completely. */
@InTier(Tier.FAULT)
@Needs(Prerequisite.LOOP_DEVICES)
class FullDiskTest {
  private static final int MESSAGES = 3000;
  private static final long FREE_BYTES = 40L << 20;
  private static final String SETTINGS =
      ClusterRun.QUICK_RETRY + "queue: { minFreeBytes: 64MiB, submitTimeout: 5s }\n";

  @TempDir Path directory;

  private ClusterRun start(String name, NodeDisks disks, SinkScript script) throws Exception {
    return ClusterRun.start(
        name,
        3,
        script,
        options -> options.withEnvironments(disks.environments()).withSettings(SETTINGS));
  }

  @Test
  void submissions_get_452_while_all_disks_are_almost_full_and_delivery_continues()
      throws Exception {
    AtomicBoolean rejectsMail = new AtomicBoolean(true);
    SinkScript script =
        point ->
            rejectsMail.get() && point.stage() == SessionStage.RCPT
                ? SinkAction.reply("451 4.3.2 Not now")
                : SinkAction.PROCEED;
    try (NodeDisks disks = NodeDisks.create(directory, 3);
        ClusterRun run = start("full-disk-all", disks, script)) {
      List<NodeProcess> nodes = run.cluster.nodes();
      try (LoadClient load = run.load(60, 51)) {
        assertThat(load.await(ClusterRun.TIMEOUT)).as("failed messages").isZero();
      }
      for (NodeProcess node : nodes) {
        disks.of(node).fill(FREE_BYTES);
      }
      for (int i = 0; i < nodes.size(); i++) {
        TestMessage refused = TestMessage.of(52, i, 1000, 1);
        run.deliveryLedger.planned(refused);
        assertRefused(run, nodes.get(i), refused);
      }
      rejectsMail.set(false);
      run.deliveryLedger.awaitAllArrived(ClusterRun.TIMEOUT);
      for (NodeProcess node : nodes) {
        disks.of(node).free();
      }
      run.cluster.awaitDrained(ClusterRun.TIMEOUT);
      try (LoadClient load = run.load(60, 53)) {
        assertThat(load.await(ClusterRun.TIMEOUT)).as("failed messages").isZero();
      }
      // No fault is recorded, so only a message that the client had to repeat can arrive twice.
      DeliveryReport report = run.settle();
      assertThat(report.acceptedMessages()).isEqualTo(120);
      run.assertReplicasEqual();
    }
  }

  private static void assertRefused(ClusterRun run, NodeProcess node, TestMessage message)
      throws Exception {
    try (SmtpClientSession session = run.session(node)) {
      assertThat(session.submit(message))
          .isInstanceOfSatisfying(
              SmtpClientSession.Submitted.Refused.class,
              answer -> {
                assertThat(answer.reply().code()).isEqualTo(452);
                assertThat(answer.reply().text()).startsWith("4.3.1 ");
              });
    }
  }

  @Test
  void i2_no_message_is_lost_if_the_disk_of_the_leader_is_full() throws Exception {
    fillDisk("full-disk-leader", true);
  }

  @Test
  void i2_no_message_is_lost_if_the_disk_of_a_follower_is_full() throws Exception {
    fillDisk("full-disk-follower", false);
  }

  private void fillDisk(String name, boolean isLeader) throws Exception {
    try (NodeDisks disks = NodeDisks.create(directory, 3);
        ClusterRun run = start(name, disks, SinkScript.OBEDIENT)) {
      NodeProcess target = isLeader ? run.leader() : run.follower();
      try (LoadClient load = run.load(MESSAGES, 54)) {
        run.deliveryLedger.awaitAccepted(50, ClusterRun.TIMEOUT);
        run.deliveryLedger.pathFault(target.id());
        disks.of(target).fill();
        System.err.println(
            target.id()
                + " has a full disk after "
                + run.deliveryLedger.acceptedMessages()
                + " messages");
        run.awaitProgress(100);
        run.deliveryLedger.pathFault(target.id());
        disks.of(target).free();
        // After a failed write, the process needs some seconds to stop.
        Await.until(
            ClusterRun.TIMEOUT,
            "the node is ready or has exited",
            () -> !target.isAlive() || run.cluster.httpStatus(target, "/readyz") == 200);
        if (!target.isAlive()) {
          assertThat(target.exitCode()).isEqualTo(ExitCodes.DISK_ERROR);
        }
        run.cluster.startAll(ClusterRun.TIMEOUT);
        // Most of the load is still to be sent, which takes minutes on a busy machine.
        assertThat(load.awaitWhileProgressing(ClusterRun.TIMEOUT)).as("failed messages").isZero();
      }
      run.settle();
      assertThat(run.deliveryLedger.acceptedMessages()).isEqualTo(MESSAGES);
      run.assertReplicasEqual();
    }
  }
}
