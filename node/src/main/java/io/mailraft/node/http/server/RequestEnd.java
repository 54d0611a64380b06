package io.mailraft.node.http.server;

import com.linecorp.armeria.common.logging.RequestLogProperty;
import com.linecorp.armeria.server.ServiceRequestContext;

/** The end of a request and its response, at which their resources are released (I13). */
public final class RequestEnd {
  private RequestEnd() {}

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
