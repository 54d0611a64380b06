package io.mailraft.http.server;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.logging.RequestLogProperty;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.netty.util.AttributeKey;
import java.util.concurrent.CompletableFuture;

/** The end of a request and its response, at which their resources are released (I13). */
public final class RequestEnd {
  private static final AttributeKey<CompletableFuture<?>> WORK =
      AttributeKey.valueOf(RequestEnd.class, "WORK");

  private RequestEnd() {}

  /**
   * Returns a response that is computed later. The computation keeps the request in memory even if
   * the client cancels it, so {@link #afterWork} waits for it.
   */
  public static HttpResponse respondLater(
      ServiceRequestContext context, CompletableFuture<HttpResponse> work) {
    context.setAttr(WORK, work);
    return HttpResponse.of(work.copy()); // The server cancels the future that it gets.
  }

  /** Runs a task when request and response have ended, and no response is being computed. */
  public static void afterWork(ServiceRequestContext context, Runnable task) {
    then(context, () -> awaitWork(context, task));
  }

  private static void awaitWork(ServiceRequestContext context, Runnable task) {
    CompletableFuture<?> work = context.attr(WORK);
    if (work == null || work.isDone()) {
      task.run();
    } else {
      var _ = work.whenComplete((_, _) -> awaitWork(context, task)); // It can start further work.
    }
  }

  /** Runs a task when both have ended, also after an error. */
  public static void then(ServiceRequestContext context, Runnable task) {
    // The log as a whole never completes if a gRPC service refuses a request before its call.
    var _ =
        context
            .log()
            .whenAvailable(
                RequestLogProperty.REQUEST_END_TIME, RequestLogProperty.RESPONSE_END_TIME)
            .thenRun(task);
  }
}
