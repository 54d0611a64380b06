package io.mailraft.ingress.http.v1;

import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.submission.ApiClient;
import io.mailraft.ingress.http.submission.DraftSubmitter;
import io.mailraft.ingress.http.submission.HttpSubmissionContext;
import io.mailraft.ingress.http.submission.RefusalLog;
import io.mailraft.ingress.http.submission.RequestPreconditions;
import io.mailraft.mail.address.Mailbox;
import io.mailraft.queue.model.QueueException;
import io.mailraft.runtime.json.Json;
import io.mailraft.runtime.memory.HeapReservation;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** POST /v1/messages: submits a message in JSON. */
record MessagesEndpoint(HttpSubmissionContext context, MessageSubmitter submitter)
    implements RefusalLog.Call {
  @Override
  public void serve(HttpCall exchange, RefusalLog log) throws IOException, QueueException {
    QueryParameters.of(exchange);
    RequestPreconditions.json(exchange, context);
    ApiClient apiClient = RequestPreconditions.sender(exchange, context, log);
    Optional<IdempotencyKeyHeader> idempotencyKey = IdempotencyKeyHeader.of(exchange, apiClient);
    MessageSubmitter.Submitted submitted;
    try (HeapReservation heap = context.heap().share(exchange.clientName())) {
      submitted = submitter.submit(exchange.body(), apiClient, idempotencyKey, heap, log);
      log.onAccepted();
    }
    // The response follows the return of submit: a majority now has the message on disk (I1).
    exchange.json(HttpStatus.ACCEPTED, Json.of(Accepted.of(null, submitted)));
  }

  /**
   * Result of an accepted message. It depends only on the request and the message id, so a repeated
   * request gets the same response.
   *
   * @param status HTTP status of a message in a batch; otherwise null
   */
  record Accepted(
      @Nullable Integer status, String id, String from, List<String> to, @Nullable String sendAt) {
    static Accepted of(@Nullable Integer status, MessageSubmitter.Submitted submitted) {
      DraftSubmitter.Submitted submission = submitted.submission();
      return new Accepted(
          status,
          submission.id().toString(),
          submission.mail().sender(),
          submission.mail().recipients().stream().map(Mailbox::address).toList(),
          submitted.sendAt().map(Instant::toString).orElse(null));
    }
  }
}
