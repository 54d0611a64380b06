package io.mailraft.queue.replica;

import io.mailraft.api.actions.RefusalReport;
import io.mailraft.api.link.AnswerFrame;
import io.mailraft.api.link.Attach;
import io.mailraft.api.link.DomainLimit;
import io.mailraft.api.link.Explain;
import io.mailraft.api.link.Explained;
import io.mailraft.api.link.NodeAnswer;
import io.mailraft.api.link.NodeQuestion;
import io.mailraft.api.link.ReadRows;
import io.mailraft.api.link.Reason;
import io.mailraft.api.link.ReplicaStatus;
import io.mailraft.api.link.ReplicaStatusRequest;
import io.mailraft.api.link.RequestQuota;
import io.mailraft.api.link.RequestSlots;
import io.mailraft.api.link.Rows;
import io.mailraft.api.log.ClaimDeliveries;
import io.mailraft.api.log.Record;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.peer.DiskFullException;
import io.mailraft.queue.peer.PeerService;
import io.mailraft.queue.peer.ReplicaChecksums;
import io.mailraft.queue.remote.ReplicaReads;
import io.mailraft.queue.shard.Shard;
import io.mailraft.queue.shard.claim.ClaimSession;
import io.mailraft.replication.raft.ApplyResult;
import io.mailraft.replication.raft.NotLeaderException;
import io.mailraft.replication.raft.RaftGroupHandle;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Peer service of this node: serves calls of this node and of other nodes for the local groups.
 *
 * <p>The lock of a {@link SubscriptionOrder} is taken before the locks of the shard.
 */
public final class LocalPeer implements PeerService {
  private final List<RaftGroupHandle> groups;
  private final List<Shard> shards;
  private final List<ReplicaChecksums> checksums;
  private final Function<String, Optional<String>> lackOfSpace;
  private final Consumer<Record> beforeControl;
  private final Consumer<RequestSlots> sends;
  private final Consumer<RequestQuota> quotas;
  private final ReplicaReads reads;
  private final Map<Subscriber, SubscriptionOrder> orders = new ConcurrentHashMap<>();
  private volatile Optional<NodeRequests> requests = Optional.empty();

  private record Subscriber(int group, int node) {}

  /** Newest subscription of a node to a shard. Guarded by its own lock. */
  private static final class SubscriptionOrder {
    private long epoch;
    private long generation;
  }

  /**
   * @param groups the control group, then the shards; can grow, like the next two lists
   * @param checksums one for each group
   * @param lackOfSpace returns why the group with this name must reject records that store mail
   * @param beforeControl called with each record before it is proposed to the control group
   * @param sends handles requests for permits if this node leads the control group
   * @param quotas handles requests for quota units if this node leads the control group
   */
  public LocalPeer(
      List<RaftGroupHandle> groups,
      List<Shard> shards,
      List<ReplicaChecksums> checksums,
      Function<String, Optional<String>> lackOfSpace,
      Consumer<Record> beforeControl,
      Consumer<RequestSlots> sends,
      Consumer<RequestQuota> quotas) {
    this.sends = sends;
    this.quotas = quotas;

    this.groups = groups;
    this.shards = shards;
    this.checksums = checksums;
    this.lackOfSpace = lackOfSpace;
    this.beforeControl = beforeControl;
    this.reads = new ReplicaReads(this.groups, this.shards);
  }

  /** Sets the handlers of requests about this node. Call before the Raft port opens. */
  public void serve(NodeRequests handlers) {
    requests = Optional.of(handlers);
  }

  private NodeRequests requests() {
    return requests.orElseThrow(() -> new IllegalStateException("the queue is not started"));
  }

