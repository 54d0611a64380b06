package io.mailraft.queue;

import io.mailraft.api.log.AddClusterEvent;
import io.mailraft.config.document.ClusterDocumentSettings;
import io.mailraft.config.quota.Quotas;
import io.mailraft.queue.automation.AutomaticActions;
import io.mailraft.queue.automation.SenderActions;
import io.mailraft.queue.automation.WarmUps;
import io.mailraft.queue.cluster.ClusterDocuments;
import io.mailraft.queue.control.ClusterState;
import io.mailraft.queue.control.ControlStateMachine;
import io.mailraft.queue.control.NodeAssignment;
import io.mailraft.queue.model.AccountDirectory;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.operation.Suspensions;
import io.mailraft.queue.replica.ChangeBarrier;
import io.mailraft.queue.replica.KeyValueStore;
import io.mailraft.queue.replica.ReplicaFreshness;
import java.time.InstantSource;
import java.util.Optional;

/**
 * State of the control group as this node has applied it. All other views of the queue include it.
 * Thread-safe.
 */
public interface ClusterControl {
  /** Returns the settings of the cluster document, as {@link CurrentSettings} does. */
  Optional<ClusterDocumentSettings> settings();

  /** Returns this node's assignment; empty until the node has read a cluster document. */
  Optional<NodeAssignment> assignment();

  /** Returns the state machine of the control group on this node. */
  ControlStateMachine control();

  /** Returns the current state of the cluster, as applied by this node. */
  default ClusterState cluster() {
    return control().current();
  }

  /** Returns the key-value store of the cluster. */
  KeyValueStore entries();

  /** Returns the cluster document with its earlier versions. */
  ClusterDocuments documents();

  /** Returns the suspensions of zones, domains, sites, sources and accounts. */
  Suspensions suspensions();

  /** Returns the automatic actions for receivers that refuse mail. */
  AutomaticActions actions();

  /** Returns the automatic actions for accounts. */
  SenderActions senderActions();

  /** Returns the warm-ups of sources. */
  WarmUps warmUps();

  /** Returns the barrier that a change passes before it is confirmed to a client. */
  ChangeBarrier changes();

  /** Returns the checks whether the data of this node is current. */
  ReplicaFreshness freshness();

  /** Returns the time of the cluster, which a wrong clock of this machine does not change. */
  InstantSource clusterClock();

  /**
   * Adds an event that belongs to no message to the event stream. Blocks until the event is
   * committed.
   *
   * @param event event, whose texts are shortened to 1,000 characters
   * @throws QueueException if no majority committed the event in time, or a node is too old
   */
  void addClusterEvent(AddClusterEvent event) throws QueueException;

  /** Returns the accounts of the cluster. */
  AccountDirectory accounts();

  /** Returns the quotas of the cluster document and of the accounts. */
  default Quotas quotas() {
    return settings()
        .map(ClusterDocumentSettings::quotas)
        .orElse(Quotas.NONE)
        .withStored(accounts().quota());
  }
}
