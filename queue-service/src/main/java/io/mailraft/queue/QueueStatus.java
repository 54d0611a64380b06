package io.mailraft.queue;

import io.mailraft.api.link.NodeAnswer;
import io.mailraft.api.link.NodeQuestion;
import io.mailraft.queue.model.GroupState;
import io.mailraft.queue.replica.ReplicaHealth;
import io.mailraft.queue.traffic.TrafficHistory;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Health of this node and its replicas, and questions to other nodes. Thread-safe. */
public interface QueueStatus extends ClusterControl {
  /** Returns the health of this node's replicas. */
  ReplicaHealth health();

  /**
   * Returns the state of every Raft group as known to this node. An added shard follows when this
   * node stores new mail in it.
   */
  List<GroupState> groups();

  /** Returns a future that completes when this node has joined the cluster and can accept mail. */
  CompletableFuture<Void> joined();

  /** Returns why this node cannot accept mail; empty if it can. */
  Optional<String> notReadyReason();

  /**
   * Returns why no mail can be stored at present; empty if it can. An election is no reason,
   * because mail waits for its end.
   */
  Optional<String> refusalReason();

  /** Returns the free space of the disk with the data directory, in bytes. */
  long freeDiskBytes();

  /** Returns the number of claims of this node whose outcome is not confirmed yet. */
  int held();

  /** Returns the number of outcomes that the shards have not confirmed yet. */
  int unconfirmedOutcomes();

  /** Returns the results of the last hour, as applied by this node. */
  TrafficHistory traffic();

  /**
   * Asks a node about itself. Completes exceptionally if the node is unreachable or has an older
   * version.
   */
  CompletableFuture<NodeAnswer> ask(String node, NodeQuestion request);
}
