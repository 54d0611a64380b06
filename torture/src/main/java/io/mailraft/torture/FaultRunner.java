package io.mailraft.torture;

import io.mailraft.api.client.UnreachableException;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.torture.check.CheckFailure;
import io.mailraft.torture.check.DisruptionLog;
import io.mailraft.torture.check.ExitCodes;
import io.mailraft.torture.check.LeadershipMonitor;
import io.mailraft.torture.check.SickNodeCheck;
import io.mailraft.torture.plan.FaultInjection;
import io.mailraft.torture.plan.FaultKind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * Runner that injects the faults of a plan: selects the target nodes, records the disruption,
 * injects the fault and removes it. An exit of a node that the fault does not allow is a finding.
 */
final class FaultRunner {
  /**
   * Result of a fault.
   *
   * @param nodes names of the target nodes
   * @param mayExitLater whether the nodes may still exit because of the fault
   * @param lost data losses by node name
   * @param disruption disruption that ends with the recovery
   * @param findings unexpected exits
   */
  record FaultResult(
      Set<String> nodes,
      boolean mayExitLater,
      Map<String, DataLoss> lost,
      DisruptionLog.Disruption disruption,
      List<CheckFailure> findings) {}

  private final LocalCluster cluster;
  private final Map<FaultKind, FaultInjector> injectors;
  private final DisruptionLog disruptions;
  private final LeadershipMonitor leadership;
  private final Optional<SicknessObserver> observer;
  private final Timeouts timeouts;
  private final Consumer<String> log;

  /**
   * @param observer required for sicknesses
   * @param log receives a line for each fault that begins or ends
   */
  FaultRunner(
      LocalCluster cluster,
      Map<FaultKind, FaultInjector> injectors,
      DisruptionLog disruptions,
      LeadershipMonitor leadership,
      Optional<SicknessObserver> observer,
      Timeouts timeouts,
      Consumer<String> log) {
    this.cluster = cluster;
    this.injectors = injectors;
    this.disruptions = disruptions;
    this.leadership = leadership;
    this.observer = observer;
    this.timeouts = timeouts;
    this.log = log;
  }

  /**
   * Injects one fault after its delay and removes it after its duration. Selects the target nodes
   * before the delay, so that all faults of a round affect the same leader. May be called
   * concurrently.
   */
  FaultResult inject(FaultInjection faultInjection) throws Exception {
    List<NodeProcess> selected = new ArrayList<>(selectTargets(faultInjection));
    if (faultInjection.fault().cutsLink()) {
      List<NodeProcess> members = cluster.nodes();
      selected.add(members.get((members.indexOf(selected.getFirst()) + 1) % members.size()));
    }
    TortureRun.sleep(faultInjection.delayMillis());
    FaultKind fault = faultInjection.fault();
    FaultInjector injector =
        Optional.ofNullable(injectors.get(fault))
            .orElseThrow(() -> new IllegalStateException("fault not possible: " + fault.label()));
    List<CheckFailure> findings = new ArrayList<>();
    List<NodeProcess> targets = new ArrayList<>();
    for (NodeProcess node : selected) {
      unexpectedExit(node, Set.of()).ifPresentOrElse(findings::add, () -> targets.add(node));
    }
    Set<String> nodeNames = new HashSet<>(targets.stream().map(NodeProcess::id).toList());
    boolean affectsPath = fault.canCauseDuplicates() && affectsShards(nodeNames);
    if (fault.isSickness() && affectsPath) {
      // After this time, another node leads, and only the sick node can cause duplicates.
      long now = System.nanoTime();
      disruptions.addBounded(Set.of(), true, now, now + SickNodeCheck.ACCEPT_MAX.toNanos());
    }
    DisruptionLog.Disruption disruption =
        disruptions.begin(
            fault.canCauseDuplicates() ? nodeNames : Set.of(),
            affectsPath && !fault.isSickness(),
            fault.endsProcesses());
    String nodesText = nodeNames.isEmpty() ? "none" : String.join(",", nodeNames);
    log.accept(
        "fault started: %s nodes=%s affectsShards=%b"
            .formatted(fault.label(), nodesText, affectsPath));
    injector.inject(faultInjection, targets);
    try {
      if (fault.isSickness()) {
        observer.orElseThrow().observe(faultInjection, injector, targets);
      } else {
        TortureRun.sleep(faultInjection.millis());
      }
      for (NodeProcess node : targets) {
        unexpectedExit(node, injector.expectedExitCodes()).ifPresent(findings::add);
      }
    } finally {
      // Also after an exception, because a node with a hung disk cannot be killed.
      injector.heal(targets);
    }
    log.accept("fault ended: %s nodes=%s".formatted(fault.label(), nodesText));
    Map<String, DataLoss> lost = new TreeMap<>();
    targets.forEach(
        node -> injector.dataLoss(node).ifPresent(dataLoss -> lost.put(node.id(), dataLoss)));
    return new FaultResult(nodeNames, injector.mayExitLater(), lost, disruption, findings);
  }

  /** Returns a finding if a member has exited unexpectedly. Other nodes need not run. */
  private Optional<CheckFailure> unexpectedExit(NodeProcess node, Set<Integer> expected) {
    return cluster.nodes().contains(node) ? ExitCodes.unexpected(node, expected) : Optional.empty();
  }

  /**
   * Returns whether the fault affects a majority or a shard leader, or whether the leaders are
   * unknown.
   */
  private boolean affectsShards(Set<String> nodeNames) {
    return nodeNames.size() * 2 > cluster.nodes().size()
        || leadership
            .shardLeaders()
            .map(leaders ->
                leaders.stream().anyMatch(leader -> leader.isEmpty() || nodeNames.contains(leader)))
            .orElse(true);
  }

  private List<NodeProcess> selectTargets(FaultInjection faultInjection)
      throws InterruptedException, TimeoutException, UnreachableException {
    if (faultInjection.leader() < 0) {
      return faultInjection.targets().stream().map(number -> cluster.node("n" + number)).toList();
    }
    NodeProcess leader =
        cluster.awaitLeader("shard-" + faultInjection.leader(), timeouts.recovery());
    if (faultInjection.fault() == FaultKind.SHARD_OUT) {
      return List.of(leader, follower("shard-" + faultInjection.leader(), leader));
    }
    if (faultInjection.followers() == 0) {
      return List.of(leader);
    }
    // The leader of the control group is selected last, so that a fault of one follower disrupts
    // only this follower.
    NodeProcess control = cluster.awaitLeader("control", timeouts.recovery());
    return cluster.nodes().stream()
        .filter(node -> node != leader)
        .sorted(Comparator.comparing(node -> node == control))
        .limit(faultInjection.followers())
        .toList();
  }

  /** Returns another node with a replica of a group. */
  private NodeProcess follower(String group, NodeProcess leader) throws UnreachableException {
    return cluster.status(leader).getGroupsList().stream()
        .filter(status -> status.getName().equals(group))
        .flatMap(status -> status.getReplicasList().stream())
        .map(cluster::node)
        .filter(node -> node != leader)
        .findFirst()
        .orElseThrow();
  }
}
