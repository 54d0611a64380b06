package io.mailraft.ingress.http.submission;

import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.HttpService;
import io.mailraft.config.node.AccessRight;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.BlockingCalls;
import io.mailraft.http.server.ErrorFormat;
import io.mailraft.mail.spool.Spool;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Resources that the API calls of a listener share.
 *
 * @param calls runs the requests
 * @param context dependencies and limits of submissions
 * @param spools files for data that is too large for memory
 * @param open whether the node accepts requests yet
 * @param access access to the queue, with the rights of each client
 */
public record SubmissionEndpoints(
    BlockingCalls calls,
    HttpSubmissionContext context,
    Spool spools,
    BooleanSupplier open,
    QueueAccess access) {
  private static final Duration START_WAIT = Duration.ofSeconds(1);

  /**
   * Returns a service that runs a call. Until the node has joined its cluster and loaded its zones,
   * the service responds with 503. A change begins only when the data of this node is current, and
   * the response to a read is marked if the data can be outdated (I14). A change is confirmed when
   * all nodes use it (I10).
   *
   * @param right right that a client needs for the call
   */
  public HttpService service(AccessRight right, BlockingCalls.Call call, ErrorFormat errors) {
    return checked(right, exchange -> access.check(exchange, right), call, errors);
  }

  /** Like {@link #service} with the right to read, but also for API keys that can only send. */
  public HttpService statusService(BlockingCalls.Call call, ErrorFormat errors) {
    return checked(AccessRight.READ, access::checkStatus, call, errors);
  }

  /** Like {@link #service} with the right to send, for calls whose failure refuses a submission. */
  public HttpService submitService(RefusalLog.Call call, ErrorFormat errors) {
    return calls.service(
        exchange -> {
          RefusalLog log = RefusalLog.of(exchange, context);
          checkOpen();
          access.check(exchange, AccessRight.SEND);
          call.serve(exchange, log);
        },
        errors);
  }

  private void checkOpen() throws ApiException {
    if (!open.getAsBoolean()) {
      throw new ApiException(
          HttpStatus.SERVICE_UNAVAILABLE,
          "Starting",
          "this node is starting; try again later",
          Optional.of(START_WAIT));
    }
  }

  private HttpService checked(
      AccessRight right, BlockingCalls.Call check, BlockingCalls.Call call, ErrorFormat errors) {
    return calls.service(
        exchange -> {
          checkOpen();
          check.serve(exchange);
          if (right == AccessRight.OPERATE) {
            access.freshness().catchUp();
            CallAudit audit = new CallAudit(access.audit(), exchange);
            exchange.beforeSuccess(() -> {
              audit.onSuccess();
              access.changes().awaitAllNodes();
            });
            audit.serve(call);
            return;
          }
          if (right == AccessRight.READ) {
            access.freshness().outdatedReason().ifPresent(exchange::markOutdated);
          }
          call.serve(exchange);
        },
        errors);
  }
}
