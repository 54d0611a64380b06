package io.mailraft.torture.check;

import io.mailraft.api.admin.StatusResponse;
import io.mailraft.api.admin.VerifyStateResponse;
import io.mailraft.api.client.UnreachableException;
import io.mailraft.demo.cluster.Await;
import io.mailraft.demo.cluster.LocalCluster;
import io.mailraft.demo.cluster.NodeProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;

/** Check that all replicas are equal (I8) and the queue is empty. */
public final class ReplicaCheck {
  /**
   * Later calls also get the time that has passed, because a busy node needs long for a checksum.
   */
  private static final Duration FIRST_CALL_MAX = Duration.ofSeconds(15);

  private ReplicaCheck() {}

  /**
   * Waits until every replica has answered. Returns a finding if the replicas differ or do not
   * answer.
   *
   * @param replicas expected number of replicas of all groups
   */
  public static List<CheckFailure> findings(LocalCluster cluster, int replicas, Duration timeout)
      throws InterruptedException {
    List<String> lastState = new ArrayList<>(List.of("no response"));
    List<CheckFailure> findings = new ArrayList<>();
    long startNanos = System.nanoTime();
    try {
      Await.until(
          timeout,
          "every replica has answered",
          () -> {
            if (cluster.nodes().stream().noneMatch(NodeProcess::isRunning)) {
              lastState.set(0, "no node is running");
              return false;
            }
            try {
              VerifyStateResponse response =
                  cluster.verifyState(FIRST_CALL_MAX.plusNanos(System.nanoTime() - startNanos));
              lastState.set(0, describe(response));
              boolean complete =
                  response.getReplicasCount() == replicas
                      && response.getReplicasList().stream()
                          .allMatch(replica -> replica.getError().isEmpty());
              if (complete && !response.getEqual()) {
                findings.add(
                    new CheckFailure(Check.EQUAL, "replicas differ: " + describe(response)));
              }
              return complete;
            } catch (UnreachableException e) {
              lastState.set(0, String.valueOf(e.getMessage()));
              return false;
            }
          });
    } catch (TimeoutException e) {
      findings.add(new CheckFailure(Check.EQUAL, e.getMessage() + ": " + lastState.getFirst()));
    }
    return findings;
  }

  /** Waits until every node reports an empty queue. Returns a finding after a timeout. */
  public static List<CheckFailure> openDeliveries(LocalCluster cluster, Duration timeout)
      throws InterruptedException {
    List<String> lastState = new ArrayList<>();
    try {
      Await.until(
          timeout,
          "every node reports an empty queue",
          () -> {
            lastState.clear();
            for (NodeProcess node : cluster.nodes()) {
              describeOpen(cluster, node).ifPresent(lastState::add);
            }
            return lastState.isEmpty();
          });
      return List.of();
    } catch (TimeoutException e) {
      return List.of(new CheckFailure(Check.DRAINED, e.getMessage() + ": " + lastState));
    }
  }

  private static Optional<String> describeOpen(LocalCluster cluster, NodeProcess node) {
    try {
      StatusResponse status = cluster.status(node);
      if (!status.getReady()) {
        // A node that is not ready may report no zones.
        return Optional.of(node.id() + " is not ready");
      }
      String zones =
          String.join(
              ", ",
              status.getZonesList().stream()
                  .filter(zone ->
                      zone.getQueued() + zone.getActive() + zone.getDeferred() + zone.getHeld()
                          != 0)
                  .map(zone ->
                      "%d queued, %d active, %d deferred, %d held"
                          .formatted(
                              zone.getQueued(),
                              zone.getActive(),
                              zone.getDeferred(),
                              zone.getHeld()))
                  .toList());
      return zones.isEmpty() ? Optional.empty() : Optional.of(node.id() + " has " + zones);
    } catch (UnreachableException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  private static String describe(VerifyStateResponse response) {
    return String.join(
        ", ",
        response.getReplicasList().stream()
            .map(replica ->
                replica.getGroup()
                    + "/"
                    + replica.getNode()
                    + " at "
                    + replica.getIndex()
                    + " "
                    + (replica.getError().isEmpty()
                        ? replica
                            .getDigest()
                            .substring(0, Math.min(12, replica.getDigest().length()))
                        : replica.getError()))
            .toList());
  }
}
