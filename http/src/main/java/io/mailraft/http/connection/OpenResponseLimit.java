package io.mailraft.http.connection;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.logging.RequestLogProperty;
import com.linecorp.armeria.server.DecoratingHttpServiceFunction;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.mailraft.http.server.RequestEnd;
import io.mailraft.runtime.limit.ClientNetwork;
import io.mailraft.runtime.limit.KeyedPermits;
import io.mailraft.runtime.memory.HeapShare;
import io.netty.channel.Channel;
import java.util.Optional;

/**
 * Limit of responses that clients have not read completely. Without it, clients that send requests
 * and read nothing could fill the heap with responses.
 */
public final class OpenResponseLimit implements DecoratingHttpServiceFunction {
  private static final long BYTES_PER_RESPONSE = 8 << 10;

  /** Limit of concurrent requests of one HTTP/2 connection. */
  public static final int STREAMS_PER_CONNECTION = 100;

  private static final int REFUSALS_MIN = 2 * STREAMS_PER_CONNECTION;

  private final KeyedPermits responses;

  /** Unread refusals hold their requests, too. Above this limit, the connection closes. */
  private final KeyedPermits refusals;

  /** Creates a limit that fits the heap. */
  public OpenResponseLimit() {
    this(HeapShare.HTTP_RESPONSES.capacity(BYTES_PER_RESPONSE));
  }

  /**
   * @param max limit for all clients together
   */
  OpenResponseLimit(int max) {
    this.responses = new KeyedPermits(max, HeapShare.HTTP_RESPONSES, BYTES_PER_RESPONSE);
    this.refusals = new KeyedPermits(Math.max(REFUSALS_MIN, max / 4));
  }

  @Override
  public HttpResponse serve(
      HttpService delegate, ServiceRequestContext context, HttpRequest request) throws Exception {
    String client = ClientNetwork.of(context.clientAddress());
    Optional<KeyedPermits.Permit> permit =
        responses.acquireOrDisplace(client, () -> Disconnect.soon(context));
    if (permit.isEmpty()) {
      refusals
          .acquire(client)
          .ifPresentOrElse(
              refusal -> RequestEnd.then(context, refusal::release), () -> close(context));
      return HttpResponse.of(
          ResponseHeaders.of(HttpStatus.SERVICE_UNAVAILABLE, HttpHeaderNames.RETRY_AFTER, "5"));
    }
    // A cancelled request counts until its work has ended, such as the check of its password.
    RequestEnd.afterWork(context, permit.get()::release);
    return delegate.serve(context, request);
  }

  /** Skips the handlers of HTTP and TLS, which would wait until the client reads. */
  private static void close(ServiceRequestContext context) {
    Channel channel = context.log().ensureAvailable(RequestLogProperty.SESSION).channel();
    if (channel != null && channel.isOpen()) {
      var _ = channel.pipeline().firstContext().close();
    }
  }
}
