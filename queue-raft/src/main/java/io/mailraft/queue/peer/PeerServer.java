package io.mailraft.queue.peer;

import io.mailraft.api.link.Accepted;
import io.mailraft.api.link.AnswerFrame;
import io.mailraft.api.link.Attach;
import io.mailraft.api.link.CallFrame;
import io.mailraft.api.link.Refused;
import io.mailraft.api.log.ClaimDeliveries;
import io.mailraft.replication.raft.ApplyResult;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCallStreamObserver;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Server side of the streams between nodes. Passes calls to the {@link PeerService} of this node.
 */
public final class PeerServer {
  private static final Logger LOG = LoggerFactory.getLogger(PeerServer.class);

  private final String cluster;
  private final PeerService peer;
  private final CommitNotifier commitNotifier;

  /** Reports commits to other nodes. */
  @FunctionalInterface
  public interface CommitNotifier {
    /**
     * Reports to a node immediately that the log of a group is committed up to an index. Must not
     * block.
     *
     * @param node id of the node
     */
    void notifyCommit(String node, int group, long index);
  }

  /**
   * @param commitNotifier reports commits to nodes that get claims, because they read the messages
   *     from their own replicas
   */
  public PeerServer(String cluster, PeerService peer, CommitNotifier commitNotifier) {
    this.cluster = cluster;
    this.peer = peer;
    this.commitNotifier = commitNotifier;
  }

  /** Returns the gRPC service for the Raft port. */
  public ServerServiceDefinition definition() {
    return ServerServiceDefinition.builder(PeerProtocol.SERVICE)
        .addMethod(PeerProtocol.OPEN, ServerCalls.asyncBidiStreamingCall(Stream::new))
        .build();
  }

  /**
   * Stream of one node. gRPC delivers its calls in order. Replies come from any thread and take the
   * lock.
   */
  private final class Stream implements StreamObserver<CallFrame> {
    private final StreamObserver<AnswerFrame> out;
    private final Map<Integer, Subscription> subscriptions = new HashMap<>();
    private Optional<String> caller = Optional.empty();
    private boolean writable = true;

    /**
     * Subscription of the caller to the claims of one shard.
     *
     * @param call id of the call that opened the subscription, which later frames contain
     */
    private record Subscription(
        long call, CompletableFuture<PeerService.ClaimSubscription> subscription) {
      void close() {
        var _ = subscription.thenAccept(PeerService.ClaimSubscription::close);
      }
    }

    Stream(StreamObserver<AnswerFrame> out) {
      this.out = out;
      if (out instanceof ServerCallStreamObserver<AnswerFrame> call) {
        // Without a handler, a write to a stream that was just lost would throw an exception,
        // possibly on the thread that applies the log.
        call.setOnCancelHandler(this::lost);
      }
    }

    @Override
    public void onNext(CallFrame frame) {
      if (frame.getBodyCase() == CallFrame.BodyCase.HELLO) {
        hello(frame);
        return;
      }
      if (caller.isEmpty()) {
        closeWith(
            Status.FAILED_PRECONDITION.withDescription(
                "the first frame of a stream must be Hello"));
        return;
      }
      int group = frame.getGroup();
      switch (frame.getBodyCase()) {
        case PROPOSE ->
            reply(frame, peer.propose(group, frame.getPropose()).thenApply(this::toReply));
        case ATTACH -> attach(frame);
        case CREDIT -> {
          Subscription current = subscriptions.get(group);
          if (current != null && current.call() == frame.getCall()) {
            var _ =
                current
                    .subscription()
                    .thenAccept(open ->
                        open.credit(
                            frame.getCredit().getWantedMap(), frame.getCredit().getLimitsList()));
          }
        }
        case EXPLAIN ->
            reply(
                frame,
                peer.explain(frame.getExplain())
                    .thenApply(explained -> AnswerFrame.newBuilder().setExplained(explained)));
        case ASK ->
            reply(
                frame,
                peer.ask(frame.getAsk())
                    .thenApply(answer -> AnswerFrame.newBuilder().setAnswered(answer)));
        case READ ->
            reply(
                frame,
                peer.read(group, frame.getRead())
                    .thenApply(rows -> AnswerFrame.newBuilder().setRows(rows)));
        case STATUS ->
            reply(
                frame,
                peer.status(group, frame.getStatus())
                    .thenApply(status -> AnswerFrame.newBuilder().setStatus(status)));
        case REQUEST_SLOTS -> peer.requestSlots(frame.getRequestSlots());
        case REQUEST_QUOTA -> peer.requestQuota(frame.getRequestQuota());
        case REFUSALS -> peer.reportRefusals(frame.getRefusals());
        case CHECKSUM ->
            reply(
                frame,
                peer.checksum(group, frame.getChecksum().getToken())
                    .thenApply(AnswerFrame::toBuilder));
        case HELLO, BODY_NOT_SET ->
            reply(
                frame,
                CompletableFuture.failedFuture(new IllegalArgumentException("unknown call type")));
      }
    }

