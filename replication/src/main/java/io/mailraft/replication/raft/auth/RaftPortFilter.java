package io.mailraft.replication.raft.auth;

import io.mailraft.replication.raft.ratis.CheckedCall;
import io.mailraft.replication.raft.ratis.LogAppenders;
import io.mailraft.replication.raft.ratis.RaftPort;
import io.mailraft.replication.raft.ratis.UnappliedBacklog;
import io.mailraft.replication.store.StoreException;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLException;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.grpc.GrpcUtil;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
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
 * <p>Requests that append entries pass the group's {@link UnappliedBacklog}.
 */
public final class RaftPortFilter {
  /** Methods that a node rejects while it must not vote. */
  private static final Set<String> MEMBER_METHODS = Set.of("requestVote", "startLeaderElection");

  private RaftPortFilter() {}

  /**
   * Returns the parameters of Ratis' server.
   *
   * @param tls returns the certificates, each time that the port is opened
   * @param authentication checks every call first
   * @param backlogs returns the backlog of the group with an id; empty if this node has no such
   *     group
   * @param appenders gets the log appenders of this server
   * @param isAcceptable returns false for an append request that must be rejected
   * @param abstains whether this node must neither vote nor become a candidate
   */
  public static Parameters parameters(
      RaftPort port,
      Supplier<Optional<PeerCertificates>> tls,
      UnaryOperator<NettyServerBuilder> services,
      PeerAuthentication authentication,
      Function<ByteString, Optional<UnappliedBacklog>> backlogs,
      LogAppenders appenders,
      Predicate<AppendEntriesRequestProto> isAcceptable,
      BooleanSupplier abstains) {
    Parameters parameters = new Parameters();
    parameters.put(RaftPort.PARAMETER, port, RaftPort.class);
    parameters.put(LogAppenders.PARAMETER, appenders, LogAppenders.class);
    GrpcConfigKeys.Server.setServicesCustomizer(
        parameters,
        (builder, _) ->
            services
                .apply(
                    forNewNodes(builder, tls.get(), authentication)
                        .intercept(new RequestFilter(backlogs, isAcceptable, abstains)))
                // gRPC calls the last interceptor first.
                .intercept(authentication));
    tls.get()
        .ifPresent(certificates -> GrpcConfigKeys.TLS.setConf(parameters, config(certificates)));
    return parameters;
  }

  /**
   * Lets new nodes connect without a certificate if the cluster issues them. {@link
   * PeerAuthentication} rejects all other calls over such connections. Ratis 3.3.1 has no option
   * for this.
   */
  private static NettyServerBuilder forNewNodes(
      NettyServerBuilder server,
      Optional<PeerCertificates> tls,
      PeerAuthentication authentication) {
    return tls.filter(PeerCertificates::issued)
        .map(certificates -> {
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

  /** Rejects votes while this node abstains, and installs the filter of append requests. */
  private record RequestFilter(
      Function<ByteString, Optional<UnappliedBacklog>> backlogs,
      Predicate<AppendEntriesRequestProto> isAcceptable,
      BooleanSupplier abstains)
      implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      String service = call.getMethodDescriptor().getServiceName();
      String lower = service == null ? "" : service.toLowerCase(Locale.ROOT);
      String method = String.valueOf(call.getMethodDescriptor().getBareMethodName());
      if (abstains.getAsBoolean()
          && lower.contains("raftserverprotocol")
          && MEMBER_METHODS.contains(method)) {
        call.close(
            Status.UNAVAILABLE.withDescription("this node lacks data and does not vote"),
            new Metadata());
        return new ServerCall.Listener<>() {};
      }
      ServerCall.Listener<Q> listener = next.startCall(call, headers);
      return method.equals("appendEntries")
          ? new AppendListener<>(listener, call, backlogs, isAcceptable)
          : listener;
    }
  }

  /** Forwards append requests as soon as there is room for their entries. */
  private static final class AppendListener<Q> extends CheckedCall<Q> {
    private final Function<ByteString, Optional<UnappliedBacklog>> backlogs;
    private final Predicate<AppendEntriesRequestProto> isAcceptable;

    AppendListener(
        ServerCall.Listener<Q> to,
        ServerCall<Q, ?> call,
        Function<ByteString, Optional<UnappliedBacklog>> backlogs,
        Predicate<AppendEntriesRequestProto> isAcceptable) {
      super(to, call);
      this.isAcceptable = isAcceptable;
      this.backlogs = backlogs;
    }

    @Override
    protected Optional<Status> fault(Q message) {
      if (!(message instanceof AppendEntriesRequestProto append)) {
        return Optional.empty();
      }
      if (!isAcceptable.test(append)) {
        return Optional.of(Status.UNAVAILABLE.withDescription("the replica is not open"));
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
      return Optional.empty();
    }
  }
}
