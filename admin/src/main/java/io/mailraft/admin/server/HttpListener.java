package io.mailraft.admin.server;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.ClientAddressSource;
import com.linecorp.armeria.server.DecoratingHttpServiceFunction;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ProxiedAddresses;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServerTlsConfig;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.mailraft.admin.console.ConsoleFiles;
import io.mailraft.config.node.AccessRight;
import io.mailraft.config.node.HttpConfig;
import io.mailraft.config.node.MetricsConfig;
import io.mailraft.config.node.UnsubscribeListenerConfig;
import io.mailraft.config.value.Cidr;
import io.mailraft.http.connection.ConnectionAdmission;
import io.mailraft.http.connection.GuardedServers;
import io.mailraft.http.connection.OpenResponseLimit;
import io.mailraft.http.connection.SharedResponse;
import io.mailraft.http.server.ApiError;
import io.mailraft.http.server.RequestEnd;
import io.mailraft.ingress.http.HttpAuthenticator;
import io.mailraft.ingress.http.JsonErrorHandler;
import io.mailraft.ingress.http.LocalHostGuard;
import io.mailraft.ingress.http.OriginCheck;
import io.mailraft.runtime.memory.HeapShare;
import io.mailraft.security.account.Account;
import io.mailraft.security.auth.ListenerSecurity;
import io.mailraft.security.auth.TlsIdentity;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.netty.util.AttributeKey;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Server of the HTTP listener: access checks, health checks, metrics, and the registered API calls.
 * The listener for metrics is the same server without accounts, calls and the web console. The
 * listener for unsubscriptions shares only the limits on connections.
 */
final class HttpListener {
  private static final MediaType METRICS =
      MediaType.parse("text/plain; version=0.0.4; charset=utf-8");

  /** Set for the requests of a listener that operators must not use. */
  static final AttributeKey<Boolean> SENDERS_ONLY =
      AttributeKey.valueOf(HttpListener.class, "SENDERS_ONLY");

  private static final String ALIVE = "/healthz";
  private static final String READY = "/readyz";
  private static final String SCRAPE = "/metrics";

  /** Precedes the authentication, which would refuse the accounts that are not restored yet. */
  private static final ApiError RESTORING =
      new ApiError(
          HttpStatus.SERVICE_UNAVAILABLE,
          "ServiceUnavailable",
          "the service is being restored; try again later",
          Optional.empty(),
          Optional.of(Duration.ofSeconds(30)));

  /** On shutdown, the server closes after no request has arrived for this time. */
  private static final Duration QUIET = Duration.ofMillis(50);

  private static final Duration REQUESTS_GRACE = Duration.ofSeconds(3);

  private final HttpConfig config;
  private final ListenerSecurity security;

  /**
   * Whether authentication is the only access control, because accounts are required and no allow
   * list is set. Clients without an account then get only the status of {@code /healthz} and {@code
   * /readyz}, without reasons.
   */
  private final boolean accountsOnly;

  private final boolean metricsOnly;

  /** Creates the listener for metrics. If everyone can reach it, health checks name no reasons. */
  HttpListener(MetricsConfig metrics) {
    this.config = new HttpConfig(metrics.listen(), metrics.allow());
    this.security = ListenerSecurity.NONE;
    this.accountsOnly = !metrics.listen().isLoopback() && metrics.allow().isEmpty();
    this.metricsOnly = true;
  }

  /** Creates the listener for unsubscriptions, for {@link #publicServer}. */
  HttpListener(UnsubscribeListenerConfig listener, Optional<TlsIdentity> identity) {
    this(
        new HttpConfig(listener.listen(), List.of(), listener.proxies(), listener.tls()),
        new ListenerSecurity(Optional.empty(), identity));
  }

  HttpListener(HttpConfig config, ListenerSecurity security) {
    this.metricsOnly = false;
    this.config = config;
    this.security = security;
    this.accountsOnly = requiresAuthentication() && config.allow().isEmpty();
  }

  private boolean requiresAuthentication() {
    return config.auth().required() && security.authenticator().isPresent();
  }

  /** Returns whether an allow list or required accounts restrict access. */
  boolean isRestricted() {
    return requiresAuthentication() || !config.allow().isEmpty();
  }

