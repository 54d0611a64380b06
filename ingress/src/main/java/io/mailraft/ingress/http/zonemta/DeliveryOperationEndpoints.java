package io.mailraft.ingress.http.zonemta;

import com.linecorp.armeria.common.HttpStatus;
import io.mailraft.api.stored.DeliveryState;
import io.mailraft.config.value.TextForm;
import io.mailraft.ingress.http.server.ApiException;
import io.mailraft.ingress.http.server.HttpCall;
import io.mailraft.ingress.http.submission.ApiClient;
import io.mailraft.ingress.http.submission.QueueAccess;
import io.mailraft.mail.InputException;
import io.mailraft.queue.model.MessageId;
import io.mailraft.queue.model.OpenMessage;
import io.mailraft.queue.model.QueueException;
import io.mailraft.queue.operation.MessageOperations.Result;
import java.io.IOException;

/** Calls to change a delivery: DELETE /message/{id}/{seq} cancels it, PUT retries it now. */
final class DeliveryOperationEndpoints {
  private final QueueAccess access;
  private final boolean trusted;

  DeliveryOperationEndpoints(QueueAccess access, boolean trusted) {
    this.access = access;
    this.trusted = trusted;
  }

  void cancel(HttpCall exchange) throws IOException, QueueException {
    OpenMessage message = MessageLookup.findForOperation(exchange, access);
    String reason = "cancelled by " + ApiClient.of(exchange, trusted).describe();
    Result result = access.operations(exchange).cancel(message.id(), seq(exchange), reason);
    if (result == Result.CLAIMED) {
      throw new ApiException(
          HttpStatus.CONFLICT, "Claimed", "the delivery is being sent and cannot be cancelled");
    }
    respond(exchange, result);
  }

  void sendNow(HttpCall exchange) throws IOException, QueueException {
    OpenMessage message = MessageLookup.findForOperation(exchange, access);
    if (!access.canRelease(exchange) && isHeld(exchange, message.id(), seq(exchange))) {
      throw new ApiException(
          HttpStatus.CONFLICT,
          "Held",
          "an operator holds the delivery; releasing it requires the right operate");
    }
    String reason = "sent now by " + ApiClient.of(exchange, trusted).describe();
    respond(exchange, access.operations(exchange).sendNow(message.id(), seq(exchange), reason));
  }

  private boolean isHeld(HttpCall exchange, MessageId id, int seq) throws ApiException {
    return access.operable(exchange, id).deliveries(id, seq, 1).stream()
        .anyMatch(row -> row.seq() == seq && row.delivery().getState() == DeliveryState.HELD);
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
