package io.mailraft.torture;

import io.mailraft.demo.cluster.NodeProcess;
import io.mailraft.torture.plan.FaultInjection;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Injector of one kind of fault, which also removes the fault. */
interface FaultInjector {
  /**
   * Injects the fault.
   *
   * @param nodes target nodes, which are running; empty if the fault does not affect nodes
   * @throws Exception if the fault cannot be injected; this ends the run
   */
  void inject(FaultInjection faultInjection, List<NodeProcess> nodes) throws Exception;

  /**
   * Changes or renews a sickness after half of its time.
   *
   * @throws Exception if the fault cannot be changed; this ends the run
   */
  default void onHalfTime(List<NodeProcess> nodes) throws Exception {}

  /**
   * Removes the fault, even if a node has exited. The recovery restarts such nodes, so this method
   * does not have to.
   *
   * @throws Exception if the fault cannot be removed; this ends the run
   */
  void heal(List<NodeProcess> nodes) throws Exception;

  /** Returns the data loss of a target node, if there is one. The recovery repairs such a node. */
  default Optional<DataLoss> dataLoss(NodeProcess node) {
    return Optional.empty();
  }

  /**
   * Returns the exit codes that a target node may have before {@link #heal} is called. If the set
   * is empty, the node must still be running.
   */
  default Set<Integer> expectedExitCodes() {
    return Set.of();
  }

  /**
   * Returns whether a target node may exit because of its disk, possibly some time after {@link
   * #heal}.
   */
  default boolean mayExitLater() {
    return false;
  }
}
