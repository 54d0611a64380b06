package io.mailraft.http.server;

import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.HttpService;
import io.mailraft.runtime.limit.KeyedPermits;
import io.mailraft.runtime.memory.HeapShare;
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
  private final CallSettings settings;
  private final boolean isForStreams;

  /** Handler of one kind of request. */
  @FunctionalInterface
  public interface Call {
    /** Serves a request. {@link CallSettings#errorMapper} gets all exceptions. */
    void serve(HttpCall exchange) throws Exception;
  }

  /**
   * @param concurrentMax limit of concurrent POST requests, and of all others; further requests get
   *     503, or 429 if their client already uses many of them
   */
  public BlockingCalls(int concurrentMax, CallSettings settings) {
    this(concurrentMax, settings, false);
  }

  /**
   * Returns an adapter for responses that stay open for a long time. At the limit, an account with
   * few of them interrupts the oldest call of the account that has the most. All clients without an
   * account count as one, because one client can have many addresses.
   */
  public static BlockingCalls forStreams(int concurrentMax, CallSettings settings) {
    return new BlockingCalls(concurrentMax, settings, true);
  }

  private BlockingCalls(int concurrentMax, CallSettings settings, boolean isForStreams) {
    this.isForStreams = isForStreams;
    this.uploads = new KeyedPermits(concurrentMax, HeapShare.HTTP_REQUESTS, REQUEST_BYTES);
    this.reads = new KeyedPermits(concurrentMax, HeapShare.HTTP_REQUESTS, REQUEST_BYTES);
    this.settings = settings;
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
      HttpCall exchange = new HttpCall(context, request, errors, settings);
      // A slow upload can occupy its permit for a long time. Separate limits keep other requests
      // possible.
      KeyedPermits limiter = context.method() == HttpMethod.POST ? uploads : reads;
      String client =
          isForStreams && settings.accountId().apply(context).isEmpty()
              ? ""
              : exchange.clientName();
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
        Optional.of(Duration.ofSeconds(1)));
  }

  private static void run(Call call, HttpCall exchange, KeyedPermits.Permit permit) {
    try {
      call.serve(exchange);
    } catch (Exception e) {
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
