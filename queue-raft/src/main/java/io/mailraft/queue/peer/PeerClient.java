package io.mailraft.queue.peer;

import io.mailraft.api.actions.RefusalReport;
import io.mailraft.api.link.AnswerFrame;
import io.mailraft.api.link.Attach;
import io.mailraft.api.link.CallFrame;
import io.mailraft.api.link.ChecksumRequest;
import io.mailraft.api.link.Credit;
import io.mailraft.api.link.DomainLimit;
import io.mailraft.api.link.Explain;
import io.mailraft.api.link.Explained;
import io.mailraft.api.link.Hello;
import io.mailraft.api.link.NodeAnswer;
import io.mailraft.api.link.NodeQuestion;
import io.mailraft.api.link.ReadRows;
import io.mailraft.api.link.ReplicaStatus;
import io.mailraft.api.link.ReplicaStatusRequest;
import io.mailraft.api.link.RequestQuota;
import io.mailraft.api.link.RequestSlots;
import io.mailraft.api.link.Rows;
import io.mailraft.api.log.Record;
import io.mailraft.config.value.HostPort;
import io.mailraft.replication.raft.ApplyResult;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ConnectivityState;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelOption;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Client side of the streams to one other node. The first call opens a stream. If the stream
 * breaks, the next call opens a new one. Thread-safe.
 *
 * <p>The streams use the Raft port, so that a node has one address and one TLS configuration. The
 * client of Ratis cannot replace them, because it cannot push claims.
 */
