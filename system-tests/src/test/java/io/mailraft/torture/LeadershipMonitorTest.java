package io.mailraft.torture;

import static org.assertj.core.api.Assertions.assertThat;

import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.harness.InTier;
import io.mailraft.harness.RunsAlone;
import io.mailraft.harness.Tier;
import io.mailraft.system.cluster.ClusterRun;
import io.mailraft.torture.check.DisruptionLog;
import io.mailraft.torture.check.LeadershipMonitor;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** A node stalls without an injected fault, as in a long garbage collection on a busy machine. */
@InTier(Tier.SICK_NODES)
@RunsAlone
class LeadershipMonitorTest {
  /** Unlike {@link NodeProcess#pause}, this does not tell the monitor that the node is frozen. */
  private static void signal(String name, NodeProcess node) throws Exception {
    String command = "kill -" + name + " " + node.pid();
    assertThat(new ProcessBuilder("/bin/sh", "-c", command).start().waitFor()).isZero();
  }

  /** Returns a node that leads no group, so that its stall causes no election. */
  private static NodeProcess follower(ClusterRun run) throws Exception {
    List<NodeProcess> leaders =
        List.of(run.leader(), run.cluster.awaitLeader("control", ClusterRun.TIMEOUT));
    return run.cluster.nodes().stream()
        .filter(node -> !leaders.contains(node))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void i6_an_expired_lease_explains_duplicates_from_before_the_stall() throws Exception {
    try (ClusterRun run = ClusterRun.start("stalled-node", 3)) {
      NodeProcess stalled = follower(run);
      List<String> names = List.of(stalled.id());
      DisruptionLog disruptions = new DisruptionLog();
      AtomicBoolean polled = new AtomicBoolean();
      LeadershipMonitor monitor =
          new LeadershipMonitor(run.cluster, disruptions, (_, _) -> polled.set(true));
      monitor.start();
      try {
        Await.until(ClusterRun.TIMEOUT, "the monitor has a status", polled::get);
        signal("STOP", stalled);
        long stalledNanos = System.nanoTime();
        long secondBefore = stalledNanos - Duration.ofSeconds(1).toNanos();
        Await.until(
            ClusterRun.TIMEOUT,
            "the second before the stall is covered",
            () -> disruptions.coveredFraction(names, secondBefore, stalledNanos) == 1);
      } finally {
        signal("CONT", stalled);
        monitor.stop();
      }
    }
  }
}