  /**
   * Builds the server without starting it.
   *
   * @param health state of the node for health checks
   * @param routes adds further calls
   */
  Server server(
      PrometheusMeterRegistry metrics, NodeHealth health, Consumer<ServerBuilder> routes) {
    ServerBuilder server =
        builder(new ConnectionAdmission(config, HeapShare.HTTP_CONNECTIONS))
            .errorHandler(new JsonErrorHandler());
    guard(server, health);
    server
        .service(ALIVE, (context, request) -> liveness(health.stall()))
        .service(READY, (context, request) -> readiness(context, health))
        .service(
            SCRAPE,
            new SharedResponse(metrics::scrape, METRICS).decorate(HttpListener::checkReadsMetrics));
    if (!metricsOnly) {
      new ConsoleFiles().register(server);
    }
    routes.accept(server);
    return server.build();
  }

  /**
   * Builds a server that passes all requests of all clients to one service, without starting it.
   */
  Server publicServer(HttpService service, Consumer<ServerBuilder> customizer) {
    ServerBuilder server =
        builder(new ConnectionAdmission(config, HeapShare.UNSUBSCRIBE_CONNECTIONS))
            .serviceUnder("/", service)
            .decorator(new OpenResponseLimit());
    customizer.accept(server);
    return server.build();
  }

  private ServerBuilder builder(ConnectionAdmission admission) {
    ServerBuilder server =
        GuardedServers.forNetwork(admission)
            // Bodies are streamed. The code that reads them enforces the size and time limits.
            .maxRequestLength(0)
            .requestTimeoutMillis(0)
            // Host for HTTP/1.0 requests without a Host field, which some health checks send.
            .defaultHostname("localhost")
            .gracefulShutdownTimeout(QUIET, REQUESTS_GRACE)
            .disableServerHeader()
            .blockingTaskExecutor(HttpServers.blockingExecutor("http-"), true)
            .clientAddressSources(ClientAddressSource.ofHeader(HttpHeaderNames.X_FORWARDED_FOR))
            .clientAddressTrustedProxyFilter(this::isProxy)
            .clientAddressMapper(this::clientAddress);
    bind(server);
    return server;
  }

  private void bind(ServerBuilder server) {
    InetSocketAddress address = config.listen().toSocketAddress();
    Optional<TlsIdentity> identity = security.identity();
    if (identity.isEmpty()) {
      server.http(address);
      return;
    }
    server
        .https(address)
        .tlsProvider(
            identity.get().provider(),
            ServerTlsConfig.builder()
                .tlsCustomizer(tls -> tls.protocols(TlsIdentity.PROTOCOLS))
                .build());
  }

  /**
   * The decorator that is added last runs first: limit, Origin, allow list, restore,
   * authentication, Host.
   */
  private void guard(ServerBuilder server, NodeHealth node) {
    if (metricsOnly) {
      // Beyond loopback, monitoring systems use host names that the node cannot know.
      if (config.listen().isLoopback()) {
        server.decorator(new LocalHostGuard());
      }
      server.decorator(new OpenResponseLimit());
      return;
    }
    server.decorator(HttpListener::checkSendersOnly);
    Set<String> health = Set.of(ALIVE, READY);
    // If accounts are the only access control, health checks may use any Host: they return a fixed
    // text.
    server.decorator(
        exceptConsole(new LocalHostGuard(config.names(), accountsOnly ? health : Set.of())));
    // Customers on the allow list must not see the totals of all accounts.
    boolean scrapeNeedsAccount = accountsOnly || config.auth().required();
    Set<String> publicPaths = scrapeNeedsAccount ? health : Set.of(ALIVE, READY, SCRAPE);
    security
        .authenticator()
        .ifPresent(authenticator ->
            server.decorator(
                exceptConsole(new HttpAuthenticator(authenticator, config.auth(), publicPaths))));
    server.decorator((delegate, context, request) ->
        node.isRestoring() && !isServedDuringRestore(context)
            ? JsonErrorHandler.respond(context.path(), RESTORING)
            : delegate.serve(context, request));
    server.decorator(this::checkAllowList);
    server.decorator(new OriginCheck(config.names()));
    server.decorator(HttpListener::addSecurityHeaders);
    server.decorator(new OpenResponseLimit());
  }

  private static boolean isServedDuringRestore(ServiceRequestContext context) {
    return ConsoleFiles.contains(context)
        || context.path().startsWith("/v1/admin/restore/")
        || Set.of(ALIVE, READY, SCRAPE).contains(context.path());
  }

