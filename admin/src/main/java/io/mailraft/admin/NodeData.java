package io.mailraft.admin;

import io.mailraft.queue.QueueAdministration;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.replica.ChangeBarrier;
import io.mailraft.queue.replica.ReplicaFreshness;
import java.util.Optional;

/** The copy of the cluster's data from which this node answers calls. */
interface NodeData {
  /** See {@link ReplicaFreshness#catchUp}. */
  void catchUp() throws QueueException;

  /** See {@link ChangeBarrier#awaitAllNodes}. */
  void awaitAllNodes();

  /** See {@link ReplicaFreshness#outdatedReason}. */
  Optional<String> outdatedReason();

  /** Returns whether a restore is incomplete. */
  boolean isRestoring();

  /** Returns the data in the replicas of this node. */
  static NodeData of(QueueAdministration queue) {
    ReplicaFreshness freshness = queue.freshness();
    ChangeBarrier changes = queue.changes();
    return new NodeData() {
      @Override
      public boolean isRestoring() {
        return queue.cluster().isRestoring();
      }

      @Override
      public void catchUp() throws QueueException {
        freshness.catchUp();
      }

      @Override
      public void awaitAllNodes() {
        changes.awaitAllNodes();
      }

      @Override
      public Optional<String> outdatedReason() {
        return freshness.outdatedReason();
      }
    };
  }
}
