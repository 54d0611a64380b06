package io.mailraft.ingress.http.v1;

import com.fasterxml.jackson.core.JsonToken;
import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.http.json.JsonReader;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.submission.ApiClient;
import io.mailraft.ingress.http.submission.HttpSubmissionContext;
import io.mailraft.ingress.http.submission.QueueAccess;
import io.mailraft.ingress.http.submission.RequestPreconditions;
import io.mailraft.mail.InputException;
import io.mailraft.mail.spool.Spool;
import io.mailraft.mail.spool.SpoolFile;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.Operation;
import io.mailraft.queue.model.OperationRequest;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.operation.MessageOperations.Changed;
import io.mailraft.queue.operation.MessageOperations.Result;
import io.mailraft.queue.shard.ShardReader;
import io.mailraft.runtime.memory.HeapReservation;
import io.mailraft.runtime.task.Turn;
import java.io.IOException;
import java.time.Instant;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;

/**
 * Calls that change all deliveries of an accepted message: DELETE /v1/messages/{id} cancels them,
 * PATCH changes the time of the first attempt, and POST /v1/messages/{id}/retry attempts deferred
 * ones now. No call releases held mail.
 *
 * <p>An attempt that has started is always completed, because the remote host may already have the
 * message. A cancellation then applies after the attempt, and the response is 202. A call without
 * any effect gets 409 with the reason.
 */
public final class MessageOperationEndpoints {
  private static final int BODY_BYTES_MAX = 4 << 10;
  private static final String RETRIED = "retried";

  private final HttpSubmissionContext context;
  private final Spool spools;
  private final QueueAccess access;

  MessageOperationEndpoints(HttpSubmissionContext context, Spool spools, QueueAccess access) {
    this.context = context;
    this.spools = spools;
    this.access = access;
  }

  void cancel(HttpCall exchange) throws IOException, QueueException {
    QueryParameters.of(exchange);
    MessageId id = find(exchange, "cancel");
    Tally tally = new Tally(EnumSet.of(Result.DONE));
    access
        .operations(exchange)
        .apply(
            new OperationRequest(Operation.CANCEL, "cancelled by " + client(exchange)),
            id,
            0,
            tally::add);
    respond(exchange, id, tally, "cancelled", Optional.empty());
  }

  void reschedule(HttpCall exchange) throws IOException, QueueException {
    QueryParameters.of(exchange);
    RequestPreconditions.json(exchange, context);
    MessageId id = find(exchange, "reschedule");
    Instant sendAt = sendAt(exchange);
    Tally tally = new Tally(EnumSet.of(Result.DONE));
    access
        .operations(exchange)
        .reschedule(id, 0, sendAt, "rescheduled by " + client(exchange), tally::add);
    respond(exchange, id, tally, "rescheduled", Optional.of(sendAt));
  }

  void retry(HttpCall exchange) throws IOException, QueueException {
    QueryParameters.of(exchange);
    MessageId id = find(exchange, "retry");
    access.checkRetry(exchange, id, 0, context.clock().instant());
    // A delivery that is being sent already needs no change.
    Tally tally = new Tally(EnumSet.of(Result.DONE, Result.ACTIVE));
    access
        .operations(exchange)
        .apply(
            new OperationRequest(Operation.RETRY, "retried by " + client(exchange)),
            id,
            0,
            tally::add);
    respond(exchange, id, tally, RETRIED, Optional.empty());
  }

  /**
   * Summary of the results of an operation. The results themselves can be too many for the heap.
   */
  private static final class Tally {
    private final Set<Result> successful;
    private final Turn turn = new Turn();
    private long changed;
    private long pending;
    private long unchanged;
    private boolean anyActive;
    private long held;
    private long scheduled;
    private boolean anyOpen;

    /**
     * @param successful results that count as a change
     */
    Tally(Set<Result> successful) {
      this.successful = successful;
    }

    void add(Changed delivery) {
      // An operation that changes nothing never waits for the log.
      turn.spend(delivery.row().delivery().getSerializedSize());
      if (successful.contains(delivery.result())) {
        changed++;
      } else if (delivery.result() == Result.PENDING) {
        pending++;
      } else {
        unchanged++;
      }
      anyActive |= delivery.result() == Result.ACTIVE || delivery.result() == Result.SUPERSEDED;
      held += delivery.row().delivery().getState() == DeliveryState.HELD ? 1 : 0;
      scheduled += delivery.result() == Result.SCHEDULED ? 1 : 0;
      anyOpen |= ShardReader.isOpen(delivery.row().delivery());
    }
  }

