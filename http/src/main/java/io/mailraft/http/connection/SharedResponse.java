package io.mailraft.http.connection;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.mailraft.http.server.RequestEnd;
import io.mailraft.http.server.SharedBody;
import io.mailraft.runtime.memory.HeapShare;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Service with a large response that is expensive to compute. Requests that arrive during a
 * computation share its result. If the results that clients have not read need too much memory, the
 * clients of the oldest one are disconnected (I13).
 */
public final class SharedResponse implements HttpService {

  private final long unreadBytesMax;
  private final Supplier<String> content;
  private final MediaType type;
  private final AtomicReference<CompletableFuture<SharedBody>> running = new AtomicReference<>();

  /** Requests by their result, the oldest first. Guarded by this. */
  private final SequencedMap<SharedBody, Set<ServiceRequestContext>> readers =
      new LinkedHashMap<>();

  private long unreadBytes;

  /**
   * @param content computes the response; may block
   */
  public SharedResponse(Supplier<String> content, MediaType type) {
    this(content, type, HeapShare.UNREAD_METRICS.limit());
  }

  SharedResponse(Supplier<String> content, MediaType type, long unreadBytesMax) {
    this.unreadBytesMax = unreadBytesMax;
    this.content = content;
    this.type = type;
  }

  @Override
  public HttpResponse serve(ServiceRequestContext context, HttpRequest request) {
    return RequestEnd.respondLater(
        context,
        result(context.blockingTaskExecutor().withoutContext())
            .thenApply(data -> respond(context, data)));
  }

  private HttpResponse respond(ServiceRequestContext context, SharedBody data) {
    addReader(context, data);
    RequestEnd.then(context, () -> removeReader(context, data));
    return data.response(ResponseHeaders.builder(HttpStatus.OK).contentType(type).build());
  }

  private synchronized void addReader(ServiceRequestContext context, SharedBody data) {
    if (!readers.containsKey(data)) {
      unreadBytes += data.length();
      HeapShare.UNREAD_METRICS.add(data.length());
    }
    readers.computeIfAbsent(data, _ -> new HashSet<>()).add(context);
    while (unreadBytes > unreadBytesMax && readers.size() > 2) {
      var oldest = readers.pollFirstEntry();
      unreadBytes -= oldest.getKey().length();
      HeapShare.UNREAD_METRICS.release(oldest.getKey().length());
      HeapShare.UNREAD_METRICS.countRefusal();
      oldest.getValue().forEach(Disconnect::soon);
    }
  }

  private synchronized void removeReader(ServiceRequestContext context, SharedBody data) {
    Set<ServiceRequestContext> requests = readers.get(data);
    if (requests != null && requests.remove(context) && requests.isEmpty()) {
      readers.remove(data);
      unreadBytes -= data.length();
      HeapShare.UNREAD_METRICS.release(data.length());
    }
  }

  private CompletableFuture<SharedBody> result(Executor executor) {
    CompletableFuture<SharedBody> own = new CompletableFuture<>();
    CompletableFuture<SharedBody> first = running.compareAndExchange(null, own);
    if (first != null) {
      return first;
    }
    try {
      var _ =
          CompletableFuture.supplyAsync(content, executor)
              .thenApply(text -> new SharedBody(text.getBytes(StandardCharsets.UTF_8)))
              // Also after an Error. Otherwise all later requests would wait for this computation.
              .whenComplete((data, failure) -> end(own, data, failure));
    } catch (RejectedExecutionException e) {
      end(own, null, e);
    }
    return own;
  }

  private void end(
      CompletableFuture<SharedBody> own, @Nullable SharedBody data, @Nullable Throwable failure) {
    running.set(null);
    if (data == null) {
      own.completeExceptionally(
          failure == null ? new IllegalStateException("no response") : failure);
    } else {
      own.complete(data);
    }
  }
}
