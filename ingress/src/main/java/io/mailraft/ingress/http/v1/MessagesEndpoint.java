package io.mailraft.ingress.http.v1;

import com.fasterxml.jackson.core.JsonGenerator;
import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.ingress.http.server.BlockingCalls;
import io.mailraft.ingress.http.server.HttpCall;
import io.mailraft.ingress.http.submission.ApiClient;
import io.mailraft.ingress.http.submission.HttpSubmissionContext;
import io.mailraft.ingress.http.submission.JsonMessageSubmitter;
import io.mailraft.ingress.http.submission.RequestPreconditions;
import io.mailraft.mail.address.Mailbox;
import io.mailraft.mail.spool.HeapReservation;
import io.mailraft.queue.model.QueueException;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;

/** POST /v1/messages: submits a message in JSON. */
final class MessagesEndpoint implements BlockingCalls.Call {
  private final HttpSubmissionContext context;
  private final MessageSubmitter submitter;

  MessagesEndpoint(HttpSubmissionContext context, MessageSubmitter submitter) {
    this.context = context;
    this.submitter = submitter;
  }

  @Override
  public void serve(HttpCall exchange) throws IOException, QueueException {
    QueryParameters.of(exchange);
    RequestPreconditions.json(exchange, context);
    ApiClient apiClient = RequestPreconditions.sender(exchange, context);
    Optional<IdempotencyKeyHeader> idempotencyKey = IdempotencyKeyHeader.of(exchange, apiClient);
    MessageSubmitter.Submitted submitted;
    try (HeapReservation heap = context.heap().share(exchange.clientName())) {
      submitted = submitter.submit(exchange.body(), apiClient, idempotencyKey, heap);
    }
    // The response follows the return of submit: a majority now has the message on disk (I1).
    exchange.json(
        HttpStatus.ACCEPTED,
        json -> {
          json.writeStartObject();
          fields(json, submitted);
          json.writeEndObject();
        });
  }

  /**
   * Writes the response fields of an accepted message. They depend only on the request and the
   * message id, so a repeated request gets the same response.
   */
  static void fields(JsonGenerator json, MessageSubmitter.Submitted submitted) throws IOException {
    JsonMessageSubmitter.Submitted submission = submitted.submission();
    json.writeStringField("id", submission.accepted().id().toString());
    json.writeStringField("from", submission.mail().sender());
    json.writeArrayFieldStart("to");
    for (Mailbox mailbox : submission.mail().recipients()) {
      json.writeString(mailbox.address());
    }
    json.writeEndArray();
    Optional<Instant> sendAt = submitted.sendAt();
    if (sendAt.isPresent()) {
      json.writeStringField("sendAt", sendAt.get().toString());
    }
  }
}