  private static HttpResponse checkSendersOnly(
      HttpService delegate, ServiceRequestContext context, HttpRequest request) throws Exception {
    return context.hasAttr(SENDERS_ONLY)
            && Account.of(context).filter(Account::isOperator).isPresent()
        ? JsonErrorHandler.respond(
            context.path(),
            HttpStatus.FORBIDDEN,
            "logins with the role read, operate or admin must use the port of consoleListener")
        : delegate.serve(context, request);
  }

  /** Keeps mail and settings out of caches, and keeps a browser from running them as a page. */
  private static HttpResponse addSecurityHeaders(
      HttpService delegate, ServiceRequestContext context, HttpRequest request) throws Exception {
    context.mutateAdditionalResponseHeaders(headers -> {
      headers.set(HttpHeaderNames.X_CONTENT_TYPE_OPTIONS, "nosniff");
      if (!ConsoleFiles.contains(context) && !context.path().startsWith("/v1/docs")) {
        headers.set(HttpHeaderNames.CACHE_CONTROL, "no-store");
      }
      if (context.sessionProtocol().isTls()) {
        headers.set(
            HttpHeaderNames.STRICT_TRANSPORT_SECURITY,
            "max-age=" + Duration.ofDays(180).toSeconds());
      }
    });
    return delegate.serve(context, request);
  }

  /** The metrics cover the mail of all accounts. */
  private static HttpResponse checkReadsMetrics(
      HttpService delegate, ServiceRequestContext context, HttpRequest request) throws Exception {
    return Account.of(context).filter(account -> !account.has(AccessRight.READ)).isPresent()
        ? JsonErrorHandler.respond(
            context.path(), HttpStatus.FORBIDDEN, "the metrics require the role read")
        : delegate.serve(context, request);
  }

  /** Returns a check that does not apply to the files of the web console: they contain no data. */
  private static DecoratingHttpServiceFunction exceptConsole(DecoratingHttpServiceFunction check) {
    return (delegate, context, request) ->
        ConsoleFiles.contains(context)
            ? delegate.serve(context, request)
            : check.serve(delegate, context, request);
  }

  private HttpResponse checkAllowList(
      HttpService delegate, ServiceRequestContext context, HttpRequest request) throws Exception {
    return config.allow().isEmpty() || Cidr.anyContains(config.allow(), context.clientAddress())
        ? delegate.serve(context, request)
        : JsonErrorHandler.respond(
            context.path(),
            HttpStatus.FORBIDDEN,
            "address " + context.clientAddress().getHostAddress() + " is not in http.allow");
  }

  private HttpResponse liveness(Optional<String> stall) {
    return stall
        .map(reason -> accountsOnly ? "stalled" : "stalled: " + reason)
        .map(reason -> HttpServers.text(HttpStatus.SERVICE_UNAVAILABLE, reason))
        .orElseGet(() -> HttpServers.text(HttpStatus.OK, "alive"));
  }

  /** A stalled node answers on the event loop, because its other threads may not run. */
  private HttpResponse readiness(ServiceRequestContext context, NodeHealth health) {
    Optional<String> stall = health.stall();
    if (stall.isPresent()) {
      return liveness(stall);
    }
    Optional<String> diskFault = health.diskFault();
    return diskFault.isPresent()
        ? readiness(diskFault)
        : respondAsync(context, () -> readiness(health.unready()));
  }

  private HttpResponse readiness(Optional<String> unready) {
    return unready
        .map(reason -> accountsOnly ? "not ready" : reason)
        .map(reason -> HttpServers.text(HttpStatus.SERVICE_UNAVAILABLE, reason))
        .orElseGet(() -> HttpServers.text(HttpStatus.OK, "ready"));
  }

  /** Computes the response on a blocking thread, because it may access the disk. */
  private static HttpResponse respondAsync(
      ServiceRequestContext context, Supplier<HttpResponse> response) {
    return RequestEnd.respondLater(
        context,
        CompletableFuture.supplyAsync(response, context.blockingTaskExecutor().withoutContext()));
  }

  private boolean isProxy(InetAddress address) {
    return Cidr.anyContains(config.proxies(), address);
  }

  /**
   * Returns the client address: the last address of the forwarding chain that is not a configured
   * proxy. Addresses before it are not trusted, because that client could have written them.
   */
  private InetSocketAddress clientAddress(ProxiedAddresses chain) {
    List<InetSocketAddress> hops = new ArrayList<>(chain.destinationAddresses());
    hops.addFirst(chain.sourceAddress());
    return hops.reversed().stream()
        .filter(hop -> !isProxy(hop.getAddress()))
        .findFirst()
        .orElse(chain.sourceAddress());
  }
}
