package io.mailraft.torture;

import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.torture.check.ExitCodes;
import io.mailraft.torture.plan.FaultInjection;
import io.mailraft.torture.plan.FaultKind;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * Injector of {@link FaultKind#UPGRADE}: restarts nodes with their other build, as
 * docs/operate/upgrades.md describes. The next node follows when the last one is ready. Every
 * second node is drained first.
 */
final class RollingUpgrade implements FaultInjector {
  private final LocalCluster cluster;
  private final NodeBuilds builds;
  private final MembershipChanges changes;
  private final Duration timeout;
  private final Consumer<String> log;
  private final AtomicInteger restarts = new AtomicInteger();

  /**
   * @param timeout timeout for a restarted node to become ready
   * @param log receives a line for each restarted node
   */
  RollingUpgrade(
      LocalCluster cluster,
      NodeBuilds builds,
      MembershipChanges changes,
      Duration timeout,
      Consumer<String> log) {
    this.cluster = cluster;
    this.builds = builds;
    this.changes = changes;
    this.timeout = timeout;
    this.log = log;
  }

  @Override
  public void inject(FaultInjection faultInjection, List<NodeProcess> nodes) throws Exception {
    for (NodeProcess node : nodes) {
      if (!restart(node)) {
        return;
      }
    }
  }

  /**
   * Restarts a node. Returns false if the node is not ready afterwards. The runner reports a node
   * that has exited, and the recovery waits for the others.
   */
  private boolean restart(NodeProcess node) throws Exception {
    boolean drained = restarts.getAndIncrement() % 2 == 1 && changes.drainUntilRestart(node);
    ProcessFaults.stop(List.of(node));
    if (node.exitCode() != ExitCodes.CLEAN_STOP) {
      return false;
    }
    boolean changed = builds.change(node.id());
    node.start();
    log.accept(
        "node restarted: node=%s build=%s changed=%b drained=%b"
            .formatted(
                node.id(), builds.isUpgraded(node.id()) ? "this" : "older", changed, drained));
    try {
      cluster.awaitReady(node, timeout);
      return true;
    } catch (IOException | TimeoutException e) {
      log.accept("node not ready, rolling upgrade interrupted: " + e.getMessage());
      return false;
    }
  }

  @Override
  public void heal(List<NodeProcess> nodes) {
    // The nodes keep their builds. Later faults of this kind change them again.
  }
}