    private void hello(CallFrame frame) {
      if (!frame.getHello().getCluster().equals(cluster)) {
        LOG.warn(
            "rejected call of another cluster node={} cluster={} expected={}",
            frame.getHello().getNode(),
            frame.getHello().getCluster(),
            cluster);
        closeWith(
            Status.PERMISSION_DENIED.withDescription("this node belongs to cluster " + cluster));
        return;
      }
      caller = Optional.of(frame.getHello().getNode());
    }

    private void attach(CallFrame frame) {
      int group = frame.getGroup();
      Attach request = frame.getAttach();
      Subscription previous = subscriptions.remove(group);
      if (previous != null) {
        previous.close();
      }
      CompletableFuture<PeerService.ClaimSubscription> subscription =
          peer.subscribe(
              group,
              request,
              new PeerService.ClaimListener() {
                @Override
                public void claims(ClaimDeliveries claims, long index) {
                  emit(
                      AnswerFrame.newBuilder()
                          .setCall(frame.getCall())
                          .setGroup(group)
                          .setClaims(claims)
                          .setIndex(index)
                          .build());
                  caller.ifPresent(node -> commitNotifier.notifyCommit(node, group, index));
                }

                @Override
                public void lost() {
                  emit(
                      AnswerFrame.newBuilder()
                          .setCall(frame.getCall())
                          .setGroup(group)
                          .setRefused(Refused.newBuilder().setReason(Refused.Reason.NOT_LEADER))
                          .build());
                }
              });
      subscriptions.put(group, new Subscription(frame.getCall(), subscription));
      reply(
          frame,
          subscription.thenApply(
              open -> AnswerFrame.newBuilder().setAccepted(Accepted.getDefaultInstance())));
    }

    private AnswerFrame.Builder toReply(ApplyResult result) {
      return switch (result) {
        case ApplyResult.Accepted(long index, long value) ->
            AnswerFrame.newBuilder()
                .setIndex(index)
                .setAccepted(Accepted.newBuilder().setValue(value));
        case ApplyResult.Refused(long index, Refused.Reason reason, String detail) ->
            // The index distinguishes a rejection by the state machine from one by this node.
            AnswerFrame.newBuilder()
                .setIndex(index)
                .setRefused(Refused.newBuilder().setReason(reason).setDetail(detail));
      };
    }

    private void reply(CallFrame frame, CompletableFuture<AnswerFrame.Builder> reply) {
      var _ =
          reply.handle((value, error) -> {
            AnswerFrame.Builder out =
                error == null
                    ? value
                    : AnswerFrame.newBuilder().setRefused(ErrorMapping.toFrame(error));
            emit(out.setCall(frame.getCall()).setGroup(frame.getGroup()).build());
            return null;
          });
    }

    private synchronized void emit(AnswerFrame frame) {
      if (writable) {
        try {
          out.onNext(frame);
        } catch (RuntimeException e) {
          // The stream has ended. gRPC reports that on another thread.
          writable = false;
          LOG.debug("cannot write to the stream of a node node={}", caller.orElse("?"), e);
        }
      }
    }

    private synchronized void lost() {
      writable = false;
    }

    private void closeWith(Status status) {
      synchronized (this) {
        if (writable) {
          writable = false;
          out.onError(status.asRuntimeException());
        }
      }
      closeSubscriptions();
    }

    private void closeSubscriptions() {
      subscriptions.values().forEach(Subscription::close);
      subscriptions.clear();
    }

    @Override
    public void onError(Throwable error) {
      LOG.debug(
          "stream of a node ended node={} error=\"{}\"", caller.orElse("?"), error.toString());
      lost();
      closeSubscriptions();
    }

    @Override
    public void onCompleted() {
      synchronized (this) {
        if (writable) {
          writable = false;
          out.onCompleted();
        }
      }
      closeSubscriptions();
    }
  }
}
