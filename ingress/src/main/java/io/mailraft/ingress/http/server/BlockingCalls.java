package io.mailraft.ingress.http.server;

import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.memory.HeapBudget;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Adapter that runs requests on virtual threads and converts exceptions to error responses. */
public final class BlockingCalls implements AutoCloseable {
  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("http-", 0).factory());
  private final RequestLimiter uploads;
  private final RequestLimiter reads;
  private final Duration stallTimeout;
  private final Duration bodyTimeout;
  private final HeapBudget heap;

  /** Handler of one kind of request. */
  @FunctionalInterface
  public interface Call {
    /**
     * Serves a request.
     *
     * @throws IOException if the request fails; an {@link ApiException} determines the error
     *     response
     * @throws QueueException if the queue rejects the request
     */
    void serve(HttpCall exchange) throws IOException, QueueException;
  }

  /**
   * @param concurrentMax limit of concurrent POST requests, and of all others; further requests get
   *     503, or 429 if their client already uses many of them
   * @param stallTimeout longest time without data from a client
   * @param bodyTimeout longest time for a complete body
   * @param heap memory for the data that requests hold
   */
  public BlockingCalls(
      int concurrentMax, Duration stallTimeout, Duration bodyTimeout, HeapBudget heap) {
    this.heap = heap;
    this.uploads = new RequestLimiter(concurrentMax);
    this.reads = new RequestLimiter(concurrentMax);
    this.stallTimeout = stallTimeout;
    this.bodyTimeout = bodyTimeout;
  }

  /** Returns a service that runs the call, with errors in the plain format. */
  public HttpService service(Call call) {
    return service(call, ErrorFormat.PLAIN);
  }

  /**
   * Returns a service that runs the call.
   *
   * @param errors format of its error responses
   */
  public HttpService service(Call call, ErrorFormat errors) {
    return (context, request) -> {
      HttpCall exchange = new HttpCall(context, request, errors, stallTimeout, bodyTimeout, heap);
      // A slow upload can occupy its permit for a long time. Separate limits keep other requests
      // possible.
      RequestLimiter limiter = context.method() == HttpMethod.POST ? uploads : reads;
      String client = exchange.clientName();
      RequestLimiter.Permit permit = limiter.acquire(client);
      switch (permit) {
        case ACQUIRED -> threads.execute(() -> run(call, exchange, context, limiter, client));
        case LIMIT_REACHED ->
            exchange.fail(
                ApiError.of(
                    HttpStatus.SERVICE_UNAVAILABLE,
                    "Busy",
                    "the node is at its limit of concurrent requests; try again later",
                    Optional.of(ErrorMapper.SOON)));
        case CLIENT_LIMIT_REACHED ->
            exchange.fail(
                ApiError.of(
                    HttpStatus.TOO_MANY_REQUESTS,
                    "TooManyRequests",
                    "this client has too many concurrent requests; try again later",
                    Optional.of(ErrorMapper.SOON)));
      }
      return HttpResponse.of(exchange.answer());
    };
  }

  private static void run(
      Call call,
      HttpCall exchange,
      ServiceRequestContext context,
      RequestLimiter limiter,
      String client) {
    try {
      call.serve(exchange);
    } catch (IOException | QueueException | RuntimeException e) {
      exchange.fail(ErrorMapper.of(e, context.method() + " " + context.path()));
    } finally {
      limiter.release(client);
      exchange.end();
    }
  }

  /** Interrupts running requests. */
  @Override
  public void close() {
    threads.shutdownNow();
  }
}
