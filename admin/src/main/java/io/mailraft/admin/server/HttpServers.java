package io.mailraft.admin.server;

import com.linecorp.armeria.common.CommonPools;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;
import io.grpc.ServerServiceDefinition;
import io.mailraft.admin.console.ConsoleFiles;
import io.mailraft.config.node.AdminConfig;
import io.mailraft.config.node.HttpConfig;
import io.mailraft.config.node.MetricsConfig;
import io.mailraft.config.node.UnsubscribeListenerConfig;
import io.mailraft.config.value.BindErrors;
import io.mailraft.config.value.HostPort;
import io.mailraft.ingress.http.JsonErrorHandler;
import io.mailraft.ingress.http.SessionCalls;
import io.mailraft.security.auth.ClientConnection;
import io.mailraft.security.auth.ListenerSecurity;
import io.mailraft.security.auth.TlsIdentity;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The HTTP listener, the admin listener, and the listeners for metrics and unsubscriptions of a
 * node.
 */
public final class HttpServers implements AutoCloseable {

  /** Threads for blocking responses of one listener. */
  private static final int BLOCKING_THREADS_MAX = 64;

  private final Map<Channel, ClientConnection> clients = new ConcurrentHashMap<>();
  private final Server http;
  private final Server admin;
  private final PrometheusMeterRegistry metrics;
  private final NodeHealth health;
  private final List<Server> optional = new CopyOnWriteArrayList<>();