  private String client(HttpCall exchange) throws InputException {
    return ApiClient.of(exchange, context.trusted()).describe();
  }

  private MessageId find(HttpCall exchange, String action) throws ApiException, QueueException {
    String text = exchange.path("id");
    Optional<MessageId> id = parse(text);
    if (id.isEmpty() || !access.canChange(exchange, id.get(), action)) {
      throw QueueAccess.notFound(text);
    }
    return id.get();
  }

  /** Parses the id in a path; empty if it is invalid. */
  public static Optional<MessageId> parse(String text) {
    try {
      return Optional.of(MessageId.parse(text));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  /** Reads the new time of the first attempt. A time in the past means now. */
  private Instant sendAt(HttpCall exchange) throws IOException {
    Instant now = context.clock().instant();
    Optional<Instant> sendAt = Optional.empty();
    try (HeapReservation heap = context.heap().share(exchange.clientName());
        SpoolFile spool = spools.begin();
        JsonReader reader = new JsonReader(exchange.body(), spool, heap, BODY_BYTES_MAX)) {
      if (reader.next() != JsonToken.START_OBJECT) {
        throw new InputException(
            InputException.Fault.INVALID_CONTENT,
            "the body must be an object such as {\"sendAt\": \"2026-01-31T08:00:00Z\"}");
      }
      while (reader.next() != JsonToken.END_OBJECT) {
        String field = reader.name();
        reader.next();
        if (!field.equals("sendAt")) {
          throw reader.invalid("cannot be changed; only sendAt can");
        }
        sendAt = Optional.of(SendAt.read(reader, now));
      }
      reader.end();
    }
    Instant given =
        sendAt.orElseThrow(
            () -> InputException.field("sendAt", "is missing; example: 2026-01-31T08:00:00Z"));
    return given.isBefore(now) ? now : given;
  }

  /**
   * Sends the response.
   *
   * @param verb what the call does, for the error message
   * @throws ApiException if the call had no effect
   */
  private static void respond(
      HttpCall exchange, MessageId id, Tally tally, String verb, Optional<Instant> sendAt)
      throws IOException {
    if (tally.changed + tally.pending == 0) {
      throw conflict(tally, verb);
    }
    exchange.json(
        tally.pending > 0 ? HttpStatus.ACCEPTED : HttpStatus.OK,
        json -> {
          json.writeStartObject();
          json.writeStringField("id", id.toString());
          json.writeNumberField("changed", tally.changed);
          json.writeNumberField("unchanged", tally.unchanged);
          if (tally.pending > 0) {
            json.writeNumberField("pending", tally.pending);
          }
          if (verb.equals(RETRIED) && tally.held + tally.scheduled > 0) {
            json.writeStringField("notice", Operation.retryNotice(tally.held, tally.scheduled));
          }
          if (sendAt.isPresent()) {
            json.writeStringField("sendAt", sendAt.get().toString());
          }
          json.writeEndObject();
        });
  }

  private static ApiException conflict(Tally tally, String verb) {
    if (tally.anyActive) {
      return new ApiException(
          HttpStatus.CONFLICT, "Active", "the message is being sent and cannot be " + verb);
    }
    if (tally.held > 0) {
      return new ApiException(
          HttpStatus.CONFLICT,
          "Held",
          "the message is held and cannot be "
              + verb
              + "; an operator can release it with \"mailraft message release\"");
    }
    if (tally.scheduled > 0) {
      return new ApiException(
          HttpStatus.CONFLICT,
          "Scheduled",
          "the message waits for its first attempt and cannot be retried; PATCH of its path with a sendAt in the past sends it now");
    }
    if (tally.anyOpen) {
      return new ApiException(
          HttpStatus.CONFLICT,
          "Attempted",
          "the message has been attempted and cannot be "
              + verb
              + "; POST to its path with /retry sends it now, DELETE cancels it");
    }
    return new ApiException(
        HttpStatus.CONFLICT,
        "Ended",
        "all deliveries of the message have ended; GET of its path returns their states");
  }
}
