package io.mailraft.ingress.http.submission;

import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.http.server.ApiError;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.ClientDisconnectedException;
import io.mailraft.mail.InputException;
import io.mailraft.mail.spool.SpoolFullException;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.model.QueueException.Reason;
import io.mailraft.replication.store.CorruptStoreException;
import io.mailraft.replication.store.ReplicaUnavailableException;
import io.mailraft.replication.store.StoreClosedException;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Mapping from exceptions of requests to error responses. */
public final class ErrorMapper {
  private static final Logger LOG = LoggerFactory.getLogger(ErrorMapper.class);

  /** Values of Retry-After. */
  private static final Duration SOON = Duration.ofSeconds(1);

  private static final Duration LATER = Duration.ofSeconds(5);
  private static final Duration MUCH_LATER = Duration.ofSeconds(60);

  private ErrorMapper() {}

  /**
   * Returns the error response for an exception. Logs the details that the response does not
   * contain.
   *
   * @param request method and path, for the log
   */
  public static ApiError of(Exception thrown, String request) {
    return switch (thrown) {
      case InputException e when e.fault() == InputException.Fault.BUSY ->
          ApiError.of(
              HttpStatus.SERVICE_UNAVAILABLE,
              e.fault().code(),
              String.valueOf(e.getMessage()),
              Optional.of(SOON));
      case InputException e ->
          new ApiError(
              e.fault() == InputException.Fault.TOO_LARGE
                  ? HttpStatus.REQUEST_ENTITY_TOO_LARGE
                  : HttpStatus.BAD_REQUEST,
              e.fault().code(),
              String.valueOf(e.getMessage()),
              e.path(),
              Optional.empty());
      case ApiException e ->
          ApiError.of(e.status(), e.code(), String.valueOf(e.getMessage()), e.retryAfter());
      case ClientDisconnectedException e -> {
        LOG.debug("client disconnected request=\"{}\"", request, e);
        yield ApiError.of(
            HttpStatus.BAD_REQUEST,
            "IncompleteBody",
            "the client disconnected before the end of the request body",
            Optional.empty());
      }
      case QueueException e -> queue(e);
      case SpoolFullException e -> {
        LOG.warn(
            "request rejected: spool is full request=\"{}\" error=\"{}\"", request, e.getMessage());
        yield later(Reason.DISK_FULL, "DiskFull", MUCH_LATER);
      }
      case IOException e -> {
        LOG.error("I/O error while serving a request request=\"{}\"", request, e);
        yield ApiError.of(
            HttpStatus.SERVICE_UNAVAILABLE,
            "StorageFailure",
            "the node cannot access a file that the request needs; try again later",
            Optional.of(MUCH_LATER));
      }
      case CorruptStoreException e -> {
        LOG.debug(
            "request failed: replica is stopping request=\"{}\"",
            request,
            e); // The replica logs the error itself.
        yield later(Reason.NO_MAJORITY, "NoMajority", LATER);
      }
      case StoreClosedException _ -> later(Reason.STOPPING, "Stopping", SOON);
      case ReplicaUnavailableException e -> {
        LOG.warn("request failed request=\"{}\" error=\"{}\"", request, e.getMessage());
        yield later(Reason.NO_MAJORITY, "NoMajority", SOON);
      }
      default -> {
        LOG.error("request failed with an internal error request=\"{}\"", request, thrown);
        yield ApiError.of(
            HttpStatus.INTERNAL_SERVER_ERROR,
            "InternalError",
            "internal error; try again later",
            Optional.empty());
      }
    };
  }

  private static ApiError queue(QueueException e) {
    LOG.debug("queue rejected a request reason={} error=\"{}\"", e.reason(), e.getMessage());
    String text = e.reason().text();
    return switch (e.reason()) {
      case NO_MAJORITY -> later(e.reason(), "NoMajority", LATER);
      case BUSY -> later(e.reason(), "Busy", SOON);
      case STOPPING -> later(e.reason(), "Stopping", SOON);
      case DISK_FULL -> later(e.reason(), "DiskFull", MUCH_LATER);
      case COLLECTED -> later(e.reason(), "TooSlow", SOON);
      case INVALID -> ApiError.of(HttpStatus.BAD_REQUEST, "Refused", e.text(), Optional.empty());
      case OVER_QUOTA ->
          ApiError.of(
              HttpStatus.TOO_MANY_REQUESTS,
              "OverQuota",
              e.text(),
              Optional.of(e.retryAfter().orElse(MUCH_LATER)));
      case SUSPENDED ->
          ApiError.of(
              HttpStatus.TOO_MANY_REQUESTS, "AccountSuspended", e.text(), Optional.of(MUCH_LATER));
      case FORBIDDEN -> ApiError.of(HttpStatus.FORBIDDEN, "Forbidden", e.text(), Optional.empty());
      case OLDER_NODE ->
          ApiError.of(
              HttpStatus.CONFLICT, "OlderNode", String.valueOf(e.getMessage()), Optional.empty());
      case KEY_USED ->
          ApiError.of(
              HttpStatus.UNPROCESSABLE_ENTITY, "IdempotencyKeyReused", text, Optional.empty());
      case UNKNOWN -> ApiError.of(HttpStatus.NOT_FOUND, "NotFound", text, Optional.empty());
    };
  }

  private static ApiError later(Reason reason, String code, Duration retryAfter) {
    return ApiError.of(
        HttpStatus.SERVICE_UNAVAILABLE, code, reason.text(), Optional.of(retryAfter));
  }
}