public final class PeerClient implements PeerService, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PeerClient.class);

  /** Time without a message after which gRPC checks the connection. gRPC allows no shorter time. */
  public static final Duration KEEP_ALIVE = Duration.ofSeconds(10);

  private static final Duration KEEP_ALIVE_TIMEOUT = Duration.ofSeconds(2);

  /** TCP repeats a lost SYN at growing intervals, so a new attempt finds a repaired link sooner. */
  private static final int CONNECT_TIMEOUT_MILLIS = 4_000;

  private final String self;
  private final String cluster;
  private final String peer;
  private final HostPort address;
  private final ManagedChannel channel;
  private final Map<Purpose, Stream> current = new EnumMap<>(Purpose.class);
  private volatile OptionalLong answeredNanos = OptionalLong.empty();
  private boolean closed;

  /** Purpose of a stream. Content would delay claims and proposals on the same stream. */
  private enum Purpose {
    CALLS,
    READS
  }

  /**
   * @param self id of this node
   * @param peer id of the other node
   * @param address Raft address of the other node
   * @param tls certificates for mutual TLS; plain text if empty
   */
  public PeerClient(
      String self, String cluster, String peer, HostPort address, Optional<SslContext> tls) {
    this.self = self;
    this.cluster = cluster;
    this.peer = peer;
    this.address = address;
    NettyChannelBuilder builder =
        NettyChannelBuilder.forAddress(address.host(), address.port())
            .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
            .maxInboundMessageSize(PeerProtocol.FRAME_BYTES_MAX)
            // Without keep-alive, callers would wait permanently for a frozen peer.
            .keepAliveTime(KEEP_ALIVE.toSeconds(), TimeUnit.SECONDS)
            .keepAliveTimeout(KEEP_ALIVE_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    this.channel =
        tls.map(context -> builder.sslContext(context).useTransportSecurity())
            .orElseGet(builder::usePlaintext)
            .build();
  }

  @Override
  public CompletableFuture<ApplyResult> propose(int group, Record record) {
    return call(CallFrame.newBuilder().setGroup(group).setPropose(record))
        .thenCompose(frame ->
            switch (frame.getBodyCase()) {
              case ACCEPTED ->
                  CompletableFuture.completedFuture(
                      new ApplyResult.Accepted(frame.getIndex(), frame.getAccepted().getValue()));
              case REFUSED ->
                  frame.getIndex() > 0
                      ? CompletableFuture.completedFuture(
                          new ApplyResult.Refused(
                              frame.getIndex(),
                              frame.getRefused().getReason(),
                              frame.getRefused().getDetail()))
                      : CompletableFuture.failedFuture(toError(group, frame));
              case CLAIMS, CHECKSUM, EXPLAINED, ANSWERED, ROWS, STATUS, BODY_NOT_SET ->
                  CompletableFuture.failedFuture(unexpected(frame));
            });
  }

  @Override
  public CompletableFuture<ClaimSubscription> subscribe(
      int group, Attach request, ClaimListener listener) {
    Stream stream;
    try {
      stream = open();
    } catch (PeerException e) {
      return CompletableFuture.failedFuture(e);
    }
    return stream
        .call(CallFrame.newBuilder().setGroup(group).setAttach(request), Optional.of(listener))
        .thenCompose(frame ->
            frame.getBodyCase() == AnswerFrame.BodyCase.ACCEPTED
                ? CompletableFuture.completedFuture(
                    stream.subscription(group, request, frame.getCall()))
                : CompletableFuture.failedFuture(toError(group, frame)));
  }

  @Override
  public CompletableFuture<AnswerFrame> checksum(int group, long token) {
    return call(CallFrame.newBuilder()
            .setGroup(group)
            .setChecksum(ChecksumRequest.newBuilder().setToken(token)))
        .thenCompose(frame ->
            frame.getBodyCase() == AnswerFrame.BodyCase.CHECKSUM
                ? CompletableFuture.completedFuture(frame)
                : CompletableFuture.failedFuture(toError(group, frame)));
  }

  @Override
  public CompletableFuture<Explained> explain(Explain request) {
    return call(CallFrame.newBuilder().setExplain(request))
        .thenCompose(frame ->
            frame.getBodyCase() == AnswerFrame.BodyCase.EXPLAINED
                ? CompletableFuture.completedFuture(frame.getExplained())
                : CompletableFuture.failedFuture(toError(0, frame)));
  }

  @Override
  public CompletableFuture<NodeAnswer> ask(NodeQuestion request) {
    return call(CallFrame.newBuilder().setAsk(request))
        .thenCompose(frame ->
            frame.getBodyCase() == AnswerFrame.BodyCase.ANSWERED
                ? CompletableFuture.completedFuture(frame.getAnswered())
                : CompletableFuture.failedFuture(toError(0, frame)));
  }

  @Override
  public CompletableFuture<Rows> read(int group, ReadRows request) {
    return call(Purpose.READS, CallFrame.newBuilder().setGroup(group).setRead(request))
        .thenCompose(frame ->
            frame.getBodyCase() == AnswerFrame.BodyCase.ROWS
                ? CompletableFuture.completedFuture(frame.getRows())
                : CompletableFuture.failedFuture(toError(group, frame)));
  }

  @Override
  public CompletableFuture<ReplicaStatus> status(int group, ReplicaStatusRequest request) {
    return call(Purpose.CALLS, CallFrame.newBuilder().setGroup(group).setStatus(request))
        .thenCompose(frame ->
            frame.getBodyCase() == AnswerFrame.BodyCase.STATUS
                ? CompletableFuture.completedFuture(frame.getStatus())
                : CompletableFuture.failedFuture(toError(group, frame)));
  }

  @Override
  public void requestSlots(RequestSlots asks) {
    try {
      open().send(CallFrame.newBuilder().setRequestSlots(asks));
    } catch (PeerException e) {
      LOG.debug("cannot request send permits node={} error=\"{}\"", peer, e.getMessage());
    }
  }

  @Override
  public void requestQuota(RequestQuota asks) {
    try {
      open().send(CallFrame.newBuilder().setRequestQuota(asks));
    } catch (PeerException e) {
      LOG.debug("cannot request quota units node={} error=\"{}\"", peer, e.getMessage());
    }
  }

  @Override
  public void reportRefusals(RefusalReport report) {
    try {
      open().send(CallFrame.newBuilder().setRefusals(report));
    } catch (PeerException e) {
      LOG.debug("cannot report refusals node={} error=\"{}\"", peer, e.getMessage());
    }
  }

  private Throwable toError(int group, AnswerFrame frame) {
    return frame.getBodyCase() == AnswerFrame.BodyCase.REFUSED
        ? ErrorMapping.toException("group " + group, frame.getRefused())
        : unexpected(frame);
  }

  private PeerException unexpected(AnswerFrame frame) {
    return new PeerException("unexpected reply from node " + peer + ": " + frame.getBodyCase());
  }

  private CompletableFuture<AnswerFrame> call(CallFrame.Builder frame) {
    return call(Purpose.CALLS, frame);
  }

  private CompletableFuture<AnswerFrame> call(Purpose purpose, CallFrame.Builder frame) {
    try {
      return open(purpose).call(frame, Optional.empty());
    } catch (PeerException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private Stream open() throws PeerException {
    return open(Purpose.CALLS);
  }

  private synchronized Stream open(Purpose purpose) throws PeerException {
    if (closed) {
      throw new PeerException("the connection to node " + peer + " is closed");
    }
    Stream stream = current.get(purpose);
    if (stream == null) {
      // Otherwise gRPC can wait up to two minutes until it tries an unreachable node again. The
      // callers have their own delays.
      channel.resetConnectBackoff();
      stream = new Stream();
      stream.start();
      current.put(purpose, stream);
    }
    return stream;
  }

  /**
   * Connects if there is no connection, without the increasing delays of gRPC. Called periodically,
   * so that {@link #isUnreachable} is up to date.
   */
  public void connect() {
    if (channel.getState(true) == ConnectivityState.TRANSIENT_FAILURE) {
      channel.resetConnectBackoff();
    }
  }

  /** Replaces an established connection. Its open calls fail. */
  public void reconnect() {
    List<Stream> old;
    synchronized (this) {
      if (!isConnected()) {
        return;
      }
      channel.enterIdle();
      old = List.copyOf(current.values());
    }
    old.forEach(stream -> stream.end(new PeerException("no answer from node " + peer)));
  }

  /** Returns the address that this client connects to. */
  public HostPort address() {
    return address;
  }

  /**
   * Returns the {@link System#nanoTime} at which the last answer has arrived; empty if none has
   * since a stream broke.
   */
  public OptionalLong answeredNanos() {
    return answeredNanos;
  }

  /** Returns whether there is a connection to the node. */
  public boolean isConnected() {
    return channel.getState(false) == ConnectivityState.READY;
  }

  /**
   * Returns whether the last attempt to connect to the node has failed. A frozen node counts as
   * reachable until it misses a keep-alive ping.
   */
  public boolean isUnreachable() {
    return channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE;
  }

  private synchronized void forget(Stream stream) {
    current.values().remove(stream);
    answeredNanos = OptionalLong.empty();
  }

  @Override
  public void close() {
    List<Stream> last;
    synchronized (this) {
      closed = true;
      last = List.copyOf(current.values());
      current.clear();
    }
    last.forEach(
        stream -> stream.end(new PeerException("the connection to node " + peer + " is closed")));
    channel.shutdownNow();
  }

  /** Stream from its opening to its end. */
  private final class Stream implements StreamObserver<AnswerFrame> {
    private final Map<Long, CompletableFuture<AnswerFrame>> pending = new HashMap<>();

    /**
     * Listeners by the call of their subscription, so that claims of an earlier subscription do not
     * go to a later one.
     */
    private final Map<Long, ClaimListener> listeners = new HashMap<>();

    private Optional<StreamObserver<CallFrame>> out = Optional.empty();
    private long lastCall;
    private boolean ended;

    void start() {
      StreamObserver<CallFrame> opened =
          ClientCalls.asyncBidiStreamingCall(
              channel.newCall(PeerProtocol.OPEN, CallOptions.DEFAULT), this);
      synchronized (this) {
        out = Optional.of(opened);
        opened.onNext(
            CallFrame.newBuilder()
                .setHello(Hello.newBuilder().setNode(self).setCluster(cluster))
                .build());
      }
    }

    CompletableFuture<AnswerFrame> call(CallFrame.Builder frame, Optional<ClaimListener> listener) {
      CompletableFuture<AnswerFrame> reply = new CompletableFuture<>();
      synchronized (this) {
        if (ended || out.isEmpty()) {
          return CompletableFuture.failedFuture(streamError(Optional.empty()));
        }
        long call = ++lastCall;
        pending.put(call, reply);
        listener.ifPresent(to -> listeners.put(call, to));
        out.get().onNext(frame.setCall(call).build());
      }
      return reply;
    }

    /** Sends a frame without a reply. */
    synchronized void send(CallFrame.Builder frame) {
      if (!ended && out.isPresent()) {
        out.get().onNext(frame.setCall(++lastCall).build());
      }
    }

    ClaimSubscription subscription(int group, Attach request, long call) {
      return new ClaimSubscription() {
        @Override
        public void credit(Map<String, Integer> wanted, List<DomainLimit> limits) {
          synchronized (Stream.this) {
            if (!ended && out.isPresent()) {
              out.get()
                  .onNext(
                      CallFrame.newBuilder()
                          .setCall(call)
                          .setGroup(group)
                          .setCredit(
                              Credit.newBuilder()
                                  .setNode(request.getNode())
                                  .setEpoch(request.getEpoch())
                                  .putAllWanted(wanted)
                                  .addAllLimits(limits))
                          .build());
            }
          }
        }

        @Override
        public void close() {
          synchronized (Stream.this) {
            listeners.remove(call);
          }
          credit(Map.of(), List.of());
        }
      };
    }

    @Override
    public void onNext(AnswerFrame frame) {
      answeredNanos = OptionalLong.of(System.nanoTime());
      CompletableFuture<AnswerFrame> reply = null;
      ClaimListener listener;
      synchronized (this) {
        // Claims can arrive before the reply to their subscription.
        if (frame.getBodyCase() != AnswerFrame.BodyCase.CLAIMS) {
          reply = pending.remove(frame.getCall());
        }
        listener = listeners.get(frame.getCall());
        if (frame.getBodyCase() == AnswerFrame.BodyCase.REFUSED) {
          listeners.remove(frame.getCall());
        }
      }
      if (reply != null) {
        reply.complete(frame);
      } else if (listener != null) {
        if (frame.getBodyCase() == AnswerFrame.BodyCase.CLAIMS) {
          listener.claims(frame.getClaims(), frame.getIndex());
        } else {
          listener.lost();
        }
      }
    }

    @Override
    public void onError(Throwable error) {
      LOG.debug("stream to a node failed node={} error=\"{}\"", peer, error.toString());
      end(streamError(Optional.of(error)));
    }

    @Override
    public void onCompleted() {
      end(streamError(Optional.empty()));
    }

    private PeerException streamError(Optional<Throwable> error) {
      String text = "connection to node " + peer + " lost";
      return error
          .map(cause -> new PeerException(text + ": " + cause.getMessage(), cause))
          .orElseGet(() -> new PeerException(text));
    }

    void end(PeerException reason) {
      Map<Long, CompletableFuture<AnswerFrame>> openCalls;
      Map<Long, ClaimListener> openListeners;
      Optional<StreamObserver<CallFrame>> stream;
      synchronized (this) {
        if (ended) {
          return;
        }
        ended = true;
        openCalls = Map.copyOf(pending);
        // The call of an unconfirmed subscription reports the error itself.
        listeners.keySet().removeAll(pending.keySet());
        openListeners = Map.copyOf(listeners);
        pending.clear();
        listeners.clear();
        stream = out;
      }
      forget(this);
      stream.ifPresent(open -> {
        try {
          open.onCompleted();
        } catch (IllegalStateException e) {
          LOG.trace("the stream to node {} was already closed", peer, e);
        }
      });
      openCalls.values().forEach(reply -> reply.completeExceptionally(reason));
      openListeners.values().forEach(ClaimListener::lost);
    }
  }
}
