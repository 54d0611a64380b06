package io.mailraft.ingress.http.server;

import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.HttpService;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.limit.KeyedPermits;
import io.mailraft.runtime.memory.HeapBudget;
import io.mailraft.runtime.memory.HeapShare;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Adapter that runs requests on virtual threads and converts exceptions to error responses. */
public final class BlockingCalls implements AutoCloseable {
  /** Estimate for a waiting request, in addition to its reservations. */
  public static final long REQUEST_BYTES = 32 << 10;

  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("http-", 0).factory());
  private final KeyedPermits uploads;
  private final KeyedPermits reads;
  private final Duration stallTimeout;
  private final Duration bodyTimeout;
  private final HeapBudget heap;
  private final boolean isForStreams;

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
    this(concurrentMax, stallTimeout, bodyTimeout, heap, false);
  }

  /**
   * Returns an adapter for responses that stay open for a long time. At the limit, an account with
   * few of them interrupts the oldest call of the account that has the most. All clients without an
   * account count as one, because one client can have many addresses.
   */
  public static BlockingCalls forStreams(
      int concurrentMax, Duration stallTimeout, Duration bodyTimeout, HeapBudget heap) {
    return new BlockingCalls(concurrentMax, stallTimeout, bodyTimeout, heap, true);
  }

  private BlockingCalls(
      int concurrentMax,
      Duration stallTimeout,
      Duration bodyTimeout,
      HeapBudget heap,
      boolean isForStreams) {
    this.isForStreams = isForStreams;
    this.heap = heap;
    this.uploads = new KeyedPermits(concurrentMax, HeapShare.HTTP_REQUESTS, REQUEST_BYTES);
    this.reads = new KeyedPermits(concurrentMax, HeapShare.HTTP_REQUESTS, REQUEST_BYTES);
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
      KeyedPermits limiter = context.method() == HttpMethod.POST ? uploads : reads;
      String client = isForStreams && exchange.account().isEmpty() ? "" : exchange.clientName();
      CompletableFuture<Thread> thread = new CompletableFuture<>();
      Runnable interrupt =
          () -> {
            var _ = thread.thenAccept(Thread::interrupt);
          };
      (isForStreams ? limiter.acquireOrDisplace(client, interrupt) : limiter.acquire(client))
          .ifPresentOrElse(
              permit -> {
                exchange.begin();
                threads.execute(() -> {
                  thread.complete(Thread.currentThread());
                  run(call, exchange, permit);
                });
              },
              () -> exchange.fail(refusal(limiter.hasFairShare(client))));
      return HttpResponse.of(exchange.answer());
    };
  }

  private static ApiError refusal(boolean ofClient) {
    return ApiError.of(
        ofClient ? HttpStatus.TOO_MANY_REQUESTS : HttpStatus.SERVICE_UNAVAILABLE,
        ofClient ? "TooManyRequests" : "Busy",
        ofClient
            ? "this client has too many concurrent requests; try again later"
            : "the node is at its limit of concurrent requests; try again later",
        Optional.of(ErrorMapper.SOON));
  }

  private static void run(Call call, HttpCall exchange, KeyedPermits.Permit permit) {
    try {
      call.serve(exchange);
    } catch (IOException | QueueException | RuntimeException e) {
      exchange.fail(e);
    } finally {
      permit.release();
      exchange.end();
    }
  }

  /** Interrupts running requests. */
  @Override
  public void close() {
    threads.shutdownNow();
  }
}
