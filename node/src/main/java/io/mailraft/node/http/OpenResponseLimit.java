package io.mailraft.node.http;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.DecoratingHttpServiceFunction;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.mailraft.node.auth.ClientNetwork;
import io.mailraft.node.http.server.RequestEnd;
import io.mailraft.node.http.server.RequestLimiter;

/**
 * Limit of responses that clients have not read completely. Without it, clients that send requests
 * and read nothing could fill the heap with responses.
 */
final class OpenResponseLimit implements DecoratingHttpServiceFunction {
  private static final long BYTES_PER_RESPONSE = 128 << 10;

  private final RequestLimiter responses;

  /** Creates a limit that fits the heap. */
  OpenResponseLimit() {
    this(Math.clamp(Runtime.getRuntime().maxMemory() / BYTES_PER_RESPONSE, 128, 8192));
  }

  /**
   * @param max limit for all clients together
   */
  OpenResponseLimit(int max) {
    this.responses = new RequestLimiter(max);
  }

  @Override
  public HttpResponse serve(
      HttpService delegate, ServiceRequestContext context, HttpRequest request) throws Exception {
    String client = ClientNetwork.of(context.clientAddress());
    if (responses.acquire(client) != RequestLimiter.Permit.ACQUIRED) {
      return HttpResponse.of(
          ResponseHeaders.of(HttpStatus.SERVICE_UNAVAILABLE, HttpHeaderNames.RETRY_AFTER, "5"));
    }
    RequestEnd.then(context, () -> responses.release(client));
    return delegate.serve(context, request);
  }
}
