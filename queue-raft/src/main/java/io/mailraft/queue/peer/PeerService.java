package io.mailraft.queue.peer;

import io.mailraft.api.actions.RefusalReport;
import io.mailraft.api.link.AnswerFrame;
import io.mailraft.api.link.Attach;
import io.mailraft.api.link.DomainLimit;
import io.mailraft.api.link.Explain;
import io.mailraft.api.link.Explained;
import io.mailraft.api.link.NodeAnswer;
import io.mailraft.api.link.NodeQuestion;
import io.mailraft.api.link.RequestQuota;
import io.mailraft.api.link.RequestSlots;
import io.mailraft.api.log.ClaimDeliveries;
import io.mailraft.api.log.Record;
import io.mailraft.replication.raft.ApplyResult;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Calls that a node offers for the groups that it leads. A {@link PeerClient} forwards them to
 * another node.
 *
 * <p>Groups have numbers: 0 is the control group, n is shard n - 1.
 */
public interface PeerService extends ReplicaService {

  /**
   * Proposes a record in a group that the called node leads.
   *
   * <p>The future fails with {@link io.mailraft.replication.raft.NotLeaderException}, with {@link
   * io.mailraft.replication.raft.BusyException}, with {@link IllegalArgumentException} if the
   * record is invalid, with {@link io.mailraft.replication.raft.OlderNodeException} if a node could
   * not apply the record, or with {@link PeerException} if the node cannot be reached.
   */
  CompletableFuture<ApplyResult> propose(int group, Record record);

  /**
   * Subscribes the caller to its claims on a shard.
   *
   * <p>The future fails as that of {@link #propose} does.
   */
  CompletableFuture<ClaimSubscription> subscribe(int group, Attach request, ClaimListener receiver);

  /**
   * Requests send permits from the leader of the control group. Requests that cannot be processed
   * are dropped.
   */
  void requestSlots(RequestSlots asks);

  /**
   * Requests quota units from the leader of the control group. Requests that cannot be processed
   * are dropped.
   */
  void requestQuota(RequestQuota asks);

  /**
   * Reports refusals of receivers to the leader of the control group. Reports that cannot be
   * processed are dropped.
   */
  void reportRefusals(RefusalReport report);

  /** Returns what a delivery waits for, as far as the called node knows. */
  CompletableFuture<Explained> explain(Explain request);

  /**
   * Asks the called node about itself. The future fails with {@link IllegalArgumentException} if
   * the node does not know the request, because it has an older version.
   */
  CompletableFuture<NodeAnswer> ask(NodeQuestion request);

  /**
   * Returns the checksum of the called node's replica of a group. The future completes after the
   * checksum record with the token is applied there.
   */
  CompletableFuture<AnswerFrame> checksum(int group, long token);

  /** Listener for committed claims and for the end of the subscription. */
  interface ClaimListener {
    /** Called with new claims, in order. Must not block. */
    void claims(ClaimDeliveries claims, long index);

    /**
     * Called once when the connection to the leader is lost, or it is no longer the leader. Not
     * called after {@link ClaimSubscription#close}.
     */
    void lost();
  }

  /** Subscription to the claims of a shard. */
  interface ClaimSubscription extends AutoCloseable {
    /** Sets the number of claims that the caller wants to have, by zone, and changes limits. */
    void credit(Map<String, Integer> wanted, List<DomainLimit> limits);

    @Override
    void close();
  }
}
