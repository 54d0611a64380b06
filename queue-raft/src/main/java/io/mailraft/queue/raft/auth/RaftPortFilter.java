package io.mailraft.queue.raft.auth;

import io.mailraft.queue.raft.ratis.CheckedCall;
import io.mailraft.queue.raft.ratis.LogAppenders;
import io.mailraft.queue.raft.ratis.LogVerifier;
import io.mailraft.queue.raft.ratis.UnappliedBacklog;
import io.mailraft.queue.store.StoreException;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLException;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.grpc.GrpcUtil;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcSslContexts;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.ClientAuth;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.OpenSslServerSessionContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContextBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;

/**
 * TLS of the Raft port, and filters for requests that {@link PeerAuthentication} accepted.
 *
 * <p>Requests that append entries pass the group's {@link UnappliedBacklog} and {@link
 * #limitCommitIndex}. Replies to vote requests pass {@link #withoutEmptyLog}.
 */
public final class RaftPortFilter {
  /** Methods that a node rejects while it catches up. */
  private static final Set<String> MEMBER_METHODS = Set.of("requestVote", "startLeaderElection");

  private RaftPortFilter() {}

  /**
   * Returns the parameters of Ratis' server.
   *
   * @param authentication checks every call first
   * @param backlogs returns the backlog of the group with an id; empty if this node has no such
   *     group
   * @param starting whether a group with this id is being opened
   * @param appenders gets the log appenders of this server
   * @param catchingUp whether this node must neither vote nor become a candidate
   */
  public static Parameters parameters(
      Optional<PeerCertificates> tls,
      UnaryOperator<NettyServerBuilder> services,
      PeerAuthentication authentication,
      Function<ByteString, Optional<UnappliedBacklog>> backlogs,
      Predicate<ByteString> starting,
      LogAppenders appenders,
      boolean catchingUp) {
    Parameters parameters = new Parameters();
    parameters.put(LogAppenders.PARAMETER, appenders, LogAppenders.class);
    GrpcConfigKeys.Server.setServicesCustomizer(
        parameters,
        (builder, _) ->
            services
                .apply(
                    forNewNodes(builder, tls, authentication)
                        .intercept(new RequestFilter(backlogs, starting, catchingUp)))
                // gRPC calls the last interceptor first.
                .intercept(authentication));
    tls.ifPresent(certificates -> GrpcConfigKeys.TLS.setConf(parameters, config(certificates)));
    return parameters;
  }

  /**
   * Lets new nodes connect without a certificate if the cluster issues them. {@link
   * PeerAuthentication} rejects all other calls over such connections. Ratis 3.3.0 has no option
   * for this.
   */
  private static NettyServerBuilder forNewNodes(
      NettyServerBuilder server,
      Optional<PeerCertificates> tls,
      PeerAuthentication authentication) {
    return tls.filter(PeerCertificates::issued)
        .map(
            certificates -> {
              SslContext context = serverTls(certificates);
              authentication.use((OpenSslServerSessionContext) context.sessionContext());
              return server.sslContext(context);
            })
        .orElse(server);
  }

  private static SslContext serverTls(PeerCertificates certificates) {
    try {
      return GrpcSslContexts.configure(
              SslContextBuilder.forServer(certificates.keyManager())
                  .trustManager(certificates.trustManager())
                  .clientAuth(ClientAuth.OPTIONAL),
              SslProvider.OPENSSL)
          .build();
    } catch (SSLException e) {
      throw new StoreException("cannot use the certificates of this node: " + e.getMessage(), e);
    }
  }

  private static GrpcTlsConfig config(PeerCertificates certificates) {
    return new GrpcTlsConfig(certificates.keyManager(), certificates.trustManager(), true);
  }

  /**
   * Returns the TLS settings for connections to the Raft ports of other nodes; empty without TLS.
   */
  public static Optional<SslContext> clientTls(Optional<PeerCertificates> tls) {
    return tls.map(certificates -> GrpcUtil.buildSslContextForClient(config(certificates)));
  }

