package io.mailraft.ingress.http.zonemta;

import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.http.server.ApiException;
import io.mailraft.http.server.HttpCall;
import io.mailraft.ingress.http.submission.ApiClient;
import io.mailraft.ingress.http.submission.QueueAccess;
import io.mailraft.mail.InputException;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.OpenMessage;
import io.mailraft.queue.model.Operation;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.operation.MessageOperations;
import io.mailraft.queue.operation.MessageOperations.Result;
import io.mailraft.runtime.text.TextForm;
import java.io.IOException;
import java.time.InstantSource;
import java.util.EnumSet;
import java.util.Set;

/** Calls to change a delivery: DELETE /message/{id}/{seq} cancels it, PUT retries it now. */
record DeliveryOperationEndpoints(QueueAccess access, boolean trusted, InstantSource clock) {
  void cancel(HttpCall exchange) throws IOException, QueueException {
    OpenMessage message = MessageLookup.findForOperation(exchange, access, "cancel");
    String reason = "cancelled by " + ApiClient.of(exchange, trusted).describe();
    Result result = access.operations(exchange).cancel(message.id(), seq(exchange), reason);
    if (result == Result.PENDING || result == Result.SUPERSEDED) {
      // Clients of this API take any success to mean that the recipient gets no mail.
      throw new ApiException(
          HttpStatus.CONFLICT,
          "Active",
          "the delivery is being sent; it is cancelled only if this attempt fails temporarily");
    }
    respond(exchange, result);
  }

  /** Retries a delivery. As in ZoneMTA, a scheduled one is sent now, too. */
  void sendNow(HttpCall exchange) throws IOException, QueueException {
    MessageId id = MessageLookup.findForOperation(exchange, access, "retry").id();
    String client = ApiClient.of(exchange, trusted).describe();
    access.checkRetry(exchange, id, seq(exchange), clock.instant());
    MessageOperations operations = access.operations(exchange);
    Result result = operations.retry(id, seq(exchange), Operation.RETRY.reason(client));
    if (result == Result.SCHEDULED) {
      Set<Result> results = EnumSet.noneOf(Result.class);
      operations.reschedule(
          id,
          seq(exchange),
          clock.instant(),
          "rescheduled by " + client,
          changed -> results.add(changed.result()));
      // Another call may have held the delivery meanwhile.
      result =
          results.contains(Result.DONE)
              ? Result.DONE
              : operations.retry(id, seq(exchange), Operation.RETRY.reason(client));
    }
    if (result == Result.HELD) {
      throw new ApiException(HttpStatus.CONFLICT, "Held", Operation.retryNotice(1, 0));
    }
    respond(exchange, result);
  }

  private static void respond(HttpCall exchange, Result result) throws IOException {
    if (result == Result.UNKNOWN) {
      throw unknown(exchange);
    }
    exchange.json(
        HttpStatus.OK,
        json -> {
          json.writeStartObject();
          json.writeBooleanField("success", true);
          json.writeEndObject();
        });
  }

  /** Returns the number of the delivery, in hex digits as in the lists. */
  private static int seq(HttpCall exchange) throws ApiException {
    String text = exchange.path("seq");
    int seq = TextForm.of("0-9a-fA-F", 1, 7).matches(text) ? Integer.parseInt(text, 16) : 0;
    if (seq < 1) {
      throw unknown(exchange);
    }
    return seq;
  }

  private static ApiException unknown(HttpCall exchange) {
    return new ApiException(
        HttpStatus.NOT_FOUND,
        "NotFound",
        "message "
            + InputException.quoted(exchange.path("id"))
            + " has no open delivery "
            + InputException.quoted(exchange.path("seq")));
  }
}
