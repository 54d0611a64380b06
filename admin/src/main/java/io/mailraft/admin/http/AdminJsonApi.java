package io.mailraft.admin.http;

import com.google.common.base.Ascii;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.grpc.GrpcSerializationFormats;
import com.linecorp.armeria.common.util.TimeoutMode;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.HttpServiceWithRoutes;
import com.linecorp.armeria.server.HttpStatusException;
import com.linecorp.armeria.server.Route;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.grpc.DelegatingHttpJsonTranscodingService;
import com.linecorp.armeria.server.grpc.GrpcService;
import com.linecorp.armeria.server.grpc.HttpJsonTranscodingOptions;
import com.linecorp.armeria.server.grpc.HttpJsonTranscodingQueryParamMatchRule;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.mailraft.http.json.JsonMessages;
import io.mailraft.http.server.BlockingCalls;
import io.mailraft.http.server.HttpCall;
import io.mailraft.http.server.RequestEnd;
import io.mailraft.ingress.http.v1.ProblemDetails;
import io.mailraft.runtime.memory.HeapBudget;
import io.mailraft.runtime.memory.HeapReservation;
import io.mailraft.security.account.Account;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The JSON calls below {@code /v1/admin}. */
public final class AdminJsonApi {
  /** Largest request: a cluster document. */
  private static final long REQUEST_BYTES_MAX = 8 << 20;

  /** Largest request that does not state its length. */
  private static final long UNKNOWN_LENGTH_BYTES_MAX = 64 << 10;

  /** Memory for a request as text, as a tree and as a message, per byte. */
  private static final int HEAP_FACTOR = 4;

  private static final int THREADS_MAX = 64;

  /** Longer than the longest probe of a recipient. */
  private static final Duration TIMEOUT = Duration.ofMinutes(11);

  private final Map<String, AdminMethod> methods;
  private final HttpServiceWithRoutes service;
  private final HttpService live;
  private final HeapBudget heap;

  /**
   * @param services services that accept only callers with an account
   * @param heap memory for requests
   * @param streams runs the streams of live updates
   */
  public AdminJsonApi(
      List<ServerServiceDefinition> services, HeapBudget heap, BlockingCalls streams) {
    this.live = streams.service(new LiveEndpoint(services), ProblemDetails.FORMAT);
    this.heap = heap;
    this.methods =
        services.stream()
            .flatMap(AdminMethod::of)
            .collect(
                Collectors.toUnmodifiableMap(
                    method -> method.verb() + " " + method.pattern(), Function.identity()));
    GrpcService grpc =
        GrpcService.builder()
            .addServiceDefinitions(services)
            .supportedSerializationFormats(GrpcSerializationFormats.JSON)
            .jsonMarshallerFactory(_ -> new JsonMessages())
            .useBlockingTaskExecutor(true)
            .build();
    this.service =
        DelegatingHttpJsonTranscodingService.builder(grpc)
            .serviceDescriptors(services.stream().map(UntypedMessages::describe).toList())
            .protoSerialization(false)
            .options(
                HttpJsonTranscodingOptions.builder()
                    // The default rules ignore parameters in camel case.
                    .queryParamMatchRules(
                        HttpJsonTranscodingQueryParamMatchRule.LOWER_CAMEL_CASE,
                        HttpJsonTranscodingQueryParamMatchRule.ORIGINAL_FIELD)
                    .errorHandler(new StatusProblem())
                    .build())
            .build();
  }

  /** Registers the calls with a server, but not the gRPC methods themselves. */
  public void register(ServerBuilder server) {
    server.route().get("/v1/admin/live").build(live);
    // Not the threads of the listener: long calls would delay its readiness check.
    ScheduledExecutorService threads =
        Executors.newScheduledThreadPool(
            THREADS_MAX, Thread.ofVirtual().name("admin-json-", 0).factory());
    for (Route route : service.routes()) {
      String call =
          route.methods().stream().findFirst().orElseThrow().name().toLowerCase(Locale.ROOT)
              + " "
              + route.patternString();
      Optional.ofNullable(methods.get(call))
          .ifPresent(method ->
              server
                  .route()
                  .addRoute(route)
                  .blockingTaskExecutor(threads, true)
                  .build(serve(method)));
    }
  }