  /** Rejects votes while this node catches up, and installs the filters of requests and replies. */
  private record RequestFilter(
      Function<ByteString, Optional<UnappliedBacklog>> backlogs,
      Predicate<ByteString> starting,
      boolean catchingUp)
      implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      String service = call.getMethodDescriptor().getServiceName();
      String lower = service == null ? "" : service.toLowerCase(Locale.ROOT);
      String method = String.valueOf(call.getMethodDescriptor().getBareMethodName());
      if (catchingUp && lower.contains("raftserverprotocol") && MEMBER_METHODS.contains(method)) {
        call.close(
            Status.UNAVAILABLE.withDescription("this node is catching up and does not vote"),
            new Metadata());
        return new ServerCall.Listener<>() {};
      }
      ServerCall.Listener<Q> listener =
          next.startCall(method.equals("requestVote") ? new VoteReplyCall<>(call) : call, headers);
      return switch (method) {
        case "appendEntries" -> new AppendListener<>(listener, backlogs);
        case "installSnapshot" -> new SnapshotListener<>(listener, call, starting);
        default -> listener;
      };
    }
  }

  /**
   * Rejects snapshots for a group that is being opened.
   *
   * <p>Ratis 3.3.0 rejects only append requests during that time. A snapshot makes it a follower
   * twice, and the start fails with "previous != null".
   */
  private static final class SnapshotListener<Q> extends CheckedCall<Q> {
    private final Predicate<ByteString> starting;

    SnapshotListener(
        ServerCall.Listener<Q> to, ServerCall<Q, ?> call, Predicate<ByteString> starting) {
      super(to, call);
      this.starting = starting;
    }

    @Override
    protected Optional<Status> fault(Q request) {
      return request instanceof InstallSnapshotRequestProto install
              && starting.test(install.getServerRequest().getRaftGroupId().getId())
          ? Optional.of(Status.UNAVAILABLE.withDescription("the group is being opened; try again"))
          : Optional.empty();
    }
  }

  /**
   * Forwards append requests with {@link #limitCommitIndex} applied, as soon as there is room for
   * their entries.
   */
  private static final class AppendListener<Q> extends SimpleForwardingServerCallListener<Q> {
    private final Function<ByteString, Optional<UnappliedBacklog>> backlogs;

    AppendListener(
        ServerCall.Listener<Q> to, Function<ByteString, Optional<UnappliedBacklog>> backlogs) {
      super(to);
      this.backlogs = backlogs;
    }

    @Override
    @SuppressWarnings("unchecked") // An append request stays an append request.
    public void onMessage(Q message) {
      if (!(message instanceof AppendEntriesRequestProto append)) {
        super.onMessage(message);
        return;
      }
      Optional<UnappliedBacklog> backlog =
          backlogs.apply(append.getServerRequest().getRaftGroupId().getId());
      if (backlog.isPresent()) {
        try {
          backlog.get().awaitRoom(append);
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
        }
      }
      super.onMessage((Q) limitCommitIndex(append));
    }
  }

  /**
   * Limits the leader's commit index in a request to entries that the request contains or follows.
   *
   * <p>A follower may commit only entries that it knows to be the leader's: those up to the entry
   * before the request, whose term it has compared, and those in the request (Raft, figure 2, rule
   * 5 of AppendEntries). A heartbeat has no previous entry while entries are in progress. Ratis
   * 3.3.0 treats such a request as if it followed entry 0. So a follower commits its own entry 0,
   * from any leader, or one entry more than it has received. If that entry came from a leader
   * without a majority, the replica is stuck permanently, or applies an entry that no majority
   * agreed on.
   */
  public static AppendEntriesRequestProto limitCommitIndex(AppendEntriesRequestProto append) {
    if (append.hasPreviousLog()) {
      return append;
    }
    int entries = append.getEntriesCount();
    long last =
        entries == 0 ? RaftLog.INVALID_LOG_INDEX : append.getEntries(entries - 1).getIndex();
    return append.toBuilder().setLeaderCommit(Math.min(append.getLeaderCommit(), last)).build();
  }

  /** Sends votes with {@link #withoutEmptyLog} applied. */
  private static final class VoteReplyCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
    VoteReplyCall(ServerCall<Q, A> to) {
      super(to);
    }

    @Override
    @SuppressWarnings("unchecked") // A vote stays a vote.
    public void sendMessage(A message) {
      super.sendMessage(
          message instanceof RequestVoteReplyProto vote ? (A) withoutEmptyLog(vote) : message);
    }
  }

  /**
   * Removes the last log entry from a vote if the log of the voter is empty, so that the vote
   * counts.
   *
   * <p>In Ratis 3.3.0, a candidate that has committed an entry ignores votes of nodes that report
   * an empty log, because their disk may have been emptied. But the voter can also be a member that
   * has not received an entry yet, because its group has just been opened. If the leader stops at
   * that moment, the only node that could follow it is not elected until the old leader is back.
   * Here, a node with an emptied disk does not vote at all ({@code StorageRegistration}, {@link
   * LogVerifier}), so this vote is valid (Raft, 5.4.1). Ratis counts votes without a last log
   * entry, because its earlier versions send none.
   */
  public static RequestVoteReplyProto withoutEmptyLog(RequestVoteReplyProto vote) {
    return vote.hasLastEntry() && vote.getLastEntry().getTerm() == 0
        ? vote.toBuilder().clearLastEntry().build()
        : vote;
  }
}
