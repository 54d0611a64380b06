package io.mailraft.admin.server;

import com.linecorp.armeria.common.ExchangeType;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.grpc.GrpcSerializationFormats;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.RoutingContext;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.SimpleDecoratingHttpService;
import com.linecorp.armeria.server.grpc.GrpcService;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import io.mailraft.config.node.AdminConfig;
import io.mailraft.http.connection.Disconnect;
import io.mailraft.http.connection.GuardedServers;
import io.mailraft.ingress.http.LocalHostGuard;
import io.mailraft.runtime.limit.UnauthenticatedConnections;
import io.netty.channel.Channel;
import java.net.SocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Server of the admin listener: gRPC for clients on this machine that have the token. */
final class AdminListener {
  /** Response to clients without the token, in the format that gRPC clients understand. */
  private static final ResponseHeaders UNAUTHENTICATED =
      ResponseHeaders.builder(HttpStatus.UNAUTHORIZED)
          .contentType(MediaType.parse("application/grpc"))
          .add("grpc-status", String.valueOf(Status.Code.UNAUTHENTICATED.value()))
          .add("grpc-message", "the admin port requires the token of this node")
          // Clients of streaming calls accept a status without messages only in the last headers.
          .endOfStream(true)
          .build();

  private static final int UNAUTHENTICATED_CONNECTIONS_MAX = 64;

  private AdminListener() {}

  /** Without this, the server would collect the body of a call before the token is checked. */
  private static final class Streamed extends SimpleDecoratingHttpService {
    Streamed(HttpService delegate) {
      super(delegate);
    }

    @Override
    public ExchangeType exchangeType(RoutingContext context) {
      return ExchangeType.BIDI_STREAMING;
    }

    @Override
    public HttpResponse serve(ServiceRequestContext context, HttpRequest request) throws Exception {
      return unwrap().serve(context, request);
    }
  }

  /**
   * Builds the server without starting it.
   *
   * @param token token that every client must send
   * @param unready returns why the node cannot accept mail; empty if it can
   */
  static Server server(
      AdminConfig config,
      List<ServerServiceDefinition> services,
      AdminToken token,
      Supplier<Optional<String>> unready) {
    UnauthenticatedConnections connections =
        new UnauthenticatedConnections(UNAUTHENTICATED_CONNECTIONS_MAX);
    return GuardedServers.forLoopback(pipeline -> limit(connections, pipeline.channel()))
        .http(config.listen().toSocketAddress())
        .service(
            GrpcService.builder()
                .addServiceDefinitions(services)
                .addService(new HealthService(names(services), unready))
                .addService(ProtoReflectionServiceV1.newInstance())
                // Excludes gRPC-Web and JSON, which web pages can send.
                .supportedSerializationFormats(GrpcSerializationFormats.PROTO)
                .useBlockingTaskExecutor(true)
                .build(),
            Streamed::new)
        .decorator((delegate, context, request) -> {
          if (!token.matches(request.headers().get(HttpHeaderNames.AUTHORIZATION))) {
            return HttpResponse.of(UNAUTHENTICATED);
          }
          connections.onAuthenticated(context.remoteAddress());
          return delegate.serve(context, request);
        })
        .decorator(AdminListener::onlyHttp2)
        .decorator(new LocalHostGuard())
        .blockingTaskExecutor(HttpServers.blockingExecutor("admin-"), true)
        .build();
  }

  private static Set<String> names(List<ServerServiceDefinition> services) {
    return services.stream()
        .map(service -> service.getServiceDescriptor().getName())
        .collect(Collectors.toUnmodifiableSet());
  }

  private static void limit(UnauthenticatedConnections connections, Channel channel) {
    SocketAddress client = channel.remoteAddress();
    if (client == null) {
      return; // The client has disconnected.
    }
    Runnable close = () -> Disconnect.soon(channel);
    connections.add(client, close);
    channel.closeFuture().addListener(_ -> connections.onClosed(client, close));
  }

  /**
   * Rejects HTTP/1. Browsers do not use HTTP/2 without TLS, so web pages cannot call the listener.
   */
  private static HttpResponse onlyHttp2(
      HttpService delegate, ServiceRequestContext context, HttpRequest request) throws Exception {
    return context.sessionProtocol().isMultiplex()
        ? delegate.serve(context, request)
        : HttpServers.text(
            HttpStatus.HTTP_VERSION_NOT_SUPPORTED, "this listener accepts only gRPC over HTTP/2");
  }
}