  @Override
  public CompletableFuture<ApplyResult> propose(int group, Record record) {
    if (group >= groups.size()) {
      return CompletableFuture.failedFuture(notOpen(group));
    }
    try {
      check(group, record);
      Optional<String> noSpace =
          storesMail(record) ? lackOfSpace.apply(groups.get(group).name()) : Optional.empty();
      if (noSpace.isPresent()) {
        return CompletableFuture.failedFuture(new DiskFullException(noSpace.get()));
      }
      if (group == 0) {
        beforeControl.accept(record);
      }
      return group > 0 && group <= shards.size()
          ? shards.get(group - 1).propose(record)
          : groups.get(group).propose(record);
    } catch (IllegalArgumentException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /**
   * Returns whether a record stores mail. Only those are rejected on a full disk, because outcomes
   * free disk space, and so do notifications: the message that failed ends with them.
   */
  private static boolean storesMail(Record record) {
    return record.hasStoreChunk()
        || (record.hasStoreMessage() && !record.getStoreMessage().getEnvelope().hasNotification());
  }

  /** Returns the error for a group that this node has not opened yet. The caller tries again. */
  private static NotLeaderException notOpen(int group) {
    return new NotLeaderException("group " + group, Optional.empty());
  }

  /** Rejects records that the group cannot apply. In the log, such a record stops every replica. */
  private static void check(int group, Record record) {
    if (group < 0) {
      throw new IllegalArgumentException("unknown group " + group);
    }
    if (record.hasChecksum() || record.hasProbe()) {
      return;
    }
    if (group > 0) {
      Shard.check(record);
      return;
    }
    ControlRecordValidator.check(record);
  }

  @Override
  public CompletableFuture<ClaimSubscription> subscribe(
      int group, Attach request, ClaimListener receiver) {
    if (group < 1) {
      return CompletableFuture.failedFuture(
          new IllegalArgumentException("group " + group + " is not a shard"));
    }
    if (group > shards.size()) {
      return CompletableFuture.failedFuture(notOpen(group));
    }
    SubscriptionOrder order =
        orders.computeIfAbsent(
            new Subscriber(group, request.getNode()), _ -> new SubscriptionOrder());
    synchronized (order) {
      // A replaced connection can deliver its request late. The shard would then requeue the claims
      // of the newer subscription, while the node delivers them (I4).
      if (request.getEpoch() == order.epoch && request.getGeneration() < order.generation) {
        return CompletableFuture.failedFuture(
            new IllegalArgumentException("the node has a newer subscription"));
      }
      if (request.getEpoch() >= order.epoch) {
        order.epoch = request.getEpoch();
        order.generation = request.getGeneration();
      }
      return attach(group, request, receiver);
    }
  }

  private CompletableFuture<ClaimSubscription> attach(
      int group, Attach request, ClaimListener receiver) {
    return shards
        .get(group - 1)
        .attach(
            request.getNode(),
            request.getEpoch(),
            request.getWantedMap(),
            request.getLimitsList(),
            request.getHoldingList(),
            new ClaimSession() {
              @Override
              public void handOut(ClaimDeliveries claims, long index) {
                receiver.claims(claims, index);
              }

              @Override
              public void lost() {
                receiver.lost();
              }
            })
        .thenApply(LocalPeer::subscription);
  }

  private static ClaimSubscription subscription(Shard.Subscriber subscriber) {
    return new ClaimSubscription() {
      @Override
      public void credit(Map<String, Integer> wanted, List<DomainLimit> limits) {
        subscriber.credit(wanted, limits);
      }

      @Override
      public void close() {
        subscriber.close();
      }
    };
  }

  @Override
  public CompletableFuture<Explained> explain(Explain request) {
    try {
      Optional<Reason> leaderReason = leaderReason(request);
      CompletableFuture<Explained> explained = requests().explainer().apply(request);
      return leaderReason
          .map(reason ->
              explained.thenApply(answer -> answer.toBuilder().addReasons(reason).build()))
          .orElse(explained);
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** Returns the reason that the shard knows; empty if this node does not lead the shard. */
  private Optional<Reason> leaderReason(Explain request) {
    MessageId id = MessageId.of(request.getId());
    return request.getClaimed() || id.shard() >= shards.size()
        ? Optional.empty()
        : shards.get(id.shard()).explain(id, request.getSeq());
  }

  @Override
  public CompletableFuture<NodeAnswer> ask(NodeQuestion request) {
    try {
      return requests().answerer().apply(request);
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  @Override
  public void requestSlots(RequestSlots request) {
    sends.accept(request);
  }

  @Override
  public void requestQuota(RequestQuota request) {
    quotas.accept(request);
  }

  @Override
  public void reportRefusals(RefusalReport report) {
    requests().refusals().accept(report);
  }

  @Override
  public CompletableFuture<Rows> read(int group, ReadRows request) {
    return reads.read(group, request);
  }

  @Override
  public CompletableFuture<ReplicaStatus> status(int group, ReplicaStatusRequest request) {
    return reads.status(group, request);
  }

  @Override
  public CompletableFuture<AnswerFrame> checksum(int group, long token) {
    if (group < 0 || group >= checksums.size()) {
      return CompletableFuture.failedFuture(
          new IllegalArgumentException("this node has not opened group " + group));
    }
    return checksums.get(group).of(token);
  }
}