  /** Returns the description of the calls. */
  public AdminOpenApi openApi() {
    return new AdminOpenApi(methods.values());
  }

  private HttpService serve(AdminMethod method) {
    Set<String> parameters = method.parameters().keySet();
    return (context, request) -> {
      Optional<Account> account = Account.of(context);
      if (account.isEmpty()) {
        return StatusProblem.respond(
            context,
            Status.Code.UNAUTHENTICATED,
            "the admin API requires an account; send its name and password (Basic) or a token"
                + " (Bearer)");
      }
      Optional<String> unknown =
          context.queryParams().names().stream()
              .filter(name -> !parameters.contains(camelCase(name)))
              .findFirst();
      if (unknown.isPresent()) {
        return StatusProblem.respond(
            context,
            Status.Code.INVALID_ARGUMENT,
            "this call has no parameter " + unknown.get() + "; /v1/openapi.json describes it");
      }
      return serve(account.get(), context, request);
    };
  }

  /** Returns the JSON name of a field, which can also be given as in the protobuf files. */
  private static String camelCase(String name) {
    StringBuilder camelCase = new StringBuilder(name.length());
    for (int i = 0; i < name.length(); i++) {
      boolean wordStarts =
          name.charAt(i) == '_' && i + 1 < name.length() && Ascii.isLowerCase(name.charAt(i + 1));
      camelCase.append(wordStarts ? Ascii.toUpperCase(name.charAt(++i)) : name.charAt(i));
    }
    return camelCase.toString();
  }

  private HttpResponse serve(Account account, ServiceRequestContext context, HttpRequest request)
      throws Exception {
    long length = request.headers().contentLength();
    long bytesMax = length < 0 ? UNKNOWN_LENGTH_BYTES_MAX : REQUEST_BYTES_MAX;
    HeapReservation memory = heap.share(account.name());
    switch (memory.take(Math.clamp(length, 0, bytesMax) * HEAP_FACTOR)) {
      case TAKEN -> context.setMaxRequestLength(bytesMax);
      case NOT_NOW -> {
        return StatusProblem.respond(
            context,
            Status.Code.UNAVAILABLE,
            "the node has no memory for this request now; try again later");
      }
      case NEVER -> {
        return StatusProblem.respond(
            context,
            Status.Code.INVALID_ARGUMENT,
            "the request is too large for the memory of this node");
      }
    }
    context.setRequestTimeout(TimeoutMode.SET_FROM_NOW, TIMEOUT);
    RequestEnd.then(context, memory::close);
    HttpRequest limited = request.peekData(new JsonBodyLimit(memory));
    context.updateRequest(limited);
    HttpResponse response =
        service
            .serve(context, limited)
            .recover(
                HttpStatusException.class,
                e ->
                    !e.httpStatus().equals(HttpStatus.BAD_REQUEST)
                        ? HttpResponse.ofFailure(e)
                        : StatusProblem.respond(
                            context,
                            Status.Code.INVALID_ARGUMENT,
                            "invalid request: "
                                + Optional.ofNullable(e.getCause())
                                    .map(Throwable::getMessage)
                                    .orElse("")));
    return HttpResponse.of(
        response
            .aggregate(context.eventLoop())
            .thenApply(complete -> reserved(account, context, complete)));
  }

  /** Reserves the memory of a response until the client has read it (I13). */
  private HttpResponse reserved(
      Account account, ServiceRequestContext context, AggregatedHttpResponse response) {
    HeapReservation memory = heap.share(account.name());
    int bytes = Math.max(0, response.content().length() - HttpCall.UNRESERVED_BYTES / 2);
    if (memory.take(bytes) != HeapReservation.Result.TAKEN) {
      return StatusProblem.respond(
          context,
          Status.Code.UNAVAILABLE,
          "the call was made, but the node has no memory for its response now; try again later, or request less");
    }
    RequestEnd.then(context, memory::close);
    return response.toHttpResponse();
  }
}
