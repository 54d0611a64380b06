package io.mailraft.ingress.http.resend;

import com.fasterxml.jackson.core.JsonGenerator;
import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.api.log.Envelope;
import io.mailraft.ingress.http.server.ApiException;
import io.mailraft.ingress.http.server.HttpCall;
import io.mailraft.ingress.http.submission.ApiClient;
import io.mailraft.ingress.http.submission.HttpSubmissionContext;
import io.mailraft.ingress.http.submission.LongReads;
import io.mailraft.ingress.http.submission.QueueAccess;
import io.mailraft.ingress.http.submission.RequestPreconditions;
import io.mailraft.ingress.http.v1.IdempotencyKeyHeader;
import io.mailraft.ingress.http.v1.MessageSubmitter;
import io.mailraft.mail.spool.HeapReservation;
import io.mailraft.mail.spool.Turn;
import io.mailraft.policy.json.Json;
import io.mailraft.queue.model.ListedDelivery;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.MessageSummary;
import io.mailraft.queue.model.Operation;
import io.mailraft.queue.model.OperationRequest;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.operation.MessageOperations;
import io.mailraft.queue.query.MessageHistory;
import io.mailraft.queue.query.MessageQuery.State;
import java.io.IOException;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** The calls for single emails: send, get and cancel. */
final class EmailEndpoints {
  private final HttpSubmissionContext context;
  private final MessageSubmitter submitter;
  private final QueueAccess access;

  EmailEndpoints(HttpSubmissionContext context, MessageSubmitter submitter, QueueAccess access) {
    this.context = context;
    this.submitter = submitter;
    this.access = access;
  }

  void send(HttpCall exchange) throws IOException, QueueException {
    RequestPreconditions.json(exchange, context);
    ApiClient client = RequestPreconditions.sender(exchange, context);
    Optional<IdempotencyKeyHeader> key = IdempotencyKeyHeader.of(exchange, client);
    MessageSubmitter.Submitted submitted;
    try (HeapReservation heap = context.heap().share(exchange.clientName())) {
      submitted = submitter.submit(exchange.body(), client, key, heap);
    }
    // The response follows the return of submit: a majority now has the message on disk (I1).
    String id = submitted.submission().accepted().id().toString();
    exchange.json(HttpStatus.OK, Json.of(Map.of("id", id)));
  }

  void get(HttpCall exchange) throws IOException {
    MessageHistory history = access.history(exchange);
    MessageId id = id(exchange);
    MessageSummary message =
        history.message(id).orElseThrow(() -> QueueAccess.notFound(id.toString()));
    List<ListedDelivery> deliveries;
    try (LongReads.Read read = access.beginRead(exchange)) {
      deliveries = access.history(exchange, read).deliveries(id, 1, MessageHistory.PAGE_MAX);
    }
    exchange.hold(deliveries, listed -> listed.delivery().getSerializedSize());
    exchange.jsonStream(json -> write(json, message, deliveries));
  }

  private static MessageId id(HttpCall exchange) throws ApiException {
    String text = exchange.path("id");
    try {
      return MessageId.parse(text);
    } catch (IllegalArgumentException e) {
      ApiException unknown = QueueAccess.notFound(text);
      unknown.initCause(e);
      throw unknown;
    }
  }

  private void write(JsonGenerator json, MessageSummary message, List<ListedDelivery> deliveries)
      throws IOException {
    Envelope envelope = message.envelope();
    long sendAt =
        deliveries.stream()
            .mapToLong(listed -> listed.delivery().getSendAtMillis())
            .filter(millis -> millis > 0)
            .findFirst()
            .orElse(envelope.getSendAtMillis());
    json.writeStartObject();
    json.writeStringField("object", "email");
    json.writeStringField("id", message.id().toString());
    json.writeArrayFieldStart("to");
    for (ListedDelivery listed : deliveries) {
      json.writeString(listed.delivery().getAddress());
    }
    json.writeEndArray();
    json.writeStringField("from", envelope.getSender());
    json.writeStringField("created_at", time(envelope.getAcceptedMillis()));
    json.writeStringField("subject", envelope.getSubject());
    json.writeStringField("message_id", envelope.getMessageId());
    // The content is not read, and the envelope does not tell cc and bcc from to.
    for (String unknown : List.of("html", "text", "cc", "bcc", "reply_to")) {
      json.writeNullField(unknown);
    }
    json.writeStringField("last_event", lastEvent(deliveries, sendAt));
    if (sendAt > 0) {
      json.writeStringField("scheduled_at", time(sendAt));
    } else {
      json.writeNullField("scheduled_at");
    }
    json.writeArrayFieldStart("tags");
    for (String tag : envelope.getTagsList()) {
      int colon = tag.indexOf(':');
      json.writeStartObject();
      json.writeStringField("name", colon < 0 ? tag : tag.substring(0, colon));
      json.writeStringField("value", colon < 0 ? "" : tag.substring(colon + 1));
      json.writeEndObject();
    }
    json.writeEndArray();
    json.writeEndObject();
  }

  private static String time(long millis) {
    return Instant.ofEpochMilli(millis).toString();
  }

  /** Returns Resend's name for the state of a message: of open deliveries, if there are any. */
  private String lastEvent(List<ListedDelivery> deliveries, long sendAtMillis) {
    Set<State> states =
        deliveries.stream()
            .map(State::of)
            .collect(Collectors.toCollection(() -> EnumSet.noneOf(State.class)));
    boolean attempted = deliveries.stream().anyMatch(row -> row.delivery().getAttempts() > 0);
    if (states.contains(State.DEFERRED)) {
      return sendAtMillis > context.clock().millis() && !attempted
          ? "scheduled"
          : "delivery_delayed";
    }
    if (states.contains(State.QUEUED)
        || states.contains(State.CLAIMED)
        || states.contains(State.HELD)) {
      return "queued";
    }
    if (states.contains(State.BOUNCED)) {
      return "bounced";
    }
    if (states.contains(State.EXPIRED)) {
      return "failed";
    }
    return states.contains(State.CANCELLED) ? "canceled" : "delivered";
  }

  void cancel(HttpCall exchange) throws IOException, QueueException {
    MessageId id = id(exchange);
    if (!access.canChange(exchange, id)) {
      throw QueueAccess.notFound(id.toString());
    }
    String client = ApiClient.of(exchange, context.trusted()).describe();
    Set<MessageOperations.Result> results = EnumSet.noneOf(MessageOperations.Result.class);
    Turn turn = new Turn();
    access
        .operations(exchange)
        .apply(
            new OperationRequest(Operation.CANCEL, "cancelled by " + client),
            id,
            0,
            row -> {
              // An operation that changes nothing never waits for the log.
              turn.spend(row.row().delivery().getSerializedSize());
              results.add(row.result());
            });
    if (!results.contains(MessageOperations.Result.DONE)) {
      // Clients of this API take any success to mean that the recipients get no mail.
      throw !results.contains(MessageOperations.Result.PENDING)
          ? new ApiException(
              HttpStatus.CONFLICT,
              "Ended",
              "the email cannot be cancelled: it was sent, or has failed")
          : new ApiException(
              HttpStatus.CONFLICT,
              "Claimed",
              "the email is being sent; it is cancelled only if this attempt fails temporarily");
    }
    exchange.json(
        HttpStatus.OK, Json.of(Json.object().put("object", "email").put("id", id.toString())));
  }
}