  /**
   * Binds both listeners.
   *
   * @param token token that clients of the admin listener must send
   * @param health state of the node for health checks
   * @param security authentication and TLS of the HTTP listener
   * @param routes adds further calls to the HTTP listener
   * @throws IOException if an address cannot be bound; the message names it
   * @throws IllegalArgumentException if a listener beyond loopback has no access control;
   *     validation of the settings normally reports this earlier, with the line
   */
  public HttpServers(
      HttpConfig httpConfig,
      AdminConfig adminConfig,
      List<ServerServiceDefinition> adminServices,
      AdminToken token,
      PrometheusMeterRegistry metrics,
      NodeHealth health,
      ListenerSecurity security,
      Consumer<ServerBuilder> routes)
      throws IOException {
    HttpListener listener = new HttpListener(httpConfig, security);
    requireRestricted("HTTP", httpConfig.listen(), listener.isRestricted());
    requireRestricted("admin", adminConfig.listen(), false);
    this.http = listener.server(metrics, health, routes.andThen(this::trackClients));
    this.metrics = metrics;
    this.health = health;
    this.admin = AdminListener.server(adminConfig, adminServices, token, health::unready);
    try {
      start(http, httpConfig.listen(), "http.listen");
      start(admin, adminConfig.listen(), "admin.listen");
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  /**
   * Binds the listener for metrics and health checks.
   *
   * @throws IOException if the address cannot be bound; the message names it
   */
  public void openMetrics(MetricsConfig config) throws IOException {
    Server server = new HttpListener(config).server(metrics, health, this::trackClients);
    optional.add(server);
    start(server, config.listen(), "metrics.listen");
  }

  /**
   * Binds the listener for the web console and the admin API. The parameters are as for the HTTP
   * listener.
   *
   * @throws IOException if the address cannot be bound; the message names it
   */
  public void openConsole(
      HttpConfig config, ListenerSecurity security, Consumer<ServerBuilder> routes)
      throws IOException {
    Server server =
        new HttpListener(config, security)
            .server(metrics, health, routes.andThen(this::trackClients));
    optional.add(server);
    start(server, config.listen(), "consoleListener.listen");
  }

  /** Keeps the web console, the admin API and all logins of operators off a listener. */
  public static void excludeOperators(ServerBuilder server) {
    server.decorator((delegate, context, request) -> {
      String path = context.path();
      if (ConsoleFiles.contains(context)
          || path.startsWith("/v1/admin/")
          || path.startsWith(SessionCalls.PATH)) {
        return JsonErrorHandler.respond(
            path, HttpStatus.NOT_FOUND, "this port serves only the APIs for senders");
      }
      context.setAttr(HttpListener.SENDERS_ONLY, true);
      return delegate.serve(context, request);
    });
  }

  /**
   * Binds the public listener for unsubscriptions.
   *
   * @param service answers all requests
   * @throws IOException if the address cannot be bound; the message names it
   */
  public void openUnsubscribe(
      UnsubscribeListenerConfig config, Optional<TlsIdentity> identity, HttpService service)
      throws IOException {
    Server server = new HttpListener(config, identity).publicServer(service, this::trackClients);
    optional.add(server);
    start(server, config.listen(), "unsubscribeListener.listen");
  }

  void trackClients(ServerBuilder server) {
    server.childChannelPipelineCustomizer(pipeline -> {
      Channel channel = pipeline.channel();
      if (channel.remoteAddress() instanceof InetSocketAddress remote) {
        clients.put(channel, new ClientConnection(remote.getAddress(), () -> abort(pipeline)));
        channel.closeFuture().addListener(_ -> clients.remove(channel));
      }
    });
  }

  /** Skips the handlers of HTTP/2 and TLS, which would wait until the client reads. */
  private static void abort(ChannelPipeline pipeline) {
    ChannelHandlerContext first = pipeline.firstContext();
    if (first != null) {
      var _ = first.close();
    }
  }

  /** Returns the open connections, except those of the admin listener. */
  public Stream<ClientConnection> clients() {
    return clients.values().stream();
  }

  private static void requireRestricted(String name, HostPort listen, boolean restricted) {
    if (!listen.isLoopback() && !restricted) {
      throw new IllegalArgumentException(
          "the "
              + name
              + " listener at "
              + listen
              + " is not on loopback and has no access control; use a loopback address, or for HTTP"
              + " set http.allow or require accounts");
    }
  }

  static void start(Server server, HostPort address, String setting) throws IOException {
    try {
      server.start().join();
    } catch (CompletionException e) {
      throw BindErrors.describe(address, setting, e.getCause() == null ? e : e.getCause());
    }
  }

  /**
   * Returns an executor of virtual threads for responses that wait for a disk or for other nodes.
   */
  static ScheduledExecutorService blockingExecutor(String name) {
    return Executors.newScheduledThreadPool(
        BLOCKING_THREADS_MAX, Thread.ofVirtual().name(name, 0).factory());
  }

  /** Returns the event loops of all listeners, for checks that they run. */
  public static List<Executor> eventLoops() {
    List<Executor> all = new ArrayList<>();
    CommonPools.workerGroup().forEach(all::add);
    return all;
  }

  /** Returns a response with one line of plain text. */
  static HttpResponse text(HttpStatus status, String text) {
    return HttpResponse.of(status, MediaType.PLAIN_TEXT_UTF_8, text + "\n");
  }

  /** Returns the bound port of the HTTP listener. */
  public int httpPort() {
    return port(http);
  }

  /** Returns the number of open connections of the HTTP listener. */
  public int connections() {
    return http.numConnections();
  }

  /** Returns the bound port of the admin listener. */
  public int adminPort() {
    return port(admin);
  }

  /**
   * Returns the bound port. {@code Server.activeLocalPort} does not work here: it finds only ports
   * on loopback or on all addresses.
   */
  private static int port(Server server) {
    return Optional.ofNullable(server.activePort())
        .map(bound -> bound.localAddress().getPort())
        .orElseThrow(() -> new IllegalStateException("the listener is not open"));
  }

  /** Starts to close all listeners. */
  public CompletableFuture<Void> closeAsync() {
    return CompletableFuture.allOf(
        Stream.concat(Stream.of(http, admin), optional.stream())
            .map(Server::closeAsync)
            .toArray(CompletableFuture<?>[]::new));
  }

  @Override
  public void close() {
    closeAsync().join();
  }
}
