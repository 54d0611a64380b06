package io.mailraft.admin.call;

import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.mailraft.policy.hook.HookException;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.shard.row.StoredTexts;
import io.mailraft.replication.store.ReplicaUnavailableException;
import io.mailraft.replication.store.StoreClosedException;
import io.mailraft.security.account.AccountException;
import io.mailraft.security.secrets.SecretsUnavailableException;
import java.util.NoSuchElementException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Conversion of exceptions to gRPC statuses, for all methods of the admin API. */
public final class ErrorStatus {
  private static final Logger LOG = LoggerFactory.getLogger(ErrorStatus.class);

  /** Limit of a description, because it can quote the request (I13). */
  private static final int TEXT_CHARS_MAX = 30_000;

  private ErrorStatus() {}

  /** Handler of a call with one response. */
  @FunctionalInterface
  public interface Handler<T> {
    /** Returns the response. */
    T handle() throws Exception;
  }

  /** Sends the response of a handler, or the status for its exception. */
  public static <T> void respond(StreamObserver<T> observer, Handler<T> handler) {
    T response;
    try {
      response = handler.handle();
    } catch (Exception e) {
      if (e instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
      observer.onError(of(e).asRuntimeException());
      return;
    }
    observer.onNext(response);
    observer.onCompleted();
  }

  /** Returns an exception for a status with a description. */
  public static StatusRuntimeException error(Status status, String text) {
    return status.withDescription(text).asRuntimeException();
  }

  /** Returns the status for an exception. Logs internal errors. */
  public static Status of(Exception thrown) {
    Status status = complete(thrown);
    String text = status.getDescription();
    return text == null
        ? status
        : status.withDescription(StoredTexts.shortened(text, TEXT_CHARS_MAX));
  }

  private static Status complete(Exception thrown) {
    String text = String.valueOf(thrown.getMessage());
    return switch (thrown) {
      case StatusRuntimeException e -> e.getStatus();
      case StatusException e -> e.getStatus();
      case IllegalArgumentException _ -> Status.INVALID_ARGUMENT.withDescription(text);
      case NoSuchElementException _ -> Status.NOT_FOUND.withDescription(text);
      case SecretsUnavailableException _ -> Status.FAILED_PRECONDITION.withDescription(text);
      case AccountException e -> status(e.reason()).withDescription(text);
      case HookException e ->
          Status.FAILED_PRECONDITION.withDescription(
              "refused by a hook: " + e.code() + " " + e.enhanced() + " " + text);
      case QueueException e when e.mayBeStored() ->
          Status.UNAVAILABLE.withDescription(
              "the result is unknown; a change may still take effect: " + text);
      case QueueException e -> status(e.reason()).withDescription(text);
      case ReplicaUnavailableException _, StoreClosedException _ ->
          Status.UNAVAILABLE.withDescription(text);
      case InterruptedException _ -> Status.UNAVAILABLE.withDescription("the node is stopping");
      default -> {
        LOG.error("call of the admin API failed with an internal error", thrown);
        yield Status.INTERNAL.withDescription("internal error; the log of the node has details");
      }
    };
  }

  private static Status status(AccountException.Reason reason) {
    return switch (reason) {
      case INVALID -> Status.INVALID_ARGUMENT;
      case UNKNOWN -> Status.NOT_FOUND;
      case FORBIDDEN -> Status.PERMISSION_DENIED;
      case EXISTS -> Status.ALREADY_EXISTS;
      case CHANGED -> Status.ABORTED;
      case LIMIT -> Status.RESOURCE_EXHAUSTED;
    };
  }

  private static Status status(QueueException.Reason reason) {
    return switch (reason) {
      case INVALID, OLDER_NODE, KEY_USED -> Status.FAILED_PRECONDITION;
      case OVER_QUOTA, SUSPENDED -> Status.RESOURCE_EXHAUSTED;
      case FORBIDDEN -> Status.PERMISSION_DENIED;
      case UNKNOWN -> Status.NOT_FOUND;
      case NO_MAJORITY, DISK_FULL, BUSY, COLLECTED, STOPPING -> Status.UNAVAILABLE;
    };
  }
}
